import { type ConsumerFilter } from '../commands/commands';

export interface ConsumerSettings {
  /** Undefined until a member or an operator has brought one under rules version 10, and for a webhook. */
  readonly filter?: ConsumerFilter | undefined;
  /**
   * Health reports the consumer once its oldest unprocessed record is older than this, or never if it is 0. Undefined
   * for the default of the nodes.
   */
  readonly maxAgeMs?: number | undefined;
}

/** A named consumer's positions in the partitions of one stream, and its settings. */
export interface ConsumerPositions extends ConsumerSettings {
  readonly consumer: string;
  /** Empty for the default stream. */
  readonly stream: string;
  /**
   * Ownership epoch of each partition. The epoch increases whenever another member takes over the partition, and is 0
   * if the partition was never assigned.
   */
  readonly epochs: Uint32Array;
  /** For each partition, the offset before which all records have been processed. */
  readonly offsets: Float64Array;
}

/**
 * Returns the offset of the first record that a consumer has yet to process, even if retention has deleted it.
 * @param firstOffset the first retained record, at which a partition that was never assigned starts
 */
export function firstUnprocessed(
  { epochs, offsets }: ConsumerPositions,
  partition: number,
  firstOffset: number,
): number {
  const offset = offsets[partition] ?? 0;
  return offset === 0 && !epochs[partition] ? firstOffset : offset;
}

/** Counts the length of each item and one more, so that empty items are not free. */
export function sizeOfFilter(filter: ConsumerFilter | undefined): number {
  if (!filter) return 0;
  return [...filter.eventTypes, ...filter.accounts, ...filter.ledgers].reduce((sum, item) => sum + item.length + 1, 0);
}

/** The positions and settings of consumers. This table is empty in every group except group 0. */
export class PositionTable {
  private readonly byStream = new Map<string, Map<string, ConsumerPositions>>();
  /** Total number of positions, summed over all consumers. */
  partitions = 0;
  /** The sum of `sizeOfFilter` over all consumers. */
  filterSize = 0;

  find(consumer: string, stream: string): ConsumerPositions | undefined {
    return this.byStream.get(stream)?.get(consumer);
  }

  ofStream(stream: string): readonly ConsumerPositions[] {
    return [...(this.byStream.get(stream)?.values() ?? [])];
  }

  all(): readonly ConsumerPositions[] {
    return [...this.byStream.values()].flatMap((consumers) => [...consumers.values()]);
  }

  /**
   * Returns the positions of a consumer. First adds the consumer if it is new, and extends its positions to at least
   * `partitions` partitions. Each added position points to the partition's first record.
   */
  extend(consumer: string, stream: string, partitions: number): ConsumerPositions {
    const existing = this.find(consumer, stream);
    if (existing && existing.epochs.length >= partitions) return existing;
    const extendedPositions = {
      ...existing,
      consumer,
      stream,
      epochs: new Uint32Array(partitions),
      offsets: new Float64Array(partitions),
    };
    extendedPositions.epochs.set(existing?.epochs ?? []);
    extendedPositions.offsets.set(existing?.offsets ?? []);
    this.restore(extendedPositions);
    return extendedPositions;
  }

  /** Adds the consumer, or replaces the one with the same name without changing the order. */
  restore(positions: ConsumerPositions): void {
    const { consumer, stream, epochs, filter } = positions;
    this.subtract(this.find(consumer, stream));
    let consumers = this.byStream.get(stream);
    if (!consumers) this.byStream.set(stream, (consumers = new Map<string, ConsumerPositions>()));
    consumers.set(consumer, positions);
    this.partitions += epochs.length;
    this.filterSize += sizeOfFilter(filter);
  }

  delete(consumer: string, stream: string): void {
    this.subtract(this.find(consumer, stream));
    const consumers = this.byStream.get(stream);
    consumers?.delete(consumer);
    // Remove the empty stream entry, because the state hash depends on the order of the entries. A state restored from
    // a snapshot would not have this entry either.
    if (consumers?.size === 0) this.byStream.delete(stream);
  }

  deleteStream(stream: string): void {
    for (const positions of this.ofStream(stream)) this.subtract(positions);
    this.byStream.delete(stream);
  }

  private subtract(positions: ConsumerPositions | undefined): void {
    this.partitions -= positions?.epochs.length ?? 0;
    this.filterSize -= sizeOfFilter(positions?.filter);
  }
}
