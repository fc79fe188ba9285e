/**
 * A node adds the owner's grants to a send before it writes the send, because permissions, routing, locks and the number
 * of records all depend on the accounts. An outdated list does no harm: the rules ignore a grant that has expired, and
 * answer GRANTS_CHANGED if one is missing.
 */
import { type Send, type Source, type SplitRequest } from '../commands/split-command';
import { type LedgerReader } from '../reader';

/** Returns the name of the source that has `grants`, if there is one. */
export function ownerOf({ sources }: Send): string | undefined {
  return sources.find(({ grants }) => grants)?.account;
}

/** Returns the time of the usage that a send pays for, if it has one. A grant that has expired since then still pays. */
export function grantTimeOf({ effectiveTime, order }: SplitRequest): number | undefined {
  const reservedAt = order.action === 'send' ? order.settles?.reservedAt : undefined;
  return reservedAt === undefined ? effectiveTime : Math.min(reservedAt, effectiveTime ?? reservedAt);
}

/**
 * Whether a send empties one account as its caller has just read it, as `ledger sweep` does. Such a send is meant for what
 * is left in a grant, so it takes from an expired one.
 */
export function isSweep({ amount, conditions, order }: SplitRequest): boolean {
  if (order.action !== 'send' || amount !== undefined || order.isPending || order.sources.length > 1) return false;
  return conditions.some(({ account, test }) => test === 'version' && account === order.sources[0]?.account);
}

/**
 * Lists the grants that may pay for the send's owner. Returns the same object if the send has no owner.
 * @param time see `LedgerReader.grantsOf`
 * @param usedAt see `grantTimeOf`
 */
export function withListedGrants(order: Send, reader: LedgerReader, time?: number, usedAt?: number): Send {
  const owner = ownerOf(order);
  if (owner === undefined) return order;
  return withGrants(
    order,
    reader.grantsOf(owner, time, { usedAt }).map(({ name }) => name),
  );
}

/** Replaces the listed grants. A grant that the send names itself is not listed. */
export function withGrants(order: Send, names: readonly string[]): Send {
  const named = order.sources.filter(({ isListed }) => !isListed);
  const isNamed = (name: string): boolean =>
    named.some(({ account }) => account === name) || order.destinations.some(({ account }) => account === name);
  const listed = names
    .filter((name) => !isNamed(name))
    .map((account): Source => ({ account, max: undefined, isListed: true }));
  return { ...order, sources: [...named, ...listed] };
}
