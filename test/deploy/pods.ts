import { execFileSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { type ClientOptions } from '../../src/client';
import { NodeCommand, runCommand } from '../cli/node-command';
import { auditAndClose, auditedChild } from '../support/final-audit';

interface Container {
  readonly args: readonly string[];
  readonly command: readonly [string, ...string[]];
}

interface StatefulSetSpec {
  readonly replicas: number;
  readonly template: {
    readonly spec: { readonly containers: readonly [Container]; readonly initContainers: readonly [Container] };
  };
}

/** Returns the command of the container that copies keys, with local folders substituted for its two volumes. */
export function copierCommand({ command }: Container, allKeys: string, ownKeys: string): [string, string[]] {
  mkdirSync(ownKeys, { recursive: true });
  const [program, ...args] = command;
  const local = (arg: string): string =>
    arg.replaceAll('/etc/ledger-node/all-keys', allKeys).replaceAll('/etc/ledger-node/tls', ownKeys);
  return [program, args.map(local)];
}

/** Container ports, in the order in which each pod is assigned its local ports. */
const PORTS = ['8300', '8301', '8000'];

/** Runs the processes of a StatefulSet on this machine. Each pod has its own ports instead of its own host name. */
export class Pods {
  private readonly folder = mkdtempSync(join(tmpdir(), 'ledger-pods-'));
  private nodes: readonly NodeCommand[] = [];

  private constructor(
    readonly names: readonly string[],
    private readonly ports: readonly number[],
  ) {}

  static async start({ replicas, template }: StatefulSetSpec, name: string): Promise<Pods> {
    const names = Array.from({ length: replicas }, (_, i) => `${name}-${i}`);
    const pods = new Pods(names, await freePorts(PORTS.length * replicas));
    await pods.makeSecret();
    for (const [pod, name] of names.entries()) {
      const command = copierCommand(template.spec.initContainers[0], join(pods.folder, 'secret'), pods.keysOf(pod));
      execFileSync(...command, { env: { ...process.env, NODE_NAME: name }, timeout: 60_000 });
    }
    const [{ args }] = template.spec.containers;
    pods.nodes = names.map(
      (_, pod) => new NodeCommand([...args.map((arg) => pods.onThisMachine(arg, pod)), '--database-url=off']),
    );
    try {
      await Promise.all(pods.nodes.map((node) => node.waitForLog('serving', 120_000)));
      return pods;
    } catch (error) {
      await pods.stop();
      throw error;
    }
  }

  /** Connection options for a client, including its certificate. */
  get access(): ClientOptions {
    const file = (name: string): string => join(this.folder, 'certs', 'clients', 'root', name);
    const files = {
      timeoutMs: 60_000,
      caFile: file('ca.crt'),
      certFile: file('client.crt'),
      keyFile: file('client.key'),
    };
    return { addresses: [this.address(0, '8300')], ...files };
  }

  /** The folder that the node's container mounts. */
  keysOf(pod: number): string {
    return join(this.folder, `keys-${pod}`);
  }

  async stop(): Promise<void> {
    const audited = this.nodes.map(({ child }, pod) => auditedChild(this.names[pod]!, child));
    await auditAndClose(audited, async () => {
      for (const node of this.nodes) node.signal('SIGTERM');
      await Promise.all(this.nodes.map(({ ended }) => ended));
    });
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Creates the Secret as described in docs/deployment.md. */
  private async makeSecret(): Promise<void> {
    const certs = join(this.folder, 'certs');
    const hosts = this.names.map((name) => `${name}=127.0.0.1,pay-ledger-node.money`);
    for (const what of [
      ['node', ...hosts],
      ['client', 'root'],
    ]) {
      const { code, stderr } = await runCommand(['certs', ...what, '--dir', certs]);
      if (code !== 0) throw new Error(`The certificates could not be made: ${stderr}`);
    }
    mkdirSync(join(this.folder, 'secret'));
    for (const name of this.names) {
      const own = join(certs, 'nodes', name);
      for (const file of readdirSync(own)) cpSync(join(own, file), join(this.folder, 'secret', `${name}.${file}`));
    }
  }

  private onThisMachine(arg: string, pod: number): string {
    return arg
      .replaceAll('$(NODE_NAME)', this.names[pod] as string)
      .replace(/[a-z-]+-(\d)\.[a-z0-9.-]+:(\d+)/g, (_, other: string, port: string) =>
        this.address(Number(other), port),
      )
      .replace(/0\.0\.0\.0:(\d+)/, (_, port: string) => this.address(pod, port))
      .replace('/etc/ledger-node/tls', this.keysOf(pod))
      .replace('/var/lib/ledger-node', join(this.folder, String(pod)));
  }

  address(pod: number, port: string): string {
    return `127.0.0.1:${this.ports[PORTS.length * pod + PORTS.indexOf(port)]}`;
  }
}
