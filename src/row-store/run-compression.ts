import { join } from 'node:path';
import type { FreeSpaceMonitor } from '../platform/disk-space';
import type { EventLog } from '../platform/environment';
import { unlinkIfExists } from '../platform/files';
import { withIdFile } from './cached-file';
import { compressedCopyPath, writeCompressedCopy } from './compressed-writer';
import { isCompressed } from './plain-view';
import { IdFileDamageError, runBytes, runFile, type RunName } from './run-format';
import type { RunFolder } from './run-writer';

export const COMPRESSION_INTERVAL_MS = 1_000;
/** While the partition takes writes, this many plain bytes are compressed per tick. They are those of 6,000 orders. */
const BUSY_BYTES_PER_TICK = 4 << 20;
/** The cost of finding out that a run is already compressed, as a number of bytes. */
const LOOK_BYTES = 8 << 10;
const TICKS_AFTER_FAILURE = 60;

export interface CompressionOptions extends RunFolder {
  readonly events: EventLog;
  /** Does the work of `writeCompressedCopy`, which by default runs in the calling thread. */
  readonly compressor?: typeof writeCompressedCopy | undefined;
}

/** The store whose runs are compressed. */
interface RunOwner {
  /** Returns the first run that ends after this row, and undefined while nothing may be compressed. */
  runFrom(row: number): RunName | undefined;
  onReplaced(name: RunName): Promise<void> | undefined;
  onDamage(error: IdFileDamageError): void;
}

type Space = Pick<FreeSpaceMonitor, 'hasSpaceFor'>;

/**
 * Replaces plain runs with their compressed form in the background, oldest first. It keeps no record of its progress,
 * because the first bytes of a file show its form.
 */
export class RunCompression {
  /** The number of runs that were compressed since the start. */
  compressedRuns = 0;
  /** The runs before this row are compressed, damaged, or wait for `retryFrom`. */
  private nextRow = 0;
  private retryFrom = Infinity;
  private pausedTicks = 0;
  private isBusy = false;
  /** Bytes that were processed ahead of the rate for a busy partition. */
  private bytesAhead = 0;
  private running: Promise<void> | undefined;
  private readonly stopping = new AbortController();

  constructor(
    private readonly options: CompressionOptions,
    private readonly owner: RunOwner,
  ) {}

  /**
   * Continues the work. Call this every COMPRESSION_INTERVAL_MS.
   * @param isBusy whether the partition has taken writes since the last call
   */
  tick(isBusy = false, space?: Space): void {
    this.isBusy = isBusy;
    this.bytesAhead = isBusy ? Math.max(0, this.bytesAhead - BUSY_BYTES_PER_TICK) : 0;
    if (this.pausedTicks > 0) this.pausedTicks -= 1;
    else this.running ??= this.work(space).finally(() => (this.running = undefined));
  }

  /** Call this when a run at or after this row may have become plain again. */
  reconsiderFrom(row: number): void {
    this.nextRow = Math.min(this.nextRow, row);
  }

  /** Resolves when the work that the last tick has begun is done. */
  async idle(): Promise<void> {
    await this.running;
  }

  async stop(): Promise<void> {
    this.stopping.abort();
    await this.running;
  }

  /** Never rejects. */
  private async work(space: Space | undefined): Promise<void> {
    const { signal } = this.stopping;
    while (!signal.aborted && !(this.isBusy && this.bytesAhead >= BUSY_BYTES_PER_TICK)) {
      const name = this.owner.runFrom(this.nextRow);
      if (!name) {
        this.reconsiderFrom(this.retryFrom);
        this.retryFrom = Infinity;
        return;
      }
      // The copy must not take the space that is reserved for the log, even if the rows cannot be compressed.
      if (space?.hasSpaceFor(runBytes(name)) === false) return;
      this.nextRow = name.first + name.count;
      try {
        await this.compress(name, signal);
      } catch (error) {
        if (this.stopping.signal.aborted) return;
        if (!(error instanceof IdFileDamageError)) return this.postpone(name, error);
        this.owner.onDamage(error);
      }
    }
  }

  private async compress(name: RunName, signal: AbortSignal): Promise<void> {
    const { files, directory, events, compressor = writeCompressedCopy } = this.options;
    const [path, copyPath] = [join(directory, runFile(name)), compressedCopyPath(directory, name)];
    this.bytesAhead += LOOK_BYTES;
    if (await withIdFile(files, path, isCompressed)) return;
    this.bytesAhead += runBytes(name);
    try {
      await compressor(this.options, name, signal);
      await files.rename(copyPath, path);
    } catch (error) {
      await unlinkIfExists(files, copyPath);
      throw error;
    }
    await files.syncDirectory(directory);
    // An open descriptor would keep the space of the plain file.
    await this.owner.onReplaced(name);
    this.compressedRuns += 1;
    events.debug({ file: path }, 'a run of ids was compressed');
  }

  private postpone(name: RunName, error: unknown): void {
    const { directory, events } = this.options;
    this.retryFrom = Math.min(this.retryFrom, name.first);
    this.pausedTicks = TICKS_AFTER_FAILURE;
    const file = join(directory, runFile(name));
    events.warn({ err: error, file }, 'could not compress a run of ids; it stays as it is, and is tried again later');
  }
}
