/**
 * Several real gRPC servers over one state in memory: to a client it is a cluster whose nodes are always of one mind. Tests
 * make one the leader, cut one off, or make it refuse, and see what the client does.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { createGrpcServer, type GrpcServer } from '../../src/api/grpc/server';
import { freePorts } from '../../src/bench/free-ports';
import { type ClientOptions, LedgerClient } from '../../src/client';
import { NodeError, type NodePort, type ServerView } from '../../src/group/node-port';
import { type Admission } from '../../src/security/admission';
import { withoutRights } from '../support/doors';
import { SingleNodePort } from '../support/single-node-port';

/** One of the doors: its own name and its own moods, everything else from the shared state. */
export class DoorOfMany {
  /** Asked before a write is taken: throw to refuse, wait to hold it up. */
  beforeWrite: () => Promise<void> | void = () => undefined;
  /** Asked when a write is in the log and before it is answered. */
  beforeAnswer: () => Promise<void> | void = () => undefined;
  beforeRead: () => Promise<void> | void = () => undefined;
  writes = 0;
  reads = 0;
  address = '';
  private grpc: GrpcServer | undefined;
  private listener: Server | undefined;
  private readonly sockets = new Set<Socket>();

  constructor(
    readonly name: string,
    private readonly cluster: ClusterOfDoors,
  ) {}

  async listen(): Promise<void> {
    this.grpc = createGrpcServer(this.port(), {
      admission: this.cluster.admission,
      onUnforeseen: (error) => this.cluster.unforeseen.push(error),
    });
    const listener = createServer((socket) => {
      this.sockets.add(socket);
      socket.on('error', () => socket.destroy());
      socket.once('close', () => this.sockets.delete(socket));
      this.grpc?.injectConnection(socket);
    });
    // One that the system gives to nobody else while this door is away.
    this.address ||= `127.0.0.1:${(await freePorts(1))[0]}`;
    const port = Number(this.address.split(':')[1]);
    await once(listener.listen(port, '127.0.0.1'), 'listening');
    this.listener = listener;
    this.grpc.setServing(true);
  }

  /** As a crash: connections break without a word; `listen` brings it back at the same address. */
  async die(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await new Promise((resolve) => this.listener?.close(resolve));
    await this.grpc?.close(0);
  }

  /** As a clean stop. */
  async stop(): Promise<void> {
    await this.grpc?.close(1_000);
    await this.die();
  }

  private port(): NodePort {
    const { shared } = this.cluster;
    return {
      info: { ...shared.info, nodeName: this.name },
      ledger: shared.ledger,
      group: (number) => shared.group(number),
      joinConsumer: (consumer, stream, deadlineMs) => shared.joinConsumer(consumer, stream, deadlineMs),
      changeConsumer: (change, deadlineMs) => shared.changeConsumer(change, deadlineMs),
      submit: async (request, deadlineMs) => {
        this.writes += 1;
        await this.beforeWrite();
        const committed = await shared.submit(request, deadlineMs);
        await this.beforeAnswer();
        return committed;
      },
      dryRun: (chunk, look) => {
        this.reads += 1;
        return shared.dryRun(chunk, look);
      },
      beginDryRun: (request) => shared.beginDryRun(request),
      barrier: async (consistency, deadlineMs) => {
        this.reads += 1;
        await this.beforeRead();
        await shared.barrier(consistency, deadlineMs);
      },
      position: () => shared.position(),
      tokenFor: (index) => shared.tokenFor(index),
      readRecords: async (from, maxBytes, deadlineMs) => {
        this.reads += 1;
        await this.beforeRead();
        return shared.readRecords(from, maxBytes, deadlineMs);
      },
      waitForOffset: (offset, signal) => shared.waitForOffset(offset, signal),
      leaderId: () => shared.leaderId(),
      leaderOffset: (deadlineMs) => shared.leaderOffset(deadlineMs),
      servers: () => this.cluster.servers(),
      members: () => shared.members(),
      status: (options) => shared.status(options),
      transferLeadership: async (name) => {
        this.cluster.leader = name === '' ? 'node-2' : name;
        return this.cluster.leader;
      },
      readiness: () => ({ ready: true, why: '' }),
      leaderName: () => this.cluster.leader,
      metricsText: () => shared.metricsText(),
    };
  }
}

export class ClusterOfDoors {
  readonly shared = new SingleNodePort();
  readonly doors: DoorOfMany[] = [];
  readonly unforeseen: unknown[] = [];
  leader: string | undefined = 'node-1';
  /** What the cluster tells clients that a door's address is, where that is not the one it listens on. */
  readonly advertised = new Map<string, string>();
  /** Names of doors that the cluster does not name to clients. */
  readonly hidden = new Set<string>();

  /** Asked with every call at every door. */
  admission: Admission = withoutRights();

  static async start(count: number, admissionTo?: (shared: SingleNodePort) => Admission): Promise<ClusterOfDoors> {
    const cluster = new ClusterOfDoors();
    if (admissionTo) cluster.admission = admissionTo(cluster.shared);
    cluster.shared.createUsd({ autoOpen: true, noMinimum: true });
    for (let i = 1; i <= count; i++) {
      const door = new DoorOfMany(`node-${i}`, cluster);
      cluster.doors.push(door);
      await door.listen();
    }
    return cluster;
  }

  get addresses(): string[] {
    return this.doors.map((door) => door.address);
  }

  door(i: number): DoorOfMany {
    return this.doors[i]!;
  }

  /** A client of all doors, with time for a slow machine where nothing else is said. */
  connect(options: Partial<ClientOptions> = {}): Promise<LedgerClient> {
    return LedgerClient.connect({ addresses: this.addresses, timeoutMs: 60_000, ...options });
  }

  servers(): ServerView[] {
    return this.doors
      .filter((door) => !this.hidden.has(door.name))
      .map((door) => ({
        id: door.name,
        rpcAddr: this.advertised.get(door.name) ?? door.address,
        isLeader: door.name === this.leader,
      }));
  }

  async close(): Promise<void> {
    await Promise.all(this.doors.map((door) => door.die()));
  }
}

export function noLeader(): NodeError {
  return new NodeError('UNAVAILABLE', 'NO_LEADER', 'No leader is known.', { retryAfterMs: 1_000 });
}

/** Polls until `condition` holds; fails when the time is up. */
export async function eventually(what: string, condition: () => boolean, timeoutMs = 100_000): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!condition()) {
    if (performance.now() > deadline) throw new Error(`Waited ${timeoutMs} ms in vain for ${what}.`);
    await new Promise((resolve) => setTimeout(resolve, 5));
  }
}
