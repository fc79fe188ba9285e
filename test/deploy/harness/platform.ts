/** What Kubernetes and Compose have in common here: a private network, its names, containers, and a folder for volumes. */
import { spawnSync } from 'node:child_process';
import { chmodSync, chownSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeededRandom } from '../../support/seeded-random';
import { Container, type ContainerSpec, type Sandbox } from './container';
import { IMAGE_USER_ID } from './image';
import { NameServer } from './name-server';
import { type Family, Network } from './network';

/** The root of this checkout. */
export const CHECKOUT = join(__dirname, '..', '..', '..');
const DNS_PORT = 53;
const LOG_TAIL_CHARACTERS = 6_000;

export interface PlatformOptions {
  readonly family: Family;
  /** How long each machine keeps the address of a name. */
  readonly cacheSeconds: number;
  /** Decides when the caches expire, and which pod gets a connection to a Service. */
  readonly seed: number;
}

export interface SandboxOptions {
  readonly hostname: string;
  /** Hosts on the same machine share a cache of names. */
  readonly machine: string;
  /** The lines of resolv.conf besides the name server. */
  readonly resolver: readonly string[];
  /** The name of the image's user. */
  readonly user: string;
  /** The name that the hosts file lists before the host name. */
  readonly fullName?: string;
}

/** @returns why this machine cannot run the harness with these additional programs, or undefined if it can */
export function missingForHarness(...programs: readonly string[]): string | undefined {
  const isMissing = (program: string): boolean => spawnSync(program, ['--help']).error !== undefined;
  const missing = ['ip', 'unshare', 'nsenter', 'setpriv', 'bwrap', ...programs].find(isMissing);
  if (missing !== undefined) return `there is no program "${missing}" on PATH`;
  const { status } = spawnSync('unshare', ['--net', '--mount', 'true']);
  return status === 0 ? undefined : 'only root can create network namespaces';
}

export class Platform {
  readonly folder = mkdtempSync(join(tmpdir(), 'ledger-platform-'));
  /** What has happened, with the seconds since the start. */
  readonly events: string[] = [];
  private readonly startedAt = performance.now();
  private readonly containers: Container[] = [];
  private isClosed = false;

  private constructor(
    readonly network: Network,
    readonly names: NameServer,
    readonly random: SeededRandom,
  ) {}

  static async create({ family, cacheSeconds, seed }: PlatformOptions): Promise<Platform> {
    const network = await Network.create(family);
    const names = new NameServer(await network.bindDatagrams(DNS_PORT), cacheSeconds * 1_000, new SeededRandom(seed));
    return new Platform(network, names, new SeededRandom(seed + 1));
  }

  note(event: string): void {
    this.events.push(`${((performance.now() - this.startedAt) / 1_000).toFixed(1)} s: ${event}`);
  }

  /** Adds a host at a new address. Its hosts file names only itself, so it must ask for every other name. */
  async addSandbox({ hostname, machine, resolver, user, fullName = '' }: SandboxOptions): Promise<Sandbox> {
    const host = await this.network.addHost();
    this.names.attach(host.address, machine);
    const files = {
      hosts: ['127.0.0.1 localhost', '::1 localhost', `${host.address} ${fullName} ${hostname}`],
      'resolv.conf': [`nameserver ${this.network.gateway}`, ...resolver],
      'nsswitch.conf': ['hosts: files dns'],
      passwd: ['root:x:0:0::/root:/bin/sh', `${user}:x:${IMAGE_USER_ID}:${IMAGE_USER_ID}::/tmp:/bin/sh`],
      group: ['root:x:0:', `${user}:x:${IMAGE_USER_ID}:`],
    };
    const settings = Object.entries(files).map(([name, lines]) => ({
      source: this.writeFile(join('hosts', host.address, name), `${lines.join('\n')}\n`),
      target: `/etc/${name}`,
    }));
    return { ...host, hostname, settings };
  }

  start(spec: ContainerSpec): Container {
    if (this.isClosed) throw new Error('The platform is closed.');
    const container = new Container(spec);
    this.containers.push(container);
    return container;
  }

  /** Creates a folder unless it exists, and returns its full path. */
  makeFolder(name: string, mode: number, userId = 0, groupId = userId): string {
    const path = join(this.folder, name);
    if (mkdirSync(path, { recursive: true }) !== undefined) {
      chownSync(path, userId, groupId);
      chmodSync(path, mode);
    }
    return path;
  }

  /** Writes a file, and returns its full path. */
  writeFile(name: string, content: string, mode = 0o644): string {
    const path = join(this.folder, name);
    mkdirSync(join(path, '..'), { recursive: true });
    writeFileSync(path, content);
    chmodSync(path, mode);
    return path;
  }

  /** Returns the events and the end of each container's log, for the message of a failure. */
  logs(tailCharacters = LOG_TAIL_CHARACTERS): string {
    const logs = this.containers
      .filter(({ stderr }) => stderr !== '')
      .map(
        ({ spec: { sandbox }, stderr }) =>
          `== ${sandbox.hostname} at ${sandbox.address}\n${stderr.slice(-tailCharacters)}`,
      );
    return [...this.events, ...logs].join('\n');
  }

  async close(): Promise<void> {
    this.isClosed = true;
    await Promise.all(this.containers.map((container) => container.stop(0)));
    this.network.close();
    await rm(this.folder, { recursive: true, force: true });
  }
}
