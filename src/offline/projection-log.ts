import { join } from 'node:path';
import type { GroupHistory } from '../group/storage/group-archive';
import type { LogBoundary } from '../log/log-store';
import { firstInvalidOutcome, firstMissingOutcome } from '../group/storage/outcome-manager';
import type { FileSystem } from '../platform/files';
import { OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import type { Checkpoint } from '../projection/checkpoint';
import type { FetchResult, FetchedBatch, FetchSource } from '../log/fetched-batches';
import { StartupError } from '../platform/startup-error';
import { groupFolder } from '../raft/stable/group-folders';
import type { OnProgress } from './finding';
import { auditLog, findCommitIndex, listSegments, type LogItem, type SegmentFileInfo } from './log-audit';
import { OutcomeFileReader } from './outcome-file-reader';
import { ReadOnlyFiles } from './read-only-files';

/**
 * Reads one partition's log and outcomes from the directory of a stopped node, from the first entry to the last entry
 * that is known to be committed.
 */
export class ProjectionLog implements FetchSource {
  private readonly items: AsyncGenerator<LogItem, void, undefined>;
  private nextIndex = 1;
  private doneBytes = 0;
  private readonly totalBytes: number;
  private readonly firstLocalIndex: number;

  private constructor(
    private readonly files: FileSystem,
    private readonly group: number,
    private readonly segments: readonly SegmentFileInfo[],
    private committed: number,
    private readonly outcomes: OutcomeFileReader,
    private readonly onProgress: OnProgress,
    /** The source of the entries before `firstLocalIndex`. */
    private readonly history: GroupHistory | undefined,
  ) {
    this.firstLocalIndex = segments[0]?.firstIndex ?? 1;
    this.totalBytes = segments.reduce((sum, { bytes }) => sum + bytes, 0);
    this.items = auditLog({ files, group, segments });
  }

  /**
   * Opens a partition's log.
   * @throws StartupError if the log no longer starts at its first entry, and there is no archive
   */
  static async open(
    baseFiles: FileSystem,
    dataDir: string,
    group: number,
    onProgress: OnProgress,
    openHistory?: (localStart: LogBoundary) => GroupHistory,
  ): Promise<ProjectionLog> {
    const files = new ReadOnlyFiles(baseFiles);
    const folder = join(groupFolder(dataDir, group), 'log');
    const { segments } = await listSegments(files, folder);
    const first = segments[0]?.firstIndex ?? 1;
    const start = first === 1 ? undefined : await startOfLog(files, group, segments);
    const history = start && openHistory?.(start);
    if (first !== 1 && !history) {
      throw new StartupError(
        `${folder} begins with entry ${first}, but the projection can only be rebuilt from the whole log. Use the directory of a node that still has its first entry, or add --archive-url`,
        1,
      );
    }
    const committed = await findCommitIndex({ files, group, segments });
    return new ProjectionLog(files, group, segments, committed, new OutcomeFileReader(files), onProgress, history);
  }

  /**
   * Counts the entries up to a projection's checkpoint as committed, if this log has the same entry there. The log
   * records a commit only in a later entry, so it never proves that its last entry is committed. A projection is only
   * given committed entries, and the hash covers all earlier ones.
   */
  async extendTo({ index, hash }: Checkpoint): Promise<void> {
    if (index <= this.committed) return;
    const segments = this.segments.filter(({ firstIndex }) => firstIndex <= index).slice(-1);
    for await (const item of auditLog({ files: this.files, group: this.group, segments })) {
      if (item.kind === 'batch' && item.header.index === index && hash.equals(item.header.hash)) this.committed = index;
    }
  }

  /** Returns the next batches. Entries must be fetched in order, and each only once. */
  async fetch(fromIndex: number, maxBytes: number): Promise<FetchResult> {
    if (fromIndex !== this.nextIndex)
      throw new Error(`Entry ${fromIndex} was requested, but the next one is ${this.nextIndex}.`);
    if (fromIndex < this.firstLocalIndex) return this.fetchArchived(maxBytes);
    const batches: FetchedBatch[] = [];
    for (let bytes = 0; bytes < maxBytes && this.nextIndex <= this.committed;) {
      const batch = await this.nextBatch();
      if (batch === undefined) break;
      batches.push(batch);
      bytes += batch.batch.length;
      this.nextIndex++;
    }
    return { batches, commitIndex: this.committed, nextOffset: 0 };
  }

  async close(): Promise<void> {
    await this.items.return();
    await this.outcomes.close();
  }

  private async fetchArchived(maxBytes: number): Promise<FetchResult> {
    const archivedBatches = (await this.history?.batches(this.nextIndex, maxBytes)) ?? [];
    if (archivedBatches.length === 0) {
      throw new StartupError(
        `The archive does not have entry ${this.nextIndex}, so the projection cannot be rebuilt`,
        1,
      );
    }
    const batches = archivedBatches.slice(0, this.firstLocalIndex - this.nextIndex);
    this.nextIndex += batches.length;
    return { batches, commitIndex: this.committed, nextOffset: 0 };
  }

  private async nextBatch(): Promise<FetchedBatch | undefined> {
    for (;;) {
      const step = await this.items.next();
      if (step.done === true) return undefined;
      const item = step.value;
      if (item.kind === 'segment') await this.outcomes.openSegment(item.path, item.before?.nextOffset);
      else if (item.kind === 'damage') {
        throw new StartupError(`${item.file} is damaged at byte ${item.position}: ${item.what}`, 1);
      } else if (item.kind === 'batch') {
        const { baseOffset, count, length } = item.header;
        this.onProgress((this.doneBytes += length), this.totalBytes, 'log');
        const batch = Buffer.from(item.bytes);
        return { batch, outcomes: await this.readOutcomes(batch, baseOffset, count) };
      }
    }
  }

  private async readOutcomes(batch: Buffer, baseOffset: number, count: number): Promise<Buffer> {
    if (count === 0) return Buffer.alloc(0);
    const rows = (await this.outcomes.read(batch)) ?? Buffer.alloc(count * OUTCOME_ROW_BYTES);
    const firstDamagedRow = firstInvalidOutcome(rows, baseOffset, [batch]);
    const firstInvalidRow = firstDamagedRow >= 0 ? firstDamagedRow : firstMissingOutcome(batch, rows);
    if (firstInvalidRow < 0) return rows;
    const { file, position } = this.outcomes.locate(baseOffset + firstInvalidRow);
    throw new StartupError(
      `${file}: the outcome of the record at offset ${baseOffset + firstInvalidRow} (byte ${position}) is missing or damaged. Start the node and stop it again, which restores it`,
      1,
    );
  }
}

/** Returns the boundary before the first entry, or undefined if the first segment's header is damaged. */
export async function startOfLog(
  files: FileSystem,
  group: number,
  segments: readonly SegmentFileInfo[],
): Promise<LogBoundary | undefined> {
  for await (const item of auditLog({ files, group, segments })) if (item.kind === 'segment') return item.before;
  return undefined;
}
