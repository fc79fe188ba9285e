import { type ReferringCrossTransfer } from '../../src/ledger/codecs/command-codec';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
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
import { until } from '../support/until';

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
    await database.script('DROP SCHEMA IF EXISTS ledger CASCADE');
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

  test('in the past do not show the amounts that were in flight at the time', async () => {
    await caughtUp();
    const { rows } = await database.query(
      `SELECT id, change, pending_change FROM ledger.account_statement WHERE account = 'Alice' ORDER BY time`,
    );
    expect(rows).toEqual([
      { id: 'first', change: '-1.00', pending_change: '0' },
      { id: 'paid', change: '-2.00', pending_change: '0' },
      { id: 'hold', change: '0.00', pending_change: '5.00' },
    ]);
    const past = await database.query(
      `SELECT DISTINCT debits_pending = 0 AS is_zero FROM ledger_0.batches b, ledger.posting_balance_at('Alice', b.time)
        WHERE b.time < (SELECT time FROM ledger.transfer_history WHERE id = 'hold')`,
    );
    expect(past.rows).toEqual([{ is_zero: 't' }]);
  });
});
