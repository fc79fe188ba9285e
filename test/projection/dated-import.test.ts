/** How the dated totals of an import are written, and how many rows their verification reads. */
import { COMPARISON_SETUP_SQL } from '../../src/projection/compare/text';
import { type Database, type Transaction, type Write } from '../../src/projection/database';
import { NamedSchema } from '../../src/projection/schema/named-schema';
import { compared } from './compared';
import { KINDS, makeWarmTestDatabase, type TestDatabase } from './databases';
import { Payments } from './payments';
import { countRowsRead } from './rows-read';
import { RunningProjector } from './running-projector';

const HOUR = 3_600_000_000;
const DAY = 24 * HOUR;
const MIDNIGHT = Date.UTC(2023, 5, 1) * 1_000;

/** Notes the level of each upserted total by effective time of the first payee. */
class NotingDatabase extends NamedSchema {
  constructor(
    inner: Database,
    private readonly levels: number[],
  ) {
    super(inner, 'ledger');
  }

  override transaction<T>(work: (transaction: Transaction) => Promise<T>): Promise<T> {
    return super.transaction((inner) =>
      work({
        ...inner,
        write: (writes) => {
          for (const write of writes) this.note(write);
          return inner.write(writes);
        },
      }),
    );
  }

  private note(write: Write): void {
    if (!('sql' in write) || !write.sql.startsWith('INSERT INTO ledger.dated_totals')) return;
    const [accounts = [], bases = [], all = []] = write.parameters.map((array) => array.slice(1, -1).split(','));
    this.levels.push(...all.filter((_, i) => accounts[i] === '2' && bases[i] === 'true').map(Number));
  }
}

/** Each step has the times of a batch, and the levels of the payee's totals that may exist by then. */
const SESSIONS: readonly (readonly [times: number[], upserted: number[]])[][] = [
  [
    [[MIDNIGHT + 5, MIDNIGHT + 2, MIDNIGHT + 5], []],
    [[MIDNIGHT + 5], [0, 1, 2]],
    [[MIDNIGHT + 2], [0, 1, 2]],
    [[MIDNIGHT + 6], [1, 2]],
    [[MIDNIGHT + 1], [1, 2]],
    [[MIDNIGHT + HOUR], [2]],
    [[MIDNIGHT - 1, MIDNIGHT + 2 * DAY - 1], []],
    [[2 ** 53], []],
  ],
  [
    [[MIDNIGHT + 2 * DAY - 1], [0, 1, 2]],
    [[MIDNIGHT + 2 * DAY], []],
    [[MIDNIGHT - 1], [0, 1, 2]],
  ],
];

test.each(KINDS)(
  '%s: only the totals that may exist are upserted, also after a restart',
  async (kind) => {
    const [place, books] = [await makeWarmTestDatabase(kind), new Payments(['alice'])];
    const levels: number[] = [];
    try {
      for (const steps of SESSIONS) {
        const projector = new RunningProjector(
          { open: async () => new NotingDatabase(await place.open(), levels) },
          books,
        );
        try {
          for (const [times, upserted] of steps) {
            books.appendCommands(...times.map((time) => books.payment('alice', { effectiveTime: time })));
            await projector.reaches(books.lastIndex);
            expect([times, levels.splice(0)]).toEqual([times, upserted]);
          }
        } finally {
          await projector.stop();
        }
      }
      expect((await verify(place, books)).differences).toEqual([]);
    } finally {
      await place.remove();
    }
  },
  120_000,
);

test('without statistics, verification reads each transfer a few times, however many accounts there are', async () => {
  const names = Array.from({ length: 1_500 }, (_, i) => `customers:${i}`);
  const [place, books] = [await makeWarmTestDatabase('embedded'), new Payments(names)];
  books.appendCommands(...names.map((name, i) => books.payment(name, { effectiveTime: MIDNIGHT + i * HOUR })));
  try {
    const projector = new RunningProjector(place, books);
    await projector.reaches(books.lastIndex).finally(() => projector.stop());
    const { differences, rowsRead } = await verify(place, books);
    expect(differences).toEqual([]);
    expect(rowsRead).toBeGreaterThan(names.length);
    expect(rowsRead).toBeLessThan(100 * names.length);
  } finally {
    await place.remove();
  }
}, 120_000);

async function verify(
  place: TestDatabase,
  books: Payments,
): Promise<{ differences: readonly string[]; rowsRead: number }> {
  const database = await place.open();
  try {
    return await database.transaction(async (queries) => {
      await queries.script(COMPARISON_SETUP_SQL);
      const { result, rowsRead } = await countRowsRead(queries, () => compared(queries, books));
      return { differences: result, rowsRead };
    });
  } finally {
    await database.close();
  }
}
