import { packTransfers, partitionOfKey, uuidForPartition } from '../../src/client';
import { newTransferId } from '../../src/client/ids/transfer-ids';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { globalHandle } from '../../src/placement/account-placement';
import { homeOfId } from '../../src/ledger/commands/id-placement';

const homeOf = (id: string, count: number): number => homeOfId(normaliseId(id)!, { partitions: count, hasKeys: false });

test.each([2, 3, 64])("a generated id belongs to the payer's partition among %i", (count) => {
  const placement = { partitions: count, hasKeys: false };
  const keyed = newTransferId({ debitAccount: '{Bob}:cash' }, { partitions: count, hasKeys: true });
  expect(homeOf(keyed, count)).toBe(partitionOfKey('Bob', count));
  for (const name of ['Alice', 'Bob', 'José']) {
    const id = newTransferId({ debitAccount: ` ${name.normalize('NFD')} ` }, placement);
    expect(homeOf(id, count)).toBe(partitionOfKey(name, count));
  }
  const debitHandle = globalHandle(count - 1, 7);
  expect(homeOf(newTransferId({ debitHandle }, placement), count)).toBe(count - 1);
  const row = packTransfers([{ debitHandle, creditHandle: 1, amountMinor: 1n }]);
  expect(homeOf(row.toString('hex', 0, 16), count)).toBe(count - 1);
});

test('uuidForPartition returns distinct UUIDs of version 7, and refuses a number that is no partition', () => {
  const ids = Array.from({ length: 100 }, () => uuidForPartition(3));
  expect(new Set(ids).size).toBe(100);
  expect(ids[0]).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{10}03$/);
  for (const partition of [-1, 0.5, 256]) expect(() => uuidForPartition(partition)).toThrow(RangeError);
});
