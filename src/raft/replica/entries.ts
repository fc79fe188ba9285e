import { payloadOf, readHeader, verifyBatch, type BatchHeader } from '../../log/batch';
import type { LogStore } from '../../log/log-store';
import { decodeConfiguration, EntryKind, type Configuration, type Entry, type LogView } from '../core';

/**
 * Converts a sealed batch to the core's `Entry` type. The batch's bytes were already verified when they were received
 * or read from disk.
 */
export function entryOf(batch: Buffer): Entry {
  const { index, term, kind } = readHeader(batch);
  if (kind !== EntryKind.configuration) return { index, term, kind, data: batch };
  return { index, term, kind, data: batch, config: decodeConfiguration(payloadOf(batch)) };
}

/**
 * Throws if the batch is corrupt, or if its header does not match the index, term, kind and group that the peer
 * declared.
 */
export function verifyEntry(entry: Entry, group: number): void {
  const header = verifyBatch(entry.data);
  if (
    header.index !== entry.index ||
    header.term !== entry.term ||
    header.kind !== entry.kind ||
    header.group !== group
  ) {
    throw new Error(
      `A peer sent batch ${header.index} of term ${header.term}, kind ${header.kind}, group ${header.group}` +
        ` labelled as entry ${entry.index} of term ${entry.term}, kind ${entry.kind}, group ${group}.`,
    );
  }
}

/** The part of the log store that the core reads. */
export function logView(log: LogStore): LogView {
  return new StoreView(log);
}

/** This is a class, because V8 cannot optimize the getters of an object literal that exists once for each group. */
class StoreView implements LogView {
  constructor(private readonly log: LogStore) {}

  get firstIndex(): number {
    return this.log.firstIndex;
  }

  get lastIndex(): number {
    return this.log.lastIndex;
  }

  termAt(index: number): number | undefined {
    return this.log.termAt(index);
  }

  cachedEntries(from: number, maxBytes: number, maxCount: number): Entry[] | undefined {
    return this.log.cached(from, maxBytes)?.slice(0, maxCount).map(entryOf);
  }
}

const SCAN_BYTES = 1 << 20;

export interface IndexedConfiguration {
  readonly index: number;
  readonly configuration: Configuration;
}

/**
 * Returns every configuration in the log above index `after`, in ascending order. Membership is always recomputed from
 * the log.
 * @param onBatch called for every batch that is read, so that other startup checks don't have to read the log again
 */
export async function configurationsAbove(
  log: LogStore,
  after: number,
  onBatch?: (header: BatchHeader, batch: Buffer) => void,
): Promise<IndexedConfiguration[]> {
  const foundConfigurations: IndexedConfiguration[] = [];
  for (let from = Math.max(after + 1, log.firstIndex); from <= log.lastIndex;) {
    const batches = await log.read(from, SCAN_BYTES);
    if (batches.length === 0) throw new Error(`The log should hold batch ${from}, but reading it returned nothing.`);
    for (const batch of batches) {
      const header = readHeader(batch);
      from = header.index + 1;
      onBatch?.(header, batch);
      if (header.kind !== EntryKind.configuration) continue;
      foundConfigurations.push({ index: header.index, configuration: decodeConfiguration(payloadOf(batch)) });
    }
  }
  return foundConfigurations;
}
