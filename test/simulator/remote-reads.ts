import type { ReplicaResponse } from '../../src/group/peers/peer-replica';
import { decodeValue } from '../../src/group/queries/value-codec';
import { violated } from './violation';

/**
 * Checks the responses that one process gets from partitions on other nodes. No response may come from an older state
 * than a response that arrived before the request was sent. Clients would notice such a response only rarely.
 */
export class RemoteReads {
  /** For each partition, the times at which the highest applied index rose. */
  private readonly highest = new Map<number, { readonly at: number; readonly index: number }[]>();

  answered(partition: number, sentAt: number, now: number, body: Buffer): void {
    const { appliedIndex } = decodeValue(body) as ReplicaResponse;
    const rises = this.highest.get(partition) ?? [];
    const seen = rises.findLast(({ at }) => at < sentAt)?.index ?? 0;
    if (appliedIndex < seen)
      violated('monotonic reads', `partition ${partition} answered from index ${appliedIndex} after index ${seen}`);
    if (appliedIndex > (rises.at(-1)?.index ?? 0)) rises.push({ at: now, index: appliedIndex });
    this.highest.set(partition, rises);
  }
}
