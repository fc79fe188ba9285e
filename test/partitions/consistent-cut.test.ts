import { withSeenOffsets } from '../../src/ledger/codecs/seen-offsets';
import { BatchKind } from '../../src/log/batch';
import { encodeRows, encodeValues, LEDGER_ROW_BYTES, RecordType } from '../../src/log/chunk';
import { consistentCut, dependentEntry } from '../../src/partitions/consistent-cut';
import { BatchChain } from '../support/batch-chain';

/** By partition, the number of records that an entry needs. Each entry has one record. */
type Needs = Record<number, number>;

const seenOf = (needs: Needs) =>
  Object.entries(needs).map(([partition, nextOffset]) => ({ partition: Number(partition), nextOffset }));

test.each<[string, Needs[][], number[]]>([
  ['keeps a record that needs exactly what another log has', [[{}], [{ 0: 1 }]], [1, 1]],
  ['ends before a record that needs one more', [[{}], [{}, { 0: 2 }, {}]], [1, 1]],
  ['ends before the first of two such records', [[{}], [{ 0: 2 }, { 0: 3 }]], [1, 0]],
  ['checks every dependency of a record', [[{}], [], [{ 0: 1, 1: 1 }]], [1, 0, 0]],
  ['follows a chain of dependencies', [[{ 1: 1 }], [{ 2: 1 }], [{ 3: 1 }], []], [0, 0, 0, 0]],
  ['shortens a log twice', [[{}, { 1: 1 }, { 2: 1 }], [{ 2: 1 }], []], [1, 0, 0]],
  ['drops a record that needs an absent partition', [[{ 1: 1 }]], [0]],
])('the cut %s', (_, logs, lengths) => {
  const endOf = (length: number) => ({ lastIndex: length, nextOffset: length });
  const cut = consistentCut(
    logs.map((entries) => ({
      ...endOf(entries.length),
      dependents: entries.map((needs, at) => ({ index: at + 1, baseOffset: at, seen: seenOf(needs) })),
    })),
  );
  expect(cut).toEqual(lengths.map(endOf));
});

test('an entry has the dependencies of all its chunks of commands, and other bytes declare none', () => {
  const chunk = (type: number, needs: Needs) => encodeValues(type, [withSeenOffsets(Buffer.alloc(0), seenOf(needs))]);
  const entryOf = (chunks: Buffer[], kind: number = BatchKind.Records) =>
    dependentEntry(new BatchChain().next({ kind, payload: Buffer.concat(chunks) }));
  const commands = [chunk(RecordType.Ledger, { 1: 5 }), chunk(RecordType.Ledger, { 2: 7 })];
  expect(entryOf(commands)).toEqual({ index: 1, baseOffset: 0, seen: seenOf({ 1: 5, 2: 7 }) });
  // This field has eight bytes, so the row is also a valid message.
  const row = Buffer.alloc(LEDGER_ROW_BYTES, withSeenOffsets(Buffer.alloc(0), seenOf({ 1: 200 })));
  expect(entryOf([encodeRows(row)])).toBeUndefined();
  expect(entryOf(commands, BatchKind.System)).toBeUndefined();
  expect(entryOf([chunk(RecordType.Produced, { 1: 5 })])).toBeUndefined();
});
