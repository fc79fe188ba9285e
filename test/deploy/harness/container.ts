/** Runs a command as a container would: as process 1, without privileges, on a read-only root with only its own mounts. */
import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, mkdirSync } from 'node:fs';
import type { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { type Image, IMAGE_USER_ID, type Mount } from './image';
import type { Host } from './network';

/** A host, with what its containers need to know about the network. */
export interface Sandbox extends Host {
  readonly hostname: string;
  /** The files in /etc, such as resolv.conf. */
  readonly settings: readonly Mount[];
}

export interface ContainerSpec {
  readonly sandbox: Sandbox;
  readonly image: Image;
  readonly command: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly mounts?: readonly Mount[];
  /** Default: the image's user. */
  readonly userId?: number | undefined;
}

/** The parts of this machine that stand in for a base image. */
const SYSTEM_PATHS = ['/usr', '/bin', '/sbin', '/lib', '/lib64', '/etc/alternatives', '/etc/ld.so.cache', '/etc/ssl'];
const INFO_FD = 3;
const BYTECODE_FOLDER = '/var/cache/bytecode';

/** Like the other programs that the tests start, those of an image keep the code that Node.js has compiled. */
function withBytecodeCache(spec: ContainerSpec): ContainerSpec {
  const source = spec.image.bytecodeCache;
  if (source === undefined) return spec;
  // Node.js creates a folder for each user in it.
  if (mkdirSync(source, { recursive: true }) !== undefined) chmodSync(source, 0o1777);
  return {
    ...spec,
    environment: { NODE_COMPILE_CACHE: BYTECODE_FOLDER, ...spec.environment },
    mounts: [{ source, target: BYTECODE_FOLDER }, ...(spec.mounts ?? [])],
  };
}

function bubblewrapArguments({
  sandbox,
  image,
  command,
  mounts = [],
  userId = IMAGE_USER_ID,
}: ContainerSpec): string[] {
  const readOnly = [...image.files, ...sandbox.settings].map((mount) => ({ ...mount, readOnly: true }));
  // A mount hides what was mounted below its target before.
  const ordered = [...readOnly, ...mounts].sort((a, b) => a.target.length - b.target.length);
  const foldersOf = (path: string): string[] =>
    [...path.matchAll(/(?<=.)\//g)].flatMap(({ index }) => ['--dir', path.slice(0, index)]);
  return [
    ['--unshare-pid', '--as-pid-1', '--unshare-ipc', '--unshare-uts', '--hostname', sandbox.hostname],
    ['--die-with-parent', '--info-fd', String(INFO_FD), '--proc', '/proc', '--dev', '/dev', '--dir', '/etc'],
    ['--perms', '1777', '--tmpfs', '/dev/shm', '--perms', '1777', '--tmpfs', '/tmp'],
    SYSTEM_PATHS.flatMap((path) => ['--ro-bind-try', path, path]),
    ['--tmpfs', '/usr/local/bin'],
    Object.entries(image.commands).flatMap(([name, path]) => ['--symlink', path, `/usr/local/bin/${name}`]),
    // Unlike the folders that a mount creates, those of --dir are open to every user.
    ordered.flatMap(({ source, target, readOnly }) => [
      ...foldersOf(target),
      readOnly ? '--ro-bind' : '--bind',
      source,
      target,
    ]),
    ['--remount-ro', '/', '--chdir', image.workingFolder],
    // A change of the user cancels --die-with-parent, so setpriv asks for the signal again.
    ['setpriv', `--reuid=${userId}`, `--regid=${userId}`, '--clear-groups', '--no-new-privs', '--pdeathsig=KILL', '--'],
    command,
  ].flat();
}

export class Container {
  /** Resolves to the exit status, which is 128 plus the number of the signal if one has ended the process. */
  readonly ended: Promise<number>;
  stdout = '';
  stderr = '';
  private readonly child: ChildProcess;
  /** The id of the container's process on this machine. It is undefined if the container could not be created. */
  private readonly pid: Promise<number | undefined>;

  constructor(readonly spec: ContainerSpec) {
    const whole = withBytecodeCache(spec);
    const { sandbox, image, environment } = whole;
    const variables = { PATH: '/usr/local/bin:/usr/bin:/bin', HOSTNAME: sandbox.hostname, ...image.environment };
    const settings = Object.entries({ ...variables, ...environment }).flatMap((pair) => ['--setenv', ...pair]);
    const args = [`--net=${sandbox.namespace}`, 'bwrap', '--clearenv', ...settings, ...bubblewrapArguments(whole)];
    this.child = spawn('nsenter', args, { stdio: ['ignore', 'pipe', 'pipe', 'pipe'], detached: true });
    this.child.stdout!.setEncoding('utf8').on('data', (chunk: string) => (this.stdout += chunk));
    this.child.stderr!.setEncoding('utf8').on('data', (chunk: string) => (this.stderr += chunk));
    this.child.on('error', (error) => (this.stderr += error.message));
    this.ended = new Promise((resolve) => this.child.on('close', (status) => resolve(status ?? 128)));
    this.pid = text(this.child.stdio[INFO_FD] as Readable).then((info) =>
      info === '' ? undefined : (JSON.parse(info) as { 'child-pid': number })['child-pid'],
    );
  }

  get isRunning(): boolean {
    return this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Resolves to what the command has printed, and rejects unless it succeeds. */
  async output(): Promise<string> {
    const status = await this.ended;
    if (status === 0) return this.stdout;
    throw new Error(`${this.spec.command.join(' ')} ended with status ${status}:\n${this.stdout}${this.stderr}`);
  }

  /** Runs another command with the same network, mounts and variables, as `kubectl exec` and `docker exec` do. */
  exec(command: readonly string[]): Promise<string> {
    return new Container({ ...this.spec, command }).output();
  }

  /** Sends SIGTERM, and SIGKILL after the grace period. Resolves to the exit status. */
  async stop(graceSeconds: number): Promise<number> {
    const pid = await this.pid;
    const signal = (name: NodeJS.Signals): void => {
      try {
        if (pid !== undefined && this.isRunning) process.kill(pid, name);
      } catch (error) {
        // The process ends a moment before bubblewrap does.
        if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
      }
    };
    signal(graceSeconds > 0 ? 'SIGTERM' : 'SIGKILL');
    const timer = setTimeout(() => signal('SIGKILL'), graceSeconds * 1_000);
    return this.ended.finally(() => clearTimeout(timer));
  }
}
