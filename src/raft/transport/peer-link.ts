import { Backoff } from '../../platform/backoff';
import type { TransportEnvironment, TransportLimits } from './environment';
import type { Frame } from './frame';
import type { FrameConnection } from './frame-connection';
import type { Channel } from './hello';
import { NodeDialer, type DialledConnection } from './node-dialer';
import { isConnectionRefused } from './tcp-dial';

/** How often a link that uses an observed address checks whether the advertised address leads to the peer again. */
const RECHECK_INTERVAL_MS = 1_000;

export interface LinkOwner {
  onConnected(connection: FrameConnection): void;
  onFrame(frame: Frame): void;
  onDrain(): void;
  /**
   * Called when a connection attempt has failed or is slow, or the connection was lost. Calls that were sent will not
   * be answered.
   */
  onLost(cause: Error): void;
}

export interface LinkOptions {
  readonly peerId: string;
  readonly channel: Channel;
  readonly address: string;
  /**
   * Whether to reconnect automatically after a lost connection. If false, the link reconnects only when there is
   * something to send.
   */
  readonly keepConnected: boolean;
}

type State =
  | { readonly kind: 'idle' }
  | {
      readonly kind: 'connecting';
      readonly abort: AbortController;
      readonly isSlow: boolean;
      readonly isRestarted: boolean;
    }
  | {
      readonly kind: 'connected';
      readonly connection: FrameConnection;
      readonly since: number;
      readonly abort: AbortController;
    }
  | { readonly kind: 'waiting'; readonly cancel: () => void }
  | { readonly kind: 'closed' };

/** Maintains one connection to a peer for one channel, and reconnects with backoff when it is lost. */
export class PeerLink {
  private state: State = { kind: 'idle' };
  private address: string;
  /**
   * The number of the current connection attempt. Results of earlier attempts are ignored, for example after the peer's
   * address has changed.
   */
  private attempt = 0;
  private lastFailure = '';
  private readonly backoff: Backoff;
  private readonly dialer: NodeDialer;
  /** Whether the peer has just answered at its advertised address, so that the next attempt goes only there. */
  private isAddressConfirmed = false;

  constructor(
    private readonly options: LinkOptions,
    private readonly environment: TransportEnvironment,
    private readonly limits: TransportLimits,
    private readonly owner: LinkOwner,
  ) {
    this.address = options.address;
    this.backoff = new Backoff(environment.random, limits.backoffMinMs, limits.backoffMaxMs);
    this.dialer = new NodeDialer(options.peerId, environment, limits);
  }

  get connection(): FrameConnection | undefined {
    return this.state.kind === 'connected' ? this.state.connection : undefined;
  }

  /**
   * Whether a connection attempt is in progress. This is false during the backoff before the next attempt, and also
   * once the current attempt has taken longer than `connectMs`.
   */
  get isConnecting(): boolean {
    return this.state.kind === 'connecting' && !this.state.isSlow;
  }

  /** Starts to connect, unless the backoff after a failure is still running. */
  wake(): void {
    if (this.state.kind === 'idle') this.connect();
  }

  setAddress(address: string): void {
    if (address === this.address || this.state.kind === 'closed') return;
    this.address = address;
    const { state } = this;
    if (state.kind === 'idle') return;
    this.attempt += 1;
    this.backoff.reset();
    this.state = { kind: 'idle' };
    const movedError = new Error(`the peer moved to ${address}`);
    releaseState(state);
    if (state.kind !== 'waiting') this.owner.onLost(movedError);
    if (this.options.keepConnected) this.wake();
  }

  /**
   * Connects without further delay, because the peer was heard from a new IP address. A working connection is kept.
   */
  retryNow(): void {
    const { state } = this;
    // An attempt is restarted only once, or two senders that take turns could keep it from ever finishing.
    if (state.kind !== 'waiting' && (state.kind !== 'connecting' || state.isRestarted)) return;
    this.backoff.reset();
    this.state = { kind: 'idle' };
    releaseState(state);
    if (state.kind === 'connecting' || this.options.keepConnected) this.connect(state.kind === 'connecting');
  }

  close(): void {
    const { state } = this;
    this.state = { kind: 'closed' };
    this.attempt += 1;
    releaseState(state);
  }

  private connect(isRestarted = false): void {
    this.attempt += 1;
    const { attempt } = this;
    const abort = new AbortController();
    this.state = { kind: 'connecting', abort, isSlow: false, isRestarted };
    const pendingConnection = this.isAddressConfirmed
      ? this.dialer.dialOnly(this.address, this.options.channel, abort.signal)
      : this.dialer.dial(this.address, this.options.channel, abort.signal);
    this.isAddressConfirmed = false;
    const cancel = this.environment.timers.after(this.limits.connectMs, () => this.markSlow());
    pendingConnection.then(
      (established) => {
        cancel();
        if (attempt === this.attempt) this.connected(established);
        else established.connection.close();
      },
      (error: Error) => {
        cancel();
        if (attempt === this.attempt) this.onFailed(error);
      },
    );
  }

  /**
   * Reports the peer as unreachable, so that callers stop waiting for a peer that may be suspended. The attempt
   * continues, and still succeeds if the peer is merely busy.
   */
  private markSlow(): void {
    if (this.state.kind !== 'connecting') return;
    this.state = { ...this.state, isSlow: true };
    this.owner.onLost(new Error(`the peer did not finish the handshake within ${this.limits.connectMs} ms`));
  }

  private connected(dialled: DialledConnection): void {
    const { connection, peer, isObserved, remoteIp } = dialled;
    const abort = new AbortController();
    this.state = { kind: 'connected', connection, since: this.environment.clock.monotonicMs(), abort };
    const where = isObserved ? ` at ${remoteIp}, where it was last heard from; its name does not lead there yet` : '';
    this.logOnce('connected', `connected to peer ${peer.nodeName}${where}`);
    if (isObserved) this.recheckAddress(dialled, abort.signal);
    this.owner.onConnected(connection);
    const { attempt } = this;
    connection.start({
      onFrame: (frame) => this.owner.onFrame(frame),
      onDrain: () => this.owner.onDrain(),
      onClosed: (cause) => {
        if (attempt === this.attempt) this.onFailed(cause ?? new Error('the connection was closed'));
      },
    });
  }

  /**
   * Tries the advertised address until the peer answers there. If that is not the machine to which this link is
   * connected, the link may have reached a copy of the peer while the original was down, and returns to the original.
   */
  private recheckAddress(current: DialledConnection, signal: AbortSignal): void {
    this.environment.timers.after(RECHECK_INTERVAL_MS, () => {
      if (signal.aborted) return;
      this.dialer.dialOnly(this.address, 'bulk', signal).then(
        ({ connection, remoteIp }) => {
          connection.close();
          if (signal.aborted || remoteIp === current.remoteIp) return;
          this.isAddressConfirmed = true;
          current.connection.close(
            new Error(`its name leads to ${remoteIp}, so ${current.remoteIp} is no longer used`),
          );
        },
        (error: Error) => {
          const fields = { peer: this.options.peerId, address: this.address };
          this.environment.log.debug(fields, `the peer is not at its advertised address yet: ${error.message}`);
          this.recheckAddress(current, signal);
        },
      );
    });
  }

  private onFailed(cause: Error): void {
    const { state } = this;
    if (state.kind === 'connected') state.abort.abort();
    // Reset the backoff only if the connection lasted for a while. A connection that breaks at once must not be retried
    // without a pause.
    const connectedMs = state.kind === 'connected' ? this.environment.clock.monotonicMs() - state.since : 0;
    const wasStable = connectedMs >= this.limits.backoffMaxMs;
    if (wasStable) this.backoff.reset();
    this.attempt += 1;
    const backoffMs = this.backoff.next();
    const delayMs = isConnectionRefused(cause) ? Math.min(backoffMs, this.limits.backoffRefusedMs) : backoffMs;
    // After a stable connection broke, retry immediately to find out whether the peer's process has exited.
    const cancel = this.environment.timers.after(wasStable ? 0 : delayMs, () => {
      this.state = { kind: 'idle' };
      if (this.options.keepConnected) this.wake();
    });
    this.state = { kind: 'waiting', cancel };
    this.logOnce(cause.message, `no connection to the peer: ${cause.message}`);
    this.owner.onLost(cause);
  }

  /** Logs repeated failures only once. */
  private logOnce(key: string, message: string): void {
    if (key === this.lastFailure) return;
    this.lastFailure = key;
    const { peerId, channel } = this.options;
    const fields = { peer: peerId, lane: channel, address: this.address };
    if (key === 'connected') this.environment.log.info(fields, message);
    else this.environment.log.warn(fields, message);
  }
}

/** Releases the resources of a state. */
function releaseState(state: State): void {
  if (state.kind === 'waiting') state.cancel();
  if (state.kind === 'connecting' || state.kind === 'connected') state.abort.abort();
  if (state.kind === 'connected') state.connection.close();
}
