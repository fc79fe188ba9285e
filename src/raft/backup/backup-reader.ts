import { createHash } from 'node:crypto';
import { BATCH_HEADER_BYTES, BatchFormatError, type BatchHeader, readHeader, verifyBatch } from '../../log/batch';
import { continuityViolation, boundaryAfter } from '../../log/continuity';
import type { LogBoundary } from '../../log/log-store';
import {
  BACKUP_PREFACE_BYTES,
  BackupError,
  type BackupHeader,
  checkPreface,
  decodeBackupHeader,
  decodeOutcomes,
  encodeEnd,
  FRAME_HEADER_BYTES,
  HISTORY_PREFACE,
  isPreface,
  matchesFrameHeader,
  FrameType,
  MAX_FRAME_BYTES,
  snapshotBytes,
} from './backup-format';
import type { BackedUpEntries, BackupSource } from './backup-source';
import { OUTCOME_ROW_BYTES } from '../../log/outcome-size';

interface Frame {
  readonly type: number;
  readonly data: Buffer;
  /** Byte position of the start of the frame. */
  readonly position: number;
}

/**
 * Reads a backup and verifies every frame, every batch, the hash chain of the batches, and the END frame. After an
 * error, the caller must discard everything read so far. All errors are BackupErrors.
 */
export class BackupReader implements BackupSource {
  private readonly hash = createHash('sha256');
  private frameCount = 0;
  private end: LogBoundary;

  private constructor(
    /** The rest of the stream. After the last group, it may have a section for `readHistory`. */
    readonly bytes: ByteQueue,
    /** Byte position at which this group's backup starts. */
    private readonly start: number,
    readonly header: BackupHeader,
    initialParts: readonly Buffer[],
  ) {
    for (const part of initialParts) this.hash.update(part);
    this.frameCount = 1;
    this.end = header.before;
  }

  static open(bytes: AsyncIterable<Buffer>): Promise<BackupReader> {
    return BackupReader.begin(new ByteQueue(bytes));
  }

  private static async begin(queue: ByteQueue): Promise<BackupReader> {
    const start = queue.position;
    const preface = await queue.take(BACKUP_PREFACE_BYTES);
    checkPreface(preface);
    const { head, data, position } = await nextFrame(queue);
    if (head.readUInt32LE(0) !== FrameType.HEADER) throw new BackupError(position, 'its header is missing');
    return new BackupReader(queue, start, decodeBackupHeader(data, position), [preface, head, data]);
  }

  /** Bytes read so far. */
  get position(): number {
    return this.bytes.position;
  }

  async *snapshot(): AsyncGenerator<Buffer, void, undefined> {
    let remainingBytes = snapshotBytes(this.header);
    while (remainingBytes > 0) {
      const { type, data, position } = await this.readFrame();
      if (type !== FrameType.SNAPSHOT || data.length > remainingBytes)
        throw new BackupError(position, 'expected a part of the snapshot');
      remainingBytes -= data.length;
      yield data;
    }
  }

  async *entries(): AsyncGenerator<BackedUpEntries, void, undefined> {
    for (;;) {
      const { type, data, position } = await this.readFrame();
      if (type === FrameType.END) return this.finish(data, position);
      if (type !== FrameType.LOG) throw new BackupError(position, 'expected log entries');
      const firstOffset = this.end.nextOffset;
      const batches = this.batchesIn(data, position);
      yield { batches, outcomes: await this.readOutcomes(firstOffset) };
    }
  }

  async next(): Promise<BackupReader | undefined> {
    const preface = await this.bytes.peek(BACKUP_PREFACE_BYTES);
    return preface.length === 0 || preface.equals(HISTORY_PREFACE) ? undefined : BackupReader.begin(this.bytes);
  }

  private batchesIn(data: Buffer, framePosition: number): Buffer[] {
    const batches: Buffer[] = [];
    for (let at = 0; at < data.length;) {
      const position = framePosition + FRAME_HEADER_BYTES + at;
      const { header, bytes } = this.batchAt(data, at, position);
      const problem = continuityViolation(this.end, header, this.header.group);
      if (problem) throw new BackupError(position, `entry ${header.index} does not continue the log: ${problem}`);
      this.end = boundaryAfter(header);
      batches.push(bytes);
      at += bytes.length;
    }
    if (batches.length === 0) throw new BackupError(framePosition, 'a part for log entries is empty');
    return batches;
  }

  private batchAt(data: Buffer, at: number, position: number): { header: BatchHeader; bytes: Buffer } {
    try {
      const remainingBytes = data.length - at;
      const length = remainingBytes < BATCH_HEADER_BYTES ? 0 : readHeader(data, at).length;
      const bytes = data.subarray(at, at + length);
      return { header: verifyBatch(bytes), bytes };
    } catch (cause) {
      if (!(cause instanceof BatchFormatError)) throw cause;
      throw new BackupError(position, `a log entry is damaged: ${cause.message}`, { cause });
    }
  }

  /** Reads the outcome rows of the records from `firstOffset` up to `this.end`. */
  private async readOutcomes(firstOffset: number): Promise<Buffer> {
    const expectedBytes = (this.end.nextOffset - firstOffset) * OUTCOME_ROW_BYTES;
    if (expectedBytes === 0) return Buffer.alloc(0);
    const { type, data, position } = await this.readFrame();
    const { firstOffset: stated, rows } = decodeOutcomes(data);
    if (type !== FrameType.OUTCOMES || stated !== firstOffset || rows.length !== expectedBytes) {
      throw new BackupError(position, `expected the outcomes of the records from offset ${firstOffset} on`);
    }
    return rows;
  }

  private async readFrame(): Promise<Frame> {
    const { head, data, position } = await nextFrame(this.bytes);
    const type = head.readUInt32LE(0);
    if (type === FrameType.END) return { type, data, position };
    this.hash.update(head).update(data);
    this.frameCount += 1;
    return { type, data, position };
  }

  private async finish(stated: Buffer, position: number): Promise<void> {
    const { lastIndex, nextOffset } = this.header;
    if (this.end.index !== lastIndex || this.end.nextOffset !== nextOffset) {
      throw new BackupError(position, `the log ends with entry ${this.end.index}, not with ${lastIndex}`);
    }
    const end = encodeEnd({ frames: this.frameCount, bytes: position - this.start, hash: this.hash.digest() });
    if (!stated.equals(end)) throw new BackupError(position, 'the totals or the checksum at its end do not match');
    const nextBytes = await this.bytes.peek(BACKUP_PREFACE_BYTES);
    if (nextBytes.length === 0 || isPreface(nextBytes)) return;
    throw new BackupError(this.bytes.position, 'there are bytes after its end');
  }
}

/** Reads the next frame and verifies its checksum. */
export async function nextFrame(bytes: ByteQueue): Promise<{ head: Buffer; data: Buffer; position: number }> {
  const { position } = bytes;
  const head = await bytes.take(FRAME_HEADER_BYTES);
  const length = head.length < FRAME_HEADER_BYTES ? 0 : head.readUInt32LE(4);
  if (head.length < FRAME_HEADER_BYTES) throw new BackupError(position, 'it is cut off');
  if (length > MAX_FRAME_BYTES) throw new BackupError(position, `a part of ${length} bytes is too long`);
  const data = await bytes.take(length);
  if (data.length < length) throw new BackupError(position, 'it is cut off');
  if (!matchesFrameHeader(head, data)) throw new BackupError(position, 'the checksum of a part does not match');
  return { head, data, position };
}

/** Reads exact byte counts from a stream that delivers chunks of arbitrary size. */
export class ByteQueue {
  private readonly pieces: AsyncIterator<Buffer>;
  private buffered: Buffer = Buffer.alloc(0);
  /** Bytes taken so far. */
  position = 0;

  constructor(pieces: AsyncIterable<Buffer>) {
    this.pieces = pieces[Symbol.asyncIterator]();
  }

  /** Consumes the next bytes and returns a copy. The result is shorter than `length` only at the end of the stream. */
  async take(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    let filledBytes = 0;
    while (filledBytes < length && (await this.fill())) {
      const part = this.buffered.subarray(0, length - filledBytes);
      filledBytes += part.copy(bytes, filledBytes);
      this.buffered = this.buffered.subarray(part.length);
    }
    this.position += filledBytes;
    return bytes.subarray(0, filledBytes);
  }

  /**
   * Returns the next bytes without consuming them. The result is shorter than `length` only at the end of the stream.
   */
  async peek(length: number): Promise<Buffer> {
    while (this.buffered.length < length) {
      const next = await this.pieces.next();
      if (next.done === true) break;
      this.buffered = Buffer.concat([this.buffered, next.value]);
    }
    return this.buffered.subarray(0, length);
  }

  async isEmpty(): Promise<boolean> {
    return !(await this.fill());
  }

  /** Reads from the stream until at least one byte is buffered. Returns false at the end of the stream. */
  private async fill(): Promise<boolean> {
    while (this.buffered.length === 0) {
      const next = await this.pieces.next();
      if (next.done === true) return false;
      this.buffered = next.value;
    }
    return true;
  }
}
