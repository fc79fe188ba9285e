import { CallError } from './call-error';
import { decodeFailure, decodeResponse, encodeRequestPrefix } from './call-codec';
import type { TransportEnvironment, TransportLimits } from './environment';
import { FrameType, type Frame } from './frame';
import type { FrameConnection } from './frame-connection';
import { RefusedError, type EstablishedConnection } from './handshake';
import type { Identity } from './hello';
import { NodeDialer } from './node-dialer';
import { WireFormatError } from './wire-format-error';

export interface AddressCallOptions {
  readonly timeoutMs: number;
  readonly group?: number;
}

export interface AddressResponse {
  /** The node that answered. */
  readonly peer: Identity;
  readonly body: Buffer;
}

/**
 * Calls the node at `address` over a separate connection. The node's id need not be known. On failure, rejects with
 * CallError. If either side refused the other, the error's reason is `PEER_REFUSED`.
 */
export async function callAddress(
  address: string,
  method: number,
  body: Buffer,
  options: AddressCallOptions,
  environment: TransportEnvironment,
  limits: TransportLimits,
): Promise<AddressResponse> {
  const deadlineAt = environment.clock.monotonicMs() + options.timeoutMs;
  const { connection, peer } = await connect(address, options.timeoutMs, environment, limits);
  const remainingMs = Math.max(1, deadlineAt - environment.clock.monotonicMs());
  const cancel = environment.timers.after(remainingMs, () =>
    connection.close(
      new CallError('DEADLINE_EXCEEDED', 'NO_ANSWER', `no answer from ${address} in time`, { sent: true }),
    ),
  );
  try {
    connection.send(FrameType.request, options.group ?? 0, [encodeRequestPrefix(1, method, remainingMs), body]);
    const answer = await awaitResponse(connection, address);
    const { channel: _lane, ...identity } = peer;
    return { peer: identity, body: answer };
  } finally {
    cancel();
    connection.close();
  }
}

async function connect(
  address: string,
  timeoutMs: number,
  environment: TransportEnvironment,
  limits: TransportLimits,
): Promise<EstablishedConnection> {
  try {
    const handshakeMs = Math.min(limits.handshakeMs, timeoutMs);
    return await new NodeDialer(undefined, environment, { ...limits, handshakeMs }).dial(address, 'bulk');
  } catch (error) {
    const cause = error as Error;
    const reason = cause instanceof RefusedError ? 'PEER_REFUSED' : 'PEER_UNREACHABLE';
    throw new CallError('UNAVAILABLE', reason, `no connection to ${address}: ${cause.message}`, { sent: false, cause });
  }
}

function awaitResponse(connection: FrameConnection, address: string): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    connection.start({
      onFrame: (frame: Frame) => {
        if (frame.type === FrameType.response) resolve(decodeResponse(frame.body).body);
        else if (frame.type === FrameType.failure) reject(decodeFailure(frame.body).error);
        else throw new WireFormatError('unexpected', `a frame of type ${frame.type} where an answer was expected`);
      },
      onClosed: (cause) => {
        const message = `the connection to ${address} broke before the answer: ${cause?.message ?? 'closed'}`;
        reject(
          cause instanceof CallError
            ? cause
            : new CallError('UNAVAILABLE', 'CONNECTION_LOST', message, { sent: true, cause }),
        );
      },
    });
  });
}
