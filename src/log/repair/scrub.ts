import { type FileSystem, type ReadableFile, withFile } from '../../platform/files';

/** Counts bytes that a pass has read, and resolves when it may read more. Rejects once the scrub is stopped. */
export type Pace = (bytes: number) => Promise<void>;

/** Yields one check for each file of a kind. A check reports damage itself, and rejects only if it could not run. */
export type ScrubPass = (pace: Pace) => Iterable<() => Promise<void>>;

export interface ScrubOptions {
  readonly passes: readonly ScrubPass[];
  /** Whether the disk is needed for reads and writes at the moment. */
  readonly busy: () => boolean;
  /** Called when a read fails for a reason other than damage. The scrub continues with the next file. */
  readonly onFailed: (error: unknown) => void;
}

export const SCRUB_STEP_BYTES = 1 << 20;
/** A smaller read counts as this many bytes, which bounds the number of reads in a step. */
const MIN_READ_BYTES = 16 << 10;
/** If the disk is always busy, the scrub runs at a tenth of its normal speed. */
const MAX_SKIPPED_TICKS = 9;
/** The pause after a pass grows with its length. At two ticks a second, it lasts from 30 seconds to an hour. */
const PAUSE_TICKS = { min: 60, perStep: 20, max: 7_200 };

interface PassState {
  readonly pass: ScrubPass;
  running: Promise<void> | undefined;
  resume: (() => void) | undefined;
  dueAtTick: number;
}

/**
 * Regularly reads all stored files, so that damage is found while other nodes still have good copies. Each tick reads
 * about 1 MiB, so the caller controls the speed. The kinds of file alternate, so a long log does not delay the others.
 */
export class Scrub {
  /** Number of completed passes, and number of read steps so far. */
  passes = 0;
  steps = 0;
  /** The pass that has waited longest comes first. */
  private readonly states: PassState[];
  private ticks = 0;
  private skippedTicks = 0;
  private stopped = false;

  constructor(private readonly options: ScrubOptions) {
    this.states = options.passes.map((pass) => ({ pass, running: undefined, resume: undefined, dueAtTick: 0 }));
  }

  /** Lets the scrub take its next step. Must be called regularly. */
  tick(): void {
    this.ticks += 1;
    if (this.stopped || (this.options.busy() && this.skippedTicks < MAX_SKIPPED_TICKS)) {
      this.skippedTicks += 1;
      return;
    }
    this.skippedTicks = 0;
    const { states } = this;
    const state = states.find(({ running, resume, dueAtTick }) => (running ? resume : dueAtTick <= this.ticks));
    if (!state) return;
    states.push(...states.splice(states.indexOf(state), 1));
    state.resume?.();
    state.resume = undefined;
    state.running ??= this.run(state).finally(() => (state.running = undefined));
  }

  /** Ends the current passes, and resolves when they read nothing any more. */
  async stop(): Promise<void> {
    this.stopped = true;
    for (const { resume } of this.states) resume?.();
    for (const { running } of this.states) await running;
  }

  private async run(state: PassState): Promise<void> {
    let [readBytes, steps] = [0, 0];
    const pace: Pace = async (bytes) => {
      readBytes += Math.max(bytes, MIN_READ_BYTES);
      for (; readBytes >= SCRUB_STEP_BYTES && !this.stopped; readBytes -= SCRUB_STEP_BYTES) {
        await new Promise<void>((resolve) => (state.resume = resolve));
        steps += 1;
        this.steps += 1;
      }
      if (this.stopped) throw new Error('The scrub was stopped.');
    };
    for (const check of state.pass(pace)) {
      await check().catch((error: unknown) => {
        if (!this.stopped) this.options.onFailed(error);
      });
      if (this.stopped) return;
    }
    state.dueAtTick = this.ticks + Math.min(PAUSE_TICKS.max, PAUSE_TICKS.min + PAUSE_TICKS.perStep * steps);
    this.passes += 1;
  }
}

/**
 * Returns a file for a check that takes many ticks. Each read opens the path, so the check holds no descriptor while it
 * waits, and notices if the file is gone.
 */
export function pacedFile(files: FileSystem, path: string, pace: Pace): ReadableFile {
  return {
    path,
    async read(into, position) {
      const bytes = await withFile(files, path, 'read', (file) => file.read(into, position));
      await pace(bytes);
      return bytes;
    },
    size: () => withFile(files, path, 'read', (file) => file.size()),
    close: () => Promise.resolve(),
  };
}
