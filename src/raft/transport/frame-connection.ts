import type { Duplex } from 'node:stream';
import type { TransportEnvironment, TransportLimits } from './environment';
import { encodeFrame, FrameType, type Frame } from './frame';
import { FrameReader } from './frame-reader';
import { MAX_HANDSHAKE_FRAME_BYTES } from './hello';
import { WireFormatError } from './wire-format-error';

/**
 * No pongs are sent while more than this many bytes are buffered, so that a peer that doesn't read cannot exhaust this
 * node's memory.
 */
const PONG_BACKLOG_BYTES = 64 * 1024;

const HIGH_WATER_BYTES = 256 * 1024;

const NO_PARTS: readonly Buffer[] = [];

interface ConnectionOwner {
  /**
   * Receives all frames except pings and pongs. If this handler throws, the connection is closed, and any error other
   * than a WireFormatError is rethrown.
   */
  onFrame(frame: Frame): void;
  /** Called once. `cause` is undefined if this side closed the connection. */
  onClosed(cause: Error | undefined): void;
  /** Called when a connection that was full can accept more frames. */
  onDrain?(): void;
}

/**
 * Sends and receives frames over a duplex stream. All writes in one turn of the event loop are sent with a single
 * writev, without copying payloads. Received frames are held until `start`, so that no frame is lost while the
 * connection passes from one owner to the next.
 */
export class FrameConnection {
  private readonly reader = new FrameReader(MAX_HANDSHAKE_FRAME_BYTES);
  private owner: ConnectionOwner | undefined;
  private corked = false;
  private closed = false;
  private closeCause: Error | undefined;
  private idleForMs = 0;
  /** Whether frames other than pings and pongs were sent and received in the current ping interval. */
  private hasSent = false;
  private hasReceived = false;
  private cancelTimer: () => void = () => undefined;

  constructor(
    readonly stream: Duplex,
    private readonly environment: Pick<TransportEnvironment, 'timers'>,
    private readonly limits: Pick<TransportLimits, 'maxFrameBytes' | 'pingMs' | 'idleMs'>,
  ) {
    stream.on('data', (chunk: Buffer) => this.onData(chunk));
    stream.on('drain', () => this.owner?.onDrain?.());
    stream.on('error', (error) => this.close(error));
    stream.on('end', () => this.close(new Error('the peer closed the connection')));
    stream.on('close', () => this.close(new Error('the connection was closed')));
    // The previous owner of the stream may have paused it.
    stream.resume();
  }

  get isClosed(): boolean {
    return this.closed;
  }

  /** Bytes that were not passed to the operating system yet. */
  get bufferedBytes(): number {
    return this.stream.writableLength;
  }

  /**
   * Whether enough data is buffered to keep the socket busy. If so, the caller should wait for `onDrain` before sending
   * more. If the connection then breaks, the caller knows that the frames it held back were never sent.
   */
  get isFull(): boolean {
    return this.stream.writableNeedDrain && this.stream.writableLength >= HIGH_WATER_BYTES;
  }

  /**
   * Makes `owner` the owner of this connection, replacing the previous owner. The new owner receives the frames that
   * were held, and all later frames.
   */
  start(owner: ConnectionOwner): void {
    if (this.closed) {
      owner.onClosed(this.closeCause);
      return;
    }
    this.owner = owner;
    this.deliver();
  }

  /** Keeps incoming frames in a queue, instead of delivering them, until `start` is called again. */
  hold(): void {
    this.owner = undefined;
  }

  /** Called after the handshake: allows long frames, and starts pings and the idle timeout. */
  establish(role: 'dialer' | 'acceptor'): void {
    this.reader.maxFrameBytes = this.limits.maxFrameBytes;
    this.startKeepAlive(role);
  }

  /**
   * Queues a frame. The buffers in `parts` must not be changed afterwards. The frame's checksum covers only the first
   * `checkedParts` buffers.
   */
  send(type: FrameType, group: number, parts: readonly Buffer[], checkedParts = parts.length): void {
    if (this.closed) return;
    this.hasSent = true;
    this.corkForThisTurn();
    for (const buffer of encodeFrame(type, group, parts, checkedParts)) this.stream.write(buffer);
  }

  /** Sends a last frame, then closes the connection. */
  sendAndClose(type: FrameType, parts: readonly Buffer[]): void {
    this.send(type, 0, parts);
    const stream = this.stream;
    this.finish(undefined, () => {
      stream.end();
      // A peer that doesn't read the frame must not keep the connection open.
      const cancel = this.environment.timers.after(this.limits.pingMs, () => stream.destroy());
      stream.once('close', cancel);
    });
  }

  close(cause?: Error): void {
    this.finish(cause, () => this.stream.destroy());
  }

  private finish(cause: Error | undefined, end: () => void): void {
    if (this.closed) return;
    this.closed = true;
    this.closeCause = cause;
    this.cancelTimer();
    const owner = this.owner;
    this.owner = undefined;
    end();
    owner?.onClosed(cause);
  }

  private corkForThisTurn(): void {
    if (this.corked) return;
    this.corked = true;
    this.stream.cork();
    process.nextTick(() => {
      this.corked = false;
      this.stream.uncork();
    });
  }

  private onData(chunk: Buffer): void {
    if (this.closed) return;
    this.idleForMs = 0;
    this.reader.feed(chunk);
    this.deliver();
  }

  private deliver(): void {
    try {
      while (this.owner !== undefined && !this.closed) {
        const frame = this.reader.next();
        if (frame === undefined) return;
        this.handleFrame(frame, this.owner);
      }
    } catch (error) {
      this.close(error as Error);
      if (!(error instanceof WireFormatError)) throw error;
    }
  }

  private handleFrame(frame: Frame, owner: ConnectionOwner): void {
    if (frame.type === FrameType.pong) return;
    this.hasReceived = true;
    if (frame.type !== FrameType.ping) owner.onFrame(frame);
    else if (this.bufferedBytes < PONG_BACKLOG_BYTES) this.send(FrameType.pong, 0, NO_PARTS);
  }

  private startKeepAlive(role: 'dialer' | 'acceptor'): void {
    this.cancelTimer = this.environment.timers.every(this.limits.pingMs, () => {
      // Idle time is counted in timer ticks rather than by a clock, so that time during which this process was
      // suspended, and could not read, does not count against the peer.
      this.idleForMs += this.limits.pingMs;
      if (this.idleForMs > this.limits.idleMs) {
        this.close(new Error(`nothing was heard from the peer for ${this.limits.idleMs} ms`));
        return;
      }
      if (role === 'dialer') this.pingIfNeeded();
    });
  }

  /**
   * Traffic in both directions makes a ping unnecessary. A ping is also left out while earlier data is waiting to be
   * sent, because it would only queue up behind that data.
   */
  private pingIfNeeded(): void {
    const isInUse = this.hasSent && this.hasReceived;
    if (!isInUse && this.bufferedBytes < PONG_BACKLOG_BYTES) this.send(FrameType.ping, 0, NO_PARTS);
    this.hasSent = this.hasReceived = false;
  }
}
