/** Runs real message brokers, and NATS in particular. Kafka is in kafka.ts. */
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../src/bench/free-ports';
import { CertificateFolder, type ClientFiles } from '../../src/security/certificate-folder';

const START_MS = 180_000;
/** A current `nats-server` for clusters. One of version 2.9 can lose acknowledged messages when its servers restart. */
const CURRENT_NATS = process.env['LEDGER_TEST_CURRENT_NATS'];
export const BROKER_USER = { user: 'relay', password: 'p@ss:word' } as const;

/** A server that tests can kill and restart with the same data. */
export class BrokerProcess {
  private child: ChildProcess | undefined;

  constructor(
    readonly address: string,
    /** File with the server's CA certificate. */
    readonly ca: string,
    private readonly log: string,
    private readonly command: readonly [string, ...string[]],
  ) {}

  /** Resolves when the server accepts connections. */
  async start(): Promise<void> {
    const output = openSync(this.log, 'a');
    const [program, ...args] = this.command;
    const child = spawn(program, args, { stdio: ['ignore', output, output] });
    closeSync(output);
    this.child = child;
    const until = performance.now() + START_MS;
    while (!(await listens(this.address))) {
      if (child.exitCode !== null || performance.now() > until) {
        throw new Error(`${program} does not listen:\n${readFileSync(this.log, 'utf8').slice(-4_000)}`);
      }
      await pause(50);
    }
  }

  kill9(): Promise<void> {
    return this.stop('SIGKILL');
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    const { child } = this;
    if (child?.exitCode === null && child.kill(signal)) await once(child, 'exit');
    this.child = undefined;
  }
}

function listens(address: string): Promise<boolean> {
  const [host, port] = address.split(':');
  return new Promise((resolve) => {
    const socket = connect(Number(port), host);
    const end = (result: boolean): void => {
      socket.destroy();
      resolve(result);
    };
    socket.once('connect', () => end(true));
    socket.once('error', () => end(false));
  });
}

/** Returns the reason why NATS is unavailable on this machine, or undefined if it is available. */
export function whyNoNats(): string | undefined {
  return spawnSync('nats-server', ['--version']).error ? 'there is no program "nats-server" on PATH' : undefined;
}

/** Creates a server that requires TLS and BROKER_USER. */
export async function natsServer(folder: string): Promise<BrokerProcess> {
  const [port] = await freePorts(1);
  const { ca, cert, key } = await certificateOf(folder, 'nats');
  const { user, password } = BROKER_USER;
  const flags = ['--addr', '127.0.0.1', '--port', String(port), '--jetstream', '--store_dir', join(folder, 'nats')];
  flags.push('--user', user, '--pass', password, '--tls', '--tlscert', cert, '--tlskey', key);
  return new BrokerProcess(`127.0.0.1:${port}`, ca, join(folder, 'nats.log'), ['nats-server', ...flags]);
}

/** Creates a server without TLS, with these lines in its configuration file. */
export async function natsServerWith(
  folder: string,
  configuration: string,
  program = 'nats-server',
): Promise<BrokerProcess> {
  const [port] = await freePorts(1);
  const base = join(folder, `nats-${port}`);
  writeFileSync(`${base}.conf`, `listen: "127.0.0.1:${port}"\njetstream { store_dir: "${base}" }\n${configuration}`);
  return new BrokerProcess(`127.0.0.1:${port}`, '', `${base}.log`, [program, '--config', `${base}.conf`]);
}

/** Returns the reason why no NATS cluster can run on this machine, or undefined if one can. */
export function whyNoNatsCluster(): string | undefined {
  return CURRENT_NATS === undefined ? 'LEDGER_TEST_CURRENT_NATS names no current program "nats-server"' : undefined;
}

/** Creates three servers that form a cluster. They are named `nats-0` to `nats-2`. */
export async function natsCluster(folder: string): Promise<BrokerProcess[]> {
  const ports = await freePorts(3);
  const routes = ports.map((port) => `"nats://127.0.0.1:${port}"`).join(', ');
  const servers: BrokerProcess[] = [];
  for (const [index, port] of ports.entries()) {
    const cluster = `cluster { name: test, listen: "127.0.0.1:${port}", routes: [${routes}] }`;
    servers.push(await natsServerWith(folder, `server_name: nats-${index}\n${cluster}`, CURRENT_NATS));
  }
  return servers;
}

export async function certificateOf(
  folder: string,
  name: string,
): Promise<{ ca: string; cert: string; key: string; client: ClientFiles }> {
  const certificates = await CertificateFolder.open(join(folder, `${name}-certs`));
  const { flags } = await certificates.addNode(name, [], 30);
  return {
    ca: flags['server-tls-ca-file']!,
    cert: flags['server-tls-cert-file']!,
    key: flags['server-tls-key-file']!,
    client: await certificates.addClient(BROKER_USER.user, 30),
  };
}
