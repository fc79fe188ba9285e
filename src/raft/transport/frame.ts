import { crc32 } from 'node:zlib';
import { WireFormatError } from './wire-format-error';

/**
 * Frames between peers; docs/internals/peer-protocol.md is the specification.
 *
 *  0 u32 length: header and body      4 u8 type      5 u8 flags = 0      6 u16 reserved = 0
 *  8 u32 group                       12 u32 checked: how many bytes of the body the checksum covers
 * 16 u32 crc32 over bytes [0, 16) and the first `checked` bytes of the body
 * 20 body
 */
export const FRAME_HEADER_BYTES = 20;

/**
 * The first byte that a dialing peer sends, before TLS. This byte distinguishes peers from gRPC clients on the shared
 * port.
 */
export const PEER_PREFACE = 0x01;

export const FrameType = {
  hello: 1,
  helloOk: 2,
  refused: 3,
  ping: 4,
  pong: 5,
  message: 16,
  request: 17,
  response: 18,
  failure: 19,
} as const;
export type FrameType = (typeof FrameType)[keyof typeof FrameType];

const KNOWN_TYPES: ReadonlySet<number> = new Set(Object.values(FrameType));

export interface Frame {
  readonly type: FrameType;
  readonly group: number;
  /**
   * The frame's body. The receiver of the frame owns this buffer. The buffer is 8-byte aligned and is never reused, so
   * slices of it stay valid.
   */
  readonly body: Buffer;
}

export interface FrameHeader {
  readonly type: FrameType;
  readonly group: number;
  readonly bodyBytes: number;
  readonly checkedBytes: number;
  /** CRC of the first 16 bytes of the header. */
  readonly headerCrc: number;
  readonly crc: number;
}

export const MAX_U32 = 0xffff_ffff;

/** Leading parts up to this size are copied into the header's buffer, since one small write is cheaper than two. */
const MAX_COPIED_PART_BYTES = 1024;

/**
 * Returns the buffers to write for a frame whose body consists of `parts`. The checksum covers only the first
 * `checkedParts` parts. The remaining parts are sealed batches, which have their own checksum and hash.
 */
export function encodeFrame(type: FrameType, group: number, parts: readonly Buffer[], checkedParts: number): Buffer[] {
  if (!Number.isInteger(group) || group < 0 || group > MAX_U32) {
    throw new RangeError(`A group must be an integer of 32 bits, but it is ${group}.`);
  }
  let bytes = FRAME_HEADER_BYTES;
  let checksummedBytes = 0;
  let headBytes = FRAME_HEADER_BYTES;
  let copiedParts = 0;
  parts.forEach((part, ordinal) => {
    bytes += part.length;
    if (ordinal < checkedParts) checksummedBytes += part.length;
    if (copiedParts === ordinal && part.length <= MAX_COPIED_PART_BYTES) {
      copiedParts += 1;
      headBytes += part.length;
    }
  });
  const head = Buffer.allocUnsafe(headBytes);
  head.writeUInt32LE(bytes, 0);
  head.writeUInt32LE(type, 4);
  head.writeUInt32LE(group, 8);
  head.writeUInt32LE(checksummedBytes, 12);
  let at = FRAME_HEADER_BYTES;
  for (let i = 0; i < copiedParts; i++) at += parts[i]?.copy(head, at) ?? 0;
  const uncopiedParts = parts.slice(copiedParts);
  head.writeUInt32LE(frameChecksum(head, checksummedBytes, uncopiedParts), 16);
  uncopiedParts.unshift(head);
  return uncopiedParts;
}

/**
 * Computes the CRC over the first 16 bytes of the header and `checksummedBytes` bytes of the body. The body begins in
 * `head` and continues in `rest`.
 */
function frameChecksum(head: Buffer, checksummedBytes: number, uncopiedParts: readonly Buffer[]): number {
  let crc = crc32(head.subarray(0, 16));
  const checksummedHeadBytes = Math.min(checksummedBytes, head.length - FRAME_HEADER_BYTES);
  if (checksummedHeadBytes > 0)
    crc = crc32(head.subarray(FRAME_HEADER_BYTES, FRAME_HEADER_BYTES + checksummedHeadBytes), crc);
  let remainingBytes = checksummedBytes - checksummedHeadBytes;
  for (const part of uncopiedParts) {
    if (remainingBytes <= 0) break;
    crc = crc32(part, crc);
    remainingBytes -= part.length;
  }
  return crc;
}

/** Parses a frame header. Throws WireFormatError if it is invalid. The checksum is checked later by `verifyFrame`. */
export function decodeFrameHeader(bytes: Buffer, at: number, maxFrameBytes: number): FrameHeader {
  const length = bytes.readUInt32LE(at);
  const type = bytes.readUInt8(at + 4);
  const checkedBytes = bytes.readUInt32LE(at + 12);
  if (length < FRAME_HEADER_BYTES) {
    throw new WireFormatError('malformed', `a frame of ${length} bytes is shorter than its header`);
  }
  if (length > maxFrameBytes) {
    throw new WireFormatError('too_long', `a frame of ${length} bytes is longer than the limit of ${maxFrameBytes}`);
  }
  if (!KNOWN_TYPES.has(type)) throw new WireFormatError('malformed', `frame type ${type} is unknown`);
  if (bytes.readUInt8(at + 5) !== 0 || bytes.readUInt16LE(at + 6) !== 0) {
    throw new WireFormatError('malformed', 'flags or reserved bytes of a frame are set');
  }
  const bodyBytes = length - FRAME_HEADER_BYTES;
  if (checkedBytes > bodyBytes) {
    throw new WireFormatError('malformed', `${checkedBytes} checked bytes in a body of ${bodyBytes}`);
  }
  return {
    type: type as FrameType,
    group: bytes.readUInt32LE(at + 8),
    bodyBytes,
    checkedBytes,
    headerCrc: crc32(bytes.subarray(at, at + 16)),
    crc: bytes.readUInt32LE(at + 16),
  };
}

/** Throws WireFormatError if the checksum does not match. */
export function verifyFrame(header: FrameHeader, body: Buffer): void {
  const actualCrc =
    header.checkedBytes === 0 ? header.headerCrc : crc32(body.subarray(0, header.checkedBytes), header.headerCrc);
  if (actualCrc !== header.crc) {
    throw new WireFormatError(
      'checksum',
      `a frame of type ${header.type} has checksum ${actualCrc}, expected ${header.crc}`,
    );
  }
}
