import { type ReferringCrossTransfer } from '../../src/ledger/commands/command-codec';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../src/ledger/commands/transfer-fields';
import { Backoff } from '../../src/platform/backoff';
import { systemRandom } from '../../src/platform/environment';
import { type Database, type TextRow } from '../../src/projection/database';
import { Projector } from '../../src/projection/projector';
import { DatabaseMultiplexer } from '../../src/projection/schema/database-multiplexer';
import { NamedSchema } from '../../src/projection/schema/named-schema';
import { createUnionViews, schemaOf } from '../../src/projection/schema/union-schema';
import { KINDS, makeTestDatabase, type TestDatabase } from './databases';
import { CLUSTER } from './running-projector';
import { lastOutcome, NOTHING, TwoLogs } from './two-logs';
import { until } from './until';

const MINUTES = 600_000;
const IN_TRANSACTION = { settles: false, countsOnce: true };

/** Returns a transfer that changes the hold with the id `hold`. */
function holdChange(action: 'post' | 'adjust', amount: string): ReferringCrossTransfer {
  return {
    kind: 'refer',
    action,
    id: { kind: 'text', text: `${action} ${amount}` },
    to: { kind: 'text', text: 'hold' },
    debit: { name: 'Alice' },
    credit: { name: 'Bob' },
    amount: { text: amount },
    ledger: '',
    code: 0,
    userData: 0n,
    metadata: NOTHING,
  };
}

describe.each(KINDS)('the balances of two partitions in SQL (%s)', (kind) => {
  const cluster = new TwoLogs();
  const [payer] = cluster.logs;
  const stopping = new AbortController();
  const checkpoints = [0, 0];
  let running: Promise<void>[] = [];
  let place: TestDatabase;
  let database: Database;

  const caughtUp = (): Promise<void> =>
    until(
      'both partitions have caught up',
      () => cluster.logs.every(({ lastIndex }, partition) => checkpoints[partition] === lastIndex),
      () => JSON.stringify(checkpoints),
    );

  async function balances(): Promise<TextRow[]> {
    await caughtUp();
    const { rows } = await database.query(
      `SELECT account, posted, available, debits_pending, credits_pending, version::text
         FROM ledger.account_balances WHERE NOT starts_with(account, 'filler') ORDER BY account`,
    );
    return rows;
  }

  beforeAll(async () => {
    place = await makeTestDatabase(kind);
    const shared = new DatabaseMultiplexer(() => place.open());
    const connect = (): Promise<Database> => (kind === 'embedded' ? shared.connect() : place.open());
    database = await connect();
    payer.appendCommands({
      kind: 'open_account',
      name: 'Alice',
      ledger: 'USD',
      min: { kind: 'given', text: '-50' },
      max: { kind: 'none' },
      userData: 0n,
      metadata: NOTHING,
    });
    cluster.end(cluster.begin('first', '1').start, ResultCode.OK, { countsOnce: true });
    running = cluster.logs.map((source, group) =>
      new Projector({
        identity: { clusterId: CLUSTER, group, projector: 'one' },
        openDatabase: async () => new NamedSchema(await connect(), schemaOf(group, 2)),
        source,
        onStatus: ({ checkpointIndex }) => (checkpoints[group] = checkpointIndex),
        monotonic: () => performance.now(),
        backoff: new Backoff(systemRandom, 10, 100),
      }).run(stopping.signal),
    );
    await caughtUp();
    await createUnionViews(database, 2);
  }, MINUTES);

  afterAll(async () => {
    stopping.abort();
    await Promise.all(running);
    await database?.close();
    await place?.remove();
  }, MINUTES);

  test('do not change until a transfer in flight has ended', async () => {
    const before = await balances();
    const paid = cluster.begin('paid', '2', IN_TRANSACTION);
    const cancelled = cluster.begin('cancelled', '4', IN_TRANSACTION);
    expect(await balances()).toEqual(before);
    cluster.end(cancelled.start, ResultCode.LINKED_TRANSFER_FAILED, IN_TRANSACTION);
    expect(await balances()).toEqual(before);
    cluster.end(paid.start, ResultCode.OK, IN_TRANSACTION);
    const nothingOnHold = { debits_pending: '0.00', credits_pending: '0.00', version: '2' };
    expect((await balances()).slice(0, 2)).toEqual([
      { account: 'Alice', posted: '-3.00', available: '47.00', ...nothingOnHold },
      { account: 'Bob', posted: '3.00', available: null, ...nothingOnHold },
    ]);
  });

  test('show a hold once it is accepted, and unchanged while a change to it is in flight', async () => {
    const before = await balances();
    const hold = cluster.begin('hold', '5', { ...IN_TRANSACTION, flags: TransferFlag.PENDING });
    expect(await balances()).toEqual(before);
    cluster.end(hold.start, ResultCode.OK, IN_TRANSACTION);
    const held = await balances();
    expect(held.slice(0, 2)).toMatchObject([
      { account: 'Alice', available: '42.00', debits_pending: '5.00', version: '3' },
      { account: 'Bob', credits_pending: '5.00', version: '3' },
    ]);
    for (const transfer of [holdChange('adjust', '8'), holdChange('adjust', '3'), holdChange('post', '2')]) {
      payer.appendCommands({ kind: 'start_crossing', transfer, from: 0, to: 1 });
      const { offset: start, result } = lastOutcome(payer);
      expect(result).toBe(ResultCode.TRANSFER_UNDER_WAY);
      expect(await balances()).toEqual(held);
      const cancellation = { start, result: ResultCode.PARTITION_UNAVAILABLE, finishes: true, countsOnce: true };
      payer.appendCommands({ kind: 'decide_crossing', ...cancellation });
    }
    expect(await balances()).toEqual(held);
  });

  test("have the column types of a partition's own view", async () => {
    const typesOf = async (schema: string): Promise<TextRow[]> => {
      const { rows } = await database.query(
        `SELECT attname::text, format_type(atttypid, atttypmod), attcollation::text FROM pg_attribute
          WHERE attrelid = '${schema}.account_balances'::regclass AND attname NOT IN ('partition', 'in_transit')
          ORDER BY attnum`,
      );
      return rows;
    };
    expect(await typesOf('ledger')).toEqual(await typesOf('ledger_0'));
  });

  test('are read without a scan of the ended transfers, even before Postgres has statistics', async () => {
    await caughtUp();
    await database.script(`
      ALTER TABLE ledger_0.crossings SET (autovacuum_enabled = false);
      INSERT INTO ledger_0.crossings
      SELECT 0, 'payer', 0, n, 1, n::text, 'Alice', 'Bob', 'USD', 1, '', 'posted', 'ok', now(), now(), n
        FROM generate_series(1000, 11000) n`);
    const { rows } = await database.query(
      `EXPLAIN VERBOSE SELECT * FROM ledger.account_balances WHERE account = 'Alice'`,
    );
    const plan = rows.map((row) => row['QUERY PLAN']).join('\n');
    expect(plan).toContain('crossings_open');
    expect(plan).not.toContain('Seq Scan on ledger_0.crossings');
  });
});
