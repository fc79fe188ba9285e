/**
 * Snapshot frame with a consumer's positions in one stream, little-endian:
 * ```
 * u8 length of the consumer name, u8 length of the stream name, u16 0, u32 number of partitions,
 * u32 epoch per partition, f64 offset per partition, consumer name, stream name
 * ```
 */
import { bufferOf } from '../../platform/values';
import { type ConsumerPositions } from './position-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

const HEADER_BYTES = 8;

export function encodeConsumer({ consumer, stream, epochs, offsets }: ConsumerPositions): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt8(consumer.length, 0);
  header.writeUInt8(stream.length, 1);
  header.writeUInt32LE(epochs.length, 4);
  const names = Buffer.from(consumer + stream, 'latin1');
  return Buffer.concat([header, bufferOf(epochs), bufferOf(offsets), names]);
}

export function decodeConsumer(frame: Buffer): ConsumerPositions {
  const partitions = frame.length < HEADER_BYTES ? Infinity : frame.readUInt32LE(4);
  const offsetsAt = HEADER_BYTES + 4 * partitions;
  const namesAt = offsetsAt + 8 * partitions;
  if (frame.length < namesAt || frame.length !== namesAt + frame.readUInt8(0) + frame.readUInt8(1)) {
    throw new SnapshotFormatError('A consumer in the snapshot is truncated.');
  }
  const streamAt = namesAt + frame.readUInt8(0);
  return {
    consumer: frame.toString('latin1', namesAt, streamAt),
    stream: frame.toString('latin1', streamAt),
    epochs: Uint32Array.from({ length: partitions }, (_, i) => frame.readUInt32LE(HEADER_BYTES + 4 * i)),
    offsets: Float64Array.from({ length: partitions }, (_, i) => frame.readDoubleLE(offsetsAt + 8 * i)),
  };
}
