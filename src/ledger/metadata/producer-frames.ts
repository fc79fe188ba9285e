/**
 * Snapshot format of the producers, little-endian and ordered by each producer's last record:
 * ```
 * u64 id, u32 epoch, u32 number of runs, u64 next sequence, u64 time
 * each run: u64 sequence, u64 offset, u64 count
 * ```
 * Idempotency keys are stored in separate frames, which are the pages of IdempotencyKeyTable.
 */
import { type ProducerState, type ProducerTable } from './producer-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

const HEADER_BYTES = 32;
const RUN_BYTES = 24;
const FRAME_BYTES = 64 << 10;

export function encodeProducers(producers: ProducerTable): readonly Buffer[] {
  const frames: Buffer[] = [];
  let pieces: Buffer[] = [];
  let bytes = 0;
  for (const [id, state] of producers.all()) {
    const piece = encodeProducer(id, state);
    pieces.push(piece);
    bytes += piece.length;
    if (bytes < FRAME_BYTES) continue;
    frames.push(Buffer.concat(pieces, bytes));
    pieces = [];
    bytes = 0;
  }
  return bytes > 0 ? [...frames, Buffer.concat(pieces, bytes)] : frames;
}

function encodeProducer(id: bigint, { epoch, next, time, runs }: ProducerState): Buffer {
  const bytes = Buffer.allocUnsafe(HEADER_BYTES + runs.length * RUN_BYTES);
  bytes.writeBigUInt64LE(id, 0);
  bytes.writeUInt32LE(epoch, 8);
  bytes.writeUInt32LE(runs.length, 12);
  bytes.writeBigUInt64LE(BigInt(next), 16);
  bytes.writeBigUInt64LE(BigInt(time), 24);
  for (const [i, { sequence, offset, count }] of runs.entries()) {
    const at = HEADER_BYTES + i * RUN_BYTES;
    bytes.writeBigUInt64LE(BigInt(sequence), at);
    bytes.writeBigUInt64LE(BigInt(offset), at + 8);
    bytes.writeBigUInt64LE(BigInt(count), at + 16);
  }
  return bytes;
}

/** Adds the producers in one frame to the table. */
export function decodeProducers(frame: Buffer, producers: ProducerTable): void {
  const readInteger = (at: number): number => Number(frame.readBigUInt64LE(at));
  for (let at = 0; at < frame.length;) {
    const runsAt = at + HEADER_BYTES;
    const end = runsAt > frame.length ? Infinity : runsAt + frame.readUInt32LE(at + 12) * RUN_BYTES;
    if (end > frame.length) throw new SnapshotFormatError('A producer in the snapshot is truncated.');
    const runs = Array.from({ length: (end - runsAt) / RUN_BYTES }, (_, i) => {
      const runStart = runsAt + i * RUN_BYTES;
      return { sequence: readInteger(runStart), offset: readInteger(runStart + 8), count: readInteger(runStart + 16) };
    });
    const [epoch, next, time] = [frame.readUInt32LE(at + 8), readInteger(at + 16), readInteger(at + 24)];
    producers.restore(frame.readBigUInt64LE(at), { epoch, next, time, runs });
    at = end;
  }
}
