/**
 * A cross-partition hold expires in its payer's partition, and reads show that at once. The payee's partition learns
 * of it later, so it must not refuse a request because of such a hold. The coordinator asks the payer's partition.
 */
import { type CreditCheck } from '../commands/access-set';
import { minorFromText } from '../commands/amounts';
import { type Tables } from '../tables/tables';
import { HELD_CREDITS_VERSION } from '../commands/versions';

export interface HeldCredits {
  /** The minor units that the account can still receive, or undefined if it has no maximum. */
  readonly room: bigint | undefined;
  readonly scale: number;
}

/** Returns undefined if no other partition can have an amount on hold for the account. */
export function heldCreditsOf(tables: Tables, handle: number): HeldCredits | undefined {
  const { accounts, crossTransfers, ledgers, limits } = tables;
  if (tables.rulesVersion < HELD_CREDITS_VERSION || !crossTransfers.hasIncomingHolds || !accounts.hasHolds(handle))
    return undefined;
  const [held, maximum] = [accounts.creditsPending(handle), limits.maximum(accounts.limitsOf(handle))];
  if (held === 0n) return undefined;
  return {
    room:
      maximum === undefined
        ? undefined
        : maximum - held - accounts.creditsPosted(handle) + accounts.debitsPosted(handle),
    scale: ledgers.byNumber(accounts.ledgerOf(handle))?.scale ?? 0,
  };
}

/** Adds up the credits of requests that are decided together. */
export class CreditTally<Key> {
  private readonly rooms = new Map<Key, bigint>();

  /** Counts a check, and returns whether the release of a hold could change its result. */
  dependsOnHolds(
    account: Key,
    held: HeldCredits | undefined,
    { amount, isExact }: Omit<CreditCheck, 'account'>,
  ): boolean {
    if (held === undefined) return false;
    if (isExact || held.room === undefined) return isExact === true;
    const credit = amount && 'text' in amount ? minorFromText(amount.text, held.scale, 'half_up') : amount;
    const room = credit && 'minor' in credit ? (this.rooms.get(account) ?? held.room) - credit.minor : -1n;
    this.rooms.set(account, room);
    return room < 0n;
  }
}

/** Returns the starts of the open holds that other partitions have for an account, by partition. */
export function incomingHoldsOf({ crossTransfers, holds }: Tables, handle: number): Map<number, number[]> {
  const starts = new Map<number, number[]>();
  for (const hold of holds.pendingOf(handle, 'credit', 0, Infinity)) {
    const remote = crossTransfers.findHold(hold);
    if (remote?.isPayerSide !== false) continue;
    if (!starts.has(remote.partition)) starts.set(remote.partition, []);
    starts.get(remote.partition)?.push(remote.start);
  }
  return starts;
}
