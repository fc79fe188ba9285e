import { LocalRowMaker, PlacedRowMaker, RowMaker } from '../../src/bench/load/row-maker';
import { readPackedRow } from '../../src/ledger/codecs/packed-rows';
import { partitionOfHandle } from '../../src/placement/account-placement';

const PREFIX = Buffer.from('0102030405060708', 'hex');
const HANDLES = [7n, 8n, (3n << 32n) + 9n];

describe('rows of the load generator', () => {
  test('have one id each, two accounts and the smallest amount', () => {
    const first = 2 ** 32 - 1;
    const rows = new RowMaker(PREFIX, HANDLES, () => 0x0123456789ab).rows(first, 100);
    const read = Array.from({ length: 100 }, (_, i) => readPackedRow(rows, i * 64));
    expect(read[0]!.id.toString('hex')).toBe('0123456789ab7201' + '88070605' + 'ffffffff');
    expect(read[1]!.id.toString('hex')).toBe('0123456789ab7201' + '88070606' + '00000000');
    for (const { debitHandle, creditHandle, amount, userData, code, flags } of read) {
      expect(HANDLES).toContain(BigInt(debitHandle));
      expect(HANDLES).toContain(BigInt(creditHandle));
      expect(debitHandle).not.toBe(creditHandle);
      expect({ amount, userData, code, flags }).toEqual({ amount: 1n, userData: 0n, code: 0, flags: 0 });
    }
    expect(new Set(read.map(({ debitHandle }) => debitHandle)).size).toBe(HANDLES.length);
  });

  test('have ids that all differ, if they are random', () => {
    const rows = new RowMaker(PREFIX, HANDLES).rows(0, 8190, { ids: 'random' });
    const ids = Array.from({ length: 8190 }, (_, i) => readPackedRow(rows, i * 64).id.toString('hex'));
    expect(new Set(ids).size).toBe(8190);
    expect(new Set(ids.map((id) => id.slice(0, 4))).size).toBeGreaterThan(7000);
    for (const id of ids) expect(id).toMatch(/^.{12}4.{3}[89ab]/);
  });

  test('are paid by one account if it is hot', () => {
    const rows = new RowMaker(PREFIX, HANDLES).rows(0, 10, { hot: true });
    for (let i = 0; i < 10; i++) expect(readPackedRow(rows, i * 64).debitHandle).toBe(7);
  });
});

test.each(['timed', 'random'] as const)('local batches have the accounts and %s ids of one partition', (ids) => {
  const maker = new LocalRowMaker(PREFIX, [...HANDLES, (3n << 32n) + 10n, (2n << 32n) + 1n]);
  const batches = [0, 1_000, 2_000].map((first) => {
    const rows = maker.rows(first, 1_000, { ids });
    return Array.from({ length: 1_000 }, (_, i) => readPackedRow(rows, i * 64));
  });
  const partitions = batches.map(
    (rows) =>
      new Set(rows.flatMap((row) => [row.id[15], ...[row.debitHandle, row.creditHandle].map(partitionOfHandle)])),
  );
  expect(partitions).toEqual([new Set([0]), new Set([3]), new Set([0])]);
  expect(new Set(batches.flat().map(({ id }) => id.toString('hex'))).size).toBe(3_000);
  expect(() => new LocalRowMaker(PREFIX, HANDLES.slice(1))).toThrow('use more accounts');
});

test("rows between partitions have distinct ids that belong to their payers' partitions", () => {
  const rows = new PlacedRowMaker(PREFIX, HANDLES).rows(0, 1_000);
  const read = Array.from({ length: 1_000 }, (_, i) => readPackedRow(rows, i * 64));
  expect(read.map(({ id }) => id[15])).toEqual(read.map(({ debitHandle }) => partitionOfHandle(debitHandle)));
  expect(new Set(read.map(({ id }) => id[15]))).toEqual(new Set([0, 3]));
  expect(new Set(read.map(({ id }) => id.toString('hex'))).size).toBe(1_000);
});

test('rows written to reused memory equal those written to new memory', () => {
  const maker = new RowMaker(PREFIX, HANDLES, () => 0x0123456789ab);
  const used = maker.rows(0, 100, { ids: 'random' });
  expect(maker.rows(100, 100, { hot: true }, used)).toBe(used);
  expect(used).toEqual(maker.rows(100, 100, { hot: true }));
});
