import { Decimal } from 'decimal.js';

const UUID = /^[0-9a-f]{8}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{4}-?[0-9a-f]{12}$/i;
const NUMBER = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i;
/** Names are printed, so they must not contain line breaks or other control characters. */
const NAME = /^\P{C}{1,256}$/u;
const CENT = new Decimal('0.01');
const MAX_AMOUNT = new Decimal('1e30');

/** The error for a request that is rejected. */
export class Refusal extends Error {
  constructor(status, message, code) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

const invalid = (message, code) => new Refusal(400, message, code);

/**
 * Validates the body of `POST /api/v1/transfers`. Clients rely on which error is reported first.
 * @param {Buffer} body
 * @returns {import('./payments.mjs').TransferRequest}
 */
export function readRequest(body) {
  const { request_id, from, amount, to } = fieldsOf(body);
  if (!UUID.test(request_id)) throw invalid('transfer request ID must be valid UUID', 'request_id_invalid');
  if (from === '') throw invalid('transfer sender account is required', 'from_required');
  const value = amountOf(amount);
  if (to === '') throw invalid('transfer recipient account is required', 'to_required');
  if (!NAME.test(from)) throw invalid('transfer sender account is not a name', 'debit_account_invalid');
  if (!NAME.test(to)) throw invalid('transfer recipient account is not a name', 'credit_account_invalid');
  if (from === to) throw invalid('transfer accounts must be different', 'accounts_must_be_different');
  const digits = request_id.replaceAll('-', '').toLowerCase();
  const id = digits.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  return { request_id: id, from, amount: value, to };
}

function fieldsOf(body) {
  const fields = parse(body);
  const names = ['request_id', 'from', 'amount', 'to'];
  const isObject = typeof fields === 'object' && fields !== null && !Array.isArray(fields);
  if (!isObject || names.some((name) => !['string', 'undefined'].includes(typeof fields[name])))
    throw invalid('problems parsing JSON');
  return Object.fromEntries(names.map((name) => [name, (fields[name] ?? '').trim().normalize()]));
}

function parse(body) {
  try {
    return JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch {
    throw invalid('problems parsing JSON');
  }
}

function amountOf(text) {
  if (!NUMBER.test(text)) throw invalid('amount must be a number, such as "0.50"', 'amount_invalid');
  const value = new Decimal(text);
  if (value.lessThan(CENT)) throw invalid('ensure this value is greater than 0.01', 'amount_lt_min');
  if (value.greaterThan(MAX_AMOUNT)) throw invalid('amount is too large', 'amount_too_large');
  return value.toFixed(2, Decimal.ROUND_HALF_UP);
}
