/** The log format of the commands for access control, streams and webhooks (proto/ledger/v1/record.proto). */
import { ConsumerFilterField, ConsumerPositionField } from '../../proto/generated/fields-v1';
import type { ConsumerFilter, PartitionPosition } from '../commands/commands';
import {
  blob,
  bool,
  commandCodec,
  convertedField,
  decodeOffsets,
  encodeOffsets,
  recordCodec,
  messageListField,
  optional,
  optionalMessage,
  plusOne,
  safeUint,
  text,
  texts,
  uint,
} from '../codecs/message-codec';

const POSITION_CODEC = recordCodec<PartitionPosition>(ConsumerPositionField, {
  partition: uint,
  epoch: uint,
  nextOffset: uint,
});

export const consumerFilter = optionalMessage(
  recordCodec<ConsumerFilter>(ConsumerFilterField, {
    events: bool,
    eventTypes: texts,
    accounts: texts,
    ledgers: texts,
  }),
);

/** A retention limit, which is stored as 0 if there is none. */
export const retentionLimit = optional(safeUint, 0);

const STREAM_FIELDS = {
  name: text,
  partitions: uint,
  retentionBytes: retentionLimit,
  retentionMs: retentionLimit,
  isUpdate: optional(bool, false),
};

export const METADATA_CODECS = {
  create_access_key: commandCodec('create_access_key', { name: text, hash: blob, createdBy: text }),
  revoke_access_key: commandCodec('revoke_access_key', { name: text }),
  set_access_policy: commandCodec('set_access_policy', { policy: text }),
  create_stream: commandCodec('create_stream', STREAM_FIELDS),
  delete_stream: commandCodec('delete_stream', { name: text }),
  place_group: commandCodec('place_group', { group: uint, members: texts }),
  commit_positions: commandCodec('commit_positions', {
    consumer: text,
    stream: text,
    positions: messageListField(POSITION_CODEC),
  }),
  create_webhook: commandCodec('create_webhook', {
    name: text,
    url: text,
    secret: blob,
    filter: blob,
    from: plusOne(safeUint),
    createdBy: text,
    others: convertedField(blob, encodeOffsets, decodeOffsets),
  }),
  update_webhook: commandCodec('update_webhook', {
    name: text,
    url: optional(text, ''),
    replacesFilter: bool,
    filter: blob,
    batchSize: optional(uint, 0),
    concurrency: optional(uint, 0),
    keptLists: optional(uint, 0),
  }),
  delete_webhook: commandCodec('delete_webhook', { name: text }),
  report_webhook: commandCodec('report_webhook', { name: text, state: uint, reason: text }),
  rotate_webhook_secret: commandCodec('rotate_webhook_secret', {
    name: text,
    secret: blob,
    overlapMs: safeUint,
  }),
  update_consumer: commandCodec('update_consumer', {
    consumer: text,
    stream: text,
    filter: consumerFilter,
    isAdoption: bool,
    replacesMaxAge: bool,
    maxAgeMs: plusOne(safeUint),
    keptLists: optional(uint, 0),
  }),
  delete_consumer: commandCodec('delete_consumer', { consumer: text, stream: text }),
  set_replication: commandCodec('set_replication', { replicas: uint, clusterId: optional(text, '') }),
};
