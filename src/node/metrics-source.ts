import { ResultCode, resultName } from '../ledger/commands/result-codes';
import type { CatalogPartition } from '../ledger/metadata/catalog-table';
import type { Gossip } from '../discovery/gossip';
import type { GroupRuntime } from '../group/group-runtime';
import { consumerLags, partitionOf } from './consumer-lag';
import type { NodeGroups } from './groups/node-groups';
import type { GroupMetrics, MetricsSource } from './metrics';
import type { NodeProjection } from './projection';

/** The metrics that the node provides directly, without any computation here. */
type PassThroughMetric =
  | 'archive'
  | 'cluster'
  | 'certificateExpiries'
  | 'droppedLogLines'
  | 'callsRefused'
  | 'writeTimes'
  | 'requestPaths'
  | 'calls'
  | 'webhookPosts'
  | 'problems'
  | 'auditPassedAt'
  | 'forecasts'
  | 'idMemory'
  | 'memory';

interface MetricsInputs extends Pick<MetricsSource, PassThroughMetric> {
  readonly group: () => GroupRuntime | undefined;
  /** The groups other than group 0. */
  readonly others: () => Pick<NodeGroups, 'all' | 'get'> | undefined;
  readonly nameOf: (id: string) => string;
  readonly ledgerPartitions: () => number;
  readonly projection: () => NodeProjection | undefined;
  readonly gossip: () => Pick<Gossip, 'dropped'> | undefined;
}

/** Creates the MetricsSource, which reads each value from the component that maintains it. */
export function metricsSource(parts: MetricsInputs): MetricsSource {
  const { group, others, ledgerPartitions, projection, gossip, nameOf, ...directValues } = parts;
  return {
    ...directValues,
    gossipDropped: () => gossip()?.dropped() ?? new Map(),
    groups: () => {
      const first = group();
      if (!first) return [];
      const { catalog } = first.machine.reader;
      return [first, ...(others()?.all() ?? [])].map((runtime) => groupMetricsOf(runtime, catalog.group(runtime.id)));
    },
    transferResults: () =>
      transferResultsOf([group(), ...(others()?.all() ?? [])].filter((group) => group !== undefined)),
    consumerLags: () => {
      const first = group();
      if (!first) return [];
      return consumerLags(first.machine.reader, ledgerPartitions(), (number) => {
        const runtime = number === first.id ? first : others()?.get(number);
        return runtime && partitionOf(runtime);
      });
    },
    accounts: () => group()?.machine.reader.counts().accounts ?? 0,
    voters: () => group()?.replica.status().configuration.voters.length,
    roundTrips: () =>
      new Map(
        group()
          ?.peerMonitor.roundTrips()
          .map(({ id, usual }) => [nameOf(id), usual / 1_000]),
      ),
    syncs: () => group()?.syncs,
    disk: () => {
      const runtime = group();
      return runtime && { full: runtime.space.full, freeBytes: runtime.space.freeBytes };
    },
    projectionLagRecords: () => projection()?.view().lagRecords ?? 0,
  };
}

function groupMetricsOf(runtime: GroupRuntime, listed: CatalogPartition | undefined): GroupMetrics {
  const { id, replica, log, machine } = runtime;
  const raftStatus = replica.status();
  return {
    group: id,
    of: listed?.stream ? listed : undefined,
    ...log.stats(),
    term: raftStatus.term,
    isLeader: replica.isLeader,
    commitIndex: raftStatus.commit,
    appliedIndex: replica.appliedIndex,
    lastIndex: raftStatus.lastIndex,
    nextOffset: machine.nextOffset,
    snapshotIndex: runtime.snapshotIndex,
    queuedBytes: replica.queuedBytes,
    diverged: runtime.quarantine.reason === undefined ? 0 : 1,
    comparedIndex: runtime.stateMonitor.comparison.comparedIndex,
    damage: log.damage.count,
    damagedFiles: runtime.repairs.found,
    scrubAgeSeconds: runtime.scrubAgeMs / 1_000,
    prefetchMisses: machine.prefetchMisses,
    rows: machine.sizes.rows,
    idsInMemory: machine.rowsInMemory,
    extrasInMemory: machine.extrasInMemory,
  };
}

/** Sums the counts of the partitions that this node holds. */
function transferResultsOf(groups: readonly GroupRuntime[]): Map<string, number> {
  const byName = new Map<string, number>();
  for (const code of Object.values(ResultCode)) {
    if (typeof code === 'string') continue;
    const count = groups.reduce((sum, { machine }) => sum + (machine.transfersByResult[code] ?? 0), 0);
    // `ok` is always included, so that its rate is defined from the first scrape on.
    if (count > 0 || code === ResultCode.OK) byName.set(resultName(code), count);
  }
  return byName;
}
