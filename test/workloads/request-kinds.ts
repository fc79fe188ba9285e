/**
 * Every kind of write, with the permissions that docs/permissions.md requires for it. The tests of permissions, of races
 * and of retries go through this list, and completeness.test.ts compares it with the definitions.
 */
import { LimitChange, TransferKind } from '../../src/proto/generated/ledger-v1';
import { AMOUNT, type Fixture, type Role } from './fixture';

/** 1 January 2020 in microseconds, which is in the past for every test. */
export const LONG_AGO = 1_577_836_800_000_000;

export type Permission = `${'debit' | 'credit' | 'read' | 'open' | 'force'} ${Role}` | 'open ledger' | 'admin';

export interface RequestKind {
  readonly method: string;
  readonly needs: readonly Permission[];
  /** The request, or its only item if the method takes a list. */
  readonly fields: (fixture: Fixture) => object;
}

const PAYS: Permission[] = ['debit payer', 'credit payee'];
const PAYS_BACK: Permission[] = ['debit payee', 'credit payer'];
const labels = [{ key: 'state', value: 'checked' }];

function kind(method: string, needs: readonly Permission[], fields: RequestKind['fields']): RequestKind {
  return { method, needs, fields };
}

function payment(from: Role, to: Role, rest = {}): RequestKind {
  const fields = (f: Fixture) => ({ ...f.payment(from, to), ...(to === 'unopened' && { ledger: f.ledger }), ...rest });
  return kind('CreateTransfers', [`debit ${from}`, `credit ${to}`], fields);
}

function holdChange(rest: object): RequestKind {
  return kind('CreateTransfers', PAYS, (f) => ({ id: f.transferId(), pending_id: f.target('hold'), ...rest }));
}

function followUp(method: string, target: 'order' | 'held order', rest = {}): RequestKind {
  const fields = (f: Fixture) => ({ id: f.transactionId(), transaction: f.target(target), ...rest });
  return kind(method, target === 'order' ? PAYS_BACK : PAYS, fields);
}

function update(role: Role, change: object): RequestKind {
  return kind('UpdateAccounts', [`open ${role}`], (f) => ({ account: f[role], ...change }));
}

export const REQUEST_KINDS: Readonly<Record<string, RequestKind>> = {
  payment: payment('payer', 'payee'),
  'payment back': payment('payee', 'payer'),
  withdrawal: payment('payer', 'bank'),
  deposit: payment('bank', 'payer'),
  'opening payment': payment('payer', 'unopened'),
  hold: payment('payer', 'payee', { kind: TransferKind.PENDING }),
  post: holdChange({ kind: TransferKind.POST }),
  void: holdChange({ kind: TransferKind.VOID }),
  adjustment: holdChange({ kind: TransferKind.ADJUST, amount: String(2 * AMOUNT) }),
  reversal: kind('CreateTransfers', PAYS_BACK, (f) => ({ id: f.transferId(), reverses: f.target('payment') })),
  send: kind('Send', PAYS, (f) => f.send()),
  'waterfall from grants': kind('Send', [...PAYS, 'credit bank', 'read payee', 'read payer'], (f) => ({
    ...f.send(),
    from: [f.payerWithGrants()],
    to: [
      { account: f.payee, up_to: String(AMOUNT - 2) },
      { account: f.bank, share: 'remaining' },
    ],
  })),
  capture: followUp('PostTransaction', 'held order'),
  release: followUp('VoidTransaction', 'held order'),
  refund: followUp('ReverseTransaction', 'order'),
  settlement: kind('Settle', PAYS, (f) => ({
    reservation: f.target('held order'),
    cost: String(AMOUNT - 1),
    from: [{ account: f.payer }],
    to: [{ account: f.payee }],
  })),
  'transfer labels': kind('LabelTransfer', PAYS, (f) => ({ id: f.target('payment'), labels })),
  'transaction labels': kind('LabelTransaction', PAYS, (f) => ({ id: f.target('order'), labels })),
  "payer's minimum": update('payer', { min_change: LimitChange.SET, min_balance: '-10' }),
  "payee's maximum": update('payee', { max_change: LimitChange.SET, max_balance: '10' }),
  'new account': kind('OpenAccounts', ['open unopened'], (f) => ({
    name: f.unopened,
    ledger: f.ledger,
    max_balance: '10',
  })),
  'new grant': kind('OpenAccounts', ['open payer'], (f) => f.grant()),
  'new ledger': kind('CreateLedgers', ['open ledger'], (f) => ({ code: `${f.ledger}.new`, scale: 0 })),
  chart: kind('SetChart', ['open ledger'], ({ ledger }) => ({
    ledger,
    strict: true,
    accounts: [
      { pattern: 'payer:*', type: 'liability', spending_limits: [{ per: 'transaction', amount: '10', time_zone: '' }] },
    ],
  })),
  'time zone': kind('SetTimeZone', ['open ledger'], ({ ledger }) => ({ ledger, time_zone: 'Asia/Tokyo' })),
  close: kind('ClosePeriod', ['open ledger'], ({ ledger }) => ({ ledger, before: LONG_AGO + 1 })),
};

/** The kinds that a packed row can express, if they get the option `uuid`. */
export const PACKED_KINDS = ['payment', 'hold'];

/** Each of the other kinds differs from one of these only in its accounts. */
export const DISTINCT_KINDS = Object.keys(REQUEST_KINDS).filter(
  (kind) => !/^(payment back|withdrawal|deposit|payee's maximum)$/.test(kind),
);
