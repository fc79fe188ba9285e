/** Encodes and finds records in ways that only tests need. */
import { u128ToBytes } from '../../src/ledger/commands/amounts';
import { type HoldEffect, OUTCOME_ROW_BYTES, OutcomeFlag, type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { PACKED_ROW_BYTES, type PackedTransfer, writePackedRow } from '../../src/ledger/codecs/packed-rows';
import { iterateChunks } from '../../src/log/chunk';

export function encodePackedRows(transfers: readonly PackedTransfer[]): Buffer {
  const rows = Buffer.alloc(transfers.length * PACKED_ROW_BYTES);
  transfers.forEach((transfer, i) => writePackedRow(rows, i * PACKED_ROW_BYTES, transfer));
  return rows;
}

/** The lower 24 bits of a hold's number are stored next to the scale. */
const HOLD_UPPER = 1 << 24;

const EFFECT_FLAGS: Record<HoldEffect, number> = {
  none: 0,
  held: OutcomeFlag.HOLDS,
  posted: OutcomeFlag.POSTS,
  posted_part: OutcomeFlag.POSTS | OutcomeFlag.POSTS_PART,
  released: OutcomeFlag.RELEASES,
};

export function encodeOutcomeRow(row: OutcomeRow): Buffer {
  const bytes = Buffer.alloc(OUTCOME_ROW_BYTES);
  bytes.writeUInt8(row.result, 0);
  bytes.writeUInt8(Math.floor(row.hold / HOLD_UPPER), 1);
  bytes.writeUInt16LE(
    OutcomeFlag.ROW_IS_SET |
      (row.replayed ? OutcomeFlag.REPLAYED : 0) |
      (row.refusedBefore ? OutcomeFlag.REFUSED_BEFORE : 0) |
      (row.openedDebit ? OutcomeFlag.OPENED_DEBIT : 0) |
      (row.openedCredit ? OutcomeFlag.OPENED_CREDIT : 0) |
      EFFECT_FLAGS[row.effect],
    2,
  );
  bytes.writeUInt32LE(row.ledgerNumber, 4);
  bytes.writeBigUInt64LE(BigInt(row.debitHandle), 8);
  bytes.writeBigUInt64LE(BigInt(row.creditHandle), 16);
  bytes.writeBigInt64LE(BigInt(row.offset), 24);
  u128ToBytes(row.amount).copy(bytes, 32);
  bytes.writeBigUInt64LE(BigInt(row.timestamp), 48);
  bytes.writeUInt8(row.scale, 56);
  bytes.writeUIntLE(row.hold % HOLD_UPPER, 57, 3);
  return bytes;
}

interface FoundRecord {
  readonly type: number;
  /** The row width of the record's chunk, which is 0 unless the record is a packed row. */
  readonly width: number;
  readonly value: Buffer;
}

/**
 * @param ordinal zero-based position among all records of the payload
 * @returns undefined if the payload has fewer records
 */
export function recordAt(payload: Buffer, ordinal: number): FoundRecord | undefined {
  let before = 0;
  for (const chunk of iterateChunks(payload)) {
    if (ordinal < before + chunk.count) {
      return { type: chunk.type, width: chunk.width, value: chunk.record(ordinal - before) };
    }
    before += chunk.count;
  }
  return undefined;
}
