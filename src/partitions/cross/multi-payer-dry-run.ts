import {
  type Command,
  type CrossTransferCommand,
  type EncodedStep,
  type StartCrossTransferCommand,
} from '../../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../ledger/commands/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { AMOUNT_AT, finalOutcomeOf, reservationOf } from './cross-transfer-steps';
import { hasResult, isOpen, isRefusedBefore, isReplay, linkedResults, resultOf } from './multi-payer-results';

interface Partitions {
  /** Applies commands to a partition's dry-run state, and returns their outcomes. */
  readonly applyIn: (partition: number, commands: readonly (Command | EncodedStep)[]) => Buffer;
  readonly readerOf: (partition: number) => LedgerReader;
}

interface StartedTransfer {
  readonly from: number;
  readonly to: number;
  readonly outcome: Buffer;
}

/**
 * Dry-runs a multi-payer transaction, with the same steps as MultiPayerTransaction.
 * @param decider the partition that decides the transaction
 * @returns the outcome rows
 */
export function dryRunMultiPayerTransaction(
  decider: number,
  transfers: readonly StartCrossTransferCommand[],
  partitions: Partitions,
): Buffer {
  const { applyIn } = partitions;
  const proposed = rowsOf(applyIn(decider, transfers));
  // A transaction that is really in flight is left in that state.
  const isNew = proposed.every((outcome) => isOpen({ outcome }) && !decodeOutcomeRow(outcome).replayed);
  if (!isNew) return Buffer.concat(proposed);
  const proposals = proposed.map((outcome) => decodeOutcomeRow(outcome).offset);
  const starts = transfers.map((command, i): StartedTransfer => {
    const proposal = { partition: decider, start: proposals[i] as number, oldest: 0, subject: '' };
    const spread = { digest: command.multiPayer?.digest ?? Buffer.alloc(0), proposal };
    const outcome = Buffer.from(applyIn(command.from, [{ ...command, multiPayer: spread }]));
    return { from: command.from, to: command.to, outcome };
  });
  const results = resultsOf(starts, partitions);
  const ended = starts.map((start, i) => completeTransfer(start, results[i] as ResultCode, partitions));
  const decisions = proposals.map((start): CrossTransferCommand => {
    return { kind: 'decide_crossing', start, result: ResultCode.PARTITION_UNAVAILABLE, finishes: true };
  });
  applyIn(decider, decisions);
  return Buffer.concat(ended);
}

function resultsOf(starts: readonly StartedTransfer[], partitions: Partitions): readonly ResultCode[] {
  if (starts.every(isReplay)) return starts.map(() => ResultCode.OK);
  const begun = starts.map(resultOf);
  if (begun.some((result) => result !== ResultCode.OK)) return linkedResults(begun, starts.findIndex(isRefusedBefore));
  return linkedResults(
    starts.map((start) => reserve(start, partitions)),
    -1,
  );
}

function reserve({ from, to, outcome }: StartedTransfer, { applyIn, readerOf }: Partitions): ResultCode {
  const { offset: start } = decodeOutcomeRow(outcome);
  const crossTransfer = readerOf(from).crossTransfer(start);
  if (!crossTransfer) throw new Error(`A dry run lost the transfer that began at offset ${start}.`);
  return decodeOutcomeRow(applyIn(to, [reservationOf(crossTransfer, { from, start, oldest: 0 })])).result;
}

/** Posts or cancels the transfer on both sides if it has started, and returns its final outcome. */
function completeTransfer(
  { from, to, outcome }: StartedTransfer,
  result: ResultCode,
  { applyIn, readerOf }: Partitions,
): Buffer {
  const { offset: start } = decodeOutcomeRow(outcome);
  const crossTransfer = isOpen({ outcome }) ? readerOf(from).crossTransfer(start) : undefined;
  if (crossTransfer === undefined) {
    outcome.writeUInt8(result, 0);
    return clearAmountIfRefused(outcome);
  }
  const decided = applyIn(from, [{ kind: 'decide_crossing', start, result, finishes: true }]);
  applyIn(to, [
    { kind: 'settle_crossing', from, start, oldest: 0, posts: hasResult({ outcome: decided }, ResultCode.OK) },
  ]);
  return clearAmountIfRefused(finalOutcomeOf(crossTransfer, decided));
}

/** Zeroes the amount of a refused transfer, which moves no money. */
function clearAmountIfRefused(outcome: Buffer): Buffer {
  return hasResult({ outcome }, ResultCode.OK) ? outcome : outcome.fill(0, AMOUNT_AT, AMOUNT_AT + 16);
}

function rowsOf(outcomes: Buffer): readonly Buffer[] {
  return Array.from({ length: outcomes.length / OUTCOME_ROW_BYTES }, (_, i) =>
    Buffer.from(outcomes.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES)),
  );
}
