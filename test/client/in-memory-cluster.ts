/**
 * Several real gRPC servers that share one in-memory state. To a client, they look like a cluster whose nodes always
 * agree. Tests change the leader, disconnect a server or make it reject calls, and observe how the client reacts.
 */
import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { createGrpcServer, type GrpcServer } from '../../src/api/grpc/server';
import { freePorts } from '../../src/bench/free-ports';
import { type ClientOptions, LedgerClient } from '../../src/client';
import { NodeError } from '../../src/errors/node-error';
import { type ServerView } from '../../src/group/member-views';
import { type Admission } from '../../src/security/admission';
import { withoutAccessControl } from '../support/api-servers';
import { auditAndClose } from '../support/final-audit';
import { NotDoneWrites } from '../support/not-done-writes';
import { SingleNodePort, backendOf } from '../support/single-node-port';
import { watchWrites } from './watched-client';

/**
 * One server of the cluster. It has its own name and failure hooks, and takes everything else from the shared state.
 */
export class InMemoryServer {
  /** Called before a write is accepted. Throw to reject the write, or return a promise to delay it. */
  beforeWrite: () => Promise<void> | void = () => undefined;
  /** Called after a write is in the log and before its response is sent. */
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
    private readonly cluster: InMemoryCluster,
  ) {}

  async listen(): Promise<void> {
    this.grpc = createGrpcServer(backendOf(this.port()), {
      admission: this.cluster.admission,
      onUnexpectedError: (error) => this.cluster.unexpectedErrors.push(error),
    });
    const listener = createServer((socket) => {
      this.sockets.add(socket);
      socket.on('error', () => socket.destroy());
      socket.once('close', () => this.sockets.delete(socket));
      this.grpc?.injectConnection(socket);
    });
    // Use a port that the operating system will not give to another process while this server is down.
    this.address ||= `127.0.0.1:${(await freePorts(1))[0]}`;
    const port = Number(this.address.split(':')[1]);
    await once(listener.listen(port, '127.0.0.1'), 'listening');
    this.listener = listener;
    this.grpc.setServing(true);
  }

  /** Simulates a crash: connections break without notice. `listen` restarts the server at the same address. */
  async die(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await new Promise((resolve) => this.listener?.close(resolve));
    await this.grpc?.close(0);
  }

  /** Shuts the server down gracefully. */
  async stop(graceMs = 1_000): Promise<void> {
    await this.grpc?.close(graceMs);
    await this.die();
  }

  /** Returns this server's view of the shared node, which counts and delays its calls. */
  private port(): SingleNodePort {
    const { shared } = this.cluster;
    const own: Partial<SingleNodePort> = {
      info: { ...shared.info, nodeName: this.name },
      group: (number) => (number === 0 ? view : shared.group(number)),
      submit: async (request, deadline) => {
        this.writes += 1;
        await this.beforeWrite();
        const committed = await shared.submit(request, deadline);
        await this.beforeAnswer();
        return committed;
      },
      runDryRun: (work) => {
        this.reads += 1;
        return shared.runDryRun(work);
      },
      barrier: async (consistency, timeoutMs) => {
        this.reads += 1;
        await this.beforeRead();
        await shared.barrier(consistency, timeoutMs);
      },
      readRecords: async (from, maxBytes, timeoutMs) => {
        this.reads += 1;
        await this.beforeRead();
        return shared.readRecords(from, maxBytes, timeoutMs);
      },
      servers: () => this.cluster.servers(),
      transferLeadership: async (name) => {
        this.cluster.leader = name === '' ? 'node-2' : name;
        return this.cluster.leader;
      },
      readiness: () => ({ ready: true, reason: '' }),
      leaderName: () => this.cluster.leader,
    };
    const view = new Proxy(shared, {
      get: (target, name): unknown => {
        const value: unknown = Reflect.get(name in own ? own : target, name);
        return typeof value === 'function' ? value.bind(target) : value;
      },
    });
    return view;
  }
}

export class InMemoryCluster {
  readonly apis: InMemoryServer[] = [];
  readonly unexpectedErrors: unknown[] = [];
  leader: string | undefined = 'node-1';
  /**
   * The address that the cluster advertises for a server, if it differs from the address that the server listens on.
   */
  readonly advertised = new Map<string, string>();
  /** Names of the servers that the cluster omits from its server list. */
  readonly hidden = new Set<string>();

  /** Authenticates and authorizes every call on every server. */
  admission: Admission = withoutAccessControl();

  private readonly writes = new NotDoneWrites(() => this.shared.reader);

  constructor(readonly shared = new SingleNodePort()) {}

  static async start(
    count: number,
    admissionTo?: (shared: SingleNodePort) => Admission,
    rulesVersion?: number,
  ): Promise<InMemoryCluster> {
    const cluster = new InMemoryCluster(new SingleNodePort(rulesVersion));
    if (admissionTo) cluster.admission = admissionTo(cluster.shared);
    cluster.shared.createUsd({ autoOpen: true, noMinimum: true });
    for (let i = 1; i <= count; i++) {
      const api = new InMemoryServer(`node-${i}`, cluster);
      cluster.apis.push(api);
      await api.listen();
    }
    return cluster;
  }

  get addresses(): string[] {
    return this.apis.map((api) => api.address);
  }

  api(i: number): InMemoryServer {
    return this.apis[i]!;
  }

  /** Connects a client to all servers. The default timeouts are generous enough for a slow machine. */
  async connect(options: Partial<ClientOptions<'return'>> = {}): Promise<LedgerClient<'return'>> {
    const client = await LedgerClient.connect({
      addresses: this.addresses,
      timeoutMs: 60_000,
      ...options,
      refusals: 'return',
    });
    return watchWrites(client, this.writes);
  }

  servers(): ServerView[] {
    return this.apis
      .filter((api) => !this.hidden.has(api.name))
      .map((api) => ({
        id: api.name,
        rpcAddr: this.advertised.get(api.name) ?? api.address,
        isLeader: api.name === this.leader,
      }));
  }

  /** Ends with the audit, and checks that no payment has succeeded which a client has reported as not done. */
  async close(): Promise<void> {
    const state = { name: 'the shared state', ledger: this.shared.backend.ledger };
    await auditAndClose([state], () => Promise.all(this.apis.map((api) => api.die())));
    this.writes.expectNoEffect(this.shared.reader);
  }
}

export function noLeader(): NodeError {
  return new NodeError('NO_LEADER', 'No leader is known.', { retryAfterMs: 1_000 });
}
