import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { onInterrupt } from './program.mjs';

const NODE = join(dirname(fileURLToPath(import.meta.url)), '..', '..', 'dist', 'cli', 'ledger-node.js');
const TIMEOUT_MS = 60_000;

/**
 * The environment for an example's `run` script: a node, a temporary folder, and child programs that are stopped at the
 * end.
 */
export class Demonstration {
  /** @param {string} name the name of the example's folder */
  static async begin(name, { timeoutMs = TIMEOUT_MS } = {}) {
    const [rpc, gossip] = await Promise.all([freePort(), freePort()]);
    const demonstration = new Demonstration(name, `localhost:${rpc}`);
    const addresses = ['--rpc-addr', `127.0.0.1:${rpc}`, '--bind-addr', `127.0.0.1:${gossip}`, '--http-addr', 'off'];
    const flags = ['--dev', '--database-url', 'off', '--log-level', 'error'];
    const node = demonstration.spawn(
      process.execPath,
      [NODE, ...flags, ...addresses],
      ['ignore', 'inherit', 'inherit'],
    );
    const hasStarted = () => {
      if (!demonstration.running.has(node)) throw new Error('The node ended while it started.');
      return isListening(rpc);
    };
    await until(`the node to listen on port ${rpc}`, hasStarted, { timeoutMs });
    return demonstration;
  }

  constructor(name, address) {
    this.programs = join(dirname(fileURLToPath(import.meta.url)), '..', name);
    this.folder = mkdtempSync(join(tmpdir(), `${name}-`));
    this.address = address;
    this.running = new Set();
    this.hasEnded = false;
    onInterrupt(() => this.end());
  }

  /** Starts one of the example's programs in the background. It runs until `end` is called. */
  start(program, ...args) {
    return this.spawn(join(this.programs, program), args, ['ignore', 'inherit', 'inherit']);
  }

  /** Prints the command line of one of the example's programs, and runs the program to completion. */
  async show(program, args, { shown = args, input } = {}) {
    console.log(`$ ${['./' + program, ...shown].join(' ')}`);
    const child = this.spawn(join(this.programs, program), args, [input ? 'pipe' : 'ignore', 'inherit', 'inherit']);
    child.stdin?.end(input);
    const [status] = await once(child, 'exit');
    if (status !== 0) throw new Error(`${program} ended with status ${status}.`);
  }

  spawn(command, args, stdio) {
    if (this.hasEnded) throw new Error('The demonstration has ended.');
    // The node stores its data in TMPDIR, so `end` removes that data too.
    const child = spawn(command, args, {
      env: { ...process.env, LEDGER_ADDR: this.address, TMPDIR: this.folder },
      stdio,
    });
    this.running.add(child);
    child.once('exit', () => this.running.delete(child));
    return child;
  }

  /**
   * Stops all programs and removes the folder. It uses SIGKILL, because a hung program would ignore other signals and
   * no data needs saving.
   */
  async end() {
    this.hasEnded = true;
    await Promise.all([...this.running].map((child) => (child.kill('SIGKILL'), once(child, 'exit'))));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/** @param {() => Promise<boolean>} condition */
export async function until(what, condition, { timeoutMs = TIMEOUT_MS, everyMs = 50 } = {}) {
  for (const end = performance.now() + timeoutMs; !(await condition()); await pause(everyMs))
    if (performance.now() > end) throw new Error(`Waited ${timeoutMs} ms for ${what}.`);
}

/** Returns true if a process is listening on this local port. */
export async function isListening(port) {
  const socket = connect(port, '127.0.0.1');
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  server.close();
  return port;
}
