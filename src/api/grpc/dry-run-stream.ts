/**
 * `ledger.v1.Ledger.DryRunStream`: evaluates more writes than fit in one call, in order, on a copy of the state. This
 * file passes bytes to and from the worker thread, and releases the copy however the call ends.
 */
import { join } from 'node:path';
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { Fault, shuttingDown } from '../errors';
import { type DryRun, onlyOnePartition } from '../../group/node-port';
import { type Door, failStream } from './door';
import { consistencyOfDryRun } from './dry-run-codec';
import { consistencyIn } from './ledger-codec';
import { drained, lifetimeOf, StreamEnded } from './stream-writer';

type Call = ServerDuplexStream<Buffer, Buffer>;

/** Entry point of the worker thread that handles the requests. */
export const DRY_RUN_PROGRAM = join(__dirname, 'dry-run-program.js');

/** Maximum number of queued requests. At this limit the stream is paused. */
const MOST_WAITING = 2;

export function dryRunStream(door: Door): (call: Call) => void {
  return (call) => {
    const leave = door.calls.enter();
    const lifetime = lifetimeOf(call, new AbortController().signal);
    const session = new DryRunSession(door, call, lifetime.signal);
    session
      .run()
      .catch((error: unknown) => door.onUnforeseen(error, 'DryRunStream'))
      .finally(() => {
        lifetime.release();
        leave();
      });
  };
}

class DryRunSession {
  private readonly requests: Buffer[] = [];
  private isComplete = false;
  private wake: (() => void) | undefined;
  /** Aborted if the stream ends early. The abort reason is the error. */
  private readonly ending = new AbortController();
  private idle: NodeJS.Timeout | undefined;

  constructor(
    private readonly door: Door,
    private readonly call: Call,
    private readonly gone: AbortSignal,
  ) {
    call.on('data', (request: Buffer) => this.take(request));
    call.on('end', () => {
      this.isComplete = true;
      this.wake?.();
    });
  }

  async run(): Promise<void> {
    const { door, call, gone, ending } = this;
    const stop = door.calls.stopSignal;
    const onStop = (): void => ending.abort(shuttingDown());
    const onGone = (): void => ending.abort(new StreamEnded());
    stop.addEventListener('abort', onStop, { once: true });
    gone.addEventListener('abort', onGone, { once: true });
    if (stop.aborted) onStop();
    if (gone.aborted) onGone();
    try {
      call.sendMetadata(door.leaderMetadata());
      const first = await this.next();
      if (first) await this.tryAll(first);
      call.end(door.leaderMetadata());
    } catch (error) {
      const why: unknown = ending.signal.aborted ? ending.signal.reason : error;
      if (!(why instanceof StreamEnded)) failStream(call, door.failure(why, 'DryRunStream'));
    } finally {
      this.isComplete = true;
      // Drain what the caller still sends, or it would never see the status.
      call.resume();
      stop.removeEventListener('abort', onStop);
      gone.removeEventListener('abort', onGone);
    }
  }

  private async tryAll(first: Buffer): Promise<void> {
    const { door, call, ending } = this;
    const { port, limits } = door;
    if (port.partitions) throw onlyOnePartition('Dry runs');
    if (!port.beginDryRun) {
      throw new Fault('UNIMPLEMENTED', 'UNIMPLEMENTED', 'DryRunStream is not available on this node.');
    }
    const consistency = consistencyIn(consistencyOfDryRun(first));
    const { signal } = ending;
    const deadlineMs = door.stepBudget(call).workMs;
    const life = setTimeout(() => ending.abort(tooLong(limits.dryRunLifeMs)), limits.dryRunLifeMs);
    try {
      const dryRun = await port.beginDryRun({ consistency, deadlineMs, limits, signal });
      await this.answerAll(dryRun, first).finally(() => dryRun.close());
    } finally {
      clearTimeout(life);
    }
  }

  private async answerAll(dryRun: DryRun, first: Buffer): Promise<void> {
    for (let request: Buffer | undefined = first; request; request = await this.next()) {
      await this.write(await this.unlessEnded(dryRun.decide(request)));
    }
    for (;;) {
      const page = await this.unlessEnded(dryRun.balances());
      if (!page) return;
      await this.write(page);
    }
  }

  private take(request: Buffer): void {
    if (this.isComplete) return;
    this.requests.push(request);
    if (this.requests.length >= MOST_WAITING) this.call.pause();
    this.wake?.();
  }

  /** Resolves to the next request, or to undefined if there are no more. */
  private async next(): Promise<Buffer | undefined> {
    this.ending.signal.throwIfAborted();
    if (this.requests.length === 0 && !this.isComplete) {
      await this.inTime(this.unlessEnded(new Promise<void>((resolve) => (this.wake = resolve))));
    }
    const request = this.requests.shift();
    if (!this.isComplete && this.requests.length < MOST_WAITING) this.call.resume();
    return request;
  }

  private async write(answer: Buffer): Promise<void> {
    this.door.accessOf(this.call).renew();
    if (!this.call.write(answer)) await this.inTime(drained(this.call, this.ending.signal));
  }

  /** Settles like `work`, but rejects if the stream ends first. `runDryRun` then closes the work in progress. */
  private unlessEnded<T>(work: Promise<T>): Promise<T> {
    const { signal } = this.ending;
    return new Promise((resolve, reject) => {
      const onEnd = (): void => reject(signal.reason as Error);
      signal.addEventListener('abort', onEnd, { once: true });
      if (signal.aborted) onEnd();
      work.then(resolve, reject).finally(() => signal.removeEventListener('abort', onEnd));
    });
  }

  /** Limits how long the session waits for the caller, because other dry runs may be waiting for the slot. */
  private async inTime<T>(work: Promise<T>): Promise<T> {
    const { dryRunIdleMs } = this.door.limits;
    const message = `The caller sent or read nothing for ${dryRunIdleMs} ms; nothing was changed. Start the dry run again.`;
    this.idle = setTimeout(
      () => this.ending.abort(new Fault('DEADLINE_EXCEEDED', 'DRY_RUN_IDLE', message)),
      dryRunIdleMs,
    );
    try {
      return await work;
    } finally {
      clearTimeout(this.idle);
    }
  }
}

/** Without a limit, a client that sends one request a minute would hold the only slot for ever. */
function tooLong(millis: number): Fault {
  const message = `A dry run lasts at most ${millis} ms, because other dry runs on this node wait for it; nothing was changed. Try fewer items.`;
  return new Fault('DEADLINE_EXCEEDED', 'DRY_RUN_TOO_LONG', message);
}
