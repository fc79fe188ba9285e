/** Converts between the messages of proto/ledger/v1 and the client's own types. */
import { definedFields } from '../platform/values';
import * as wire from '../proto/generated/ledger-v1';
import { ConsistencyLevel } from '../proto/generated/ledger-v1';
import { type Int64 } from '../proto/generated/log-v1';
import { KIND_NUMBERS } from './batching/batch-codec';
import { invalidArgument, LedgerError } from './errors';
import { grantToWire, grantView } from './grant-messages';
import { isReturnedAccount, requestedAmount } from './returned-fields';
import { spendingLimitView, spendingSettingToWire } from './spending-messages';
import { microsOf } from './times';
import {
  type AccountChange,
  type AccountHandle,
  type AccountInput,
  type AccountView,
  type BalanceOptions,
  type BalanceView,
  type StatementEntry,
  type DryRunTransfer,
  type HoldView,
  type ItemOutcome,
  type LedgerInput,
  type ListTransfersOptions,
  type ListedTransfer,
  type OpenAccountOutcome,
  type ReadConsistency,
  type ReadPosition,
  type TimeBasis,
  type TransferPage,
  type TransferView,
  type GetTransferOptions,
  type Freeze,
  type Time,
} from './types';
import { attributesByKey, attributesByName } from '../ledger/commands/transfer-attributes';
import { conditionsToWire, labelChangeToWire, labelsFromWire, labelsToWire } from './flows/label-messages';
import { printable } from './printable';
import { bareDayProblem } from '../text/time-text';

export type OutgoingConsistency = Partial<wire.Consistency<Int64>>;

/**
 * Converts a read's consistency option to its wire message.
 * @param newestToken consistency token of the newest state that this client has seen; empty until the first response
 */
export function consistencyToWire(consistency: ReadConsistency | undefined, newestToken: string): OutgoingConsistency {
  if (consistency === undefined || consistency === 'linearizable') return { level: ConsistencyLevel.LINEARIZABLE };
  if (consistency === 'stale') return { level: ConsistencyLevel.STALE };
  if (consistency === 'at-least') {
    // Until the first response any state is recent enough, and `AT_LEAST` cannot be used without a consistency token.
    if (newestToken === '') return { level: ConsistencyLevel.STALE };
    return { level: ConsistencyLevel.AT_LEAST, token: newestToken };
  }
  if ('atLeast' in consistency && consistency.atLeast !== undefined) {
    return { level: ConsistencyLevel.AT_LEAST, token: consistency.atLeast };
  }
  const { maxStalenessMs } = consistency as { readonly maxStalenessMs: number };
  return { level: ConsistencyLevel.STALE, max_staleness_ms: maxStalenessMs };
}

export function ledgerToWire(ledger: LedgerInput): Partial<wire.LedgerSpec> {
  const { code, scale, autoOpen = false, rounding = 'reject', defaultMinBalance, defaultMaxBalance } = ledger;
  return {
    code,
    scale: scale,
    auto_open: autoOpen,
    rounding: rounding === 'half_up' ? 1 : 0,
    default_no_min_balance: defaultMinBalance === null,
    time_zone: ledger.timeZone ?? '',
    ...(typeof defaultMinBalance === 'string' ? { default_min_balance: defaultMinBalance } : {}),
    ...(defaultMaxBalance === undefined ? {} : { default_max_balance: defaultMaxBalance }),
  };
}

export function accountSpecToWire(account: AccountInput): wire.AccountSpecOut {
  const { name, ledger, maxBalance, userData = 0, metadata, importedTime = 0 } = account;
  // If the account object came from this client, an undefined `minBalance` means "no minimum" rather than "the ledger's
  // default".
  const { minBalance = isReturnedAccount(account) ? null : undefined } = account;
  return {
    name,
    ledger,
    user_data: String(userData),
    no_min_balance: minBalance === null,
    ...(typeof minBalance === 'string' ? { min_balance: minBalance } : {}),
    ...(maxBalance === undefined ? {} : { max_balance: maxBalance }),
    ...(metadata === undefined ? {} : { metadata: Buffer.from(metadata) }),
    imported_time: String(microsOf(importedTime, account.timeZone)),
    spending_limits: spendingSettingToWire(account.spendingLimits),
    ...(account.replaceLimits && { replace_limits: true }),
    labels: labelsToWire(account.labels),
    ...(account.grant && { grant: grantToWire(account.grant, account.timeZone) }),
  };
}

export function accountUpdateToWire(change: AccountChange): wire.AccountUpdateOut {
  const { account = '', handle = 0, minBalance, maxBalance, closed } = change;
  return {
    account,
    handle: String(handle),
    min_change: limitChangeOf(minBalance),
    min_balance: limitTextOf(minBalance),
    max_change: limitChangeOf(maxBalance),
    max_balance: limitTextOf(maxBalance),
    ...(closed === undefined ? {} : { closed }),
    ...labelChangeToWire(change.labels),
    ...(change.frozen && { frozen: change.frozen }),
    ...(change.unfreeze && { unfreeze: change.unfreeze }),
    ...(change.replaceLimits && { replace_limits: true }),
    ...(change.locked !== undefined && { locked: change.locked }),
    spending_limits: spendingSettingToWire(change.spendingLimits),
  };
}

function limitChangeOf(limit: string | null | undefined): number {
  if (limit === undefined) return wire.LimitChange.KEEP;
  if (limit === null) return wire.LimitChange.NONE;
  return limit === 'default' ? wire.LimitChange.LEDGER_DEFAULT : wire.LimitChange.SET;
}

function limitTextOf(limit: string | null | undefined): string {
  return limitChangeOf(limit) === wire.LimitChange.SET ? (limit ?? '') : '';
}

/**
 * Converts a transfer to its wire message.
 * @param group id of the transaction that contains the transfer, or empty if there is none
 */
export function transferToWire(
  id: string,
  transfer: DryRunTransfer,
  group: string,
): Required<Omit<wire.TransferOut, 'amount' | 'whole_transaction'>> {
  const amount = requestedAmount(transfer);
  return {
    id,
    group,
    labels: labelsToWire(transfer.labels),
    conditions: conditionsToWire(transfer.if),
    group_conditions: conditionsToWire(transfer.transactionIf),
    keep_rest: transfer.keepRest ?? false,
    ...(transfer.wholeTransaction && { whole_transaction: true }),
    force: transfer.force ?? false,
    return_balances: transfer.returnBalances ?? false,
    debit_account: transfer.debitAccount ?? '',
    credit_account: transfer.creditAccount ?? '',
    debit_handle: String(transfer.debitHandle ?? 0),
    credit_handle: String(transfer.creditHandle ?? 0),
    ...(amount !== '' && { amount }),
    ledger: transfer.ledger ?? '',
    code: transfer.code ?? 0,
    user_data: String(transfer.userData ?? 0),
    metadata: Buffer.from(transfer.metadata ?? []),
    kind: KIND_NUMBERS[transfer.kind ?? 'plain'],
    pending_id: transfer.pendingId ?? '',
    timeout_ms: String(transfer.timeoutMs ?? 0),
    balancing: transfer.balancing ?? false,
    reverses: transfer.reverses ?? '',
    ...attributesByName(({ key }) => String(microsOf(transfer[key] ?? 0, transfer.timeZone))),
  };
}

export function itemOutcome(result: wire.ItemResult | null): ItemOutcome {
  const { result: name, message, offset, timestamp, replayed } = requireField(result, 'result');
  return { result: name, message, offset: Number(offset), timestamp: Number(timestamp), replayed };
}

export function openAccountOutcome(result: wire.OpenAccountResult): OpenAccountOutcome {
  return printable({ ...itemOutcome(result.result), handle: BigInt(result.handle) });
}

export function positionOf(position: wire.ReadPosition | null): ReadPosition {
  const { token, offset } = requireField(position, 'position');
  return { token, offset: Number(offset) };
}

export function accountView(account: wire.Account | null): AccountView {
  const { name, handle, ledger, min_balance, max_balance, closed, user_data, metadata, opened_at, imported_time } =
    requireField(account, 'account');
  return printable({
    name,
    handle: BigInt(handle),
    ledger,
    minBalance: min_balance,
    maxBalance: max_balance,
    closed,
    userData: BigInt(user_data),
    metadata,
    openedAt: Number(opened_at),
    importedTime: Number(imported_time),
    ...(account?.labels.length && { labels: labelsFromWire(account.labels) }),
    ...(account?.frozen && { frozen: account.frozen as Freeze }),
    ...(account?.freeze_locked && { freezeLocked: true }),
    ...(account?.limits_locked && { limitsLocked: true }),
    ...(account?.grant && { grant: grantView(account.grant, account.grant_expired) }),
    ...(account?.spending_limits && {
      spendingLimits: account.spending_limits.limits.map(spendingLimitView),
      spendingLimitsFromChart: account.spending_limits.from_chart,
    }),
  });
}

export function balanceView(balance: wire.Balance | null): BalanceView {
  const b = requireField(balance, 'balance');
  const view = {
    account: b.account,
    ledger: b.ledger,
    debitsPosted: b.debits_posted,
    creditsPosted: b.credits_posted,
    debitsPending: b.debits_pending,
    creditsPending: b.credits_pending,
    posted: b.posted,
    available: b.available,
    version: Number(b.version),
  };
  return b.spendable === undefined ? view : { ...view, spendable: b.spendable };
}

/** Returns a list with the account's handle, or an empty list if the account doesn't exist. */
export function accountHandle(balance: wire.Balance, name: string): AccountHandle[] {
  const handle = BigInt(balance.handle ?? 0);
  if (handle === 0n) return [];
  // The scale can be derived from the balance, because amounts are always formatted with all their decimal places.
  const scale = balance.posted.includes('.') ? balance.posted.length - 1 - balance.posted.indexOf('.') : 0;
  return [printable({ name, handle, ledger: balance.ledger, scale })];
}

export function pageToWire({ pageSize = 0, pageToken = '' }: GetTransferOptions): {
  page_size?: number;
  page_token?: string;
} {
  return { ...(pageSize !== 0 && { page_size: pageSize }), ...(pageToken !== '' && { page_token: pageToken }) };
}

export function transferView(transfer: wire.TransferView | null): TransferView {
  const t = requireField(transfer, 'transfer');
  return printable({
    id: t.id,
    debitAccount: t.debit_account,
    creditAccount: t.credit_account,
    ledger: t.ledger,
    amount: t.amount,
    amountMoved: t.amount_moved,
    code: t.code,
    userData: BigInt(t.user_data),
    metadata: t.metadata,
    offset: Number(t.offset),
    timestamp: Number(t.timestamp),
    result: t.result,
    kind: KIND_NAMES[t.kind] ?? 'plain',
    balancing: t.balancing,
    ...(t.force && { force: true }),
    pendingId: t.pending_id,
    reverses: t.reverses,
    reversedBy: t.reversed_by,
    ...(t.next_page_token !== '' && { nextPageToken: t.next_page_token }),
    timeoutMs: Number(t.timeout_ms),
    transaction: t.group,
    ...attributesByKey(({ name }) => Number(t[name])),
    hold: t.hold === null ? undefined : holdView(t.hold),
    ...(t.subject !== '' && { subject: t.subject }),
    ...(t.labels.length > 0 && { labels: labelsFromWire(t.labels) }),
  });
}

const KIND_NAMES = ['plain', 'pending', 'post', 'void', 'expiry', 'adjust'] as const;
const HOLD_STATUSES = ['pending', 'posted', 'voided', 'expired'] as const;

function holdView({ amount, status, expires_at, resolved_by, changed_by }: wire.Hold): HoldView {
  return {
    amount,
    status: HOLD_STATUSES[status] ?? 'pending',
    expiresAt: Number(expires_at),
    resolvedBy: resolved_by,
    ...(changed_by.length > 0 && { changedBy: changed_by }),
  };
}

function requireField<T>(value: T | null, fieldName: string): T {
  if (value !== null) return value;
  throw new LedgerError('INTERNAL', 'MALFORMED_ANSWER', `The server's answer holds no ${fieldName}.`);
}

/** Returns null for the present. `before` is sent as the point just before it. */
export function pointToWire({
  at,
  before,
  timeZone,
}: Pick<BalanceOptions, 'at' | 'before' | 'timeZone'>): Partial<wire.PointInTime<Int64>> | null {
  if (at && before) throw invalidArgument('Give the option at or before, but not both.', { field: 'before' });
  const point = at ?? before;
  if (!point) return null;
  const step = before ? 1 : 0;
  if ('offset' in point && point.offset !== undefined)
    return { offset: String(step === 0 ? point.offset : Number(point.offset) - step) };
  const { by, time } = point as { readonly time: Time; readonly by?: TimeBasis };
  const problem = at && bareDayProblem(time, (day) => `before: { time: '${day}' }`);
  if (problem) throw invalidArgument(`at: ${problem}.`, { field: 'at' });
  return {
    time: String(step === 0 ? microsOf(time, timeZone) : Math.max(0, Number(microsOf(time, timeZone)) - step)),
    by: basisToWire(by),
  };
}

export function listRequest(
  options: ListTransfersOptions,
): Omit<Partial<wire.ListTransfersRequest<Int64>>, 'consistency'> {
  const { account, side, ids = [], ledger, kinds = [], results = [], codes = [] } = options;
  const { minAmount, maxAmount, pageSize = 0, pageToken = '' } = options;
  const by = options.by ?? ((options.fromTime ?? options.toTime) === undefined ? 'posting' : 'effective');
  const optionalNumberField = (name: string, value: number | undefined): object =>
    value === undefined ? {} : { [name]: String(value) };
  return {
    ...definedFields({ account, ledger, min_amount: minAmount, max_amount: maxAmount }),
    ids: [...ids],
    kinds: [...kinds],
    results: [...results],
    side: sideToWire(side),
    codes: codes.map((code) => code),
    labels: labelsToWire(options.labels),
    by: basisToWire(by),
    page_size: pageSize,
    page_token: pageToken,
    newest_first: options.newestFirst ?? false,
    ...(options.withHoldEndings && { with_hold_endings: true }),
    ...optionalNumberField('from_offset', options.fromOffset),
    ...optionalNumberField('to_offset', options.toOffset),
    ...optionalNumberField('from_time', microsOf(options.fromTime, options.timeZone)),
    ...optionalNumberField('to_time', microsOf(options.toTime, options.timeZone)),
  };
}

export function accountsToWire(
  account: string,
  { subaccounts, ledger }: Pick<ListTransfersOptions, 'subaccounts' | 'ledger'>,
): Partial<Record<'account' | 'parent_account' | 'ledger', string>> {
  return { ...(subaccounts ? { parent_account: account } : { account }), ...(ledger !== undefined && { ledger }) };
}

export function transferPage(response: wire.ListTransfersResponse): TransferPage {
  const { transfers, opening, closing } = response;
  return {
    transfers: transfers.map(listedTransfer),
    nextPageToken: response.next_page_token,
    position: positionOf(response.position),
    opening: opening === null ? undefined : balanceView(opening),
    closing: closing === null ? undefined : balanceView(closing),
    ...(response.accounts !== undefined && { accounts: response.accounts }),
    ...(response.retired_before !== undefined && { retiredBefore: Number(response.retired_before) }),
  };
}

function listedTransfer({
  transfer,
  entry,
  amount_held: held,
  changed_hold: hold,
  after_expiry: afterExpiry,
  keep_rest: keepRest,
  whole_transaction: wholeTransaction,
}: wire.ListedTransfer): ListedTransfer {
  const view = transferView(transfer);
  return printable({
    ...view,
    ...(held !== '' && { amountHeld: held }),
    ...(hold && { changedHold: holdView(hold) }),
    ...(afterExpiry && { afterExpiry }),
    ...(keepRest && { keepRest }),
    ...(wholeTransaction !== undefined && { wholeTransaction }),
    ...(hold && (view.kind === 'post' || view.kind === 'void') && hold.resolved_by !== view.id && { keepRest: true }),
    entry: entry === null ? undefined : entryView(entry),
  });
}

export function entryView({
  accounts,
  side,
  change,
  pending_change: pendingChange,
  debits_pending_change: debitsPendingChange,
  credits_pending_change: creditsPendingChange,
  balance,
}: wire.StatementEntry): StatementEntry {
  return {
    side: side === wire.Side.DEBIT ? 'debit' : 'credit',
    change,
    pendingChange,
    balance,
    ...(debitsPendingChange && creditsPendingChange && { debitsPendingChange, creditsPendingChange }),
    ...(accounts.length > 0 && { accounts }),
  };
}

export function sideToWire(side: 'debit' | 'credit' | undefined): number {
  return side === undefined ? wire.Side.ANY : side === 'debit' ? wire.Side.DEBIT : wire.Side.CREDIT;
}

/** The default is sent too, so that the nodes of all releases give the same answer. */
export function basisToWire(by: TimeBasis = 'effective'): number {
  return by === 'effective' ? wire.TimeBasis.BY_EFFECT : wire.TimeBasis.BY_POSTING;
}
