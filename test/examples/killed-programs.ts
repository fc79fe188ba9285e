import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as pause } from 'node:timers/promises';

/** Runs the programs of an example, each in a separate process that can be killed and restarted. */
export class KilledPrograms {
  private readonly running = new Map<string, ChildProcess>();
  private errors = '';

  /** @param programs the path and arguments of each program, by name */
  constructor(
    private readonly programs: Readonly<Record<string, readonly [string, ...string[]]>>,
    private readonly environment: Readonly<Record<string, string>>,
  ) {
    process.once('exit', () => {
      for (const child of this.running.values()) child.kill('SIGKILL');
    });
  }

  get names(): readonly string[] {
    return Object.keys(this.programs);
  }

  private start(name: string): void {
    const [path, ...args] = this.programs[name] as readonly [string, ...string[]];
    const child = spawn(path, args, {
      env: { ...process.env, ...this.environment },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    child.stderr.setEncoding('utf8').on('data', (text: string) => (this.errors = (this.errors + text).slice(-8_192)));
    this.running.set(name, child);
    child.once('exit', () => {
      if (this.running.get(name) === child) this.running.delete(name);
    });
  }

  /** Starts the program unless it is already running. */
  keep(name: string): void {
    if (!this.running.has(name)) this.start(name);
  }

  async kill9(name: string): Promise<void> {
    const child = this.running.get(name);
    if (!child) return;
    child.kill('SIGKILL');
    await once(child, 'exit');
  }

  /**
   * Keeps all programs running until `signal` is aborted. A program that exits because its cluster was unreachable is
   * restarted.
   */
  async superviseUntil(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      for (const name of this.names) this.keep(name);
      await pause(100);
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.names.map((name) => this.kill9(name)));
  }

  /** Runs a program to completion. */
  async finish(path: string, args: readonly string[]): Promise<void> {
    const child = spawn(path, args, {
      env: { ...process.env, ...this.environment },
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const [status] = (await once(child, 'exit')) as [number | null];
    if (status !== 0)
      throw new Error(`${path} ${args.join(' ')} ended with status ${status}. Earlier:\n${this.errors}`);
  }
}
