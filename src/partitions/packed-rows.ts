/**
 * Splits packed rows across the partitions of a ledger. Each partition gets its own rows, with partition-local handles.
 */
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, OutcomeFlag, type OutcomeRow } from '../ledger/records/outcome-row';
import { resultCodeByName, type ResultInfo } from '../ledger/commands/result-codes';
import { u128ToBytes } from '../ledger/commands/amounts';
import { type TransferCommand } from '../ledger/commands/commands';
import { PACKED_ROW_BYTES, packedCommand } from '../ledger/codecs/packed-rows';
import { joinWords } from '../ledger/codecs/words';
import { HOME_PARTITION_BYTE_AT } from '../ledger/commands/id-placement';
import { invariant } from '../ledger/invariant';
import { type TransferId } from '../ledger/commands/identifiers';

/**
 * Byte offsets of the accounts' partitions in a packed row. The partition is the upper half of a handle; see
 * account-placement.ts.
 */
const DEBIT_PARTITION_AT = 20;
const CREDIT_PARTITION_AT = 28;
const ID_BYTES = 16;
/** Byte offsets of the debit and credit handles in an outcome row. */
const OUTCOME_HANDLE_OFFSETS = [8, 16] as const;

export interface RowsPart {
  readonly partition: number;
  /** The index of each row in the original batch. */
  readonly rowIndexes: readonly number[];
}

interface SplitRows {
  /** For each partition, the indexes of the rows that have both accounts in that partition. */
  readonly localRows: readonly (readonly number[])[];
  /** Indexes of the rows whose accounts are in two different partitions. */
  readonly crossPartitionRows: readonly number[];
}

/**
 * Groups packed rows by the partition of their accounts.
 * @param count number of partitions
 */
export function splitRows(rows: Buffer, count: number): SplitRows {
  const rowIndexes = Array.from({ length: count }, (): number[] => []);
  const crossPartitionRows: number[] = [];
  for (let at = 0, rowIndex = 0; at < rows.length; at += PACKED_ROW_BYTES, rowIndex++) {
    const [debit, credit] = [rows.readUInt32LE(at + DEBIT_PARTITION_AT), rows.readUInt32LE(at + CREDIT_PARTITION_AT)];
    if (debit !== credit && debit < count && credit < count) crossPartitionRows.push(rowIndex);
    // If a handle names a partition that doesn't exist, any partition can report the unknown account.
    else rowIndexes[debit < count ? debit : 0]?.push(rowIndex);
  }
  return { localRows: rowIndexes, crossPartitionRows };
}

/**
 * Returns the rows that are held back, and those that share an account with an earlier row of the result, in order.
 * @param rowIndexes the candidates, in order
 */
export function withFollowers(rows: Buffer, rowIndexes: Iterable<number>, heldBack: ReadonlySet<number>): Set<number> {
  const [found, accounts] = [new Set<number>(), new Set<number>()];
  for (const rowIndex of rowIndexes) {
    const [debit, credit] = accountsOfRow(rows, rowIndex);
    if (!heldBack.has(rowIndex) && !accounts.has(debit) && !accounts.has(credit)) continue;
    found.add(rowIndex);
    accounts.add(debit).add(credit);
  }
  return found;
}

/** Whether a row of the first list has an account in common with a row of the second. */
export function shareAccount(rows: Buffer, first: readonly number[], second: readonly number[]): boolean {
  const accounts = new Set(first.flatMap((rowIndex) => accountsOfRow(rows, rowIndex)));
  return second.some((rowIndex) => accountsOfRow(rows, rowIndex).some((handle) => accounts.has(handle)));
}

export function accountsOfRow(rows: Buffer, rowIndex: number): [number, number] {
  const handleAt = (partitionAt: number): number => {
    const at = rowIndex * PACKED_ROW_BYTES + partitionAt;
    return joinWords(rows.readUInt32LE(at - 4), rows.readUInt32LE(at));
  };
  return [handleAt(DEBIT_PARTITION_AT), handleAt(CREDIT_PARTITION_AT)];
}

/** Copies some rows, and makes their handles local to the partition. */
export function copyRowsForPartition(rows: Buffer, rowIndexes: readonly number[], partition: number): Buffer {
  const selectedRows = Buffer.allocUnsafe(rowIndexes.length * PACKED_ROW_BYTES);
  const [source, target] = [viewOf(rows), viewOf(selectedRows)];
  // A handle from another partition gets a nonzero upper half, so that it matches no account here.
  const makeLocal = (at: number): void =>
    target.setUint32(at, target.getUint32(at, true) === partition ? 0 : partition, true);
  rowIndexes.forEach((rowIndex, i) => {
    const at = i * PACKED_ROW_BYTES;
    copyRow(source, rowIndex * PACKED_ROW_BYTES, target, at, PACKED_ROW_BYTES);
    if (partition === 0) return;
    makeLocal(at + DEBIT_PARTITION_AT);
    makeLocal(at + CREDIT_PARTITION_AT);
  });
  return selectedRows;
}

/**
 * Copies the outcomes from one partition to their positions among the outcomes of the whole batch, and converts the
 * handles to global ones.
 */
export function placeOutcomes({ partition, rowIndexes }: RowsPart, outcomes: Buffer, batch: Buffer): void {
  const [source, target] = [viewOf(outcomes), viewOf(batch)];
  rowIndexes.forEach((rowIndex, i) => {
    const at = rowIndex * OUTCOME_ROW_BYTES;
    copyRow(source, i * OUTCOME_ROW_BYTES, target, at, OUTCOME_ROW_BYTES);
    for (const handleAt of OUTCOME_HANDLE_OFFSETS) {
      if (target.getUint32(at + handleAt, true) !== 0) target.setUint32(at + handleAt + 4, partition, true);
    }
  });
}

function viewOf(bytes: Buffer): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** For so few bytes, a loop is faster than a call of `Buffer.copy`. */
function copyRow(source: DataView, from: number, target: DataView, to: number, bytes: number): void {
  for (let i = 0; i < bytes; i += 4) target.setInt32(to + i, source.getInt32(from + i, true), true);
}

/** Like `homeOfId`, for the id of a row. */
export function homeOfRow(rows: Buffer, rowIndex: number, partitions: number): number {
  return (rows[rowIndex * PACKED_ROW_BYTES + HOME_PARTITION_BYTE_AT] as number) % partitions;
}

export function rowId(rows: Buffer, rowIndex: number): TransferId {
  return { kind: 'uuid', bytes: rows.subarray(rowIndex * PACKED_ROW_BYTES, rowIndex * PACKED_ROW_BYTES + ID_BYTES) };
}

export function transferAt(rows: Buffer, rowIndex: number): TransferCommand {
  // The row is copied, because the command's id would otherwise keep the whole batch in memory.
  return packedCommand(Buffer.from(rows.subarray(rowIndex * PACKED_ROW_BYTES, (rowIndex + 1) * PACKED_ROW_BYTES)));
}

/**
 * Encodes the outcome fields that callers of the packed API read.
 * @param row an outcome, or a refusal that never reached a log
 */
export function writeOutcome(batch: Buffer, rowIndex: number, row: OutcomeRow | ResultInfo): void {
  const at = rowIndex * OUTCOME_ROW_BYTES;
  if (!('result' in row)) {
    const result = resultCodeByName(row.name);
    invariant(
      result !== undefined,
      'A packed row is always well-formed, so its refusal must have a numeric result code.',
    );
    batch.writeUInt8(result, at);
    batch.writeUInt16LE(OutcomeFlag.ROW_IS_SET, at + 2);
    batch.writeBigInt64LE(-1n, at + 24);
    return;
  }
  batch.writeUInt8(row.result, at);
  batch.writeUInt16LE(OutcomeFlag.ROW_IS_SET | (row.replayed ? OutcomeFlag.REPLAYED : 0), at + 2);
  batch.writeUInt32LE(row.ledgerNumber, at + 4);
  batch.writeBigUInt64LE(BigInt(row.debitHandle), at + OUTCOME_HANDLE_OFFSETS[0]);
  batch.writeBigUInt64LE(BigInt(row.creditHandle), at + OUTCOME_HANDLE_OFFSETS[1]);
  batch.writeBigInt64LE(BigInt(row.offset), at + 24);
  u128ToBytes(row.amount).copy(batch, at + 32);
  batch.writeBigUInt64LE(BigInt(row.timestamp), at + 48);
  batch.writeUInt8(row.scale, at + 56);
}

/** Returns an outcome as a row. A refusal that never reached a log has no row, so a row is built for that refusal. */
export function asRow(outcome: OutcomeRow | ResultInfo): OutcomeRow {
  if ('result' in outcome) return outcome;
  const row = Buffer.alloc(OUTCOME_ROW_BYTES);
  writeOutcome(row, 0, outcome);
  return decodeOutcomeRow(row);
}
