/** Converts an event's message to JSON. Servers and clients share this, so that every delivery has the same content. */
import { type AccountEventData, type EventLabels, type LedgerEvent, type TransferEventData } from './event-types';
import { type Event, type EventAccount, type EventTransfer, type Int64, type Label } from './generated/ledger-v1';

export function eventJson(event: Event<Int64>): LedgerEvent {
  const { id, type, time, cursor } = event;
  const balances = event.balances.map(({ account, ledger, posted, available = null, spendable }) => ({
    account,
    ledger,
    posted,
    available,
    ...(spendable !== undefined && { spendable }),
  }));
  const data = balances.length > 0 ? { ...dataOf(event), balances } : dataOf(event);
  return { id, type, time: timeText(Number(time)), cursor, data } as LedgerEvent;
}

function timeText(micros: number): string {
  return `${new Date(Math.floor(micros / 1000)).toISOString().slice(0, -1)}${String(micros % 1000).padStart(3, '0')}Z`;
}

/** The data is empty for a kind of event that only a newer server knows. */
function dataOf({ transfer, transaction, account, period }: Event<Int64>): LedgerEvent['data'] | Record<string, never> {
  if (transfer) return transferData(transfer);
  if (account) return accountData(account);
  if (period) return { ledger: period.ledger, before: Number(period.before), subject: period.subject || null };
  if (!transaction) return {};
  const { requested, abridged } = transaction;
  return {
    id: transaction.id,
    result: transaction.result,
    ...labelsOf(transaction),
    pending_id: transaction.pending_id || null,
    reverses: transaction.reverses || null,
    transfers: transaction.transfers.map(transferData),
    ...(requested && {
      requested: {
        amount: requested.amount || null,
        ledger: requested.ledger || null,
        from: requested.debit_accounts,
        to: requested.credit_accounts,
      },
    }),
    ...(abridged && { abridged }),
  };
}

function labelsOf({ labels, label_change: change }: Pick<EventTransfer, 'labels' | 'label_change'>): EventLabels {
  const byKey = (list: readonly Label[]): Record<string, string> =>
    Object.fromEntries(list.map(({ key, value }) => [key, value]));
  return {
    labels: byKey(labels),
    ...(change && { label_change: { set: byKey(change.set), deleted: change.deleted } }),
  };
}

function transferData(transfer: EventTransfer<Int64>): TransferEventData {
  return {
    id: transfer.id,
    request_id: transfer.id,
    from: transfer.debit_account,
    to: transfer.credit_account,
    ledger: transfer.ledger || null,
    amount: transfer.amount,
    amount_moved: transfer.amount_moved,
    amount_held: transfer.amount_held,
    amount_released: transfer.amount_released,
    kind: transfer.kind,
    result: transfer.result,
    balancing: transfer.balancing,
    force: transfer.force,
    code: transfer.code,
    user_data: String(transfer.user_data),
    metadata: transfer.metadata.toString('base64'),
    offset: Number(transfer.offset),
    timestamp: Number(transfer.timestamp),
    effective_time: Number(transfer.effective_time) || null,
    imported_time: Number(transfer.imported_time) || null,
    timeout_ms: Number(transfer.timeout_ms) || null,
    pending_id: transfer.pending_id || null,
    reverses: transfer.reverses || null,
    transaction: transfer.transaction || null,
    subject: transfer.subject || null,
    ...labelsOf(transfer),
  };
}

function accountData(account: EventAccount<Int64>): AccountEventData {
  const {
    min_balance,
    max_balance,
    closed,
    frozen,
    spending_limits: spending,
    user_data,
    metadata,
    imported_time,
    grant,
  } = account;
  const limits = (spending?.limits ?? []).map(({ amount = null, count = null, per, time_zone }) => ({
    amount,
    count,
    per,
    time_zone,
  }));
  return {
    name: account.name,
    ledger: account.ledger,
    ...(min_balance !== undefined && { min_balance: min_balance || null }),
    ...(max_balance !== undefined && { max_balance: max_balance || null }),
    ...(closed !== undefined && { closed }),
    ...(frozen !== undefined && { frozen }),
    ...(account.freeze_locked !== undefined && { freeze_locked: account.freeze_locked }),
    ...(account.limits_locked !== undefined && { limits_locked: account.limits_locked }),
    ...(spending && { spending_limits: spending.from_chart ? null : limits }),
    ...(user_data !== undefined && { user_data: String(user_data) }),
    ...(metadata !== undefined && { metadata: metadata.toString('base64') }),
    ...(imported_time !== undefined && { imported_time: Number(imported_time) }),
    ...(grant && {
      grant: { of: grant.of, expires_at: Number(grant.expires_at) || null, priority: grant.priority ?? 0 },
    }),
    subject: account.subject || null,
    ...labelsOf(account),
  };
}
