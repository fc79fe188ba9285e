/**
 * Recognizes the extra fields of objects that the client returns, so that they can be ignored when such an object is
 * passed back as an argument.
 */
import {
  type AccountChange,
  type AccountInput,
  type AccountView,
  type ListedTransfer,
  type TransactionOutcome,
  type TransferInput,
  type TransferOutcome,
} from './types';

type Fields = Readonly<Record<string, unknown>>;

type ReturnedTransferField = keyof ListedTransfer | keyof TransferOutcome | keyof TransactionOutcome | 'position';

/**
 * Whether each field proves on its own that an object was returned by the client. The others are more likely a mistake
 * in a request, such as `hold: true`, and a mistake must not be ignored.
 */
const RETURNED_TRANSFER_FIELDS: Fields = {
  afterExpiry: true,
  amountHeld: true,
  amountMoved: true,
  balances: false,
  changedHold: true,
  entry: true,
  failed: true,
  hold: false,
  message: false,
  nextPageToken: true,
  offset: true,
  position: true,
  replayed: true,
  result: true,
  reversedBy: true,
  subject: false,
  timestamp: false,
  token: true,
  transaction: false,
} satisfies Record<Exclude<ReturnedTransferField, keyof TransferInput | 'transfers'>, boolean>;

const RETURNED_ACCOUNT_FIELDS: Fields = {
  closed: true,
  freezeLocked: true,
  frozen: true,
  grant: true,
  handle: true,
  importedTime: true,
  ledger: true,
  limitsLocked: true,
  metadata: true,
  name: true,
  openedAt: true,
  spendingLimitsFromChart: true,
  userData: true,
} satisfies Record<Exclude<keyof AccountView, keyof AccountInput & keyof AccountChange>, true>;

/** Returns true if the object is a transfer or outcome that the client returned, or a copy of one. */
export function isReturnedTransfer(object: object): boolean {
  return Object.keys(object).some((name) => RETURNED_TRANSFER_FIELDS[name] === true);
}

export function isFieldOfReturnedTransfer(name: string, object: Fields): boolean {
  return Object.hasOwn(RETURNED_TRANSFER_FIELDS, name) && (object[name] === '' || isReturnedTransfer(object));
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
  return RETURNED_ACCOUNT_FIELDS[name] === true && (isReturnedAccount(object) || typeof object['handle'] === 'bigint');
}

/**
 * Whether an extra field belongs to a position, outcome or transfer that is used as a point in time. Only the offset of
 * such an object matters, so its other fields are ignored.
 */
export function isFieldOfReturnedPosition(_name: string, object: Fields): boolean {
  return object['offset'] !== undefined && ('token' in object || 'timestamp' in object);
}
