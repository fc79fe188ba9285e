import { NodeError } from '../../errors/node-error';
import { type RunningBackup } from '../node-port';
import { readHeader } from '../../log/batch';
import { LogRangeError } from '../../log/log-errors';
import type { LogBoundary } from '../../log/log-store';
import type { SegmentedLog } from '../../log/segmented-log';
import {
  type BackedUpEntries,
  type BackupHeader,
  type BackupSource,
  snapshotBytes,
  writeBackup,
} from '../../raft/backup';
import { systemClock } from '../../platform/environment';
import { OutcomeDamageError, type OutcomeManager } from './outcome-manager';
import type { Replica } from '../../raft/replica/replica';
import type { Snapshotter } from '../../raft/replica/snapshotter';
import { listedIn } from '../pages/group-attachments';
import {
  SnapshotError,
  type Attachment,
  type AttachmentStore,
  type SnapshotReader,
  type SnapshotStore,
} from '../../raft/snapshot';

export interface GroupBackupOptions {
  readonly group: number;
  readonly owner: () => Pick<BackupHeader, 'clusterId' | 'nodeName' | 'nodeId' | 'partitions'>;
  readonly log: SegmentedLog;
  readonly replica: Pick<Replica, 'appliedIndex' | 'configurationAt'>;
  /** Resolves when this node has applied every write that was acknowledged before the call. Rejects with NodeError. */
  readonly caughtUp: (timeoutMs: number) => Promise<void>;
  readonly snapshots: Pick<SnapshotStore, 'newestValid' | 'read'>;
  readonly attachments: Pick<AttachmentStore, 'check' | 'checkChecksums' | 'read'>;
  readonly snapshotter: Pick<Snapshotter, 'holdLog'>;
  /** Reads outcome rows. See `RecordReaderOptions.readOutcomes`. */
  readonly readOutcomes: OutcomeManager['read'];
  /** Replaces corrupt outcomes with a peer's copy. Resolves to false if no peer provided a copy. */
  readonly repairOutcomes: (damage: OutcomeDamageError) => Promise<boolean>;
  /** The offset after the last applied record. */
  readonly nextOffset: () => number;
}

const PART_BYTES = 1024 * 1024;
const RETRY_AFTER_MS = 5_000;

/** The last entry of a backup, and the offset that follows the entry's last record. */
type BackupEnd = Pick<BackupHeader, 'lastIndex' | 'nextOffset'>;

/** A backup that is ready to start. The log is not trimmed until the backup is closed. */
export interface PreparedBackup {
  /**
   * Waits until this node has applied every write that was acknowledged before the call, and resolves to the applied
   * position. Rejects with NodeError.
   */
  end(timeoutMs: number): Promise<BackupEnd>;
  /** Reads a range of applied entries, about PART_BYTES at a time. */
  entries(from: number, to: number): AsyncIterable<readonly Buffer[]>;
  /**
   * Starts the backup.
   * @param end must not be earlier than the backup's snapshot. The snapshot was applied before the first call of the
   *   `end` method
   */
  run(end: BackupEnd & Pick<BackupHeader, 'sections'>): RunningBackup;
  close(): Promise<void>;
}

/**
 * Makes backups of a running group, one at a time. The log is not trimmed during a backup, because the backup reads the
 * whole log.
 */
export class GroupBackup {
  private running = false;

  constructor(private readonly options: GroupBackupOptions) {}

  get isRunning(): boolean {
    return this.running;
  }

  get logBytes(): number {
    return this.options.log.segmentViews().reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** Prepares and starts a backup. Rejects with NodeError. */
  async begin(timeoutMs: number): Promise<RunningBackup> {
    const prepared = await this.prepare();
    try {
      return prepared.run(await prepared.end(timeoutMs));
    } catch (error) {
      await prepared.close();
      throw error;
    }
  }

  /** Prevents the log from being trimmed, and opens the newest snapshot. Rejects with NodeError. */
  async prepare(): Promise<PreparedBackup> {
    if (this.running) {
      const message = 'This node is already making a backup; wait until it is done, or ask another node.';
      throw new NodeError('BACKUP_UNDER_WAY', message, { retryAfterMs: RETRY_AFTER_MS });
    }
    this.running = true;
    const release = this.options.snapshotter.holdLog();
    let reader: SnapshotReader | undefined;
    let isClosed = false;
    const close = async (): Promise<void> => {
      // Ignore a second call, because by then `running` may belong to the next backup.
      if (isClosed) return;
      isClosed = true;
      release();
      this.running = false;
      await reader?.close();
      reader = undefined;
    };
    try {
      reader = await this.newestSnapshot();
    } catch (error) {
      await close();
      throw error;
    }
    const { log, replica, nextOffset, caughtUp } = this.options;
    return {
      end: async (timeoutMs) => {
        await caughtUp(timeoutMs);
        return { lastIndex: replica.appliedIndex, nextOffset: nextOffset() };
      },
      entries: (from, to) => entriesOf(log, from, to),
      run: (end) => {
        if ((reader?.meta.index ?? 0) < startOf(log).index) throw logReplacedError();
        const source = new LiveBackupSource(this.options, reader, end);
        return { expectedBytes: source.expectedBytes, bytes: withNodeErrors(writeBackup(source)), close };
      },
      close,
    };
  }

  private async newestSnapshot(): Promise<SnapshotReader | undefined> {
    const { snapshots } = this.options;
    const newestValidSnapshot = await snapshots.newestValid();
    return newestValidSnapshot && snapshots.read(newestValidSnapshot.meta.index);
  }
}

/** Yields the bytes of an attachment, and then those of the attachments that it lists. */
async function* readAttachment(
  store: GroupBackupOptions['attachments'],
  attachment: Attachment,
): AsyncGenerator<Buffer, void, undefined> {
  const { name, bytes } = attachment;
  // Checking all files before the backup begins would take longer than any caller waits.
  const listed = await checkAttachment(store, attachment);
  for (let at = 0; at < bytes; at += PART_BYTES) yield await store.read(name, at, Math.min(PART_BYTES, bytes - at));
  for (const next of listed) yield* readAttachment(store, next);
}

/** Returns the attachments that it lists. */
async function checkAttachment(
  store: GroupBackupOptions['attachments'],
  attachment: Attachment,
): Promise<readonly Attachment[]> {
  try {
    await store.check(attachment.name);
    return await listedIn(store, attachment);
  } catch (cause) {
    if (!(cause instanceof SnapshotError)) throw cause;
    const message = `${cause.message} Make the backup on another node, or after this one has repaired the file.`;
    throw new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS, cause });
  }
}

class LiveBackupSource implements BackupSource {
  readonly header: BackupHeader;

  constructor(
    private readonly options: GroupBackupOptions,
    private readonly reader: SnapshotReader | undefined,
    { lastIndex, nextOffset, sections }: Parameters<PreparedBackup['run']>[0],
  ) {
    const { log, replica, owner, group } = options;
    this.header = {
      ...owner(),
      group,
      createdAt: systemClock.wallMicros(),
      before: startOf(log),
      lastIndex,
      nextOffset,
      commitIndex: lastIndex,
      ...(sections !== undefined && { sections }),
      isAccessChecked: true,
      // The replica forgets a configuration once it has applied the next one.
      configuration: replica.configurationAt(Math.max(lastIndex, replica.appliedIndex)),
      snapshot: reader && headerOf(reader),
    };
  }

  get expectedBytes(): number {
    const log = this.options.log.segmentViews().reduce((sum, { bytes }) => sum + bytes, 0);
    return log + snapshotBytes(this.header);
  }

  async *snapshot(): AsyncGenerator<Buffer, void, undefined> {
    for (let at = 0; this.reader && at < this.reader.bytes; at += PART_BYTES) {
      yield await this.reader.read(at, PART_BYTES);
    }
    for (const attachment of this.header.snapshot?.attachments ?? [])
      yield* readAttachment(this.options.attachments, attachment);
  }

  async *entries(): AsyncGenerator<BackedUpEntries, void, undefined> {
    const { before, lastIndex } = this.header;
    for await (const batches of entriesOf(this.options.log, before.index + 1, lastIndex)) {
      const [first, last] = [readHeader(batches[0]!), readHeader(batches.at(-1)!)];
      const outcomes = await readVerifiedOutcomes(
        this.options,
        first.baseOffset,
        last.baseOffset + last.count - first.baseOffset,
        batches,
      );
      yield { batches, outcomes };
    }
  }
}

async function* entriesOf(log: SegmentedLog, from: number, to: number): AsyncGenerator<Buffer[], void, undefined> {
  for (let nextIndex = from; nextIndex <= to;) {
    const readBatches = await log.read(nextIndex, PART_BYTES);
    const batches = readBatches.filter((batch) => readHeader(batch).index <= to);
    if (batches.length === 0) throw new Error(`The log ends at index ${to}, but has no entry ${nextIndex}.`);
    yield batches;
    nextIndex = readHeader(batches.at(-1)!).index + 1;
  }
}

function headerOf({ meta, bytes }: SnapshotReader): BackupHeader['snapshot'] {
  const { index, term, attachments } = meta;
  return { index, term, bytes, attachments };
}

/** Reads outcomes and repairs any that are corrupt, because a backup can't be restored without its outcomes. */
async function readVerifiedOutcomes(
  { readOutcomes, repairOutcomes }: GroupBackupOptions,
  offset: number,
  count: number,
  batches: readonly Buffer[],
): Promise<Buffer> {
  // Each attempt repairs one entry, and there are at most as many entries as records.
  for (let repairCount = 0; ; repairCount += 1) {
    try {
      return await readOutcomes(offset, count, batches);
    } catch (error) {
      if (!(error instanceof OutcomeDamageError)) throw error;
      if (repairCount < count && (await repairOutcomes(error))) continue;
      const message = `${error.message} No peer has sent it; make the backup on another node.`;
      throw new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS, cause: error });
    }
  }
}

/**
 * Converts a LogRangeError into a retryable NodeError. The LogRangeError occurs when a snapshot from the leader
 * replaces this node's log during the backup.
 */
async function* withNodeErrors(bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, undefined> {
  try {
    yield* bytes;
  } catch (error) {
    if (!(error instanceof LogRangeError)) throw error;
    throw logReplacedError(error);
  }
}

function logReplacedError(cause?: unknown): NodeError {
  const message =
    'The leader sent this node a snapshot, which replaced the log during the backup; begin the backup again.';
  return new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS, cause });
}

/** Returns the position just before the first entry of the log. */
export function startOf(log: SegmentedLog): LogBoundary {
  const [first] = log.segmentViews();
  if (!first) throw new Error('An open log must have a segment.');
  return first.before;
}
