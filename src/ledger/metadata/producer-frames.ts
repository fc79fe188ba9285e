/**
 * Snapshot format of the producers, little-endian and ordered by each producer's last record:
 * ```
 * u64 id, u32 epoch, u32 number of runs, u64 next sequence, u64 time
 * each run: u64 sequence, u64 offset, u64 count
 * ```
 * Idempotency keys are stored in separate frames, which are the pages of IdempotencyKeyTable.
 */
import { FixedLayout, u32 } from '../../platform/fixed-layout';
import { i64 } from '../codecs/int64';
import { type ProducerState, type ProducerTable } from './producer-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

/** The id at the start of the header is a bigint, and is read and written separately. */
const HEADER = new FixedLayout(32, { epoch: u32(8), runs: u32(12), next: i64(16), time: i64(24) });
const RUN = new FixedLayout(24, { sequence: i64(0), offset: i64(8), count: i64(16) });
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
  const bytes = Buffer.allocUnsafe(HEADER.size + runs.length * RUN.size);
  bytes.writeBigUInt64LE(id, 0);
  HEADER.write(bytes, { epoch, runs: runs.length, next, time }, 0);
  runs.forEach((run, i) => RUN.write(bytes, run, HEADER.size + i * RUN.size));
  return bytes;
}

/** Adds the producers in one frame to the table. */
export function decodeProducers(frame: Buffer, producers: ProducerTable): void {
  for (let at = 0; at < frame.length;) {
    const runsAt = at + HEADER.size;
    const header = runsAt > frame.length ? undefined : HEADER.decode(frame, at);
    const end = runsAt + (header?.runs ?? 0) * RUN.size;
    if (!header || end > frame.length) throw new SnapshotFormatError('A producer in the snapshot is truncated.');
    const runs = Array.from({ length: header.runs }, (_, i) => RUN.decode(frame, runsAt + i * RUN.size));
    producers.restore(frame.readBigUInt64LE(at), { ...header, runs });
    at = end;
  }
}
