import { type RelayedMessage } from './relayed-message';

/** Below the default of `message.max.bytes`, which is 1 MiB. It also limits a whole request. */
const MAX_REQUEST_BYTES = 900 << 10;
/** Kafka frames each record with variable-length integers, which together take between these numbers of bytes. */
const MIN_FRAME_BYTES = 15;
const MAX_FRAME_BYTES = 35;

/** What one request carries for one partition of the topic. */
export interface Batch {
  readonly partition: number;
  readonly messages: readonly RelayedMessage[];
  /** An upper bound of the size of its records. */
  readonly bytes: number;
}

/**
 * Learns how large a batch may be from the broker's answers, since a producer need not have the permission to read the limit.
 *
 * Kafka checks each batch of a request separately, and the client does not tell which ones were stored when one is refused. So a
 * batch that is larger than any accepted so far is sent alone, and splitting it repeats no record.
 */
export class BatchSizes {
  private maxBytes = MAX_REQUEST_BYTES;
  private acceptedBytes = 0;

  /** Takes from the front of the partitions' queues, without changing them. Returns no batch if all are empty. */
  nextRequest(queues: ReadonlyMap<number, readonly RelayedMessage[]>): readonly Batch[] {
    const batches: Batch[] = [];
    let bytes = 0;
    for (const [partition, queue] of queues) {
      if (queue.length === 0) continue;
      const batch = this.firstBatch(partition, queue);
      if (batch.bytes > this.acceptedBytes) return [batch];
      bytes += batch.bytes;
      if (batches.length > 0 && bytes > MAX_REQUEST_BYTES) break;
      batches.push(batch);
    }
    return batches;
  }

  accept(batches: readonly Batch[]): void {
    for (const { bytes, messages } of batches) {
      const minBytes = bytes - messages.length * (MAX_FRAME_BYTES - MIN_FRAME_BYTES);
      this.acceptedBytes = Math.max(this.acceptedBytes, minBytes);
    }
  }

  /** Takes note of a request that was refused as too large. Returns false if it was a single record, which cannot be split. */
  shrink(batches: readonly Batch[]): boolean {
    // The limit of the topic may have been lowered.
    this.acceptedBytes = 0;
    if (batches.length > 1) return true;
    const { bytes, messages } = batches[0]!;
    if (messages.length === 1) return false;
    this.maxBytes = Math.floor(bytes / 2);
    return true;
  }

  private firstBatch(partition: number, queue: readonly RelayedMessage[]): Batch {
    const messages: RelayedMessage[] = [];
    let bytes = 0;
    for (const message of queue) {
      const size = sizeOf(message);
      if (messages.length > 0 && bytes + size > this.maxBytes) break;
      messages.push(message);
      bytes += size;
    }
    return { partition, messages, bytes };
  }
}

function sizeOf({ key, value, headers }: RelayedMessage): number {
  let bytes = key.length + value.length + MAX_FRAME_BYTES;
  for (const [name, text] of Object.entries(headers)) bytes += name.length + Buffer.byteLength(text);
  return bytes;
}
