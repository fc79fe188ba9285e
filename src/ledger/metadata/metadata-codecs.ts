/** The log format of the commands for access control, streams and webhooks (proto/ledger/v1/record.proto). */
import type { PartitionPosition } from '../commands/commands';
import {
  blob,
  bool,
  commandCodec,
  convertedField,
  decodeOffsets,
  encodeOffsets,
  messageCodec,
  type MessageField,
  messageListField,
  safeUint,
  text,
  texts,
  uint,
} from '../commands/message-codec';

const POSITION_CODEC = messageCodec<PartitionPosition>({ partition: uint(1), epoch: uint(2), nextOffset: uint(3) });

/** A retention limit, which is stored as 0 if there is none. */
export function retentionLimit(number: number): MessageField<number | undefined> {
  return convertedField(
    safeUint(number),
    (limit) => limit ?? 0,
    (stored) => stored || undefined,
  );
}

const STREAM_FIELDS = {
  name: text(1),
  partitions: uint(2),
  retentionBytes: retentionLimit(3),
  retentionMs: retentionLimit(4),
  isUpdate: convertedField<boolean, boolean | undefined>(bool(5), Boolean, (stored) => stored || undefined),
};

export const METADATA_CODECS = [
  commandCodec('create_access_key', 8, { name: text(1), hash: blob(2), createdBy: text(3) }),
  commandCodec('revoke_access_key', 9, { name: text(1) }),
  commandCodec('set_access_policy', 10, { policy: text(1) }),
  commandCodec('create_stream', 20, STREAM_FIELDS),
  commandCodec('delete_stream', 21, { name: text(1) }),
  commandCodec('place_group', 22, { group: uint(1), members: texts(2) }),
  commandCodec('commit_positions', 23, {
    consumer: text(1),
    stream: text(2),
    positions: messageListField(3, POSITION_CODEC),
  }),
  commandCodec('create_webhook', 24, {
    name: text(1),
    url: text(2),
    secret: blob(3),
    filter: blob(4),
    // The offset is stored plus 1, so that offset 0 can be distinguished from an absent value.
    from: convertedField(
      safeUint(5),
      (from) => (from ?? -1) + 1,
      (stored) => (stored === 0 ? undefined : stored - 1),
    ),
    createdBy: text(6),
    others: convertedField(blob(7), encodeOffsets, decodeOffsets),
  }),
  commandCodec('delete_webhook', 25, { name: text(1) }),
  commandCodec('report_webhook', 26, { name: text(1), state: uint(2), reason: text(3) }),
  commandCodec('rotate_webhook_secret', 27, { name: text(1), secret: blob(2), overlapMs: safeUint(3) }),
  commandCodec('delete_consumer', 28, { consumer: text(1), stream: text(2) }),
  commandCodec('set_replication', 110, {
    replicas: uint(1),
    clusterId: convertedField(
      text(2),
      (id) => id ?? '',
      (stored) => stored || undefined,
    ),
  }),
];
