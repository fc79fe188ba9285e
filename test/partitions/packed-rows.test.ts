import { PACKED_ROW_BYTES, packedCommand, readPackedRow } from '../../src/ledger/codecs/packed-rows';
import { ResultCode, resultInfo } from '../../src/ledger/commands/result-codes';
import { OUTCOME_ROW_BYTES, type OutcomeRow } from '../../src/ledger/records/outcome-row';
import {
  asRow,
  copyRowsForPartition,
  homeOfRow,
  placeOutcomes,
  rowId,
  splitRows,
  transferAt,
  writeOutcome,
} from '../../src/partitions/packed-rows';
import { globalHandle } from '../../src/placement/account-placement';
import { decodeRows, packed, uuidBytes } from '../ledger/ledger-under-test';
import { encodeOutcomeRow, encodePackedRows } from '../support/record-bytes';

/** The partitions of the payer and the payee of each row. There are three partitions, so 3 and 7 do not exist. */
const ROUTES = ['11', '00', '12', '22', '11', '20', '31', '13', '33', '27'];
const TRANSFERS = ROUTES.map(([from, to], i) =>
  packed(20 + i, globalHandle(Number(from), 100 + i), globalHandle(Number(to), 200 + i), 2n ** 100n + BigInt(i), {
    userData: 2n ** 63n + BigInt(i),
    code: 300 + i,
    flags: i % 2 === 0 ? 9 : 0,
  }),
);
const EMPTY = decodeRows(Buffer.alloc(OUTCOME_ROW_BYTES))[0]!;

let rows: Buffer;

beforeEach(() => {
  rows = encodePackedRows(TRANSFERS);
});

function outcome(n: number, fields: Partial<OutcomeRow> = {}): OutcomeRow {
  const amount = 2n ** 100n + BigInt(n);
  const numbers = { ledgerNumber: 2, scale: 3, debitHandle: 10 + n, creditHandle: 20 + n, offset: 2 ** 40 + n };
  return { ...EMPTY, ...numbers, amount, amountMoved: amount, timestamp: 2 ** 50 + n, ...fields };
}

test("a row goes to its accounts' partition, and one with a missing partition to the payer's or the first", () => {
  expect(splitRows(rows, 3)).toEqual({
    localRows: [
      [1, 6, 8],
      [0, 4, 7],
      [3, 9],
    ],
    crossPartitionRows: [2, 5],
  });
});

test.each([
  [0, [1, 6, 8]],
  [1, [0, 4, 7]],
  [2, [9, 3]],
])('partition %i gets copies of the rows %j in which only its own handles are local', (partition, indexes) => {
  const copy = copyRowsForPartition(rows, indexes, partition);
  expect(copy.length).toBe(indexes.length * PACKED_ROW_BYTES);
  indexes.forEach((index, i) => {
    const { debitHandle, creditHandle, ...rest } = readPackedRow(copy, i * PACKED_ROW_BYTES);
    expect(TRANSFERS[index]).toMatchObject(rest);
    const own = [...ROUTES[index]!].map((side, at) => (Number(side) === partition ? 100 * (at + 1) + index : 'none'));
    expect([debitHandle, creditHandle].map((handle) => (handle < 2 ** 32 ? handle : 'none'))).toEqual(own);
  });
  expect(rows).toEqual(encodePackedRows(TRANSFERS));
});

test('outcomes return to the positions of their rows with global handles, and a missing account stays 0', () => {
  const local = [outcome(0), outcome(1, { debitHandle: 0 }), outcome(2, { creditHandle: 0 })];
  const batch = Buffer.alloc(5 * OUTCOME_ROW_BYTES);
  placeOutcomes({ partition: 2, rowIndexes: [1, 3, 4] }, Buffer.concat(local.map(encodeOutcomeRow)), batch);
  const [first, second, third] = local.map((row) => ({
    ...row,
    debitHandle: globalHandle(2, row.debitHandle),
    creditHandle: globalHandle(2, row.creditHandle),
  }));
  expect(decodeRows(batch)).toEqual([EMPTY, first, EMPTY, second, third]);
});

test('every row has its own id, home and command', () => {
  TRANSFERS.forEach((transfer, i) => {
    expect([rowId(rows, i), homeOfRow(rows, i, 3)]).toEqual([{ kind: 'uuid', bytes: uuidBytes(20 + i) }, (20 + i) % 3]);
    expect(transferAt(rows, i)).toEqual(packedCommand(encodePackedRows([transfer])));
  });
});

test('an outcome or a refusal is written to its own row', () => {
  const retry = outcome(1, {
    amountMoved: 0n,
    result: ResultCode.INSUFFICIENT_FUNDS,
    replayed: true,
    debitHandle: globalHandle(3, 4),
  });
  const written = [outcome(0), retry].map((row) => encodeOutcomeRow(row));
  const refusal = encodeOutcomeRow({ ...EMPTY, result: ResultCode.PARTITION_UNAVAILABLE, offset: -1 });
  const batch = Buffer.alloc(4 * OUTCOME_ROW_BYTES);
  writeOutcome(batch, 3, resultInfo(ResultCode.PARTITION_UNAVAILABLE));
  writeOutcome(batch, 2, retry);
  writeOutcome(batch, 1, outcome(0));
  expect(batch).toEqual(Buffer.concat([Buffer.alloc(OUTCOME_ROW_BYTES), ...written, refusal]));
  expect([asRow(retry), asRow(resultInfo(ResultCode.PARTITION_UNAVAILABLE))]).toEqual([retry, ...decodeRows(refusal)]);
});
