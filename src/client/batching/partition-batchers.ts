import { type CallLimits } from '../transport/caller';
import { type Directory } from '../transport/directory';
import { payeePartition, payerPartition } from '../ids/transfer-ids';
import { type TransferInput, type TransferOutcome } from '../types';
import { BatchPipe, type BatchPipeOptions } from './batch-pipe';
import { TransferBatcher, type TransferBatcherOptions } from './transfer-batcher';

type PartitionBatchersOptions = Omit<TransferBatcherOptions, 'pipe' | 'placement'> &
  Pick<BatchPipeOptions, 'random'> & {
    readonly directory: Directory;
    /** The number of batches in flight for each batcher, if the program has chosen one. */
    readonly maxInFlight: number | undefined;
  };

const MAIN_BATCHES_IN_FLIGHT = 4;
/**
 * The batchers of the partitions already work in parallel. Further batches in flight would only divide the same
 * transfers among more commits.
 */
const PARTITION_BATCHES_IN_FLIGHT = 1;

/** The number of recent transfers from which the share of cross-partition transfers is estimated. */
const SHARE_WINDOW = 256;
/**
 * Above this share of cross-partition transfers, the local ones join their batches. Batches of their own would be so
 * small that their commits would slow down all transfers.
 */
const MAX_SHARE_FOR_SEPARATE_BATCHES = 0.5;

interface PartitionBatcher {
  readonly pipe: BatchPipe;
  readonly batcher: TransferBatcher;
}

/**
 * Batches transfers for the leader of the cluster. If the partitions of the ledger are on different nodes, transfers
 * are batched for the leader of the payer's partition instead, so that no node has to forward them. While most
 * transfers are local, cross-partition transfers then have batches of their own. They take three commits, and a batch
 * is answered only when all of its transfers are done.
 */
export class PartitionBatchers {
  private readonly main: PartitionBatcher;
  /** The batchers by partition number, for transfers within the partition and for those that leave it. */
  private readonly localBatchers = new Map<number, PartitionBatcher>();
  private readonly crossBatchers = new Map<number, PartitionBatcher>();
  private crossShare = 0;

  constructor(private readonly options: PartitionBatchersOptions) {
    this.main = this.open(0, 'main');
  }

  submit(transfer: TransferInput, limits: CallLimits, rejectsRefusal: boolean): Promise<TransferOutcome> {
    return this.batcherFor(transfer).batcher.submit(transfer, limits, rejectsRefusal);
  }

  /**
   * Submits all transfers through the same batcher to keep their order, because a later transfer may refer to an
   * earlier one. Refusals resolve as outcomes.
   */
  submitInOrder(transfers: readonly TransferInput[], limits: CallLimits): Promise<TransferOutcome>[] {
    const { batcher } = transfers[0] ? this.batcherFor(transfers[0]) : this.main;
    return transfers.map((transfer) => batcher.submit(transfer, limits));
  }

  followLeaders(): void {
    for (const { pipe } of this.all()) pipe.followLeader();
  }

  async drain(): Promise<void> {
    await Promise.all(this.all().map(({ batcher }) => batcher.drain()));
  }

  close(): void {
    for (const { pipe } of this.all()) pipe.close();
  }

  private batcherFor(transfer: TransferInput): PartitionBatcher {
    const { directory } = this.options;
    if (!directory.hasPartitionLeaders) return this.main;
    const { placement } = directory;
    const partition = payerPartition(transfer, placement);
    if (partition === undefined) return this.main;
    const crosses = payeePartition(transfer, placement) !== partition;
    this.crossShare += (Number(crosses) - this.crossShare) / SHARE_WINDOW;
    const kind = crosses || this.mergesBatches ? 'cross' : 'local';
    const batchers = kind === 'cross' ? this.crossBatchers : this.localBatchers;
    let batcher = batchers.get(partition);
    if (!batcher) batchers.set(partition, (batcher = this.open(partition, kind)));
    return batcher;
  }

  private get mergesBatches(): boolean {
    return this.crossShare > MAX_SHARE_FOR_SEPARATE_BATCHES;
  }

  private all(): readonly PartitionBatcher[] {
    return [this.main, ...this.localBatchers.values(), ...this.crossBatchers.values()];
  }

  private open(partition: number, kind: 'main' | 'local' | 'cross'): PartitionBatcher {
    const { options } = this;
    const { maxInFlight = kind === 'main' ? MAIN_BATCHES_IN_FLIGHT : PARTITION_BATCHES_IN_FLIGHT } = options;
    const pipe: BatchPipe = new BatchPipe({
      ...options,
      partition,
      maxInFlight,
      onCapacity: () => batcher.flushSoon(),
    });
    const batcher = new TransferBatcher({
      ...options,
      pipe,
      placement: () => options.directory.placement,
    });
    return { pipe, batcher };
  }
}
