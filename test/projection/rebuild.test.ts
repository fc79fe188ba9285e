import { compareRows } from './compare-rows';
import { type Database, FULL_SCAN_TIMEOUT_MS } from '../../src/projection/database';
import { PostgresDatabase } from '../../src/projection/postgres/postgres-database';
import { rebuild, type RebuildResult } from '../../src/projection/rebuild';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from './databases';
import { expectRowsToEqualState } from './expected-rows';
import { RandomHistory } from './random-history';
import { CLUSTER, RunningProjector } from './running-projector';
import { testSeed } from '../support/test-seed';

const MINUTES = 600_000;
const SEED = testSeed('LEDGER_TEST_SEED');
const REPEAT = `LEDGER_TEST_SEED=${SEED} npm test -- test/projection/rebuild.test.ts`;

describe.each(KINDS)('a projection into %s', (kind) => {
  let place: TestDatabase;
  let history: RandomHistory;

  async function withDatabase<T>(work: (database: Database) => Promise<T>): Promise<T> {
    const database = await place.open();
    try {
      return await work(database);
    } finally {
      await database.close();
    }
  }

  async function catchUp(): Promise<void> {
    const projector = new RunningProjector(place, history);
    await projector.reaches(history.commitIndex);
    await projector.stop();
  }

  const rebuildIt = async (clusterId = CLUSTER, partOffsets?: number): Promise<RebuildResult> => {
    await place.release();
    return rebuild({
      partOffsets,
      identity: { clusterId, projector: 'rebuilder' },
      target: place.target,
      source: history,
      onProgress: () => undefined,
    });
  };

  const differences = () =>
    withDatabase(async (rows) => [...(await compareRows(rows, history.state.reader)).differences]);

  beforeAll(async () => {
    place = await makeWarmTestDatabase(kind);
  }, MINUTES);

  beforeEach(async () => {
    history = new RandomHistory(SEED);
    history.grow(40);
    await catchUp();
  }, MINUTES);

  afterEach(() => place.empty(), MINUTES);

  afterAll(() => place.remove(), MINUTES);

  test(
    `is compared with the state, and every wrong row is named (${REPEAT})`,
    async () => {
      expect(await differences()).toEqual([]);
      await withDatabase(async (database) => {
        await database.script(`UPDATE ledger.balances SET credits_pending = credits_pending + 1 WHERE account = 3`);
        await database.script(`UPDATE ledger.accounts SET closed = NOT closed WHERE handle = 4`);
        await database.script(
          `DELETE FROM ledger.transfers WHERE log_offset = (SELECT min(log_offset) FROM ledger.transfers)`,
        );
        await database.script(`UPDATE ledger.holds SET amount = amount + 1 WHERE number = 1`);
      });
      const found = await differences();
      const { name } = history.state.reader.accountByHandle(3) ?? { name: '' };
      expect(found.some((text) => text.startsWith(`Account "${name}" has credits_pending`))).toBe(true);
      expect(found.some((text) => text.includes('has closed'))).toBe(true);
      expect(found.some((text) => text.includes('transfers, the state has'))).toBe(true);
      expect(found.some((text) => text.startsWith('Hold 1 has amount'))).toBe(
        history.state.reader.hold(1) !== undefined,
      );
    },
    MINUTES,
  );

  test(
    `has every sum of its transfers compared, and a wrong one is named (${REPEAT})`,
    async () => {
      const damaged = async (sql: string): Promise<string[]> => {
        await withDatabase(async (database) => expect((await database.query(sql)).affected).toBe(1));
        return differences();
      };
      const [offset, column] = await withDatabase(async (database) => {
        const { rows } = await database.query(
          `SELECT log_offset FROM ledger.transfers WHERE amount_moved > 0 ORDER BY log_offset OFFSET 20 LIMIT 1`,
        );
        return [String(rows[0]?.['log_offset']), ['debits', 'credits']] as const;
      });
      const at = `WHERE log_offset = ${offset}`;
      const told = [
        expect.stringContaining(`The transfer at offset ${offset} has payer_${column[0]} `) as string,
        expect.stringContaining(`The transfer at offset ${offset} has payee_${column[1]} `) as string,
      ];
      // A wrong moved amount is reported for both accounts, and only for this row. If the transfer has an effective
      // time, the dated totals are reported too.
      const moved = await damaged(`UPDATE ledger.transfers SET amount_moved = amount_moved * 2 ${at}`);
      expect(moved.slice(0, 2)).toEqual(told);
      expect(moved.slice(2).every((text) => text.startsWith('The dated totals of'))).toBe(true);
      await withDatabase((rows) => rows.query(`UPDATE ledger.transfers SET amount_moved = amount_moved / 2 ${at}`));
      // A wrong running total is reported for this row and for the account's next row, or the state if there is none.
      const total = await damaged(`UPDATE ledger.transfers SET payer_debits = payer_debits * 2 ${at}`);
      expect(total).toHaveLength(2);
      expect(total[0]).toEqual(told[0]);
      await withDatabase((rows) => rows.query(`UPDATE ledger.transfers SET payer_debits = payer_debits / 2 ${at}`));
      expect(await differences()).toEqual([]);
      const last = `WHERE log_offset = (SELECT max(log_offset) FROM ledger.transfers WHERE payee_credits > 0)`;
      const end = await damaged(`UPDATE ledger.transfers SET payee_credits = payee_credits * 2 ${last}`);
      expect(end[0]).toMatch(/^The transfer at offset \d+ has payee_credits/);
      expect(end).toHaveLength(2);
      // A history of this length may have no transfer with an explicit effective time.
      const dated = () => withDatabase((rows) => rows.query('SELECT 1 FROM ledger.dated_totals LIMIT 1'));
      await withDatabase((rows) => rows.query(`UPDATE ledger.transfers SET payee_credits = payee_credits / 2 ${last}`));
      for (let more = 0; (await dated()).affected === 0 && more < 20; more++) {
        history.grow(20);
        await catchUp();
      }
      const key = '(account, by_effective, level, at)';
      const one = `WHERE ${key} = (SELECT ${key.slice(1, -1)} FROM ledger.dated_totals ORDER BY ${key} LIMIT 1)`;
      expect(await damaged(`UPDATE ledger.dated_totals SET debits = debits + 1 ${one}`)).toEqual([
        expect.stringMatching(/^The dated totals of account ".*" by .* are debits .*; the transfers come to/),
      ]);
      expect(await damaged(`DELETE FROM ledger.dated_totals ${one}`)).toEqual([
        expect.stringContaining('are debits missing, credits missing; the transfers come to'),
      ]);
    },
    MINUTES,
  );

  test(
    `is rebuilt with the same rows, indexes and functions, and continues (${REPEAT})`,
    async () => {
      const indexes = () =>
        withDatabase((database) =>
          database.query(`SELECT indexdef FROM pg_indexes WHERE schemaname = 'ledger' ORDER BY indexname`),
        );
      const before = await indexes();
      await withDatabase((database) => database.script('UPDATE ledger.balances SET debits_posted = 7'));
      const { index, records, offset } = await rebuildIt();
      expect({ index, records, offset }).toEqual({
        index: history.lastIndex,
        records: history.state.nextOffset,
        offset: history.state.nextOffset - 1,
      });
      expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
      expect(await indexes()).toEqual(before);
      history.grow(10);
      await catchUp();
      expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
    },
    MINUTES,
  );

  if (kind === 'postgres') {
    test(
      'is kept if a rebuild fails or if a projector is running',
      async () => {
        await expect(rebuildIt('f'.repeat(32))).rejects.toThrow(`The database holds the rows of cluster ${CLUSTER}`);
        const projecting = new RunningProjector(place, history);
        await projecting.reaches(history.lastIndex);
        await expect(rebuildIt()).rejects.toThrow('A node projects into this database: stop it first.');
        await projecting.stop();
        const whole = history.fetch.bind(history);
        history.fetch = async (from) => {
          if (from > 20) throw new Error('the log cannot be read');
          return whole(from, 1_000);
        };
        await expect(rebuildIt()).rejects.toThrow('the log cannot be read');
        history.fetch = whole;
        expect(await withDatabase((database) => expectRowsToEqualState(database, history))).toBe(history.lastIndex);
        await rebuildIt();
        expect(await differences()).toEqual([]);
      },
      MINUTES,
    );

    /** Small fetches let a rebuild make a part for every two batches or so. */
    function growForManyParts(batches: number): void {
      const whole = history.fetch.bind(history);
      history.fetch = (from) => whole(from, 1_000);
      history.grow(batches);
    }

    async function expectNoScratchSchema(): Promise<void> {
      const schemas = `SELECT nspname FROM pg_namespace WHERE nspname LIKE 'ledger%'`;
      expect((await withDatabase((database) => database.query(schemas))).rows).toEqual([{ nspname: 'ledger' }]);
    }

    test(
      'is rebuilt with a hundred parts and the default number of locks, however long the statistics take',
      async () => {
        growForManyParts(190);
        const script = jest.spyOn(PostgresDatabase.prototype, 'script');
        // Without old rows, the small parts are made in the live schema.
        await place.empty();
        try {
          await rebuildIt(CLUSTER, 8);
          const parts = `SELECT count(*) FROM pg_inherits WHERE inhparent = 'ledger.transfers'::regclass`;
          const { rows } = await withDatabase((database) => database.query(parts));
          expect(Number(rows[0]?.['count'])).toBeGreaterThan(100);
          expect(await differences()).toEqual([]);
          // This rebuild has to compare all those parts.
          await rebuildIt();
          await expectNoScratchSchema();
          const statistics = script.mock.calls.filter(([sql]) => sql.includes('ANALYZE'));
          expect(statistics.length).toBeGreaterThan(0);
          for (const [, timeoutMs] of statistics) expect(timeoutMs).toBe(FULL_SCAN_TIMEOUT_MS);
        } finally {
          script.mockRestore();
        }
        expect(await differences()).toEqual([]);
      },
      MINUTES,
    );

    test(
      'names the setting to raise if a transaction cannot lock all parts, and can still drop them',
      async () => {
        // Postgres also keeps locks in its spare memory, so the parts need about five times the configured number.
        growForManyParts(300);
        const setLocks = async (value: string) => {
          await withDatabase((database) => database.query(`ALTER SYSTEM SET max_locks_per_transaction = ${value}`));
          await place.server?.restart();
        };
        await setLocks('10');
        try {
          await expect(rebuildIt(CLUSTER, 8)).rejects.toThrow('Raise its setting max_locks_per_transaction');
          await rebuildIt();
          await expectNoScratchSchema();
        } finally {
          await setLocks('DEFAULT');
        }
        expect(await differences()).toEqual([]);
      },
      MINUTES,
    );
  }
});
