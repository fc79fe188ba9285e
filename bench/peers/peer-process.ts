import { spawn, type ChildProcess } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';

const START_TIMEOUT_MS = 30_000;
const POLL_INTERVAL_MS = 50;
const LOG_TAIL = 2_000;

/** Servers that still run are killed when this process ends. */
const running = new Map<ChildProcess, NodeJS.Signals>();
process.once('exit', () => {
  for (const [child, signal] of running) child.kill(signal);
});

export interface User {
  readonly uid: number;
  readonly gid: number;
}

interface StartOptions {
  /** By default, the user of this process. */
  readonly user?: User | undefined;
  /** SIGKILL by default. */
  readonly killSignal?: NodeJS.Signals;
}

/** A server of another system, whose output goes to a file. */
export class PeerProcess {
  private readonly ended: Promise<void>;
  private exitReason: string | undefined;

  private constructor(
    private readonly child: ChildProcess,
    private readonly logFile: string,
    private readonly killSignal: NodeJS.Signals,
  ) {
    running.set(child, killSignal);
    this.ended = new Promise((resolve) => {
      const end = (exitReason: string): void => {
        running.delete(child);
        this.exitReason ??= exitReason;
        resolve();
      };
      child.once('error', (error) => end(error.message));
      child.once('exit', (code, signal) => end(`it ended with ${code ?? signal}`));
    });
  }

  static start(command: string, args: readonly string[], logFile: string, options: StartOptions = {}): PeerProcess {
    const output = openSync(logFile, 'a');
    const child = spawn(command, args, { ...options.user, stdio: ['ignore', output, output] });
    closeSync(output);
    return new PeerProcess(child, logFile, options.killSignal ?? 'SIGKILL');
  }

  /** Polls until `poll` resolves to a value other than undefined. */
  async until<T>(what: string, poll: () => Promise<T | undefined>): Promise<T> {
    const deadline = performance.now() + START_TIMEOUT_MS;
    let lastError = '';
    for (;;) {
      const result = await poll().catch((error: Error) => void (lastError = `${error.message}\n`));
      if (result !== undefined) return result;
      if (this.exitReason !== undefined || performance.now() > deadline) {
        const reason = this.exitReason ?? `it took longer than ${START_TIMEOUT_MS / 1000} s`;
        throw new Error(`The peer does not have ${what}: ${reason}.\n${lastError}${this.log()}`);
      }
      await setTimeout(POLL_INTERVAL_MS);
    }
  }

  async kill(): Promise<void> {
    this.child.kill(this.killSignal);
    await this.ended;
  }

  private log(): string {
    return readFileSync(this.logFile, 'utf8').slice(-LOG_TAIL);
  }
}
