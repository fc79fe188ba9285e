/** Derives the timing and the limits of a group's replica from the node's configuration and the kind of group. */
import { FIRST_STREAM_GROUP } from '../ledger/metadata/catalog-table';
import {
  DEFAULT_REPLICA_LIMITS,
  type ReplicaOptions,
  type ReplicaTiming,
  type SharedQueue,
} from '../raft/replica/replica-options';

/** The part of GroupOptions that the settings depend on. */
interface GroupDescription {
  readonly group: number;
  readonly data: { readonly partitions: number };
  readonly config: {
    readonly catchUpBytes: number;
    readonly heartbeatInterval: number;
    readonly electionTimeout: readonly [number, number];
  };
  readonly sharedQueue?: SharedQueue | undefined;
  readonly minBulkEntryBytes?: number;
}

const HEARTBEAT_TICKS = 5;
/**
 * Idle time after which a group becomes quiescent. Waking up has a cost, so a short gap between calls should not make
 * the group quiescent.
 */
const QUIESCE_AFTER_MS = 3_000;
/**
 * The other partitions send a partition many small chunks of cross-partition steps. A batch for each of those chunks
 * would take more processor time than the steps themselves.
 */
const PARTITION_LIMITS = { smallBatchBytes: 32 << 10 };
/**
 * Partitions divide a heavy load into entries of these sizes. Smaller entries indicate a light load, and the fixed cost
 * of an append is a small part of the cost of a larger entry.
 */
const MIN_BULK_ENTRY_BYTES = 8 << 10;
const MAX_BULK_ENTRY_BYTES = 256 << 10;
const MAX_BULK_DELAY_MS = 400;

export function replicaSettingsOf(description: GroupDescription): Pick<ReplicaOptions, 'timing' | 'limits' | 'bulk'> {
  const { group, data, config, sharedQueue, minBulkEntryBytes = MIN_BULK_ENTRY_BYTES } = description;
  const isOneOfSeveralPartitions = data.partitions > 1 && group < FIRST_STREAM_GROUP;
  const timing = timingOf(config);
  return {
    timing,
    limits: {
      ...DEFAULT_REPLICA_LIMITS,
      ...(isOneOfSeveralPartitions && PARTITION_LIMITS),
      catchUpBytes: config.catchUpBytes,
      sharedQueue,
    },
    // Partition 0 is never delayed, because it has the policy and the access keys.
    bulk: isOneOfSeveralPartitions && group !== 0 ? bulkOptionsOf(timing, minBulkEntryBytes) : undefined,
  };
}

/** Converts the configured intervals to ticks. A heartbeat interval is HEARTBEAT_TICKS ticks. */
function timingOf({ heartbeatInterval, electionTimeout }: GroupDescription['config']): ReplicaTiming {
  const tickMs = heartbeatInterval / HEARTBEAT_TICKS;
  const [low, high] = electionTimeout;
  const minTicks = Math.max(HEARTBEAT_TICKS + 1, Math.round(low / tickMs));
  return {
    tickMs,
    heartbeatTicks: HEARTBEAT_TICKS,
    quiesceTicks: Math.ceil(QUIESCE_AFTER_MS / tickMs),
    electionTicks: [minTicks, Math.max(minTicks + 1, Math.round(high / tickMs))],
  };
}

function bulkOptionsOf({ tickMs }: ReplicaTiming, minEntryBytes: number): ReplicaOptions['bulk'] {
  const delayTicks = Math.min(HEARTBEAT_TICKS - 1, Math.floor(MAX_BULK_DELAY_MS / tickMs));
  return { minEntryBytes, maxEntryBytes: MAX_BULK_ENTRY_BYTES, delayTicks };
}
