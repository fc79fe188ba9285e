import { spawn, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import type { RunAs } from './postgres-binaries';

/** Also matches a standby, which accepts only read-only connections. */
const READY = /database system is ready to accept (read.only )?connections/;
/** Much longer than a normal start, because a start after kill -9 first replays the write-ahead log. */
const START_TIMEOUT_MS = 60_000;
const STOP_DEADLINE = 60_000;
/** Number of characters of the server's log that are kept for error messages. */
const KEPT_LOG = 16_384;

/**
 * The Postgres server process for one data folder. It runs in the foreground, at most one at a time, and its log is
 * read through a pipe.
 */
export class PostgresProcess {
  private child: ChildProcess | undefined;
  /**
   * Settles when the server and all its backends have exited, which is detectable because each of them holds the log
   * pipe open.
   */
  private gone: Promise<void> = Promise.resolve();
  private log = '';

  /**
   * @param home the folder that contains `data` (created by initdb) and `sockets`
   * @param runAs the user to run the server as, or undefined for the current user
   * @param further settings in addition to those that every test needs
   */
  constructor(
    private readonly bin: string,
    private readonly home: string,
    private readonly runAs: RunAs | undefined,
    private readonly further: Readonly<Record<string, string | number>> = {},
  ) {}

  /** Resolves when the server accepts connections. Rejects with the end of its log if it exits or hangs before that. */
  async start(port: number): Promise<void> {
    if (this.child) throw new Error('This Postgres is already running: stop it before it is started again.');
    this.log = '';
    const child = spawn(join(this.bin, 'postgres'), this.settings(port), {
      ...this.runAs,
      cwd: this.home,
      env: { ...process.env, LC_ALL: 'C', TZ: 'UTC' },
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    this.child = child;
    this.gone = new Promise((resolve) => {
      child.once('close', () => {
        this.child = undefined;
        resolve();
      });
    });
    await this.untilReady(child);
  }

  /**
   * Performs a fast shutdown, which ends all sessions and flushes all data. Does nothing if the server is not running.
   */
  async stop(): Promise<void> {
    if (!this.child) return;
    const late = setTimeout(() => this.child?.kill('SIGKILL'), STOP_DEADLINE);
    this.child.kill('SIGINT');
    await this.gone;
    clearTimeout(late);
  }

  async kill(): Promise<void> {
    this.child?.kill('SIGKILL');
    await this.gone;
  }

  private settings(port: number): string[] {
    const settings = {
      listen_addresses: '127.0.0.1',
      port,
      unix_socket_directories: join(this.home, 'sockets'),
      shared_buffers: '32MB',
      max_connections: 50,
      lc_messages: 'C',
      // Tests kill only the process, never the kernel, so unsynced writes are not lost.
      fsync: 'off',
      ...this.further,
    };
    return ['-D', join(this.home, 'data'), ...Object.entries(settings).flatMap(([k, v]) => ['-c', `${k}=${v}`])];
  }

  private untilReady(child: ChildProcess): Promise<void> {
    return new Promise((resolve, reject) => {
      const fail = (what: string) => {
        clearTimeout(late);
        reject(new Error(`Postgres ${what}. The end of its log:\n${this.log}`));
      };
      const late = setTimeout(() => {
        child.kill('SIGKILL');
        fail(`did not accept connections within ${START_TIMEOUT_MS / 1000} s`);
      }, START_TIMEOUT_MS);
      child.once('error', (error) => fail(`could not be started: ${error.message}`));
      child.once('close', (code, signal) => fail(`ended with ${code ?? signal} before it was ready`));
      child.stderr?.setEncoding('utf8').on('data', (text: string) => {
        this.log = (this.log + text).slice(-KEPT_LOG);
        if (READY.test(this.log)) {
          clearTimeout(late);
          resolve();
        }
      });
    });
  }
}
