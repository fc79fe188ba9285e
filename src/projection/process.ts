import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { type Writable } from 'node:stream';
import { lastWords } from '../platform/error-text';
import { type AnswerTo, type AsOf, type HistoryQuestion } from '../ledger/history';
import { AskedQuestions } from './history/asked-questions';
import { HistoryRefusal } from './history/history-desk';
import { Backoff } from './pause';
import { PendingReads } from './pending-reads';
import { type FromChild, HEARTBEAT, type ProjectionConfig, type ToChild } from './protocol';
import { type ReadAnswer, ReadRefusedError, type ReadRequest } from './read-rows';
import { type ProjectionSource, type ProjectionStatus, STANDING_BY } from './source';

interface ProjectionProcessOptions {
  /** The group to project and the target database. */
  readonly config: ProjectionConfig;
  readonly source: ProjectionSource;
  /** Called with every status report, for logs and metrics. */
  readonly onStatus?: (status: ProjectionStatus) => void;
  /** Called with the process's stderr output, including stack traces, after it has exited unexpectedly. */
  readonly onCrash?: (stderr: string) => void;
  /** Path of the process's entry point. Defaults to main.js next to this file. */
  readonly entry?: string;
  /** Time that `stop` gives the process to close the database before killing it. */
  readonly stopDeadline?: number;
}

/** Bounds of the backoff between restarts after the process has exited unexpectedly. */
const FIRST_RESTART = 500;
const LONGEST_RESTART = 30_000;
const STOP_DEADLINE = 5_000;
/** The process is killed after this long without a message, since a crashed WebAssembly module can loop forever. */
const SILENCE_DEADLINE = 180_000;
/** Maximum run time of a user's statement. It is lower for the embedded Postgres, where it blocks the projection. */
const MAX_READ_MS = { embedded: 60_000, postgres: 600_000 };
/** Interval between checks of the checkpoint while another node writes the projection. */
const STANDBY_POLL_MS = 25;
const KEPT_STDERR = 4_096;
/**
 * The child's file descriptor for the control pipe, which closes when the node exits and carries read cancellations.
 */
const LIFELINE = 4;
/** Limit on the child's JavaScript heap. Buffers and WebAssembly memory are limited elsewhere. */
const HEAP_LIMIT = 256;

/** Child processes that were told to stop. If the node exits before their stop timeout expires, it kills them. */
const stopping = new Set<ChildProcess>();
process.once('exit', () => {
  for (const child of stopping) child.kill('SIGKILL');
});

/**
 * The node's handle on the projection. The projection runs in a separate process, so that SQL never takes time or
 * memory away from consensus, and is restarted whenever it exits.
 */
export class ProjectionProcess {
  private child: ChildProcess | undefined;
  private lifeline: Writable | undefined;
  private gone: Promise<void> = Promise.resolve();
  private wanted = false;
  private restart: NodeJS.Timeout | undefined;
  private watch: NodeJS.Timeout | undefined;
  private heardAt = 0;
  private startAgain = false;
  private complaint = '';
  private readonly reads = new PendingReads((number) => this.lifeline?.write(`${number}\n`));
  private readonly waiting = new Set<() => void>();
  private readonly backoff = new Backoff(FIRST_RESTART, LONGEST_RESTART);
  private readonly questions = new AskedQuestions(
    () => `it is ${this.latest.state}${this.latest.why && ` (${this.latest.why})`}`,
  );
  private latest: ProjectionStatus = {
    state: 'paused',
    why: 'it was not started',
    checkpointIndex: 0,
    checkpointOffset: -1,
    rowsPerSecond: 0,
  };

  constructor(private readonly options: ProjectionProcessOptions) {}

  status(): ProjectionStatus {
    return this.latest;
  }

  /** The child's process id, or undefined if it is not running. */
  get pid(): number | undefined {
    return this.child?.pid;
  }

  /**
   * Runs a statement on the current projection, however far it lags. Rejects with {@link ReadRefusedError}.
   * @param signal cancels the statement
   */
  read(request: ReadRequest, signal?: AbortSignal): Promise<ReadAnswer> {
    const { child } = this;
    if (!child || !this.wanted) {
      return Promise.reject(new ReadRefusedError('unavailable', `The projection is not running: ${this.latest.why}`));
    }
    const timeoutMs = Math.min(request.timeoutMs, MAX_READ_MS[this.options.config.target.kind]);
    return this.reads.add(timeoutMs, signal, (number) =>
      this.send(child, { type: 'read', number, ...request, timeoutMs }),
    );
  }

  /** Resolves when the batch at `index` has been projected. Rejects with {@link ReadRefusedError} after `timeoutMs`. */
  async reached(index: number, timeoutMs: number): Promise<void> {
    const until = performance.now() + timeoutMs;
    while (this.latest.checkpointIndex < index) {
      const left = until - performance.now();
      if (left <= 0) throw this.behind(index, timeoutMs);
      const isStandingBy = this.latest.why === STANDING_BY;
      if (isStandingBy && (await this.indexInDatabase(left)) >= index) return;
      await this.moved(isStandingBy ? STANDBY_POLL_MS : left);
    }
  }

  /**
   * Runs a history query once the projection has reached the position `needs`.
   * @param deadlineMs the timeout, in milliseconds from now
   * @throws HistoryRefusal
   */
  async ask<Q extends HistoryQuestion>(question: Q, needs: AsOf, deadlineMs: number): Promise<AnswerTo<Q>> {
    const { child, startAgain } = this;
    if (!child?.connected && !startAgain) {
      throw new HistoryRefusal('PAUSED', `The projection is paused: ${this.latest.why}.`);
    }
    return this.questions.ask(question, needs, deadlineMs, (message) => {
      // During a planned restart there is no child. The query is then sent to the new one when it starts.
      if (child) this.send(child, message);
    });
  }

  start(): void {
    if (this.wanted) return;
    this.wanted = true;
    this.spawn();
  }

  /** Resolves when the process has exited. It gets time to close its database, and is killed after the stop timeout. */
  async stop(): Promise<void> {
    this.wanted = false;
    clearTimeout(this.restart);
    const { child } = this;
    if (child) {
      // A running statement would keep the embedded database from closing in time.
      this.reads.failAll('The node is stopping.');
      this.send(child, { type: 'stop' });
      stopping.add(child);
      const late = setTimeout(() => child.kill('SIGKILL'), this.options.stopDeadline ?? STOP_DEADLINE);
      await this.gone;
      clearTimeout(late);
      stopping.delete(child);
    }
    this.tell({ ...this.latest, state: 'paused', why: 'it was stopped', rowsPerSecond: 0 });
  }

  private async indexInDatabase(timeoutMs: number): Promise<number> {
    const sql = 'SELECT raft_index FROM ledger.checkpoint WHERE partition = $1';
    const { rows } = await this.read({ sql, parameters: [String(this.options.config.group)], maxRows: 1, timeoutMs });
    return Number(rows[0]?.[0] ?? 0);
  }

  private behind(index: number, timeoutMs: number): ReadRefusedError {
    const { checkpointIndex, state, why } = this.latest;
    const paused = state === 'paused' ? ` It is paused: ${why}` : '';
    return new ReadRefusedError(
      'unavailable',
      `The projection is at Raft index ${checkpointIndex} and did not reach ${index} within ${Math.round(timeoutMs)} ms.${paused}`,
    );
  }

  /** Resolves on the next status report, or after `ms` milliseconds. */
  private moved(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        clearTimeout(timer);
        this.waiting.delete(done);
        resolve();
      };
      const timer = setTimeout(done, ms);
      this.waiting.add(done);
    });
  }

  private spawn(): void {
    this.startAgain = false;
    this.complaint = '';
    this.tell({ ...this.latest, state: 'starting', why: 'its process is being started', rowsPerSecond: 0 });
    const child = fork(this.options.entry ?? join(__dirname, 'main.js'), [String(LIFELINE)], {
      serialization: 'advanced',
      execArgv: [`--max-old-space-size=${HEAP_LIMIT}`],
      stdio: ['ignore', 'ignore', 'pipe', 'ipc', 'pipe'],
    });
    this.child = child;
    // A write fails only if the process is exiting, and the `close` event handles that.
    this.lifeline = (child.stdio?.[LIFELINE] as Writable | undefined)?.on('error', () => undefined);
    this.heardAt = performance.now();
    this.watch = setInterval(() => this.killWhenSilent(child), HEARTBEAT);
    child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.complaint = (this.complaint + text).slice(-KEPT_STDERR);
    });
    child.on('message', (message: FromChild) => this.receive(child, message));
    this.gone = new Promise((resolve) => {
      let ended = false;
      const end = (how: string) => {
        if (ended) return;
        ended = true;
        this.ended(how);
        resolve();
      };
      child.once('error', (error) => (child.pid === undefined ? end(error.message) : undefined));
      child.once('close', (code, signal) => end(signal ?? `code ${code}`));
    });
    this.send(child, { type: 'configure', ...this.options.config });
    this.questions.askAgain((message) => this.send(child, message));
  }

  private ended(how: string): void {
    clearInterval(this.watch);
    this.child = undefined;
    this.lifeline = undefined;
    this.reads.failAll(
      this.startAgain
        ? 'The embedded Postgres is being restarted; try again soon.'
        : `The projection process ended (${how}).`,
    );
    if (!this.startAgain || !this.wanted) this.questions.refuseAll(`its process ended (${how})`);
    if (!this.wanted) return;
    const wait = this.startAgain ? 0 : this.backoff.next();
    const complaint = this.complaint.trim();
    if (!this.startAgain) {
      if (complaint) this.options.onCrash?.(complaint);
      const said = complaint ? `: ${lastWords(complaint)}` : '';
      const why = `its process ended (${how}) and is started again in ${wait} ms${said}`;
      this.tell({ ...this.latest, state: 'paused', why, rowsPerSecond: 0 });
    }
    this.restart = setTimeout(() => this.spawn(), wait);
  }

  private receive(child: ChildProcess, message: FromChild): void {
    this.heardAt = performance.now();
    if (message.type === 'status') {
      if (message.status.state === 'running') this.backoff.reset();
      this.tell(message.status);
    } else if (message.type === 'readDone' || message.type === 'readFailed') {
      this.reads.settle(message);
    } else if (message.type === 'startAgain') {
      this.startAgain = true;
    } else if (message.type === 'answered' || message.type === 'notAnswered') {
      this.questions.settle(message);
    } else {
      this.answer(child, message).catch((error: unknown) =>
        this.send(child, { type: 'fetchFailed', request: message.request, message: String(error) }),
      );
    }
  }

  private async answer(child: ChildProcess, asked: Extract<FromChild, { type: 'fetch' }>): Promise<void> {
    const { request, group, fromIndex, maxBytes } = asked;
    const mine = this.options.config.group;
    if (group !== mine) throw new Error(`The projection of group ${mine} asked for batches of group ${group}.`);
    const { batches, commitIndex, nextOffset } = await this.options.source.fetch(fromIndex, maxBytes);
    if (this.child === child) this.send(child, { type: 'fetched', request, batches, commitIndex, nextOffset });
  }

  private send(child: ChildProcess, message: ToChild): void {
    // If the channel is closed, the process is exiting, and the `close` event handles that.
    if (child.connected) child.send(message, () => undefined);
  }

  private killWhenSilent(child: ChildProcess): void {
    const silent = performance.now() - this.heardAt;
    if (silent < SILENCE_DEADLINE) return;
    this.complaint = `it sent no heartbeat for ${Math.round(silent / 1000)} s`;
    child.kill('SIGKILL');
  }

  private tell(status: ProjectionStatus): void {
    this.latest = status;
    for (const wake of [...this.waiting]) wake();
    this.options.onStatus?.(status);
  }
}
