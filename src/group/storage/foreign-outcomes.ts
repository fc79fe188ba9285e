/**
 * The checksum of an outcome covers its offset, but not its log, so the outcomes of another partition or cluster pass it
 * at the same position. Their times give them away: the first answer to a request has the time of its batch, to the
 * microsecond. Retries and the records of cross-partition requests have other times, and prove nothing.
 */
import { CommandRange, LogRecordField } from '../../ledger/codecs/command-codec';
import { lowWord, wordsOf } from '../../ledger/codecs/words';
import { BESIDE_HOLD_MASK, OUTCOME_ROW_BYTES, OUTCOME_ROW_WORDS, OutcomeFlag } from '../../ledger/records/outcome-row';
import { BatchKind, payloadOf, readHeader } from '../../log/batch';
import { chunksIfValid, RecordType } from '../../log/chunk';

const FLAGS_MASK = ((OutcomeFlag.ROW_IS_SET | OutcomeFlag.REPLAYED) << 16) | 0;
const FIRST_ANSWER = (OutcomeFlag.ROW_IS_SET << 16) | 0;
/** The simulator tests upgrades with a rules version that decides everything this much later. */
const MAX_DELAY_MICROS = 1;

/** Any other command may take the time of an earlier record, and pass it on to the records that follow. */
const COMMANDS_AT_BATCH_TIME: ReadonlySet<number> = new Set([
  LogRecordField.CREATE_LEDGER,
  LogRecordField.OPEN_ACCOUNT,
  LogRecordField.UPDATE_ACCOUNT,
  LogRecordField.TRANSFER,
  LogRecordField.SPLIT,
  LogRecordField.LABEL_TRANSFER,
]);

/**
 * Returns the position in `rows` of the first outcome that cannot belong to its batch, or -1.
 * @param firstOffset the offset of the first row
 * @param batches the batches that contain the records
 */
export function firstForeignOutcome(rows: Buffer, firstOffset: number, batches: readonly Buffer[]): number {
  const words = wordsOf(rows, rows.length);
  const endOffset = firstOffset + rows.length / OUTCOME_ROW_BYTES;
  for (const batch of batches) {
    const { kind, baseOffset, count, time } = readHeader(batch);
    if (kind !== BatchKind.Records) continue;
    for (let offset = Math.max(firstOffset, baseOffset); offset < Math.min(endOffset, baseOffset + count); offset++) {
      const at = (offset - firstOffset) * OUTCOME_ROW_WORDS;
      const delay = ((words[at + 13] as number) & BESIDE_HOLD_MASK) * 2 ** 32 + (words[at + 12] as number) - time;
      if (delay >= 0 && delay <= MAX_DELAY_MICROS) continue;
      if (((words[at] as number) & FLAGS_MASK) !== FIRST_ANSWER || words[at + 6] !== lowWord(offset) >>> 0) continue;
      if (hasOnlyRequests(batch, offset - baseOffset + 1)) return offset - firstOffset;
      break;
    }
  }
  return -1;
}

/** Whether the first `records` records of a batch all have their outcomes at the time of the batch. */
function hasOnlyRequests(batch: Buffer, records: number): boolean {
  const range = new CommandRange();
  let left = records;
  for (const chunk of chunksIfValid(payloadOf(batch))) {
    const hasCommands = chunk.type === RecordType.Ledger && chunk.width === 0;
    for (let i = 0; hasCommands && i < Math.min(left, chunk.count); i++) {
      const record = chunk.record(i);
      range.find(record, 0, record.length);
      if (!COMMANDS_AT_BATCH_TIME.has(range.field)) return false;
    }
    if ((left -= chunk.count) <= 0) return true;
  }
  return false;
}
