import { randomUUID } from 'node:crypto';
import { Client as Postgres } from 'pg';
import { testSize } from '../../support/test-size';
import { LedgerClient, decodeLedgerRecord, type RecordView } from '../../../src/client';
import { until } from '../../support/until';
import { client, cluster, switchOffDatabases, urls } from './three-processes';

const TRANSFERS = testSize(1_200, 9_000);
const KILLS = testSize(2, 3);
const IN_FLIGHT = 64;

/** This suite checks the whole log and all rows, so it runs first. */
describe(`${TRANSFERS} transfers while the leader is killed ${KILLS} times`, () => {
  const acknowledged = new Map<string, string>();

  afterAll(switchOffDatabases);

  test('every acknowledged transfer is there once on every node and in every database, and nothing else', async () => {
    await client.openAccounts([
      { name: 'funding', ledger: 'USD', minBalance: null },
      ...Array.from({ length: 20 }, (_, at) => ({ name: `wallet-${at}`, ledger: 'USD' })),
    ]);
    for (let kill = 1; kill <= KILLS; kill++) {
      const [leader, end] = [await cluster.leader(), (kill * TRANSFERS) / KILLS];
      await Promise.all([transferUpTo(end), killAt(end - TRANSFERS / KILLS / 2, leader)]);
    }
    expect(acknowledged.size).toBe(TRANSFERS);
    await cluster.untilVoters(3);
    await checkNodes();
    await checkDatabases();
  });

  async function transferUpTo(end: number): Promise<void> {
    let next = acknowledged.size;
    const worker = async (): Promise<void> => {
      while (next < end) {
        const number = next++;
        const id = randomUUID();
        const outcome = await client.transfer({
          id,
          debitAccount: 'funding',
          creditAccount: `wallet-${number % 20}`,
          amount: '0.01',
        });
        if (outcome.result !== 'ok') throw new Error(`Transfer ${number} was refused: ${outcome.result}.`);
        acknowledged.set(id, `wallet-${number % 20}`);
      }
    };
    await Promise.all(Array.from({ length: IN_FLIGHT }, worker));
  }

  async function killAt(count: number, leader: number): Promise<void> {
    await until(`${count} acknowledged transfers`, () => acknowledged.size >= count);
    await cluster.kill9(leader);
    await cluster.restart(leader);
  }

  async function checkNodes(): Promise<void> {
    const records = await recordsOf(cluster.addresses[0] as string);
    for (const address of cluster.addresses.slice(1)) expect(await recordsOf(address)).toEqual(records);
    const ids = records.filter((record) => record.kind === 'transfer' && !record.replayed).map((record) => record.id);
    expect(new Set(ids)).toEqual(new Set(acknowledged.keys()));
    expect(ids).toHaveLength(TRANSFERS);
    for (const address of cluster.addresses) {
      const one = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000, refusals: 'return' });
      const { accounts } = await one.listAccounts({ pageSize: 1_000 });
      const total = accounts.reduce((sum, { balance }) => sum + cents(balance.posted), 0);
      expect(total).toBe(0);
      const funding = accounts.find(({ account }) => account.name === 'funding');
      expect(funding?.balance.posted).toBe((-TRANSFERS / 100).toFixed(2));
      await one.close();
    }
  }

  async function checkDatabases(): Promise<void> {
    for (const url of urls) {
      const database = new Postgres({ connectionString: url });
      await database.connect();
      await until(`the rows of ${new URL(url).pathname}`, async () => {
        const { rows } = await database.query<{ count: string }>('SELECT count(*) FROM ledger.transfers');
        return Number(rows[0]?.count) >= TRANSFERS;
      });
      const transfers = await database.query<{ id: string; result: string }>('SELECT id, result FROM ledger.transfers');
      expect(new Set(transfers.rows.map((row) => row.id))).toEqual(new Set(acknowledged.keys()));
      expect(transfers.rows).toHaveLength(TRANSFERS);
      const sum = await database.query<{ sum: string }>('SELECT sum(posted)::text AS sum FROM ledger.balances');
      expect(Number(sum.rows[0]?.sum)).toBe(0);
      await database.end();
    }
  }
});

interface SeenRecord {
  readonly offset: number;
  readonly kind: string;
  readonly id: string;
  readonly replayed: boolean;
}

/** Reads the whole log from one node. */
async function recordsOf(address: string): Promise<SeenRecord[]> {
  const client = await LedgerClient.connect({ addresses: [address], timeoutMs: 60_000, refusals: 'return' });
  const { nextOffset } = await client.logRange();
  const seen: SeenRecord[] = [];
  const stream: AsyncIterable<RecordView> = client.consumeStream(0);
  for await (const record of stream) {
    const { command, fields, outcome } = decodeLedgerRecord(record.value);
    seen.push({
      offset: record.offset,
      kind: command,
      id: command === 'transfer' ? String(fields['id']) : '',
      replayed: outcome?.['replayed'] === true,
    });
    if (record.offset >= nextOffset - 1) break;
  }
  await client.close();
  expect(seen.map((record) => record.offset)).toEqual(seen.map((_, at) => at));
  return seen;
}

function cents(text: string): number {
  return Number(text.replace('.', ''));
}
