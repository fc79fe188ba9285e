import { type RelayedMessage } from './relayed-message';

/**
 * Maximum size of a batch, and also of a whole request. The limit is below Kafka's default `message.max.bytes` of 1
 * MiB.
 */
const MAX_REQUEST_BYTES = 900 << 10;
/** Maximum size of the variable-length integers with which Kafka frames each record. */
const MAX_FRAME_BYTES = 35;

/** The messages that one request carries for one partition of the topic. */
export interface Batch {
  readonly partition: number;
  readonly messages: readonly RelayedMessage[];
  /** Upper bound on the size of the batch's records. */
  readonly bytes: number;
}

/**
 * Learns the maximum batch size from the broker's responses, because a producer may lack the permission to read that
 * limit.
 */
export class BatchSizes {
  private maxBytes = MAX_REQUEST_BYTES;

  /**
   * Builds the next request from the first messages in each partition's queue. The queues are not modified. Returns an
   * empty list if all queues are empty.
   */
  nextRequest(queues: ReadonlyMap<number, readonly RelayedMessage[]>): readonly Batch[] {
    const batches: Batch[] = [];
    let bytes = 0;
    for (const [partition, queue] of queues) {
      if (queue.length === 0) continue;
      const batch = this.firstBatch(partition, queue);
      bytes += batch.bytes;
      if (batches.length > 0 && bytes > MAX_REQUEST_BYTES) break;
      batches.push(batch);
    }
    return batches;
  }

  /**
   * Records that a batch was rejected as too large. Returns false if the batch held only one record and so cannot be
   * split.
   */
  shrink({ bytes, messages }: Batch): boolean {
    if (messages.length === 1) return false;
    this.maxBytes = Math.min(this.maxBytes, Math.floor(bytes / 2));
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
