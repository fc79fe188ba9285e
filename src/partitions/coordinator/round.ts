/** Decides a round: a series of requests whose rows are locked. This file does no I/O. */
import { MAX_MINOR } from '../../ledger/commands/amounts';
import { type Command } from '../../ledger/commands/commands';
import { decodeOutcomeRow, type OutcomeRow, writeHoldNumber } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';
import { globalHandle } from '../../placement/account-placement';
import { OutcomeAt, Verdict, uniformAnswer } from './answers';
import { Deliveries, NO_EFFECT, type Place } from './deliveries';
import { type EffectOptions, RoundEffects } from './effects';
import { type Resolution } from './resolver';
import { type Evaluation, SCRATCH_OFFSET, type ScratchLedger } from './scratch-ledger';

/** A log entry has at most 4 MiB, and a delivery shares its entry with the next locks. */
const MAX_ROUND_BYTES = 2_800_000;

/** Returns the outcomes of the delivery to a partition, or undefined if they were lost. */
export type DeliveredOutcomes = (partition: number) => Buffer | undefined;

export interface Round {
  readonly deliveries: Deliveries;
  /** The number of requests that the round has decided, which is at least one. The others need another round. */
  readonly size: number;
  /** The names of the in-transit accounts that the round credits. */
  readonly transitAccounts: readonly string[];
  readonly opensAccounts: boolean;
  /** Whether the round's only delivery hands a chart or a close to partition 0. */
  readonly isGlobal?: boolean;
  isRetry?(request: number): boolean;
  /** Returns the answer to a request, or undefined if it depends on outcomes that were lost. */
  answer(request: number, delivered: DeliveredOutcomes): Buffer | undefined;
}

export function decideRound(
  scratch: ScratchLedger,
  requests: readonly Resolution[],
  time: number,
  options: EffectOptions,
): Round {
  const [first] = requests as [Resolution];
  if (first.verdict !== undefined) return refusalRound(first, first.verdict);
  if (first.access.isGlobal) return globalRound(first);
  let size = requests.findIndex(
    ({ verdict, access, needsOwnRound }, i) => i > 0 && (verdict !== undefined || access.isGlobal || needsOwnRound),
  );
  if (size < 0) size = requests.length;
  const decided = requests.slice(0, size);
  const result = scratch.evaluate(decided, time, (evaluation) => roundOf(evaluation, decided, options));
  if (!('refusal' in result)) return result;
  return result.at === 0
    ? refusalRound(first, result.refusal)
    : decideRound(scratch, requests.slice(0, result.at), time, options);
}

function refusalRound({ commands }: Resolution, result: ResultCode | Verdict): Round {
  return {
    deliveries: new Deliveries(),
    size: 1,
    transitAccounts: [],
    opensAccounts: false,
    answer: () => uniformAnswer(result, commands.length),
  };
}

/** Partition 0 decides a chart or a close itself, while nothing is in flight; see SetupChange. */
function globalRound({ commands, subject }: Resolution): Round {
  const deliveries = new Deliveries();
  deliveries.add(0, commands[0] as Command, NO_EFFECT, subject);
  return {
    deliveries,
    size: 1,
    transitAccounts: [],
    opensAccounts: false,
    isGlobal: true,
    answer: (_, delivered) => delivered(0)?.subarray(OUTCOME_ROW_BYTES, 2 * OUTCOME_ROW_BYTES),
  };
}

/** Returns the round, or the first request that breaks a limit which only exists between partitions. */
function roundOf(
  evaluation: Evaluation,
  requests: readonly Resolution[],
  options: EffectOptions,
): Round | { readonly at: number; readonly refusal: ResultCode | Verdict } {
  const effects = new RoundEffects(evaluation, options);
  const { deliveries, transitCredits } = effects;
  const decided: { readonly rows: Buffer; readonly outcomes: readonly OutcomeRow[] }[] = [];
  let end = 0;
  for (const [at, request] of requests.entries()) {
    const rows = evaluation.outcomes.subarray(end, (end += request.commands.length * OUTCOME_ROW_BYTES));
    const outcomes = request.commands.map((_, i) => decodeOutcomeRow(rows, i * OUTCOME_ROW_BYTES));
    decided.push({ rows, outcomes });
    effects.add(request, outcomes);
    if (deliveries.bytes > MAX_ROUND_BYTES) return { at, refusal: Verdict.TOO_LARGE };
    for (const [name, credits] of request.transitCredits) {
      const added = transitCredits.get(name) ?? 0n;
      if (added > 0n && credits + added > MAX_MINOR) return { at, refusal: ResultCode.OVERFLOW };
    }
  }
  const answer: Round['answer'] = (request, delivered) => {
    const { rows, outcomes } = decided[request] as (typeof decided)[number];
    const translate = (outcome: OutcomeRow, i: number): boolean =>
      translateRow(rows.subarray(i * OUTCOME_ROW_BYTES), outcome, evaluation, effects, delivered);
    return outcomes.every(translate) ? rows : undefined;
  };
  return {
    deliveries,
    size: requests.length,
    transitAccounts: [...transitCredits.keys()],
    opensAccounts: effects.openings.size > 0,
    isRetry: (request) => decided[request]?.outcomes[0]?.replayed === true,
    answer,
  };
}

/** Replaces the scratch ledger's handles, hold number and offset in a row. Returns false if one of them is unknown. */
function translateRow(
  row: Buffer,
  outcome: OutcomeRow,
  { handles, holds }: Evaluation,
  effects: RoundEffects,
  delivered: DeliveredOutcomes,
): boolean {
  const rowAt = (place: Place | undefined): Buffer | undefined =>
    place && delivered(place.partition)?.subarray(place.index * OUTCOME_ROW_BYTES);
  const handleOf = (scratchHandle: number): number | undefined => {
    const place = effects.openings.get(scratchHandle);
    const opening = rowAt(place);
    return place && opening ? globalHandle(place.partition, opening.readUInt32LE(place.at)) : handles[scratchHandle];
  };
  const [creation, place] = [rowAt(effects.holds.get(outcome.hold)), effects.records.get(outcome.offset)];
  const [debit, credit, record] = [handleOf(outcome.debitHandle), handleOf(outcome.creditHandle), rowAt(place)];
  const hold = creation ? decodeOutcomeRow(creation).hold : holds[outcome.hold];
  if (debit === undefined || credit === undefined || hold === undefined || (place && !record)) return false;
  row.writeUIntLE(debit, OutcomeAt.DEBIT, 6);
  row.writeUIntLE(credit, OutcomeAt.CREDIT, 6);
  writeHoldNumber(row, hold);
  if (outcome.offset >= SCRATCH_OFFSET)
    row.writeBigInt64LE(record?.readBigInt64LE(OutcomeAt.OFFSET) ?? -1n, OutcomeAt.OFFSET);
  return true;
}

/** Whether a partition under rules older than WHOLE_DELIVERIES_VERSION has skipped a record of its delivery. */
export function hasMisfit(outcomes: Buffer): boolean {
  for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES)
    if (outcomes[at] === (ResultCode.MALFORMED_RECORD as number)) return true;
  return false;
}
