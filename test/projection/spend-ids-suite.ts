import { ProjectionSession } from '../../src/projection/session';
import { spendIds } from '../../src/projection/rows/write-change-set';
import { TransferPart } from '../../src/projection/rows/transfer-parts';
import { makeWarmTestDatabase, type TestDatabase, KINDS } from './databases';
import { CLUSTER } from './running-projector';

const MINUTES = 600_000;
const IDENTITY = { clusterId: CLUSTER, group: 0, projector: 'ids' };
/** On a server, enough rows that a quadratic query would take hours. The embedded database only checks correctness. */
const ROWS = { postgres: 200_000, embedded: 4_000 } as const;

describe.each(KINDS)('refusals that spend their id (%s)', (kind) => {
  let place: TestDatabase;

  beforeAll(async () => {
    place = await makeWarmTestDatabase(kind);
  }, MINUTES);
  afterAll(() => place.remove(), MINUTES);

  test(
    'spend it only if no earlier row has, even in a part that has not been read yet',
    async () => {
      const rows = ROWS[kind];
      const { signal } = new AbortController();
      const session = await ProjectionSession.open(await place.open(), IDENTITY, signal, () => undefined);
      await session?.close();
      const database = await place.open();
      const part = new TransferPart(0, 2 ** 21);
      // Every odd row is a refusal that may spend its id. Half of these reuse the id that the previous row has spent.
      // The other half form pairs, four rows apart, that share an id.
      const id = `CASE n % 8 WHEN 1 THEN 'b' || n WHEN 5 THEN 'b' || (n - 4) ELSE 'a' || (n - n % 2) END`;
      const offsets = Array.from({ length: rows / 2 }, (_, i) => 2 * i + 1);
      await database.transaction(async (transaction) => {
        await part.create(transaction, database.persistence);
        await part.attach(transaction, part.end);
        await transaction.script(
          `INSERT INTO ledger.transfers (partition, log_offset, time, id, code, spends_id, amount_moved, user_data)
           SELECT 0, n, now(), ${id}, 0, n % 2 = 0, 0, 0 FROM generate_series(0, ${rows - 1}) n`,
        );
        await part.createIndexes(transaction);
        await spendIds(transaction, offsets, 0);
      });
      const { rows: found } = await database.query(
        `SELECT count(*)::text AS spent, count(*) FILTER (WHERE log_offset % 8 = 1)::text AS first
           FROM ledger.transfers WHERE spends_id AND log_offset % 2 = 1`,
      );
      expect(found).toEqual([{ spent: String(rows / 8), first: String(rows / 8) }]);
      const { rows: ways } = await database.query('SHOW enable_seqscan');
      expect(ways).toEqual([{ enable_seqscan: 'on' }]);
      await database.close();
    },
    MINUTES,
  );
});
