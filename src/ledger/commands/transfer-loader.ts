import { encodeLabels, type Labels } from '../labels/labels';
import { type AccountRef, type AmountSpec, type ReferringCommand, type TransferCommand } from './commands';
import { encodeConditions } from './conditions';
import { type TransferId } from './identifiers';
import { TRANSFER_ATTRIBUTES, type TransferAttribute } from './transfer-attributes';
import { flagsOf } from './transfer-command-codec';
import { type AccountFields, AmountForm, type IdFields, IdKind, type TransferFields } from './transfer-fields';
import { WireWriter } from './wire';
import { fromBigInt128, highWord, lowWord } from './words';

/**
 * Hands commands that the state machine has computed to the transfer rules. The fields are the same as if the command
 * had been encoded and decoded.
 */
export class TransferLoader {
  /** The texts that the byte ranges of the loaded fields refer to. */
  private readonly texts = new WireWriter();
  private sharedLabels: Labels | undefined;
  private encodedLabels: Uint8Array = new Uint8Array(0);

  /**
   * Begins a transaction. Fields that were loaded earlier become invalid.
   * @param labels the labels that its transfers share, so that they are encoded only once
   */
  begin(labels: Labels | undefined, encodedLabels: Uint8Array): void {
    this.texts.clear();
    this.sharedLabels = labels;
    this.encodedLabels = encodedLabels;
  }

  load(command: TransferCommand | ReferringCommand, fields: TransferFields): void {
    const { texts } = this;
    const { conditions, group, inheritedLabels, labels, metadata, timeoutMs = 0, userData } = command;
    fields.clear(texts.memory);
    this.loadId(command.id, fields.id);
    this.loadAccount(command.debit, fields.debit);
    this.loadAccount(command.credit, fields.credit);
    this.loadAmount(command.amount, fields);
    fields.ledgerStart = texts.length;
    fields.ledgerLength = texts.rawText(command.ledger);
    fields.metadataStart = texts.length;
    fields.metadataLength = metadata.length;
    texts.raw(metadata);
    fields.code = command.code;
    if (userData !== 0n) {
      fields.userDataLow = Number(userData & 0xffff_ffffn);
      fields.userDataHigh = Number(userData >> 32n);
    }
    fields.flags = flagsOf(command);
    fields.timeoutLow = lowWord(timeoutMs);
    fields.timeoutHigh = highWord(timeoutMs);
    if (command.kind === 'refer')
      this.loadId(command.to, command.action === 'reverse' ? fields.reverses : fields.pending);
    for (let i = 0; i < TRANSFER_ATTRIBUTES.length; i++) {
      const value = command[(TRANSFER_ATTRIBUTES[i] as TransferAttribute).key] ?? 0;
      if (value !== 0) fields.attributes.set(i, value);
    }
    if (group !== undefined) {
      this.loadId(group.id, fields.group);
      fields.groupIndex = group.index;
      fields.groupSize = group.size;
    }
    const isShared = labels === this.sharedLabels && inheritedLabels === undefined;
    fields.labels = isShared ? this.encodedLabels : encodeLabels(labels, inheritedLabels);
    if (conditions !== undefined && conditions.length > 0) fields.conditions = encodeConditions(conditions);
    // The writer may have moved to a larger buffer.
    fields.source = texts.memory;
  }

  private loadId(id: TransferId, fields: IdFields): void {
    if (id.kind === 'uuid') return fields.setUuid(id.bytes);
    fields.kind = IdKind.TEXT;
    fields.textStart = this.texts.length;
    fields.textLength = this.texts.rawText(id.text);
  }

  private loadAccount(account: AccountRef | undefined, fields: AccountFields): void {
    if (account === undefined) return;
    if ('name' in account) {
      fields.nameStart = this.texts.length;
      fields.nameLength = this.texts.rawText(account.name);
    } else {
      fields.handleLow = lowWord(account.handle);
      fields.handleHigh = highWord(account.handle);
    }
  }

  private loadAmount(amount: AmountSpec | undefined, fields: TransferFields): void {
    if (amount === undefined) return;
    if ('minor' in amount) {
      fields.amountForm = AmountForm.MINOR;
      fromBigInt128(fields.amount, 0, amount.minor);
    } else {
      fields.amountForm = AmountForm.TEXT;
      fields.amountStart = this.texts.length;
      fields.amountLength = this.texts.rawText(amount.text);
    }
  }
}
