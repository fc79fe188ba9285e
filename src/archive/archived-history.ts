import { type BatchHeader } from '../log/batch';
import { type LogBoundary } from '../log/log-store';
import { type FetchedBatch } from '../log/fetched-batches';
import { type ArchiveError, isObjectError } from './archive-error';
import { type Head } from './archived-heads';
import { ArchivedLog } from './archived-log';
import { LogCursors } from './log-cursors';
import { type ArchivedEntry, type LogObject, type LogObjectName, withOutcomes } from './log-object';

/** The part of a group's history that one cluster has archived. */
export interface Span {
  readonly log: ArchivedLog;
  readonly first: Head['first'];
  /** The last entry of the span. The cluster may have archived later entries, but a restore discarded them. */
  readonly lastIndex: number;
}

interface OpenSpan extends Span {
  readonly cursors: LogCursors;
}

/** A quiet ledger has one small object for each interval, so a read downloads up to this many more at once. */
const READ_AHEAD_OBJECTS = 16;
/** Maximum number of cached objects. Several are kept, because readers may be at different places in the history. */
const MAX_CACHED_OBJECTS = 4;

/** The log objects that were read last. All groups of a node share one cache. */
export class LogObjectCache {
  private readonly recentObjects: { readonly folder: string; readonly object: LogObject }[] = [];

  find({ folder }: ArchivedLog, contains: (first: BatchHeader, last: BatchHeader) => boolean): LogObject | undefined {
    return this.recentObjects.find(({ folder: cachedObject, object: { entries } }) => {
      return cachedObject === folder && contains(entries[0].header, (entries.at(-1) ?? entries[0]).header);
    })?.object;
  }

  async load(log: ArchivedLog, name: LogObjectName): Promise<LogObject> {
    const object = await log.load(name);
    this.recentObjects.unshift({ folder: log.folder, object });
    this.recentObjects.splice(MAX_CACHED_OBJECTS);
    return object;
  }
}

/**
 * Reads old entries of a group from the archive. If this cluster was restored from another cluster, its own archive
 * begins where the restore began. Older entries are in the other cluster's folder, and the hash chain identifies that
 * folder. All methods reject with ArchiveError.
 */
export class ArchivedHistory {
  /** The archive has no record before this offset. The value is 0 until a read has found where the archive begins. */
  firstOffset = 0;
  /** The known spans, newest first. */
  private readonly spans: OpenSpan[] = [];

  /** @param localStart returns the boundary before the first entry that is on the local disk */
  constructor(
    private readonly ownLog: ArchivedLog,
    private readonly localStart: () => LogBoundary,
    private readonly cache = new LogObjectCache(),
    /** Rejects if the archive is not mounted, so that its entries are not reported as dropped. */
    private readonly assertPresent?: () => Promise<void>,
  ) {}

  /** Returns about `maxBytes` of entries, or none if the archive begins after `fromIndex`. */
  async batches(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]> {
    const span = await this.findSpan(({ index }) => index <= fromIndex);
    if (!span) return [];
    const { log, lastIndex } = span;
    const cached = this.cache.find(log, (first, last) => first.index <= fromIndex && fromIndex <= last.index);
    const entries = cached?.entries ?? (await this.loadFrom(span, fromIndex, maxBytes));
    const foundBatches: FetchedBatch[] = [];
    let bytes = 0;
    for (const entry of entries.slice(fromIndex - entries[0]!.header.index)) {
      if (entry.header.index > lastIndex || (bytes >= maxBytes && foundBatches.length > 0)) break;
      foundBatches.push(await withOutcomes(entry));
      bytes += entry.batch.length;
    }
    return foundBatches;
  }

  /**
   * Returns the index of the entry that contains the record at `offset`, or undefined if the archive begins after that
   * record.
   */
  async indexOfOffset(offset: number): Promise<number | undefined> {
    const span = await this.findSpan((first) => first.offset <= offset);
    if (!span) return undefined;
    const endsAfterOffset = ({ baseOffset, count }: BatchHeader): boolean => baseOffset + count > offset;
    const cachedObject = this.cache.find(
      span.log,
      (first, last) => first.baseOffset <= offset && endsAfterOffset(last),
    );
    const { entries } = cachedObject ?? (await this.loadObjectAtOffset(span, offset));
    const header = entries.find((entry) => endsAfterOffset(entry.header))?.header;
    if (header && header.baseOffset <= offset) return header.index;
    span.cursors.forget();
    throw span.log.missing(entries[0].header.index - 1, undefined);
  }

  /** Returns the entries of the object that has `index`, and of as many later objects as probably fit into `maxBytes`. */
  private async loadFrom(span: OpenSpan, index: number, maxBytes: number): Promise<readonly ArchivedEntry[]> {
    const [name, ...following] = await span.cursors.fromIndex(index);
    let entries: readonly ArchivedEntry[] = (await this.load(span, name)).entries;
    const bytes = entries.reduce((sum, { batch }) => sum + batch.length, 0);
    const count = Math.min(READ_AHEAD_OBJECTS, Math.max(0, Math.floor(maxBytes / bytes) - 1));
    const bytesPerRecord = bytes / Math.max(1, name.nextOffset - entries[0]!.header.baseOffset);
    const fitting = following
      .slice(0, count)
      .filter((next) => (next.nextOffset - name.nextOffset) * bytesPerRecord < maxBytes);
    for (const read of await Promise.allSettled(fitting.map((next) => span.log.load(next)))) {
      // The read that begins with this object reports a failure or a gap, and handles an overlap.
      if (read.status === 'rejected' || read.value.entries[0].header.index !== name.firstIndex + entries.length) break;
      entries = entries.concat(read.value.entries);
    }
    return entries;
  }

  private async load({ log, cursors }: OpenSpan, name: LogObjectName): Promise<LogObject> {
    try {
      return await this.cache.load(log, name);
    } catch (error) {
      if (isObjectError(error)) cursors.forget();
      throw error;
    }
  }

  private async loadObjectAtOffset(span: OpenSpan, offset: number): Promise<LogObject> {
    const { log, cursors, lastIndex: spanEnd } = span;
    const lastIndex = Number.isFinite(spanEnd) ? spanEnd : this.localStart().index;
    const name = await cursors.withOffset(offset, lastIndex);
    if (!name) throw log.archive.error(log.folder, `does not have the record at offset ${offset}`);
    return this.load(span, name);
  }

  private async findSpan(beginsEarlyEnough: (first: Head['first']) => boolean): Promise<OpenSpan | undefined> {
    for (let at = 0; ; at++) {
      const newerSpan = this.spans[at - 1];
      const span =
        this.spans[at] ?? (newerSpan ? await findSpanBefore(this.ownLog, newerSpan.first) : await this.newestSpan());
      if (!span) {
        await this.assertPresent?.();
        if (newerSpan) this.firstOffset = newerSpan.first.offset;
        return undefined;
      }
      const openSpan = (this.spans[at] ??= { ...span, cursors: new LogCursors(span.log) });
      this.firstOffset = Math.min(this.firstOffset, span.first.offset);
      if (beginsEarlyEnough(span.first)) return openSpan;
    }
  }

  /**
   * Returns the span of this cluster. If the cluster has not archived anything yet, the span begins at the start of the
   * local log.
   */
  private async newestSpan(): Promise<Span> {
    const { index, nextOffset, time, hash } = this.localStart();
    const localLogStart = { index: index + 1, offset: nextOffset, time, previousHash: hash.toString('hex') };
    const head = await this.ownLog.heads.newest();
    if (!head) await this.assertPresent?.();
    return { log: this.ownLog, first: head?.first ?? localLogStart, lastIndex: Infinity };
  }
}

/** Finds the cluster whose archived log contains the entry just before `next`. */
export async function findSpanBefore({ archive, group }: ArchivedLog, next: Head['first']): Promise<Span | undefined> {
  const lastIndex = next.index - 1;
  let failure: ArchiveError | undefined;
  for (const clusterId of await archive.clusters()) {
    const log = new ArchivedLog(archive, clusterId, group);
    try {
      const head = await log.extent();
      if (!head || head.first.index > lastIndex || head.last.index < lastIndex) continue;
      const name = await log.objectWith(lastIndex);
      const entry = (await log.load(name)).entries[lastIndex - name.firstIndex];
      if (entry?.header.hash.toString('hex') === next.previousHash) return { log, first: head.first, lastIndex };
    } catch (error) {
      // An unrelated cluster may use another encryption key. An error in reading one cluster's folder therefore
      // matters only if no other cluster has the entry.
      if (!isObjectError(error)) throw error;
      failure ??= error;
    }
  }
  if (failure) throw failure;
  return undefined;
}
