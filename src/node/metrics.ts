import { Counter, Gauge, Registry, collectDefaultMetrics } from '@prometheus-io/client';
import { addEventLoopLag, NEVER_MS } from './event-loop-lag';
import type { ArchiveStatus } from '../archive/node-archiver';
import type { ConsumerLag } from './consumer-lag';
import type { SyncMonitor } from '../group/storage/sync-monitor';
import type { WriteTimes } from '../group/write-times';
import type { AttemptCounts } from '../webhooks/webhook-dispatcher';
import type { CertificateExpiry } from '../security/live-certificates';
import type { HealthProblem } from '../service/backend';
import type { Forecast } from './health/time-left';
import type { IdMemory } from '../row-store/levels/id-memory';
import { isFull, type RatedUse } from './memory/memory-monitor';
import type { CallMonitor } from './tracing/call-monitor';

/** The source of the metrics. The values are read only during a scrape, so that counting stays cheap. */
export interface MetricsSource {
  groups(): readonly GroupMetrics[];
  transferResults(): ReadonlyMap<string, number>;
  /** The number of requests that this node has routed, by path. */
  requestPaths?(): Readonly<Record<string, number>>;
  accounts(): number;
  /** Undefined until the node has opened group 0. */
  voters?(): number | undefined;
  projectionLagRecords(): number;
  writeTimes(): Pick<WriteTimes, 'bounds' | 'counts' | 'sum'>;
  /** Returns the disk's status, or undefined until the node has opened its storage. */
  disk(): { readonly full: boolean; readonly freeBytes: number } | undefined;
  syncs?(): Pick<SyncMonitor, 'stalled' | 'times'> | undefined;
  /** Returns the archive's status, or undefined if there is no archive. */
  archive?(): ArchiveStatus | undefined;
  /** Returns the cluster's id and name, or undefined until the node belongs to a cluster. */
  cluster(): { readonly id: string; readonly name: string } | undefined;
  /** Consumer lag in the partitions that this node leads. */
  consumerLags(): readonly ConsumerLag[];
  /** Number of webhook requests since the node started, by webhook name. */
  webhookPosts(): ReadonlyMap<string, AttemptCounts>;
  /** The expiry time of the certificates in each file. */
  certificateExpiries(): readonly CertificateExpiry[];
  /** Number of calls refused because of the caller's identity, permissions or quotas, keyed by reason. */
  callsRefused(): ReadonlyMap<string, number>;
  calls?(): Pick<CallMonitor, 'readTimes' | 'roundTimes' | 'slowCalls'>;
  /** The round trip to each connected member in seconds, by name. */
  roundTrips?(): ReadonlyMap<string, number>;
  droppedLogLines?(): number;
  memory?(): readonly RatedUse[];
  idMemory?(): IdFigures;
  forecasts?(): readonly Pick<Forecast, 'resource' | 'seconds'>[];
  /** When the last audit that passed began, in microseconds since the Unix epoch. */
  auditPassedAt?(): number | undefined;
  /** The problems of this node, and those of the cluster as a whole. */
  problems?(): readonly HealthProblem[];
  /** Number of dropped datagrams and messages, keyed by reason. */
  gossipDropped(): ReadonlyMap<string, number>;
}

interface ConsumerName {
  readonly stream: string;
  readonly consumer: string;
}

/** What differs from scrape to scrape, or has to be awaited before one. */
export interface Scrape {
  /** Whether to name streams, consumers and webhooks. */
  readonly showsNames?: boolean;
  /** The age of each consumer's oldest unprocessed record, in the partitions that this node leads. */
  readonly waiting?: readonly (ConsumerName & { readonly ageMs: number })[];
  /** The members of named consumers that are connected to this node. */
  readonly members?: readonly ConsumerName[];
}

const MEMORY_METRICS: readonly (readonly [name: string, help: string, read: (use: RatedUse) => number])[] = [
  ['ledger_memory_used_bytes', 'Memory in use by the heap, the process or its container.', ({ used }) => used],
  ['ledger_memory_limit_bytes', 'The memory limit of the heap, the process or its container.', ({ limit }) => limit],
  ['ledger_memory_full', '1 while requests that add to memory are refused.', (use) => Number(isFull(use))],
];

type IdFigures = Pick<IdMemory, 'usedBytes' | 'budgetBytes' | 'levelCount' | 'counts'>;

const ID_METRICS: readonly (readonly [name: string, help: string, read: (ids: IdFigures) => number])[] = [
  ['ledger_id_memory_bytes', 'Memory that the filters of old ids use.', ({ usedBytes }) => usedBytes],
  ['ledger_id_memory_limit_bytes', 'The value of --id-memory.', ({ budgetBytes }) => budgetBytes],
  ['ledger_id_levels', 'Levels in the indexes of ids, including unfinished merges.', ({ levelCount }) => levelCount],
  ['ledger_id_lookups_total', 'Keys that were looked up in the rows on the disk.', ({ counts }) => counts.lookups],
  [
    'ledger_id_needless_reads_total',
    'Reads of an index that found no row, because no filter had rejected the key.',
    ({ counts }) => counts.needlessReads,
  ],
];

export interface GroupMetrics {
  readonly group: number;
  /** Undefined for a partition of the ledger, whose number is that of its group. */
  readonly of?: { readonly stream: string; readonly partition: number } | undefined;
  readonly fsyncs: number;
  readonly batches: number;
  readonly bytes: number;
  readonly segments: number;
  readonly term: number;
  readonly isLeader: boolean;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  readonly nextOffset: number;
  readonly snapshotIndex: number;
  readonly queuedBytes: number;
  readonly damage: number;
  readonly diverged: number;
  readonly comparedIndex: number;
  readonly damagedFiles: number;
  readonly scrubAgeSeconds: number;
  readonly prefetchMisses: number;
  readonly rows: number;
  readonly idsInMemory: number;
  readonly extrasInMemory: number;
}

type GroupMetricName = Exclude<keyof GroupMetrics, 'group' | 'of'>;

const ARCHIVE_METRICS: readonly [name: string, help: string, read: (status: ArchiveStatus) => number][] = [
  [
    'ledger_archive_lag_seconds',
    'Upper bound for the age of the oldest write that is not archived, in the groups that this node leads.',
    ({ lagMs }) => lagMs / 1_000,
  ],
  ['ledger_archive_bytes_total', 'Bytes that this node has stored in the archive.', ({ storedBytes }) => storedBytes],
  [
    'ledger_archive_failing',
    '1 while the archive status of this node shows a failure.',
    ({ state }) => Number(state.startsWith('failing')),
  ],
  ['ledger_archive_failures_total', 'Failed attempts to archive.', ({ failures }) => failures],
];

const GROUP_METRICS: readonly [field: GroupMetricName, name: string, help: string][] = [
  ['fsyncs', 'ledger_log_fsyncs_total', 'Times the log made appended batches durable (fdatasync).'],
  ['batches', 'ledger_log_batches_total', 'Batches appended to the log.'],
  ['bytes', 'ledger_log_bytes_total', 'Bytes of batches appended to the log.'],
  ['damage', 'ledger_log_damage_total', 'Corrupt ranges found in the log since the node started.'],
  [
    'prefetchMisses',
    'ledger_prefetch_misses_total',
    'Reads of old rows that blocked a batch, because they were not prefetched.',
  ],
  [
    'damagedFiles',
    'ledger_damaged_files_total',
    'Damaged or missing files found since the node started, including repaired ones.',
  ],
  [
    'scrubAgeSeconds',
    'ledger_scrub_age_seconds',
    'Time since the last full pass of the scrub, or since it first began.',
  ],
  ['segments', 'ledger_log_segments', 'Segment files of the log.'],
  ['term', 'ledger_raft_term', 'Current Raft term.'],
  ['isLeader', 'ledger_raft_is_leader', '1 on the leader.'],
  ['commitIndex', 'ledger_raft_commit_index', 'Highest Raft index known to be committed.'],
  ['appliedIndex', 'ledger_raft_applied_index', 'Highest Raft index applied to the ledger.'],
  ['lastIndex', 'ledger_raft_last_index', 'Last Raft index in the log.'],
  ['nextOffset', 'ledger_log_next_offset', 'Offset that the next record will take.'],
  ['snapshotIndex', 'ledger_raft_snapshot_index', 'Raft index of the newest snapshot.'],
  [
    'diverged',
    'ledger_state_diverged',
    '1 if the state has diverged from the majority, in which case this node serves nothing.',
  ],
  [
    'comparedIndex',
    'ledger_state_compared_index',
    'Highest Raft index at which the state was compared with the peers.',
  ],
  ['rows', 'ledger_rows', 'Rows of transfers and notes, in memory or on the disk.'],
  ['idsInMemory', 'ledger_ids_in_memory', 'Ids whose rows are in memory; the others are in runs on the disk.'],
  ['extrasInMemory', 'ledger_id_extras_bytes', 'Bytes of text ids, metadata and references in memory.'],
  ['queuedBytes', 'ledger_proposals_queued_bytes', 'Bytes of writes that wait to be proposed.'],
];

type Labels = Readonly<Record<string, string>>;
type Sample = readonly [labels: Labels, value: number];

/** The metrics of a node in Prometheus format. */
export class NodeMetrics {
  readonly close: () => void;
  private readonly registry = new Registry();
  /** The metrics of the groups. They are read once per scrape, because there may be thousands of groups. */
  private groups: readonly GroupMetrics[] = [];
  private scrape: Scrape = {};
  /** Scrapes take turns, because they share the fields above, and one of them may not see the names. */
  private lastScrape: Promise<unknown> = Promise.resolve();

  constructor(private readonly source: MetricsSource) {
    const intervals = { eventLoopMonitoringPrecision: NEVER_MS, eventLoopUtilizationTimeout: NEVER_MS };
    collectDefaultMetrics({ register: this.registry, ...intervals });
    for (const kind of ['summary', 'histogram'])
      this.registry.removeSingleMetric(`nodejs_eventloop_utilization_${kind}`);
    // Prometheus reserves the suffix for counters. Each of these gauges is the sum of the one without it.
    for (const kind of ['handles', 'requests', 'resources'])
      this.registry.removeSingleMetric(`nodejs_active_${kind}_total`);
    this.close = addEventLoopLag(this.registry);
    this.addStorageMetrics(source);
    this.addClusterMetrics(source);
    this.addTenantMetrics(source);
    for (const [field, name, help] of GROUP_METRICS) {
      this.add(name, help, ['group', 'stream', 'partition'], () =>
        this.groups.map((group) => [this.labelsOf(group), Number(group[field])]),
      );
    }
    this.addCounts(
      'ledger_transfers_total',
      'Transfers applied by this node since it started, by result.',
      'result',
      () => source.transferResults(),
    );
    this.addCounts(
      'ledger_routed_requests_total',
      'Requests that this node has routed among several partitions, by path.',
      'path',
      () => new Map(Object.entries(source.requestPaths?.() ?? {})),
    );
    this.add(
      'ledger_health_problems',
      'Problems that "ledger health" reports for this node or the whole cluster.',
      ['check', 'cause'],
      () => (source.problems?.() ?? []).map(({ check, cause }) => [{ check, cause }, 1]),
    );
    this.addValue(
      'ledger_audit_passed_timestamp_seconds',
      'When the last audit that passed on this node began.',
      () => {
        const passedAt = source.auditPassedAt?.();
        return passedAt && passedAt / 1_000_000;
      },
    );
    this.addValue('ledger_accounts', 'Accounts in the ledger.', () => source.accounts());
    this.addValue('ledger_projection_lag_records', 'Records applied by this node and not yet in its database.', () =>
      source.projectionLagRecords(),
    );
  }

  text(scrape: Scrape = {}): Promise<string> {
    const text = this.lastScrape.then(() => this.format(scrape));
    this.lastScrape = Promise.allSettled([text]);
    return text;
  }

  private async format(scrape: Scrape): Promise<string> {
    this.scrape = scrape;
    this.groups = this.source.groups();
    const syncTimes = this.source.syncs?.()?.times;
    const calls = this.source.calls?.();
    return (
      (await this.registry.metrics()) +
      histogramText(WRITE_DURATION, this.source.writeTimes()) +
      (calls ? histogramText(READ_DURATION, calls.readTimes) + histogramText(ROUND_DURATION, calls.roundTimes) : '') +
      (syncTimes ? histogramText(SYNC_DURATION, syncTimes) : '')
    );
  }

  private addStorageMetrics(source: MetricsSource): void {
    this.addValue(
      'ledger_disk_stalled',
      '1 while a sync has been pending for more than 3 seconds.',
      () => source.syncs?.()?.stalled,
    );
    for (const [name, help, read] of ID_METRICS)
      this.add(name, help, [], () => (source.idMemory ? [[{}, read(source.idMemory())]] : []));
    for (const [name, help, read] of MEMORY_METRICS)
      this.add(name, help, ['kind'], () => (source.memory?.() ?? []).map((use) => [{ kind: use.kind }, read(use)]));
    this.addCounts(
      'ledger_time_left_seconds',
      'Time until the rows, the memory or the disk run out at the recent rate; absent while it is unknown or endless.',
      'resource',
      () => {
        const finite = (source.forecasts?.() ?? []).filter(({ seconds }) => seconds !== Infinity);
        return new Map(finite.map(({ resource, seconds }) => [resource, Math.round(seconds)]));
      },
    );
    this.addValue('ledger_stderr_dropped_lines_total', 'Log lines that could not be written to stderr.', () =>
      source.droppedLogLines?.(),
    );
    this.addValue('ledger_disk_full', '1 while the disk is full and writes are rejected.', () => source.disk()?.full);
    this.addValue(
      'ledger_disk_free_bytes',
      'Bytes that are free on the disk of the data directory.',
      () => source.disk()?.freeBytes,
    );
    for (const [name, help, read] of ARCHIVE_METRICS) {
      this.addValue(name, help, () => {
        const status = source.archive?.();
        return status && read(status);
      });
    }
  }

  private addClusterMetrics(source: MetricsSource): void {
    this.add(
      'ledger_cluster_info',
      'The cluster that this node belongs to, by id and name.',
      ['cluster', 'name'],
      () => {
        const cluster = source.cluster();
        return cluster ? [[{ cluster: cluster.id, name: cluster.name }, 1]] : [];
      },
    );
    this.addValue('ledger_voters', 'Voters of the cluster. It takes three to survive a failure.', () =>
      source.voters?.(),
    );
    this.add(
      'ledger_certificate_expiry_timestamp_seconds',
      'When the first certificate in a file expires, in seconds since the Unix epoch.',
      ['file'],
      () => source.certificateExpiries().map(({ file, expiresAt }) => [{ file }, expiresAt / 1_000]),
    );
    this.addCounts(
      'ledger_calls_refused_total',
      'Calls refused because of credentials, permissions or quotas, by reason.',
      'reason',
      () => source.callsRefused(),
    );
    this.addCounts(
      'ledger_peer_round_trip_seconds',
      'Median of the last five round trips to each connected member.',
      'peer',
      () => source.roundTrips?.() ?? new Map(),
    );
    this.addValue(
      'ledger_slow_requests_total',
      'Requests that took at least --slow-request.',
      () => source.calls?.().slowCalls,
    );
    this.addCounts('ledger_gossip_dropped_total', 'Gossip that was dropped, by reason.', 'reason', () =>
      source.gossipDropped(),
    );
  }

  private labelsOf({ group, of }: GroupMetrics): Labels {
    return {
      group: `${group}`,
      ...(of && this.scrape.showsNames && { stream: of.stream, partition: `${of.partition}` }),
    };
  }

  /** Without names, only the largest value and the total of the requests remain, so that alerts on them still fire. */
  private addTenantMetrics(source: MetricsSource): void {
    const addOfConsumers = (
      name: string,
      help: string,
      read: () => readonly (readonly [ConsumerName, number])[],
    ): void =>
      this.add(name, help, ['stream', 'consumer'], () => {
        const samples = read().map(([{ stream, consumer }, value]): Sample => [{ stream, consumer }, value]);
        if (this.scrape.showsNames || samples.length === 0) return samples;
        return [[{ stream: '', consumer: '' }, samples.reduce((largest, [, value]) => Math.max(largest, value), 0)]];
      });
    addOfConsumers(
      'ledger_consumer_lag_records',
      'Records that a named consumer has not processed, in the partitions that this node leads.',
      () => source.consumerLags().map((lag) => [lag, lag.records]),
    );
    addOfConsumers(
      'ledger_consumer_lag_seconds',
      'Age of the oldest record that a named consumer has not processed, in the partitions that this node leads.',
      () => {
        const ages = new Map(this.scrape.waiting?.map((one) => [keyOf(one), Math.round(one.ageMs) / 1_000]));
        return source.consumerLags().map((lag) => [lag, ages.get(keyOf(lag)) ?? 0]);
      },
    );
    addOfConsumers('ledger_consumer_members', 'Members of a named consumer that are connected to this node.', () => {
      const members = Map.groupBy(this.scrape.members ?? [], keyOf);
      // The leaders of its partitions list a consumer in any case, so that the sum is 0 if it has no members.
      const names = new Map(
        [...source.consumerLags(), ...(this.scrape.members ?? [])].map((name) => [keyOf(name), name]),
      );
      return Array.from(names, ([key, name]) => [name, members.get(key)?.length ?? 0]);
    });
    this.add(
      'ledger_webhook_posts_total',
      'Requests that this node has sent for a webhook.',
      ['webhook', 'result'],
      () =>
        // Samples with the same labels are added up.
        [...source.webhookPosts()].flatMap(([name, { done, failed }]): Sample[] => {
          const webhook = this.scrape.showsNames ? name : '';
          return [
            [{ webhook, result: 'ok' }, done],
            [{ webhook, result: 'failed' }, failed],
          ];
        }),
    );
  }

  /**
   * Adds a metric without labels. The metric is omitted while `read` returns undefined, because a zero would be
   * misleading.
   */
  private addValue(name: string, help: string, read: () => number | boolean | undefined): void {
    this.add(name, help, [], () => {
      const value = read();
      return value === undefined ? [] : [[{}, Number(value)]];
    });
  }

  /** Adds a metric with one label. The label's values are the keys of the map that `read` returns. */
  private addCounts(name: string, help: string, label: string, read: () => ReadonlyMap<string, number>): void {
    this.add(name, help, [label], () => Array.from(read(), ([key, count]) => [{ [label]: key }, count]));
  }

  /**
   * Adds a metric whose samples are read at each scrape. By Prometheus convention, a counter's name ends in `_total`.
   */
  private add(name: string, help: string, labelNames: readonly string[], read: () => readonly Sample[]): void {
    const collect = (): void => {
      // Drop the samples of the previous scrape. For a metric without labels, `reset` leaves a sample with the value
      // zero, so drop that sample too.
      metric.reset();
      metric.remove({});
      for (const [labels, value] of read()) metric.inc(labels, value);
    };
    const Metric = name.endsWith('_total') ? Counter : Gauge;
    const metric: Counter<string> | Gauge<string> = new Metric({
      name,
      help,
      labelNames,
      registers: [this.registry],
      collect,
    });
  }
}

function keyOf({ stream, consumer }: ConsumerName): string {
  return `${stream}/${consumer}`;
}

type Histogram = readonly [name: string, help: string];

const WRITE_DURATION: Histogram = [
  'ledger_write_duration_seconds',
  'How long this node took to answer requests with transfers.',
];
const READ_DURATION: Histogram = [
  'ledger_read_duration_seconds',
  'How long reads of the ledger took, including the wait for a leader. Batched reads count once.',
];
const ROUND_DURATION: Histogram = [
  'ledger_round_duration_seconds',
  'How long the cross-partition rounds that this node coordinated took to lock, decide and commit.',
];
const SYNC_DURATION: Histogram = [
  'ledger_disk_sync_duration_seconds',
  'How long log entries and votes took to become durable on this node.',
];

/**
 * Formats the histogram by hand, because the library's histograms can only be filled through `observe`, which is
 * slower.
 */
function histogramText(
  [name, help]: Histogram,
  { bounds, counts, sum }: ReturnType<MetricsSource['writeTimes']>,
): string {
  let total = 0;
  const buckets = [...counts].map((count, i) => `${name}_bucket{le="${bounds[i] ?? '+Inf'}"} ${(total += count)}\n`);
  return (
    `\n# HELP ${name} ${help}\n# TYPE ${name} histogram\n` +
    `${buckets.join('')}${name}_sum ${sum}\n${name}_count ${total}\n`
  );
}
