/**
 * Finds a consistent cut across the logs of a ledger's partitions. A record in one partition can depend on a record in
 * another: the payee is credited because the payer's partition decided so. A record must not be kept without the record
 * it depends on, or money would be created or lost. Keeping a record without its dependents is harmless, since the next
 * leader resumes from there (see cross-transfer.ts).
 *
 * A dependent record lists the offsets that its sender had seen (see seen-offsets.ts). A sender sees only committed
 * records. So if the ends of all partitions are read after some point in time, the cut keeps everything that was
 * committed before that point.
 */
import { type SeenOffset, readSeenOffsets } from '../ledger/codecs/seen-offsets';
import { BatchKind, payloadOf, readHeader } from '../log/batch';
import { chunksIfValid, RecordType } from '../log/chunk';

/** Where the log of a partition ends. */
export interface PartitionEnd {
  readonly lastIndex: number;
  readonly nextOffset: number;
}

/** An entry that depends on records in other partitions. */
export interface DependentEntry {
  readonly index: number;
  /** Offset of its first record. */
  readonly baseOffset: number;
  readonly seen: readonly SeenOffset[];
}

export interface PartitionLog extends PartitionEnd {
  /** The dependent entries of this log, in ascending order. */
  readonly dependents: readonly DependentEntry[];
}

/**
 * Returns where to cut each partition's log. The cut keeps as many entries as possible without keeping a record whose
 * dependencies are cut off.
 */
export function consistentCut(logs: readonly PartitionLog[]): readonly PartitionEnd[] {
  const ends: PartitionEnd[] = logs.map(({ lastIndex, nextOffset }) => ({ lastIndex, nextOffset }));
  const isIncluded = ({ partition, nextOffset }: SeenOffset): boolean =>
    nextOffset <= (ends[partition]?.nextOffset ?? 0);
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const [partition, { dependents }] of logs.entries()) {
      const { lastIndex } = ends[partition] as PartitionEnd;
      const firstUnsatisfiedEntry = dependents.find(({ index, seen }) => index <= lastIndex && !seen.every(isIncluded));
      if (!firstUnsatisfiedEntry) continue;
      ends[partition] = { lastIndex: firstUnsatisfiedEntry.index - 1, nextOffset: firstUnsatisfiedEntry.baseOffset };
      hasChanged = true;
    }
  }
  return ends;
}

/** Returns the dependencies of a batch, or undefined if it declares none. */
export function dependentEntry(batch: Buffer): DependentEntry | undefined {
  const { kind, index, baseOffset } = readHeader(batch);
  if (kind !== BatchKind.Records) return undefined;
  const seen = chunksIfValid(payloadOf(batch)).flatMap((chunk) =>
    // When several steps are sent in one chunk, only the first record lists the dependencies.
    chunk.type === RecordType.Ledger && chunk.width === 0 ? readSeenOffsets(chunk.record(0)) : [],
  );
  return seen.length === 0 ? undefined : { index, baseOffset, seen };
}
