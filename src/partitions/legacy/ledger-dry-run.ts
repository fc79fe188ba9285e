import { NodeError } from '../../errors/node-error';
import { type Command, type CrossTransferCommand, type EncodedStep } from '../../ledger/commands/commands';
import { encodeCommand } from '../../ledger/codecs/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type CrossTransferView } from '../../ledger/cross-transfer-views';
import { encodeValues, RecordType } from '../../log/chunk';
import { writeFinalOutcome } from '../cross/cross-transfer-driver';
import { type TransferReference, settlesAtOnce } from '../cross/three-step-records';
import { type DryRunPartition } from '../dry-run-partition';
import { requestsOf } from '../requests';
import { changesLocalHold, finalOutcomeOf, SettlementError, settlementOf } from './cross-transfer-steps';
import { type Outcome } from '../ledger';
import { type PartitionedReader } from '../ledger-reader';
import { isRoute, LedgerRoutes, type Route } from './ledger-routes';
import { linkOutcomes } from './legacy-runs';
import { type Proposal } from './multi-payer-preparation';
import { type FinalResult, MultiPayerTransaction } from './multi-payer-transaction';
import { type Decision, decisionsOn } from './reservations';
import { asLegacyOutcome, globalOutcomeOfRoute } from './route-outcomes';
import { dryRunSequence, type StepSequence } from './step-sequence';
import { nextRound } from './call-rounds';

/**
 * Routes and dry-runs commands, and returns their outcomes with global handles.
 * @param partitions all partitions of the ledger
 * @param reader the combined view of those partitions
 */
export function legacyDryRun(
  commands: readonly Command[],
  partitions: readonly DryRunPartition[],
  reader: PartitionedReader,
): readonly Outcome[] {
  const run = new LedgerDryRun((number) => partitions[number] as DryRunPartition);
  const outcomes: Outcome[] = [];
  for (let pending = requestsOf(commands); pending.length > 0;) {
    const round = nextRound(pending, new LedgerRoutes(partitions.length, reader));
    const routed = round.flatMap(({ routes }) => routes);
    const rows = run.run(routed.filter(isRoute));
    let nextRowIndex = 0;
    for (const route of routed)
      outcomes.push(
        isRoute(route)
          ? globalOutcomeOfRoute(route, asLegacyOutcome(route, rows[nextRowIndex++] as OutcomeRow), reader)
          : route,
      );
    pending = pending.slice(round.length);
  }
  return outcomes;
}

/**
 * Dry-runs commands in order across all partitions, in one turn of the event loop. A cross-partition transfer takes the
 * same steps as it would with CrossTransferDriver.
 */
export class LedgerDryRun {
  constructor(private readonly partition: (partition: number) => DryRunPartition) {}

  /** Returns the outcome of each command, with partition-local handles. */
  run(routes: readonly Route[]): readonly OutcomeRow[] {
    const outcomes: OutcomeRow[] = [];
    while (outcomes.length < routes.length) {
      const run = routeRunStartingAt(routes, outcomes.length);
      const rows = this.applyRun(run);
      for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) outcomes.push(decodeOutcomeRow(rows, at));
    }
    return outcomes;
  }

  private applyRun(run: readonly Route[]): Buffer {
    const [first] = run as [Route];
    const rows = Buffer.from(
      this.applyInPartition(
        first.partition,
        run.map(({ command }) => command),
      ),
    );
    if (!crossesPartitions(first)) return rows;
    // A split may leave some of its records unused.
    const transferCount = first.split ? (decodeOutcomeRow(rows).leg?.size ?? 0) : run.length;
    const started = this.crossTransfersStartedBy(first.partition, rows);
    if (started[0]?.kind === 'proposal') return this.runMultiPayer(first.partition, started as readonly Proposal[]);
    const referenceTo = (start: number): TransferReference => ({ from: first.partition, start, oldest: 0 });
    const { supportsClaims } = this.partition(first.partition).reader.inFlight;
    const results = this.runSteps(decisionsOn(started, referenceTo));
    const decisions = started.map((crossTransfer, i): CrossTransferCommand => {
      const finishesAtOnce = settlesAtOnce(crossTransfer);
      const namesTransaction = supportsClaims && crossTransfer.group !== undefined;
      return {
        kind: 'decide_crossing',
        start: crossTransfer.start,
        ...(results[i] as Decision),
        finishes: finishesAtOnce,
        namesTransaction,
        countsOnce: supportsClaims,
      };
    });
    const decided = decisions.length > 0 ? Buffer.from(this.applyInPartition(first.partition, decisions)) : rows;
    const posts = results.every(({ result }) => result === (ResultCode.OK as number));
    for (const [i, crossTransfer] of started.entries()) {
      if (!settlesAtOnce(crossTransfer)) this.settle(first.partition, crossTransfer, posts);
      const row = rowOf(rows, run.length, crossTransfer.start);
      const finalOutcome = finalOutcomeOf(
        crossTransfer,
        decided.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES),
      );
      writeFinalOutcome(row, 0, finalOutcome, 0);
    }
    if (transferCount > 1) linkOutcomes(rows.subarray(0, transferCount * OUTCOME_ROW_BYTES));
    return rows;
  }

  /** Returns the transfers that this dry run has started. Real transfers that are in flight are not included. */
  private crossTransfersStartedBy(partition: number, rows: Buffer): readonly CrossTransferView[] {
    const { reader } = this.partition(partition);
    const started: CrossTransferView[] = [];
    for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) {
      const { offset, replayed, result } = decodeOutcomeRow(rows, at);
      const crossTransfer =
        !replayed && result === ResultCode.TRANSFER_UNDER_WAY ? reader.crossTransfer(offset) : undefined;
      if (crossTransfer) started.push(crossTransfer);
    }
    return started;
  }

  private runMultiPayer(partition: number, proposals: readonly Proposal[]): Buffer {
    const { reader } = this.partition(partition);
    const ledgerCode = (number: number): string => reader.ledgerByNumber(number)?.code ?? '';
    const transaction = new MultiPayerTransaction(proposals, { partition, oldest: () => 0, ledgerCode });
    const replies: (readonly FinalResult[])[] = [];
    try {
      this.runSteps(transaction.run((results) => replies.push(results)));
    } catch (error) {
      if (!(error instanceof SettlementError)) throw error;
      // Partitions on other nodes are read at different moments, so a hold may have changed on only one side.
      const message = 'A hold changed while the dry run was reading the partitions; try again.';
      throw new NodeError('NOT_READY', message, { retryAfterMs: 50, cause: error });
    }
    if (replies[0] === undefined) throw new Error('A dry run of a multi-payer transaction ended without a result.');
    return Buffer.concat(replies[0].map(({ outcome }) => outcome));
  }

  private runSteps<T>(sequence: StepSequence<T>): T {
    return dryRunSequence(sequence, (partition, records) => this.applyInPartition(partition, records));
  }

  private settle(from: number, crossTransfer: CrossTransferView, posts: boolean): void {
    const { start, to } = crossTransfer;
    const record = settlementOf(
      crossTransfer,
      { from, start, oldest: 0 },
      posts,
      this.partition(from).reader.inFlight.supportsClaims,
    );
    if (record && !changesLocalHold(crossTransfer)) this.applyInPartition(to, [record]);
    this.applyInPartition(from, [{ kind: 'finish_crossings', starts: [start] }]);
  }

  private applyInPartition(partition: number, commands: readonly (Command | EncodedStep)[]): Buffer {
    return this.partition(partition).apply(encodeValues(RecordType.Ledger, commands.map(encodeCommand)));
  }
}

/**
 * Returns the next commands that can be applied together. These are either a cross-partition transfer and the rest of
 * its transaction, or a run of other commands that all go to the same partition.
 */
function routeRunStartingAt(routes: readonly Route[], from: number): readonly Route[] {
  const first = routes[from] as Route;
  if (first.command.kind === 'start_crossing') {
    return routes.slice(from, from + (first.command.transfer.group?.size ?? 1));
  }
  if (first.command.kind === 'split') return routes.slice(from, from + first.command.size);
  const continuesRun = (route: Route | undefined): boolean =>
    route?.partition === first.partition && !crossesPartitions(route);
  let end = from + 1;
  while (continuesRun(routes[end])) end++;
  return routes.slice(from, end);
}

function crossesPartitions({ command, split }: Route): boolean {
  return command.kind === 'start_crossing' || split?.partitions !== undefined;
}

/** Finds the outcome row of the record at `offset`. */
function rowOf(rows: Buffer, count: number, offset: number): Buffer {
  for (let i = 0; i < count; i++) {
    const row = rows.subarray(i * OUTCOME_ROW_BYTES, (i + 1) * OUTCOME_ROW_BYTES);
    if (decodeOutcomeRow(row).offset === offset) return row;
  }
  throw new Error(`A dry run lost the transfer that began at offset ${offset}.`);
}
