import { CallError } from './call-error';
import { decodeRequest, encodeFailure, encodeResponsePrefix, RESPONSE_PREFIX_BYTES } from './call-codec';
import type { TransportEnvironment, TransportLimits } from './environment';
import { FRAME_HEADER_BYTES, FrameType, type Frame } from './frame';
import type { FrameConnection } from './frame-connection';
import type { Hello, Identity } from './hello';
import { WireFormatError } from './wire-format-error';
import { messageOf } from '../../platform/error-text';

export interface IncomingCall {
  /** Node id of the caller. */
  readonly from: string;
  /** The caller's whole identity, as checked in the handshake. */
  readonly peer: Identity;
  readonly group: number;
  readonly body: Buffer;
  /** The time at which the caller stops waiting, in milliseconds on this node's monotonic clock. */
  readonly deadline: number;
}

/** Resolves to the body of the response, or throws a CallError for the caller. */
export type CallHandler = (call: IncomingCall) => Promise<Buffer>;

type Handlers = Map<number, CallHandler>;

/**
 * Serves calls from peers, for the node as a whole or for one of its groups. A call that exceeds the concurrency limit
 * of its connection is refused and is guaranteed not to be executed.
 */
export class CallServer {
  private readonly handlers: Handlers = new Map();
  private readonly handlersByGroup = new Map<number, Handlers>();

  constructor(
    private readonly environment: Pick<TransportEnvironment, 'clock' | 'log'>,
    private readonly limits: TransportLimits,
  ) {}

  /**
   * Registers the handler of a method, regardless of the group in the call. Throws if the method already has a handler.
   */
  handle(method: number, handler: CallHandler): void {
    register(this.handlers, method, handler);
  }

  /**
   * Registers the handler of a method for calls to this group. Throws if the method already has a handler in this
   * group. Returns a function that removes the handler.
   */
  handleInGroup(group: number, method: number, handler: CallHandler): () => void {
    const handlers = this.handlersByGroup.get(group) ?? new Map<number, CallHandler>();
    register(handlers, method, handler);
    this.handlersByGroup.set(group, handlers);
    return () => void handlers.delete(method);
  }

  /** Removes the handlers of this group, so that further calls to the group are refused. */
  closeGroup(group: number): void {
    this.handlersByGroup.delete(group);
  }

  /** Returns the frame handler for a connection on the bulk channel. */
  session(connection: FrameConnection, peer: Hello): (frame: Frame) => void {
    let runningCalls = 0;
    return (frame) => {
      if (frame.type !== FrameType.request) {
        throw new WireFormatError('unexpected', `a frame of type ${frame.type} where calls were expected`);
      }
      const { callId, method, timeoutMs, body } = decodeRequest(frame.body);
      const handler = this.handlers.get(method) ?? this.handlersByGroup.get(frame.group)?.get(method);
      if (handler === undefined) {
        sendFailure(connection, callId, this.noHandlerError(frame.group, method));
        return;
      }
      if (connection.bufferedBytes > this.limits.maxQueueBytes) {
        throw new WireFormatError('unexpected', 'the peer keeps sending calls but does not read the responses');
      }
      if (runningCalls >= this.limits.maxServedCalls) {
        sendFailure(connection, callId, overloadedError(runningCalls));
        return;
      }
      const deadline = this.environment.clock.monotonicMs() + timeoutMs;
      runningCalls += 1;
      void this.run(handler, { from: peer.nodeId, peer, group: frame.group, body, deadline }).then((outcome) => {
        runningCalls -= 1;
        this.respond(connection, frame.group, callId, outcome);
      });
    };
  }

  private noHandlerError(group: number, method: number): CallError {
    const isKnownMethod = [...this.handlersByGroup.values()].some((handlers) => handlers.has(method));
    if (!isKnownMethod) return unknownMethodError(method);
    return new CallError('NOT_FOUND', 'GROUP_UNKNOWN', `this node does not hold group ${group}`, { sent: true });
  }

  private async run(handler: CallHandler, call: IncomingCall): Promise<Buffer | CallError> {
    try {
      return await handler(call);
    } catch (error) {
      if (error instanceof CallError) return error;
      this.environment.log.error({ peer: call.from, group: call.group, err: error }, 'a call from a peer failed');
      const message = messageOf(error);
      return new CallError('INTERNAL', 'HANDLER_FAILED', message, { sent: true });
    }
  }

  private respond(connection: FrameConnection, group: number, callId: number, outcome: Buffer | CallError): void {
    if (outcome instanceof CallError) {
      sendFailure(connection, callId, outcome);
      return;
    }
    const bytes = FRAME_HEADER_BYTES + RESPONSE_PREFIX_BYTES + outcome.length;
    if (bytes > this.limits.maxFrameBytes) {
      const message = `the answer has ${outcome.length} bytes, more than a frame holds`;
      sendFailure(connection, callId, new CallError('INTERNAL', 'HANDLER_FAILED', message, { sent: true }));
      return;
    }
    connection.send(FrameType.response, group, [encodeResponsePrefix(callId), outcome]);
  }
}

function register(handlers: Handlers, method: number, handler: CallHandler): void {
  if (!Number.isInteger(method) || method < 0 || method > 0xffff) {
    throw new RangeError(`A method must be an unsigned 16-bit integer, but it is ${method}.`);
  }
  if (handlers.has(method)) throw new Error(`Method ${method} already has a handler.`);
  handlers.set(method, handler);
}

function sendFailure(connection: FrameConnection, callId: number, error: CallError): void {
  connection.send(FrameType.failure, 0, [encodeFailure(callId, error)]);
}

export function unknownMethodError(method: number): CallError {
  return new CallError('UNIMPLEMENTED', 'METHOD_UNKNOWN', `this node does not know method ${method}`, { sent: true });
}

function overloadedError(runningCalls: number): CallError {
  const message = `${runningCalls} calls from this peer are in progress, which is the limit`;
  return new CallError('RESOURCE_EXHAUSTED', 'PEER_OVERLOADED', message, { sent: true });
}
