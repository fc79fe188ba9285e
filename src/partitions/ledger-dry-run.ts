import { type Command, type CrossingCommand, type StartCrossingCommand } from '../ledger/commands/commands';
import { encodeCommand } from '../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, OutcomeFlag, type OutcomeRow } from '../ledger/commands/outcome-row';
import { ResultCode } from '../ledger/commands/result-codes';
import { type CrossingView } from '../ledger/crossing-views';
import { type LedgerReader } from '../ledger/reader';
import { encodeValues, RecordType } from '../log/chunk';
import { linkAnswers, writeAnswer } from './crossing-driver';
import { answerOf, endsHold, reservationOf, settlementOf, settlesAtOnce } from './crossing-steps';
import { type Route } from './ledger-routes';
import { trySpreadGroup } from './spread-dry-run';

/** Applies a chunk to a partition's dry-run state, and returns the outcomes. */
export type Apply = (chunk: Buffer) => Buffer;

interface TriedPartition {
  readonly apply: Apply;
  readonly reader: LedgerReader;
}

/**
 * Dry-runs commands in order across all partitions, in one turn of the event loop. A cross-partition transfer takes the
 * same steps as it would with CrossTransferDriver.
 */
export class LedgerDryRun {
  constructor(private readonly partition: (partition: number) => TriedPartition) {}

  /** Returns the outcome of each command, with partition-local handles. */
  run(routes: readonly Route[]): readonly OutcomeRow[] {
    const outcomes: OutcomeRow[] = [];
    while (outcomes.length < routes.length) {
      const run = runFrom(routes, outcomes.length);
      const rows = this.try(run);
      for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) outcomes.push(decodeOutcomeRow(rows, at));
    }
    return outcomes;
  }

  private try(run: readonly Route[]): Buffer {
    const [first] = run as [Route];
    if (first.command.kind === 'start_crossing' && first.command.spread) {
      const group = run.map(({ command }) => command as StartCrossingCommand);
      return trySpreadGroup(first.partition, group, {
        applyIn: (partition, commands) => this.applyIn(partition, commands),
        readerOf: (partition) => this.partition(partition).reader,
      });
    }
    const rows = Buffer.from(
      this.applyIn(
        first.partition,
        run.map(({ command }) => command),
      ),
    );
    if (first.command.kind !== 'start_crossing') return rows;
    const started = this.startedBy(first.partition, rows);
    const isWhole = started.length === run.length;
    const results = isWhole
      ? this.reserve(first.partition, started)
      : started.map(() => ResultCode.LINKED_TRANSFER_FAILED);
    const decisions = started.map((crossing, i): CrossingCommand => {
      const finishes = settlesAtOnce(crossing);
      return { kind: 'decide_crossing', start: crossing.start, result: results[i] as ResultCode, finishes };
    });
    const decided = decisions.length > 0 ? Buffer.from(this.applyIn(first.partition, decisions)) : rows;
    const posts = results.every((result) => result === ResultCode.OK);
    for (const [i, crossing] of started.entries()) {
      if (!settlesAtOnce(crossing)) this.settle(first.partition, crossing, posts);
      const row = rowOf(rows, run.length, crossing.start);
      const { openedDebit } = decodeOutcomeRow(row);
      const answer = answerOf(crossing, decided.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES));
      writeAnswer(row, answer, openedDebit ? OutcomeFlag.OPENED_DEBIT : 0);
    }
    if (run.length > 1) linkAnswers(rows);
    return rows;
  }

  /** Returns the transfers that this dry run has started. A transfer that is really in flight is left in that state. */
  private startedBy(partition: number, rows: Buffer): readonly CrossingView[] {
    const { reader } = this.partition(partition);
    const started: CrossingView[] = [];
    for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) {
      const { offset, replayed, result } = decodeOutcomeRow(rows, at);
      const crossing = !replayed && result === ResultCode.TRANSFER_UNDER_WAY ? reader.crossing(offset) : undefined;
      if (crossing) started.push(crossing);
    }
    return started;
  }

  /** Reserves each transfer and returns the results to decide. If one is refused, the others fail with it. */
  private reserve(from: number, crossings: readonly CrossingView[]): readonly ResultCode[] {
    const reserved = crossings.map((crossing) => {
      if (endsHold(crossing)) return ResultCode.OK;
      const record = reservationOf(crossing, { from, start: crossing.start, oldest: 0 });
      return decodeOutcomeRow(this.applyIn(crossing.to, [record])).result;
    });
    const refused = reserved.findIndex((result) => result !== ResultCode.OK);
    return reserved.map((result, i) => (refused < 0 || i === refused ? result : ResultCode.LINKED_TRANSFER_FAILED));
  }

  private settle(from: number, crossing: CrossingView, posts: boolean): void {
    const { start, to } = crossing;
    const record = settlementOf(crossing, { from, start, oldest: 0 }, posts);
    if (record) this.applyIn(to, [record]);
    this.applyIn(from, [{ kind: 'finish_crossings', starts: [start] }]);
  }

  private applyIn(partition: number, commands: readonly Command[]): Buffer {
    return this.partition(partition).apply(encodeValues(RecordType.Ledger, commands.map(encodeCommand)));
  }
}

/**
 * Returns the next commands that can be applied together: either a cross-partition transfer with the rest of its
 * transaction, or consecutive other commands for the same partition.
 */
function runFrom(routes: readonly Route[], from: number): readonly Route[] {
  const first = routes[from] as Route;
  if (first.command.kind === 'start_crossing') {
    return routes.slice(from, from + (first.command.transfer.group?.size ?? 1));
  }
  const isOther = ({ command, partition }: Route, at: number): boolean =>
    at > from && (partition !== first.partition || command.kind === 'start_crossing');
  const end = routes.findIndex(isOther);
  return routes.slice(from, end < 0 ? routes.length : end);
}

/** Finds the outcome row of the record at `offset`. */
function rowOf(rows: Buffer, count: number, offset: number): Buffer {
  for (let i = 0; i < count; i++) {
    const row = rows.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES);
    if (decodeOutcomeRow(row).offset === offset) return row;
  }
  throw new Error(`A dry run lost the transfer that began at offset ${offset}.`);
}
