/** Reproduces the effect of the old ledger's transfers by writing records to the new partitions. */
import { isDeepStrictEqual } from 'node:util';
import { encodeCommand } from '../../ledger/commands/command-codec';
import { type AccountRef, type ReferringCommand, type TransferCommand } from '../../ledger/commands/commands';
import { formatId, type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { burnsId, ResultCode, resultName } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/commands/transfer-fields';
import { type LedgerReader } from '../../ledger/reader';
import { RecordType } from '../../log/chunk';
import { isReservedName } from '../../placement/account-placement';
import { type Outcome } from '../../partitions/ledger';
import { routeSplit } from '../../partitions/legacy/split-routes';
import { StartupError } from '../../platform/startup-error';
import { type NewLedger } from './new-ledger';
import { type NewPartition } from './new-partition';
import { type SplitCommand, type SplitRequest } from '../../ledger/commands/split-command';
import { legTransfer } from '../../ledger/splits/split';

export type AnyTransfer = TransferCommand | ReferringCommand;

export interface DecidedTransfer {
  readonly command: AnyTransfer;
  readonly outcome: OutcomeRow;
  readonly subject: string;
  /** If the transfer is the first leg of a send: all records of that send. */
  readonly send?: readonly SplitCommand[] | undefined;
}

/**
 * No partition has an account handle at or above this value. Each unknown account gets a different handle from this
 * range.
 */
const UNUSED_HANDLE = 2 ** 47;

export class TransferPlacer {
  /** Number of refused transfers for which a retry now returns a different reason. */
  changedRefusals = 0;

  constructor(
    private readonly ledger: NewLedger,
    private readonly oldReader: LedgerReader,
    /** Whether the transfers may be replayed in a different order than they were decided in. */
    private readonly isReordered: boolean,
  ) {}

  /**
   * Writes the records that reproduce these transfers.
   * @param transfers a single transfer, or all transfers of one transaction
   */
  place(transfers: readonly DecidedTransfer[]): void {
    const [first] = transfers as readonly [DecidedTransfer, ...DecidedTransfer[]];
    if (transfers.some(({ outcome }) => outcome.replayed)) return;
    if (!transfers.some(({ outcome: { result } }) => result === ResultCode.OK || burnsId(result))) return;
    if (first.send && this.placeSend(first.send, transfers)) return;
    const partitions = new Set(transfers.flatMap((transfer) => this.partitionsOf(transfer)));
    const hasPayers = transfers.every(
      ({ command, outcome }) => this.nameOf(command.debit, outcome.debitHandle) !== undefined,
    );
    const [partition] = partitions;
    const isLocal = partitions.size === 1 && !transfers.some((transfer) => this.refersToCrossTransfer(transfer));
    if (partition && isLocal && hasPayers && this.hasSameResultsInPartition(partition, transfers)) {
      for (const transfer of transfers) this.placeInPartition(partition, transfer);
      return;
    }
    const allSucceeded = transfers.every(({ outcome }) => outcome.result === ResultCode.OK);
    if (allSucceeded && first.command.group && this.executeTransaction(transfers)) return;
    // Any other transaction is split into separate transfers. If a client retries the transaction, it is told that the
    // transfers already exist.
    for (const { command, ...rest } of transfers) {
      const transfer = { ...rest, command: { ...command, group: undefined } };
      if (transfer.outcome.result === ResultCode.OK) this.placeSuccessfulTransfer(transfer);
      else if (burnsId(transfer.outcome.result)) this.placeRefusedTransfer(transfer, first.command.group !== undefined);
    }
    // Use up the id of the first leg of a refused send. A retry may compute different legs than the refused send did,
    // but every send has a first leg.
    if (first.outcome.leg && first.outcome.result === ResultCode.LINKED_TRANSFER_FAILED) {
      this.burnId(first.command.id, this.nameOf(first.command.debit, 0) ?? '', first.subject);
    }
  }

  /**
   * Places a successful send as a send, so that its retry is recognized. Returns false, and writes nothing, if its
   * sources are now in several partitions or it would get other legs.
   */
  private placeSend([head, ...others]: readonly SplitCommand[], legs: readonly DecidedTransfer[]): boolean {
    if (!head?.request || legs.some(({ outcome }) => outcome.result !== ResultCode.OK)) return false;
    // The conditions held at the time, and a retry is not compared with them.
    const routedSplit = routeSplit({ ...head.request, conditions: [] }, this.ledger.reader);
    if (!('partition' in routedSplit)) return false;
    const { request } = routedSplit;
    const [partition, records] = [this.ledger.at(routedSplit.partition), [{ ...head, request }, ...others]];
    if (this.isReordered && !this.hasSameLegsInPartition(partition, request, records, legs)) return false;
    const subject = legs[0]?.subject ?? '';
    const check = (outcome: Outcome, i: number): void => {
      const leg = legs[i];
      if (leg === undefined) return;
      if ('result' in outcome) return assertSameOutcome(leg, outcome);
      throw new StartupError(`send ${formatId(request.id)} would be ${outcome.name} in the new partitions`, 1);
    };
    if (request.partitions) this.ledger.execute(records, subject).forEach(check);
    else
      records.forEach((record, i) =>
        partition.add(RecordType.Ledger, encodeCommand(record), subject, (outcome) => check(outcome, i)),
      );
    return true;
  }

  /** The legs of a send depend on the balances of its sources, and so on the order of the transfers. */
  private hasSameLegsInPartition(
    partition: NewPartition,
    request: SplitRequest,
    records: readonly SplitCommand[],
    legs: readonly DecidedTransfer[],
  ): boolean {
    const outcomes = this.ledger.dryRunIn(partition, records).filter(({ leg }) => leg !== undefined);
    return (
      outcomes.length === legs.length &&
      outcomes.every(({ leg, result }, i) => {
        const { id, amount, debit, credit } = (legs[i] as DecidedTransfer).command;
        const replayed = leg && legTransfer(request, leg, { id, index: i, size: legs.length });
        const isAccepted = result === ResultCode.OK || result === ResultCode.TRANSFER_UNDER_WAY;
        const hasSameAccounts = isDeepStrictEqual([replayed?.debit, replayed?.credit], [debit, credit]);
        return (
          isAccepted && hasSameAccounts && amount !== undefined && 'minor' in amount && amount.minor === leg?.amount
        );
      })
    );
  }

  /**
   * Replays a send that had nothing to move or was refused as a whole, so that a retry does not turn into a payment.
   */
  placeWithoutLegs({ id, request }: SplitCommand, { result, replayed }: OutcomeRow, subject: string): void {
    if (request?.order.action !== 'send' || replayed || (result !== ResultCode.OK && !burnsId(result))) return;
    this.changedRefusals++;
    this.burnId(id, request.order.sources[0]?.account ?? '', subject);
  }

  /** Uses up an id by writing a transfer that the ledger refuses. */
  private burnId(id: TransferId, payer: string, subject: string): void {
    const parties = { debit: { name: payer }, credit: { handle: UNUSED_HANDLE } };
    const rest = { ledger: '', code: 0, userData: 0n, metadata: Buffer.alloc(0), flags: 0 };
    const record = encodeCommand({ kind: 'transfer', id, amount: { minor: 1n }, ...parties, ...rest });
    this.ledger.partitionOf(payer).add(RecordType.Ledger, record, subject);
  }

  /**
   * Whether the transfers would get their original results in this partition. A refused transfer might get another
   * result if the order has changed, or if the refusal concerns a transfer that is now in another partition. Such cases
   * are checked with a dry run.
   */
  private hasSameResultsInPartition(partition: NewPartition, transfers: readonly DecidedTransfer[]): boolean {
    if (transfers.every(({ outcome }) => outcome.result === ResultCode.OK)) return true;
    if (!this.isReordered && transfers.every(({ command }) => command.kind === 'transfer')) return true;
    const outcomes = this.ledger.dryRunIn(
      partition,
      transfers.map((transfer) => this.commandOf(transfer)),
    );
    return transfers.every(({ outcome }, i) => outcomes[i]?.result === outcome.result);
  }

  private placeSuccessfulTransfer(transfer: DecidedTransfer): void {
    const [payer, payee] = this.partitionsOf(transfer) as [NewPartition, NewPartition];
    if (payer === payee && !this.refersToCrossTransfer(transfer)) return this.placeInPartition(payer, transfer);
    const { command, outcome, subject } = transfer;
    if (command.kind === 'refer' || (command.flags & TransferFlag.PENDING) !== 0) return this.execute(transfer);
    const [from, to] = [payer.number, payee.number];
    const withNames = this.commandOf(transfer) as TransferCommand;
    const start = this.startCrossTransfer(payer, payee, withNames, subject, outcome);
    const ledger = this.oldReader.ledgerByNumber(outcome.ledgerNumber);
    if (!ledger) throw new Error(`The old ledger has no ledger ${outcome.ledgerNumber}.`);
    const add = (partition: NewPartition, bytes: Buffer): void =>
      void partition.add(RecordType.Ledger, bytes, '', (newOutcome) => assertSameOutcome(transfer, newOutcome));
    const place = { from, start, oldest: start };
    add(
      payee,
      encodeCommand({
        kind: 'reserve_crossing',
        ...place,
        to,
        transfer: withNames,
        ledger: ledger.code,
        scale: ledger.scale,
        amount: outcome.amount,
        subject,
        settles: true,
      }),
    );
    add(payer, decisionOf(payer, start, ResultCode.OK));
  }

  /** Places a cross-partition transfer whose steps depend on the state: a hold, a change to a hold, or a reversal. */
  private execute(transfer: DecidedTransfer): void {
    const [outcome] = this.ledger.execute([this.commandOf(transfer)], transfer.subject) as [Outcome];
    if ('result' in outcome) return assertSameOutcome(transfer, outcome);
    throw new StartupError(
      `transfer ${formatId(transfer.command.id)} would be ${outcome.name} in the new partitions`,
      1,
    );
  }

  /**
   * Executes a transaction. Returns false, and writes nothing, if the partitions cannot decide its transfers together.
   */
  private executeTransaction(transfers: readonly DecidedTransfer[]): boolean {
    const commands = transfers.map((transfer) => this.commandOf(transfer));
    const outcomes = this.ledger.execute(commands, transfers[0]?.subject ?? '');
    if (!outcomes.every((outcome) => 'result' in outcome)) return false;
    transfers.forEach((transfer, i) => assertSameOutcome(transfer, outcomes[i] as OutcomeRow));
    return true;
  }

  /**
   * Whether the command refers to a transfer that is stored as a cross-partition transfer. A transfer within one
   * partition is also stored that way if its transaction spans several partitions.
   */
  private refersToCrossTransfer({ command }: DecidedTransfer): boolean {
    if (command.kind !== 'refer') return false;
    const { reader } = this.ledger;
    return reader
      .partitionsWith(command.to)
      .some((partition) => reader.transferIn(partition, command.to)?.crossTransfer);
  }

  private startCrossTransfer(
    payer: NewPartition,
    payee: NewPartition,
    transfer: TransferCommand,
    subject: string,
    outcome: OutcomeRow,
  ): number {
    const record = encodeCommand({ kind: 'start_crossing', transfer, from: payer.number, to: payee.number });
    return payer.add(RecordType.Ledger, record, subject, (newOutcome) => {
      if (newOutcome.result === ResultCode.TRANSFER_UNDER_WAY || newOutcome.result === outcome.result) return;
      if (outcome.result === ResultCode.OK || !burnsId(newOutcome.result))
        throw outcomeMismatchError(formatId(transfer.id), outcome, newOutcome);
      // The payer's partition now checks the transfer first, so a problem with the payer replaces the original reason
      // for the refusal.
      this.changedRefusals++;
    });
  }

  /** Places a refused transfer so that its id stays spent: a retry must never turn into a payment. */
  private placeRefusedTransfer(transfer: DecidedTransfer, wasInTransaction: boolean): void {
    const { command, outcome, subject } = transfer;
    const [payer, payee] = this.partitionsOf(transfer) as [NewPartition, NewPartition];
    // If the payer was an unknown handle, that account may have been opened since, and could be in any partition.
    const hasPayer = this.nameOf(command.debit, outcome.debitHandle) !== undefined;
    // An unknown payee is also unknown to the payer's partition, so that partition refuses the transfer with the
    // original result.
    const isPayeeUnknown = outcome.result === ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
    const isLocal = hasPayer && !wasInTransaction && (isPayeeUnknown || payer === payee);
    if (isLocal && this.hasSameResultsInPartition(payer, [transfer])) return this.placeInPartition(payer, transfer);
    if (hasPayer && isPayeeUnknown && !this.isReordered) return this.placeRefusedTransactionMember(payer, transfer);
    const isPlain = command.kind === 'transfer' && (command.flags & TransferFlag.PENDING) === 0;
    if (isPlain && payer !== payee && outcome.debitHandle !== 0) {
      const start = this.startCrossTransfer(
        payer,
        payee,
        this.commandOf(transfer) as TransferCommand,
        subject,
        outcome,
      );
      // The decision has no effect if the payer's partition has already refused the transfer.
      const { result } = outcome;
      payer.add(RecordType.Ledger, decisionOf(payer, start, result));
      return;
    }
    this.changedRefusals++;
    const refusedCommand = { ...this.commandOf(transfer), credit: { handle: UNUSED_HANDLE } } as AnyTransfer;
    for (const partition of hasPayer ? [payer] : this.ledger.partitions) {
      partition.add(RecordType.Ledger, encodeCommand(refusedCommand), subject, (newOutcome) => {
        if (!burnsId(newOutcome.result)) throw outcomeMismatchError(formatId(command.id), outcome, newOutcome);
      });
    }
  }

  /**
   * Places a refused transfer that was part of a transaction. If the transaction opened the payer's account, the
   * account was rolled back with the transaction. In that case the transfer is now refused because the payer is
   * unknown.
   */
  private placeRefusedTransactionMember(payer: NewPartition, transfer: DecidedTransfer): void {
    const { command, outcome, subject } = transfer;
    payer.add(RecordType.Ledger, encodeCommand(this.commandOf(transfer)), subject, (newOutcome) => {
      if (!burnsId(newOutcome.result)) throw outcomeMismatchError(formatId(command.id), outcome, newOutcome);
      if (newOutcome.result !== outcome.result) this.changedRefusals++;
    });
  }

  private placeInPartition(partition: NewPartition, transfer: DecidedTransfer): void {
    const bytes = encodeCommand(this.commandOf(transfer));
    partition.add(RecordType.Ledger, bytes, transfer.subject, (newOutcome) => assertSameOutcome(transfer, newOutcome));
  }

  /** Returns the new partitions of the payer and the payee. */
  private partitionsOf({ command, outcome }: DecidedTransfer): readonly [NewPartition, NewPartition] {
    const partitionFor = (ref: AccountRef | undefined, handle: number): NewPartition | undefined => {
      const name = this.nameOf(ref, handle);
      return name === undefined ? undefined : this.ledger.partitionOf(name);
    };
    const [payer, payee] = [
      partitionFor(command.debit, outcome.debitHandle),
      partitionFor(command.credit, outcome.creditHandle),
    ];
    const fallback = payer ?? payee ?? this.ledger.at(0);
    return [payer ?? fallback, payee ?? fallback];
  }

  /**
   * Returns the command with account names instead of handles, because repartitioning changes the handles. A command
   * may omit an account in order to inherit it from an earlier transfer, and such an account stays omitted. The
   * conditions of a successful transfer are dropped, because they were met at the time, and repartitioning changes the
   * balance versions.
   */
  private commandOf({ command, outcome }: DecidedTransfer): AnyTransfer {
    const withNames = (ref: AccountRef | undefined, handle: number): AccountRef | undefined => {
      if (ref === undefined || 'name' in ref) return ref;
      const name = this.nameOf(ref, handle);
      return name === undefined ? { handle: UNUSED_HANDLE + 1 + (ref.handle % UNUSED_HANDLE) } : { name };
    };
    return {
      ...command,
      debit: withNames(command.debit, outcome.debitHandle),
      credit: withNames(command.credit, outcome.creditHandle),
      conditions: outcome.result === ResultCode.OK ? undefined : command.conditions,
    } as AnyTransfer;
  }

  /**
   * Returns an account's name, or undefined if it is unknown.
   * @param handle the handle from the outcome, which is 0 if the account did not exist at the time
   */
  private nameOf(ref: AccountRef | undefined, handle: number): string | undefined {
    if (ref && 'name' in ref) return ref.name;
    return handle === 0 ? undefined : this.oldReader.accountByHandle(handle)?.name;
  }
}

export function assertNotReserved(name: string): void {
  if (!isReservedName(name)) return;
  const description = `the account "${name}" cannot be moved: names that begin with "in-transit:" are reserved in a ledger with several partitions`;
  throw new StartupError(description, 1);
}

function decisionOf(payer: NewPartition, start: number, result: ResultCode): Buffer {
  const countsOnce = payer.reader.inFlight.supportsClaims;
  return encodeCommand({ kind: 'decide_crossing', start, result, finishes: true, countsOnce });
}

function assertSameOutcome({ command, outcome }: DecidedTransfer, newOutcome: OutcomeRow): void {
  // A post in a multi-payer transaction is replayed before the record that has the post's amount. That amount is
  // checked later, when the balances are compared.
  const hasAmount = outcome.result === ResultCode.OK && outcome.amount > 0n;
  if (newOutcome.result === outcome.result && (!hasAmount || newOutcome.amountMoved === outcome.amountMoved)) return;
  throw outcomeMismatchError(formatId(command.id), outcome, newOutcome);
}

function outcomeMismatchError(id: string, oldOutcome: OutcomeRow, newOutcome: OutcomeRow): StartupError {
  const formatOutcome = ({ result, amount }: OutcomeRow): string => `${resultName(result)} with ${amount}`;
  return new StartupError(
    `transfer ${id} was ${formatOutcome(oldOutcome)}, but would be ${formatOutcome(newOutcome)} in the new partitions`,
    1,
  );
}
