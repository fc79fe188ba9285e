import { singlePartitionOnly } from '../errors/node-error';
import {
  type Consistency,
  type DryRun,
  type DryRunStart,
  type GroupPort,
  type NodePosition,
  type ReadPort,
  type WatchPort,
} from '../group/node-port';
import { WriteTimes } from '../group/write-times';
import { type Command } from '../ledger/commands/commands';
import { type OutcomeRow } from '../ledger/commands/outcome-row';
import { type LedgerReader } from '../ledger/reader';
import { partitionOfAccount } from './account-placement';
import { AccountsPort } from './accounts-port';
import { type CrossTransferClock, systemCrossTransferClock } from './cross/cross-transfer-clock';
import { type CommandResults, type Ledger, type Outcome, type PackedResult, type WriteOptions } from './ledger';
import { type Apply, LedgerDryRun } from './ledger-dry-run';
import { isRoute, LedgerRoutes, withGlobalHandles } from './ledger-routes';
import { LedgerWriter } from './ledger-writer';
import { PartitionSet, type PartitionSource } from './partition-set';

interface PartitionedLedgerOptions extends Pick<Ledger, 'history' | 'readRows' | 'beginDryRun'> {
  readonly source: PartitionSource;
  /** Defaults to the system clock. */
  readonly time?: CrossTransferClock | undefined;
}

/** Presents the partitions of a ledger, of which there may be only one, as one ledger. */
export class PartitionedLedger implements Ledger {
  readonly writeTimes = new WriteTimes();
  readonly history: Ledger['history'];
  readonly readRows: Ledger['readRows'];
  private readonly partitions: PartitionSet;
  private readonly writer: LedgerWriter;

  constructor(private readonly options: PartitionedLedgerOptions) {
    this.history = options.history;
    this.readRows = options.readRows;
    this.partitions = new PartitionSet(options.source);
    this.writer = new LedgerWriter(this.partitions, options.time ?? systemCrossTransferClock);
  }

  get partitionCount(): number {
    return this.partitions.count;
  }

  get reader(): LedgerReader {
    return this.partitions.wholeReader;
  }

  partition(number: number): GroupPort {
    return this.partitions.port(number);
  }

  barrier(consistency: Consistency, deadlineMs: number): Promise<void> {
    return this.partitions.barrier(this.partitions.all, consistency, deadlineMs);
  }

  position(): NodePosition {
    return new AccountsPort(this.partitions, this.partitions.all).position();
  }

  readsOf(partition: number): ReadPort {
    return new AccountsPort(this.partitions, [partition]);
  }

  ofAccounts(names: readonly string[]): WatchPort {
    const distinct = new Set(names.map((name) => partitionOfAccount(name, this.partitionCount)));
    const ascending = [...distinct].sort((a, b) => a - b);
    return new AccountsPort(this.partitions, ascending);
  }

  submit(commands: readonly Command[], options: WriteOptions): Promise<CommandResults> {
    return this.writer.submit(commands, options);
  }

  submitRows(rows: Buffer, options: WriteOptions): Promise<PackedResult> {
    return this.writer.submitRows(rows, options);
  }

  dryRun<T>(commands: readonly Command[], inspect: (outcomes: readonly Outcome[]) => T): T {
    const { partitions } = this;
    const routed = new LedgerRoutes(partitions.count, partitions.combinedReader).routesOf(commands);
    const routes = routed.filter(isRoute);
    const involved = new Set(routes.flatMap(({ command, partition }) => [partition, ...involvedPartitions(command)]));
    const applies = new Map<number, Apply>();
    const run = new LedgerDryRun((partition) => {
      return { apply: applies.get(partition) as Apply, reader: partitions.reader(partition) };
    });
    const dryRunIn = (remaining: readonly number[]): T => {
      const [partition, ...others] = remaining;
      if (partition !== undefined) {
        const port = partitions.port(partition);
        if (!port.runDryRun) throw new Error(`Partition ${partition} is on this node, but does not support dry runs.`);
        return port.runDryRun((apply) => {
          applies.set(partition, apply);
          return dryRunIn(others);
        });
      }
      const rows = run.run(routes);
      let next = 0;
      return inspect(
        routed.map((route) =>
          isRoute(route) ? withGlobalHandles(route, rows[next++] as OutcomeRow, partitions.combinedReader) : route,
        ),
      );
    };
    return dryRunIn([...involved]);
  }

  async beginDryRun(request: DryRunStart): Promise<DryRun> {
    if (this.partitionCount > 1) throw singlePartitionOnly('Dry runs');
    return this.options.beginDryRun(request);
  }
}

/** Returns the payer's and the payee's partition for a cross-partition transfer, and none for other commands. */
function involvedPartitions(command: Command): readonly number[] {
  return command.kind === 'start_crossing' ? [command.from, command.to] : [];
}
