import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

const MAX_STARTS = 30;

/** Runs one of the example's programs, and starts it again whenever it fails, as systemd or Kubernetes would. */
export class Supervisor {
  /** What the program has printed in all its runs. */
  lines = [];
  #child;
  #isStopped = false;

  async run(name, env) {
    const program = fileURLToPath(new URL(`${name}.mjs`, import.meta.url));
    for (let starts = 1; !this.#isStopped; starts++) {
      this.#child = spawn(process.execPath, [program], { env, detached: true });
      createInterface(this.#child.stdout).on('line', (line) => this.lines.push(line));
      this.#child.stderr.on('data', (text) => process.stderr.write(text));
      const [status] = await once(this.#child, 'close');
      // An import must not outlive the program that started it.
      this.kill();
      this.#child = undefined;
      if (status === 0) return;
      if (starts === MAX_STARTS) throw new Error(`${name} failed ${starts} times.`);
      await pause(200 * starts);
    }
  }

  /** Kills the program and its children. */
  kill() {
    try {
      if (this.#child) process.kill(-this.#child.pid, 'SIGKILL');
    } catch (error) {
      if (error.code !== 'ESRCH') throw error;
    }
  }

  stop() {
    this.#isStopped = true;
    this.kill();
  }
}
