/** Random transactions with equal entries are copied in each way that an export does, and must come out as they were. */
import { type PlacedEntry, withoutCopies } from '../../../../src/books/import-files/entries/entry-pairs';
import { ZERO } from '../../../../src/books/import-files/statement/exact';
import { SeededRandom } from '../../../support/seeded-random';
import { testSeed } from '../../../support/test-seed';
import { testSize } from '../../../support/test-size';
import { BookDrawer } from './book-changes';

const SEED = testSeed('IMPORT_SEED');
const ACCOUNTS = ['a', 'b', 'c', 'd'].map((name) => ({ name, code: name }));

type Entries = readonly PlacedEntry[];

/** The rows of a file have different cells, such as a memo, unless they are copies. */
const COPIES: Record<string, (entries: Entries, times: number) => Entries> = {
  'joined exports': (entries, times) =>
    Array.from({ length: times }, (_, run) => entries.map((entry) => ({ ...entry, run }))).flat(),
  'a repeated transaction': (entries, times) => Array<Entries>(times).fill(entries).flat(),
  'repeated rows': (entries, times) => entries.flatMap((entry) => Array<PlacedEntry>(times).fill(entry)),
};

const IDS: Record<string, (i: number) => string | undefined> = {
  'ids of entries': (i) => `entry ${i}`,
  'the id of the transaction': () => 'order',
  'no ids': () => undefined,
};

const shown = (entries: Entries): string[] =>
  entries.map(({ account, ledger, amount }) => `${account} ${ledger} ${amount.toFixed()}`).sort();

function drawEntries(random: SeededRandom, idOf: (i: number) => string | undefined): Entries {
  const drawer = new BookDrawer(random, ['2024-01-01'], ACCOUNTS.slice(0, 2), ACCOUNTS.slice(2));
  const { entries } = random.chance(0.5) ? drawer.sale() : drawer.withEqualEntries(drawer.sale());
  // An exchange has the same amounts in two ledgers.
  return (random.chance(0.3) ? ['USD', 'EUR'] : ['USD'])
    .flatMap((ledger) =>
      entries.map(({ account, cents }) => ({ account: account.code, ledger, amount: ZERO.plus(cents) })),
    )
    .map((entry, i) => ({ ...entry, line: i, id: idOf(i), run: 0, checksum: i }));
}

describe.each(Object.keys(IDS))(`with %s (IMPORT_SEED=${SEED})`, (ids) => {
  test.each(Object.keys(COPIES))('the copies of %s are removed, and equal entries stay', (way) => {
    const random = new SeededRandom(SEED);
    for (let i = 0; i < testSize(100, 5_000); i++) {
      const entries = drawEntries(random, IDS[ids]!);
      const copied = COPIES[way]!(entries, 2 + random.below(3));
      expect(shown(withoutCopies(entries, undefined))).toEqual(shown(entries));
      expect(shown(withoutCopies(copied, 'skip'))).toEqual(shown(entries));
      const hasIds = ids === 'ids of entries';
      expect(shown(withoutCopies(copied, 'take'))).toEqual(shown(hasIds ? entries : copied));
      if (hasIds) expect(shown(withoutCopies(copied, undefined))).toEqual(shown(entries));
      else expect(() => withoutCopies(copied, undefined)).toThrow('appears again');
    }
  });
});
