/**
 * Recognizes the extra fields of objects that the client returns, so that they can be ignored when such an object is
 * passed back as an argument.
 */
import {
  type AccountView,
  type ListedTransfer,
  type TransactionOutcome,
  type TransferInput,
  type TransferOutcome,
} from './types';

type Fields = Readonly<Record<string, unknown>>;

const RETURNED_TRANSFER_FIELDS: ReadonlySet<string> = new Set([
  'afterExpiry',
  'amountHeld',
  'amountMoved',
  'balances',
  'changedHold',
  'entry',
  'failed',
  'hold',
  'message',
  'nextPageToken',
  'offset',
  'position',
  'replayed',
  'result',
  'reversedBy',
  'subject',
  'timestamp',
  'token',
  'transaction',
] satisfies (keyof ListedTransfer | keyof TransferOutcome | keyof TransactionOutcome | 'position')[]);
/**
 * Fields that, on their own, don't prove that an object was returned by the client. Such a field is more likely a
 * mistake in a request, such as `hold: true`, and a mistake must not be ignored.
 */
const AMBIGUOUS_FIELDS: ReadonlySet<string> = new Set([
  'balances',
  'hold',
  'message',
  'subject',
  'timestamp',
  'transaction',
]);

const RETURNED_ACCOUNT_FIELDS: ReadonlySet<string> = new Set([
  'closed',
  'freezeLocked',
  'frozen',
  'handle',
  'importedTime',
  'ledger',
  'limitsLocked',
  'metadata',
  'name',
  'openedAt',
  'spendingLimitsFromChart',
  'userData',
] satisfies (keyof AccountView)[]);

/** Returns true if the object is a transfer or outcome that the client returned, or a copy of one. */
export function isReturnedTransfer(object: object): boolean {
  return Object.keys(object).some((name) => RETURNED_TRANSFER_FIELDS.has(name) && !AMBIGUOUS_FIELDS.has(name));
}

export function isFieldOfReturnedTransfer(name: string, object: Fields): boolean {
  return RETURNED_TRANSFER_FIELDS.has(name) && (object[name] === '' || isReturnedTransfer(object));
}

/**
 * Returns the amount to send. A request to void a whole hold must have no amount. A void that the client returned does
 * have an amount (the amount released), so that amount is dropped here. A returned void is recognized by its empty
 * `reverses`.
 */
export function requestedAmount({ amount, kind, reverses, keepRest }: TransferInput): string {
  return kind === 'void' && reverses === '' && keepRest !== true ? '' : (amount ?? '');
}

/** Returns true if the object is an account that the client returned, or a copy of one. */
export function isReturnedAccount(object: object): boolean {
  return 'openedAt' in object;
}

export function isFieldOfReturnedAccount(name: string, object: Fields): boolean {
  return RETURNED_ACCOUNT_FIELDS.has(name) && (isReturnedAccount(object) || typeof object['handle'] === 'bigint');
}

/**
 * Whether an extra field belongs to a position, outcome or transfer that is used as a point in time. Only the offset of
 * such an object matters, so its other fields are ignored.
 */
export function isFieldOfReturnedPosition(_name: string, object: Fields): boolean {
  return object['offset'] !== undefined && ('token' in object || 'timestamp' in object);
}
