/** The rows that share a call may be applied in any order without changing a result. */
import { type Call, PartitionOrder } from '../../../../src/cli/ledger/import/partition-order';
import { type LedgerClient } from '../../../../src/client';
import { COORDINATOR_VERSION } from '../../../../src/ledger/commands/versions';
import { type ImportRow, type NamedTransfer } from '../../../../src/books/import-files/import-row';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { StatementNode } from './statement-node';

const SEED = testSeed('LEDGER_SEED');
const node = new StatementNode();
const pay = (id: string, debitAccount: string, creditAccount: string, amount = '1'): NamedTransfer => ({
  id,
  debitAccount,
  creditAccount,
  amount,
});

/** The node has one partition, so the test decides in which order a call is applied. */
function callsOf(
  transfers: (NamedTransfer | NamedTransfer[])[],
  isHistory: boolean,
  rulesVersion = COORDINATOR_VERSION,
  count = 2,
): AsyncGenerator<Call> {
  const groups = Array.from({ length: count }, () => ({ rulesVersion }));
  const client: LedgerClient = Object.create(node.client, {
    status: { value: async () => [{ status: { groups } }] },
    describeStream: { value: async () => ({ partitions: groups }) },
  });
  return new PartitionOrder(client, isHistory).callsOf(
    transfers.map((legs, line) => ({
      transaction: Array.isArray(legs) ? `of ${legs[0]!.id}` : '',
      rows: [legs].flat().map((transfer) => ({ transfer, line }) as ImportRow),
    })),
  );
}

async function open(...limits: object[]): Promise<string[]> {
  const accounts = limits.map((limit) => ({ name: node.newName(), ledger: 'USD', minBalance: null, ...limit }));
  await node.client.openAccounts(accounts);
  return accounts.map(({ name }) => name);
}

/** A call that needs the coordinator has a negative size. */
async function sizesOf(calls: AsyncGenerator<Call>): Promise<number[]> {
  const sizes: number[] = [];
  for await (const { units, needsCoordinator } of calls) sizes.push(needsCoordinator ? -units.length : units.length);
  return sizes;
}

test(`random rows keep their results if each call is applied backwards (LEDGER_SEED=${SEED})`, async () => {
  const random = new SeededRandom(SEED);
  for (let round = 0; round < testSize(6, 100); round++) {
    const names = await open({}, { minBalance: '-4' }, { maxBalance: '4' }, { minBalance: '0', maxBalance: '5' });
    const transfers = Array.from({ length: 24 }, (_, i): NamedTransfer => {
      const [id, earlier, from] = [`${round}-${i}`, `${round}-${random.below(i)}`, random.below(4)];
      const payment = pay(id, names[from]!, names[(from + 1 + random.below(3)) % 4]!, `${1 + random.below(3)}`);
      const others: NamedTransfer[] = [
        { ...payment, id: earlier },
        { ...payment, kind: 'pending' },
        { id, reverses: earlier },
        { id, kind: random.pick(['post', 'void'] as const), pendingId: earlier },
      ];
      return i === 0 || random.chance(0.6) ? payment : random.pick(others);
    });
    const [expected, actual] = [(await node.client.dryRun({ transfers })).transfers, [] as string[]];
    for await (const call of callsOf(transfers, round % 3 === 0)) {
      const rows = call.units.flatMap((unit) => unit.rows).toReversed();
      for (const [i, { result }] of (await node.client.transfers(rows.map(({ transfer }) => transfer!))).entries())
        actual[rows[i]!.line] = result;
    }
    expect(actual).toEqual(expected.map(({ result }) => result));
  }
});

test('rows of a history share an account and a call only if they are plain, and have one payer or the coordinator', async () => {
  const [a = '', b = '', c = '', d = ''] = await open({}, {}, {}, {});
  for (const [from, to] of [
    [a, c],
    [c, b],
    [b, c],
    [c, d],
  ] as const)
    for (const forced of [[], [0], [1], [0, 1]]) {
      const rows = [pay('first', a, b), pay('second', from, to)].map((row, i) => ({
        ...row,
        force: forced.includes(i),
      }));
      const expected = to === d ? [2] : forced.length > 0 ? [1, 1] : [from === a ? 2 : -2];
      expect(await sizesOf(callsOf(rows, true))).toEqual(expected);
      expect(await sizesOf(callsOf(rows, true, COORDINATOR_VERSION - 1))).toEqual(
        expected[0] === -2 ? [1, 1] : expected,
      );
      expect(await sizesOf(callsOf(rows, true, COORDINATOR_VERSION, 1))).toEqual([2]);
      expect(await sizesOf(callsOf(rows, false))).toEqual([2]);
    }
});

test('a call fills the room of its accounts and a round of the coordinator exactly', async () => {
  const [free = '', other = '', limited = ''] = await open({}, {}, { minBalance: '-3', maxBalance: '2' });
  const rows = (count: number, from: string, to: string): NamedTransfer[] =>
    Array.from({ length: count }, (_, i) => pay(`${from} ${i}`, from, to));
  expect(await sizesOf(callsOf(rows(4, limited, free), false))).toEqual([3, 1]);
  expect(await sizesOf(callsOf(rows(4, free, limited), false))).toEqual([2, 2]);
  expect(await sizesOf(callsOf([...rows(1, other, free), ...rows(500, free, other)], true))).toEqual([-500, 1]);
  expect(await sizesOf(callsOf([...rows(500, free, other), ...rows(1, other, free)], true))).toEqual([500, 1]);
});

test(`random transactions keep their results if each call is applied backwards (LEDGER_SEED=${SEED})`, async () => {
  const random = new SeededRandom(SEED);
  const itemsOf = (legs: NamedTransfer[]) => legs.map((leg) => ({ ...leg, transaction: `of ${legs[0]!.id}` }));
  let largestCall = 0;
  for (let round = 0; round < testSize(4, 100); round++) {
    const names = await open({}, {}, { minBalance: '-6' }, { minBalance: '0', maxBalance: '6' });
    const transactions = Array.from({ length: 16 }, (_, i) =>
      [random.below(4), random.below(4)].map((from, leg) => ({
        ...pay(`${round}-${i}-${leg}`, names[from]!, names[(from + 1 + random.below(3)) % 4]!, '2'),
        force: random.chance(0.4),
      })),
    );
    const { transfers: expected } = await node.client.dryRun({ transfers: transactions.flatMap(itemsOf) });
    const actual = new Map<string, string>();
    for await (const { units } of callsOf(transactions, false)) {
      largestCall = Math.max(largestCall, units.length);
      const items = units.toReversed().flatMap(({ rows }) => itemsOf(transactions[rows[0]!.line]!));
      for (const { id, result } of await node.client.batch(items)) actual.set(id, result);
    }
    expect(expected.map(({ id }) => actual.get(id))).toEqual(expected.map(({ result }) => result));
  }
  expect(largestCall).toBeGreaterThan(1);
});
