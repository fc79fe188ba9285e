/** Encodes the ledger's views and outcomes as messages of ledger.proto. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { type HoldView, type LedgerView, type TransferView } from '../../ledger/reader';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import {
  type Account,
  type Balance,
  type Consistency as ConsistencyMessage,
  ConsistencyLevel,
  type GrantBalance as GrantBalanceMessage,
  type GroupResult,
  HoldStatus,
  type ItemResult,
  type OpenAccountResult,
  TransferKind,
  type TransferResult,
  type TransferView as TransferMessage,
} from '../../proto/generated/ledger-v1';
import { type Int64 } from '../../proto/generated/log-v1';
import { invalid } from '../../service/errors';
import { type GrantBalance, isExpiredGrant } from '../../service/ledger/grant-balances';
import { infoOf, ItemError, storedIdOf } from '../../service/ledger/item-error';
import { type Consistency } from '../../group/node-port';
import { atLeast, type AccountState } from '../../service/ledger/reads';
import { returnedBalancesOf } from '../../service/ledger/returned-balances';
import { currentSpendingLimits } from '../../service/ledger/spending-items';
import { decidingMember, type TransactionSpan } from '../../service/ledger/transfer-batch';
import { attributesByName } from '../../ledger/commands/transfer-attributes';
import { labelList } from '../../service/ledger/label-items';
import { type PagedTransfer } from '../../service/ledger/part-pages';

export function decodeConsistency(message: ConsistencyMessage | null): Consistency {
  const level = message?.level ?? ConsistencyLevel.LINEARIZABLE;
  switch (level) {
    case ConsistencyLevel.LINEARIZABLE:
      return { level: 'LINEARIZABLE' };
    case ConsistencyLevel.AT_LEAST:
      return atLeast(message?.token ?? '');
    case ConsistencyLevel.STALE:
      return { level: 'STALE', maxStalenessMs: Number(message?.max_staleness_ms ?? '0') };
    default:
      throw invalid('consistency.level', 'CONSISTENCY_INVALID', `There is no consistency level ${level}.`);
  }
}

export function itemResult(outcome: OutcomeRow | ItemError): ItemResult<Int64> {
  if (outcome instanceof ItemError) {
    const { name, message } = outcome.info;
    return { result: name, message, offset: -1, timestamp: 0, replayed: false };
  }
  const { name, message } = infoOf(outcome);
  const { offset, timestamp, replayed } = outcome;
  return { result: name, message, offset, timestamp, replayed };
}

export function openAccountResult(outcome: OutcomeRow | ItemError): OpenAccountResult<Int64> {
  return { result: itemResult(outcome), handle: outcome instanceof ItemError ? 0 : outcome.creditHandle };
}

export function transferResult(outcome: OutcomeRow | ItemError): TransferResult<Int64> {
  const isHeld = !(outcome instanceof ItemError) && outcome.effect === 'held';
  const storedId = storedIdOf(outcome);
  const result = {
    result: itemResult(outcome),
    amount_moved: amountMoved(outcome),
    amount_held: isHeld ? formatMinor(outcome.amount, outcome.scale) : '',
    balances: returnedBalancesToWire(outcome) ?? NO_BALANCES,
  };
  return storedId === undefined ? result : { ...result, stored_id: storedId };
}

const NO_BALANCES: Balance<Int64>[] = [];

export function returnedBalancesToWire(outcome: OutcomeRow | ItemError): Balance<Int64>[] | undefined {
  return returnedBalancesOf(outcome)?.map((balance) => ({ ...emptyBalance(balance.account), ...balance }));
}

export function transactionResult(
  group: TransactionSpan,
  outcomes: readonly (OutcomeRow | ItemError)[],
): GroupResult<Int64> {
  const { id, first, count } = group;
  const decidingIndex = decidingMember(group, outcomes);
  const outcome = outcomes[decidingIndex];
  if (outcome === undefined) throw new Error('A transaction has no outcomes.');
  const hasSucceeded = !(outcome instanceof ItemError) && outcome.result === ResultCode.OK;
  return { group: id, result: itemResult(outcome), first, count, failed: hasSucceeded ? -1 : decidingIndex };
}

function amountMoved(outcome: OutcomeRow | ItemError): string {
  if (outcome instanceof ItemError || outcome.ledgerNumber === 0) return '';
  return formatMinor(outcome.amountMoved, outcome.scale);
}

export function accountToWire({ account }: AccountState): Account<Int64> {
  const { grant } = account;
  const { scale } = account.ledger;
  return {
    name: account.name,
    handle: account.handle,
    ledger: account.ledger.code,
    ...(account.minBalance === undefined ? {} : { min_balance: formatMinor(account.minBalance, scale) }),
    ...(account.maxBalance === undefined ? {} : { max_balance: formatMinor(account.maxBalance, scale) }),
    closed: account.closed,
    user_data: account.userData.toString(),
    metadata: account.metadata,
    opened_at: account.openedAt,
    imported_time: account.importedTime ?? 0,
    labels: labelList(account.labels),
    ...(account.frozen && { frozen: account.frozen }),
    ...(account.freezeLocked && { freeze_locked: true }),
    ...(account.limitsLocked && { limits_locked: true }),
    ...(grant && { grant: { of: grant.owner, expires_at: grant.expiresAt ?? 0, priority: grant.priority } }),
    ...(isExpiredGrant(account) && { grant_expired: true }),
    spending_limits: account.spending
      ? { limits: currentSpendingLimits(account), from_chart: account.spending.isFromChart }
      : null,
  };
}

export function balanceToWire({ account, balance, spendable }: AccountState): Balance<Int64> {
  const formatAmount = (minor: bigint): string => formatMinor(minor, account.ledger.scale);
  return {
    account: account.name,
    ledger: account.ledger.code,
    debits_posted: formatAmount(balance.debitsPosted),
    credits_posted: formatAmount(balance.creditsPosted),
    debits_pending: formatAmount(balance.debitsPending),
    credits_pending: formatAmount(balance.creditsPending),
    posted: formatAmount(balance.posted),
    ...(balance.available === undefined ? {} : { available: formatAmount(balance.available) }),
    version: balance.version,
    handle: account.handle,
    ...(spendable !== undefined && { spendable: formatAmount(spendable) }),
  };
}

export function grantBalanceToWire({ expiresAt = 0, ...fields }: GrantBalance): GrantBalanceMessage<Int64> {
  return { ...fields, expires_at: expiresAt };
}

/** Placeholder for an account that does not exist. */
export function emptyBalance(name: string): Balance<Int64> {
  const emptyTotals = { debits_posted: '', credits_posted: '', debits_pending: '', credits_pending: '', posted: '' };
  return { account: name, ledger: '', ...emptyTotals, version: 0, handle: 0 };
}

const WIRE_TRANSFER_KINDS: Record<TransferView['kind'], number> = {
  plain: TransferKind.PLAIN,
  reversal: TransferKind.PLAIN,
  pending: TransferKind.PENDING,
  post: TransferKind.POST,
  void: TransferKind.VOID,
  adjust: TransferKind.ADJUST,
  expiry: TransferKind.EXPIRY,
};

export const HOLD_STATUSES: Record<HoldView['status'], number> = {
  pending: HoldStatus.PENDING,
  posted: HoldStatus.POSTED,
  voided: HoldStatus.VOIDED,
  expired: HoldStatus.EXPIRED,
};

export function transferToWire(view: PagedTransfer): TransferMessage<Int64> {
  const { kind, ledger, hold, refersTo = '' } = view;
  return {
    id: view.id,
    debit_account: view.debitAccount,
    credit_account: view.creditAccount,
    ledger: ledger?.code ?? '',
    amount: view.amount,
    amount_moved: ledger === undefined ? '' : formatMinor(view.moved, ledger.scale),
    code: view.code,
    user_data: view.userData.toString(),
    metadata: view.metadata,
    offset: view.offset,
    timestamp: view.timestamp,
    result: resultName(view.result),
    kind: WIRE_TRANSFER_KINDS[kind],
    balancing: view.balancing,
    force: view.forced === true,
    pending_id: kind === 'reversal' ? '' : refersTo,
    reverses: kind === 'reversal' ? refersTo : '',
    timeout_ms: view.timeoutMs,
    ...attributesByName(({ key }) => view[key] ?? 0),
    group: view.group ?? '',
    hold: hold === undefined ? null : holdToWire(hold, ledger),
    reversed_by: [...view.reversedBy],
    next_page_token: view.nextPageToken ?? '',
    subject: view.subject,
    labels: labelList(view.labels),
  };
}

function holdToWire(hold: HoldView, ledger: LedgerView | undefined): TransferMessage<Int64>['hold'] {
  return {
    number: hold.number,
    amount: formatMinor(hold.amount, ledger?.scale ?? 0),
    status: HOLD_STATUSES[hold.status],
    expires_at: hold.expiresAt ?? 0,
    resolved_by: hold.resolvedBy ?? '',
    changed_by: [...(hold.changedBy ?? [])],
  };
}
