import {
  type CommitPositionsCommand,
  type ConsumerFilter,
  type DeleteConsumerCommand,
  type PartitionPosition,
  type UpdateConsumerCommand,
} from '../commands/commands';
import { isStreamName } from '../commands/identifiers';
import { type ResultCode } from '../commands/result-codes';
import { CONSUMER_SETTINGS_VERSION } from '../commands/versions';
import { type Tables } from '../tables/tables';
import { type MetadataDecision, MetadataResult } from './metadata-result';
import { sizeOfFilter } from './position-table';
import { webhookOfConsumer } from './webhook-table';

/** Maximum number of stored positions (one per consumer and partition), across all streams. */
export const MAX_POSITIONS = 100_000;
/**
 * Maximum number of ledger partitions. The default stream has the same maximum. The state does not store the actual
 * number of partitions.
 */
export const MAX_LEDGER_PARTITIONS = 64;
/** Maximum size of the filters of all consumers together, as `sizeOfFilter` counts it. */
export const MAX_FILTER_SIZE = 32 << 20;
export const CONSUMER_LISTS = ['eventTypes', 'accounts', 'ledgers'] as const;
const MAX_EPOCH = 0xffff_ffff;

/**
 * Stores positions of a consumer. STALE_EPOCH means that another member has taken over one of the partitions: that
 * position is unchanged, but the command's other positions are stored.
 */
export function commitPositions(
  { consumer, stream, positions }: CommitPositionsCommand,
  { catalog, positions: table, rulesVersion, webhooks }: Tables,
): MetadataDecision {
  const partitions = stream === '' ? ledgerPartitionCount(positions) : catalog.partitionsOf(stream);
  if (!isStreamName(consumer)) return MetadataResult.MALFORMED;
  if (partitions === undefined) return MetadataResult.UNKNOWN_NAME;
  // A delivery can outlast its webhook for a moment, and must not bring back the consumer.
  const webhook = stream === '' && rulesVersion >= CONSUMER_SETTINGS_VERSION ? webhookOfConsumer(consumer) : undefined;
  if (webhook !== undefined && !webhooks.find(webhook)) return MetadataResult.UNKNOWN_NAME;
  const isValid = ({ partition, epoch, nextOffset }: PartitionPosition): boolean =>
    partition < partitions && epoch <= MAX_EPOCH && Number.isSafeInteger(nextOffset);
  if (!positions.every(isValid)) return MetadataResult.MALFORMED;
  const addedPartitions = partitions - (table.find(consumer, stream)?.epochs.length ?? 0);
  if (addedPartitions > 0 && table.partitions + addedPartitions > MAX_POSITIONS) return MetadataResult.TOO_MANY;
  const { epochs, offsets } = table.extend(consumer, stream, partitions);
  let result: ResultCode = MetadataResult.OK;
  for (const { partition, epoch, nextOffset } of positions) {
    const current = epochs[partition] as number;
    if (epoch < current) result = MetadataResult.STALE_EPOCH;
    else if (epoch > current) epochs[partition] = epoch;
    else offsets[partition] = nextOffset;
  }
  return result;
}

/** Of several adoptions, the first in the log wins. The others succeed without an effect, and their members are refused. */
export function updateConsumer(command: UpdateConsumerCommand, tables: Tables): MetadataDecision {
  const { consumer, stream, isAdoption } = command;
  const { positions: table } = tables;
  const existing = table.find(consumer, stream);
  if (!existing && !isAdoption) return MetadataResult.UNKNOWN_NAME;
  const filter = isAdoption ? (existing?.filter ?? command.filter) : updatedFilter(existing?.filter, command);
  if (table.filterSize + sizeOfFilter(filter) - sizeOfFilter(existing?.filter) > MAX_FILTER_SIZE)
    return MetadataResult.TOO_MANY;
  if (!existing) {
    const result = commitPositions({ kind: 'commit_positions', consumer, stream, positions: [] }, tables);
    if (result !== MetadataResult.OK) return result;
  }
  const maxAgeMs = command.replacesMaxAge ? command.maxAgeMs : existing?.maxAgeMs;
  table.restore({ ...table.find(consumer, stream)!, filter, maxAgeMs });
  return MetadataResult.OK;
}

/** The rules merge the lists, so that concurrent updates of different ones do not undo each other. */
export function updatedFilter(
  stored: ConsumerFilter | undefined,
  { filter, keptLists = 0 }: Pick<UpdateConsumerCommand, 'filter' | 'keptLists'>,
): ConsumerFilter | undefined {
  if (!filter?.events || !stored) return filter ?? stored;
  const kept = CONSUMER_LISTS.filter((_, bit) => (keptLists >>> bit) & 1);
  return { ...filter, ...Object.fromEntries(kept.map((list) => [list, stored[list]])) };
}

export function deleteConsumer({ consumer, stream }: DeleteConsumerCommand, { positions }: Tables): MetadataDecision {
  if (!positions.find(consumer, stream)) return MetadataResult.UNKNOWN_NAME;
  positions.delete(consumer, stream);
  return MetadataResult.OK;
}

/** Returns the smallest partition count that includes every partition in the command, capped at the maximum. */
function ledgerPartitionCount(positions: readonly PartitionPosition[]): number {
  const requiredPartitions = Math.max(0, ...positions.map(({ partition }) => partition)) + 1;
  return Math.min(requiredPartitions, MAX_LEDGER_PARTITIONS);
}
