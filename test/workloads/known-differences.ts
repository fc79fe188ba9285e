/** The exceptions to the comparisons in cases.ts. Each one needs a reason. */
import { type Case } from './cases';

/**
 * `POST /api/v1/transfers` has its own names for some refusals of a payment (docs/api-http.md). It also looks the ledger
 * up first, and takes USD if the accounts do not give one. The keys are its refusals, and the values those of gRPC.
 */
const PAYMENT_REFUSALS: Readonly<Record<string, RegExp>> = {
  amount_lt_min: /^amount_(precision|must_not_be_zero)$/,
  from_required: /^debit_account_required$/,
  to_required: /^credit_account_required$/,
  ledger_not_found: /^(not_permitted|(debit|credit)_account_(not_found|invalid)|accounts_must_have_the_same_ledger)$/,
};

/** A wrapping may give a refusal another name. It never turns a refusal into a success, or the reverse. */
export function isKnownDifference({ call, item }: Case, wrapping: string, plain: string, wrapped: string): boolean {
  const isPayment = call.method === 'CreateTransfers' && !item.group && !item.pending_id && !item.reverses;
  if (isPayment && /^over HTTP($| with)/.test(wrapping) && PAYMENT_REFUSALS[wrapped]?.test(plain)) return true;
  // The route for sends also takes lists of transfers, and reports a missing id as it does for those.
  if (call.method === 'Send' && item.id === '' && wrapping.startsWith('over HTTP')) return wrapped === 'group_invalid';
  // A reserved name is refused before the log, but its handle only by the rules.
  return (
    /^(with handles|as packed rows)$/.test(wrapping) &&
    /^(debit_account|credit_account|account_name)_invalid$/.test(plain) &&
    wrapped !== 'ok'
  );
}

/**
 * The model does not know that a retry may add `return_balances`, that an opening must repeat its labels, or that a
 * change of labels can exceed their limit.
 */
export function isModelled({ title }: Case): boolean {
  return !/repeated with return_balances|^new (account|grant): repeated with|one label too many/.test(title);
}
