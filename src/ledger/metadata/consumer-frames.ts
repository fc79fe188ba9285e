/**
 * Snapshot frame with a consumer's positions in one stream, little-endian:
 * ```
 * u8 length of the consumer name, u8 length of the stream name, u16 1 if it has settings, u32 number of partitions,
 * u32 epoch per partition, f64 offset per partition, consumer name, stream name, settings as a protobuf message
 * ```
 */
import { bufferOf } from '../../platform/values';
import { messageCodec, plusOne, safeUint } from '../codecs/message-codec';
import { consumerFilter } from './metadata-codecs';
import { type ConsumerPositions, type ConsumerSettings } from './position-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

const HEADER_BYTES = 8;
const SETTINGS_CODEC = messageCodec<ConsumerSettings>({ filter: consumerFilter(1), maxAgeMs: plusOne(safeUint)(2) });

/** Without settings, the frame has the bytes that it had before rules version 10, which the state hash relies on. */
export function encodeConsumer(positions: ConsumerPositions): Buffer {
  const { consumer, stream, epochs, offsets } = positions;
  const settings = (positions.filter ?? positions.maxAgeMs) === undefined ? [] : [SETTINGS_CODEC.encode(positions)];
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt8(consumer.length, 0);
  header.writeUInt8(stream.length, 1);
  header.writeUInt16LE(settings.length, 2);
  header.writeUInt32LE(epochs.length, 4);
  const names = Buffer.from(consumer + stream, 'latin1');
  return Buffer.concat([header, bufferOf(epochs), bufferOf(offsets), names, ...settings]);
}

export function decodeConsumer(frame: Buffer): ConsumerPositions {
  const partitions = frame.length < HEADER_BYTES ? Infinity : frame.readUInt32LE(4);
  const offsetsAt = HEADER_BYTES + 4 * partitions;
  const namesAt = offsetsAt + 8 * partitions;
  const settingsAt = frame.length < namesAt ? Infinity : namesAt + frame.readUInt8(0) + frame.readUInt8(1);
  const hasSettings = frame.length > settingsAt;
  const settings = hasSettings ? SETTINGS_CODEC.decode(frame.subarray(settingsAt)) : {};
  if (frame.length < settingsAt || frame.readUInt16LE(2) !== Number(hasSettings) || !settings) {
    throw new SnapshotFormatError('A consumer in the snapshot is truncated.');
  }
  const streamAt = namesAt + frame.readUInt8(0);
  return {
    ...settings,
    consumer: frame.toString('latin1', namesAt, streamAt),
    stream: frame.toString('latin1', streamAt, settingsAt),
    epochs: Uint32Array.from({ length: partitions }, (_, i) => frame.readUInt32LE(HEADER_BYTES + 4 * i)),
    offsets: Float64Array.from({ length: partitions }, (_, i) => frame.readDoubleLE(offsetsAt + 8 * i)),
  };
}
