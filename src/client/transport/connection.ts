import {
  type ClientDuplexStream,
  type ClientReadableStream,
  Client,
  connectivityState,
  Metadata,
  type MethodDefinition,
} from '@grpc/grpc-js';
import { waitAtMost } from '../../platform/waiting';
import { clientDefinition } from '../../proto/load';
import { inSpan, startSpan } from '../call-spans';
import { ClientCredentials } from './credentials';
import { grpcTarget } from './name-resolver';
import { OpenCalls } from './open-calls';
import { checkPort } from './port-check';
import { ClientReason, fromServiceError, LedgerError, mayHaveBeenApplied } from '../errors';

const { Status: STATUS_METHOD, CheckHealth: HEALTH_METHOD } = clientDefinition('cluster.v1.Cluster');
/** Key of the response metadata that names the leader. */
const LEADER_METADATA_KEY = 'ledger-leader';
/** Time allowed for connecting and learning which cluster the server belongs to. */
const HANDSHAKE_TIMEOUT_MS = 5_000;
/** How long a link may take to answer a check before a second link is tried. */
const SUSPICION_MS = 500;
/** How much longer it may stay silent once the server has answered on the second link. */
const SILENCE_MS = 1_000;
/** A call with a shorter timeout has no time for a retry if its link is checked only after an attempt has failed. */
const SHORT_TIMEOUT_MS = 7_000;
/** A server takes this many calls on one connection. A check behind them would not even be sent. */
const MAX_OPEN_CALLS = 1_024;

const CHANNEL_OPTIONS = {
  // By default gRPC waits up to two minutes between connection attempts. That is much longer than a server takes to
  // restart.
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 1000,
  // Keepalive pings detect dead connections, because a record stream may be idle for hours.
  'grpc.keepalive_time_ms': 10_000,
  'grpc.keepalive_timeout_ms': 5_000,
  // Always connect to nodes directly, never through an HTTP proxy.
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.use_local_subchannel_pool': 1,
  // The client does its own retries, because gRPC cannot know which writes are idempotent.
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc.max_receive_message_length': 16 * 1024 * 1024,
  'grpc.max_send_message_length': 16 * 1024 * 1024,
  'grpc-node.flow_control_window': 4 * 1024 * 1024,
};

export type UnaryMethod<Request, Response> = Pick<
  MethodDefinition<Request, Response>,
  'path' | 'requestSerialize' | 'responseDeserialize'
>;

export interface ConnectionEvents {
  /** Called when a response's metadata names the leader. */
  leaderNamed(name: string): void;
  /** Throws a LedgerError if this client must not talk to servers of that cluster. */
  admit(address: string, clusterId: string): void;
}

/**
 * The connection to the server at one address. It connects on first use and reconnects after the connection is lost.
 *
 * After a reconnect, a different process may be listening at the address, even a node of another cluster. Every TCP
 * connection therefore starts by asking for the server's cluster id, and nothing else is sent until `admit` accepts
 * that id.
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

  /** Returns the id of the server's cluster, even if `admit` would reject it. Rejects with a LedgerError. */
  async clusterId(timeoutMs: number): Promise<string> {
    return (await this.connectedLink(timeoutMs)).clusterId;
  }

  /** Resolves once the client is connected and `admit` has accepted the server. If it rejects, no request was sent. */
  async untilReady(timeoutMs: number): Promise<void> {
    await this.admittedLink(timeoutMs);
  }

  /** Makes a unary call. Rejects with a LedgerError. Aborting `signal` also cancels the call on the server. */
  async unary<Request, Response>(
    method: UnaryMethod<Request, Response>,
    request: Request,
    timeoutMs: number,
    signal?: AbortSignal,
    idempotencyKey?: string,
  ): Promise<Response> {
    const deadline = Date.now() + timeoutMs;
    const link = await this.admittedLink(timeoutMs);
    const noteLeader = (metadata: Metadata): void => this.noteLeader(metadata);
    const span = startSpan(method.path.slice(1));
    const metadata = new Metadata();
    if (span) metadata.set('traceparent', span.traceparent);
    if (idempotencyKey !== undefined) metadata.set('idempotency-key', idempotencyKey);
    const response = unary(link.client, this.address, method, request, { deadline, signal }, noteLeader, metadata);
    try {
      return await (span ? inSpan(span, response) : response);
    } catch (error) {
      // Unanswered calls on streams lead here too, because they make the client ask for the list of servers.
      if (error instanceof LedgerError && error.reason === ClientReason.DEADLINE) void link.closeIfSilent();
      throw error;
    }
  }

  /**
   * Opens a bidirectional stream of raw bytes, which the caller encodes and decodes. Throws a LedgerError unless
   * `isReady`.
   */
  openDuplex(path: string): ClientDuplexStream<Buffer, Buffer> {
    const identity = (bytes: Buffer): Buffer => bytes;
    const stream = this.readyClient().makeBidiStreamRequest(path, identity, identity);
    stream.on('metadata', (metadata) => this.noteLeader(metadata));
    return stream;
  }

  /** Opens a bidirectional stream of typed messages. Throws a LedgerError unless `isReady`. */
  openTypedDuplex<Request, Response>(
    method: MethodDefinition<Request, Response>,
  ): ClientDuplexStream<Request, Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    return this.readyClient().makeBidiStreamRequest(path, requestSerialize, responseDeserialize);
  }

  /** Opens a server stream. Throws a LedgerError unless `isReady`. */
  openServerStream<Request, Response>(
    method: MethodDefinition<Request, Response>,
    request: Request,
    idempotencyKey?: string,
  ): ClientReadableStream<Response> {
    const { path, requestSerialize, responseDeserialize } = method;
    const metadata = new Metadata();
    if (idempotencyKey !== undefined) metadata.set('idempotency-key', idempotencyKey);
    return this.readyClient().makeServerStreamRequest(path, requestSerialize, responseDeserialize, request, metadata);
  }

  /** Reports that an attempt is being sent. `callTimeoutMs` is the timeout of the whole call. */
  expectAnswer(callTimeoutMs: number): void {
    if (callTimeoutMs < SHORT_TIMEOUT_MS && this.isReady) this.link?.expectAnswer();
  }

  /** Whether a call that failed with `error` should be repeated once, because the client has a new access token. */
  hasNewTokenAfter(error: LedgerError): boolean {
    return this.credentials.hasNewTokenAfter(error);
  }

  /** Closes the connection. Calls already in flight may still get their responses. */
  close(): void {
    this.closed = true;
    this.link?.close();
  }

  private readyClient(): Client {
    this.assertOpen();
    if (this.link?.isUp !== true) throw this.notConnectedError('the connection was lost.');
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
    const linkAfterHandshake = link.handshake.then(() => link);
    // The handshake has its own deadline, so only a shorter timeout needs a timer.
    if (timeoutMs >= HANDSHAKE_TIMEOUT_MS || (await waitAtMost(linkAfterHandshake, timeoutMs)))
      return linkAfterHandshake;
    throw this.notConnectedError(`no connection within ${Math.ceil(timeoutMs)} ms.`);
  }

  /**
   * Throws if the connection is closed, which happens if the server left the cluster after it was chosen for a call.
   */
  private assertOpen(): void {
    if (this.closed) throw this.notConnectedError('this server is no longer in the cluster.');
  }

  private notConnectedError(detail: string): LedgerError {
    const { address } = this;
    return new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, `${address}: ${detail}`, { address });
  }

  private noteLeader(metadata: Metadata): void {
    const [name] = metadata.get(LEADER_METADATA_KEY);
    if (typeof name === 'string') this.events.leaderNamed(name);
  }
}

/**
 * A single TCP connection, so all calls on a link reach the same server process. A plain gRPC channel would silently
 * reconnect, possibly to a different process.
 */
class Link {
  readonly client: Client;
  /** Cancels the handshake, which would keep the process alive if the address accepts connections but never answers. */
  private readonly closeController = new AbortController();
  /** Resolves once the server has reported its cluster id. Rejects with a LedgerError. */
  readonly handshake: Promise<void>;
  clusterId = '';
  private nodeName = '';
  private readonly calls = new OpenCalls();
  private isCheckingSilence = false;
  private expectation: { readonly received: number; readonly timer: NodeJS.Timeout } | undefined;
  private state: 'connecting' | 'handshake' | 'up' | 'closed' = 'connecting';
  private readonly stopWatchingToken: () => void;

  constructor(
    private readonly address: string,
    private readonly credentials: ClientCredentials,
  ) {
    const security = credentials.channel(address);
    const interceptors = [...(security.options.interceptors ?? []), this.calls.interceptor];
    this.client = new Client(grpcTarget(address), security.credentials, {
      ...CHANNEL_OPTIONS,
      ...security.options,
      interceptors,
    });
    this.stopWatchingToken = credentials.watchToken(() => this.presentToken(address));
    this.watch(connectivityState.IDLE);
    this.handshake = this.performHandshake(address);
    // Avoid an unhandled rejection if all callers have timed out. Callers that still await the handshake get the error.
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
    this.stopWatchingToken();
    clearTimeout(this.expectation?.timer);
    // The channel cannot be closed from its own state callback. Deferring is safe, because the channel does not
    // reconnect before the next event loop iteration.
    process.nextTick(() => {
      this.closeController.abort();
      this.client.close();
    });
  }

  /** Checks the link unless something arrives on it soon. All calls since the last message share one timer. */
  expectAnswer(): void {
    const { received } = this.calls;
    if (this.expectation?.received === received) return;
    clearTimeout(this.expectation?.timer);
    const timer = setTimeout(() => {
      this.expectation = undefined;
      if (this.calls.received === received) void this.closeIfSilent();
    }, SUSPICION_MS);
    this.expectation = { received, timer: timer.unref() };
  }

  /**
   * Closes the link and fails its calls if nothing arrives on it although the same node answers on a new one, as when a
   * firewall has forgotten the connection. A node that is only busy is as slow on the new link, and keeps this one.
   */
  async closeIfSilent(): Promise<void> {
    if (this.isCheckingSilence || !this.isUp || this.calls.size >= MAX_OPEN_CALLS) return;
    this.isCheckingSilence = true;
    const { received } = this.calls;
    const limits = { deadline: Infinity, signal: this.closeController.signal };
    // A refusal is an answer too. Any other error means that the link is already lost.
    const answer = Promise.allSettled([unary(this.client, this.address, STATUS_METHOD, { state_hash: false }, limits)]);
    const staysSilent = async (ms: number): Promise<boolean> =>
      (await waitAtMost(answer, ms)) === undefined && this.calls.received === received;
    if (await staysSilent(SUSPICION_MS)) {
      const startedAt = performance.now();
      if ((await this.answersOnNewLink()) && (await staysSilent(SILENCE_MS + 2 * (performance.now() - startedAt)))) {
        this.close();
        this.calls.failAll('The connection has gone silent.');
      }
    }
    this.isCheckingSilence = false;
  }

  private async answersOnNewLink(): Promise<boolean> {
    const { signal } = this.closeController;
    let other: Link | undefined;
    const closeOther = (): void => other?.close();
    signal.addEventListener('abort', closeOther);
    try {
      await checkPort(this.address, HANDSHAKE_TIMEOUT_MS, signal);
      other = new Link(this.address, this.credentials);
      await other.handshake;
      // Behind a load balancer, another node may answer while this one is busy.
      return other.nodeName === this.nodeName;
    } catch (error) {
      if (error instanceof LedgerError) return false;
      throw error;
    } finally {
      signal.removeEventListener('abort', closeOther);
      closeOther();
    }
  }

  /**
   * Makes a call with the new access token, so that the server extends this client's open streams. Resolves to whether
   * the call succeeded. If no such call succeeds in time, the streams themselves report that their token has expired.
   */
  private presentToken(address: string): Promise<boolean> {
    const deadline = Date.now() + HANDSHAKE_TIMEOUT_MS;
    return unary(this.client, address, STATUS_METHOD, { state_hash: false }, { deadline }).then(
      () => true,
      () => false,
    );
  }

  private async performHandshake(address: string): Promise<void> {
    try {
      const deadline = Date.now() + HANDSHAKE_TIMEOUT_MS;
      const { cluster_id: clusterId, node_name: nodeName } = await unary(
        this.client,
        address,
        STATUS_METHOD,
        { state_hash: false },
        { deadline, signal: this.closeController.signal },
      );
      if (this.state !== 'handshake') {
        const message = `${address}: the connection was lost right after it was made.`;
        throw new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, message, { address });
      }
      if (clusterId === '') throw await this.noClusterError(deadline);
      this.clusterId = clusterId;
      this.nodeName = nodeName;
      this.state = 'up';
    } catch (error) {
      this.close();
      if (!(error instanceof LedgerError) || !mayHaveBeenApplied(error)) throw error;
      // Only the handshake was sent, not the caller's request.
      throw new LedgerError('UNAVAILABLE', ClientReason.NOT_CONNECTED, error.message, { address, cause: error });
    }
  }

  /** A node without a cluster refuses the health check with what it waits for, such as an operator's confirmation. */
  private async noClusterError(deadline: number): Promise<LedgerError> {
    const { client, address, closeController } = this;
    const limits = { deadline, signal: closeController.signal };
    const [health] = await Promise.allSettled([unary(client, address, HEALTH_METHOD, {}, limits)]);
    const refusal: unknown = health.status === 'rejected' ? health.reason : undefined;
    const isExplained = refusal instanceof LedgerError && refusal.reason === 'NOT_READY';
    const explanation = isExplained ? refusal.message : 'the node does not belong to a cluster yet.';
    return new LedgerError('UNAVAILABLE', 'NOT_READY', `${address}: ${explanation}`, { address });
  }

  /**
   * Closes this link as soon as the channel stops being ready. The channel reports every state change immediately, so
   * all calls on the link reach the same process.
   */
  private watch(previousState: connectivityState): void {
    const channel = this.client.getChannel();
    channel.watchConnectivityState(previousState, Infinity, () => {
      if (this.state === 'closed') return;
      const currentState = channel.getConnectivityState(false);
      if (currentState === connectivityState.READY) this.state = 'handshake';
      else if (this.state !== 'connecting') return this.close();
      this.watch(currentState);
    });
  }
}

function unary<Request, Response>(
  client: Client,
  address: string,
  { path, requestSerialize, responseDeserialize }: UnaryMethod<Request, Response>,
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
        if (error) reject(fromServiceError(error, address, true));
        else resolve(response!);
      },
    );
    const cancel = (): void => call.cancel();
    call.on('metadata', onMetadata);
    if (signal?.aborted) cancel();
    else signal?.addEventListener('abort', cancel);
  });
}
