/** The model of grants. It keeps no list of them, and searches all accounts instead. */
import { type Send, type Source } from '../../../src/ledger/commands/split-command';
import { type GrantTerms } from '../../../src/ledger/grants/grant-terms';
import { availableOf } from './conditions';
import { sum } from './division';
import { type Facts, type ModelAccount, type ModelLedger } from './facts';
import { find } from './transfers';

const MOST_UNEXPIRED = 100;

export function hasExpired({ expiresAt = Infinity }: GrantTerms, time: number): boolean {
  return expiresAt <= time;
}

/** Returns the unexpired grants in the order of spending. The sort is stable, so the order of opening breaks ties. */
export function grantsOf({ accounts }: Facts, owner: string, time: number): ModelAccount[] {
  const expiryOf = ({ grant }: ModelAccount): number => grant!.expiresAt ?? Number.MAX_VALUE;
  return accounts
    .filter(({ grant }) => grant?.owner === owner && !hasExpired(grant, time))
    .sort((a, b) => a.grant!.priority - b.grant!.priority || expiryOf(a) - expiryOf(b));
}

/** Returns why an account with this name and these terms cannot be opened, or undefined if it can. */
export function grantError(
  facts: Facts,
  name: string,
  ledger: ModelLedger,
  terms: GrantTerms,
  time: number,
): string | undefined {
  const owner = find(facts, { name: terms.owner });
  if (owner?.ledger !== ledger || owner.grant || !name.startsWith(`${owner.name}:`)) return 'grant_invalid';
  const isFull = grantsOf(facts, owner.name, time).length >= MOST_UNEXPIRED;
  return isFull && !hasExpired(terms, time) ? 'too_many_grants' : undefined;
}

export function areTermsEqual(a: GrantTerms | undefined, b: GrantTerms | undefined): boolean {
  return a?.owner === b?.owner && a?.expiresAt === b?.expiresAt && a?.priority === b?.priority;
}

/** Returns why an account cannot pay at all, or undefined if it can. */
export function payerError({ closed, frozen }: ModelAccount, isForced = false): string | undefined {
  if (closed) return 'debit_account_closed';
  return !isForced && (frozen === 'debits' || frozen === 'all') ? 'debit_account_frozen' : undefined;
}

/** Undefined if the owner can pay any amount. */
export function spendableOf(facts: Facts, owner: ModelAccount, time: number): bigint | undefined {
  if (payerError(owner)) return 0n;
  const own = availableOf(owner);
  if (own === undefined) return undefined;
  const payers = grantsOf(facts, owner.name, time).filter((grant) => !payerError(grant));
  return sum([own, ...payers.map((grant) => availableOf({ ...grant, min: 0n })!)].filter((offer) => offer > 0n));
}

/** The sources as the caller has named them, without the list that the node has added. */
export function namedSources({ sources }: Send): Source[] {
  return sources.filter(({ isListed }) => !isListed);
}

/** Returns the grants that the source with `grants` stands for. Those that the send names keep their own place. */
export function grantsInSend(facts: Facts, send: Send, time: number): ModelAccount[] {
  const owner = send.sources.find(({ grants }) => grants);
  const named = [...namedSources(send), ...send.destinations].map(({ account }) => account);
  return owner ? grantsOf(facts, owner.account, time).filter(({ name }) => !named.includes(name)) : [];
}

/** Returns the sources of the equivalent send without `grants`. */
export function expandedSources(facts: Facts, send: Send, time: number): Source[] {
  const grants = grantsInSend(facts, send, time)
    .filter((grant) => !payerError(grant))
    .map(({ name }) => ({ account: name, max: undefined, keep: '0' }));
  return namedSources(send).flatMap((source) => (source.grants ? [...grants, source] : [source]));
}
