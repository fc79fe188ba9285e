import { type ChildProcessByStdio, spawn } from 'node:child_process';
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';

/**
 * Shell script that reads a size and a path, one per line, and prints the exit status of `fallocate`. It exits when
 * this process does, because its input is then closed.
 */
const SHELL_SCRIPT =
  'while IFS= read -r bytes && IFS= read -r path; do fallocate --length "$bytes" "$path" 2>/dev/null; echo $?; done';

/**
 * Allocates disk space for files without writing to them. Node.js has no API for that, so this uses the Linux
 * `fallocate` command. The command is run by a long-lived shell, because spawning a process copies this process's page
 * tables, and that blocks this process for a tenth of a second if it uses two gigabytes of memory.
 */
export class FilePreallocator {
  private shell: ChildProcessByStdio<Writable, Readable, null> | undefined;
  private unsupported = process.platform !== 'linux';
  private readonly pendingResolvers: ((isReserved: boolean) => void)[] = [];

  /**
   * Allocates `bytes` of disk space for a file.
   * @returns false if the system does not support preallocation or the disk is full
   */
  reserve(path: string, bytes: number): Promise<boolean> {
    if (this.unsupported || path.includes('\n')) return Promise.resolve(false);
    return new Promise((resolve) => {
      this.pendingResolvers.push(resolve);
      try {
        this.shell ??= this.start();
        this.keepAlive(true);
        this.shell.stdin.write(`${bytes}\n${path}\n`);
      } catch {
        // Spawning failed, typically because there is not enough memory for another process.
        this.disable();
      }
    });
  }

  private start(): ChildProcessByStdio<Writable, Readable, null> {
    const shell = spawn('sh', ['-c', SHELL_SCRIPT], { stdio: ['pipe', 'pipe', 'ignore'] });
    shell.once('error', () => this.disable());
    shell.once('exit', () => this.disable());
    // Ignore write errors: the handlers above already detect that the shell has exited.
    shell.stdin.on('error', () => undefined);
    createInterface({ input: shell.stdout }).on('line', (status) => {
      this.pendingResolvers.shift()?.(status === '0');
      if (this.pendingResolvers.length === 0) this.keepAlive(false);
    });
    return shell;
  }

  private disable(): void {
    this.unsupported = true;
    for (const resolve of this.pendingResolvers.splice(0)) resolve(false);
  }

  /** Lets the shell keep this Node.js process from exiting while the shell is busy, but not while the shell is idle. */
  private keepAlive(isBusy: boolean): void {
    const { shell } = this;
    if (!shell) return;
    for (const handle of [shell, shell.stdin as Socket, shell.stdout as Socket]) {
      if (isBusy) handle.ref();
      else handle.unref();
    }
  }
}
