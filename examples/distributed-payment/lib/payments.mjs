// The rules of the pipeline: which payments a transfer request produces, and how a payment changes a balance. They are
// pure functions, so that model.mjs can model-check them.

export const REQUESTS = 'wallet.transfer_request';
export const PAYMENTS = 'wallet.payment';
export const PARTITIONS = 2;

/**
 * @typedef {{ request_id: string, from: string, amount: string, to: string }} TransferRequest `amount` is a decimal
 * such as `0.50`
 * @typedef {{ account: string, direction: 'outgoing' | 'incoming', amount: string, request_id: string,
 *   to?: string, min_balance?: string }} Payment an outgoing payment with `to` is made only if the balance does
 *   not fall below `min_balance`
 */

/**
 * Returns the payments for a request. Without a minimum balance neither can fail, so both are made immediately. With a
 * minimum, the payer's accountant decides and then makes the incoming payment.
 * @param {TransferRequest} request
 * @param {string} [minBalance]
 * @returns {Payment[]}
 */
export function paymentsOf({ request_id, from, amount, to }, minBalance) {
  const outgoing = { account: from, direction: 'outgoing', amount, request_id };
  if (minBalance !== undefined) return [{ ...outgoing, to, min_balance: minBalance }];
  return [outgoing, { account: to, direction: 'incoming', amount, request_id }];
}

/**
 * Returns the key by which duplicate payments are detected. Duplicates occur because a producer repeats a payment after
 * a crash. The request id alone is not enough, because both payments of a request may go to the same partition.
 * @param {Payment} payment
 */
export function identityOf({ request_id, direction }) {
  return `${request_id}/${direction}`;
}

/**
 * @param {bigint} balance in cents
 * @param {Payment} payment
 * @returns {{ balance: bigint, isRefused: boolean, next: Payment[] }} `next` are payments that follow from this one
 */
export function settle(balance, { direction, amount, request_id, to, min_balance }) {
  if (direction === 'incoming') return { balance: balance + cents(amount), isRefused: false, next: [] };
  const left = balance - cents(amount);
  if (min_balance !== undefined && left < cents(min_balance)) return { balance, isRefused: true, next: [] };
  const next = to === undefined ? [] : [{ account: to, direction: 'incoming', amount, request_id }];
  return { balance: left, isRefused: false, next };
}

/** @param {string} amount such as `0.50` */
export function cents(amount) {
  return BigInt(amount.replace('.', ''));
}

/** @param {bigint} amount */
export function decimal(amount) {
  const digits = String(amount < 0n ? -amount : amount).padStart(3, '0');
  return `${amount < 0n ? '-' : ''}${digits.slice(0, -2)}.${digits.slice(-2)}`;
}
