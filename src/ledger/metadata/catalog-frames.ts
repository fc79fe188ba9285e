/**
 * In a snapshot, the catalog is one protobuf message that is split into frames at field boundaries:
 * ```
 * 1 number of the next group
 * 2 stream  { 1 name, 2 created at, 3 first group, 4 number of partitions }
 * 3 group   { 1 number, 2 stream, 3 partition, 4 a member (repeated), 5 whether these are the bootstrap members }
 * ```
 */
import { MessageFields } from '../commands/message-fields';
import { WireReader, WireWriter } from '../commands/wire';
import { type CatalogPartition, type CatalogTable } from './catalog-table';
import { SnapshotFormatError } from '../snapshot/snapshot-format';

const FRAME_BYTES = 64 << 10;

const Field = { NEXT_GROUP: 1, STREAM: 2, GROUP: 3 } as const;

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
  for (const { name, createdAt, firstGroup, partitions } of catalog.entries()) {
    const stream = new WireWriter();
    stream.string(1, name);
    stream.uint(2, createdAt);
    stream.uint(3, firstGroup);
    stream.uint(4, partitions);
    add(Field.STREAM, stream.finish());
  }
  for (const group of catalog.groups()) add(Field.GROUP, encodeGroup(group));
  return out.length > 0 ? [...frames, out.finish()] : frames;
}

function encodeGroup({ group, stream, partition, members, isBootstrap }: CatalogPartition): Buffer {
  const out = new WireWriter();
  out.uint(1, group);
  out.string(2, stream);
  out.uint(3, partition);
  for (const member of members) out.string(4, member);
  out.bool(5, isBootstrap);
  return out.finish();
}

/** Adds the content of one frame to the catalog. */
export function decodeCatalog(frame: Buffer, catalog: CatalogTable): void {
  const reader = new WireReader();
  const message = new MessageFields();
  reader.reset(frame, 0, frame.length);
  while (reader.next()) {
    const end = reader.start + reader.length;
    if (reader.field === Field.NEXT_GROUP) catalog.nextGroup = reader.value;
    else if (reader.field === Field.STREAM && message.read(frame, reader.start, end, 'bnnn')) {
      const [createdAt, firstGroup, partitions] = [message.number(2), message.number(3), message.number(4)];
      catalog.restoreStream({ name: message.text(1), createdAt, firstGroup, partitions });
    } else if (reader.field === Field.GROUP && message.read(frame, reader.start, end, 'nbnbn')) {
      catalog.setGroup({
        group: message.number(1),
        stream: message.text(2),
        partition: message.number(3),
        members: message.allTexts(4) ?? [],
        isBootstrap: message.number(5) !== 0,
      });
    } else throw new SnapshotFormatError('The catalog in the snapshot has a field that this version does not know.');
  }
  if (reader.malformed) throw new SnapshotFormatError('The catalog in the snapshot is corrupt.');
}
