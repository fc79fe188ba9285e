import { minorFromText } from '../../ledger/commands/amounts';
import {
  type AccountRef,
  type AmountSpec,
  type ReferringCommand,
  type TransferCommand,
} from '../../ledger/commands/command-codec';
import { formatId, formatUuid } from '../../ledger/commands/identifiers';
import { DONE_WORD, type OutcomeRow } from '../../ledger/commands/outcome-row';
import { burnsId, ResultCode, resultName } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/commands/transfer-fields';
import { type AccountRows } from './account-rows';
import { type ChangedAccounts } from './changed-accounts';
import { type ChangedHolds, type HoldEnd } from './changed-holds';
import { type CopyRows } from './copy-rows';
import { type DatedTotals } from './dated-totals';
import { narrowed } from './exact-sum';
import { type Effect, type KnownAccount } from './known-account';
import { type KnownAccounts } from './known-accounts';
import { type KnownLedger, type KnownLedgers } from './known-ledgers';
import { type Place } from './place';
import { type NewRows } from './table-rows';
import { type UsualTransfer } from './usual-rows';

const OK = resultName(ResultCode.OK);
const TWO_TO_32 = 2 ** 32;
/** An amount is a safe integer if its upper 32 bits are below this value. */
const SAFE_HIGH = 2 ** 21;
const MICROS_PER_MILLI = 1000;
const UUID_BYTES = 16;

type AnyTransfer = TransferCommand | ReferringCommand;

/** Describes the role of a record in a cross-partition transfer. */
export interface CrossingStep {
  /**
   * `own`: the transfer's row in the payer's partition. `arrival`: its row in the payee's partition. `crossing`: an
   * intermediate step.
   */
  readonly kind: 'own' | 'arrival' | 'crossing';
  /**
   * The side that is in another partition. Here it is represented by an in-transit account, and the `unknown_…` column
   * holds the real account's name.
   */
  readonly remote: 'debit' | 'credit';
  /**
   * For an accepted pending transfer, the amount in minor units that an earlier step put on hold and that stays there.
   */
  readonly stays?: bigint;
}

/** The row buffers and caches that {@link TransferRows} works with. */
interface TransferRowsParts {
  readonly rows: NewRows;
  readonly ledgers: KnownLedgers;
  readonly accounts: KnownAccounts;
  readonly changed: ChangedAccounts;
  readonly holds: ChangedHolds;
  readonly dated: DatedTotals;
  readonly accountRows: AccountRows;
}

/** Turns a transfer or the expiry of a hold into rows. It only records what the outcome has already decided. */
export class TransferRows {
  /** Offsets of refused transfers in transactions. Each spends its id unless an earlier row already did. */
  readonly undecided: number[] = [];

  constructor(private readonly parts: TransferRowsParts) {}

  /** Adds the row for a successful or refused transfer. Retries produce no rows and must not be passed here. */
  transfer(command: AnyTransfer, outcome: OutcomeRow, place: Place, step?: CrossingStep): void {
    const transfers = this.parts.rows.transfersAt(place.offset).any;
    const ledger = this.openAccounts(command, outcome, place);
    const payer = this.account(outcome.debitHandle);
    const payee = this.account(outcome.creditHandle);
    const effect = this.effectOf(outcome);
    const hasEffect = outcome.result === ResultCode.OK || outcome.effect !== 'none';
    const stays = step?.stays;
    if (hasEffect && stays === undefined) this.perform(effect, payer, payee, place, command.effectiveTime);
    const isHeld = outcome.effect === 'held' ? step?.kind !== 'crossing' : stays !== undefined;
    const expiresAt = isHeld ? expiryOf(command, place) : undefined;
    const holds = stays === undefined ? outcome : ({ ...outcome, effect: 'held', amount: stays } as const);
    this.changeHold(holds, 'voided', place.offset, expiresAt);
    const asked = askedAmount(command.amount, ledger, outcome);

    begin(transfers, place);
    if (command.id.kind === 'uuid') transfers.ascii(formatId(command.id));
    else transfers.text(command.id.text);
    transfers.ascii(step ? kindOfStep(step, command) : kindOf(command));
    transfers.ascii(resultName(outcome.result));
    transfers.bool((!step || step.kind === 'own') && this.spends(command, outcome, place));
    this.sides(transfers, outcome.debitHandle, outcome.creditHandle, ledger);
    if (asked && 'value' in asked) transfers.numeric(asked.value, asked.scale);
    else transfers.null();
    transfers.numeric(outcome.amountMoved, ledger?.scale ?? 0);
    transfers.int8(command.code);
    transfers.numeric(command.userData, 0);
    writeTotals(transfers, payer);
    writeTotals(transfers, payee);
    const balancing = command.kind === 'transfer' && (command.flags & TransferFlag.BALANCING) !== 0;
    const { debit, credit } = command;
    const { hold } = outcome;
    // The temporary hold that a cross-partition transfer uses internally is hidden from the transfer's visible row.
    const isBrief = step !== undefined && step.kind !== 'crossing' && hold === 0;
    const shown = isBrief ? { ...effect, held: 0, released: 0 } : this.effectOf(holds);
    writeRest(transfers, command, {
      ...{ balancing, payer, payee, ledger, asked, hold, expiresAt },
      ...{ debit, credit, effect: shown, remote: step?.remote },
    });
  }

  /** Adds the row for an expired hold. */
  expiry(outcome: OutcomeRow, place: Place, kind: 'expiry' | 'arrival_expiry' = 'expiry'): void {
    const { rows, ledgers } = this.parts;
    const transfers = rows.transfersAt(place.offset).any;
    const ledger = ledgers.get(outcome.ledgerNumber);
    const payer = this.account(outcome.debitHandle);
    const payee = this.account(outcome.creditHandle);
    const effect = this.effectOf(outcome);
    this.perform(effect, payer, payee, place);
    this.changeHold(outcome, 'expired', place.offset);
    begin(transfers, place);
    transfers.null();
    transfers.ascii(kind);
    transfers.ascii(OK);
    transfers.bool(false);
    this.sides(transfers, outcome.debitHandle, outcome.creditHandle, ledger);
    transfers.numeric(outcome.amount, ledger.scale);
    transfers.numeric(0, ledger.scale);
    transfers.int8(0);
    transfers.numeric(0, 0);
    writeTotals(transfers, payer);
    writeTotals(transfers, payee);
    transfers.bool(false);
    transfers.nulls(4);
    transfers.numeric(effect.released, ledger.scale);
    transfers.int8(outcome.hold);
    transfers.nulls(8);
  }

  /**
   * Fast path for the common case: a successful plain packed transfer whose amount is a safe integer. It writes the
   * same row as {@link transfer}.
   * @param source the buffer that contains the packed row at `from`
   * @param outcomes the buffer that contains the record's outcome at `at`
   * @returns false, without writing anything, if the transfer does not qualify
   */
  packedDone(source: Buffer, from: number, outcomes: Buffer, at: number, place: Place): boolean {
    const amountHigh = word(outcomes, at + 36);
    if (word(outcomes, at) !== DONE_WORD || word(source, from + 60) !== 0) return false;
    if ((word(outcomes, at + 40) | word(outcomes, at + 44)) !== 0 || amountHigh >= SAFE_HIGH) return false;
    const { accounts, changed } = this.parts;
    const amount = amountHigh * TWO_TO_32 + word(outcomes, at + 32);
    const payer = accounts.get(word(outcomes, at + 12) * TWO_TO_32 + word(outcomes, at + 8));
    const payee = accounts.get(word(outcomes, at + 20) * TWO_TO_32 + word(outcomes, at + 16));
    changed.touch(payer);
    changed.touch(payee);
    payer.pay(amount, place.offset);
    payee.receive(amount, place.offset);
    const userData = userDataOf(source, from);
    const code = word(source, from + 56);
    const rows = this.parts.rows.transfersAt(place.offset);
    const transfer = { source, at: from, amount, code, userData };
    if (!hasNoHolds(payer) || !hasNoHolds(payee)) this.packedBesideHolds(rows.any, transfer, place, payer, payee);
    else if (userData === 0) rows.usual.add(transfer, place, payer, payee);
    else rows.usualWithUserData.add(transfer, place, payer, payee);
    return true;
  }

  private packedBesideHolds(
    rows: CopyRows,
    { source, at, amount, code, userData }: UsualTransfer,
    place: Place,
    payer: KnownAccount,
    payee: KnownAccount,
  ): void {
    const { scale } = payer.ledger;
    begin(rows, place);
    rows.ascii(formatUuid(source.subarray(at, at + UUID_BYTES)));
    rows.ascii('plain');
    rows.ascii(OK);
    rows.bool(true);
    this.sides(rows, payer.handle, payee.handle, payer.ledger);
    rows.numeric(amount, scale);
    rows.numeric(amount, scale);
    rows.int8(code);
    rows.numeric(userData, 0);
    writeTotals(rows, payer);
    writeTotals(rows, payee);
    writeNoRest(rows);
  }

  private sides(transfers: CopyRows, debit: number, credit: number, ledger: KnownLedger | undefined): void {
    if (debit === 0) transfers.null();
    else transfers.int8(debit);
    if (credit === 0) transfers.null();
    else transfers.int8(credit);
    if (ledger) transfers.ascii(ledger.code);
    else transfers.null();
  }

  /**
   * Adds the accounts that the transfer opened automatically.
   * @returns the transfer's ledger, if it is known
   */
  private openAccounts(command: AnyTransfer, outcome: OutcomeRow, place: Place): KnownLedger | undefined {
    if (outcome.ledgerNumber === 0) return undefined;
    const ledger = this.parts.ledgers.get(outcome.ledgerNumber);
    if (outcome.openedDebit) this.open(command.debit, outcome.debitHandle, ledger, place);
    if (outcome.openedCredit) this.open(command.credit, outcome.creditHandle, ledger, place);
    return ledger;
  }

  private open(named: AccountRef | undefined, handle: number, ledger: KnownLedger, place: Place): void {
    if (named === undefined || !('name' in named)) {
      throw new Error(`The transfer at offset ${place.offset} opened account ${handle} without naming it.`);
    }
    this.parts.accountRows.openedByTransfer(named.name, handle, ledger, place);
  }

  private account(handle: number): KnownAccount | undefined {
    return handle === 0 ? undefined : this.parts.accounts.get(handle);
  }

  private effectOf(outcome: OutcomeRow): Effect {
    const amount = narrowed(outcome.amount);
    switch (outcome.effect) {
      case 'held':
        return { moved: 0, held: amount, released: 0 };
      case 'posted':
        return { moved: amount, held: 0, released: amount };
      case 'posted_part':
        return { moved: amount, held: 0, released: this.parts.holds.amountOf(outcome.hold) };
      case 'released':
        return { moved: 0, held: 0, released: amount };
      default:
        return { moved: amount, held: 0, released: 0 };
    }
  }

  private perform(
    effect: Effect,
    payer: KnownAccount | undefined,
    payee: KnownAccount | undefined,
    { offset, time }: Place,
    effectiveTime?: number,
  ): void {
    if (!payer || !payee) throw new Error(`The record at offset ${offset} succeeded, but its outcome lacks one of the two accounts.`);
    const { changed } = this.parts;
    changed.touch(payer);
    changed.touch(payee);
    payer.payAs(effect, offset);
    payee.receiveAs(effect, offset);
    if (effectiveTime === undefined || effect.moved === 0) return;
    this.parts.dated.move(payer, payee, effect.moved, effectiveTime, time);
  }

  /** @param end the status to give a hold that is released without being posted */
  private changeHold(outcome: OutcomeRow, end: HoldEnd, offset: number, expiresAt?: number): void {
    const { holds } = this.parts;
    const { amount, creditHandle: credit, debitHandle: debit, effect, hold: number, scale } = outcome;
    // The temporary hold of a cross-partition transfer has no number, and therefore no row.
    if (effect === 'none' || number === 0) return;
    if (effect === 'held') holds.make({ number, offset, debit, credit, amount: narrowed(amount), scale, expiresAt });
    else holds.end(number, effect === 'released' ? end : 'posted', offset);
  }

  private spends(command: AnyTransfer, outcome: OutcomeRow, { offset }: Place): boolean {
    if (outcome.result === ResultCode.OK) return true;
    if (!burnsId(outcome.result)) return false;
    if (command.group === undefined) return true;
    // The transaction may have failed because an earlier refusal had already spent this id.
    this.undecided.push(offset);
    return false;
  }
}

function begin(rows: CopyRows, { group, offset, time }: Place): void {
  rows.row();
  rows.int4(group);
  rows.int8(offset);
  rows.timestamptz(time);
}

/** Reads 32 bits, little-endian. It reads byte by byte, since Buffer's method checks its arguments on every call. */
function word(bytes: Uint8Array, at: number): number {
  const low = (bytes[at] as number) | ((bytes[at + 1] as number) << 8) | ((bytes[at + 2] as number) << 16);
  return (low | ((bytes[at + 3] as number) << 24)) >>> 0;
}

/** Returns the number 0 in the common case without user data, to avoid allocating a bigint. */
function userDataOf(source: Buffer, from: number): number | bigint {
  if ((word(source, from + 48) | word(source, from + 52)) === 0) return 0;
  return source.readBigUInt64LE(from + 48);
}

function hasNoHolds({ debitsPending, creditsPending }: KnownAccount): boolean {
  return debitsPending === 0 && creditsPending === 0;
}

/** Returns the `kind` column. Views hide `crossing` rows, and show `arrival_…` rows only in the payee's statement. */
function kindOfStep({ kind }: CrossingStep, command: AnyTransfer): string {
  if (kind === 'crossing') return kind;
  return kind === 'own' ? kindOf(command) : `arrival_${kindOf(command)}`;
}

function kindOf(command: AnyTransfer): string {
  if (command.kind === 'refer') return command.action === 'reverse' ? 'reversal' : command.action;
  return (command.flags & TransferFlag.PENDING) !== 0 ? 'pending' : 'plain';
}

function expiryOf(command: AnyTransfer, { time }: Place): number | undefined {
  if (command.kind === 'refer' || command.timeoutMs === undefined) return undefined;
  return time + command.timeoutMs * MICROS_PER_MILLI;
}

/** The requested amount, in units of 10^-scale, or in unscaled minor units if the ledger is unknown. */
type AskedAmount = { readonly value: bigint; readonly scale: number } | { readonly unscaled: bigint } | undefined;

/**
 * Longer amounts are never accepted. They are not stored, so that such a refused record cannot stall the projection.
 */
const LONGEST_AMOUNT = 128;

/**
 * Returns the amount that a transfer requested, at the ledger's scale if that is known. Returns undefined if the text
 * is too long, or if a refused transfer inherits its amount from the transfer that it refers to.
 */
function askedAmount(asked: AmountSpec | undefined, ledger: KnownLedger | undefined, outcome: OutcomeRow): AskedAmount {
  if (asked === undefined) {
    return ledger && outcome.result === ResultCode.OK ? { value: outcome.amount, scale: ledger.scale } : undefined;
  }
  if ('minor' in asked) {
    return ledger ? { value: asked.minor, scale: ledger.scale } : { unscaled: asked.minor };
  }
  if (asked.text.length > LONGEST_AMOUNT) return undefined;
  const point = asked.text.indexOf('.');
  const decimals = point < 0 ? 0 : asked.text.length - point - 1;
  if (ledger?.halfUp === true && decimals > ledger.scale && isReadAtScale(outcome.result)) {
    const rounded = minorFromText(asked.text, ledger.scale, 'half_up');
    if ('minor' in rounded) return { value: rounded.minor, scale: ledger.scale };
  }
  const scale = Math.max(decimals, ledger?.scale ?? 0);
  return { value: BigInt(asked.text.replace('.', '')) * 10n ** BigInt(scale - decimals), scale };
}

/**
 * Whether the rules got as far as parsing the amount. A missing account is detected before that, in which case the
 * amount is stored as it was given.
 */
function isReadAtScale(result: ResultCode): boolean {
  return result !== ResultCode.DEBIT_ACCOUNT_NOT_FOUND && result !== ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
}

/** The values for the columns that most rows leave empty. */
interface TransferRest {
  readonly balancing: boolean;
  readonly debit: AccountRef | undefined;
  readonly credit: AccountRef | undefined;
  readonly payer: KnownAccount | undefined;
  readonly payee: KnownAccount | undefined;
  readonly ledger: KnownLedger | undefined;
  readonly asked: AskedAmount;
  readonly effect: Effect;
  /** The hold's number, or 0 if there is no hold. */
  readonly hold: number;
  /** Microseconds since the Unix epoch. */
  readonly expiresAt: number | undefined;
  readonly remote: CrossingStep['remote'] | undefined;
}

/** Number of optional columns after `balancing`. They are all NULL for a plain packed transfer. */
const COLUMNS_OF_REST = 14;

/** Writes an account's totals after the record, or NULLs if the account does not exist. */
function writeTotals(rows: CopyRows, account: KnownAccount | undefined): void {
  if (account === undefined) {
    rows.nulls(4);
    return;
  }
  const { debits, credits, debitsPending, creditsPending } = account;
  const { scale } = account.ledger;
  rows.numeric(debits, scale);
  rows.numeric(credits, scale);
  // Pending totals are nearly always zero, and a NULL takes no space in the row.
  if (debitsPending === 0) rows.nulls(1);
  else rows.numeric(debitsPending, scale);
  if (creditsPending === 0) rows.nulls(1);
  else rows.numeric(creditsPending, scale);
}

function writeNoRest(rows: CopyRows): void {
  rows.bool(false);
  rows.nulls(COLUMNS_OF_REST);
}

function writeRest(rows: CopyRows, command: TransferCommand | ReferringCommand, rest: TransferRest): void {
  const { asked, effect, ledger } = rest;
  const scale = ledger?.scale ?? 0;
  rows.bool(rest.balancing);
  unknownName(rows, rest.remote === 'debit' ? undefined : rest.payer, rest.debit);
  unknownName(rows, rest.remote === 'credit' ? undefined : rest.payee, rest.credit);
  if (asked && 'unscaled' in asked) rows.numeric(asked.unscaled, 0);
  else rows.null();
  if (effect.held === 0) rows.null();
  else rows.numeric(effect.held, scale);
  if (effect.released === 0) rows.null();
  else rows.numeric(effect.released, scale);
  if (rest.hold === 0) rows.null();
  else rows.int8(rest.hold);
  timeOrNull(rows, rest.expiresAt);
  if (command.metadata.length > 0) rows.bytes(command.metadata);
  else rows.null();
  timeOrNull(rows, command.effectiveTime);
  timeOrNull(rows, command.importedTime);
  if (command.kind === 'refer') rows.text(formatId(command.to));
  else rows.null();
  const { group } = command;
  if (group === undefined) {
    rows.nulls(3);
  } else {
    rows.text(formatId(group.id));
    rows.int4(group.index);
    rows.int4(group.size);
  }
}

/**
 * Writes the name or handle that the command gave for an unknown account. Writes NULL if the account exists or the
 * command omitted it.
 */
function unknownName(rows: CopyRows, account: KnownAccount | undefined, named: AccountRef | undefined): void {
  if (account !== undefined || named === undefined) rows.null();
  else rows.text('name' in named ? named.name : `#${named.handle}`);
}

/** A time beyond the safe integer range (the year 2255 or later) is unrealistic, and is stored as `infinity`. */
function timeOrNull(rows: CopyRows, micros: number | undefined): void {
  if (micros === undefined) rows.null();
  else if (Number.isSafeInteger(micros)) rows.timestamptz(micros);
  else rows.infinity();
}
