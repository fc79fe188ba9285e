import type { Duplex } from 'node:stream';
import { clusterConflict, nameConflictText } from '../../platform/cluster-identity';
import type { Role, TransportEnvironment, TransportLimits } from './environment';
import { FrameType, PEER_PREFACE, type Frame } from './frame';
import { FrameConnection } from './frame-connection';
import { decodeHello, decodeRefusal, encodeHello, encodeRefusal, type Hello, type Channel } from './hello';
import { WireFormatError } from './wire-format-error';

/** A connection to an accepted peer. Its frames are held until the connection is started. */
export interface EstablishedConnection {
  readonly connection: FrameConnection;
  readonly peer: Hello;
}

/**
 * One side refused the other during the handshake. A quick retry may help after a lost connection, but is unlikely to
 * help after a refusal.
 */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';
}

/** The other side did not connect or identify itself in time. */
export class HandshakeTimeoutError extends Error {}

/** Returns the reason why this node must not communicate with the peer, or undefined if communication is allowed. */
function refusalReason(environment: TransportEnvironment, peer: Hello, role: Role, stream: Duplex): string | undefined {
  const self = environment.identity();
  const mismatch = clusterConflict(self, peer);
  if (mismatch === 'name')
    return nameConflictText(`node "${self.nodeName}"`, self.clusterName, `node "${peer.nodeName}"`, peer.clusterName);
  if (mismatch === 'id') {
    environment.onOtherCluster?.(peer);
    return `node "${peer.nodeName}" belongs to cluster ${peer.clusterId}, this node "${self.nodeName}" to cluster ${self.clusterId}`;
  }
  const admission = environment.admit(peer, role, stream);
  return admission.ok ? undefined : admission.reason;
}

/**
 * Waits for `work` until the timeout expires or `signal` is aborted. On any failure, calls `abandon` to close what was
 * opened.
 */
async function withTimeout<T>(
  environment: TransportEnvironment,
  timeoutMs: number,
  signal: AbortSignal | undefined,
  work: Promise<T>,
  abandon: () => void,
): Promise<T> {
  const { promise: timeoutPromise, reject } = Promise.withResolvers<never>();
  const onAbort = (): void => reject(new Error('the connection is no longer needed'));
  signal?.addEventListener('abort', onAbort);
  const cancel = environment.timers.after(timeoutMs, () =>
    reject(new HandshakeTimeoutError(`no connection within ${timeoutMs} ms`)),
  );
  try {
    return await Promise.race([work, timeoutPromise]);
  } catch (error) {
    abandon();
    throw error;
  } finally {
    signal?.removeEventListener('abort', onAbort);
    cancel();
  }
}

/** Waits for the next frame of the handshake. Later frames are held. */
function nextFrame(connection: FrameConnection): Promise<Frame> {
  return new Promise((resolve, reject) => {
    connection.start({
      onFrame: (frame) => {
        connection.hold();
        resolve(frame);
      },
      onClosed: (cause) => reject(cause ?? new Error('the connection was closed during the handshake')),
    });
  });
}

/**
 * Connects to a peer. Rejects with RefusedError if either side refuses the other, and with the connection's own error
 * on any other failure.
 */
export async function dialPeer(
  address: string,
  channel: Channel,
  environment: TransportEnvironment,
  limits: TransportLimits,
  signal?: AbortSignal,
): Promise<EstablishedConnection> {
  let stream: Duplex | undefined;
  const dialController = new AbortController();
  const work = async (): Promise<EstablishedConnection> => {
    const pendingSocket = environment.dial(address, dialController.signal).then((socket) => {
      stream = socket;
      if (dialController.signal.aborted) socket.destroy();
      return socket;
    });
    const socket = await withTimeout(environment, limits.connectMs, undefined, pendingSocket, () =>
      dialController.abort(),
    );
    // Without a listener, an error event would crash the process. The next read or write reports the error.
    socket.on('error', () => undefined);
    socket.write(Buffer.of(PEER_PREFACE));
    stream = await environment.secure(socket, 'dialer');
    const connection = new FrameConnection(stream, environment, limits);
    connection.send(FrameType.hello, 0, [encodeHello({ ...environment.identity(), channel })]);
    const peer = readHelloResponse(await nextFrame(connection));
    const reason = refusalReason(environment, peer, 'dialer', stream);
    if (reason !== undefined) throw new RefusedError(reason);
    connection.establish('dialer');
    return { connection, peer };
  };
  return withTimeout(environment, limits.handshakeMs, signal, work(), () => {
    dialController.abort();
    stream?.destroy();
  });
}

function readHelloResponse(frame: Frame): Hello {
  if (frame.type === FrameType.refused) throw new RefusedError(`the peer refused: ${decodeRefusal(frame.body)}`);
  if (frame.type !== FrameType.helloOk) {
    throw new WireFormatError('unexpected', `a hello was answered by a frame of type ${frame.type}`);
  }
  return decodeHello(frame.body);
}

/**
 * Accepts a connection that a peer opened with `dialPeer`. The preface byte must already have been read. If this node
 * refuses the peer, it sends the peer the reason, closes the connection and rejects.
 */
export async function acceptPeer(
  socket: Duplex,
  environment: TransportEnvironment,
  limits: TransportLimits,
): Promise<EstablishedConnection> {
  let stream = socket;
  socket.on('error', () => undefined);
  const work = async (): Promise<EstablishedConnection> => {
    stream = await environment.secure(socket, 'acceptor');
    const connection = new FrameConnection(stream, environment, limits);
    const frame = await nextFrame(connection);
    if (frame.type !== FrameType.hello) {
      throw new WireFormatError(
        'unexpected',
        `a connection began with a frame of type ${frame.type}, not with a hello`,
      );
    }
    const peer = helloOrRefuse(frame, connection);
    const reason = refusalReason(environment, peer, 'acceptor', stream);
    if (reason !== undefined) throw refuse(connection, reason);
    connection.establish('acceptor');
    connection.send(FrameType.helloOk, 0, [encodeHello({ ...environment.identity(), channel: peer.channel })]);
    return { connection, peer };
  };
  return withTimeout(environment, limits.handshakeMs, undefined, work(), () => {
    // After a refusal, the stream closes itself once the refusal has been sent.
    if (!stream.writableEnded) stream.destroy();
    if (!socket.writableEnded) socket.destroy();
  });
}

function helloOrRefuse(frame: Frame, connection: FrameConnection): Hello {
  try {
    return decodeHello(frame.body);
  } catch (error) {
    // Nodes of every protocol version can read a REFUSED frame, so a peer with a different version still learns why it
    // was refused.
    if (error instanceof WireFormatError && error.fault === 'unexpected') throw refuse(connection, error.message);
    throw error;
  }
}

function refuse(connection: FrameConnection, reason: string): RefusedError {
  connection.sendAndClose(FrameType.refused, [encodeRefusal(reason)]);
  return new RefusedError(reason);
}
