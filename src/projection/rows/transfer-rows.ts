import { PACKED_FLAGS_AT } from '../../ledger/codecs/packed-rows';
import { readWord } from '../../ledger/codecs/words';
import { minorFromText } from '../../ledger/commands/amounts';
import {
  type AccountRef,
  type AmountSpec,
  type ReferringCommand,
  type TransferCommand,
} from '../../ledger/codecs/command-codec';
import { formatAccountRef, formatId, formatUuid } from '../../ledger/commands/identifiers';
import { FRESH_OK_WORD, type OutcomeRow } from '../../ledger/records/outcome-row';
import { burnsId, ResultCode, resultName } from '../../ledger/commands/result-codes';
import { TransferFlag } from '../../ledger/codecs/transfer-fields';
import { type AccountRows } from './account-rows';
import { type ChangedAccounts } from './changed-accounts';
import { type ChangedHolds, type HoldEnd } from './changed-holds';
import { type CopyRows } from './copy-rows';
import { type DatedTotals } from './dated-totals';
import { type GroupTotals } from './group-totals';
import { toQuantity } from './exact-sum';
import { type RecordAmounts, type CachedAccount, type Limits } from './cached-account';
import { type AccountCache } from './account-cache';
import { type CachedLedger, type LedgerCache } from './ledger-cache';
import { type RecordContext } from './record-context';
import { type NewRows } from './table-rows';
import { type PlainTransfer } from './rows-without-holds';
import { TRANSFER_ATTRIBUTES } from '../../ledger/commands/transfer-attributes';
import { type ChangedLabels } from './changed-labels';

const OK = resultName(ResultCode.OK);
const TWO_TO_32 = 2 ** 32;
/** An amount is a safe integer if its upper 32 bits are below this value. */
const SAFE_INTEGER_HIGH_WORD_LIMIT = 2 ** 21;
const MICROS_PER_MS = 1000;
const UUID_BYTES = 16;

type AnyTransfer = TransferCommand | ReferringCommand;

/** Describes the role of a record in a cross-partition transfer. */
export interface CrossTransferStep {
  /**
   * `own`: the transfer's row in the payer's partition. `arrival`: its row in the payee's partition. `crossing`: an
   * intermediate step.
   */
  readonly kind: 'own' | 'arrival' | 'crossing';
  /**
   * The side that is in another partition. In this partition, that side is represented by an in-transit account, and
   * the `unknown_…` column holds the real account's name.
   */
  readonly remote: 'debit' | 'credit';
  /**
   * For an accepted pending transfer, the amount that an earlier step put on hold and that stays on hold, in minor
   * units.
   */
  readonly amountKeptOnHold?: bigint;
  /** The limits of the account that the record opens, if an earlier step has determined them. */
  readonly newLimits?: Limits | undefined;
}

/** The row buffers and caches that {@link TransferRows} works with. */
interface TransferRowsDependencies {
  readonly rows: NewRows;
  readonly ledgers: LedgerCache;
  readonly accounts: AccountCache;
  readonly changed: ChangedAccounts;
  readonly holds: ChangedHolds;
  readonly datedTotals: DatedTotals;
  readonly groups: GroupTotals;
  readonly labels: ChangedLabels;
  readonly accountRows: AccountRows;
}

/**
 * Turns a transfer or the expiry of a hold into rows. This class applies no ledger rules, and only records what the
 * outcome says.
 */
export class TransferRows {
  /**
   * Offsets of refused transfers in transactions. Each of these transfers uses up its id, unless an earlier row has
   * already used up that id.
   */
  readonly tentativeIdSpends: number[] = [];

  constructor(private readonly dependencies: TransferRowsDependencies) {}

  /** Adds the row for a successful or refused transfer. Retries produce no rows and must not be passed here. */
  transfer(command: AnyTransfer, outcome: OutcomeRow, context: RecordContext, step?: CrossTransferStep): void {
    const transfers = this.dependencies.rows.transfersAt(context.offset).general;
    const ledger = this.openAccounts(command, outcome, context, step?.newLimits);
    const payer = this.account(outcome.debitHandle);
    const payee = this.account(outcome.creditHandle);
    const effect = this.effectOf(outcome);
    const hasEffect = outcome.result === ResultCode.OK || outcome.effect !== 'none';
    const amountKeptOnHold = step?.amountKeptOnHold;
    if (hasEffect && amountKeptOnHold === undefined)
      this.applyEffect(effect, payer, payee, context, command.effectiveTime);
    const isHeld = outcome.effect === 'held' ? step?.kind !== 'crossing' : amountKeptOnHold !== undefined;
    const adjustsHold = outcome.keepsHold === true && command.kind === 'refer' && command.action === 'adjust';
    const expiresAt = isHeld || adjustsHold ? expiryOf(command, context) : undefined;
    const holds =
      amountKeptOnHold === undefined ? outcome : ({ ...outcome, effect: 'held', amount: amountKeptOnHold } as const);
    this.changeHold(holds, 'voided', context.offset, expiresAt);
    if (command.force && outcome.effect === 'none' && outcome.hold !== 0)
      this.dependencies.holds.latePosts.push([outcome.hold, context.offset]);
    if (outcome.inheritsLabels && command.kind === 'refer') {
      this.dependencies.labels.inherit(context.offset, formatId(command.id), formatId(command.to));
    }
    const requested = requestedAmount(command.amount, ledger, outcome);

    beginRow(transfers, context);
    if (command.id.kind === 'uuid') transfers.ascii(formatId(command.id));
    else transfers.text(command.id.text);
    transfers.ascii(step ? kindOfStep(step, command) : kindOf(command));
    transfers.ascii(resultName(outcome.result));
    transfers.bool((!step || step.kind === 'own') && this.spendsId(command, outcome, context));
    this.writeAccountsAndLedger(transfers, outcome.debitHandle, outcome.creditHandle, ledger);
    if (requested && 'value' in requested) transfers.numeric(requested.value, requested.scale);
    else transfers.null();
    transfers.numeric(outcome.amountMoved, ledger?.scale ?? 0);
    transfers.int8(command.code);
    transfers.numeric(command.userData, 0);
    writeTotals(transfers, payer);
    writeTotals(transfers, payee);
    const { hold } = outcome;
    // The temporary hold that a cross-partition transfer uses internally is hidden from the transfer's visible row.
    const hidesInternalHold = step !== undefined && step.kind !== 'crossing' && hold === 0;
    const visibleEffect = hidesInternalHold ? { ...effect, held: 0, released: 0 } : this.effectOf(holds);
    writeOptionalColumns(transfers, command, {
      payer,
      payee,
      ledger,
      requested,
      hold,
      expiresAt,
      effect: visibleEffect,
      remote: step?.remote,
    });
  }

  /** Adds the row for an expired hold. */
  addExpiry(outcome: OutcomeRow, context: RecordContext, kind: 'expiry' | 'arrival_expiry' = 'expiry'): void {
    const { rows, ledgers } = this.dependencies;
    const transfers = rows.transfersAt(context.offset).general;
    const ledger = ledgers.get(outcome.ledgerNumber);
    const payer = this.account(outcome.debitHandle);
    const payee = this.account(outcome.creditHandle);
    const effect = this.effectOf(outcome);
    this.applyEffect(effect, payer, payee, context);
    this.changeHold(outcome, 'expired', context.offset);
    beginRow(transfers, context);
    transfers.null();
    transfers.ascii(kind);
    transfers.ascii(OK);
    transfers.bool(false);
    this.writeAccountsAndLedger(transfers, outcome.debitHandle, outcome.creditHandle, ledger);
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
    transfers.nulls(10);
  }

  /**
   * Fast path for the common case: a successful plain packed transfer whose amount is a safe integer. It writes the
   * same row as {@link transfer}.
   * @param source the buffer that contains the packed row at `from`
   * @param outcomes the buffer that contains the record's outcome at `at`
   * @returns false, without writing anything, if the transfer does not qualify
   */
  tryAddPacked(source: Buffer, from: number, outcomes: Buffer, at: number, context: RecordContext): boolean {
    const amountHigh = readWord(outcomes, at + 36);
    if (readWord(outcomes, at) !== FRESH_OK_WORD || readWord(source, from + PACKED_FLAGS_AT) !== 0) return false;
    if ((readWord(outcomes, at + 40) | readWord(outcomes, at + 44)) !== 0 || amountHigh >= SAFE_INTEGER_HIGH_WORD_LIMIT)
      return false;
    const { accounts, changed, groups } = this.dependencies;
    const amount = amountHigh * TWO_TO_32 + readWord(outcomes, at + 32);
    const payer = accounts.get(readWord(outcomes, at + 12) * TWO_TO_32 + readWord(outcomes, at + 8));
    const payee = accounts.get(readWord(outcomes, at + 20) * TWO_TO_32 + readWord(outcomes, at + 16));
    changed.touch(payer);
    changed.touch(payee);
    groups.addTransfer(payer, payee, amount, context);
    payer.pay(amount, context.offset);
    payee.receive(amount, context.offset);
    const userData = userDataOf(source, from);
    const code = readWord(source, from + 56);
    const rows = this.dependencies.rows.transfersAt(context.offset);
    const transfer = { source, at: from, amount, code, userData };
    if (!hasNoHolds(payer) || !hasNoHolds(payee))
      this.addPackedWithPendingTotals(rows.general, transfer, context, payer, payee);
    else if (userData === 0) rows.withoutHolds.add(transfer, context, payer, payee);
    else rows.withoutHoldsWithUserData.add(transfer, context, payer, payee);
    return true;
  }

  private addPackedWithPendingTotals(
    rows: CopyRows,
    { source, at, amount, code, userData }: PlainTransfer,
    context: RecordContext,
    payer: CachedAccount,
    payee: CachedAccount,
  ): void {
    const { scale } = payer.ledger;
    beginRow(rows, context);
    rows.ascii(formatUuid(source.subarray(at, at + UUID_BYTES)));
    rows.ascii('plain');
    rows.ascii(OK);
    rows.bool(true);
    this.writeAccountsAndLedger(rows, payer.handle, payee.handle, payer.ledger);
    rows.numeric(amount, scale);
    rows.numeric(amount, scale);
    rows.int8(code);
    rows.numeric(userData, 0);
    writeTotals(rows, payer);
    writeTotals(rows, payee);
    rows.bool(false);
    rows.nulls(OPTIONAL_COLUMN_COUNT);
  }

  private writeAccountsAndLedger(
    transfers: CopyRows,
    debit: number,
    credit: number,
    ledger: CachedLedger | undefined,
  ): void {
    transfers.int8OrNull(debit || undefined);
    transfers.int8OrNull(credit || undefined);
    if (ledger) transfers.ascii(ledger.code);
    else transfers.null();
  }

  /**
   * Adds the accounts that the transfer opened automatically.
   * @returns the transfer's ledger, if it is known
   */
  private openAccounts(
    command: AnyTransfer,
    outcome: OutcomeRow,
    context: RecordContext,
    limits: Limits | undefined,
  ): CachedLedger | undefined {
    if (outcome.ledgerNumber === 0) return undefined;
    const ledger = this.dependencies.ledgers.get(outcome.ledgerNumber);
    if (outcome.openedDebit) this.addAutoOpenedAccount(command.debit, outcome.debitHandle, ledger, context, limits);
    if (outcome.openedCredit) this.addAutoOpenedAccount(command.credit, outcome.creditHandle, ledger, context, limits);
    return ledger;
  }

  private addAutoOpenedAccount(
    accountRef: AccountRef | undefined,
    handle: number,
    ledger: CachedLedger,
    context: RecordContext,
    limits: Limits | undefined,
  ): void {
    if (accountRef === undefined || !('name' in accountRef)) {
      throw new Error(`The transfer at offset ${context.offset} opened account ${handle} without naming it.`);
    }
    this.dependencies.accountRows.addAutoOpenedAccount(accountRef.name, handle, ledger, context, limits);
  }

  private account(handle: number): CachedAccount | undefined {
    return handle === 0 ? undefined : this.dependencies.accounts.get(handle);
  }

  private effectOf(outcome: OutcomeRow): RecordAmounts {
    const amount = toQuantity(outcome.amount);
    switch (outcome.effect) {
      case 'held':
        return { moved: 0, held: amount, released: 0 };
      case 'posted':
        return { moved: amount, held: 0, released: amount };
      case 'posted_part':
        return { moved: amount, held: 0, released: this.dependencies.holds.amountOf(outcome.hold) };
      case 'released':
        return { moved: 0, held: 0, released: amount };
      default:
        return { moved: amount, held: 0, released: 0 };
    }
  }

  private applyEffect(
    effect: RecordAmounts,
    payer: CachedAccount | undefined,
    payee: CachedAccount | undefined,
    context: RecordContext,
    effectiveTime?: number,
  ): void {
    const { offset, batchTime } = context;
    if (!payer || !payee)
      throw new Error(`The record at offset ${offset} succeeded, but its outcome lacks one of the two accounts.`);
    const { changed, groups } = this.dependencies;
    changed.touch(payer);
    changed.touch(payee);
    groups.addTransfer(payer, payee, effect.moved, context, effectiveTime);
    payer.applyDebit(effect, offset);
    payee.applyCredit(effect, offset);
    if (effectiveTime === undefined || effect.moved === 0) return;
    this.dependencies.datedTotals.addTransfer(payer, payee, effect.moved, effectiveTime, batchTime);
  }

  /**
   * Records the outcome's effect on a hold.
   * @param end the status to give a hold that is released without being posted
   */
  private changeHold(outcome: OutcomeRow, end: HoldEnd, offset: number, expiresAt?: number): void {
    const { holds } = this.dependencies;
    const { amount, creditHandle: credit, debitHandle: debit, effect, hold: number, scale } = outcome;
    // The temporary hold of a cross-partition transfer has no number, and therefore no row.
    if (effect === 'none' || number === 0) return;
    if (outcome.keepsHold) holds.change(number, effect === 'held' ? amount : -amount, scale, expiresAt);
    else if (effect === 'held')
      holds.create({ number, offset, debit, credit, amount: toQuantity(amount), scale, expiresAt });
    else holds.end(number, effect === 'released' ? end : 'posted', offset);
  }

  private spendsId(command: AnyTransfer, outcome: OutcomeRow, { offset }: RecordContext): boolean {
    if (outcome.result === ResultCode.OK) return true;
    if (!burnsId(outcome.result)) return false;
    if (command.group === undefined) return true;
    // A refused send has a transaction size of 0. It uses up only the id of its transaction, and no transfer id.
    if (command.group.size === 0) return false;
    // The transaction may have failed because an earlier refusal had already spent this id.
    this.tentativeIdSpends.push(offset);
    return false;
  }
}

function beginRow(rows: CopyRows, { group, offset, time }: RecordContext): void {
  rows.row();
  rows.int4(group);
  rows.int8(offset);
  rows.timestamptz(time);
}

/**
 * Reads the user data of a packed row. Returns the number 0 in the common case that there is no user data, to avoid
 * allocating a bigint.
 */
function userDataOf(source: Buffer, from: number): number | bigint {
  if ((readWord(source, from + 48) | readWord(source, from + 52)) === 0) return 0;
  return source.readBigUInt64LE(from + 48);
}

function hasNoHolds({ debitsPending, creditsPending }: CachedAccount): boolean {
  return debitsPending === 0 && creditsPending === 0;
}

/** Returns the `kind` column. Views hide `crossing` rows, and show `arrival_…` rows only in the payee's statement. */
function kindOfStep({ kind }: CrossTransferStep, command: AnyTransfer): string {
  if (kind === 'crossing') return kind;
  return kind === 'own' ? kindOf(command) : `arrival_${kindOf(command)}`;
}

function kindOf(command: AnyTransfer): string {
  if (command.kind === 'refer') return command.action === 'reverse' ? 'reversal' : command.action;
  return (command.flags & TransferFlag.PENDING) !== 0 ? 'pending' : 'plain';
}

function expiryOf(command: AnyTransfer, { time }: RecordContext): number | undefined {
  if (command.timeoutMs === undefined) return undefined;
  return time + command.timeoutMs * MICROS_PER_MS;
}

/** The requested amount, in units of 10^-scale, or in unscaled minor units if the ledger is unknown. */
type RequestedAmount = { readonly value: bigint; readonly scale: number } | { readonly unscaled: bigint } | undefined;

/**
 * Maximum length of an amount's text. Longer amounts are always refused and are not stored, so that they cannot stall
 * the projection.
 */
const MAX_AMOUNT_LENGTH = 128;

/**
 * Returns the amount that a transfer requested, at the ledger's scale if the scale is known. Returns undefined if the
 * text is too long, or if a refused transfer inherits its amount from the transfer that it refers to.
 */
function requestedAmount(
  requested: AmountSpec | undefined,
  ledger: CachedLedger | undefined,
  outcome: OutcomeRow,
): RequestedAmount {
  if (requested === undefined) {
    return ledger && outcome.result === ResultCode.OK ? { value: outcome.amount, scale: ledger.scale } : undefined;
  }
  if ('minor' in requested) {
    return ledger ? { value: requested.minor, scale: ledger.scale } : { unscaled: requested.minor };
  }
  if (requested.text.length > MAX_AMOUNT_LENGTH) return undefined;
  const point = requested.text.indexOf('.');
  const decimalCount = point < 0 ? 0 : requested.text.length - point - 1;
  if (ledger?.halfUp === true && decimalCount > ledger.scale && wasAmountParsed(outcome.result)) {
    const rounded = minorFromText(requested.text, ledger.scale, 'half_up');
    if ('minor' in rounded) return { value: rounded.minor, scale: ledger.scale };
  }
  const scale = Math.max(decimalCount, ledger?.scale ?? 0);
  return { value: BigInt(requested.text.replace('.', '')) * 10n ** BigInt(scale - decimalCount), scale };
}

/**
 * Whether the ledger's rules parsed the amount before they reached this result. A missing account is detected before
 * the amount is parsed. In that case the amount is stored as it was given.
 */
function wasAmountParsed(result: ResultCode): boolean {
  return result !== ResultCode.DEBIT_ACCOUNT_NOT_FOUND && result !== ResultCode.CREDIT_ACCOUNT_NOT_FOUND;
}

/** The values for the columns that most rows leave empty. */
interface OptionalColumns {
  readonly payer: CachedAccount | undefined;
  readonly payee: CachedAccount | undefined;
  readonly ledger: CachedLedger | undefined;
  readonly requested: RequestedAmount;
  readonly effect: RecordAmounts;
  /** The hold's number, or 0 if there is no hold. */
  readonly hold: number;
  /** Microseconds since the Unix epoch. */
  readonly expiresAt: number | undefined;
  readonly remote: CrossTransferStep['remote'] | undefined;
}

/** Number of optional columns after `balancing`. They are all NULL for a plain packed transfer. */
const OPTIONAL_COLUMN_COUNT = 14 + TRANSFER_ATTRIBUTES.length;

/** Writes an account's totals after the record, or NULLs if the account does not exist. */
function writeTotals(rows: CopyRows, account: CachedAccount | undefined): void {
  if (account === undefined) {
    rows.nulls(4);
    return;
  }
  const { debits, credits, debitsPending, creditsPending } = account;
  const { scale } = account.ledger;
  rows.numeric(debits, scale);
  rows.numeric(credits, scale);
  // Pending totals are nearly always zero, and a NULL takes no space in the row.
  rows.numericOrNull(debitsPending === 0 ? undefined : debitsPending, scale);
  rows.numericOrNull(creditsPending === 0 ? undefined : creditsPending, scale);
}

function writeOptionalColumns(
  rows: CopyRows,
  command: TransferCommand | ReferringCommand,
  columns: OptionalColumns,
): void {
  const { requested, effect, ledger, remote } = columns;
  const { debit, credit } = command;
  const scale = ledger?.scale ?? 0;
  rows.bool(command.kind === 'transfer' && (command.flags & TransferFlag.BALANCING) !== 0);
  rows.textOrNull(debit && (remote === 'debit' || !columns.payer) ? formatAccountRef(debit) : undefined);
  rows.textOrNull(credit && (remote === 'credit' || !columns.payee) ? formatAccountRef(credit) : undefined);
  rows.numericOrNull(requested && 'unscaled' in requested ? requested.unscaled : undefined, 0);
  rows.numericOrNull(effect.held === 0 ? undefined : effect.held, scale);
  rows.numericOrNull(effect.released === 0 ? undefined : effect.released, scale);
  rows.int8OrNull(columns.hold || undefined);
  writeTimeOrNull(rows, columns.expiresAt);
  if (command.metadata.length > 0) rows.bytes(command.metadata);
  else rows.null();
  for (const { key } of TRANSFER_ATTRIBUTES) writeTimeOrNull(rows, command[key]);
  rows.textOrNull(command.kind === 'refer' ? formatId(command.to) : undefined);
  const { group } = command;
  if (group === undefined) {
    rows.nulls(3);
  } else {
    rows.text(formatId(group.id));
    rows.int4(group.index);
    rows.int4(group.size);
  }
  if (command.force) rows.bool(true);
  else rows.null();
  const { labels, inheritedLabels } = command;
  rows.jsonOrNull(inheritedLabels ? { ...inheritedLabels, ...labels } : labels);
}

/**
 * Writes a time, or NULL if it is undefined. A time beyond the safe integer range (the year 2255 or later) is stored as
 * `infinity`.
 */
function writeTimeOrNull(rows: CopyRows, micros: number | undefined): void {
  if (micros === undefined) rows.null();
  else if (Number.isSafeInteger(micros)) rows.timestamptz(micros);
  else rows.infinity();
}
