/** Turns what the rules did in the scratch ledger into the records that each partition has to apply. */
import {
  type AccountRef,
  type Command,
  type EncodedStep,
  type LabelTransferCommand,
  type ReferringCommand,
  type TransferCommand,
} from '../../ledger/commands/commands';
import { type TransferId, mapKeyOf } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type DecidedEffect, type MovedId } from '../../ledger/commands/round-commands';
import { type SplitCommand } from '../../ledger/commands/split-command';
import { encodeTransfer, withParties } from '../../ledger/codecs/transfer-command-codec';
import { idFieldsOf } from '../../ledger/codecs/transfer-fields';
import { invariant } from '../../ledger/invariant';
import { decodeLabels } from '../../ledger/labels/labels-codec';
import { inTransitAccountName } from '../../ledger/participant/in-transit-accounts';
import { TRANSACTION_NOTE_CODEC, noteOfTransaction } from '../../ledger/participant/transaction-note';
import { legTransfer } from '../../ledger/splits/split';
import { placedSplitNote } from '../../ledger/splits/split-note';
import { type LedgerEntry } from '../../ledger/tables/ledger-table';
import { NoteKind } from '../../ledger/tables/note-table';
import { TransferExtras, isUnheldPost } from '../../ledger/tables/transfer-extras';
import { type Placement, partitionOfAccount } from '../../placement/account-placement';
import { idKey } from '../requests';
import { OutcomeAt } from './answers';
import { Deliveries, NO_EFFECT, type Place } from './deliveries';
import { type FoundTransfer, type Resolution } from './resolver';
import { type Evaluation } from './scratch-ledger';

type Transfer = TransferCommand | ReferringCommand;

/** One command of a request with its outcome in the scratch ledger. */
interface Decided<C = Transfer> {
  readonly command: C;
  readonly outcome: OutcomeRow;
}

export interface EffectOptions {
  readonly placement: Placement;
  /** Returns the first number that is free for a cross-partition transfer from this partition. */
  firstStart(partition: number): number;
}

export class RoundEffects {
  readonly deliveries = new Deliveries();
  /** The record of each command that has one, by the command's offset in the scratch ledger. */
  readonly records = new Map<number, Place>();
  /** The records that give new accounts and holds their real numbers, by scratch number. */
  readonly openings = new Map<number, Place & { readonly at: number }>();
  readonly holds = new Map<number, Place>();
  /** What the round adds to the credits of each in-transit account that it uses, by name. */
  readonly transitCredits = new Map<string, bigint>();
  private readonly nextStarts = new Map<number, number>();
  /** The numbers of the new cross-partition transfers, by `mapKeyOf` their ids. */
  private readonly starts = new Map<string, number>();
  private readonly names: AccountRef[] = [];
  private readonly extras = new TransferExtras();
  private nextRow: number;

  constructor(
    private readonly evaluation: Evaluation,
    private readonly options: EffectOptions,
  ) {
    this.nextRow = evaluation.transfers.size;
  }

  /** Adds the effects of the next request. A retry has none. */
  add(request: Resolution, outcomes: readonly OutcomeRow[]): void {
    const [[command], [outcome]] = [request.commands, outcomes];
    if (
      !command ||
      !outcome ||
      outcome.replayed ||
      outcomes.some(({ result }) => result === ResultCode.MALFORMED_RECORD)
    )
      return;
    const transfers = transfersOf(request.commands, outcomes);
    if (transfers.length > 0) return this.addTransfers(request, transfers);
    if (command.kind === 'split') return this.addEmptySplit(request, { command, outcome });
    // A refusal is not repeated in its partition, where a hold may have expired since the rows were read.
    if (outcome.result !== ResultCode.OK) return;
    if (command.kind === 'label_transfer') {
      for (const [i, one] of outcomes.entries())
        this.addLabels(request, { command: request.commands[i] as LabelTransferCommand, outcome: one });
      return;
    }
    const partition = this.partitionOf(this.nameOf(outcome.creditHandle)) as number;
    const place = this.deliveries.add(partition, command, NO_EFFECT, request.subject);
    this.records.set(outcome.offset, place);
    if (command.kind === 'open_account') this.openings.set(outcome.creditHandle, { at: OutcomeAt.CREDIT, ...place });
  }

  private addLabels({ subject }: Resolution, { command, outcome }: Decided<LabelTransferCommand>): void {
    const {
      partition,
      copy: { remote },
      incoming,
    } = this.evaluation.transfers.get(mapKeyOf(command.id)) as FoundTransfer;
    this.records.set(outcome.offset, this.deliveries.add(partition, command, NO_EFFECT, subject));
    if (remote && incoming)
      this.deliveries.add(
        remote.partition,
        { ...command, guard: undefined, offset: incoming.offset, origin: { partition, start: remote.start } },
        NO_EFFECT,
        subject,
      );
  }

  private addEmptySplit(request: Resolution, { command, outcome }: Decided<SplitCommand>): void {
    const partition = this.partitionOf(request.access.accounts[0]?.account) as number;
    const effect = this.withNotes(
      { ...NO_EFFECT, result: outcome.result, detail: outcome.condition ?? 0 },
      request,
      outcome,
      [partition],
    );
    this.records.set(outcome.offset, this.deliveries.add(partition, command, effect, request.subject));
  }

  private addTransfers(request: Resolution, transfers: readonly Decided[]): void {
    const payerOf = ({ command, outcome }: Decided): number =>
      this.partitionOf(this.nameOf(outcome.debitHandle) ?? command.debit) ??
      this.partitionOf(command.credit) ??
      (request.locks.partitions[0] as number);
    const failed = transfers.find(
      ({ outcome: { result } }) => result !== ResultCode.OK && result !== ResultCode.LINKED_TRANSFER_FAILED,
    );
    // The records of a refused transaction stay together, as they do with one partition.
    const partitions = transfers.map((transfer) => this.lockedPartition(request, payerOf(failed ?? transfer)));
    transfers.forEach(({ command, outcome }, i) => {
      const from = partitions[i] as number;
      const { transfer, effect } = this.describe(command, outcome);
      if (effect.isStored) this.moveId(request, { id: command.id, isTransaction: false, to: from });
      this.addSides(
        { command: transfer, outcome },
        i === 0 ? this.withNotes(effect, request, outcome, partitions) : effect,
        from,
        request.subject,
      );
    });
  }

  private lockedPartition({ locks }: Resolution, partition: number): number {
    invariant(
      locks.byPartition.has(partition),
      'A request can only have effects in the partitions that it has locked.',
    );
    return partition;
  }

  /** Reads a transfer's effect from its outcome and its stored row, and fills in what the transfer has inherited. */
  private describe(command: Transfer, outcome: OutcomeRow): { transfer: Transfer; effect: DecidedEffect } {
    const { holds, transfers } = this.evaluation.tables;
    const { result, debitHandle, creditHandle, amount: moved, effect: onHold } = outcome;
    const row = this.nextRow;
    const isStored = row < transfers.count && transfers.offset(row) === outcome.offset;
    if (isStored) this.nextRow++;
    const extras = isStored ? transfers.readExtras(row, this.extras) : undefined;
    const released = onHold === 'posted_part' ? holds.amount(outcome.hold) : moved;
    const effect = {
      result,
      isStored,
      hasDebit: debitHandle !== 0,
      hasCredit: creditHandle !== 0,
      ledger: outcome.ledgerNumber,
      amount: isStored ? transfers.amount(row) : 0n,
      moved,
      detail: outcome.condition ?? extras?.detail ?? 0,
      pending: onHold === 'none' ? 0n : onHold === 'held' ? moved : -released,
      balances: extras?.balances,
      transactionNote: NO_EFFECT.transactionNote,
      splitNote: NO_EFFECT.splitNote,
    };
    if (command.kind === 'transfer') return { transfer: command, effect };
    const inheritedLabels = outcome.inheritsLabels && extras && decodeLabels(extras.labels)?.inherited;
    const [debit, credit] = [this.nameOf(debitHandle) ?? command.debit, this.nameOf(creditHandle) ?? command.credit];
    return { transfer: { ...command, debit, credit, inheritedLabels }, effect };
  }

  private addSides({ command, outcome }: Decided, effect: DecidedEffect, from: number, subject: string): void {
    const { deliveries } = this;
    const to = effect.hasCredit && effect.ledger !== 0 ? (this.partitionOf(command.credit) as number) : from;
    const succeeds = effect.result === ResultCode.OK;
    // Older rules gave two sides even to some transfers within one partition, and what refers to those needs two as well.
    const referenced =
      succeeds && command.kind === 'refer' && !isUnheldPost(effect.detail) ? this.startOf(command.to) : undefined;
    if (from === to && referenced === undefined) {
      const place = deliveries.add(from, command, effect, subject);
      return this.remember(outcome, place, place);
    }
    const start = this.nextStarts.get(from) ?? this.options.firstStart(from);
    this.nextStarts.set(from, start + 1);
    const transfer = encodeTransfer(command);
    const reversed = command.kind === 'refer' && command.action === 'reverse' ? referenced : undefined;
    const payer = deliveries.add(
      from,
      { kind: 'start_crossing', transfer, from, to, reversed, start },
      effect,
      subject,
    );
    if (!succeeds) return this.remember(outcome, payer, payer);
    this.starts.set(mapKeyOf(command.id), start);
    const { code: ledger, scale } = this.evaluation.tables.ledgers.byNumber(effect.ledger) as LedgerEntry;
    this.addTransit(inTransitAccountName(from, to, ledger), outcome.amountMoved + effect.pending);
    const arrival: Command | EncodedStep =
      referenced === reversed
        ? {
            kind: 'reserve_crossing',
            from,
            start,
            oldest: 0,
            to,
            transfer,
            ledger,
            scale,
            amount: effect.moved,
            subject,
            settles: true,
          }
        : {
            kind: 'resolve_crossing',
            from,
            start,
            oldest: 0,
            hold: referenced ?? 0,
            amount: effect.amount,
            transfer: withParties(command),
            subject,
          };
    const withoutNotes =
      effect.transactionNote.length === 0
        ? effect
        : { ...effect, transactionNote: NO_EFFECT.transactionNote, splitNote: NO_EFFECT.splitNote };
    this.remember(outcome, payer, deliveries.add(to, arrival, withoutNotes, subject));
  }

  private addTransit(name: string, amount: bigint): void {
    this.transitCredits.set(name, amount + (this.transitCredits.get(name) ?? 0n));
  }

  private remember(outcome: OutcomeRow, payer: Place, payee: Place): void {
    this.records.set(outcome.offset, payer);
    if (outcome.openedDebit) this.openings.set(outcome.debitHandle, { at: OutcomeAt.DEBIT, ...payer });
    if (outcome.openedCredit) this.openings.set(outcome.creditHandle, { at: OutcomeAt.CREDIT, ...payee });
    if (outcome.effect === 'held' && !outcome.keepsHold) this.holds.set(outcome.hold, payer);
  }

  /** Adds the notes of the request's transaction to its first effect, if the request has used up the id. */
  private withNotes(
    effect: DecidedEffect,
    request: Resolution,
    first: OutcomeRow,
    partitions: readonly number[],
  ): DecidedEffect {
    const { tables } = this.evaluation;
    const { transaction } = request.access;
    if (transaction === undefined) return effect;
    const { source, id } = idFieldsOf(transaction);
    const row = tables.transactions.find(source, id);
    if (row < 0 || tables.transactions.offset(row) !== first.offset) return effect;
    this.moveId(request, { id: transaction, isTransaction: true, to: partitions[0] as number });
    // The partition fills in the offset and the time.
    const note = {
      ...noteOfTransaction(tables, row),
      partitions: Buffer.from([...new Set(partitions)]),
      offset: 0,
      time: 0,
    };
    const splitNote =
      placedSplitNote(tables.notes.find(NoteKind.SPLIT, id.words) ?? effect.splitNote, 0, 0) ?? effect.splitNote;
    return { ...effect, transactionNote: TRANSACTION_NOTE_CODEC.encode(note), splitNote };
  }

  private moveId({ owners }: Resolution, moved: MovedId): void {
    const owner = owners.get(idKey(moved.id, moved.isTransaction));
    invariant(owner !== undefined, 'A request can only use up an id that no partition has used.');
    if (owner !== moved.to) this.deliveries.moveId(owner, moved);
    // A partition that has claimed the id for the other kind of request could otherwise still use it.
    const rival = owners.get(idKey(moved.id, !moved.isTransaction)) ?? owner;
    if (rival !== owner && rival !== moved.to) this.deliveries.moveId(rival, moved);
  }

  private startOf(id: TransferId): number | undefined {
    return this.evaluation.transfers.get(mapKeyOf(id))?.copy.remote?.start ?? this.starts.get(mapKeyOf(id));
  }

  private nameOf(handle: number): AccountRef | undefined {
    return handle === 0 ? undefined : (this.names[handle] ??= { name: this.evaluation.tables.accounts.name(handle) });
  }

  private partitionOf(account: AccountRef | undefined): number | undefined {
    return account && 'name' in account ? partitionOfAccount(account.name, this.options.placement) : undefined;
  }
}

/** Returns the transfers of a request. Those of a split are its legs. */
function transfersOf(commands: readonly Command[], outcomes: readonly OutcomeRow[]): Decided[] {
  const request = commands[0]?.kind === 'split' ? commands[0].request : undefined;
  const transfers: Decided[] = [];
  commands.forEach((command, index) => {
    const outcome = outcomes[index] as OutcomeRow;
    if (command.kind === 'transfer' || command.kind === 'refer') transfers.push({ command, outcome });
    else if (command.kind === 'split' && request && outcome.leg)
      transfers.push({
        command: legTransfer(request, outcome.leg, { id: command.id, index, size: outcome.leg.size }),
        outcome,
      });
  });
  return transfers;
}
