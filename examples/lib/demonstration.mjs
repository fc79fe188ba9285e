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

/** What `run` of an example needs: a node, a temporary folder, and programs that end with it. */
export class Demonstration {
  /** @param {string} name of the example's folder */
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

  /** Starts a program of the example, which runs until the end. */
  start(program, ...args) {
    return this.spawn(join(this.programs, program), args, ['ignore', 'inherit', 'inherit']);
  }

  /** Runs a program of the example to its end, as a reader would. */
  async show(program, args, { shown = args, input } = {}) {
    console.log(`$ ${['./' + program, ...shown].join(' ')}`);
    const child = this.spawn(join(this.programs, program), args, [input ? 'pipe' : 'ignore', 'inherit', 'inherit']);
    child.stdin?.end(input);
    const [status] = await once(child, 'exit');
    if (status !== 0) throw new Error(`${program} ended with status ${status}.`);
  }

  spawn(command, args, stdio) {
    if (this.hasEnded) throw new Error('The demonstration has ended.');
    // The node keeps its data in TMPDIR, and so `end` removes that too.
    const child = spawn(command, args, {
      env: { ...process.env, LEDGER_ADDR: this.address, TMPDIR: this.folder },
      stdio,
    });
    this.running.add(child);
    child.once('exit', () => this.running.delete(child));
    return child;
  }

  /** Uses SIGKILL, because a program that hangs would ignore anything else, and nothing here has to be kept. */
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

/** Whether something listens on a port of this machine. */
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
