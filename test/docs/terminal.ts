import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { auditAndClose, auditedChild } from '../support/final-audit';
import { start as startPostgres, type TestPostgres } from '../support/postgres';
import { runProgram } from '../support/run-program';
import { until } from '../support/until';
import type { CommandServer } from './command-server';
import { ROOT } from './documents';
import { StartedNode } from './started-node';

const WAIT_MS = 500_000;
/** The gRPC, gossip and HTTP ports of the manual's three nodes. */
const PORTS = [8300, 8301, 8000, 8310, 8311, 8010, 8320, 8321, 8020];
/** A command that starts a node, with its continuation lines. */
const NODE_COMMAND = /^ *((?:npx )?ledger-node +--(?!version)(?:.*\\\n)*.*)$/m;

export interface TypedNode {
  readonly command: string;
  readonly postgres: TestPostgres | undefined;
  child?: ChildProcess;
}

/** A reader's shell in a scratch folder. The manual's addresses become free ones on loopback. */
export class Terminal {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-terminal-'));
  readonly env: NodeJS.ProcessEnv;
  readonly nodes: TypedNode[] = [];
  /** Whether typed nodes get a Postgres server. The embedded one can take minutes to start beside other tests. */
  hasPostgres = false;
  private nodeInProcess: StartedNode | undefined;

  private constructor(private readonly ports: readonly number[]) {
    const bin = join(this.folder, 'bin');
    mkdirSync(bin);
    // On a busy machine, a command can need more than its default timeout.
    const scripts = {
      ledger: `exec node "${ROOT}/dist/cli/ledger.js" --timeout 4m "$@"`,
      'ledger-node': `exec node "${ROOT}/dist/cli/ledger-node.js" "$@"`,
      npx: '[ "$1" = ledger ] || exec "$@"\nshift\nexec ledger --timeout 4m "$@"',
    };
    for (const [name, text] of Object.entries(scripts))
      writeFileSync(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    this.env = {
      ...process.env,
      // A package that is installed into usr/ hides the checkout's commands.
      PATH: `${this.folder}/usr/bin:${bin}:${process.env['PATH']}`,
      XDG_CONFIG_HOME: join(this.folder, 'config'),
      LEDGER_ADDR: this.localize('localhost:8300'),
      LEDGER_NODE_CLUSTER_NAME: `terminal-${process.pid}`,
      LEDGER_NODE_BIND_ADDR: this.localize('localhost:8301'),
      LEDGER_NODE_HTTP_ADDR: this.localize('localhost:8000'),
    };
  }

  static async open(): Promise<Terminal> {
    return new Terminal(await freePorts(PORTS.length));
  }

  localize(text: string): string {
    const address = (_: string, machine = '1', port: string) =>
      `127.0.0.1:${this.ports[PORTS.indexOf(Number(port)) + 3 * (Number(machine) - 1)]}`;
    return text
      .replace(/(?:localhost|127\.0\.0\.1|10\.0\.0\.([1-3])):(8[03][012][01])\b/g, address)
      .replace(/\b10\.0\.0\.\d\b/g, '127.0.0.1');
  }

  /** Runs commands with bash, and returns their output. A node runs in the background, as if in another terminal. */
  async type(commands: string): Promise<string> {
    if (/\.example\b/.test(commands)) throw new Error(`Replace the example host with one of the test's: ${commands}`);
    let output = '';
    for (const [at, part] of this.localize(commands).split(NODE_COMMAND).entries()) {
      if (at % 2 === 0) {
        const script = `set -euo pipefail\nexec < /dev/null\n${part}`;
        output += await runProgram('bash', ['-c', script], {
          cwd: this.folder,
          env: this.env,
          timeout: WAIT_MS,
        });
      } else {
        this.nodes.push({ command: part, postgres: this.hasPostgres ? await startPostgres() : undefined });
        await this.start(this.nodes.at(-1)!);
      }
    }
    return output;
  }

  /**
   * Saves starts of the built `ledger`: it runs each command, such as `import`, only once, and this process runs the
   * repetitions. These get no other variable than `LEDGER_ADDR`, and their output appears only when they end.
   * @param seen a folder with a subfolder for each command that the built program has run
   */
  runRepeatsInProcess(commands: CommandServer, seen: string): void {
    const program = join(this.folder, 'bin/ledger');
    renameSync(program, `${program}-built`);
    const script = String.raw`#!/usr/bin/env bash
      ${commands.shellFunction}
      name_of() { while [[ $1 == --* ]]; do shift 2 || return; done; echo "$1"; }
      name=$(name_of "$@") && ! mkdir "${seen}/$name" 2> /dev/null || exec "${program}-built" "$@"
      # The test's process has another working folder.
      for word; do
        shift
        [[ $word =~ ^[a-z-]+\.(csv|json|sta|xml|yaml)$ ]] && word=$PWD/$word
        set -- "$@" "$word"
      done
      ledger_in_test --addr "$LEDGER_ADDR" --timeout 4m "$@"`;
    writeFileSync(program, script, { mode: 0o755 });
  }

  /** Gives later commands the certificates of `node-1` and `root` in certs/, and returns the authority's file. */
  useCertificates(): string {
    const node = join(this.folder, 'certs/nodes/node-1');
    const client = join(this.folder, 'certs/clients/root');
    Object.assign(this.env, {
      LEDGER_NODE_SERVER_TLS_CERT_FILE: `${node}/server.crt`,
      LEDGER_NODE_SERVER_TLS_KEY_FILE: `${node}/server.key`,
      LEDGER_NODE_SERVER_TLS_CA_FILE: `${node}/ca.crt`,
      LEDGER_NODE_PEER_TLS_CERT_FILE: `${node}/peer.crt`,
      LEDGER_NODE_PEER_TLS_KEY_FILE: `${node}/peer.key`,
      LEDGER_NODE_PEER_TLS_CA_FILE: `${node}/peer-ca.crt`,
      LEDGER_NODE_ENCRYPT_KEY_FILE: `${node}/gossip.key`,
      LEDGER_CA_FILE: `${client}/ca.crt`,
      LEDGER_CERT_FILE: `${client}/client.crt`,
      LEDGER_KEY_FILE: `${client}/client.key`,
    });
    return `${client}/ca.crt`;
  }

  async start(node: TypedNode): Promise<void> {
    const env = { ...this.env, LEDGER_NODE_DATABASE_URL: node.postgres?.url ?? 'off' };
    // The final audit needs the address as a flag.
    const command = node.command.includes('--rpc-addr')
      ? node.command
      : node.command.replace(' --', this.localize(' --rpc-addr localhost:8300 --'));
    const child = spawn('bash', ['-c', `exec ${command}`], {
      cwd: this.folder,
      env,
      stdio: ['ignore', 'ignore', 'pipe'],
    });
    node.child = child;
    let log = '';
    child.stderr.on('data', (text) => (log += String(text)));
    await until(
      'the node to serve',
      () => log.includes('serving') || child.exitCode !== null,
      () => log,
      WAIT_MS,
    );
    if (child.exitCode !== null) throw new Error(`${node.command} has ended: ${log}`);
  }

  /** Starts the node that a page assumes, at the default addresses. It runs in this process, which is much cheaper. */
  async bootstrap(name: string, databaseUrl: string): Promise<void> {
    const settings = {
      CLUSTER_NAME: this.env['LEDGER_NODE_CLUSTER_NAME']!,
      RPC_ADDR: this.localize('localhost:8300'),
      BIND_ADDR: this.localize('localhost:8301'),
      HTTP_ADDR: this.localize('localhost:8000'),
      DATABASE_URL: databaseUrl,
    };
    const args = ['--bootstrap', '--node-name', name, '--data-dir', join(this.folder, 'data', name)];
    const node = StartedNode.inThisProcess({ name, args, settings, logFile: join(this.folder, `${name}.log`) });
    this.nodeInProcess = node;
    await until(
      'the node to serve',
      () => node.log.includes('serving') || !node.isRunning,
      () => node.log,
      WAIT_MS,
    );
    if (!node.isRunning) throw new Error(`${name} has ended: ${node.log}`);
  }

  async stop({ child }: TypedNode, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (child?.kill(signal)) await once(child, 'exit');
  }

  async stopNodes(): Promise<void> {
    const nodes = this.nodes.splice(0);
    const audited = nodes.map(({ command, child }) => auditedChild(command, child!));
    await auditAndClose(audited, () => Promise.all(nodes.map((node) => this.stop(node))));
    for (const { postgres } of nodes) await postgres?.stop();
    const own = this.nodeInProcess;
    this.nodeInProcess = undefined;
    if (own) await auditAndClose([own.audited], () => own.discard());
  }

  async close(): Promise<void> {
    await this.stopNodes();
    rmSync(this.folder, { recursive: true, force: true });
  }
}
