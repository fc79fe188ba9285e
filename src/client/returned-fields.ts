/** The fields that the client adds to what it returns. They are ignored when such an object is passed back as an argument. */
import {
  type AccountView,
  type ListedTransfer,
  type TransactionOutcome,
  type TransferInput,
  type TransferOutcome,
} from './types';

type Fields = Readonly<Record<string, unknown>>;

const OF_TRANSFERS: ReadonlySet<string> = new Set([
  'amountHeld',
  'amountMoved',
  'entry',
  'failed',
  'hold',
  'message',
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
/** On its own, one of these is more likely a request that the client would not honour, such as `hold: true`. */
const AMBIGUOUS: ReadonlySet<string> = new Set(['hold', 'message', 'subject', 'timestamp', 'transaction']);

const OF_ACCOUNTS: ReadonlySet<string> = new Set([
  'closed',
  'handle',
  'importedTime',
  'ledger',
  'metadata',
  'name',
  'openedAt',
  'userData',
] satisfies (keyof AccountView)[]);

/** Whether it is a transfer or an outcome that the client returned, or a copy of one. */
export function isReturnedTransfer(object: object): boolean {
  return Object.keys(object).some((name) => OF_TRANSFERS.has(name) && !AMBIGUOUS.has(name));
}

export function isFieldOfReturnedTransfer(name: string, object: Fields): boolean {
  return OF_TRANSFERS.has(name) && (object[name] === '' || isReturnedTransfer(object));
}

/** A void that the client returned, which has an empty `reverses`, shows the released amount. A request has none. */
export function requestedAmount({ amount, kind, reverses }: TransferInput): string {
  return kind === 'void' && reverses === '' ? '' : (amount ?? '');
}

/** Whether it is an account that the client returned, or a copy of one. */
export function isReturnedAccount(object: object): boolean {
  return 'openedAt' in object;
}

export function isFieldOfReturnedAccount(name: string, object: Fields): boolean {
  return OF_ACCOUNTS.has(name) && (isReturnedAccount(object) || typeof object['handle'] === 'bigint');
}

/** A position, an outcome and a transfer all name a point in time by their offset. */
export function isFieldBesideOffset(_name: string, object: Fields): boolean {
  return object['offset'] !== undefined && ('token' in object || 'timestamp' in object);
}
