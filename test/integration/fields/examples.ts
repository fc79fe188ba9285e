/** Requests in the form of ledger.proto, which together use every field of accounts, transfers and sends. */
import { LimitChange, TransferKind } from '../../../src/proto/generated/ledger-v1';

export type Fields = Record<string, any>;
export type Request = readonly [
  message: 'AccountSpec' | 'AccountUpdate' | 'Transfer' | 'SendRequest' | 'FollowUpRequest',
  fields: Fields,
];

/** Each run of an example has its own id, and the new accounts `ID-payer`, `ID-payee` and `ID-third`. */
export interface Names {
  readonly id: string;
  readonly payer: string;
  readonly payee: string;
  readonly handles: readonly string[];
}

export interface Example {
  /** These requests are always sent with gRPC. A `Transfer` may be a list, for a transaction. */
  readonly before?: readonly Request[];
  readonly request: Request;
  readonly after?: readonly Request[];
}

const labels = [{ key: 'shop', value: 'north' }];
const stored = { user_data: '77', metadata: Buffer.from('note'), labels };
const details = { ...stored, code: 7, effective_time: Date.UTC(2024, 0, 10) * 1000, force: true };
const imported_time = Date.UTC(2024, 0, 11) * 1000;
const timeout_ms = 86_400_000;
const limits = { min_balance: '-30', max_balance: '40' };
const spending_limits = { limits: [{ amount: '50', count: 3, per: 'month', time_zone: 'Asia/Tokyo' }] };

function conditionsOf({ payer: account }: Names): Fields[] {
  const tests = {
    version: '1',
    available_gte: '-91',
    posted_gte: '-92',
    posted_lte: '93',
    posted_less_holds_gte: '-94',
  };
  return Object.entries(tests).map(([test, value]) => ({ account, [test]: value }));
}

function payment({ id, payer, payee }: Names, fields: Fields = {}): Request {
  return ['Transfer', { id, debit_account: payer, credit_account: payee, amount: '5', ledger: 'USD', ...fields }];
}

export function accountExamples({ id, payer: account, handles }: Names): Example[] {
  const opening = (fields: Fields): Example => ({ request: ['AccountSpec', { name: id, ledger: 'USD', ...fields }] });
  const update = (fields: Fields): Example => ({ request: ['AccountUpdate', { account, ...fields }] });
  return [
    opening({ ...stored, ...limits, imported_time, spending_limits }),
    opening({ no_min_balance: true }),
    opening({ name: `${account}:gift`, grant: { of: account, expires_at: imported_time, priority: 7 } }),
    update({ ...limits, min_change: LimitChange.SET, max_change: LimitChange.SET, labels, delete_labels: ['old'] }),
    update({ closed: true, frozen: 'debits', spending_limits }),
    update({ locked: true }),
    update({ unfreeze: 'credits' }),
    { before: [update({ spending_limits }).request], ...update({ spending_limits: { from_chart: true } }) },
    { request: ['AccountUpdate', { handle: handles[0], closed: true }] },
  ];
}

export function transferExamples(names: Names): Example[] {
  const { id, handles } = names;
  const [other, group, conditions] = [`${id}-other`, `${id}-group`, conditionsOf(names)];
  const before = [payment(names, { id: other })];
  const partialPost = { kind: TransferKind.POST, amount: '2', keep_rest: true };
  return [
    { request: payment(names, { ...details, imported_time, group }) },
    { request: payment(names, { balancing: true }), after: [['Transfer', { id: other, reverses: id }]] },
    { request: payment(names, { kind: TransferKind.PENDING, timeout_ms }) },
    {
      request: payment(names, { kind: TransferKind.PENDING }),
      after: [
        ['Transfer', { id: other, pending_id: id, ...partialPost }],
        ['Transfer', { id: `${id}-void`, pending_id: id, kind: TransferKind.VOID }],
      ],
    },
    {
      before: [payment(names, { id: other, kind: TransferKind.PENDING })],
      request: ['Transfer', { id, pending_id: other, ...partialPost, whole_transaction: true }],
    },
    { before, request: ['Transfer', { id, reverses: other }] },
    { before, request: payment(names, { conditions, return_balances: true }) },
    { before, request: payment(names, { group, group_conditions: conditions }) },
    { request: ['Transfer', { id, debit_handle: handles[0], credit_handle: handles[1], amount: '5' }] },
  ];
}

export function sendExamples(names: Names): Example[] {
  const { id, payer, payee } = names;
  const transaction = `${id}-order`;
  const send = (fields: Fields): Request => [
    'SendRequest',
    { id, amount: '6', from: [{ account: payer }], to: [{ account: payee }], ...fields },
  ];
  const before = [send({ id: transaction, pending: true })];
  const post = (fields: Fields): Example => ({ before, request: ['FollowUpRequest', { id, transaction, ...fields }] });
  const exchange = [
    { id: `${id}-usd`, debit_account: payer, credit_account: payee, ledger: 'USD' },
    { id: `${id}-points`, debit_account: `${id}-a`, credit_account: `${id}-b`, ledger: 'points' },
  ].map((leg) => ({ ...leg, amount: '6', kind: TransferKind.PENDING, group: transaction }));
  const shared = { ...details, conditions: conditionsOf(names), return_balances: true };
  const from = [{ account: payer, max: '4' }, { account: `${id}-third` }];
  const to = [
    { account: payee, amount: '1' },
    { account: payee, share: '50%', max: '2' },
    { account: payee, share: 'remaining' },
  ];
  return [
    { before, request: send({ ...shared, ledger: 'USD', pending: true, timeout_ms }) },
    { request: send({ to }), after: [send({ id: `${id}-refused`, amount: '1000' })] },
    { request: send({ amount: 'all', from: [{ account: payer, keep: '-9' }] }) },
    { request: send({ from }) },
    { request: send({ amount: 'all', from: [{ account: payer, keep: '-9' }], to: [{ account: payee, up_to: '3' }] }) },
    {
      before: [['AccountSpec', { name: `${payer}:gift`, ledger: 'USD', grant: { of: payer } }]],
      request: send({ from: [{ account: payer, grants: true }], return_balances: true }),
    },
    { request: send({ ledger: 'points', from: [{ account: `${id}-a` }], to: [{ account: `${id}-b` }] }) },
    { request: send({ dry_run: true }) },
    post({ ...shared, amount: '2', keep_rest: true }),
    { ...post({ share: '50%', divide: 'in_order' }), before: [send({ id: transaction, pending: true, from })] },
    { ...post({ amount: '2', ledger: 'USD' }), before: [['Transfer', exchange]] },
    post({ dry_run: true }),
  ];
}
