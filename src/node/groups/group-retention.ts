import { FIRST_STREAM_GROUP } from '../../ledger/metadata/catalog-table';
import { hasOwnRetention, type StreamRetention } from '../../ledger/metadata/stream-retention';
import type { CatalogReader } from '../../ledger/reader';

const KEEP_ALL: StreamRetention = {};

/** Finds the retention limits of stream partitions. It caches the streams, because every partition asks often. */
export class GroupRetention {
  private readonly cache = new WeakMap<CatalogReader, { revision: number; streams: Map<string, StreamRetention> }>();

  /**
   * Returns the limits that replace the node's retention flags for a group, or undefined if the flags apply.
   * @param catalog undefined while the node is catching up, when the catalog may show limits that were raised since
   */
  of(group: number, catalog: CatalogReader | undefined): StreamRetention | undefined {
    if (group < FIRST_STREAM_GROUP) return undefined;
    const stream = catalog && this.streamsOf(catalog).get(catalog.group(group)?.stream ?? '');
    if (!stream) return KEEP_ALL;
    return hasOwnRetention(stream) ? stream : undefined;
  }

  private streamsOf(catalog: CatalogReader): ReadonlyMap<string, StreamRetention> {
    const cached = this.cache.get(catalog);
    if (cached?.revision === catalog.revision) return cached.streams;
    const streams = new Map(catalog.streams().map((stream) => [stream.name, stream]));
    this.cache.set(catalog, { revision: catalog.revision, streams });
    return streams;
  }
}
