import { type StoredEntry } from '../group/storage/stored-entries';
import { type SeenOffset } from '../ledger/commands/seen-offsets';
import { type BatchHeader, readHeader } from '../log/batch';
import { boundaryAfter, continuityViolation } from '../log/continuity';
import { dependentEntry } from '../partitions/consistent-cut';
import { type Attachment, type AttachmentStore, type SnapshotStore } from '../raft/snapshot';
import { type Head } from './archived-heads';
import { type ArchivedLog } from './archived-log';
import { ArchivedSnapshots, type PartReader } from './archived-snapshots';
import { encodeEntry, encodeLogObjectStart } from './log-object';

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
  private readonly snapshots: ArchivedSnapshots;
  /** Index of the newest snapshot that is known to be archived. */
  private snapshotIndex = 0;
  private hasSeenHead = false;
  private readonly archivedAttachments = new Set<string>();

  constructor(
    private readonly log: ArchivedLog,
    private readonly source: UploadSource,
    private readonly uploader: Uploader,
  ) {
    this.snapshots = new ArchivedSnapshots(log);
  }

  get hasNewSnapshot(): boolean {
    const regularIndex = this.snapshotIndex > 0 ? this.source.regularSnapshotIndex?.() : undefined;
    return (regularIndex ?? this.source.snapshots.newest?.meta.index ?? 0) > this.snapshotIndex;
  }

  /**
   * Uploads the applied entries up to `lastIndex`, and yields the archived index after each step.
   * @param archived the head as it was read before `lastIndex` was chosen
   * @param completeUntil a log time, or 0 if unknown. All writes acknowledged before it are at or before `lastIndex`.
   */
  async *uploadLog(
    archived: Head | undefined,
    lastIndex: number,
    completeUntil: number,
  ): AsyncGenerator<number, void, undefined> {
    let head = archived;
    const streams = this.source.streams();
    if (head) await this.assertSameHistory(head, lastIndex);
    else this.forgetSnapshots();
    let next = head ? head.last.index + 1 : await this.source.firstAvailableIndex();
    if (!head && this.hasSeenHead && next > 1) {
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
      head = {
        ...head,
        clusterName: this.uploader.clusterName,
        completeUntil: newCompleteUntil,
        snapshotIndex,
        ...(next > lastIndex && { streams }),
      };
      this.uploader.onStored(await this.log.heads.write(head));
      await this.uploader.assertPresent();
      this.hasSeenHead = true;
      yield head.last.index;
    } while (next <= lastIndex);
  }

  /** Uploads the newest snapshot, and any of its attachments that are not in the archive yet. */
  async uploadSnapshot(): Promise<void> {
    const { snapshots, attachments } = this.source;
    const archived = await this.snapshots.newest();
    if ((archived?.last.index ?? 0) < this.snapshotIndex) this.forgetSnapshots();
    for (const { name } of archived?.attachments ?? []) this.archivedAttachments.add(name);
    this.snapshotIndex = archived?.last.index ?? 0;
    const newest = this.hasNewSnapshot ? await snapshots.newestValid() : undefined;
    if (!newest) return;
    const reader = await snapshots.read(newest.meta.index);
    try {
      const { index, term, nextOffset, time, hash, attachments: needed = [] } = reader.meta;
      for (const attachment of needed.filter(({ name }) => !this.archivedAttachments.has(name))) {
        // Later snapshots reuse this upload, so the file is verified first.
        await attachments.checkChecksums(attachment.name);
        await this.uploadFile(attachment, (...part) => attachments.read(attachment.name, ...part));
        this.archivedAttachments.add(attachment.name);
      }
      // The name includes the node's id, so that parts are never mixed if two nodes upload a snapshot with the same
      // index.
      const file = { name: `${index}-${this.uploader.nodeId}.snap`, bytes: reader.bytes };
      await this.uploadFile(file, (...part) => reader.read(...part));
      const last = { index, term, nextOffset, time, hash };
      const manifest = { last, file, attachments: [...needed], previous: this.snapshotIndex };
      this.uploader.onStored(await this.snapshots.writeManifest(manifest));
      await this.uploader.assertPresent();
      this.snapshotIndex = index;
    } finally {
      await reader.close();
    }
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
    if (last.index > lastIndex)
      throw this.historyMismatchError(`it ends with entry ${last.index}, this log with ${lastIndex}`);
    const [entry] = await this.source.read(lastIndex, 1);
    if (!entry || !readHeader(entry.batch).hash.equals(last.hash))
      throw this.historyMismatchError('its last entry differs');
  }

  private historyMismatchError(problem: string): Error {
    const advice = 'If this cluster was started from a copy of its disks, give it another --archive-url';
    return this.log.archive.error(this.log.heads.copyKey, `does not match this node's log: ${problem}. ${advice}`);
  }

  private async uploadObject(head: Head | undefined, firstIndex: number, lastIndex: number): Promise<Head> {
    const parts = encodeLogObjectStart(head?.needed ?? []);
    let { first, last, needed = [] } = head ?? {};
    let bytes = 0;
    for (let next = firstIndex; next <= lastIndex && bytes < LOG_OBJECT_BYTES;) {
      const read = await this.source.read(next, READ_CHUNK_BYTES);
      if (read.length === 0) throw new Error(`Entry ${next} is not applied on this node.`);
      for (const entry of read.slice(0, lastIndex + 1 - next)) {
        const header = readHeader(entry.batch);
        const problem = last && continuityViolation(last, header, this.log.group);
        if (problem) throw this.historyMismatchError(problem);
        first ??= logStartOf(header);
        last = boundaryAfter(header);
        if (this.uploader.partitions > 1) needed = mergeDependencies(needed, dependentEntry(entry.batch)?.seen ?? []);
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
