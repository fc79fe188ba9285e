/** The coordinator answers a request with one outcome row for each command. The rows have global handles. */
import { OutcomeFlag, decodeOutcomeRow, type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode, type ResultInfo, VALIDATION_ERRORS } from '../../ledger/commands/result-codes';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';
import { type Outcome } from '../ledger';
import { mustRepeat, NOT_WRITTEN_OUTCOME } from '../routed-writer';

/** Answers that no rule gives. They take the place of the result code, and never reach a log. */
export const Verdict = {
  /** Rules version 3 or 4 has stored the transaction, so the caller's node answers; see legacy/stored-answers.ts. */
  LEGACY_RETRY: 255,
  AMBIGUOUS_ID: 254,
  /** The request's effects do not fit into one log entry. */
  TOO_LARGE: 253,
} as const;

export type Verdict = (typeof Verdict)[keyof typeof Verdict];

/** Byte positions in an outcome row; see outcome-row.ts. */
export const OutcomeAt = { FLAGS: 2, DEBIT: 8, CREDIT: 16, OFFSET: 24, TIME: 48 } as const;

/** Returns the answer to a request that has no records in any log. */
export function uniformAnswer(result: ResultCode | Verdict, count: number, time = 0): Buffer {
  const row = Buffer.alloc(OUTCOME_ROW_BYTES);
  row[0] = result;
  row.writeBigUInt64LE(BigInt(time), OutcomeAt.TIME);
  row.writeUInt16LE(OutcomeFlag.ROW_IS_SET, OutcomeAt.FLAGS);
  row.writeBigInt64LE(-1n, OutcomeAt.OFFSET);
  return Buffer.alloc(count * OUTCOME_ROW_BYTES, row);
}

/** Decodes the answer to one command. Returns undefined for LEGACY_RETRY. */
export function decodeAnswer(rows: Buffer, index: number): Outcome | undefined {
  const result = rows[index * OUTCOME_ROW_BYTES];
  if (result === Verdict.LEGACY_RETRY) return undefined;
  if (result === Verdict.AMBIGUOUS_ID) return VALIDATION_ERRORS.id_ambiguous;
  return result === Verdict.TOO_LARGE ? TOO_LARGE : decodeOutcomeRow(rows, index * OUTCOME_ROW_BYTES);
}

/**
 * Combines an answer with the outcome of the same call's earlier attempt. If that attempt has succeeded unnoticed, the
 * answer is a replay with that attempt's time, and the caller is not told of a duplicate.
 */
export function answerAfter(earlier: Outcome, answer: OutcomeRow): OutcomeRow {
  if (!('result' in earlier) || earlier.result !== ResultCode.TRANSFER_UNDER_WAY) return answer;
  if (mustRepeat(answer.result)) return answer.timestamp === 0 ? earlier : answer;
  return !earlier.replayed && answer.timestamp === earlier.timestamp ? { ...answer, replayed: false } : answer;
}

/**
 * Like `answerAfter`, for a verdict. No verdict decides an earlier attempt, so one that is in flight stays in flight.
 * @param verdict undefined for LEGACY_RETRY
 */
export function verdictAfter(earlier: Outcome, verdict: Outcome | undefined): Outcome {
  const isInFlight = 'result' in earlier && earlier.result === ResultCode.TRANSFER_UNDER_WAY;
  return isInFlight ? earlier : (verdict ?? NOT_WRITTEN_OUTCOME);
}

const TOO_LARGE: ResultInfo = {
  ...VALIDATION_ERRORS.partitions_must_be_same,
  message:
    'The transfers of this request, with their labels and metadata, are too large to span partitions. Use fewer transfers at a time.',
};
