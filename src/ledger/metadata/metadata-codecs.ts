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

export const METADATA_CODECS = {
  create_access_key: commandCodec('create_access_key', 8, { name: text(1), hash: blob(2), createdBy: text(3) }),
  revoke_access_key: commandCodec('revoke_access_key', 9, { name: text(1) }),
  set_access_policy: commandCodec('set_access_policy', 10, { policy: text(1) }),
  create_stream: commandCodec('create_stream', 20, STREAM_FIELDS),
  delete_stream: commandCodec('delete_stream', 21, { name: text(1) }),
  place_group: commandCodec('place_group', 22, { group: uint(1), members: texts(2) }),
  commit_positions: commandCodec('commit_positions', 23, {
    consumer: text(1),
    stream: text(2),
    positions: messageListField(3, POSITION_CODEC),
  }),
  create_webhook: commandCodec('create_webhook', 24, {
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
  delete_webhook: commandCodec('delete_webhook', 25, { name: text(1) }),
  report_webhook: commandCodec('report_webhook', 26, { name: text(1), state: uint(2), reason: text(3) }),
  rotate_webhook_secret: commandCodec('rotate_webhook_secret', 27, {
    name: text(1),
    secret: blob(2),
    overlapMs: safeUint(3),
  }),
  delete_consumer: commandCodec('delete_consumer', 28, { consumer: text(1), stream: text(2) }),
  set_replication: commandCodec('set_replication', 110, {
    replicas: uint(1),
    clusterId: convertedField(
      text(2),
      (id) => id ?? '',
      (stored) => stored || undefined,
    ),
  }),
};
