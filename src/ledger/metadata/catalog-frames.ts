/**
 * In a snapshot, the catalog is one protobuf message that is split into frames at field boundaries:
 * ```
 * 1 number of the next group
 * 2 stream  { 1 name, 2 created at, 3 first group, 4 number of partitions, 5 retention bytes, 6 retention ms }
 * 3 group   { 1 number, 2 stream, 3 partition, 4 a member (repeated), 5 whether these are the bootstrap members }
 * ```
 */
import { bool, messageCodec, text, texts, uint } from '../codecs/message-codec';
import { WireReader, WireWriter } from '../codecs/wire';
import { type CatalogPartition, type CatalogTable, type StreamEntry } from './catalog-table';
import { retentionLimit } from './metadata-codecs';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

const FRAME_BYTES = 64 << 10;

const Field = { NEXT_GROUP: 1, STREAM: 2, GROUP: 3 } as const;

const STREAM_CODEC = messageCodec<StreamEntry>({
  name: text(1),
  createdAt: uint(2),
  firstGroup: uint(3),
  partitions: uint(4),
  retentionBytes: retentionLimit(5),
  retentionMs: retentionLimit(6),
});

const GROUP_CODEC = messageCodec<CatalogPartition>({
  group: uint(1),
  stream: text(2),
  partition: uint(3),
  members: texts(4),
  isBootstrap: bool(5),
});

/**
 * Encodes the catalog as snapshot frames. An empty catalog has no frames, so that the state and its hash are the same
 * as under earlier rules versions.
 */
export function encodeCatalog(catalog: CatalogTable): readonly Buffer[] {
  if (catalog.isEmpty) return [];
  const frames: Buffer[] = [];
  let out = new WireWriter();
  out.uint(Field.NEXT_GROUP, catalog.nextGroup);
  const add = (field: number, message: Buffer): void => {
    out.message(field, message);
    if (out.length < FRAME_BYTES) return;
    frames.push(out.finish());
    out = new WireWriter();
  };
  for (const stream of catalog.entries()) add(Field.STREAM, STREAM_CODEC.encode(stream));
  for (const group of catalog.groups()) add(Field.GROUP, GROUP_CODEC.encode(group));
  return out.length > 0 ? [...frames, out.finish()] : frames;
}

/** Adds the content of one frame to the catalog. */
export function decodeCatalog(frame: Buffer, catalog: CatalogTable): void {
  const reader = new WireReader();
  reader.reset(frame, 0, frame.length);
  while (reader.next()) {
    const message = frame.subarray(reader.start, reader.start + reader.length);
    const stream = reader.field === Field.STREAM && STREAM_CODEC.decode(message);
    const group = reader.field === Field.GROUP && GROUP_CODEC.decode(message);
    if (reader.field === Field.NEXT_GROUP) catalog.nextGroup = reader.value;
    else if (stream) catalog.restoreStream(stream);
    else if (group) catalog.setGroup(group);
    else throw new SnapshotFormatError('The catalog in the snapshot has a field that this version does not know.');
  }
  if (reader.malformed) throw new SnapshotFormatError('The catalog in the snapshot is corrupt.');
}
