/** With several partitions, an import has the results of its file's order, and each statement lists the rows in it. */
import { type ImportRow, type NamedTransfer } from '../../../../src/books/import-files/import-row';
import { type RowUnit } from '../../../../src/cli/ledger/import/input-chunks';
import { RowSender } from '../../../../src/cli/ledger/import/row-sender';
import { LedgerClient, uuidForPartition } from '../../../../src/client';
import { nameIn, ProjectedNode } from '../../../pieces/projected-node';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';

const SEED = testSeed('LEDGER_SEED');
const effectiveTime = Date.parse('2025-05-14') * 1000;
let node: ProjectedNode;
let client: LedgerClient<'return'>;
let count = 0;

jest.setTimeout(240_000);
beforeAll(async () => {
  node = await ProjectedNode.start();
  await node.client.createLedgers([{ code: 'USD', scale: 2 }]);
  // Only a client that connects after the first ledger knows the placement at once.
  client = await LedgerClient.connect({ addresses: [node.grpc.address], timeoutMs: 120_000, refusals: 'return' });
});
afterAll(async () => {
  await client?.close();
  await node?.close();
});

/** Opens accounts in alternating partitions. */
async function open(...limits: object[]): Promise<string[]> {
  const accounts = limits.map((limit, i) => ({
    name: nameIn(i % 2, `account-${count++}`),
    ledger: 'USD',
    minBalance: null,
    ...limit,
  }));
  await client.openAccounts(accounts);
  return accounts.map(({ name }) => name);
}

function pay(debitAccount: string, creditAccount: string, more: Partial<NamedTransfer> = {}): NamedTransfer {
  return { id: `row-${count++}`, debitAccount, creditAccount, amount: '1', effectiveTime, ...more };
}

/** A list of transfers is a transaction. */
async function load(rows: readonly (NamedTransfer | NamedTransfer[])[]): Promise<string[]> {
  const record = { raw: Buffer.alloc(0) };
  const units = rows.map((legs, line): RowUnit => ({
    transaction: Array.isArray(legs) ? `of-${legs[0]!.id}` : '',
    rows: [legs].flat().map((transfer) => ({ transfer, line, record }) as ImportRow),
  }));
  return (await new RowSender(client).submit(units)).map(({ result }) => result);
}

async function expectStatementsInOrder(names: readonly string[], rows: readonly NamedTransfer[]): Promise<void> {
  for (const account of names) {
    const { transfers } = await client.listTransfers({ account, by: 'effective', pageSize: 1000 });
    const listed = transfers.map(({ id }) => id);
    expect(listed.length).toBeGreaterThan(0);
    expect(listed).toEqual([...new Set(rows.map(({ id }) => id))].filter((id) => listed.includes(id)));
  }
}

test.each(['payer', 'payee'])('the statement of one %s has local and crossing rows in their order', async (role) => {
  const [own = '', ...others] = await open({}, {}, {}, {}, {});
  const rows = [...others, ...others].map((other) => (role === 'payer' ? pay(own, other) : pay(other, own)));
  expect(await load(rows)).toEqual(rows.map(() => 'ok'));
  await expectStatementsInOrder([own, ...others], rows);
});

test('rows that could be packed keep their order too', async () => {
  const [own = '', ...others] = await open({}, {}, {});
  const rows = [...others, ...others].map((other) => ({
    id: uuidForPartition(0),
    debitAccount: own,
    creditAccount: other,
    amount: '1',
  }));
  await load(rows);
  await expectStatementsInOrder([own], rows);
});

test('a row that cannot be sent fails alone, and the others keep their order', async () => {
  const [a = '', b = '', c = ''] = await open({}, {}, {});
  const rows = [pay(a, b), pay(a, c), pay(a, b, { code: -1 }), pay(a, b), pay(a, c)];
  expect(await load(rows)).toEqual(['ok', 'ok', 'malformed_row', 'ok', 'ok']);
  await expectStatementsInOrder([a], rows);
});

test(`random rows keep their results and their order (LEDGER_SEED=${SEED})`, async () => {
  const random = new SeededRandom(SEED);
  for (let round = 0; round < testSize(10, 200); round++) {
    const names = await open({}, {}, { minBalance: '-4' }, { maxBalance: '4' }, { minBalance: '0', maxBalance: '5' });
    const payment = (more = {}): NamedTransfer => {
      const from = random.below(5);
      return pay(names[from]!, names[(from + 1 + random.below(4)) % 5]!, { amount: `${1 + random.below(3)}`, ...more });
    };
    const rows: (NamedTransfer | NamedTransfer[])[] = names.slice(1).map((name) => pay(names[0]!, name));
    for (let i = 0; i < 30; i++) {
      const earlier = random.pick(rows.flat()).id;
      const common = { id: `row-${count++}`, effectiveTime };
      const others: typeof rows = [
        payment({ id: earlier }),
        payment({ kind: 'pending' }),
        payment({ force: true }),
        payment({ balancing: true }),
        [payment(), payment()],
        { ...common, reverses: earlier },
        { ...common, kind: random.pick(['post', 'void'] as const), pendingId: earlier },
      ];
      rows.push(random.chance(0.5) ? payment() : random.pick(others));
    }
    const transfers = rows.flatMap((legs) =>
      Array.isArray(legs) ? legs.map((leg) => ({ ...leg, transaction: `of-${legs[0]!.id}` })) : [legs],
    );
    const expected = (await client.dryRun({ transfers })).transfers.map(({ result }) => result);
    expect(await load(rows)).toEqual(expected);
    await expectStatementsInOrder(
      names,
      transfers.filter((_, i) => expected[i] === 'ok'),
    );
  }
});
