/** Encodes and decodes the catalog commands, such as `ledger.v1.CreateStream` (proto/ledger/v1/record.proto). */
import { type CatalogCommand, type PartitionPosition } from '../commands/commands';
import { MessageFields } from '../commands/message-fields';
import { WireWriter } from '../commands/wire';

/** Field numbers of these commands in LogRecord. */
export const CatalogField = {
  CREATE_STREAM: 20,
  DELETE_STREAM: 21,
  PLACE_GROUP: 22,
  COMMIT_POSITIONS: 23,
  DELETE_CONSUMER: 28,
  SET_REPLICATION: 110,
} as const;

export function isCatalogField(field: number): boolean {
  if (field === CatalogField.DELETE_CONSUMER || field === CatalogField.SET_REPLICATION) return true;
  return field >= CatalogField.CREATE_STREAM && field <= CatalogField.COMMIT_POSITIONS;
}

/** Adds the command to a LogRecord. */
export function writeCatalogCommand(record: WireWriter, command: CatalogCommand): void {
  const out = new WireWriter();
  switch (command.kind) {
    case 'create_stream':
      out.string(1, command.name);
      out.uint(2, command.partitions);
      return record.message(CatalogField.CREATE_STREAM, out.finish());
    case 'delete_stream':
      out.string(1, command.name);
      return record.message(CatalogField.DELETE_STREAM, out.finish());
    case 'place_group':
      out.uint(1, command.group);
      for (const member of command.members) out.message(2, Buffer.from(member, 'utf8'));
      return record.message(CatalogField.PLACE_GROUP, out.finish());
    case 'set_replication':
      out.uint(1, command.replicas);
      return record.message(CatalogField.SET_REPLICATION, out.finish());
    case 'commit_positions':
      out.string(1, command.consumer);
      out.string(2, command.stream);
      for (const position of command.positions) out.message(3, encodePosition(position));
      return record.message(CatalogField.COMMIT_POSITIONS, out.finish());
    case 'delete_consumer':
      out.string(1, command.consumer);
      out.string(2, command.stream);
      return record.message(CatalogField.DELETE_CONSUMER, out.finish());
  }
}

/** Decodes the catalog command in the LogRecord field `field`. Returns undefined if the command is malformed. */
export function readCatalogCommand(
  field: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): CatalogCommand | undefined {
  const message = new MessageFields();
  switch (field) {
    case CatalogField.CREATE_STREAM:
      return message.read(bytes, start, end, 'bn') && message.isText(1)
        ? { kind: 'create_stream', name: message.text(1), partitions: message.number(2) }
        : undefined;
    case CatalogField.DELETE_STREAM:
      return message.read(bytes, start, end, 'b') && message.isText(1)
        ? { kind: 'delete_stream', name: message.text(1) }
        : undefined;
    case CatalogField.PLACE_GROUP: {
      const members = message.read(bytes, start, end, 'nb') ? message.allTexts(2) : undefined;
      return members && { kind: 'place_group', group: message.number(1), members };
    }
    case CatalogField.SET_REPLICATION:
      return message.read(bytes, start, end, 'n')
        ? { kind: 'set_replication', replicas: message.number(1) }
        : undefined;
    case CatalogField.DELETE_CONSUMER:
      return message.read(bytes, start, end, 'bb') && message.isText(1, 2)
        ? { kind: 'delete_consumer', consumer: message.text(1), stream: message.text(2) }
        : undefined;
    default: {
      const positions = message.read(bytes, start, end, 'bbb') ? message.all(3).map(readPosition) : [undefined];
      if (!message.isText(1, 2) || !positions.every((position) => position !== undefined)) return undefined;
      return { kind: 'commit_positions', consumer: message.text(1), stream: message.text(2), positions };
    }
  }
}

function encodePosition({ partition, epoch, nextOffset }: PartitionPosition): Buffer {
  const out = new WireWriter();
  out.uint(1, partition);
  out.uint(2, epoch);
  out.uint(3, nextOffset);
  return out.finish();
}

function readPosition(bytes: Buffer): PartitionPosition | undefined {
  const message = new MessageFields();
  return message.read(bytes, 0, bytes.length, 'nnn')
    ? { partition: message.number(1), epoch: message.number(2), nextOffset: message.number(3) }
    : undefined;
}
