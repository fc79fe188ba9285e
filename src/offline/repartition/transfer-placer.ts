/** Reproduces the effect of the old ledger's transfers by writing records to the new partitions. */
import { isDeepStrictEqual } from 'node:util';
import { encodeCommand } from '../../ledger/codecs/command-codec';
import {
  type AccountRef,
  type Command,
  type ReferringCommand,
  type TransferCommand,
} from '../../ledger/commands/commands';
import { type Condition } from '../../ledger/commands/conditions';
import { usesControls } from '../../ledger/commands/controls';
import { accessOf } from '../../ledger/commands/definitions';
import { formatAccountRef, formatId, type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { burnsId, ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type WantedId } from '../../partitions/id-claims';
import { type PartitionedReader } from '../../partitions/ledger-reader';
import { isPlacedVariant } from '../../partitions/legacy/stored-ids';
import { RecordType } from '../../log/chunk';
import { isReservedName } from '../../placement/account-placement';
import { type Outcome } from '../../partitions/ledger';
import { StartupError } from '../../platform/startup-error';
import { placeInOwnPeriod } from './late-debits';
import { type NewLedger } from './new-ledger';
import { type NewPartition } from './new-partition';
import { type SplitCommand, type SplitRequest } from '../../ledger/commands/split-command';
import {
  NAMED_EXPIRY_VERSION,
  OWNERS_LIMITS_VERSION,
  UNCAPTURED_AMOUNTS_VERSION,
} from '../../ledger/commands/versions';
import { legTransfer, payersOf } from '../../ledger/splits/split';
import { decodeSplitNote } from '../../ledger/splits/split-note';
import { derivedId } from '../../ledger/commands/derived-id';
import { BatchKind } from '../../log/batch';

export type AnyTransfer = TransferCommand | ReferringCommand;

/** The handles are only needed for accounts that the command does not name. */
export type OldOutcome = Pick<
  OutcomeRow,
  | 'result'
  | 'replayed'
  | 'amount'
  | 'amountMoved'
  | 'debitHandle'
  | 'creditHandle'
  | 'ledgerNumber'
  | 'leg'
  | 'condition'
>;

export interface DecidedTransfer {
  readonly command: AnyTransfer;
  readonly outcome: OldOutcome;
  readonly subject: string;
  /** The timestamp, if it is not that of the batch that is being replayed. */
  readonly time?: number | undefined;
  /** Only another round keeps the order of a round's requests in lists. */
  readonly isFromRound?: true;
  /** If the transfer is the first leg of a split: its note, which is needed if the split is copied as its legs. */
  readonly splitNote?: Buffer | undefined;
  /** If the transfer is the first leg of a send: all records of that send. */
  readonly send?: readonly SplitCommand[] | undefined;
}

/**
 * No partition has an account handle at or above this value. Each unknown account gets a different handle from this
 * range.
 */
const UNUSED_HANDLE = 2 ** 47;
/** A transaction with more transfers may be too large for a round. */
const MAX_SMALL_TRANSACTION = 100;

type Transfers = readonly [DecidedTransfer, ...DecidedTransfer[]];

export class TransferPlacer {
  /** Number of refused transfers for which a retry now returns a different reason. */
  changedRefusals = 0;
  /** The requests that were not copied as a transaction. */
  private readonly dissolved: { readonly id: TransferId; readonly subject: string }[] = [];

  constructor(
    private readonly ledger: NewLedger,
    private readonly oldReader: PartitionedReader,
    /** Whether the transfers may be replayed in a different order than they were decided in. */
    private readonly isReordered: boolean,
  ) {}

  /**
   * Writes the records that reproduce these transfers.
   * @param transfers a single transfer, or all transfers of one transaction
   */
  place(members: readonly DecidedTransfer[]): void {
    // The mark would let other holds of the payee refuse a refund that has been decided.
    const unmarked = members.map((one) =>
      one.command.kind === 'refer' && one.command.isUnplanned
        ? { ...one, command: { ...one.command, isUnplanned: undefined } }
        : one,
    );
    const transfers = unmarked as readonly DecidedTransfer[] as Transfers;
    const [first] = transfers;
    if (transfers.some(({ outcome }) => outcome.replayed)) return;
    if (!transfers.some(({ outcome: { result } }) => result === ResultCode.OK || burnsId(result))) return;
    const payers = (): (string | undefined)[] =>
      first.outcome.result === ResultCode.OK ? transfers.map((one) => this.namesOf(one)[0]) : [];
    placeInOwnPeriod(this.ledger, payers, first.time, () => this.placeDecided(transfers));
  }

  private placeDecided(transfers: Transfers): void {
    const [first] = transfers;
    if (this.placeSend(transfers)) return;
    if (this.placeWhole(this.withOwnersLegs(this.withExpiredGrants(this.withScope(transfers))), this.isReordered)) {
      if (first.splitNote && first.command.group) this.ledger.keepSplitNote(first.command.group.id, first.splitNote);
      return;
    }
    assertSeparable(first);
    if (first.command.group) this.noteDissolved(first.command.group.id, first.subject);
    // Any other transaction is split into separate transfers. If a client retries the transaction, it is told that the
    // transfers already exist.
    for (const { command, ...rest } of transfers) {
      const transfer = { ...rest, command: { ...command, group: undefined } };
      if (transfer.outcome.result !== ResultCode.OK && !burnsId(transfer.outcome.result)) continue;
      if (!command.group || !this.placeWhole([transfer], true)) this.placeOtherRefusal(transfer);
    }
    // Use up the id of the first leg of a refused send. A retry may compute different legs than the refused send did,
    // but every send has a first leg.
    if ((first.outcome.leg ?? first.splitNote) && first.outcome.result === ResultCode.LINKED_TRANSFER_FAILED)
      this.burnId(first.command.id, first.command.debit, first.subject);
  }

  /**
   * Replays a split that had nothing to move or was refused as a whole. If it would now end differently, its id is used
   * up instead, so that a retry does not turn into a payment.
   * @param isFinal false under older rules, which let another partition accept a later attempt with the same id
   */
  placeWithoutLegs(head: SplitCommand, { result, replayed }: OldOutcome, subject: string, isFinal = true): void {
    const { id, request } = head;
    if (!request || replayed || (result !== ResultCode.OK && !burnsId(result))) return;
    if (!isFinal && request.order.action !== 'send') return;
    if (isFinal && this.repeatWithoutLegs(head, request, result, subject)) return;
    const [payer] = payersOf(request.order);
    this.changedRefusals++;
    this.burnId(id, payer === undefined ? undefined : { name: payer }, subject);
    this.noteDissolved(request.id, subject);
  }

  /** Returns false, and writes nothing, if the split would get legs or another result. */
  private repeatWithoutLegs(head: SplitCommand, request: SplitRequest, result: ResultCode, subject: string): boolean {
    const { ledger } = this;
    const conditions = result === ResultCode.CONDITION_FAILED ? request.conditions : [];
    // A round logs only the first record. The others stay unused, so their ids do not matter.
    const commands = Array.from({ length: head.size }, (_, index): SplitCommand =>
      index === 0
        ? { ...head, request: { ...request, conditions } }
        : { kind: 'split', id: derivedId(request.id, index), index, size: head.size, request: undefined },
    );
    const isSame = (outcome: Outcome, index: number): boolean =>
      index > 0 || ('result' in outcome && outcome.result === result && !outcome.leg && !outcome.replayed);
    if (!ledger.tryOut(commands, ledger.time).every(isSame)) return false;
    const check = (outcome: Outcome, index: number): void => {
      if (isSame(outcome, index)) return;
      throw new StartupError(`transaction ${formatId(request.id)} would have another result in the new partitions`, 1);
    };
    ledger.submit({ commands, subject, time: ledger.time, check });
    return true;
  }

  /** The id is copied, because it refers to a whole batch of the old log. */
  private noteDissolved(id: TransferId, subject: string): void {
    if (this.ledger.reader.placesIds())
      this.dissolved.push({ id: id.kind === 'uuid' ? { ...id, bytes: Buffer.from(id.bytes) } : id, subject });
  }

  /**
   * Uses up the ids of the transactions that were not copied as such, because a retry derives other ids for its
   * transfers if ids are placed. Call this last: under older rules, a later attempt may have succeeded with the same id.
   */
  burnTransactionIds(): void {
    const { ledger } = this;
    ledger.beginBatch(BatchKind.Records, ledger.time);
    for (const { id, subject } of this.dissolved) {
      if (this.oldReader.partitionsWith(id, true).length === 0 || ledger.reader.partitionsWith(id, true).length > 0)
        continue;
      this.burnId(derivedId(id, 'spent'), undefined, subject, { id, index: 0, size: 1 });
      ledger.flushIfFull();
    }
    ledger.flush();
  }

  /** Places a request as it was. Returns false, and writes nothing, if it would get other results. */
  private placeWhole(transfers: Transfers, isReordered: boolean): boolean {
    const { ledger } = this;
    const [first] = transfers;
    const { subject, time = ledger.time } = first;
    const commands = transfers.map((transfer) => this.commandOf(transfer));
    const succeeds = first.outcome.result === ResultCode.OK;
    const isLarge = transfers.length > MAX_SMALL_TRANSACTION;
    const request = { commands, subject, time, check: checkOf(transfers) };
    const reusedIds = succeeds && this.isReordered ? transfers.flatMap((transfer) => this.reusedIdsOf(transfer)) : [];
    if (reusedIds.length > 0) {
      ledger.submitWithReusedIds(request, reusedIds);
      return true;
    }
    // A large transaction goes straight to its partition, which must know of the holds that are still queued.
    if (isLarge) ledger.flushQueue();
    // A refusal may depend on a transfer in any partition.
    const home = succeeds ? this.homeOf(transfers.flatMap((transfer) => this.namesOf(transfer))) : undefined;
    if (home && (isLarge || ledger.canBuffer(home, time))) {
      ledger.submit(request, home);
      return true;
    }
    if (succeeds && !home && this.placeThreeStepTransfer(first, commands[0] as AnyTransfer, time)) return true;
    const mayDiffer = !succeeds && (isReordered || !transfers.every((transfer) => this.isRepeatable(transfer)));
    const differs = (outcome: Outcome, i: number): boolean =>
      !('result' in outcome) || outcome.result !== transfers[i]?.outcome.result;
    if ((isLarge || mayDiffer) && ledger.tryOut(commands, time).some(differs)) return false;
    ledger.submit(request);
    return true;
  }

  /** Releases before 0.2.0 let several partitions use an id. Returns such ids, each with its new partition. */
  private reusedIdsOf(transfer: DecidedTransfer): WantedId[] {
    const { id, group } = transfer.command;
    const ids = [{ id, isTransaction: false }];
    // The id of a cross-partition transaction is in several partitions without being reused.
    if (group?.index === 0 && this.ledger.reader.partitionsWith(group.id, true).length > 0)
      ids.push({ id: group.id, isTransaction: true });
    return ids
      .filter((one) => this.oldReader.partitionsWith(one.id, one.isTransaction).length > 1)
      .map((one) => ({ partition: this.ledger.partitionOf(this.namesOf(transfer)[0] ?? '').number, ...one }));
  }

  /** Whether a refusal is certain to recur if the order is the same. Handles, versions and expiry times may change. */
  private isRepeatable(transfer: DecidedTransfer): boolean {
    const { command, outcome } = transfer;
    return (
      command.kind === 'transfer' &&
      command.conditions === undefined &&
      !command.force &&
      outcome.result !== ResultCode.CONDITION_FAILED &&
      outcome.result !== ResultCode.SPENDING_LIMIT_EXCEEDED &&
      this.namesOf(transfer).every((name) => name !== undefined && !isReservedName(name))
    );
  }

  /**
   * Places a send as a send, so that its retry is recognized. Returns false, and writes nothing, if it would
   * get other legs or results.
   */
  private placeSend(legs: Transfers): boolean {
    const { ledger } = this;
    const [{ send: [head, ...others] = [], subject }, { time }] = [legs[0], ledger];
    if (!head?.request || dependsOnTime(head.request) || this.namesExpiringGrant(head.request)) return false;
    const isRefused = legs.some(({ outcome }) => outcome.result !== ResultCode.OK);
    // Conditions that held at the time are dropped, and a retry is not compared with them.
    const hasFailedCondition = legs.some(({ outcome }) => outcome.result === ResultCode.CONDITION_FAILED);
    const request = {
      ...head.request,
      conditions: hasFailedCondition ? head.request.conditions : [],
      partitions: undefined,
    };
    const commands = [{ ...head, request }, ...others];
    // The legs depend on the balances of the sources, and so on the order of the transfers.
    const isSameLeg = (outcome: Outcome, index: number): boolean => {
      if (!('result' in outcome)) return false;
      const [old, { leg, result }] = [legs[index]?.command, outcome];
      if (!old || !leg) return !old && !leg;
      const { debit, credit, amount } = legTransfer(request, leg, { id: old.id, index, size: legs.length });
      return (
        result === legs[index]?.outcome.result &&
        isDeepStrictEqual([debit, credit, amount], [old.debit, old.credit, old.amount])
      );
    };
    const mayDiffer = isRefused || this.isReordered || commands.length > MAX_SMALL_TRANSACTION;
    if (mayDiffer && !ledger.tryOut(commands, time).every(isSameLeg)) return false;
    const home = this.homeOf(accessOf(commands).accounts.map(({ account }) => this.nameOf(account, 0)));
    ledger.submit(
      { commands, subject, time, check: checkOf(legs) },
      home && !isRefused && ledger.canBuffer(home, time) ? home : undefined,
    );
    return true;
  }

  /** What such a source offers depends on the time, and in a sweep on the conditions, which are not copied. */
  private namesExpiringGrant({ order }: SplitRequest): boolean {
    return (
      this.ledger.reader.rulesVersion() >= NAMED_EXPIRY_VERSION &&
      payersOf(order).some((name) => this.isExpiringGrant(name))
    );
  }

  private isExpiringGrant(name = ''): boolean {
    return this.oldReader.account(name)?.grant?.expiresAt !== undefined;
  }

  /** Marks the posts and voids of a request for a whole transaction. A later forced post depends on that scope. */
  private withScope(transfers: Transfers): Transfers {
    const [{ outcome, splitNote }] = transfers;
    if (!(outcome.leg ?? splitNote) || this.ledger.reader.rulesVersion() < UNCAPTURED_AMOUNTS_VERSION) return transfers;
    const mark = (one: DecidedTransfer): DecidedTransfer =>
      one.command.kind === 'refer' ? { ...one, command: { ...one.command, isLeg: true } } : one;
    return [mark(transfers[0]), ...transfers.slice(1).map(mark)];
  }

  /** Keeps the expiry of a grant from refusing what the grant has paid, in a split or a moment before that expiry. */
  private withExpiredGrants(transfers: Transfers): Transfers {
    if (this.ledger.reader.rulesVersion() < NAMED_EXPIRY_VERSION) return transfers;
    const hasPaid = ({ outcome: { result } }: DecidedTransfer): boolean =>
      result === ResultCode.OK || result === ResultCode.LINKED_TRANSFER_FAILED;
    const mark = (one: DecidedTransfer): DecidedTransfer =>
      one.command.kind === 'transfer' && hasPaid(one) && this.isExpiringGrant(this.namesOf(one)[0])
        ? { ...one, command: { ...one.command, isLeg: true } }
        : one;
    return [mark(transfers[0]), ...transfers.slice(1).map(mark)];
  }

  /** Marks what the owner's grants have paid in a send with grants, so that the owner's spending limits still count it. */
  private withOwnersLegs(transfers: Transfers): Transfers {
    const [{ splitNote }] = transfers;
    const owner = splitNote && decodeSplitNote(splitNote).grants?.owner;
    if (owner === undefined || this.ledger.reader.rulesVersion() < OWNERS_LIMITS_VERSION) return transfers;
    const mark = (one: DecidedTransfer): DecidedTransfer =>
      one.command.kind === 'transfer' && this.oldReader.account(this.namesOf(one)[0] ?? '')?.grant?.owner === owner
        ? { ...one, command: { ...one.command, countsForOwner: true } }
        : one;
    return [mark(transfers[0]), ...transfers.slice(1).map(mark)];
  }

  /**
   * Writes the records of a three-step transfer, which cost far less than a round. Returns false for other requests.
   */
  private placeThreeStepTransfer(old: DecidedTransfer, transfer: AnyTransfer, time: number): boolean {
    const { outcome, subject } = old;
    if (
      transfer.kind !== 'transfer' ||
      transfer.flags !== 0 ||
      transfer.group ||
      old.isFromRound ||
      usesControls(transfer)
    )
      return false;
    const [payer, payee] = this.namesOf(old).map((name) => this.homeOf([name]));
    const ledger = this.oldReader.ledgerByNumber(outcome.ledgerNumber);
    if (!payer || !payee || !ledger || !this.ledger.canBuffer(payer, time)) return false;
    // These steps cannot open the payer's account.
    if (!payer.reader.account(formatAccountRef(transfer.debit))) return false;
    const [from, to] = [payer.number, payee.number];
    const add = (partition: NewPartition, step: Command): number =>
      partition.add(RecordType.Ledger, encodeCommand(step), step.kind === 'start_crossing' ? subject : '', (row) => {
        if (row.result !== ResultCode.TRANSFER_UNDER_WAY) assertSameOutcome(old, row);
      });
    this.ledger.claims.add([transfer]);
    const start = add(payer, { kind: 'start_crossing', transfer, from, to, isThreeStep: true });
    const money = { ledger: ledger.code, scale: ledger.scale, amount: outcome.amount };
    add(payee, {
      kind: 'reserve_crossing',
      from,
      start,
      oldest: start,
      to,
      transfer,
      subject,
      settles: true,
      time,
      ...money,
    });
    add(payer, { kind: 'decide_crossing', start, result: ResultCode.OK, finishes: true, countsOnce: true });
    return true;
  }

  /** Refuses a transfer for another reason, so that its id stays spent: a retry must never turn into a payment. */
  private placeOtherRefusal(transfer: DecidedTransfer): void {
    const { subject, time = this.ledger.time } = transfer;
    const command = { ...this.commandOf(transfer), credit: { handle: UNUSED_HANDLE } };
    const [outcome] = this.ledger.tryOut([command], time);
    this.changedRefusals++;
    if (outcome && 'result' in outcome && outcome.result !== ResultCode.OK && burnsId(outcome.result))
      this.ledger.submit({ commands: [command], subject, time, check: () => undefined });
    else this.burnId(command.id, undefined, subject);
  }

  /** Uses up an id by writing a transfer that the ledger refuses. */
  private burnId(
    id: TransferId,
    payer: AccountRef | undefined,
    subject: string,
    group?: TransferCommand['group'],
  ): void {
    const parties = { debit: payer ?? { handle: UNUSED_HANDLE + 1 }, credit: { handle: UNUSED_HANDLE } };
    const rest = { ledger: '', code: 0, userData: 0n, metadata: Buffer.alloc(0), flags: 0 };
    const commands = [{ kind: 'transfer', id, group, amount: { minor: 1n }, ...parties, ...rest } as const];
    this.ledger.submit({ commands, subject, time: this.ledger.time, check: () => undefined });
  }

  /** Returns the new partition of these accounts, if they are all in one that can decide a request on them alone. */
  private homeOf(names: readonly (string | undefined)[]): NewPartition | undefined {
    const [home, ...others] = names.map((name) => (name === undefined ? undefined : this.ledger.partitionOf(name)));
    if (!home || others.some((other) => other !== home)) return undefined;
    const mayHaveMaximum = (name = ''): boolean => {
      // A buffered record may be about to open the account.
      const account = home.reader.rounds.account({ name });
      return !account || account.maximum !== undefined;
    };
    return home.mayAwaitExpiries && names.some(mayHaveMaximum) ? undefined : home;
  }

  private namesOf({ command, outcome }: DecidedTransfer): (string | undefined)[] {
    return [this.nameOf(command.debit, outcome.debitHandle), this.nameOf(command.credit, outcome.creditHandle)];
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
      conditions:
        outcome.result === ResultCode.OK ? undefined : (command.conditions ?? failingConditions(command, outcome)),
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

/**
 * A request may get a slightly later time in the new partitions. By then, a grant may have expired, or a hold that counts
 * towards `up_to`. The legs and the note of such a send do not depend on that, so they are copied in its place.
 */
function dependsOnTime({ order }: SplitRequest): boolean {
  if (order.action !== 'send') return false;
  if (order.settles) return true;
  return order.sources.some(({ grants }) => grants) || order.destinations.some(({ upTo }) => upTo !== undefined);
}

/** The legs of a split are logged without its conditions, so one that no account meets stands in for the failed one. */
function failingConditions({ debit }: AnyTransfer, { result, condition }: OldOutcome): Condition[] | undefined {
  if (result !== ResultCode.CONDITION_FAILED || !condition || !debit || !('name' in debit)) return undefined;
  return [{ account: debit.name, test: 'version', value: String(Number.MAX_SAFE_INTEGER), number: condition }];
}

export function assertNotReserved(name: string): void {
  if (!isReservedName(name)) return;
  const description = `the account "${name}" cannot be moved: names that begin with "in-transit:" are reserved in a ledger with several partitions`;
  throw new StartupError(description, 1);
}

/**
 * An export of separate transfers lacks the id of their transaction. If their ids depend on the old partitions, nothing in
 * such a copy would keep a retry from being paid again.
 */
function assertSeparable({ command: { id, group }, outcome }: DecidedTransfer): void {
  if (!group || outcome.result !== ResultCode.OK || !isPlacedVariant(id, derivedId(group.id, 0))) return;
  const description = `transaction ${formatId(group.id)} is too large to span partitions. Choose a number of partitions that keeps its accounts together`;
  throw new StartupError(description, 1);
}

function checkOf(transfers: Transfers): (outcome: Outcome, index: number) => void {
  return (outcome, index) => {
    const transfer = transfers[index];
    // A send reserves more records than it may need.
    if (transfer === undefined) return;
    if ('result' in outcome) return assertSameOutcome(transfer, outcome);
    throw new StartupError(
      `transfer ${formatId(transfer.command.id)} would be ${outcome.name} in the new partitions`,
      1,
    );
  };
}

function assertSameOutcome({ command, outcome }: DecidedTransfer, newOutcome: OutcomeRow): void {
  // A post in a multi-payer transaction is replayed before the record that has the post's amount. That amount is
  // checked later, when the balances are compared.
  const hasAmount = outcome.result === ResultCode.OK && outcome.amount > 0n;
  if (newOutcome.result === outcome.result && (!hasAmount || newOutcome.amountMoved === outcome.amountMoved)) return;
  throw outcomeMismatchError(formatId(command.id), outcome, newOutcome);
}

function outcomeMismatchError(id: string, oldOutcome: OldOutcome, newOutcome: OutcomeRow): StartupError {
  const formatOutcome = ({ result, amount }: OldOutcome): string => `${resultName(result)} with ${amount}`;
  return new StartupError(
    `transfer ${id} was ${formatOutcome(oldOutcome)}, but would be ${formatOutcome(newOutcome)} in the new partitions`,
    1,
  );
}
