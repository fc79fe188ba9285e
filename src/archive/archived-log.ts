import { type NamedGroup } from '../ledger/metadata/partition-names';
import { boundaryAfter, continuityViolation } from '../log/continuity';
import { type LogBoundary } from '../log/log-store';
import { errorText } from '../platform/error-text';
import { type Archive } from './archive';
import { ArchiveError } from './archive-error';
import { ArchivedHeads, type Head } from './archived-heads';
import {
  type ArchivedEntry,
  decodeLogObject,
  formatLogObjectName,
  type LogObject,
  type LogObjectName,
  paddedIndex,
  parseLogObjectName,
} from './log-object';
import { LIST_PAGE_SIZE } from './store/object-store';
import { UploadIntents } from './upload-intents';

const MAX_BACKWARD_NAMES = 50_000;

/** What a head says, together with the log objects that were stored after it. */
export interface Extent extends Omit<Head, 'last' | 'needed'> {
  /** The hash is known only if the head covers the last entry. */
  readonly last: Pick<LogBoundary, 'index' | 'nextOffset' | 'time'> & { readonly hash?: Buffer };
}

/**
 * Returns the group numbers of the streams that the head lists. Only streams created before the log time `before` are
 * included.
 */
export function streamGroupsOf({ streams }: Extent, before = Infinity): number[] {
  return streams
    .filter(({ createdAt }) => createdAt < before)
    .flatMap(({ firstGroup, partitions }) => Array.from({ length: partitions }, (_, i) => firstGroup + i));
}

/** Returns the partitions of the streams that the head lists. The head of an older release has no names. */
export function namedGroupsOf({ streams }: Extent): NamedGroup[] {
  return streams.flatMap(({ name: stream, firstGroup, partitions }) =>
    stream === undefined
      ? []
      : Array.from({ length: partitions }, (_, partition) => ({ group: firstGroup + partition, stream, partition })),
  );
}

/**
 * The log of one group of one cluster in the archive. Objects may overlap, because a former leader may still upload.
 * That is harmless, since all of them hold committed entries. All methods reject with ArchiveError.
 */
export class ArchivedLog {
  readonly folder: string;
  readonly heads: ArchivedHeads;
  readonly intents: UploadIntents;
  private readonly logFolder: string;

  constructor(
    readonly archive: Archive,
    readonly clusterId: string,
    readonly group: number,
  ) {
    this.folder = `${clusterId}/${group}/`;
    this.heads = new ArchivedHeads(archive, this.folder);
    this.intents = new UploadIntents(archive, this.folder);
    this.logFolder = `${this.folder}log/`;
  }

  /**
   * Returns how far the log is archived, or undefined if it has no head. Objects beyond the head count too: the writer
   * may have crashed before it wrote their head, and in the archive of an older release a late write may have undone it.
   */
  async extent(): Promise<Extent | undefined> {
    let extent: Extent | undefined = await this.heads.newest();
    if (!extent) return undefined;
    for await (const { lastIndex: index, nextOffset, lastTime: time } of this.objects(extent.last.index + 1)) {
      extent = { ...extent, last: { index, nextOffset, time }, completeUntil: Math.max(extent.completeUntil, time) };
    }
    return extent;
  }

  keyOf(name: LogObjectName): string {
    return this.logFolder + formatLogObjectName(name);
  }

  /** Yields the objects that end at or after `fromIndex`, ordered by their last index. */
  async *objects(fromIndex: number): AsyncGenerator<LogObjectName, void, undefined> {
    for await (const name of this.archive.names(this.logFolder, paddedIndex(fromIndex))) {
      const parsed = parseLogObjectName(name);
      if (parsed) yield parsed;
    }
  }

  /** Finds the first object that satisfies a monotonic condition. In a bucket, this is a binary search by pages. */
  async firstObject(
    lastIndex: number,
    satisfies: (name: LogObjectName) => boolean,
  ): Promise<LogObjectName | undefined> {
    if (this.archive.isFolder) {
      for await (const name of this.objects(0)) if (satisfies(name)) return name;
      return undefined;
    }
    let foundName: LogObjectName | undefined;
    for (let [low, high, from] = [0, lastIndex, 0]; low <= high; from = Math.floor((low + high) / 2)) {
      const names = await this.archive.store.list(this.logFolder, paddedIndex(from));
      const page = names.flatMap((name) => parseLogObjectName(name) ?? []);
      const at = page.findIndex(satisfies);
      foundName = page[at] ?? foundName;
      if (at > 0) break;
      if (at === 0 || names.length < LIST_PAGE_SIZE) high = from - 1;
      else low = (page.at(-1)?.lastIndex ?? from) + 1;
    }
    return foundName;
  }

  /**
   * Finds the object that contains the entry at `index`. `lastIndex` is the last archived entry, and is used only in
   * the error message.
   */
  async objectWith(index: number, lastIndex?: number): Promise<LogObjectName> {
    let next: LogObjectName | undefined;
    let listedCount = 0;
    // Objects may overlap, so an object that is listed later may begin at an earlier entry.
    for await (const name of this.objects(index)) {
      if (name.firstIndex <= index) return name;
      next ??= name;
      if (++listedCount === LIST_PAGE_SIZE) break;
    }
    throw this.missing(index, next ? next.firstIndex - 1 : lastIndex);
  }

  /**
   * Like `objectWith`, for a caller that goes backwards through the log. Each listing reaches twice as far back as the
   * one before it, up to a limit.
   */
  backwardFinder(lastIndex: number): (index: number) => Promise<LogObjectName> {
    const names: LogObjectName[] = [];
    let distance = 0;
    return async (index) => {
      while ((names.at(-1)?.firstIndex ?? 0) > index) names.pop();
      if (names.length === 0) {
        for await (const name of this.objects(Math.max(0, index - distance))) {
          names.push(name);
          if (name.lastIndex >= index) break;
        }
        if (names.length < MAX_BACKWARD_NAMES) distance = 2 * distance + 1;
      }
      const name = names.at(-1);
      return name && name.firstIndex <= index && index <= name.lastIndex ? name : this.objectWith(index, lastIndex);
    };
  }

  async load(name: LogObjectName): Promise<LogObject> {
    const key = this.keyOf(name);
    const content = await this.archive.read(key);
    try {
      return decodeLogObject(content, name, this.group);
    } catch (cause) {
      throw this.archive.error(key, `is damaged: ${errorText(cause).replace(/\.$/, '')}`, cause);
    }
  }

  /** Yields the entries after `before` up to `lastIndex`, and checks that each continues the hash chain. */
  async *entries(before: LogBoundary, lastIndex: number): AsyncGenerator<ArchivedEntry, void, undefined> {
    let end = before;
    if (end.index >= lastIndex) return;
    for await (const listedName of this.objects(end.index + 1)) {
      while (end.index < Math.min(listedName.lastIndex, lastIndex)) {
        const name = listedName.firstIndex <= end.index + 1 ? listedName : await this.objectWith(end.index + 1);
        const { entries } = await this.load(name);
        for (const entry of entries.slice(end.index + 1 - name.firstIndex, lastIndex + 1 - name.firstIndex)) {
          const problem = continuityViolation(end, entry.header, this.group);
          if (problem) throw this.archive.error(this.keyOf(name), `does not continue the log: ${problem}`);
          end = boundaryAfter(entry.header);
          yield entry;
        }
      }
      if (end.index >= lastIndex) return;
    }
    throw this.missing(end.index + 1, lastIndex);
  }

  /** Returns the error for a local log that has another history than this one. */
  mismatch(problem: string): ArchiveError {
    const advice =
      'This cluster was set back to an image, or a copy of it has written to the archive. To keep this cluster, ' +
      'give it another --archive-url';
    const head = this.archive.url + this.heads.copyKey;
    return new ArchiveError(`${head} does not match this node's log: ${problem}. ${advice}.`);
  }

  /** Returns the error for a missing object, with as much of the object's name as is known. */
  missing(fromIndex: number, toIndex: number | undefined): ArchiveError {
    const name = `${toIndex === undefined ? '*' : paddedIndex(toIndex)}-*`;
    const entries = toIndex === undefined ? `entry ${fromIndex}` : `entries ${fromIndex} to ${toIndex}`;
    return this.archive.error(this.logFolder + name, `is missing: no object has ${entries}`);
  }
}
