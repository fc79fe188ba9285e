/** The situations that the random histories of credits must reach. Each is recognized in the model's state. */
import { type FollowUp, type Send, type SplitRequest } from '../../../src/ledger/commands/split-command';
import { type Facts, keyOf, type ModelAccount, type StoredTransfer } from '../model/facts';
import { grantsOf, hasExpired } from '../model/grants';
import { find } from '../model/transfers';

/** A split that has just been decided. */
export interface Decided<Order> {
  readonly facts: Facts;
  readonly time: number;
  readonly request: SplitRequest;
  readonly order: Order;
  readonly result: string;
  /** Its successful transfers, which are those of the first attempt if this is a retry. */
  readonly legs: readonly StoredTransfer[];
  readonly isRetry: boolean;
}

type Situations<Order> = Readonly<Record<string, (split: Decided<Order>) => unknown>>;
type Sent = Decided<Send>;

const ownerOf = ({ facts, order }: Sent): ModelAccount | undefined =>
  find(facts, { name: order.sources.find(({ grants }) => grants)?.account ?? '' });
const allGrants = (send: Sent): ModelAccount[] => grantsOf(send.facts, ownerOf(send)?.name ?? '', 0);
const grantsThatPaid = (send: Sent): ModelAccount[] =>
  [...new Set(send.legs.map(({ debit }) => debit!))].filter((payer) => allGrants(send).includes(payer));
const hasOwnerPaid = (send: Sent): boolean => send.legs.some(({ debit }) => debit === ownerOf(send));
const isExpired = ({ grant }: ModelAccount, time: number): boolean => grant !== undefined && hasExpired(grant, time);

const isListed = ({ order }: Sent, { name }: ModelAccount): boolean =>
  order.sources.some((source) => source.account === name && source.isListed);
const isCovered = ({ order, legs: [first] }: Decided<Send | FollowUp>): unknown =>
  order.covers?.some(
    ({ grant, owner }) => first?.content.to === '' && first.debit!.name === owner && first.credit!.name === grant,
  );

/** Whether the owner has paid, although such a grant has funds. */
function skips(isSuch: (grant: ModelAccount, send: Sent) => unknown): (send: Sent) => boolean {
  return (send) =>
    hasOwnerPaid(send) && allGrants(send).some((one) => one.credits - one.debits > one.debitsHeld && isSuch(one, send));
}

/** Whether two grants have paid one after the other that are related in this way. */
function paysInTurn(areRelated: (first: ModelAccount, second: ModelAccount) => boolean): (send: Sent) => boolean {
  return (send) => grantsThatPaid(send).some((second, i, all) => i > 0 && areRelated(all[i - 1]!, second));
}

/** The accounts with `up_to` that have been paid. */
function filled({ order, legs }: Sent): ModelAccount[] {
  const names = order.destinations.filter(({ upTo }) => upTo !== undefined).map(({ account }) => account);
  return [...new Set(legs.map(({ credit }) => credit!))].filter(({ name }) => names.includes(name));
}

const onlyFills = ({ order }: Sent): boolean => order.destinations.every(({ share }) => share === undefined);
const expiryOf = ({ grant }: ModelAccount): number => grant!.expiresAt ?? Infinity;
const haveOnePriority = (a: ModelAccount, b: ModelAccount): boolean => a.grant!.priority === b.grant!.priority;

const NEW_SENDS: Situations<Send> = {
  'two destinations with up_to are paid': (send) => filled(send).length > 1,
  'up_to counts pending credits': (send) => !send.order.isPending && filled(send).some((one) => one.creditsHeld > 0n),
  'a pending send has up_to': (send) => send.order.isPending && filled(send).length > 0,
  'a forced send has up_to': (send) => send.request.force && filled(send).length > 0,
  'a send opens an account with up_to': (send) => filled(send).some(({ version }) => version === 1),
  'an account with up_to is missing': ({ result }) => result === 'credit_account_not_found',
  'an account with up_to is in another ledger': ({ result, order }) =>
    result === 'accounts_must_have_the_same_ledger' && order.destinations.some(({ account }) => account === 'yen:a'),
  'an unlimited source fills accounts': (send) => onlyFills(send) && send.legs[0]?.debit!.name === 'bank',
  'there is nothing to fill': (send) => onlyFills(send) && send.result === 'ok' && send.legs.length === 0,
  'grants fill an account': (send) => filled(send).length > 0 && grantsThatPaid(send).length > 0,
  'the owner pays after its grants': (send) => hasOwnerPaid(send) && grantsThatPaid(send).length > 0,
  'the priority comes before the expiry': paysInTurn((a, b) => expiryOf(a) > expiryOf(b)),
  'the expiry comes before the opening': paysInTurn((a, b) => haveOnePriority(a, b) && a.offset > b.offset),
  'the opening breaks a tie': paysInTurn((a, b) => haveOnePriority(a, b) && expiryOf(a) === expiryOf(b)),
  'an expired grant is skipped': skips((grant, { time }) => isExpired(grant, time)),
  'a closed grant is skipped': skips((grant, { time }) => grant.closed && !isExpired(grant, time)),
  'a frozen grant is skipped': skips((grant, { time }) => grant.frozen === 'debits' && !isExpired(grant, time)),
  'the owner is closed': (send) => ownerOf(send)?.closed && send.result === 'debit_account_closed',
  'the owner is frozen': (send) => ownerOf(send)?.frozen === 'debits' && send.result === 'debit_account_frozen',
  'a grant reaches its spending limit': (send) =>
    send.result === 'spending_limit_exceeded' && allGrants(send).some((grant) => grant.spendingLimits?.length),
  'a forced send overdraws the owner': (send) =>
    hasOwnerPaid(send) && ownerOf(send)!.credits - ownerOf(send)!.debits < (ownerOf(send)!.min ?? -Infinity),
  'a send names a grant beside its owner': (send) =>
    grantsThatPaid(send).some(({ name }) => send.order.sources.some((one) => one.account === name && !one.isListed)),
  'a send pays into a grant of its source': (send) => send.legs.some((leg) => allGrants(send).includes(leg.credit!)),
  'a grant that has expired since the usage pays': (send) =>
    grantsThatPaid(send).some((grant) => isExpired(grant, send.time) && isListed(send, grant)),
  'an owner with keep pays': (send) =>
    hasOwnerPaid(send) && send.order.sources.some(({ grants, keep }) => grants && keep),
  "grants reach their owner's spending limit": (send) =>
    send.result === 'spending_limit_exceeded' &&
    ownerOf(send)?.spendingLimits?.length &&
    allGrants(send).some((grant) => grant.credits > grant.debits && isListed(send, grant)),
  'an owner pays what a forced send cannot take from its grant': isCovered,
  'an expired grant that is named offers nothing': ({ facts, order, legs, time }) => {
    const first = find(facts, { name: order.sources[0]!.account });
    return (
      first &&
      isExpired(first, time) &&
      first.credits - first.debits > first.debitsHeld &&
      legs[0]?.debit!.name === 'bank'
    );
  },
  'a sweep takes from an expired grant': ({ request, legs, time }) =>
    !request.force &&
    request.effectiveTime === undefined &&
    request.amount === undefined &&
    legs.length === 1 &&
    isExpired(legs[0]!.debit!, time),
  'a hundred grants pay': (send) => grantsThatPaid(send).length === 100,
};

const RETRIED_SENDS: Situations<Send> = {
  'a retry follows an expiry': (send) => grantsThatPaid(send).some((grant) => isExpired(grant, send.time)),
  'a retry follows a new grant': (send) =>
    grantsThatPaid(send).length > 0 && allGrants(send).some(({ time }) => time > send.legs[0]!.outcome.time),
  'a retry has up_to': (send) => filled(send).length > 0,
};

const hasTwoLedgers = ({ order, legs }: Decided<FollowUp>): boolean =>
  order.amountLedger !== undefined && new Set(legs.map(({ ledger }) => ledger)).size > 1;
const isRefusedWith = (pattern: RegExp) => (one: Decided<FollowUp>) =>
  one.order.amountLedger && pattern.test(one.result);

const NEW_FOLLOW_UPS: Situations<FollowUp> = {
  'a grant expires between a hold and its capture': ({ legs, time }) =>
    legs.some(({ content, debit }) => content.kind === 'post' && isExpired(debit!, time)),
  'a refund goes to an expired grant': ({ legs, time }) =>
    legs.some(({ content, credit }) => content.kind === 'reverse' && isExpired(credit!, time)),
  'an owner pays what a chargeback cannot take from its grant': isCovered,
  'the refund of one transfer releases two holds': ({ order, legs }) => order.isSingle && legs.length === 3,
  'a capture names one of two ledgers': (one) => one.order.action === 'post' && hasTwoLedgers(one),
  'a void names one of two ledgers': (one) => one.order.action === 'void' && hasTwoLedgers(one),
  'a refund names one of two ledgers': (one) => one.order.action === 'reverse' && hasTwoLedgers(one),
  'an amount exceeds what its ledger has left': isRefusedWith(/amount_exceeded/),
  'a forced amount exceeds what its ledger has left': (one) => one.request.force && isRefusedWith(/exceeded/)(one),
  'an amount is in a ledger that the transaction lacks': isRefusedWith(/same_ledger/),
  'an amount in one ledger is not divisible': isRefusedWith(/not_divisible/),
};

const RETRIED_FOLLOW_UPS: Situations<FollowUp> = { 'a retry names one of two ledgers': hasTwoLedgers };

export const SPLIT_SITUATIONS = [NEW_SENDS, RETRIED_SENDS, NEW_FOLLOW_UPS, RETRIED_FOLLOW_UPS].flatMap(Object.keys);

/** Returns the situations of a split that the model has just decided. */
export function situationsOf(split: Omit<Decided<unknown>, 'order' | 'legs'>): string[] {
  const { facts, request, result, isRetry } = split;
  const stored = facts.splits.get(keyOf(request.id))?.result;
  const legs = result === 'ok' && Array.isArray(stored) ? stored.map(({ id }) => facts.transfers.get(keyOf(id))!) : [];
  const among = <Order>(situations: Situations<Order>, order: Order): string[] =>
    Object.keys(situations).filter((name) => situations[name]!({ ...split, order, legs }));
  const { order } = request;
  return order.action === 'send'
    ? among(isRetry ? RETRIED_SENDS : NEW_SENDS, order)
    : among(isRetry ? RETRIED_FOLLOW_UPS : NEW_FOLLOW_UPS, order);
}
