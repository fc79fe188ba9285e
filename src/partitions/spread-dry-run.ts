import { type Command, type CrossingCommand, type StartCrossingCommand } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/commands/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { type LedgerReader } from '../ledger/reader';
import { AMOUNT_AT, answerOf, reservationOf } from './crossing-steps';
import { has, isOpen, isRefusedBefore, isRepeat, linkedResults, resultOf } from './spread-group-results';

interface Partitions {
  /** Applies commands to a partition's dry-run state, and returns their outcomes. */
  readonly applyIn: (partition: number, commands: readonly Command[]) => Buffer;
  readonly readerOf: (partition: number) => LedgerReader;
}

interface TriedStart {
  readonly from: number;
  readonly to: number;
  readonly outcome: Buffer;
}

/**
 * Dry-runs a multi-payer transaction, with the same steps as MultiPayerTransaction.
 * @param decider the partition that decides the transaction
 * @returns the outcome rows
 */
export function trySpreadGroup(
  decider: number,
  group: readonly StartCrossingCommand[],
  partitions: Partitions,
): Buffer {
  const { applyIn } = partitions;
  const proposed = rowsOf(applyIn(decider, group));
  // A transaction that is really in flight is left in that state.
  const isNew = proposed.every((outcome) => isOpen({ outcome }) && !decodeOutcomeRow(outcome).replayed);
  if (!isNew) return Buffer.concat(proposed);
  const proposals = proposed.map((outcome) => decodeOutcomeRow(outcome).offset);
  const starts = group.map((command, i): TriedStart => {
    const proposal = { partition: decider, start: proposals[i] as number, oldest: 0, subject: '' };
    const spread = { digest: command.spread?.digest ?? Buffer.alloc(0), proposal };
    const outcome = Buffer.from(applyIn(command.from, [{ ...command, spread }]));
    return { from: command.from, to: command.to, outcome };
  });
  const results = resultsOf(starts, partitions);
  const ended = starts.map((start, i) => end(start, results[i] as ResultCode, partitions));
  const decisions = proposals.map((start): CrossingCommand => {
    return { kind: 'decide_crossing', start, result: ResultCode.PARTITION_UNAVAILABLE, finishes: true };
  });
  applyIn(decider, decisions);
  return Buffer.concat(ended);
}

function resultsOf(starts: readonly TriedStart[], partitions: Partitions): readonly ResultCode[] {
  if (starts.every(isRepeat)) return starts.map(() => ResultCode.OK);
  const begun = starts.map(resultOf);
  if (begun.some((result) => result !== ResultCode.OK)) return linkedResults(begun, starts.findIndex(isRefusedBefore));
  return linkedResults(
    starts.map((start) => reserve(start, partitions)),
    -1,
  );
}

function reserve({ from, to, outcome }: TriedStart, { applyIn, readerOf }: Partitions): ResultCode {
  const { offset: start } = decodeOutcomeRow(outcome);
  const crossing = readerOf(from).crossing(start);
  if (!crossing) throw new Error(`A dry run lost the transfer that began at offset ${start}.`);
  return decodeOutcomeRow(applyIn(to, [reservationOf(crossing, { from, start, oldest: 0 })])).result;
}

/** Posts or cancels the transfer on both sides if it has started, and returns its final outcome. */
function end({ from, to, outcome }: TriedStart, result: ResultCode, { applyIn, readerOf }: Partitions): Buffer {
  const { offset: start } = decodeOutcomeRow(outcome);
  const crossing = isOpen({ outcome }) ? readerOf(from).crossing(start) : undefined;
  if (crossing === undefined) {
    outcome.writeUInt8(result, 0);
    return withoutVainAmount(outcome);
  }
  const decided = applyIn(from, [{ kind: 'decide_crossing', start, result, finishes: true }]);
  applyIn(to, [{ kind: 'settle_crossing', from, start, oldest: 0, posts: has({ outcome: decided }, ResultCode.OK) }]);
  return withoutVainAmount(answerOf(crossing, decided));
}

/** Zeroes the amount of a refused transfer, which moves no money. */
function withoutVainAmount(outcome: Buffer): Buffer {
  return has({ outcome }, ResultCode.OK) ? outcome : outcome.fill(0, AMOUNT_AT, AMOUNT_AT + 16);
}

function rowsOf(outcomes: Buffer): readonly Buffer[] {
  return Array.from({ length: outcomes.length / OUTCOME_ROW_BYTES }, (_, i) =>
    Buffer.from(outcomes.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES)),
  );
}
