import { type CallLimits } from '../caller';
import { type Directory } from '../directory';
import { payerPartition } from '../transfer-ids';
import { type TransferInput, type TransferOutcome } from '../types';
import { BatchPipe, type BatchPipeOptions } from './batch-pipe';
import { TransferBatcher, type TransferBatcherOptions } from './transfer-batcher';

type TransferLanesOptions = Omit<TransferBatcherOptions, 'pipe' | 'placement'> &
  Pick<BatchPipeOptions, 'random' | 'maxInFlight'> & { readonly directory: Directory };

interface Lane {
  readonly pipe: BatchPipe;
  readonly batcher: TransferBatcher;
}

/**
 * Batches transfers for the leader of the cluster. If the partitions of the ledger are on different nodes, it batches
 * them for the leader of each payer's partition instead, so that no node has to pass on the transfers of others.
 */
export class TransferLanes {
  private readonly main: Lane;
  /** The lane of each partition, by number. Partition 0 uses `main` instead. */
  private readonly lanes = new Map<number, Lane>();
  private isClosing = false;

  constructor(private readonly options: TransferLanesOptions) {
    this.main = this.open(0);
  }

  submit(transfer: TransferInput, limits: CallLimits): Promise<TransferOutcome> {
    return this.laneOf(transfer).batcher.submit(transfer, limits);
  }

  /** Uses one lane for all transfers, because a later one may refer to an earlier one. */
  submitInOrder(transfers: readonly TransferInput[], limits: CallLimits): Promise<TransferOutcome>[] {
    const { batcher } = transfers[0] ? this.laneOf(transfers[0]) : this.main;
    return transfers.map((transfer) => batcher.submit(transfer, limits));
  }

  followLeaders(): void {
    for (const { pipe } of this.lanes.values()) pipe.followLeader();
  }

  async drain(): Promise<void> {
    this.isClosing = true;
    await Promise.all(Array.from(this.lanes.values(), ({ batcher }) => batcher.drain()));
  }

  close(): void {
    for (const { pipe } of this.lanes.values()) pipe.close();
  }

  private laneOf(transfer: TransferInput): Lane {
    const { directory } = this.options;
    // A closed lane refuses the transfer.
    if (!directory.hasPartitionLeaders || this.isClosing) return this.main;
    const partition = payerPartition(transfer, directory.placement) ?? 0;
    return this.lanes.get(partition) ?? this.open(partition);
  }

  private open(partition: number): Lane {
    const { options } = this;
    const pipe: BatchPipe = new BatchPipe({ ...options, partition, onCapacity: () => batcher.flushSoon() });
    const batcher = new TransferBatcher({ ...options, pipe, placement: () => options.directory.placement });
    this.lanes.set(partition, { pipe, batcher });
    return { pipe, batcher };
  }
}
