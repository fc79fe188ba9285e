import { type Moment } from '../group/moments';
import { listedIn } from '../group/pages/group-attachments';
import { type StoredEntry } from '../group/storage/stored-entries';
import { type SeenOffset } from '../ledger/codecs/seen-offsets';
import { type BatchHeader, readHeader } from '../log/batch';
import { boundaryAfter, continuityViolation } from '../log/continuity';
import { dependentEntry } from '../partitions/consistent-cut';
import { type Attachment, type AttachmentStore, type SnapshotStore } from '../raft/snapshot';
import { ArchiveError, returnObjectError } from './archive-error';
import { type Head } from './archived-heads';
import { type ArchivedLog } from './archived-log';
import { ArchivedSnapshots, type PartReader } from './archived-snapshots';
import { encodeEntry, encodeLogObjectStart, type LogObjectName } from './log-object';

/** The log and snapshots of a local group, as the uploader reads them. */
export interface UploadSource {
  /** Returns the lowest log index that this node or a peer still has. */
  firstAvailableIndex(): Promise<number>;
  /** Reads one or more applied entries. Rejects if no node has them. */
  read(fromIndex: number, maxBytes: number): Promise<readonly StoredEntry[]>;
  /** The streams in the applied state. */
  streams(): Head['streams'];
  readonly snapshots: Pick<SnapshotStore, 'newest' | 'newestValid' | 'read'>;
  /** Once the archive has a snapshot, it needs another only if this index is newer. Defaults to the newest index. */
  regularSnapshotIndex?(): number;
  readonly attachments: Pick<AttachmentStore, 'checkChecksums' | 'read'>;
}

export interface Uploader extends Pick<Head, 'clusterName' | 'nodeName' | 'partitions'> {
  readonly nodeId: string;
  /** Called with the size of each stored object. */
  readonly onStored: (bytes: number) => void;
  /** Rejects if the cluster's archive is not at its address. An upload counts only if this succeeds afterwards. */
  readonly assertPresent: () => Promise<void>;
  readonly signal: AbortSignal;
}

/**
 * The target size of a log object. Entries are read and added until the object reaches this size. Sealing an object
 * blocks the event loop for a few milliseconds.
 */
export const LOG_OBJECT_BYTES = 4 << 20;
const READ_CHUNK_BYTES = 512 << 10;

/**
 * Uploads the log and the snapshots of one group. Each upload begins at the head in the archive, so a new leader needs
 * nothing from the old one.
 */
export class GroupUploader {
  /** The head of this node's last upload. */
  uploadedHead: Head | undefined;
  private readonly snapshots: ArchivedSnapshots;
  /** Index of the newest snapshot that is known to be archived. */
  private snapshotIndex = 0;
  /** Index of an archived snapshot that has lost an object. */
  private brokenIndex: number | undefined;
  /** A list stands for the attachments that it lists, which are therefore uploaded before it. */
  private readonly archivedAttachments = new Set<string>();

  constructor(
    private readonly log: ArchivedLog,
    private readonly source: UploadSource,
    private readonly uploader: Uploader,
  ) {
    this.snapshots = new ArchivedSnapshots(log);
  }

  /** The archive is known to have this node's history up to this entry. */
  private get uploadedIndex(): number {
    return this.uploadedHead?.last.index ?? 0;
  }

  get archivedSnapshotIndex(): number {
    return this.snapshotIndex;
  }

  /** A snapshot waits for its log entries, because nothing else shows that it belongs to the archived history. */
  get hasNewSnapshot(): boolean {
    if ((this.source.snapshots.newest?.meta.index ?? 0) > this.uploadedIndex) return false;
    if (this.brokenIndex !== undefined) return true;
    const regularIndex = this.snapshotIndex > 0 ? this.source.regularSnapshotIndex?.() : undefined;
    return (regularIndex ?? this.source.snapshots.newest?.meta.index ?? 0) > this.snapshotIndex;
  }

  /**
   * Uploads the applied entries up to `lastIndex`, and yields the archived index after each step.
   * @param archived the head as it was read before `lastIndex` was chosen
   * @param completeUntil a log time, or 0 if unknown. All writes acknowledged before it are at or before `lastIndex`.
   * @param moment replaces that of the head
   */
  async *uploadLog(
    archived: Head | undefined,
    lastIndex: number,
    completeUntil: number,
    moment = earlierMoment(archived),
  ): AsyncGenerator<number, void, undefined> {
    let head = archived;
    const streams = this.source.streams();
    if (head) await this.assertSameHistory(head, lastIndex);
    else this.forgetSnapshots();
    let next = head ? head.last.index + 1 : await this.source.firstAvailableIndex();
    if (!head && this.uploadedIndex > 0 && next > 1) {
      const advice = 'Put the folder back, or begin a new archive with another --archive-url';
      throw this.log.archive.error(this.log.folder, `is gone, and the nodes have dropped a part of its log. ${advice}`);
    }
    do {
      this.uploader.signal.throwIfAborted();
      if (next <= lastIndex) head = await this.uploadObject(head, next, lastIndex);
      if (!head) return;
      next = head.last.index + 1;
      const newCompleteUntil = Math.max(head.completeUntil, head.last.time, next > lastIndex ? completeUntil : 0);
      const snapshotIndex = Math.max(head.snapshotIndex, this.snapshotIndex);
      const { time } = head.last;
      head = {
        ...head,
        clusterName: this.uploader.clusterName,
        completeUntil: newCompleteUntil,
        snapshotIndex,
        moment: moment ?? undefined,
        ...(head.partitions > 1 && { isHistoryChecked: true }),
        ...(next > lastIndex && { streams: streams.filter(({ createdAt }) => createdAt <= time) }),
      };
      this.uploader.onStored(await this.log.heads.write(head));
      await this.uploader.assertPresent();
      this.uploadedHead = head;
      yield head.last.index;
    } while (next <= lastIndex);
  }

  /** Records that the log has not grown since the last upload until the log time `completeUntil`, without any read. */
  async renewHead(head: Head, completeUntil: number, moment = earlierMoment(head)): Promise<void> {
    const snapshotIndex = Math.max(head.snapshotIndex, this.snapshotIndex);
    const until = Math.max(head.completeUntil, completeUntil);
    const renewed = { ...head, snapshotIndex, completeUntil: until, moment: moment ?? undefined };
    this.uploader.onStored(await this.log.heads.write(renewed));
    if (head === this.uploadedHead) this.uploadedHead = renewed;
  }

  /** Uploads the newest snapshot, and any of its attachments that are not in the archive yet. */
  async uploadSnapshot(): Promise<void> {
    const { snapshots } = this.source;
    await this.readNewestManifest();
    const newest = this.hasNewSnapshot ? await snapshots.newestValid() : undefined;
    if (!newest || newest.meta.index > this.uploadedIndex) return;
    const reader = await snapshots.read(newest.meta.index);
    try {
      const { index, term, nextOffset, time, hash, attachments: needed = [] } = reader.meta;
      for (const attachment of needed) await this.uploadIfNew(attachment);
      // The name includes the node's id, so that parts are never mixed if two nodes upload a snapshot with the same
      // index.
      const file = { name: `${index}-${this.uploader.nodeId}.snap`, bytes: reader.bytes };
      await this.uploadFile(file, (...part) => reader.read(...part));
      const last = { index, term, nextOffset, time, hash };
      const previous = index > this.snapshotIndex ? this.snapshotIndex : await this.snapshots.newestIndex(index - 1);
      const manifest = { last, file, attachments: [...needed], previous: previous ?? 0 };
      this.uploader.onStored(await this.snapshots.writeManifest(manifest));
      await this.uploader.assertPresent();
      this.snapshotIndex = index;
      this.brokenIndex = undefined;
    } finally {
      await reader.close();
    }
  }

  /** Makes the next `uploadSnapshot` replace the archived snapshot at `index`, unless a newer one is archived by then. */
  replaceSnapshot(index: number): void {
    this.brokenIndex = index;
  }

  private async uploadIfNew(attachment: Attachment): Promise<void> {
    if (this.archivedAttachments.has(attachment.name)) return;
    const listed = await listedIn(this.source.attachments, attachment);
    for (const next of listed) await this.uploadIfNew(next);
    await this.uploadAttachment(attachment);
    for (const { name } of listed) this.archivedAttachments.delete(name);
  }

  /** Uploads one file, without those that it lists. Rejects with SnapshotError if this node has no intact copy. */
  async uploadAttachment(attachment: Attachment): Promise<void> {
    const { attachments } = this.source;
    // Later snapshots reuse this upload, so the file is verified first.
    await attachments.checkChecksums(attachment.name);
    await this.uploadFile(attachment, (...part) => attachments.read(attachment.name, ...part));
    this.archivedAttachments.add(attachment.name);
  }

  /** Uploads entries that the archive has lost. The head stays as it is. */
  async uploadGap(firstIndex: number, lastIndex: number): Promise<void> {
    let head = await this.uploadObject(await this.endBefore(firstIndex), firstIndex, lastIndex);
    while (head.last.index < lastIndex) {
      this.uploader.signal.throwIfAborted();
      head = await this.uploadObject(head, head.last.index + 1, lastIndex);
    }
  }

  /** Overwrites a damaged log object. The same entries give the same name. */
  async replaceObject({ firstIndex, lastIndex }: LogObjectName): Promise<void> {
    await this.uploadObject(await this.endBefore(firstIndex), firstIndex, lastIndex, Infinity);
  }

  /** Returns what an object that begins with the entry at `index` must continue. */
  private async endBefore(index: number): Promise<Partial<Head>> {
    await this.uploader.assertPresent();
    const head = await this.log.heads.recent();
    if (head && head.last.index > this.uploadedIndex) await this.assertSameHistory(head, head.last.index);
    if (index === head?.first.index) return {};
    const { earlierDependencies, entries } = await this.log.load(await this.log.objectWith(index - 1));
    const earlier = entries.filter(({ header }) => header.index < index);
    const seen = earlier.flatMap(({ batch }) => this.dependenciesOf(batch));
    return { last: boundaryAfter(earlier.at(-1)!.header), needed: mergeDependencies([...earlierDependencies], seen) };
  }

  private dependenciesOf(batch: Buffer): readonly SeenOffset[] {
    return this.uploader.partitions > 1 ? (dependentEntry(batch)?.seen ?? []) : [];
  }

  /** Learns what is archived. Rejects if the newest snapshot there is broken, and this node has none to replace it. */
  private async readNewestManifest(): Promise<void> {
    const index = (await this.snapshots.newestIndexFrom(this.snapshotIndex)) ?? 0;
    const manifest = index > 0 ? await this.snapshots.manifest(index).catch(returnObjectError) : undefined;
    if (index < this.snapshotIndex) this.forgetSnapshots();
    this.snapshotIndex = index;
    const isDamaged = manifest instanceof ArchiveError;
    if (!isDamaged) for (const { name } of manifest?.attachments ?? []) this.archivedAttachments.add(name);
    this.brokenIndex = isDamaged || this.brokenIndex === index ? index : undefined;
    if (this.brokenIndex === undefined || (this.source.snapshots.newest?.meta.index ?? 0) >= index) return;
    const advice = 'This node replaces it with its next snapshot, which "ledger snapshot" takes now';
    throw this.log.archive.error(this.snapshots.manifestKey(index), `is damaged or has lost a file. ${advice}`);
  }

  /** Forgets which snapshots are archived. Called if the archive is new or was emptied. */
  private forgetSnapshots(): void {
    this.snapshotIndex = 0;
    this.archivedAttachments.clear();
  }

  /**
   * Checks that the archive has the same history as the local log. A copy of a cluster's disks has the same cluster id
   * but a different history, and must not write to the original's archive.
   */
  private async assertSameHistory({ last }: Head, lastIndex: number): Promise<void> {
    // If there is a next entry, its link in the hash chain is checked when it is uploaded.
    if (last.index < lastIndex) return;
    if (last.index > lastIndex) throw this.log.mismatch(`it ends with entry ${last.index}, this log with ${lastIndex}`);
    const [entry] = await this.source.read(lastIndex, 1);
    if (!entry || !readHeader(entry.batch).hash.equals(last.hash)) throw this.log.mismatch('its last entry differs');
  }

  private async uploadObject(
    head: Partial<Head> | undefined,
    firstIndex: number,
    lastIndex: number,
    targetBytes = LOG_OBJECT_BYTES,
  ): Promise<Head> {
    const parts = encodeLogObjectStart(head?.needed ?? []);
    let { first, last, needed = [] } = head ?? {};
    let bytes = 0;
    for (let next = firstIndex; next <= lastIndex && bytes < targetBytes;) {
      const read = await this.source.read(next, READ_CHUNK_BYTES);
      if (read.length === 0) throw new Error(`Entry ${next} is not applied on this node.`);
      for (const entry of read.slice(0, lastIndex + 1 - next)) {
        const header = readHeader(entry.batch);
        const problem = last && continuityViolation(last, header, this.log.group);
        if (problem) throw this.log.mismatch(problem);
        first ??= logStartOf(header);
        last = boundaryAfter(header);
        needed = mergeDependencies(needed, this.dependenciesOf(entry.batch));
        for (const part of encodeEntry(entry)) {
          parts.push(part);
          bytes += part.length;
        }
        next += 1;
      }
    }
    if (!first || !last) throw new Error(`There are no entries from ${firstIndex} to ${lastIndex}.`);
    const key = this.log.keyOf({ firstIndex, lastIndex: last.index, nextOffset: last.nextOffset, lastTime: last.time });
    this.uploader.onStored(await this.log.archive.write(key, parts));
    const { clusterName, nodeName, partitions } = this.uploader;
    const { completeUntil = 0, snapshotIndex = 0, streams = [] } = head ?? {};
    return { clusterName, nodeName, partitions, first, last, needed, completeUntil, snapshotIndex, streams };
  }

  private async uploadFile(file: Attachment, read: PartReader): Promise<void> {
    for await (const bytes of this.snapshots.writeFile(file, read)) {
      this.uploader.onStored(bytes);
      await this.uploader.assertPresent();
      this.uploader.signal.throwIfAborted();
    }
  }
}

/** Returns the moment that a later head repeats unless there is a newer one, or null if there is none. */
function earlierMoment(head: Head | undefined): Moment | null {
  return head?.moment ? { ...head.moment, isLast: undefined } : null;
}

function logStartOf({ index, baseOffset, time, previousHash }: BatchHeader): Head['first'] {
  return { index, offset: baseOffset, time, previousHash: previousHash.toString('hex') };
}

/** Merges two lists of offsets, keeping the highest offset for each partition. */
function mergeDependencies(needed: SeenOffset[], seen: readonly SeenOffset[]): SeenOffset[] {
  if (seen.length === 0) return needed;
  const highestOffsets = new Map<number, number>();
  for (const { partition, nextOffset } of [...needed, ...seen]) {
    highestOffsets.set(partition, Math.max(nextOffset, highestOffsets.get(partition) ?? 0));
  }
  return Array.from(highestOffsets, ([partition, nextOffset]) => ({ partition, nextOffset }));
}
