/** The settings of an account that only an administrator may change. */
import { ACCOUNT_FREEZE_LOCKED, ACCOUNT_LIMITS_LOCKED } from './account-table';
import type { Tables } from './tables';

export function isFreezeLocked({ accounts }: Tables, handle: number): boolean {
  return accounts.flags(handle, ACCOUNT_FREEZE_LOCKED) !== 0;
}

/** Whether the account has a lock of its own. Its chart entry may have another. */
export function areLimitsLocked({ accounts }: Tables, handle: number): boolean {
  return accounts.flags(handle, ACCOUNT_LIMITS_LOCKED) !== 0;
}

export function isLockedByChart({ accounting }: Tables, ledger: string, name: string): boolean {
  return accounting.of(ledger).chart?.entryOf(name)?.locked === true;
}

/** An undefined lock stays as it is. */
export function setLocks({ accounts }: Tables, handle: number, freeze?: boolean, limits?: boolean): void {
  if (freeze !== undefined) accounts.setFlags(handle, ACCOUNT_FREEZE_LOCKED, freeze ? ACCOUNT_FREEZE_LOCKED : 0);
  if (limits !== undefined) accounts.setFlags(handle, ACCOUNT_LIMITS_LOCKED, limits ? ACCOUNT_LIMITS_LOCKED : 0);
}
