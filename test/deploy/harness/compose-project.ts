/** Does for a Compose file what Docker does: it creates the volumes, starts the services in order, and resolves their names. */
import { chmodSync, chownSync, readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { runProgram } from '../../support/run-program';
import { testSize } from '../../support/test-size';
import { until } from '../../support/until';
import type { ClientFiles } from './chart-certificates';
import type { Container } from './container';
import { type Image, IMAGE_USER_ID, ledgerImage, type Mount, postgresImage } from './image';
import { Payments } from './payments';
import { CHECKOUT, Platform } from './platform';

/** A service as `docker-compose config` prints it. */
interface Service {
  readonly build?: unknown;
  readonly image?: string;
  readonly hostname?: string;
  readonly user?: string;
  readonly entrypoint: readonly string[] | null;
  readonly command: readonly string[] | null;
  readonly environment?: Readonly<Record<string, string>>;
  readonly volumes?: readonly { type: string; source: string; target: string; read_only?: boolean }[];
  readonly configs?: readonly { source: string; target: string }[];
  readonly depends_on?: Readonly<Record<string, { readonly condition: string }>>;
  readonly healthcheck?: { readonly test: readonly string[] };
  readonly stop_grace_period?: string;
}

interface ComposeFile {
  readonly services: Readonly<Record<string, Service>>;
  readonly configs?: Readonly<Record<string, { readonly content: string }>>;
}

const HONOURED_KEYS = 'build image hostname user entrypoint command environment volumes configs depends_on healthcheck';
/** No port is published, every container is on the one network, and a container that ends is not restarted. */
const IGNORED_KEYS = 'ports networks network_mode restart';
const KNOWN_KEYS = `${HONOURED_KEYS} stop_grace_period ${IGNORED_KEYS}`.split(' ');
const RESOLVER = ['options ndots:0'];
const DEFAULT_GRACE = '10s';
const HTTP_PORT = 8000;
const POSTGRES_PORT = 5432;
/** The number of nodes that start their embedded database, which is costly. A node's `--database-url` always applies. */
const EMBEDDED_DATABASES = testSize(1, Infinity);

export class ComposeProject {
  private file: ComposeFile = { services: {} };
  private checkout = CHECKOUT;
  private readonly containers = new Map<string, Container>();

  private constructor(readonly platform: Platform) {}

  /** Docker's name server has no cache. */
  static async create(): Promise<ComposeProject> {
    return new ComposeProject(await Platform.create({ family: 4, cacheSeconds: 0, seed: 1 }));
  }

  /**
   * Like `docker compose up --force-recreate --wait`. The volumes of earlier calls are kept.
   * @param name the name of a file in the folder `docker`
   * @param checkout the built checkout that supplies the file and the image
   */
  async up(name: string, checkout = CHECKOUT): Promise<void> {
    await this.down();
    const json = await runProgram('docker-compose', ['--file', join('docker', name), 'config', '--format', 'json'], {
      cwd: checkout,
    });
    // The output is a Compose file again, so it still escapes its dollar signs.
    this.file = JSON.parse(json.replaceAll('$$', '$')) as ComposeFile;
    this.checkout = checkout;
    const started = new Map<string, Promise<void>>();
    const startInOrder = (service: string): Promise<void> => {
      const conditions = Object.entries(this.service(service).depends_on ?? {});
      const start = async (): Promise<void> => {
        for (const [other, { condition }] of conditions) {
          await startInOrder(other);
          if (condition === 'service_healthy') await this.untilHealthy(other);
          if (condition === 'service_completed_successfully') await this.container(other).output();
        }
        await this.start(service);
      };
      if (!started.has(service)) started.set(service, start());
      return started.get(service)!;
    };
    await Promise.all(Object.keys(this.file.services).map(startInOrder));
    for (const service of this.nodes) await this.untilHealthy(service);
  }

  /** The services that run nodes, which are those that are built and that no other service waits for. */
  get nodes(): string[] {
    return Object.keys(this.file.services).filter((name) => this.service(name).build && !this.isDependency(name));
  }

  /** Stops all services, the nodes first. Resolves to the exit status of each. */
  async down(): Promise<Record<string, number>> {
    const statuses: Record<string, number> = {};
    for (const isDependency of [false, true]) {
      const names = [...this.containers.keys()].filter((name) => this.isDependency(name) === isDependency);
      await Promise.all(names.map(async (name) => (statuses[name] = await this.stop(name))));
    }
    return statuses;
  }

  /** Starts one service at a new address, without regard to its dependencies. */
  async start(name: string): Promise<void> {
    const { platform } = this;
    const service = this.service(name);
    const unknown = Object.keys(service).find((key) => !KNOWN_KEYS.includes(key));
    if (unknown) throw new Error(`The harness does not know "${unknown}" of ${name}. Add it to compose-project.ts.`);
    const image = this.imageOf(service);
    const hostname = service.hostname ?? name;
    const sandbox = await platform.addSandbox({ hostname, machine: 'docker', resolver: RESOLVER, user: image.user });
    platform.names.set(name, [sandbox.address]);
    platform.note(`${name} starts at ${sandbox.address}`);
    const command = [...(service.entrypoint ?? image.entrypoint), ...(service.command ?? [])];
    const userId = service.user === 'root' ? 0 : IMAGE_USER_ID;
    // The commands of `exec` share this folder, where Postgres has its Unix socket.
    const temporary = { source: platform.makeFolder(join('tmp', sandbox.address), 0o1777), target: '/tmp' };
    const mounts = [temporary, ...this.mountsOf(service, image)];
    const database = this.nodes.indexOf(name) < EMBEDDED_DATABASES ? {} : { LEDGER_NODE_DATABASE_URL: 'off' };
    const environment = { ...database, ...service.environment };
    this.containers.set(name, platform.start({ sandbox, image, command, environment, mounts, userId }));
  }

  /** Stops a service and removes its container. Resolves to the exit status. */
  async stop(name: string): Promise<number> {
    const container = this.container(name);
    const grace = this.service(name).stop_grace_period ?? DEFAULT_GRACE;
    const [, minutes = 0, seconds = 0] = /^(?:(\d+)m)?(?:(\d+)s)?$/.exec(grace)!;
    const status = await container.stop(60 * Number(minutes) + Number(seconds));
    this.containers.delete(name);
    this.platform.names.set(name, []);
    this.platform.note(`${name} has ended with status ${status}`);
    await container.spec.sandbox.remove();
    return status;
  }

  /** Like `docker compose exec`. It rejects unless the command succeeds. */
  exec(name: string, ...command: readonly string[]): Promise<string> {
    return this.container(name).exec(command);
  }

  /** Like `docker compose logs`, for the current container of a service. */
  logOf(name: string): string {
    return this.container(name).stderr;
  }

  /** Like `docker volume rm`. */
  async deleteVolume(name: string): Promise<void> {
    await rm(join(this.platform.folder, 'volumes', name), { recursive: true });
  }

  /** Starts an application that pays through one node. It needs `client` if the nodes use TLS. */
  startPayments(host: string, client?: ClientFiles): Promise<Payments> {
    return Payments.start({ platform: this.platform, host, resolver: RESOLVER, client });
  }

  /** Waits until the health check of the service, or else that of its image, passes. */
  async untilHealthy(name: string): Promise<void> {
    const container = this.container(name);
    const [form, ...words] = this.service(name).healthcheck?.test ?? ['CMD', ...container.spec.image.healthCheck!];
    const command = form === 'CMD-SHELL' ? ['sh', '-c', ...words] : words;
    const port = this.service(name).build ? HTTP_PORT : POSTGRES_PORT;
    const check = async (): Promise<void> => {
      // Each run of the health check is a new container, so it is not tried before the service listens.
      (await this.platform.network.connect(container.spec.sandbox.address, port)).destroy();
      await container.exec(command);
    };
    const isHealthy = (): Promise<boolean> => {
      if (!container.isRunning) throw new Error(`${name} has ended.\n${this.platform.logs()}`);
      return check().then(
        () => true,
        () => false,
      );
    };
    await until(`${name} to be healthy`, isHealthy, () => `\n${this.platform.logs()}`);
  }

  /** Waits until every node has logged that it serves, which costs less than asking it with a command. */
  async untilServing(): Promise<void> {
    const areServing = (): boolean => this.nodes.every((name) => this.logOf(name).includes('"msg":"serving"'));
    await until('all nodes to serve', areServing, () => `\n${this.platform.logs()}`);
  }

  close(): Promise<void> {
    return this.platform.close();
  }

  private isDependency(name: string): boolean {
    return Object.values(this.file.services).some(({ depends_on }) => depends_on?.[name]);
  }

  private service(name: string): Service {
    const service = this.file.services[name];
    if (service === undefined) throw new Error(`The Compose file has no service ${name}.`);
    return service;
  }

  private container(name: string): Container {
    const container = this.containers.get(name);
    if (container === undefined) throw new Error(`The service ${name} has no container.`);
    return container;
  }

  private imageOf({ build, image }: Service): Image {
    if (build) return ledgerImage(this.checkout);
    if (image?.startsWith('postgres:')) return postgresImage();
    throw new Error(`The harness has no stand-in for the image ${image}. Add one to image.ts.`);
  }

  private mountsOf({ volumes = [], configs = [] }: Service, image: Image): Mount[] {
    const { platform } = this;
    const folders = volumes.map(({ type, source, target, read_only }) => {
      if (type !== 'volume') throw new Error(`The harness cannot mount a ${type}. Add that to compose-project.ts.`);
      const path = platform.makeFolder(join('volumes', source), 0o755);
      const mode = image.userFolders.get(target);
      // An empty volume takes the owner and the mode of the image's folder. Without such a folder, it belongs to root.
      if (mode !== undefined && readdirSync(path).length === 0) {
        chownSync(path, IMAGE_USER_ID, IMAGE_USER_ID);
        chmodSync(path, mode);
      }
      return { source: path, target, readOnly: read_only };
    });
    const files = configs.map(({ source, target }) => ({
      source: platform.writeFile(join('configs', source), this.file.configs![source]!.content),
      target,
      readOnly: true,
    }));
    return [...folders, ...files];
  }
}
