import { encodePositions, encodeToken } from '../../src/placement/consistency-token';
import { formatMinor } from '../../src/ledger/commands/amounts';
import { type ReferringCrossTransfer } from '../../src/ledger/codecs/command-codec';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { type TextRow } from '../../src/projection/database';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { ProjectionProcess } from '../../src/projection/process';
import { start, type TestPostgres } from '../support/postgres';
import { compiled } from './compiled';
import { CLUSTER } from './running-projector';
import { lastOutcome, NOTHING, transfer, TwoLogs } from './two-logs';
import { until } from '../support/until';

const MINUTES = 600_000;

describe('the rows of two partitions in one database', () => {
  const cluster = new TwoLogs();
  let server: TestPostgres;
  let database: PostgresDatabase;
  let processes: readonly ProjectionProcess[] = [];

  const query = async (sql: string): Promise<TextRow[]> => (await database.query(sql)).rows;
  const caughtUp = (partition: number): Promise<void> =>
    until(
      `partition ${partition} has caught up`,
      () => processes[partition]?.status().checkpointIndex === cluster.logs[partition as 0 | 1].lastIndex,
      () => JSON.stringify(processes.map((process) => process.status())),
    );

  beforeAll(async () => {
    server = await start();
    database = await PostgresDatabase.connect(server.url);
    processes = cluster.logs.map(
      (source, group) =>
        new ProjectionProcess({
          config: {
            clusterId: CLUSTER,
            group,
            partitions: 2,
            projector: 'one',
            target: { kind: 'postgres', url: server.url },
          },
          source,
          entry: compiled('main'),
        }),
    );
    for (const process of processes) process.start();
  }, MINUTES);

  afterAll(async () => {
    await Promise.all(processes.map((process) => process.stop()));
    await database?.close();
    await server?.stop();
  }, MINUTES);

  test(
    'show a transfer between them as one, whatever its steps were',
    async () => {
      const paid = cluster.begin('paid', '3.50');
      cluster.end(paid.start, ResultCode.OK);
      const refused = cluster.begin('too much', '99');
      expect(refused.reserved.result).toBe(ResultCode.EXCEEDS_MAX_BALANCE);
      cluster.end(refused.start, refused.reserved.result);
      const open = cluster.begin('open', '1', { settles: false });
      await Promise.all([caughtUp(0), caughtUp(1)]);
      // Partition 1 continues while the projector of partition 0 is restarted in the middle of a transfer.
      const { pid } = processes[0]!;
      process.kill(pid!, 'SIGKILL');
      cluster.logs[1].appendCommands(transfer('inside', 'Bob', 'Carol', '0.25'));
      await caughtUp(1);
      cluster.end(open.start, ResultCode.OK, { settles: false });
      await Promise.all([caughtUp(0), caughtUp(1)]);

      const subject = 'key:shop';
      const history = await query(
        `SELECT id, kind, debit_account AS payer, credit_account AS payee, amount_moved AS moved, result, subject
           FROM ledger.transfer_history ORDER BY id`,
      );
      const crossTransfer = { kind: 'plain', payer: 'Alice', payee: 'Bob', result: 'ok', subject };
      expect(history).toEqual([
        { id: 'inside', kind: 'plain', payer: 'Bob', payee: 'Carol', moved: '0.25', result: 'ok', subject: null },
        { ...crossTransfer, id: 'open', moved: '1.00' },
        { ...crossTransfer, id: 'paid', moved: '3.50' },
        { ...crossTransfer, id: 'too much', moved: '0.00', result: 'exceeds_max_balance' },
      ]);
      const statement = await query(
        `SELECT account, other_account AS other, change, pending_change AS pending, balance_after AS after, subject
           FROM ledger.account_statement WHERE NOT in_transit AND account <> 'Carol' ORDER BY account, log_offset`,
      );
      expect(statement).toEqual([
        { account: 'Alice', other: 'Bob', change: '-3.50', pending: '0', after: '-3.50', subject },
        { account: 'Alice', other: 'Bob', change: '-1.00', pending: '0', after: '-4.50', subject },
        { account: 'Bob', other: 'Alice', change: '3.50', pending: '0', after: '3.50', subject },
        { account: 'Bob', other: 'Carol', change: '-0.25', pending: '0', after: '3.25', subject: null },
        { account: 'Bob', other: 'Alice', change: '1.00', pending: '0', after: '4.25', subject },
      ]);
      const sagas = await query(
        'SELECT id, phase, reason, payer_status, payee_status, amount FROM ledger.sagas ORDER BY id',
      );
      const posted = { phase: 'posted', reason: null, payer_status: 'posted', payee_status: 'posted' };
      const cancelled = { phase: 'cancelled', reason: 'exceeds_max_balance', payer_status: 'cancelled' };
      expect(sagas).toEqual([
        { id: 'open', ...posted, amount: '1.00' },
        { id: 'paid', ...posted, amount: '3.50' },
        { id: 'too much', ...cancelled, payee_status: 'refused', amount: '99.00' },
      ]);
    },
    MINUTES,
  );

  test(
    'show a hold between them, and how it ends',
    async () => {
      const [payer, payee] = cluster.logs;
      const hold = cluster.begin('hold', '2', { flags: TransferFlag.PENDING });
      cluster.end(hold.start, ResultCode.OK);
      const part: ReferringCrossTransfer = {
        kind: 'refer',
        action: 'post',
        id: { kind: 'text', text: 'part' },
        to: { kind: 'text', text: 'hold' },
        debit: { name: 'Alice' },
        credit: { name: 'Bob' },
        amount: { text: '0.75' },
        ledger: '',
        code: 0,
        userData: 0n,
        metadata: NOTHING,
      };
      payer.appendCommands({ kind: 'start_crossing', transfer: part, from: 0, to: 1 });
      const { offset: start } = lastOutcome(payer);
      payer.appendCommands({ kind: 'decide_crossing', start, result: ResultCode.OK });
      const resolved = { from: 0, start, oldest: 0, hold: hold.start, amount: 75n, transfer: part, subject: '' };
      payee.appendCommands({ kind: 'resolve_crossing', ...resolved });
      await Promise.all([caughtUp(0), caughtUp(1)]);
      const history = await query(
        `SELECT id, kind, amount_moved AS moved, amount_held AS held, amount_released AS released
           FROM ledger.transfer_history WHERE id IN ('hold', 'part') ORDER BY id`,
      );
      expect(history).toEqual([
        { id: 'hold', kind: 'pending', moved: '0.00', held: '2.00', released: null },
        { id: 'part', kind: 'post', moved: '0.75', held: null, released: '2.00' },
      ]);
      const statement = await query(
        `SELECT account, kind, change, pending_change AS pending FROM ledger.account_statement
          WHERE id IN ('hold', 'part') AND NOT in_transit ORDER BY account, log_offset`,
      );
      expect(statement).toEqual([
        { account: 'Alice', kind: 'pending', change: '0.00', pending: '2.00' },
        { account: 'Alice', kind: 'post', change: '-0.75', pending: '-2.00' },
        { account: 'Bob', kind: 'pending', change: '0.00', pending: '2.00' },
        { account: 'Bob', kind: 'post', change: '0.75', pending: '-2.00' },
      ]);
    },
    MINUTES,
  );

  test('give the terms and the balance of a grant the global handle of its account', async () => {
    await caughtUp(1);
    await database.script(
      `INSERT INTO ledger_1.grant_terms SELECT handle, opened_at, 'owner', NULL, 50 FROM ledger_1.accounts WHERE handle = 1`,
    );
    const rows = await query('SELECT t.account, b.handle FROM ledger.grant_terms t, ledger.grant_balances b');
    await database.script('DELETE FROM ledger_1.grant_terms');
    expect(rows).toEqual([{ account: String(2 ** 32 + 1), handle: String(2 ** 32 + 1) }]);
  });

  test(
    'match the current and past balances of both states',
    async () => {
      const rows = await query(
        `SELECT account, handle, posted, debits_pending, version, opened_offset, in_transit::text
           FROM ledger.account_balances JOIN ledger.accounts USING (handle) ORDER BY handle`,
      );
      const expected = cluster.logs.flatMap(({ state: { reader } }, partition) =>
        reader.accountsFrom(1, 100).map(({ handle, name, offset }) => {
          const balance = reader.balance(handle)!;
          return {
            account: name,
            handle: String(handle + partition * 2 ** 32),
            posted: formatMinor(balance.posted, 2),
            debits_pending: formatMinor(balance.debitsPending, 2),
            version: String(balance.version),
            opened_offset: String(offset),
            in_transit: String(name.startsWith('in-transit:')),
          };
        }),
      );
      expect(rows).toEqual(expected);
      const then = await query(
        `SELECT a.name, b.posted, t.posted AS now, ledger.effective_balance(a.name, now()) AS effective
           FROM ledger.accounts a, ledger.balance_at_offset(a.handle, 5) b, ledger.posting_balance_at(a.name, now()) t
          WHERE a.name IN ('Alice', 'Bob') ORDER BY a.name`,
      );
      expect(then).toEqual([
        { name: 'Alice', posted: '-3.50', now: '-5.25', effective: '-5.25' },
        { name: 'Bob', posted: '3.50', now: '5.00', effective: '5.00' },
      ]);
    },
    MINUTES,
  );

  test(
    'wait for a token of both',
    async () => {
      const [index0, index1] = cluster.logs.map(({ lastIndex }) => lastIndex) as [number, number];
      const token = (a: number, b: number): string =>
        encodePositions(CLUSTER, [
          { group: 0, index: a },
          { group: 1, index: b },
        ]);
      const wait = (text: string): Promise<unknown> =>
        database.query(`CALL ledger.wait_for_offset('${text}', '20 milliseconds')`);
      await wait(token(index0, index1));
      await expect(wait(token(index0, index1 + 1))).rejects.toThrow(
        `Raft index ${index1}, the token needs ${index1 + 1}`,
      );
      await expect(wait(encodeToken(CLUSTER, { group: 65_536, index: 1 }))).rejects.toThrow('the token is of a stream');
      await expect(wait(encodeToken(CLUSTER.replace('0', '9'), { group: 1, index: 1 }))).rejects.toThrow(
        'another cluster',
      );
      await expect(wait('nonsense')).rejects.toThrow('not one that a node of this software gave');
      const missing = 'the ledger has no partition 2';
      await expect(wait(encodeToken(CLUSTER, { group: 2, index: 1 }))).rejects.toThrow(missing);
      await expect(database.query(`CALL ledger.wait_for_offset(0, '5 seconds', 2)`)).rejects.toThrow(missing);
      await database.query(`CALL ledger.wait_for_offset(0, '5 seconds', 1)`);
    },
    MINUTES,
  );
});
