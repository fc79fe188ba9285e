/** The names of the things that the coordinator can lock. They are stored in the log. */
import { type TransferId, formatId, normaliseId } from '../commands/identifiers';

/** Locks a whole partition. */
export const EVERYTHING_KEY = 'all';

const ACCOUNT_PREFIX = 'account:';
const ID_PREFIX = 'id:';
const HOLD_PREFIX = 'hold:';

export function accountLockKey(name: string): string {
  return `${ACCOUNT_PREFIX}${name}`;
}

/** Returns the name of the account that a key locks, if it locks one. */
export function accountOfLockKey(key: string): string | undefined {
  return key.startsWith(ACCOUNT_PREFIX) ? key.slice(ACCOUNT_PREFIX.length) : undefined;
}

/** A transfer and a transaction with the same id share a lock. */
export function idLockKey(id: TransferId): string {
  return `${ID_PREFIX}${formatId(id)}`;
}

/** Returns the id that a key locks, if it locks one. */
export function idOfLockKey(key: string): TransferId | undefined {
  return key.startsWith(ID_PREFIX) ? normaliseId(key.slice(ID_PREFIX.length)) : undefined;
}

/** Keeps a hold from expiring. Other changes of a hold lock the id of its transfer. */
export function holdLockKey(hold: number): string {
  return `${HOLD_PREFIX}${hold}`;
}

/** Returns the number of the hold that a key locks, or 0. */
export function holdOfLockKey(key: string): number {
  const hold = key.startsWith(HOLD_PREFIX) ? Number(key.slice(HOLD_PREFIX.length)) : 0;
  return Number.isSafeInteger(hold) && hold > 0 ? hold : 0;
}
