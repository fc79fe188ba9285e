/** A grant is an ordinary account that a send can spend through its owner (docs/rules-of-money.md, "Grants"). */

/** The most unexpired grants that an owner can have. Results depend on this number, so it must not change. */
export const MAX_GRANTS = 100;
export const MAX_GRANT_PRIORITY = 100;
export const DEFAULT_GRANT_PRIORITY = 50;

export interface GrantTerms {
  /** The name of the owner. */
  readonly owner: string;
  /** Microseconds since the Unix epoch; undefined if the grant never expires. */
  readonly expiresAt: number | undefined;
  /** The lowest number is spent first. */
  readonly priority: number;
}

/** One of an owner's grants. */
export interface ListedGrant extends Omit<GrantTerms, 'owner'> {
  readonly name: string;
}

export function isSameGrant(a: GrantTerms | undefined, b: GrantTerms | undefined): boolean {
  return a?.owner === b?.owner && a?.expiresAt === b?.expiresAt && a?.priority === b?.priority;
}
