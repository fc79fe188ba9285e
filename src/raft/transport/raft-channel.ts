import type { Message } from '../core/messages';
import type { TransportEnvironment, TransportLimits } from './environment';
import { FRAME_HEADER_BYTES, FrameType, type Frame } from './frame';
import type { FrameConnection } from './frame-connection';
import { encodeMessage, type EncodedMessage } from './message-encoder';
import { PeerLink } from './peer-link';
import { isConnectionRefused } from './tcp-dial';
import { WireFormatError } from './wire-format-error';

interface RaftChannelOwner {
  /** Called when messages were dropped: at most once per turn of the event loop, and never from within `send`. */
  onUnreachable(): void;
  /** Called when the peer's machine refuses connections. Never called from within `send`. */
  onGone(): void;
  /** Called when `isConnected` may have changed. Never called from within `send`. */
  onConnection(): void;
}

interface QueuedMessage {
  readonly group: number;
  readonly message: EncodedMessage;
}

/**
 * Sends Raft messages to one peer, in order. Delivery is not guaranteed, and Raft does not need it to be. If there is
 * no connection or the queue is full, messages are dropped, and the owner is told that the peer is unreachable.
 */
export class RaftChannel {
  private readonly link: PeerLink;
  /** Messages that are queued during the handshake, so that the first vote request is not lost. */
  private waitingMessages: QueuedMessage[] = [];
  private waitingBytes = 0;
  private reportPending = false;
  private closed = false;
  private droppedMessages = 0;

  constructor(
    peerId: string,
    address: string,
    environment: TransportEnvironment,
    private readonly limits: TransportLimits,
    private readonly owner: RaftChannelOwner,
  ) {
    this.link = new PeerLink({ peerId, address, channel: 'raft', keepConnected: true }, environment, limits, {
      onConnected: (connection) => {
        this.flush(connection);
        this.owner.onConnection();
      },
      onDrain: () => undefined,
      onFrame: rejectFrame,
      onLost: (cause) => this.connectionLost(cause),
    });
    this.link.wake();
  }

  get isConnected(): boolean {
    return this.link.connection !== undefined;
  }

  get queuedBytes(): number {
    return this.waitingBytes + (this.link.connection?.bufferedBytes ?? 0);
  }

  /** Number of messages dropped since the start. */
  get dropped(): number {
    return this.droppedMessages;
  }

  setAddress(address: string): void {
    this.link.setAddress(address);
  }

  retryNow(): void {
    this.link.retryNow();
  }

  send(group: number, message: Message): void {
    const encoded = encodeMessage(message);
    const bytes = FRAME_HEADER_BYTES + encoded.bytes;
    if (bytes > this.limits.maxFrameBytes) {
      throw new RangeError(
        `A ${message.type} of ${bytes} bytes does not fit into a frame of ${this.limits.maxFrameBytes}.`,
      );
    }
    const { connection } = this.link;
    const queued = this.queuedBytes;
    const isFull = queued > 0 && queued + bytes > this.limits.maxQueueBytes;
    if (isFull || (connection === undefined && !this.link.isConnecting)) this.drop(1);
    else if (connection !== undefined) connection.send(FrameType.message, group, encoded.parts, encoded.checkedParts);
    else {
      this.waitingMessages.push({ group, message: encoded });
      this.waitingBytes += bytes;
    }
  }

  close(): void {
    this.closed = true;
    this.waitingMessages = [];
    this.waitingBytes = 0;
    this.link.close();
  }

  private flush(connection: FrameConnection): void {
    for (const { group, message } of this.waitingMessages) {
      connection.send(FrameType.message, group, message.parts, message.checkedParts);
    }
    this.waitingMessages = [];
    this.waitingBytes = 0;
  }

  private connectionLost(cause: Error): void {
    this.owner.onConnection();
    if (isConnectionRefused(cause)) this.owner.onGone();
    const dropped = this.waitingMessages.length;
    this.waitingMessages = [];
    this.waitingBytes = 0;
    this.drop(dropped);
  }

  /**
   * Counts dropped messages and notifies the owner, at most once per turn of the event loop. The notification is
   * asynchronous, because the code that called `send` is not reentrant.
   */
  private drop(messages: number): void {
    this.droppedMessages += messages;
    if (this.reportPending) return;
    this.reportPending = true;
    queueMicrotask(() => {
      this.reportPending = false;
      if (!this.closed) this.owner.onUnreachable();
    });
  }
}

function rejectFrame(frame: Frame): void {
  throw new WireFormatError('unexpected', `a frame of type ${frame.type} on a connection that only sends`);
}
