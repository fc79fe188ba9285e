import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TransportEnvironment, TransportLimits } from './environment';
import { dialPeer, HandshakeTimeoutError, RefusedError, type EstablishedConnection } from './handshake';
import type { Channel, Identity } from './hello';
import { isConnectionRefused } from './tcp-dial';

/** How long the advertised address is tried alone. RFC 8305 recommends this delay between connection attempts. */
const HEAD_START_MS = 250;
/**
 * How long the observed address may take once the advertised one has refused the connection. This covers a round trip
 * between continents. It is short because a refusal is what starts an early election.
 */
const WAIT_AFTER_REFUSAL_MS = 400;

export interface DialledConnection extends EstablishedConnection {
  /** Whether the connection went to the observed address, because the advertised address did not lead to the node. */
  readonly isObserved: boolean;
  readonly remoteIp: string | undefined;
}

/**
 * Connects to a node at its advertised address or, failing that, at the address from which it was last heard. Both
 * connections pass the same checks of identity. The advertised address always has precedence, so a copy of a node gets
 * no connection while the original accepts them, even if the original is suspended.
 */
export class NodeDialer {
  /** Whether another node has answered since the last successful attempt. */
  private hasMetOtherNode = false;

  /** @param nodeId the node that must answer, or undefined if any node may */
  constructor(
    private readonly nodeId: string | undefined,
    private readonly environment: TransportEnvironment,
    private readonly limits: TransportLimits,
  ) {}

  /** Rejects like `dialPeer`, and with RefusedError if another node answers. */
  async dial(address: string, channel: Channel, signal?: AbortSignal): Promise<DialledConnection> {
    const observed = this.environment.observed?.get(address);
    if (observed === undefined) return this.dialOnly(address, channel, signal);
    // A node takes a new `raft` connection as the end of the dialer's previous one. While a stale name leads to another
    // member, each attempt would therefore break the working connection to that member.
    if (this.hasMetOtherNode && channel === 'raft') {
      const { connection, isObserved } = await this.dialEither(address, observed, 'bulk', signal);
      connection.close();
      this.hasMetOtherNode = isObserved;
      return { ...(await this.dialOnly(isObserved ? observed : address, channel, signal)), isObserved };
    }
    return this.dialEither(address, observed, channel, signal);
  }

  /** Like `dial`, but ignores the observed address. */
  dialOnly(address: string, channel: Channel, signal?: AbortSignal): Promise<DialledConnection> {
    return this.handshake(address, channel, this.environment.dial, signal);
  }

  private async dialEither(
    address: string,
    observed: string,
    channel: Channel,
    signal?: AbortSignal,
  ): Promise<DialledConnection> {
    let reached: string | undefined;
    const race: TransportEnvironment['dial'] = async (_, dialSignal) => {
      const first = await firstToConnect(address, observed, this.environment, dialSignal);
      reached = first.address;
      return first.socket;
    };
    try {
      return { ...(await this.handshake(address, channel, race, signal)), isObserved: reached === observed };
    } catch (error) {
      if (reached !== address || signal?.aborted === true || error instanceof HandshakeTimeoutError) throw error;
      // Something else has the node's former address. If the node is not found either, that is the fault to report.
      const connection = await this.dialOnly(observed, channel, signal).catch(() => Promise.reject(error as Error));
      return { ...connection, isObserved: true };
    }
  }

  private async handshake(
    address: string,
    channel: Channel,
    connect: TransportEnvironment['dial'],
    signal?: AbortSignal,
  ): Promise<DialledConnection> {
    const established = await dialPeer(address, channel, { ...this.environment, dial: connect }, this.limits, signal);
    const { connection, peer } = established;
    if (this.nodeId !== undefined && peer.nodeId !== this.nodeId) {
      connection.close();
      this.hasMetOtherNode = true;
      throw new RefusedError(wrongNodeMessage(this.nodeId, address, peer));
    }
    return { ...established, isObserved: false, remoteIp: (connection.stream as Partial<Socket>).remoteAddress };
  }
}

/**
 * Opens a TCP connection to the first of two addresses that accepts one. The fallback is tried once the preferred
 * address has failed or used up its head start. If both fail, rejects with a refusal if there was one.
 */
function firstToConnect(
  preferred: string,
  fallback: string,
  { dial, timers }: TransportEnvironment,
  signal: AbortSignal,
): Promise<{ readonly address: string; readonly socket: Duplex }> {
  return new Promise((resolve, reject) => {
    const attempts = new Map<string, AbortController>();
    const failures: Error[] = [];
    let isSettled = false;
    const finish = (winner?: string): void => {
      isSettled = true;
      cancelTimer();
      for (const [address, attempt] of attempts) if (address !== winner) attempt.abort();
    };
    const fail = (): void => {
      if (!isSettled) finish();
      reject(failures.find(isConnectionRefused) ?? failures[0] ?? new Error('the connection is no longer needed'));
    };
    const onFailure = (address: string, error: Error): void => {
      if (isSettled) return;
      failures.push(error);
      if (failures.length === 2) return fail();
      if (address !== preferred) return;
      cancelTimer();
      start(fallback);
      if (isConnectionRefused(error)) cancelTimer = timers.after(WAIT_AFTER_REFUSAL_MS, fail);
    };
    const start = (address: string): void => {
      if (attempts.has(address)) return;
      const attempt = new AbortController();
      attempts.set(address, attempt);
      const onConnected = (socket: Duplex): void => {
        if (isSettled) return void socket.on('error', () => undefined).destroy();
        finish(address);
        resolve({ address, socket });
      };
      dial(address, attempt.signal).then(onConnected, (error: Error) => onFailure(address, error));
    };
    let cancelTimer = timers.after(HEAD_START_MS, () => start(fallback));
    signal.addEventListener('abort', fail, { once: true });
    start(preferred);
  });
}

function wrongNodeMessage(expected: string, address: string, found: Identity): string {
  return (
    `node ${found.nodeId} ("${found.nodeName}") answers at ${address}, where node ${expected} was expected:` +
    ' it has a different data directory, or the address was given to another node'
  );
}
