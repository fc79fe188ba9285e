import { TRANSFER_WORDS } from '../../../src/ledger/tables/transfer-row';
import { packFoundRows, unpackFoundRows } from '../../../src/group/dry-run/found-rows';

const words = (first: number): Uint32Array => Uint32Array.from({ length: TRANSFER_WORDS }, (_, i) => first + i);

test('rows round-trip without carrying other bytes of their blocks', () => {
  const block = Uint8Array.from({ length: 4096 }, (_, i) => i);
  const found = [
    { row: 70, words: words(100), extras: block.subarray(5, 9) },
    { row: 3, words: words(200), extras: undefined },
    { row: 4_000_000_000, words: words(300), extras: block.subarray(9, 10) },
  ];
  const packed = packFoundRows(found);
  const memory = [packed.rows, packed.words, packed.lengths, packed.extras].map(({ buffer }) => buffer);
  expect(memory.map(({ byteLength }) => byteLength)).toEqual([24, 12 * TRANSFER_WORDS, 12, 5]);
  expect(unpackFoundRows(structuredClone(packed))).toEqual(
    found.map((row) => ({ ...row, extras: row.extras && Uint8Array.from(row.extras) })),
  );
});

test('an empty list round-trips', () => expect(unpackFoundRows(packFoundRows([]))).toEqual([]));
