import { type PagedRows } from '../../src/ledger/containers/paged-rows';
import { StateSlices } from '../../src/ledger/snapshot/state-hash';
import { Tables } from '../../src/ledger/tables/tables';

const SLICE_BYTES = 4096;
const ACCOUNTS = 500;

function filled(seed: number): Tables {
  const tables = new Tables(seed);
  for (let i = 0; i < ACCOUNTS; i++) {
    const name = tables.arena.store(Buffer.from(`account-${i}`));
    const rest = { userDataLow: i, userDataHigh: 0, openedAt: i, offset: i, metadata: 0, importedAt: 0 };
    tables.accounts.open({ ledger: 1, limits: 0, name, ...rest });
  }
  return tables;
}

const digests = (tables: Tables, count: number): string[] => {
  const slices = new StateSlices(tables, SLICE_BYTES);
  return Array.from({ length: count }, (_, i) => slices.digest(i).toString('hex'));
};

/** Returns the number of slices needed to cover the whole state. */
function slicesOf(tables: Tables): number {
  const { accounts, limits, holds, reversals } = tables;
  const all: readonly PagedRows[] = [accounts.hot, accounts.cold, limits.rows, holds.rows, reversals.rows];
  return Math.ceil(all.reduce((sum, table) => sum + table.rows * table.wordsPerRow * 4, 0) / SLICE_BYTES);
}

describe('hashes of slices of the state', () => {
  test('are equal for equal states, regardless of memory layout', () => {
    expect(digests(filled(1), 20)).toEqual(digests(filled(77), 20));
  });

  test('cover different rows each time, and wrap around', () => {
    const tables = filled(1);
    const count = slicesOf(tables);
    expect(count).toBeGreaterThan(10);
    const all = digests(tables, count * 2);
    expect(new Set(all.slice(0, count)).size).toBe(count);
    expect(all.slice(count)).toEqual(all.slice(0, count));
  });

  test('detect any single wrong bit in any row', () => {
    const tables = filled(1);
    const count = slicesOf(tables);
    const right = digests(tables, count);
    const covered: readonly PagedRows[] = [tables.accounts.hot, tables.accounts.cold];
    for (const table of covered) {
      for (let row = 0; row < table.rows; row += 7) {
        const page = table.writablePageOf(row);
        const at = table.startOf(row) + (row % table.wordsPerRow);
        const before = page[at] as number;
        page[at] = (before ^ (1 << (row % 32))) >>> 0;
        const changed = digests(tables, count).filter((digest, i) => digest !== right[i]);
        expect(changed).toHaveLength(1);
        page[at] = before;
      }
    }
    expect(digests(tables, count)).toEqual(right);
  });

  test('also detect a wrong number outside the tables', () => {
    const tables = filled(1);
    const [before] = digests(tables, 1);
    tables.replayed += 1;
    expect(digests(tables, 1)).not.toEqual([before]);
  });
});
