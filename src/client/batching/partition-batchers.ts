import { type CallLimits } from '../caller';
import { type Directory } from '../directory';
import { payerPartition } from '../transfer-ids';
import { type TransferInput, type TransferOutcome } from '../types';
import { BatchPipe, type BatchPipeOptions } from './batch-pipe';
import { TransferBatcher, type TransferBatcherOptions } from './transfer-batcher';

type PartitionBatchersOptions = Omit<TransferBatcherOptions, 'pipe' | 'placement'> &
  Pick<BatchPipeOptions, 'random' | 'maxInFlight'> & { readonly directory: Directory };

interface PartitionBatcher {
  readonly pipe: BatchPipe;
  readonly batcher: TransferBatcher;
}

/**
 * Batches transfers for the leader of the cluster. If the partitions of the ledger are on different nodes, transfers
 * are batched for the leader of the payer's partition instead, so that no node has to forward them.
 */
export class PartitionBatchers {
  private readonly main: PartitionBatcher;
  /** The batcher and connection of each partition, keyed by partition number. Partition 0 uses `main` instead. */
  private readonly batchersByPartition = new Map<number, PartitionBatcher>();
  private isClosing = false;

  constructor(private readonly options: PartitionBatchersOptions) {
    this.main = this.open(0);
  }

  submit(transfer: TransferInput, limits: CallLimits): Promise<TransferOutcome> {
    return this.batcherFor(transfer).batcher.submit(transfer, limits);
  }

  /**
   * Submits all transfers through the same batcher to keep their order, because a later transfer may refer to an
   * earlier one.
   */
  submitInOrder(transfers: readonly TransferInput[], limits: CallLimits): Promise<TransferOutcome>[] {
    const { batcher } = transfers[0] ? this.batcherFor(transfers[0]) : this.main;
    return transfers.map((transfer) => batcher.submit(transfer, limits));
  }

  followLeaders(): void {
    for (const { pipe } of this.batchersByPartition.values()) pipe.followLeader();
  }

  async drain(): Promise<void> {
    this.isClosing = true;
    await Promise.all(Array.from(this.batchersByPartition.values(), ({ batcher }) => batcher.drain()));
  }

  close(): void {
    for (const { pipe } of this.batchersByPartition.values()) pipe.close();
  }

  private batcherFor(transfer: TransferInput): PartitionBatcher {
    const { directory } = this.options;
    // While the client is closing, the main batcher is used, which then rejects the transfer.
    if (!directory.hasPartitionLeaders || this.isClosing) return this.main;
    const partition = payerPartition(transfer, directory.placement) ?? 0;
    return this.batchersByPartition.get(partition) ?? this.open(partition);
  }

  private open(partition: number): PartitionBatcher {
    const { options } = this;
    const pipe: BatchPipe = new BatchPipe({ ...options, partition, onCapacity: () => batcher.flushSoon() });
    const batcher = new TransferBatcher({ ...options, pipe, placement: () => options.directory.placement });
    this.batchersByPartition.set(partition, { pipe, batcher });
    return { pipe, batcher };
  }
}
