import { apiPath } from '../api/http';
import { type ClosedPeriods, type Transfer } from '../api/types';
import { useLoaded } from '../api/use-loaded';
import { sentenceCase } from '../format/text';
import { hasGrants, useSpendable } from '../grants/grant-reads';
import { Notice } from '../ui/states';
import { AccountLink, Amount, Time } from '../ui/values';
import { type Payment } from './payment';
import { findRefusedTransfer } from './transfer-groups';

/** Explanations of refusals. Results that are not listed here have self-explanatory names. */
export const EXPLANATIONS: Readonly<Record<string, string>> = {
  insufficient_funds: 'The payer had less available than the amount.',
  exceeds_max_balance: 'The payee would have exceeded its maximum balance.',
  debit_account_closed: "The payer's account was closed.",
  credit_account_closed: "The payee's account was closed.",
  debit_account_frozen: "The payer's account was frozen for debits.",
  credit_account_frozen: "The payee's account was frozen for credits.",
  spending_limit_exceeded: 'The payer would have exceeded one of its spending limits.',
  debit_account_not_found: "The payer's account did not exist.",
  credit_account_not_found: "The payee's account did not exist.",
  account_not_in_chart: 'The name of a new account matched no pattern in the chart of accounts.',
  period_closed: 'It was dated in a period that is closed.',
  condition_failed: 'A condition of the request was not met.',
  linked_transfer_failed: 'Another transfer of its transaction was refused.',
};

function AvailableAtRefusal({ transfer: { from, offset, ledger } }: { transfer: Transfer }) {
  // The available balance only supplements the explanation. It is left out if the caller may not read the account's
  // history.
  const { value } = useLoaded<{ available: string | null }>(apiPath(['accounts', from, 'balance'], { at: offset }));
  const { value: spendable } = useSpendable(from);
  if (typeof value?.available !== 'string') return null;
  return (
    <>
      {' '}
      <AccountLink name={from} /> had <Amount value={value.available} ledger={ledger} /> available at that moment
      {(spendable === 'hidden' || hasGrants(spendable)) && ', not counting its grants'}.
    </>
  );
}

/** Names the end of the closed periods. It only supplements an explanation, so it is left out if it cannot be read. */
export function ClosedUntil({ ledger }: { ledger: string }) {
  const last = useLoaded<ClosedPeriods>(apiPath(['ledgers', ledger, 'periods'])).value?.periods.at(-1);
  if (!last) return null;
  return (
    <>
      {' '}
      {ledger} is closed before <Time micros={last.before} />.
    </>
  );
}

export function Refusal({ payment: { result, transfers, mayLackTransfers } }: { payment: Payment }) {
  const transfer = findRefusedTransfer(transfers);
  return (
    <Notice tone="bad">
      <strong>{sentenceCase(result)}.</strong> {EXPLANATIONS[result]}
      {transfer?.result === 'insufficient_funds' && <AvailableAtRefusal transfer={transfer} />}
      {result === 'period_closed' && transfer?.ledger && <ClosedUntil ledger={transfer.ledger} />} No money moved.
      {mayLackTransfers && ' The history is not available, so other transfers of this request may be missing.'}
    </Notice>
  );
}
