import { firstPayerHandle } from '../../ledger/codecs/packed-rows';
import { partitionOfHandle } from '../../placement/account-placement';
import { BatchPipe, type BatchPipeOptions } from './batch-pipe';

/**
 * The pipes that carry packed rows. If the partitions of the ledger are on different nodes, a batch goes to the leader of
 * its first payer's partition, so that no node has to forward a batch that stays within one partition. All pipes share
 * one limit of batches in flight.
 */
export class RowPipes {
  private readonly pipesByPartition = new Map<number, BatchPipe>();

  constructor(private readonly options: Omit<BatchPipeOptions, 'partition'>) {}

  /** How many more batches may be sent now. */
  get capacity(): number {
    const { maxInFlight } = this.options;
    let capacity = maxInFlight;
    for (const pipe of this.pipesByPartition.values()) capacity -= maxInFlight - pipe.capacity;
    return capacity;
  }

  /** @param rows at least one row */
  pipeFor(rows: Uint8Array): BatchPipe {
    const partition = this.partitionOf(rows);
    let pipe = this.pipesByPartition.get(partition);
    if (!pipe) this.pipesByPartition.set(partition, (pipe = new BatchPipe({ ...this.options, partition })));
    return pipe;
  }

  followLeaders(): void {
    for (const pipe of this.pipesByPartition.values()) pipe.followLeader();
  }

  async drain(): Promise<void> {
    await Promise.all([...this.pipesByPartition.values()].map((pipe) => pipe.drain()));
  }

  close(): void {
    for (const pipe of this.pipesByPartition.values()) pipe.close();
  }

  private partitionOf(rows: Uint8Array): number {
    const { directory } = this.options;
    if (!directory.hasPartitionLeaders) return 0;
    const partition = partitionOfHandle(firstPayerHandle(rows));
    // Any node can refuse a handle that belongs to no partition.
    return partition < directory.placement.partitions ? partition : 0;
  }
}
