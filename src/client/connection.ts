import {
  type ClientDuplexStream,
  type ClientReadableStream,
  Client,
  connectivityState,
  Metadata,
  type MethodDefinition,
} from '@grpc/grpc-js';
import { clientDefinition } from '../proto/load';
import { inSpan, startSpan } from './call-spans';
import { ClientCredentials } from './credentials';
import { ClientReason, fromServiceError, LedgerError, mayHaveHappened } from './errors';

const STATUS = clientDefinition('cluster.v1.Cluster').Status;
/** Key of the response metadata that names the leader. */
const LEADER_KEY = 'ledger-leader';
/** Milliseconds to connect and to learn which cluster the server belongs to. */
const HANDSHAKE_TIMEOUT = 5_000;

const CHANNEL_OPTIONS = {
  // By default gRPC waits up to two minutes between attempts, much longer than a server takes to restart.
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Detects dead connections: a stream of records may be silent for hours.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  // Nodes are called directly, never through a proxy for web sites.
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1,
  // The client decides itself what to send again: gRPC doesn't know which writes have ids.
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.max_receive_message_length': 16 * 1024 * 1024,
  'grpc.max_send_message_length': 16 * 1024 * 1024,
  'grpc-node.flow_control_window': 4 * 1024 * 1024,
};

export interface ConnectionEvents {
  /** A response named the leader. */
  leaderNamed(name: string): void;
  /** Throws a LedgerError if this client must not talk to servers of that cluster. */
  admit(address: string, clusterId: string): void;
}

/**
 * Calls the server at one address. Connects on first use, and again after the connection is lost.
 *
 * By then another process may listen at the address, even a node of another cluster. So every TCP connection starts by asking
 * which cluster the server belongs to, and nothing else is sent until `admit` accepts the answer.
 */
export class Connection {
  private link: Link | undefined;
  private closed = false;

  constructor(
    readonly address: string,
    private readonly events: ConnectionEvents,
    private readonly credentials = new ClientCredentials({}),
  ) {}

  /** Whether a stream can be opened now. */
  get isReady(): boolean {
    return this.link?.isUp === true && !this.closed;
  }

  /** The cluster that the server belongs to, admitted or not. Rejects with a LedgerError. */
  async clusterId(timeoutMs: number): Promise<string> {
    return (await this.connectedLink(timeoutMs)).clusterId;
  }

  /** Resolves once connected to an admitted server. If it rejects, nothing was sent. */
  async untilReady(timeoutMs: number): Promise<void> {
    await this.admittedLink(timeoutMs);
  }

  /** Rejects with a LedgerError. `signal` cancels the call on the server too. */
  async unary<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    timeoutMs: number,
    signal?: AbortSignal,
  ): Promise<Response> {
    const deadline = Date.now() + timeoutMs;
    const { client } = await this.admittedLink(timeoutMs);
    const noteLeader = (metadata: Metadata): void => this.noteLeader(metadata);
    const span = startSpan(method.path.slice(1));
    if (span === undefined) return unary(client, this.address, method, request, { deadline, signal }, noteLeader);
    const sent = new Metadata();
    sent.set('traceparent', span.traceparent);
    return inSpan(span, unary(client, this.address, method, request, { deadline, signal }, noteLeader, sent));
  }

  /** A bidirectional stream; the caller encodes and decodes its messages. Throws a LedgerError unless `isReady`. */
  openDuplex(path: string): ClientDuplexStream<Buffer, Buffer> {
    const asIs = (bytes: Buffer): Buffer => bytes;
    const stream = this.readyClient().makeBidiStreamRequest(path, asIs, asIs);
    stream.on('metadata', (metadata) => this.noteLeader(metadata));
    return stream;
  }

  /** Throws a LedgerError unless `isReady`. */
  openTypedDuplex<Request, Response>(
    method: MethodDefinition<Request, Response>,
  ): ClientDuplexStream<Request, Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    return this.readyClient().makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  }

  /** Throws a LedgerError unless `isReady`. */
  openServerStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
  ): ClientReadableStream<Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    return this.readyClient().makeServerStreamRequest(path, requestSerialize, responseDeserialize, request);
  }

  /** Calls in progress may still be answered. */
  close(): void {
    this.closed = true;
    this.link?.close();
  }

  private readyClient(): Client {
    this.assertOpen();
    if (this.link?.isUp !== true) throw this.notConnected('the connection was lost.');
    this.events.admit(this.address, this.link.clusterId);
    return this.link.client;
  }

  private async admittedLink(timeoutMs: number): Promise<Link> {
    const link = this.link?.isUp === true ? this.link : await this.connectedLink(timeoutMs);
    this.assertOpen();
    this.events.admit(this.address, link.clusterId);
    return link;
  }

  private async connectedLink(timeoutMs: number): Promise<Link> {
    this.assertOpen();
    if (this.link === undefined || this.link.isClosed) {
      this.link = new Link(this.address, this.credentials);
    }
    const { link } = this;
    let timer: NodeJS.Timeout | undefined;
    const timeout = new Promise<never>((_, reject) => {
      const refuse = (): void => reject(this.notConnected(`no connection within ${Math.ceil(timeoutMs)} ms.`));
      if (timeoutMs < HANDSHAKE_TIMEOUT) timer = setTimeout(refuse, timeoutMs);
    });
    try {
      await Promise.race([link.handshake, timeout]);
      return link;
    } finally {
      clearTimeout(timer);
    }
  }

  /** A server may leave the cluster after it was chosen and before it is called. */
  private assertOpen(): void {
    if (this.closed) throw this.notConnected('this server is no longer in the cluster.');
  }

  private notConnected(what: string): LedgerError {
    const { address } = this;
    return new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, `${address}: ${what}`, { address });
  }

  private noteLeader(metadata: Metadata): void {
    const [name] = metadata.get(LEADER_KEY);
    if (typeof name === 'string') this.events.leaderNamed(name);
  }
}

/** One TCP connection, and so one process at the other end. A gRPC channel alone would silently replace a lost connection. */
class Link {
  readonly client: Client;
  /** Resolves once the server has said which cluster it belongs to. Rejects with a LedgerError. */
  readonly handshake: Promise<void>;
  clusterId = '';
  private state: 'connecting' | 'handshake' | 'up' | 'closed' = 'connecting';

  constructor(address: string, credentials: ClientCredentials) {
    const security = credentials.channel(address);
    this.client = new Client(address, security.credentials, { ...CHANNEL_OPTIONS, ...security.options });
    this.watch(connectivityState.IDLE);
    this.handshake = this.shakeHands(address);
    // Callers see the failure where they await it, but there may be none left.
    this.handshake.catch(() => undefined);
  }

  get isUp(): boolean {
    return this.state === 'up';
  }

  get isClosed(): boolean {
    return this.state === 'closed';
  }

  close(): void {
    if (this.state === 'closed') return;
    this.state = 'closed';
    // The channel can't be closed from its own state callback. It doesn't reconnect before the next turn of the event loop.
    process.nextTick(() => this.client.close());
  }

  private async shakeHands(address: string): Promise<void> {
    try {
      const deadline = Date.now() + HANDSHAKE_TIMEOUT;
      const { cluster_id: clusterId } = await unary(this.client, address, STATUS, { state_hash: false }, { deadline });
      if (this.state !== 'handshake') {
        const message = `${address}: the connection was lost right after it was made.`;
        throw new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, message, { address });
      }
      if (clusterId === '') {
        const message = `${address}: the node does not belong to a cluster yet.`;
        throw new LedgerError('UNAVAILABLE', 'NOT_READY', message, { address });
      }
      this.clusterId = clusterId;
      this.state = 'up';
    } catch (error) {
      this.close();
      if (!(error instanceof LedgerError) || !mayHaveHappened(error)) throw error;
      // Only the handshake was sent, not the caller's request.
      throw new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, error.message, { address, cause: error });
    }
  }

  /** The channel reports every change immediately, so calls made while it has stayed ready reach the same process. */
  private watch(last: connectivityState): void {
    const channel = this.client.getChannel();
    channel.watchConnectivityState(last, Infinity, () => {
      if (this.state === 'closed') return;
      const now = channel.getConnectivityState(false);
      if (now === connectivityState.READY) this.state = 'handshake';
      else if (this.state !== 'connecting') return this.close();
      this.watch(now);
    });
  }
}

function unary<Request, Response>(
  client: Client,
  address: string,
  { path, requestSerialize, responseDeserialize }: MethodDefinition<Request, Response>,
  request: Request,
  { deadline, signal }: { readonly deadline: number; readonly signal?: AbortSignal | undefined },
  onMetadata: (metadata: Metadata) => void = () => undefined,
  metadata = new Metadata(),
): Promise<Response> {
  return new Promise((resolve, reject) => {
    const call = client.makeUnaryRequest(
      path,
      requestSerialize,
      responseDeserialize,
      request,
      metadata,
      { deadline },
      (error, response) => {
        signal?.removeEventListener('abort', cancel);
        if (error) reject(fromServiceError(error, address));
        else resolve(response!);
      },
    );
    const cancel = (): void => call.cancel();
    call.on('metadata', onMetadata);
    if (signal?.aborted) cancel();
    else signal?.addEventListener('abort', cancel);
  });
}
