import { type Command, encodeCommand, type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { LedgerState } from '../../src/ledger/state';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { partitionOfKey } from '../../src/placement/key-partition';
import { globalHandle } from '../../src/placement/account-placement';
import { PartitionedReader } from '../../src/partitions/ledger-reader';
import { isRoute, LedgerRoutes } from '../../src/partitions/legacy/ledger-routes';
import {
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
} from '../ledger/ledger-under-test';

const COUNT = 2;
/** Two names in each partition. */
const [[a, b], [c, d]] = [0, 1].map((partition) =>
  'abcdefghijklmnop'.split('').filter((name) => partitionOfKey(name, COUNT) === partition),
) as [[string, string], [string, string]];

function stateWith(...commands: Command[]): LedgerState {
  const state = new LedgerState(new Tables(0));
  const chunk = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
  state.apply({ time: 1_000, baseOffset: 0, kind: 'records' }, chunk);
  return state;
}

const states = [
  stateWith(
    createLedger('USD'),
    openAccount(a, { min: '-10' }),
    openAccount(b),
    transfer({ id: 't', from: a, to: b, amount: '1' }),
  ),
  stateWith(createLedger('USD'), openAccount('other'), openAccount(c), openAccount(d)),
];
const reader = new PartitionedReader({ partitionCount: COUNT, reader: (partition) => states[partition]!.reader });
const [handleOfB, handleOfC] = [b, c].map((name) => reader.account(name)!.handle) as [number, number];

/** Returns `partition: command` for each route, or the reason for a refusal. */
function route(...commands: Command[]): string[] {
  return new LedgerRoutes(COUNT, reader).routesOf(commands).map((routed) => {
    if (!isRoute(routed)) return routed.name;
    const { partition, command } = routed;
    if (command.kind === 'start_crossing') {
      const { multiPayer: spread, to, transfer: crossTransfer } = command;
      return `${partition}: ${parties(crossTransfer)} in ${to}${spread ? ', proposed' : ''}`;
    }
    return `${partition}: ${command.kind === 'transfer' ? parties(command) : command.kind}`;
  });
}

function parties({ debit, credit }: Pick<TransferCommand, 'debit' | 'credit'>): string {
  return [debit, credit].map((ref) => ('name' in ref ? ref.name : `#${ref.handle}`)).join(' to ');
}

const pay = (from: string | number, to: string | number) => transfer({ id: `${from}-${to}`, from, to, amount: '1' });

test('an account has one handle in the whole ledger', () => {
  expect([handleOfB, handleOfC]).toEqual([2, globalHandle(1, 2)]);
  expect(reader.accountByHandle(handleOfC)?.name).toBe(c);
  expect(reader.balance(handleOfB)).toMatchObject({ handle: handleOfB, posted: 100n });
  expect(reader.accountsFrom(2, 3).map(({ name }) => name)).toEqual([b, 'other', c]);
  expect(reader.accountsFrom(handleOfC, 3).map(({ name }) => name)).toEqual([c, d]);
  expect([0, 9, globalHandle(1, 9), globalHandle(2, 1)].map((handle) => reader.accountByHandle(handle))).toEqual(
    Array.from({ length: 4 }, () => undefined),
  );
});

test('transfers go to the partition of the payer', () => {
  expect(route(pay(a, b), pay(c, d), pay(a, c), pay(d, b))).toEqual([
    `0: ${a} to ${b}`,
    `1: ${c} to ${d}`,
    `0: ${a} to ${c} in 1`,
    `1: ${d} to ${b} in 0`,
  ]);
});

test('a transfer whose id is used goes to the partition that has used it, regardless of the payer', () => {
  const repeat = (from: string) => transfer({ id: 't', from, to: b, amount: '1' });
  expect(route(repeat(a), repeat(c))).toEqual([`0: ${a} to ${b}`, `0: ${c} to ${b}`]);
  expect(route(pending({ id: 't', from: c, to: b, amount: '1' }))).toEqual([`0: ${c} to ${b}`]);
});

test('handles are translated for the partition, and never refer to a different account there', () => {
  expect(route(pay(handleOfB, a), pay(handleOfC, d), pay(handleOfB, handleOfC))).toEqual([
    `0: #2 to ${a}`,
    `1: #2 to ${d}`,
    `0: ${b} to ${c} in 1`,
  ]);
  // These handles match no account, although both partitions have an account 2.
  const nobody = `#${globalHandle(0xffff, 1)}`;
  expect(route(pay(a, globalHandle(1, 9)), pay(globalHandle(7, 2), b))).toEqual([
    `0: ${a} to ${nobody}`,
    `0: ${nobody} to ${b}`,
  ]);
});

test("a transfer that refers to another one goes to that one's partition", () => {
  const hold = pending({ id: 'h', from: c, to: d, amount: '1' });
  expect(route(hold, post({ id: 'p', to: 'h' }), reversal({ id: 'r', to: 't' }))).toEqual([
    `1: ${c} to ${d}`,
    '1: refer',
    '0: refer',
  ]);
  expect(route(pending({ id: 'h', from: a, to: d, amount: '1' }))).toEqual([`0: ${a} to ${d} in 1`]);
  expect(route(pay(a, c), reversal({ id: 'r', to: `${a}-${c}` }))).toEqual([
    `0: ${a} to ${c} in 1`,
    'partitions_must_be_same',
  ]);
});

test("the first payer's partition decides a transaction", () => {
  expect(route(...linked('g', pay(a, b), pay(b, a)))).toEqual([`0: ${a} to ${b}`, `0: ${b} to ${a}`]);
  expect(route(...linked('g', pay(a, b), pay(b, c)), pay(a, b))).toEqual([
    `0: ${a} to ${b} in 0`,
    `0: ${b} to ${c} in 1`,
    `0: ${a} to ${b}`,
  ]);
  expect(route(...linked('g', pay(c, d), pay(a, b)))).toEqual([
    `1: ${c} to ${d} in 1, proposed`,
    `1: ${a} to ${b} in 0, proposed`,
  ]);
  const refused = ['linked_transfer_failed', 'partitions_must_be_same'];
  expect(route(...linked('g', pay(a, c), pending({ id: 'h', from: a, to: b, amount: '1' })))).toEqual(refused);
  expect(route(...linked('g', pay(a, c), pending({ id: 'h', from: c, to: b, amount: '1' })))).toEqual(refused);
  const many = Array.from({ length: 1_001 }, () => pay(a, c));
  expect(route(...linked('g', ...many))[0]).toBe('partitions_must_be_same');
});

test('accounts in transit belong to the ledger', () => {
  const name = 'in-transit:0:1:USD';
  expect(route(openAccount(name), pay(name, a), pay(a, name))).toEqual([
    'account_name_invalid',
    'debit_account_invalid',
    'credit_account_invalid',
  ]);
});

test('a chart refuses a missing payee in another partition before the funds are checked, as in one partition', () => {
  const entry = {
    pattern: c,
    type: 'asset',
    autoOpen: false,
    defaultMinBalance: 0n,
    defaultMaxBalance: undefined,
  } as const;
  const chart: Command = { kind: 'set_chart', ledger: 'USD', strict: true, entries: [entry], revision: 0 };
  const partitions = [new LedgerUnderTest(undefined, 4), new LedgerUnderTest(undefined, 4)] as const;
  for (const partition of partitions) partition.do(createLedger('USD', { autoOpen: true }));
  partitions[0].do(openAccount(a));
  for (const partition of partitions) partition.do(chart);
  const charted = new PartitionedReader({
    partitionCount: COUNT,
    reader: (number) => partitions[number]!.state.reader,
  });
  const results = [c, d].flatMap((to) => {
    const routes = new LedgerRoutes(COUNT, charted).routesOf([
      transfer({ id: to, from: a, to, amount: '1', ledger: 'USD' }),
    ]);
    return partitions[0].results(...routes.filter(isRoute).map(({ command }) => command));
  });
  expect(results).toEqual(['credit_account_not_found', 'account_not_in_chart']);
});
