/** The states and mistakes for which the guards refuse a request. Every kind of request meets each of them. */
import { MAX_DIGITS } from '../../src/ledger/commands/amounts';
import { MAX_GRANTS } from '../../src/ledger/grants/grant-terms';
import { MAX_LABELS } from '../../src/ledger/labels/labels';
import { LimitChange } from '../../src/proto/generated/ledger-v1';
import { hasId } from '../partitions/races/kinds';
import { transfers } from '../partitions/races/scene';
import { type Call } from '../support/service-calls';
import { type Case } from './cases';
import { AMOUNT, type Role } from './fixture';
import { LONG_AGO } from './request-kinds';
import { BYSTANDERS, OTHER_LEDGER } from './stage';
import { addLeg, callOf, exampleOf, itemOf, optionsOf, shapeOf } from './variants';

/** Changes a case. Returns false if the situation does not exist for its kind of request. */
export type Situation = (one: Case) => unknown;

export const HOLD_TIMEOUT_MS = 60_000;
export const PASS_TIMEOUT: Call = { method: 'AdvanceClock', request: { micros: 2_000 * HOLD_TIMEOUT_MS } };
export const EXPIRE_HOLDS: Call = { method: 'ExpireHolds', request: {} };
const FUTURE = 2 * LONG_AGO;
const LOW_LIMITS = [{ per: 'transaction', amount: '5', time_zone: '' }];

const all =
  (...parts: Situation[]): Situation =>
  (one) =>
    parts.every((part) => part(one) !== false);
const byTenant: Situation = (one) => one.byTenant();
const movesMoney: Situation = ({ call }) => hasId(call);

function given(fields: object): Situation {
  return ({ item, variant }) =>
    Object.keys(fields).every((name) => name in item || optionsOf(variant.kind).includes(name)) &&
    Object.assign(item, fields);
}

function updated(role: Role, change: object): Situation {
  return ({ before, fixture }) =>
    before.push({ method: 'UpdateAccounts', request: { accounts: [{ account: fixture[role], ...change }] } });
}

function charted(entry: object): Situation {
  const accounts = [{ pattern: 'payer:*', type: 'liability', ...entry }];
  return ({ before, fixture: { ledger } }) =>
    before.push({ method: 'SetChart', request: { ledger, strict: true, accounts } });
}

function after(kind: string, fields = {}): Situation {
  return ({ before, fixture }) => {
    before.push(callOf({ kind, options: [] }, fixture));
    Object.assign(itemOf(before.at(-1)!), fields);
  };
}

/** Chooses by whether the request refers to a transfer or to a transaction. */
function ifReferring(toTransfer: Situation, toTransaction: Situation): Situation {
  return (one) =>
    (one.item.pending_id ?? one.item.reverses) ? toTransfer(one) : 'transaction' in one.item && toTransaction(one);
}

function referringTo(idOf: (one: Case) => string): Situation {
  return (one) => {
    const field = one.call.method.startsWith('Label')
      ? 'id'
      : ['pending_id', 'reverses', 'transaction'].find((name) => name in one.item);
    return field !== undefined && (one.item[field] = idOf(one));
  };
}

/** The same request has been made before, and this one is then changed. */
const repeated: Situation = ({ before, call }) => before.push({ ...structuredClone(call), mayBeInvalid: true });

const timedOut: Situation = ({ before, fixture, item }) => {
  fixture.holdTimeoutMs = HOLD_TIMEOUT_MS;
  return ('pending_id' in item || 'transaction' in item) && before.push(PASS_TIMEOUT);
};
const inTransaction: Situation = ({ call, fixture }) => call.method === 'CreateTransfers' && addLeg(call, fixture);
const between =
  (from: Role, to: Role): Situation =>
  ({ call, item, fixture }) =>
    call.method === 'CreateTransfers' &&
    Object.assign(item, { debit_account: fixture[from], credit_account: fixture[to] });

const withTerms =
  (terms: (one: Case) => object): Situation =>
  (one) =>
    'grant' in one.item && Object.assign(one.item.grant, terms(one));
/** The payer gets as many grants as it may have, after the one that the request opens or spends was named. */
const atMostGrants: Situation = ({ before, fixture, item }) => {
  const count = MAX_GRANTS - Number(!('grant' in item));
  const accounts = fixture.grants.length > 0 && Array.from({ length: count }, () => fixture.grant());
  return accounts && before.push({ method: 'OpenAccounts', request: { accounts } });
};
const withGrant =
  (change: object): Situation =>
  ({ before, fixture: { grants }, item }) =>
    item.from?.[0].grants === true &&
    before.push({ method: 'UpdateAccounts', request: { accounts: [{ account: grants[0], ...change }] } });
const fromGrant =
  (terms: object, amount?: string): Situation =>
  ({ before, fixture, item }) => {
    if ((item.from?.[0].account ?? item.debit_account) !== fixture.payer || item.from?.[0].grants) return false;
    const grant = fixture.grant();
    Object.assign(grant.grant, terms);
    before.push({ method: 'OpenAccounts', request: { accounts: [grant] } });
    if (amount) before.push(transfers({ ...fixture.payment('bank'), credit_account: grant.name, amount }));
    return Object.assign(item, item.from ? { from: [{ account: grant.name }] } : { debit_account: grant.name });
  };

const ACCOUNT_STATES: Record<string, object> = {
  closed: { closed: true },
  frozen: { frozen: 'all' },
  'at its minimum': { min_change: LimitChange.SET, min_balance: '0' },
  'at its maximum': { max_change: LimitChange.SET, max_balance: '0' },
  'at its spending limit': { spending_limits: { limits: LOW_LIMITS } },
};
const LOCK = { locked: true, frozen: 'credits', min_change: LimitChange.SET, min_balance: '-500' };

const SITUATIONS: Record<string, Situation> = {
  'by a tenant': byTenant,
  "by the payer's owner": (one) => one.byTenant(['payer']),
  "by the payee's owner": (one) => one.byTenant(['payee']),
  'by a tenant, under a locked chart': all(charted({ locked: true, spending_limits: LOW_LIMITS }), byTenant),
  'by a tenant, under a chart that locks all names': all(charted({ pattern: '*:*', locked: true }), byTenant),
  'by a tenant, with locked accounts': all(updated('payer', LOCK), updated('payee', LOCK), byTenant),
  'under the limits of a chart': charted({ spending_limits: [{ per: 'month', count: 1000, time_zone: '' }] }),
  'under a locked chart': charted({ locked: true }),
  'in a transaction': inTransaction,
  'in a transaction that fails later': all(inTransaction, updated('bank', { closed: true })),
  'after a payment': after('payment'),
  'after a post': ifReferring(after('post'), after('capture')),
  'after a void': ifReferring(after('void'), after('release')),
  'after a reversal': ifReferring(after('reversal', { amount: '1' }), after('refund', { amount: '1' })),
  'after the timeout': timedOut,
  'after the expiry': all(timedOut, ({ before }) => before.push(EXPIRE_HOLDS)),
  'after a later close': after('close', { before: LONG_AGO + 2 }),
  'in a closed period': all(given({ effective_time: LONG_AGO }), after('close')),
  'near the largest total': all(movesMoney, after('payment', { amount: String(10n ** 38n - BigInt(AMOUNT)) })),
  'with a failing condition': (one) => given({ conditions: [{ account: one.fixture.payer, posted_gte: '1' }] })(one),
  'of nothing': referringTo(() => 'missing'),
  'of a payment': referringTo(({ fixture, item }) => fixture.target(item.transaction ? 'order' : 'payment')),
  'of a hold': referringTo(({ fixture, item }) => fixture.target(item.transaction ? 'held order' : 'hold')),
  'with one account twice': between('payer', 'payer'),
  'from an unopened account': between('unopened', 'payee'),
  'to an unopened account': between('payer', 'unopened'),
  'between other accounts': between('bank', 'payee'),
  'with too large an amount': given({ amount: String(3 * AMOUNT) }),
  'with a fraction of a unit': given({ amount: '0.5' }),
  'with too many digits': given({ amount: '9'.repeat(MAX_DIGITS + 1) }),
  'of an unopened account': (one) => given({ account: one.fixture.unopened })(one),
  'with one label too many': all(
    ({ call }) => /^(Label|Update)/.test(call.method),
    given({ labels: Array.from({ length: MAX_LABELS }, (_, i) => ({ key: `k${i}`, value: 'v' })) }),
    repeated,
    given({ labels: [{ key: 'last', value: 'v' }] }),
  ),
  'with the amount zero': given({ amount: '0' }),
  'with everything': all(({ call }) => call.method === 'Send', given({ amount: 'all' })),
  'with everything, from an overdraft': all(
    ({ call }) => call.method === 'Send',
    given({ amount: 'all' }),
    updated('payer', { min_change: LimitChange.SET, min_balance: '-500' }),
  ),
  'forced from an empty grant': all(given({ force: true }), fromGrant({})),
  'from an expired grant': fromGrant({ expires_at: LONG_AGO }, String(AMOUNT)),
  'with too small a share': given({ share: '1/1000' }),
  'with amounts that do not add up': (one) => given({ to: [{ account: one.fixture.payee, amount: '1' }] })(one),
  'in an unknown ledger': given({ ledger: 'MISSING' }),
  'in another ledger': all(movesMoney, given({ ledger: OTHER_LEDGER })),
  'with an amount in another ledger': ifReferring(() => false, given({ amount: '1', ledger: OTHER_LEDGER })),
  'of an unopened owner': withTerms(({ fixture }) => ({ of: fixture.unopened })),
  "of an owner whose name is not the grant's prefix": withTerms(({ fixture }) => ({ of: fixture.bank })),
  'that has expired': withTerms(() => ({ expires_at: LONG_AGO })),
  'with the most grants': atMostGrants,
  'imported from the future': given({ imported_time: FUTURE }),
  'before the end of the period': given({ before: FUTURE }),
  "with a bystander's id": all(movesMoney, ({ before, item, call }) => {
    const group = shapeOf(call.method).list ? '' : item.id;
    before.push(transfers({ ...BYSTANDERS[2], id: item.id, group, amount: '1' }));
  }),
  "with the id of a bystander's request of the other kind": all(movesMoney, ({ before, item, call }) => {
    const ids = shapeOf(call.method).list ? { id: `in ${item.id}`, group: item.id } : { id: item.id };
    before.push(transfers({ ...BYSTANDERS[2], ...ids, amount: '1' }));
  }),
  repeated,
  'repeated in a transaction': all(repeated, inTransaction),
  'repeated with another payee': all(repeated, between('payer', 'bank')),
  'repeated with another amount': all(repeated, given({ amount: '2' })),
  'repeated with another priority': all(
    repeated,
    withTerms(() => ({ priority: 8 })),
  ),
  'repeated after a new grant': all(({ item }) => item.from?.[0].grants === true, repeated, after('new grant')),
  'repeated with another scale': all(repeated, given({ scale: 2 })),
  'repeated with another reference': all(
    movesMoney,
    repeated,
    referringTo(() => 'missing'),
  ),
  'repeated in another ledger': all(
    ({ call }) => call.method === 'OpenAccounts',
    repeated,
    given({ ledger: OTHER_LEDGER }),
  ),
};

export function situationsOf(kind: string): [string, Situation][] {
  const situations = Object.entries(SITUATIONS);
  for (const role of ['payer', 'payee'] as const)
    for (const [state, change] of Object.entries(ACCOUNT_STATES))
      situations.push([`the ${role} is ${state}`, updated(role, change)]);
  for (const [state, change] of Object.entries(ACCOUNT_STATES))
    situations.push([`the grant is ${state}`, withGrant(change)]);
  for (const option of optionsOf(kind)) {
    const addOption: Situation = ({ item, fixture }) => Object.assign(item, exampleOf(option, fixture, item));
    situations.push([`repeated with ${option}`, all(repeated, addOption)]);
  }
  return situations;
}
