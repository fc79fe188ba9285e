/**
 * A member can be further behind in one group than in another, and its directory cannot show whether a short log is idle
 * or behind. Each member therefore keeps recent positions of the consumers, with the ends of the logs that contain their
 * results. If only a minority of the directories survives, consumers go back to positions whose results survive too.
 */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { NodeError } from '../../errors/node-error';
import { type Moment, MOMENT_SCHEMA, type Moments } from '../../group/moments';
import type { EventLog } from '../../platform/environment';
import { type FileSystem, FileSystemError, readFileStart, replaceFile } from '../../platform/files';
import { tryParseJson } from '../../platform/values';

export const MOMENTS_FILE = 'moments.json';
/** Enough for three moments with the greatest number of positions. */
const MAX_FILE_BYTES = 128 << 20;
const RECORD_INTERVAL_MS = 5_000;
const FILE_SCHEMA = z.object({ moments: z.unknown(), checksum: z.string() });

interface MomentRecorderOptions {
  readonly data: { readonly files: FileSystem; readonly path: string };
  readonly moments: Pick<Moments, 'mayLagUnevenly' | 'ownPositions' | 'takePositions' | 'hasApplied'>;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
  readonly events: EventLog;
}

/** Returns the moments of a directory, oldest first. */
export async function readRecordedMoments(files: FileSystem, dataDir: string): Promise<Moment[] | 'damaged'> {
  const path = join(dataDir, MOMENTS_FILE);
  if (!(await files.exists(path))) return [];
  const stored = FILE_SCHEMA.safeParse(tryParseJson((await readFileStart(files, path, MAX_FILE_BYTES)).toString()));
  if (!stored.success || stored.data.checksum !== checksumOf(stored.data.moments)) return 'damaged';
  return z.array(MOMENT_SCHEMA).safeParse(stored.data.moments).data ?? 'damaged';
}

function checksumOf(moments: unknown): string {
  return createHash('sha256')
    .update(JSON.stringify(moments ?? null))
    .digest('hex');
}

export class MomentRecorder {
  private recorded: readonly Moment[] | undefined;
  private dueAt = -Infinity;
  private saving: Promise<void> = Promise.resolve();
  private isStopped = false;
  private hasDiskFailed = false;

  constructor(private readonly options: MomentRecorderOptions) {}

  /** Records the positions if that is due. Call this about once a second. Calls must not overlap. */
  async step(): Promise<void> {
    const { moments, now, events } = this.options;
    if (now() < this.dueAt || !moments.mayLagUnevenly) return;
    try {
      await this.record();
      this.hasDiskFailed = false;
    } catch (error) {
      // The earlier moments stay valid, so a recovery merely repeats more records. Health reports a missing leader.
      if (error instanceof NodeError) return;
      if (!(error instanceof FileSystemError)) throw error;
      if (!this.hasDiskFailed) events.warn({ err: error }, 'the positions for a recovery could not be recorded');
      this.hasDiskFailed = true;
    }
  }

  /** Resolves when nothing more is written to the directory. */
  async stop(): Promise<void> {
    this.isStopped = true;
    await Promise.allSettled([this.saving]);
  }

  private async record(): Promise<void> {
    const { data, moments, now } = this.options;
    const recorded = (this.recorded ??= await this.load());
    if (recorded.length > 0) this.dueAt = now() + RECORD_INTERVAL_MS;
    const own = moments.ownPositions();
    if (JSON.stringify(own.positions) === JSON.stringify(recorded.at(-1)?.positions)) return;
    // Without consumers, no result can be missing. The first consumer then goes back to where it has begun.
    const moment = own.positions.length === 0 && recorded.length === 0 ? own : await moments.takePositions();
    if (!moment || this.isStopped) return;
    // The cut between the ledger's partitions may take back the newest moment that this node has reached.
    const reached = recorded.filter((earlier) => moments.hasApplied(earlier)).slice(-2);
    const kept = [...(reached.length > 0 ? reached : recorded.slice(0, 1)), moment];
    const content = Buffer.from(JSON.stringify({ moments: kept, checksum: checksumOf(kept) }));
    await (this.saving = replaceFile(data.files, join(data.path, MOMENTS_FILE), content));
    this.recorded = kept;
  }

  private async load(): Promise<Moment[]> {
    const { data, events } = this.options;
    const recorded = await readRecordedMoments(data.files, data.path);
    if (recorded !== 'damaged') return recorded;
    events.warn({ file: MOMENTS_FILE }, 'the positions for a recovery are damaged, and are recorded again');
    return [];
  }
}
