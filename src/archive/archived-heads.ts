import { randomBytes } from 'node:crypto';
import { z } from 'zod';
import { MOMENT_SCHEMA } from '../group/moments';
import { BOUNDARY_SCHEMA } from '../raft/backup';
import { type Archive } from './archive';
import { ArchiveError, returnObjectError } from './archive-error';
import { COUNT_SCHEMA, paddedIndex, SEEN_OFFSETS_SCHEMA } from './log-object';

const HEAD_SCHEMA = z.object({
  clusterName: z.string(),
  /** The node that wrote this head. */
  nodeName: z.string(),
  partitions: COUNT_SCHEMA,
  /** The first archived entry, with the hash of the entry before it. */
  first: z.object({ index: COUNT_SCHEMA, offset: COUNT_SCHEMA, time: COUNT_SCHEMA, previousHash: z.string() }),
  last: BOUNDARY_SCHEMA,
  /** Every write that was acknowledged before this time is in the archive. */
  completeUntil: COUNT_SCHEMA,
  /** The offsets in other partitions that the archived entries depend on. */
  needed: SEEN_OFFSETS_SCHEMA,
  /** The index of the newest archived snapshot. This field and `streams` let a reader detect missing objects. */
  snapshotIndex: COUNT_SCHEMA.default(0),
  /** The streams in the catalog. Only group 0 has a catalog. The groups of a stream have consecutive numbers. */
  streams: z
    .array(
      z.object({
        name: z.string().optional(),
        firstGroup: COUNT_SCHEMA,
        partitions: COUNT_SCHEMA,
        createdAt: COUNT_SCHEMA,
      }),
    )
    .default([]),
  /** Whether a `HistoryCheck` covers the archived entries. An older release drops this field. */
  isHistoryChecked: z.boolean().optional(),
  /**
   * In group 0, the newest moment of all groups. Their logs reach it a little later. It is omitted if there is no other
   * group, and an older release drops it.
   */
  moment: MOMENT_SCHEMA.optional(),
});

/** A head records how far a group's log is archived. */
export type Head = z.output<typeof HEAD_SCHEMA>;

const NAME_PATTERN = /^\d{16}-(\d{16})-[0-9a-f]+$/;
/** A reader falls back to an older head if a newer one is damaged. It tries this many, and expiry keeps them. */
const USED_HEADS = 3;

/**
 * The heads of one group. Each is written once, under a name that sorts the newest head first, so a request that arrives
 * late cannot hide a newer head. The object `head` is a replaceable copy, which saves running nodes the listing of
 * a folder. Older releases also use it in a bucket. All methods reject with ArchiveError.
 */
export class ArchivedHeads {
  readonly copyKey: string;
  private readonly folder: string;
  /** The newest of the immutable heads that this instance has read or written. */
  private known: { readonly key: string; readonly head: Head } | undefined;
  private lastSeenCopy: Head | undefined;

  constructor(
    private readonly archive: Archive,
    groupFolder: string,
  ) {
    this.copyKey = `${groupFolder}head`;
    this.folder = `${groupFolder}heads/`;
  }

  get isCopyStale(): boolean {
    return newerOf(this.lastSeenCopy, this.known?.head) !== this.lastSeenCopy;
  }

  /** Whether the copy lacks more than a later time. */
  get isCopyBehind(): boolean {
    const copy = this.lastSeenCopy;
    const head = this.known?.head;
    return this.isCopyStale && (copy?.last.index !== head?.last.index || copy?.snapshotIndex !== head?.snapshotIndex);
  }

  /** Returns the newest intact head, or undefined if there is no head. Rejects if all the heads are unusable. */
  async newest(): Promise<Head | undefined> {
    const copy = await this.readCopy();
    let failure = copy instanceof ArchiveError ? copy : undefined;
    let known: typeof this.known;
    for (const key of await this.usedKeys()) {
      const head = await this.find(key).catch(returnObjectError);
      if (head instanceof ArchiveError) failure ??= head;
      else if (head) known = { key, head };
      if (known) break;
    }
    this.known = known;
    const head = newerOf(copy instanceof ArchiveError ? undefined : copy, known?.head);
    if (!head && failure) throw failure;
    return head;
  }

  /**
   * Like `newest`, but cheaper, and in a folder it may miss another node's latest head. A node that continues from
   * an older head merely uploads some entries twice.
   */
  async recent(): Promise<Head | undefined> {
    const { known } = this;
    if (known && !this.archive.isFolder) {
      const [name] = await this.archive.store.list(this.folder, '', 1);
      return name !== undefined && this.folder + name === known.key
        ? newerOf(known.head, this.lastSeenCopy)
        : this.newest();
    }
    // The known head is looked up again, because the archive may have been replaced with an older copy of itself.
    if (!known || !(await this.archive.store.get(known.key))) return this.newest();
    const copy = await this.readCopy();
    return !copy || copy instanceof ArchiveError ? this.newest() : newerOf(copy, known.head);
  }

  /** Stores a new head, and returns the size of the object. */
  async write(head: Head): Promise<number> {
    const key = `${this.folder}${sortKeyOf(head)}-${randomBytes(4).toString('hex')}`;
    const bytes = await this.archive.write(key, [encodeHead(head)]);
    this.known = { key, head };
    return bytes;
  }

  /** Replaces the copy with the newest known head, and returns the size of the object. */
  async writeCopy(): Promise<number> {
    if (!this.known) return 0;
    const { head } = this.known;
    const bytes = await this.archive.write(this.copyKey, [encodeHead(head)]);
    this.lastSeenCopy = head;
    return bytes;
  }

  /** Returns the keys of the immutable heads that a reader may use, newest first. */
  async usedKeys(): Promise<readonly string[]> {
    const keys: string[] = [];
    for await (const name of this.archive.names(this.folder)) {
      if (NAME_PATTERN.test(name) && keys.push(this.folder + name) === USED_HEADS) break;
    }
    return keys;
  }

  /** Yields the keys of the heads from before a log time that no reader uses. */
  async *supersededKeys(before: number): AsyncGenerator<string, void, undefined> {
    let count = 0;
    for await (const name of this.archive.names(this.folder)) {
      const [, time] = NAME_PATTERN.exec(name) ?? [];
      if (time !== undefined && ++count > USED_HEADS && inverted(Number(time)) < before) yield this.folder + name;
    }
  }

  /** Returns how far the log was archived at a log time, looking no further than `lastIndex`, or 0 if no head says. */
  async indexAt(time: number, lastIndex: number): Promise<number> {
    const after = `${paddedIndex(inverted(lastIndex))}-${paddedIndex(inverted(time))}`;
    for await (const name of this.archive.names(this.folder, after)) {
      const [, until] = NAME_PATTERN.exec(name) ?? [];
      if (until !== undefined && inverted(Number(until)) <= time) return inverted(Number.parseInt(name, 10));
    }
    return 0;
  }

  /**
   * Yields the intact heads that end at or before `lastIndex`, newest first. Of those that are complete up to the
   * log time `until`, only the oldest is read.
   */
  async *before(lastIndex: number, until = Infinity): AsyncGenerator<Head, void, undefined> {
    let skipped: string | undefined;
    const intact = async (name: string): Promise<Head[]> => {
      const head = await this.find(this.folder + name).catch(returnObjectError);
      return head && !(head instanceof ArchiveError) ? [head] : [];
    };
    for await (const name of this.archive.names(this.folder, paddedIndex(inverted(lastIndex)))) {
      const [, time] = NAME_PATTERN.exec(name) ?? [];
      if (time === undefined) continue;
      const isLate = inverted(Number(time)) >= until;
      if (skipped !== undefined && !isLate) yield* await intact(skipped);
      skipped = isLate ? name : undefined;
      if (!isLate) yield* await intact(name);
    }
    if (skipped !== undefined) yield* await intact(skipped);
  }

  async find(key: string): Promise<Head | undefined> {
    const content = await this.archive.find(key);
    return content && this.archive.parseJson(key, content, HEAD_SCHEMA);
  }

  private async readCopy(): Promise<Head | ArchiveError | undefined> {
    const copy = await this.find(this.copyKey).catch(returnObjectError);
    this.lastSeenCopy = copy instanceof ArchiveError ? undefined : copy;
    return copy;
  }
}

function encodeHead(head: Head): Buffer {
  return Buffer.from(JSON.stringify(z.encode(HEAD_SCHEMA, head)));
}

/** S3 lists names only in ascending order, so the numbers in them count down. */
function inverted(value: number): number {
  return Number.MAX_SAFE_INTEGER - value;
}

function sortKeyOf({ last, completeUntil }: Head): string {
  return `${paddedIndex(inverted(last.index))}-${paddedIndex(inverted(completeUntil))}`;
}

/** Returns the first head unless the second one is newer. */
function newerOf(first: Head | undefined, second: Head | undefined): Head | undefined {
  return !first || (second && sortKeyOf(second) < sortKeyOf(first)) ? second : first;
}
