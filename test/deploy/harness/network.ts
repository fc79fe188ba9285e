/** A bridge in a network namespace of its own, and hosts with one namespace each. It has no route to anywhere else. */
import { type ChildProcess, spawn } from 'node:child_process';
import type { Socket as DatagramSocket } from 'node:dgram';
import { once } from 'node:events';
import type { Server, Socket } from 'node:net';
import { join } from 'node:path';
import { runProgram } from '../../support/run-program';

export type Family = 4 | 6;

export interface Host {
  readonly address: string;
  /** The path of its network namespace, for `nsenter`. */
  readonly namespace: string;
  /** Pulls the host's cable, or plugs it in again. */
  setConnected(isConnected: boolean): Promise<void>;
  /** Disconnects the host. Its address never answers again. */
  remove(): Promise<void>;
}

interface Reply {
  readonly id: number;
  readonly error?: string;
}

const namespaceOf = ({ pid }: ChildProcess): string => `/proc/${pid}/ns/net`;

async function ip(namespace: string, commands: readonly string[]): Promise<void> {
  for (const command of commands)
    await runProgram('nsenter', [`--net=${namespace}`, 'ip', ...command.split(' ')], { cwd: '/' });
}

/** Resolves at the first sign of life of a program that `unshare` runs, because its namespace exists from then on. */
function untilStarted(child: ChildProcess, sign: Promise<unknown>): Promise<unknown> {
  const failure = once(child, 'exit').then(() => Promise.reject(new Error('unshare could not create a namespace.')));
  return Promise.race([sign, failure]);
}

/** The namespaces have no names, and their processes end with this one. So even a killed test leaves nothing behind. */
export class Network {
  /** The address of the bridge. */
  readonly gateway: string;
  private lastAddress = 0;
  private lastRequest = 0;
  private readonly requests = new Map<number, (reply: Reply, socket: unknown) => void>();
  private readonly holders = new Set<ChildProcess>();
  private readonly sockets = new Set<Socket>();
  private readonly listeners: (Server | DatagramSocket)[] = [];

  private constructor(
    readonly family: Family,
    private readonly socketMaker: ChildProcess,
  ) {
    this.gateway = this.newAddress();
    socketMaker.on('message', (reply: Reply, socket) => this.requests.get(reply.id)?.(reply, socket));
    socketMaker.on('exit', () =>
      this.requests.forEach((end, id) => end({ id, error: 'The network is closed.' }, null)),
    );
  }

  static async create(family: Family): Promise<Network> {
    const socketMaker = spawn('unshare', ['--net', process.execPath, join(__dirname, 'socket-maker.cjs')], {
      stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
      env: { PATH: process.env['PATH'] },
      detached: true,
    });
    await untilStarted(socketMaker, once(socketMaker, 'message'));
    const network = new Network(family, socketMaker);
    try {
      await ip(namespaceOf(socketMaker), [
        'link set lo up',
        // Without a hardware address of its own, a bridge changes it as hosts come and go.
        'link add bridge0 address 02:00:00:00:00:01 up type bridge mcast_snooping 0',
        network.assignment(network.gateway, 'bridge0'),
      ]);
    } catch (error) {
      network.close();
      throw error;
    }
    return network;
  }

  /** Adds a host with an address that no host has had before. */
  async addHost(): Promise<Host> {
    const address = this.newAddress();
    const link = `host${this.lastAddress}`;
    const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo && exec cat'], {
      stdio: ['pipe', 'pipe', 'inherit'],
      detached: true,
    });
    this.holders.add(holder);
    await untilStarted(holder, once(holder.stdout, 'data'));
    const [bridge, namespace] = [namespaceOf(this.socketMaker), namespaceOf(holder)];
    await ip(bridge, [`link add ${link} master bridge0 up type veth peer name eth0 netns ${holder.pid}`]);
    await ip(namespace, ['link set lo up', 'link set eth0 up', this.assignment(address, 'eth0')]);
    const remove = async (): Promise<void> => {
      if (!this.holders.delete(holder)) return;
      await ip(bridge, [`link delete ${link}`]).finally(() => holder.kill());
    };
    const setConnected = (isConnected: boolean): Promise<void> =>
      ip(bridge, [`link set ${link} ${isConnected ? 'master bridge0' : 'nomaster'}`]);
    return { address, namespace, setConnected, remove };
  }

  /** Opens a TCP connection from the bridge to a host. */
  async connect(address: string, port: number): Promise<Socket> {
    return this.track(await this.open<Socket>('connection', address, port));
  }

  /** Binds a UDP port on the address of the bridge. */
  async bindDatagrams(port: number): Promise<DatagramSocket> {
    const socket = await this.open<DatagramSocket>('datagrams', this.gateway, port);
    this.listeners.push(socket);
    return socket;
  }

  /**
   * Adds a virtual address, such as that of a Kubernetes Service, and returns it.
   * @param choose returns the address of the host that gets the next connection, or undefined to refuse it
   */
  async addBalancer(ports: readonly number[], choose: () => string | undefined): Promise<string> {
    const address = this.newAddress();
    await ip(namespaceOf(this.socketMaker), [this.assignment(address, 'bridge0')]);
    for (const port of ports) {
      const server = await this.open<Server>('listener', address, port);
      this.listeners.push(server.on('connection', (caller) => this.forward(this.track(caller), choose(), port)));
    }
    return address;
  }

  close(): void {
    for (const listener of this.listeners.splice(0)) listener.close();
    for (const socket of this.sockets) socket.destroy();
    for (const child of [...this.holders, this.socketMaker]) child.kill();
    this.holders.clear();
  }

  private forward(caller: Socket, address: string | undefined, port: number): void {
    const refuse = (): void => void caller.destroy();
    caller.on('error', refuse);
    if (address === undefined) return refuse();
    this.connect(address, port).then((target) => {
      if (caller.destroyed) return void target.destroy();
      target.on('error', refuse);
      caller.on('close', () => target.destroySoon());
      caller.pipe(target).pipe(caller);
    }, refuse);
  }

  private track(socket: Socket): Socket {
    this.sockets.add(socket);
    return socket.setNoDelay().on('close', () => this.sockets.delete(socket));
  }

  private open<T>(kind: 'connection' | 'listener' | 'datagrams', address: string, port: number): Promise<T> {
    const id = ++this.lastRequest;
    return new Promise<T>((resolve, reject) => {
      this.requests.set(id, ({ error }, socket) => (error ? reject(new Error(error)) : resolve(socket as T)));
      this.socketMaker.send({ id, kind, address, port }, (error) => error && reject(error));
    }).finally(() => this.requests.delete(id));
  }

  private newAddress(): string {
    const n = ++this.lastAddress;
    return this.family === 4 ? `10.244.${n >> 8}.${n & 255}` : `fd00:244::${n.toString(16)}`;
  }

  /** `nodad` makes an IPv6 address usable at once, as container networks do. */
  private assignment(address: string, device: string): string {
    return `address add ${address}${this.family === 4 ? `/16 dev ${device}` : `/64 dev ${device} nodad`}`;
  }
}
