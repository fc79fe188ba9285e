import { copyInto, rarelyCountedBuffer } from '../../platform/tuning/rarely-counted-memory';
import { decodeFrameHeader, FRAME_HEADER_BYTES, verifyFrame, type Frame, type FrameHeader } from './frame';

const EMPTY_BUFFER: Buffer = Buffer.alloc(0);

/**
 * Splits a stream of bytes into frames. Each body is copied once into a buffer of exactly the body's length. The
 * receiver can therefore keep slices of a body, such as batches, without keeping a larger buffer alive.
 */
export class FrameReader {
  private readonly headerBytes = Buffer.alloc(FRAME_HEADER_BYTES);
  private headerBytesFilled = 0;
  private header: FrameHeader | undefined;
  private body = EMPTY_BUFFER;
  private bodyBytesFilled = 0;
  private chunk = EMPTY_BUFFER;
  private at = 0;

  /**
   * Creates the reader. `maxFrameBytes` limits how much memory a peer can make this node allocate. The limit is raised
   * after the handshake.
   */
  constructor(public maxFrameBytes: number) {}

  /** Adds received bytes. They are queued after any bytes that `next` has not consumed yet. */
  feed(chunk: Buffer): void {
    const rest = this.chunk.length - this.at;
    this.chunk = rest === 0 ? chunk : Buffer.concat([this.chunk.subarray(this.at), chunk]);
    this.at = 0;
  }

  /**
   * Returns the next complete frame, if there is one. Throws WireFormatError if the bytes are invalid. After that
   * error, the stream cannot be used any more.
   */
  next(): Frame | undefined {
    this.header ??= this.readHeader();
    const header = this.header;
    if (header === undefined) return undefined;
    if (this.bodyBytesFilled < header.bodyBytes) this.fillBody(header.bodyBytes);
    if (this.bodyBytesFilled < header.bodyBytes) return undefined;
    const body = this.body;
    this.header = undefined;
    this.body = EMPTY_BUFFER;
    this.bodyBytesFilled = 0;
    verifyFrame(header, body);
    return { type: header.type, group: header.group, body };
  }

  private readHeader(): FrameHeader | undefined {
    const availableBytes = this.chunk.length - this.at;
    if (this.headerBytesFilled === 0 && availableBytes >= FRAME_HEADER_BYTES) {
      const header = decodeFrameHeader(this.chunk, this.at, this.maxFrameBytes);
      this.at += FRAME_HEADER_BYTES;
      return header;
    }
    const count = Math.min(availableBytes, FRAME_HEADER_BYTES - this.headerBytesFilled);
    this.chunk.copy(this.headerBytes, this.headerBytesFilled, this.at, this.at + count);
    this.at += count;
    this.headerBytesFilled += count;
    if (this.headerBytesFilled < FRAME_HEADER_BYTES) return undefined;
    this.headerBytesFilled = 0;
    return decodeFrameHeader(this.headerBytes, 0, this.maxFrameBytes);
  }

  private fillBody(bodyBytes: number): void {
    // Node.js aligns such buffers to 8 bytes, so that packed rows can be read in place.
    if (this.body.length !== bodyBytes) this.body = rarelyCountedBuffer(bodyBytes);
    const count = Math.min(this.chunk.length - this.at, bodyBytes - this.bodyBytesFilled);
    copyInto(this.body, this.bodyBytesFilled, this.chunk.subarray(this.at, this.at + count));
    this.at += count;
    this.bodyBytesFilled += count;
  }
}
