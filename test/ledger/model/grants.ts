/** The model of grants. It keeps no list of them, and searches all accounts instead. */
import { type TransferId } from '../../../src/ledger/commands/identifiers';
import { type Send, type Source, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { type GrantTerms } from '../../../src/ledger/grants/grant-terms';
import { availableOf } from './conditions';
import { least, sum } from './division';
import { type Facts, keyOf, type Leg, type ModelAccount, type ModelLedger, type OwnersLeg } from './facts';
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
  min: bigint | undefined,
  time: number,
): string | undefined {
  const owner = find(facts, { name: terms.owner });
  if (owner?.ledger !== ledger || owner.grant || !name.startsWith(`${owner.name}:`)) return 'grant_invalid';
  if (ledger.hasRules9 && min !== 0n) return 'grant_invalid';
  return hasNoRoom(facts, terms, time) ? 'too_many_grants' : undefined;
}

export function hasNoRoom(facts: Facts, terms: GrantTerms, time: number): boolean {
  const counted = grantsOf(facts, terms.owner, time).filter(({ closed, ledger }) => !closed || !ledger.hasRules9);
  return counted.length >= MOST_UNEXPIRED && !hasExpired(terms, time);
}

/** Returns the time whose grants pay in a send. */
export function timeOfUsage(facts: Facts, { effectiveTime = Infinity, order }: SplitRequest, time: number): number {
  if (order.action === 'send' && order.settles) return Math.min(time, effectiveTime, order.settles.reservedAt);
  return [...facts.ledgers.values()].some(({ hasRules9 }) => hasRules9) ? Math.min(time, effectiveTime) : time;
}

/** Whether a source offers nothing because of its expiry. */
export function hasLapsed(facts: Facts, request: SplitRequest, send: Send, name: string, time: number): boolean {
  const grant = find(facts, { name })?.grant;
  if (!grant || !hasExpired(grant, timeOfUsage(facts, request, time))) return false;
  if (request.force && !send.settles && !request.unforcedAccounts?.has(name)) return false;
  const isAsRead = request.conditions.some(({ account, test }) => account === name && test === 'version');
  return !(isAsRead && request.amount === undefined && !send.isPending && send.sources.length === 1);
}

/** Marks the legs that the owner's spending limits count in addition to its own. */
export function withOwnersLegs(facts: Facts, request: SplitRequest, legs: readonly Leg[]): (Leg & OwnersLeg)[] {
  const owner = request.order.action === 'send' && request.order.sources.find(({ grants }) => grants)?.account;
  return legs.map((leg) => {
    const payer = find(facts, leg.debit);
    if (leg.kind !== 'transfer' || !owner || payer?.grant?.owner !== owner || !payer.ledger.hasRules9) return leg;
    return { ...leg, forcesOwner: request.force === true && !request.unforcedAccounts?.has(owner) };
  });
}

/** Begins with a payment from the owner for each covered grant that the legs would overdraw at their lowest point. */
export function withCoveringLegs(facts: Facts, { order }: SplitRequest, legs: readonly Leg[]): Leg[] {
  const paidIn = (order.covers ?? []).flatMap(({ grant: name, owner }): Leg[] => {
    const grant = find(facts, { name })!;
    let [free, lowest] = [availableOf({ ...grant, min: 0n })!, 0n];
    for (const leg of legs) {
      const [pays, receives] = [find(facts, leg.debit) === grant, find(facts, leg.credit) === grant];
      const action = leg.kind === 'refer' ? leg.action : leg.flags === 0 ? 'pay' : 'hold';
      const minor = leg.amount ? (leg.amount as { minor: bigint }).minor : 0n;
      if (action === 'void' && pays) free += minor || facts.holdOf.get(keyOf((leg as { to: TransferId }).to))!.amount;
      if (receives && action !== 'void' && action !== 'hold') free += minor;
      if (pays && (action === 'pay' || action === 'reverse')) lowest = least(lowest, (free -= minor));
    }
    if (lowest === 0n || grant.closed) return [];
    const parties = { debit: { name: owner }, credit: { name } };
    return [{ kind: 'transfer', ...parties, amount: { minor: -lowest }, flags: 0, timeoutMs: 0 }];
  });
  return [...paidIn, ...legs];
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
