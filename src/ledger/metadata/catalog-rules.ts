import { isDeepStrictEqual } from 'node:util';
import { type DeleteStreamCommand, type PlaceGroupCommand } from '../commands/commands';
import { isStreamName } from '../commands/identifiers';
import { FIRST_STREAM_GROUP } from './catalog-table';
import { type Tables } from '../tables/tables';
import { type MetadataDecision, MetadataResult } from './metadata-result';
import { hasOwnRetention, type StreamCommand } from './stream-retention';
import { STREAM_RETENTION_VERSION } from '../commands/versions';

export const MAX_STREAMS = 10_000;
export const MAX_STREAM_PARTITIONS = 1_024;
/** Maximum number of Raft groups in the catalog, counting the partitions of all streams and of the ledger. */
export const MAX_GROUPS = 16_384;
export const MAX_GROUP_MEMBERS = 16;
const NODE_ID_MAX_BYTES = 128;

/** Creates a stream. The command is idempotent, so it can be retried if its outcome is unknown. */
export function createStream(
  command: StreamCommand,
  { catalog, rulesVersion }: Tables,
  time: number,
): MetadataDecision {
  const { name, partitions, retentionBytes, retentionMs, isUpdate } = command;
  if ((isUpdate || hasOwnRetention(command)) && rulesVersion < STREAM_RETENTION_VERSION)
    return MetadataResult.MALFORMED;
  if (isUpdate) return catalog.setRetention(name, command) ? MetadataResult.OK : MetadataResult.UNKNOWN_NAME;
  if (!isStreamName(name) || !(partitions >= 1 && partitions <= MAX_STREAM_PARTITIONS)) return MetadataResult.MALFORMED;
  const existing = catalog.stream(name);
  // A program that creates its stream at every start keeps working after an operator has given the stream limits.
  const isSameRetention =
    !hasOwnRetention(command) || (existing?.retentionBytes === retentionBytes && existing?.retentionMs === retentionMs);
  if (existing?.partitions.length === partitions && isSameRetention) return 'replayed';
  if (existing) return MetadataResult.NAME_TAKEN;
  if (catalog.streamCount >= MAX_STREAMS || catalog.groupCount + partitions > MAX_GROUPS)
    return MetadataResult.TOO_MANY;
  catalog.create(name, partitions, time);
  catalog.setRetention(name, command);
  return MetadataResult.OK;
}

export function deleteStream({ name }: DeleteStreamCommand, { catalog, positions }: Tables): MetadataDecision {
  if (!catalog.stream(name)) return MetadataResult.UNKNOWN_NAME;
  catalog.delete(name);
  positions.deleteStream(name);
  return MetadataResult.OK;
}

/**
 * Assigns a Raft group to nodes. A ledger partition is added to the catalog by its first placement, whereas a
 * stream's partition must already be in the catalog.
 */
export function placeGroup({ group, members }: PlaceGroupCommand, { catalog }: Tables): MetadataDecision {
  const sortedMembers = [...new Set(members)].sort();
  const areValid = sortedMembers.every((id) => id !== '' && Buffer.byteLength(id) <= NODE_ID_MAX_BYTES);
  if (group < 1 || sortedMembers.length === 0 || sortedMembers.length > MAX_GROUP_MEMBERS || !areValid)
    return MetadataResult.MALFORMED;
  const existing = catalog.group(group);
  if (!existing && group >= FIRST_STREAM_GROUP) return MetadataResult.UNKNOWN_NAME;
  if (!existing && catalog.groupCount >= MAX_GROUPS) return MetadataResult.TOO_MANY;
  const placement = existing ?? { group, stream: '', partition: group, members: [] };
  if (isDeepStrictEqual(placement.members, sortedMembers)) return 'replayed';
  catalog.setGroup({ ...placement, members: sortedMembers, isBootstrap: placement.members.length === 0 });
  return MetadataResult.OK;
}
