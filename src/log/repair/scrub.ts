import { type FileSystem, type ReadableFile, withFile } from '../../platform/files';
import type { PassProgress, ScrubProgressFile } from './scrub-progress';

/** Counts bytes that a pass has read, and resolves when it may read more. Rejects once the scrub is stopped. */
export type Pace = (bytes: number) => Promise<void>;

/** The check of one file. It reports damage itself, and rejects only if it could not run. */
export interface ScrubCheck {
  (): Promise<void>;
  /** Identifies the file across restarts. A check without a position is repeated when its pass resumes. */
  readonly position?: number;
}

/** Yields one check for each file of a kind, in the order of their positions. */
export interface ScrubPass {
  (pace: Pace): Iterable<ScrubCheck>;
  /** For files that grow without limit: the bytes that a pass will report. It then ends within LONGEST_PASS_TICKS. */
  readonly bytes?: () => number;
}

export function checkAt(position: number, check: () => Promise<void>): ScrubCheck {
  return Object.assign(check, { position });
}

export interface ScrubOptions {
  readonly passes: readonly ScrubPass[];
  /** Whether the disk is needed for reads and writes at the moment. */
  readonly busy: () => boolean;
  /** Called when a read fails for a reason other than damage. The scrub continues with the next file. */
  readonly onFailed: (error: unknown) => void;
  /** Without this option, every start of the scrub begins new passes. */
  readonly progress?:
    | {
        readonly file: Pick<ScrubProgressFile, 'load' | 'save'>;
        /** Milliseconds since the Unix epoch. */
        readonly now: () => number;
        /** Called when the progress cannot be loaded or saved. The scrub itself continues. */
        readonly onFailed: (error: unknown) => void;
      }
    | undefined;
}

export const SCRUB_STEP_BYTES = 1 << 20;
/** A smaller read counts as this many bytes, which bounds the number of reads in a step. */
const MIN_READ_BYTES = 16 << 10;
/** If the disk is always busy, the scrub runs at a tenth of its normal speed. */
const MAX_SKIPPED_TICKS = 9;
/** The pause after a pass grows with its length. At two ticks a second, it lasts from 30 seconds to an hour. */
const PAUSE_TICKS = { min: 60, perStep: 20, max: 7_200 };
/** At two ticks a second, these are 14 days. */
export const LONGEST_PASS_TICKS = 14 * 86_400 * 2;
/** A pass that the disk has held up catches up by at most this many ticks at once. */
const MAX_SAVED_TICKS = 20;
/** Progress is saved after this many steps, and otherwise after this many ticks if it has changed. */
const SAVE_AFTER = { steps: 16, ticks: 600 };
/** A file's checksums can only be verified from its start, so the part that was read before a restart is read faster. */
const REREAD_SPEEDUP = 16;

interface PassState extends PassProgress {
  readonly pass: ScrubPass;
  running: Promise<void> | undefined;
  resume: (() => void) | undefined;
  dueAtTick: number;
  /** What the pass may read for each tick besides its turns, however busy the disk is. */
  bytesPerTick: number;
  allowance: number;
}

/**
 * Regularly reads all stored files, so that damage is found while other nodes still have good copies. Each tick reads
 * about 1 MiB, so the caller controls the speed. The kinds of file alternate, so a long log does not delay the others.
 * A pass that knows its size reads more if it would otherwise take too long.
 */
export class Scrub {
  /** Number of completed passes, and number of read steps so far. */
  passes = 0;
  steps = 0;
  /** In the order of `options.passes`, which is also the order in the progress file. */
  private readonly kinds: readonly PassState[];
  /** The pass that has waited longest comes first. */
  private readonly states: PassState[];
  private ticks = 0;
  private skippedTicks = 0;
  private stopped = false;
  private loading: Promise<void> | undefined;
  private saving: Promise<void> | undefined;
  private saved = { steps: 0, ticks: 0, passes: 0 };
  private hasSaveFailed = false;

  constructor(private readonly options: ScrubOptions) {
    const completedAt = options.progress?.now() ?? 0;
    this.kinds = options.passes.map((pass) => ({
      pass,
      running: undefined,
      resume: undefined,
      dueAtTick: 0,
      bytesPerTick: 0,
      allowance: 0,
      completedAt,
    }));
    this.states = [...this.kinds];
    this.loading = options.progress && this.load(options.progress).finally(() => (this.loading = undefined));
  }

  /** Milliseconds since every kind of file last had a full pass. Before that, the time since the scrub first began. */
  get ageMs(): number {
    const now = this.options.progress?.now() ?? 0;
    return Math.max(0, ...this.kinds.map(({ completedAt }) => now - completedAt));
  }

  /** Lets the scrub take its next step. Must be called regularly. */
  tick(): void {
    if (this.loading) return;
    this.ticks += 1;
    const isSaveDue =
      this.steps - this.saved.steps >= SAVE_AFTER.steps || this.ticks - this.saved.ticks >= SAVE_AFTER.ticks;
    if (isSaveDue && !this.stopped) this.saving ??= this.save().finally(() => (this.saving = undefined));
    for (const state of this.kinds) grantAllowance(state);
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
    await this.loading;
    await this.saving;
    await this.save();
  }

  private async load({ file, onFailed }: NonNullable<ScrubOptions['progress']>): Promise<void> {
    try {
      const passes = await file.load();
      // A release with other kinds of file has written another list.
      if (passes.length === this.kinds.length) this.kinds.forEach((state, at) => Object.assign(state, passes[at]));
    } catch (error) {
      onFailed(error);
    }
  }

  /** Never rejects. */
  private async save(): Promise<void> {
    const { steps, ticks, passes, saved } = this;
    const { progress } = this.options;
    this.saved = { steps, ticks, passes };
    if (!progress || (steps === saved.steps && passes === saved.passes)) return;
    try {
      await progress.file.save(this.kinds.map(({ completedAt, current }) => ({ completedAt, current })));
      this.hasSaveFailed = false;
    } catch (error) {
      if (!this.hasSaveFailed) progress.onFailed(error);
      this.hasSaveFailed = true;
    }
  }

  private async run(state: PassState): Promise<void> {
    const resumed = state.current;
    let [readBytes, steps, fileBytes, hasFailed] = [0, 0, 0, resumed?.hasFailed ?? false];
    state.bytesPerTick = (state.pass.bytes?.() ?? 0) / LONGEST_PASS_TICKS;
    const pace: Pace = async (bytes) => {
      const { current } = state;
      fileBytes += bytes;
      const isReread = current !== undefined && fileBytes <= current.bytes && bytes > 0;
      if (current && !isReread) current.bytes = Math.max(current.bytes, fileBytes);
      readBytes += Math.max(bytes, MIN_READ_BYTES) / (isReread ? REREAD_SPEEDUP : 1);
      for (; readBytes >= SCRUB_STEP_BYTES && !this.stopped; readBytes -= SCRUB_STEP_BYTES) {
        if (takeAllowance(state)) continue;
        await new Promise<void>((resolve) => (state.resume = resolve));
        steps += 1;
        this.steps += 1;
      }
      if (this.stopped) throw new Error('The scrub was stopped.');
    };
    for (const check of state.pass(pace)) {
      const { position } = check;
      if (position !== undefined && resumed && position < resumed.position) continue;
      const bytes = resumed && position === resumed.position ? resumed.bytes : 0;
      state.current = position === undefined ? undefined : { position, bytes, hasFailed };
      fileBytes = 0;
      try {
        await check();
      } catch (error) {
        if (!this.stopped) this.options.onFailed(error);
        hasFailed = true;
      }
      if (this.stopped) return;
    }
    state.current = undefined;
    if (!hasFailed) state.completedAt = this.options.progress?.now() ?? 0;
    // The files that a resumed pass has skipped may have been damaged while the node was down, so no pause follows it.
    const pauseTicks = resumed ? 0 : Math.min(PAUSE_TICKS.max, PAUSE_TICKS.min + PAUSE_TICKS.perStep * steps);
    state.dueAtTick = this.ticks + pauseTicks;
    this.passes += 1;
  }
}

function grantAllowance(state: PassState): void {
  const { running, bytesPerTick, resume } = state;
  if (!running) return;
  state.allowance = Math.min(state.allowance + bytesPerTick, SCRUB_STEP_BYTES + MAX_SAVED_TICKS * bytesPerTick);
  if (!resume || !takeAllowance(state)) return;
  state.resume = undefined;
  resume();
}

function takeAllowance(state: PassState): boolean {
  if (state.allowance < SCRUB_STEP_BYTES) return false;
  state.allowance -= SCRUB_STEP_BYTES;
  return true;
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
