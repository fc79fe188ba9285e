import { type CommandRange } from '../codecs/command-codec';
import {
  type Command,
  type Encoded,
  type ReserveCrossTransferCommand,
  type ResolveCrossTransferCommand,
  type StartCrossTransferCommand,
} from '../commands/commands';
import { OutcomeFlag } from '../records/outcome-row';
import { LogRecordField } from '../../proto/generated/fields-v1';
import { ResultCode } from '../commands/result-codes';
import { type ApplyRoundCommand, type DecidedEffect, FIRST_DECIDED_START } from '../commands/round-commands';
import { decodeEncodedStep } from '../codecs/step-codec';
import { encodeTransfer } from '../codecs/transfer-command-codec';
import { type IdFields, RESOLVING_FLAGS, TransferFlag, idFieldsOf } from '../codecs/transfer-fields';
import { toBigInt128 } from '../codecs/words';
import { type ApplyContext } from '../rules/apply-context';
import { writeOutcomeWithoutLegs } from '../splits/refused-send';
import { placedSplitNote } from '../splits/split-note';
import { USED_GENERATION, storeClaim } from '../tables/claim-rows';
import { HoldStatus } from '../tables/hold-table';
import { findIncomingTransfer } from '../tables/incoming-transfer';
import { NoteKind, noteKey } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { isLatePost, isUnheldPost } from '../tables/transfer-extras';
import { encodeMember } from '../transaction-views';
import { WHOLE_DELIVERIES_VERSION } from '../commands/versions';
import { DeliveryUndo } from './delivery-undo';
import { type SideRules } from './side-rules';
import { TRANSACTION_NOTE_CODEC } from './transaction-note';

/** What a round can deliver besides transfers. A chart or a close cannot be undone, so it has a delivery of its own. */
const DELIVERED_COMMANDS: ReadonlySet<Command['kind']> = new Set<Command['kind']>([
  'split',
  'open_account',
  'update_account',
  'label_transfer',
  'set_chart',
  'close_period',
]);

/**
 * Applies the records of a delivery. They were decided under locks, so no rule is checked again. A record that does not
 * fit the state means lost data or a bug. The whole delivery is then undone, and the partition keeps its locks.
 */
export class DeliveryRules {
  private effects: readonly DecidedEffect[] = [];
  private next = 0;
  private time = 0;
  private number = 0;
  /** Whether the remaining records change nothing, because the delivery is repeated or has been undone. */
  private isSkipped = false;
  private undo: DeliveryUndo | undefined;
  /** The id of the transaction that the previous transfer belongs to. */
  private transaction = '';

  /** @param applyCommand applies a command other than a transfer by its ordinary rule, without waiting for locks */
  constructor(
    private readonly tables: Tables,
    private readonly side: SideRules,
    private readonly applyCommand: (command: Command) => boolean,
  ) {}

  /** Whether the next record belongs to a delivery. */
  get isActive(): boolean {
    return this.next < this.effects.length;
  }

  /** Call this after each batch, because a delivery never continues in the next one. */
  end(context: ApplyContext): void {
    this.interrupt(context);
    this.next = this.effects.length;
  }

  /** Call this before anything that cannot be a record of a delivery. A delivery that lacks records is undone. */
  interrupt(context: ApplyContext): void {
    if (this.undo === undefined) return;
    this.refuse(this.undo, this.next + 1, context);
    this.next = this.effects.length;
  }

  begin({ number, time, effects, movedIds }: ApplyRoundCommand, context: ApplyContext): void {
    const { rounds, transfers } = this.tables;
    this.effects = effects;
    this.next = 0;
    this.transaction = '';
    this.time = time || context.time;
    this.number = number;
    this.isSkipped = number !== 0 && number <= rounds.applied;
    context.writeResult(ResultCode.OK, this.isSkipped ? OutcomeFlag.REPLAYED : 0);
    if (this.isSkipped) return;
    const isWhole = number !== 0 && effects.length > 0 && this.tables.rulesVersion >= WHOLE_DELIVERIES_VERSION;
    if (isWhole) this.undo = new DeliveryUndo(this.tables);
    if (number !== 0) Object.assign(rounds, { applied: number, refusedDelivery: 0 });
    for (const { id, isTransaction, to: owner } of movedIds)
      storeClaim(
        transfers,
        idFieldsOf(id).id,
        isTransaction,
        { generation: USED_GENERATION, owner, isElsewhere: true },
        context.time,
      );
  }

  /** Applies the next record. Under older rules, returns false if the record is malformed or does not fit the state. */
  apply(range: CommandRange, bytes: Buffer, context: ApplyContext): boolean {
    const effect = this.effects[this.next++] as DecidedEffect;
    if (!this.isSkipped) {
      const { undo } = this;
      const isApplied = this.applyRecord(effect, range, bytes, context);
      if (undo === undefined) return isApplied;
      if (isApplied && context.result !== ResultCode.MALFORMED_RECORD) {
        if (!this.isActive) this.finish(undo);
        return true;
      }
      context.nextRecord();
      this.refuse(undo, this.next + 1, context);
      context.rewind(1);
    }
    context.writeResult(ResultCode.RECORD_UNUSED, OutcomeFlag.REPLAYED);
    return true;
  }

  private finish(undo: DeliveryUndo): void {
    undo.keep();
    this.undo = undefined;
  }

  /** Undoes the delivery, and marks its last `records` outcomes like a repeated delivery, so that readers skip them. */
  private refuse(undo: DeliveryUndo, records: number, context: ApplyContext): void {
    undo.undo();
    this.undo = undefined;
    this.isSkipped = true;
    this.tables.rounds.refusedDelivery = this.number;
    context.setTime(context.batchTime);
    context.rewind(records);
    for (let i = 0; i < records; i++) {
      context.writeResult(i === 0 ? ResultCode.PARTITION_UNAVAILABLE : ResultCode.RECORD_UNUSED, OutcomeFlag.REPLAYED);
      context.nextRecord();
    }
  }

  private applyRecord(effect: DecidedEffect, range: CommandRange, bytes: Buffer, context: ApplyContext): boolean {
    const { field, start, end } = range;
    context.setTime(this.time);
    if (field === LogRecordField.TRANSFER)
      return this.side.decode(bytes, start, end) && this.applyPayer(effect, undefined, context);
    const isEncoded = field === LogRecordField.START_CROSSING || field === LogRecordField.RESERVE_CROSSING;
    const step = isEncoded ? decodeEncodedStep(field, bytes, start, end) : undefined;
    if (step?.kind === 'start_crossing')
      return this.side.decode(step.transfer) && this.applyPayer(effect, step, context);
    if (step) return this.applyArrival(effect, step, context);
    const command = range.decode(bytes);
    if (command?.kind === 'resolve_crossing') return this.applyHoldChange(effect, command, context);
    if (this.undo && command && !DELIVERED_COMMANDS.has(command.kind)) return false;
    if (command?.kind !== 'split') return command !== undefined && this.applyCommand(command);
    if (command.request === undefined) return false;
    writeOutcomeWithoutLegs(this.tables, command.request, effect.result, context);
    context.setCondition(effect.detail);
    this.storeNotes(idFieldsOf(command.request.id).id, effect, context);
    return true;
  }

  /** @param step set if the payee is in another partition */
  private applyPayer(
    effect: DecidedEffect,
    step: Encoded<StartCrossTransferCommand> | undefined,
    context: ApplyContext,
  ): boolean {
    const { side, tables } = this;
    const { fields } = side;
    const succeeds = effect.result === ResultCode.OK;
    if (!fields.isIdValid(fields.id) || !fields.isIdValid(fields.group) || !side.fitsRow()) return false;
    side.planDecided(effect);
    if (succeeds && (side.plan.ledger === undefined || (fields.hasReference && !this.planReference(step))))
      return false;
    if (step && !this.planPayee(step, context)) return false;
    const row = tables.transfers.count;
    const { transactionId } = fields;
    if (transactionId !== this.transaction) side.holds.spending.beginTransaction();
    this.transaction = transactionId;
    if (succeeds) side.executeSide(context);
    else {
      if (effect.isStored) side.storeTransfer(effect.result, fields, context, 0);
      side.writeRefusal(effect.result, context);
    }
    if (fields.transactionSize === 0) return true;
    this.storeNotes(fields.group, effect, context);
    if (!effect.isStored) return true;
    tables.notes.add(
      NoteKind.TRANSACTION_MEMBER,
      fields.group.words,
      encodeMember(row, fields.transactionIndex, fields.transactionSize),
    );
    tables.notes.add(NoteKind.TRANSACTION_OF_TRANSFER, noteKey(row), Buffer.from(transactionId));
    return true;
  }

  private planPayee({ from, to, start = 0 }: Encoded<StartCrossTransferCommand>, context: ApplyContext): boolean {
    const { rounds, isDryRun } = this.tables;
    if (!isDryRun) rounds.usedStarts = Math.max(rounds.usedStarts, start - FIRST_DECIDED_START + 1);
    return this.side.planRemote(from, { isDebit: false, partition: to, start }, context);
  }

  private planReference(step: Encoded<StartCrossTransferCommand> | undefined): boolean {
    const { transfers } = this.tables;
    const { fields, plan, reversals } = this.side;
    const { reference, source } = fields;
    if (!fields.isIdValid(reference)) return false;
    // The payee's copy of a cross-partition transfer has the total of its reversals.
    const row =
      step && fields.reverses.isGiven
        ? findIncomingTransfer(transfers, step.to, step.reversed ?? 0, Buffer.from(fields.canonical(reference)))
        : transfers.find(transfers.hashOf(reference.words, 0), source, reference);
    if (row >= 0 && transfers.result(row) === 0) plan.referenced = row;
    if (isUnheldPost(plan.detail)) return true;
    if (row < 0) return false;
    if (!fields.reverses.isGiven) return this.planHold(transfers.hold(row));
    reversals.link(row, plan);
    return true;
  }

  private planHold(hold: number): boolean {
    const { holds } = this.tables;
    const { fields, plan } = this.side;
    const expected = isLatePost(plan.detail) ? HoldStatus.EXPIRED : HoldStatus.PENDING;
    if (hold === 0 || holds.status(hold) !== expected) return false;
    plan.hold = hold;
    plan.debit = holds.debit(hold);
    plan.credit = holds.credit(hold);
    if ((fields.flags & TransferFlag.ADJUST) === 0)
      return fields.isForced || toBigInt128(plan.moved, 0) <= holds.amount(hold);
    this.side.holds.planAdjustment(plan);
    return true;
  }

  private applyArrival(
    effect: DecidedEffect,
    { transfer, from, to, start }: Encoded<ReserveCrossTransferCommand>,
    context: ApplyContext,
  ): boolean {
    const { side } = this;
    if (!side.decodeIncoming(transfer, from, start)) return false;
    if ((side.fields.flags & RESOLVING_FLAGS) !== 0 && !isUnheldPost(effect.detail)) return false;
    side.planDecided(effect);
    side.plan.amount.set(side.plan.moved);
    if (!side.planRemote(to, { isDebit: true, partition: from, start }, context)) return false;
    side.executeSide(context);
    return true;
  }

  private applyHoldChange(
    effect: DecidedEffect,
    { transfer, from, start, hold }: ResolveCrossTransferCommand,
    context: ApplyContext,
  ): boolean {
    const { side } = this;
    if (!transfer || !side.decodeIncoming(encodeTransfer(transfer), from, start)) return false;
    side.planDecided(effect);
    if (!this.planHold(this.incomingHold(from, hold))) return false;
    side.plan.remote = { isDebit: true, partition: from, start };
    side.plan.mayExpire = false;
    side.executeSide(context);
    return true;
  }

  private incomingHold(from: number, start: number): number {
    const { crossTransfers, transfers } = this.tables;
    const { fields } = this.side;
    const open = crossTransfers.findIncomingHold(from, start);
    if (open !== 0 || !fields.isForced) return open;
    const row = findIncomingTransfer(transfers, from, start, Buffer.from(fields.canonical(fields.pending)));
    return row < 0 ? 0 : transfers.hold(row);
  }

  private storeNotes(
    { words }: IdFields,
    { transactionNote, splitNote }: DecidedEffect,
    { offset, time }: ApplyContext,
  ): void {
    const { notes } = this.tables;
    const note = transactionNote.length > 0 && TRANSACTION_NOTE_CODEC.decode(transactionNote);
    if (note) notes.add(NoteKind.DECIDED_TRANSACTION, words, TRANSACTION_NOTE_CODEC.encode({ ...note, offset, time }));
    const split = placedSplitNote(splitNote, offset, time);
    if (split) notes.add(NoteKind.SPLIT, words, split);
  }
}
