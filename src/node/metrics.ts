import { Counter, Gauge, Registry, collectDefaultMetrics } from 'prom-client';
import { addEventLoopLag, NEVER_MS } from './event-loop-lag';
import type { ArchiveStatus } from '../archive/node-archiver';
import type { ConsumerLag } from './consumer-lag';
import type { WriteTimes } from '../group/write-times';
import type { PostCounts } from '../webhooks/webhook-dispatcher';
import type { CertificateExpiry } from '../security/live-certificates';

/** The source of the metrics. It is read only during a scrape, so that counting stays cheap. */
export interface MetricsSource {
  groups(): readonly GroupMetrics[];
  transferResults(): ReadonlyMap<string, number>;
  accounts(): number;
  projectionLagRecords(): number;
  writeTimes(): Pick<WriteTimes, 'bounds' | 'counts' | 'sum'>;
  /** Undefined until the node has opened its storage. */
  disk(): { readonly full: boolean; readonly freeBytes: number } | undefined;
  /** Undefined without an archive. */
  archive?(): ArchiveStatus | undefined;
  /** Undefined until the node belongs to a cluster. */
  cluster(): { readonly id: string; readonly name: string } | undefined;
  /** Consumer lag in the partitions that this node leads. */
  consumerLags(): readonly ConsumerLag[];
  /** Number of webhook requests since the node started, by webhook name. */
  webhookPosts(): ReadonlyMap<string, PostCounts>;
  /** The expiry time of the certificates in each file. */
  certificateEnds(): readonly CertificateExpiry[];
  /** Number of calls refused because of the caller's identity, permissions or quotas, by reason. */
  callsRefused(): ReadonlyMap<string, number>;
  /** Number of dropped datagrams and messages by reason. */
  gossipDropped(): ReadonlyMap<string, number>;
}

export interface GroupMetrics {
  readonly group: number;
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
  readonly idsInMemory: number;
  readonly extrasInMemory: number;
}

type GroupMetricName = Exclude<keyof GroupMetrics, 'group'>;

const COUNTERS: readonly [GroupMetricName, string, string][] = [
  ['fsyncs', 'ledger_log_fsyncs_total', 'Times the log made appended batches durable (fdatasync).'],
  ['batches', 'ledger_log_batches_total', 'Batches appended to the log.'],
  ['bytes', 'ledger_log_bytes_total', 'Bytes of batches appended to the log.'],
  ['damage', 'ledger_log_damage_total', 'Corrupt ranges found in the log since the node started.'],
];

const GAUGES: readonly [GroupMetricName, string, string][] = [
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
  ['idsInMemory', 'ledger_ids_in_memory', 'Ids whose rows are in memory; the others are in runs on the disk.'],
  ['extrasInMemory', 'ledger_id_extras_bytes', 'Bytes of text ids, metadata and references in memory.'],
  ['queuedBytes', 'ledger_proposals_queued_bytes', 'Bytes of writes that wait to be proposed.'],
];

const ARCHIVE_METRICS: readonly [typeof Gauge | typeof Counter, string, string, (status: ArchiveStatus) => number][] = [
  [
    Gauge,
    'ledger_archive_lag_seconds',
    'Upper bound for the age of the oldest write that is not archived, in the groups that this node leads.',
    ({ lagMs }) => lagMs / 1_000,
  ],
  [
    Counter,
    'ledger_archive_bytes_total',
    'Bytes that this node has stored in the archive.',
    ({ storedBytes }) => storedBytes,
  ],
  [Counter, 'ledger_archive_failures_total', 'Failed attempts to archive.', ({ failures }) => failures],
];

/** The metrics of a node in Prometheus format. */
export class NodeMetrics {
  readonly close: () => void;
  private readonly registry = new Registry();
  /** Read once per scrape, because there may be thousands of groups. */
  private groups: readonly GroupMetrics[] = [];

  constructor(private readonly source: MetricsSource) {
    collectDefaultMetrics({ register: this.registry, eventLoopMonitoringPrecision: NEVER_MS });
    this.close = addEventLoopLag(this.registry);
    this.addDisk(source);
    this.addArchive(source);
    this.addCluster(source);
    this.addConsumers(source);
    this.addWebhooks(source);
    for (const [field, name, help] of COUNTERS) this.addCounter(field, name, help);
    for (const [field, name, help] of GAUGES) this.addGauge(field, name, help);
    this.registry.registerMetric(
      new Counter({
        name: 'ledger_transfers_total',
        help: 'Transfers applied by this node since it started, by result.',
        labelNames: ['result'],
        registers: [],
        collect() {
          this.reset();
          for (const [result, count] of source.transferResults()) this.inc({ result }, count);
        },
      }),
    );
    this.registry.registerMetric(
      new Gauge({
        name: 'ledger_accounts',
        help: 'Accounts in the ledger.',
        registers: [],
        collect() {
          this.set(source.accounts());
        },
      }),
    );
    this.registry.registerMetric(
      new Gauge({
        name: 'ledger_projection_lag_records',
        help: 'Records applied by this node and not yet in its database.',
        registers: [],
        collect() {
          this.set(source.projectionLagRecords());
        },
      }),
    );
  }

  private addConsumers(source: MetricsSource): void {
    this.registry.registerMetric(
      new Gauge({
        name: 'ledger_consumer_lag_records',
        help: 'Records that a named consumer has not processed, in the partitions that this node leads.',
        labelNames: ['stream', 'consumer'],
        registers: [],
        collect() {
          this.reset();
          for (const { stream, consumer, records } of source.consumerLags()) this.set({ stream, consumer }, records);
        },
      }),
    );
  }

  private addWebhooks(source: MetricsSource): void {
    this.registry.registerMetric(
      new Counter({
        name: 'ledger_webhook_posts_total',
        help: 'Requests that this node has sent for a webhook.',
        labelNames: ['webhook', 'result'],
        registers: [],
        collect() {
          this.reset();
          for (const [webhook, { done, failed }] of source.webhookPosts()) {
            this.inc({ webhook, result: 'ok' }, done);
            this.inc({ webhook, result: 'failed' }, failed);
          }
        },
      }),
    );
  }

  private addDisk(source: MetricsSource): void {
    const figures: readonly [string, string, (disk: { full: boolean; freeBytes: number }) => number][] = [
      ['ledger_disk_full', '1 while the disk is full and writes are rejected.', ({ full }) => Number(full)],
      ['ledger_disk_free_bytes', 'Bytes that are free on the disk of the data directory.', (disk) => disk.freeBytes],
    ];
    for (const [name, help, field] of figures) {
      const gauge = new Gauge({
        name,
        help,
        registers: [],
        collect() {
          const disk = source.disk();
          // Omit the metric until the storage is open, because a zero would look like a full disk.
          this.remove();
          if (disk) this.set(field(disk));
        },
      });
      this.registry.registerMetric(gauge);
    }
  }

  private addArchive(source: MetricsSource): void {
    for (const [Metric, name, help, field] of ARCHIVE_METRICS) {
      const metric: Gauge | Counter = new Metric({
        name,
        help,
        registers: [],
        collect() {
          const status = source.archive?.();
          metric.remove();
          if (status) metric.inc(field(status));
        },
      });
      this.registry.registerMetric(metric);
    }
  }

  private addCluster(source: MetricsSource): void {
    this.registry.registerMetric(
      new Gauge({
        name: 'ledger_cluster_info',
        help: 'The cluster that this node belongs to, by id and name.',
        labelNames: ['cluster', 'name'],
        registers: [],
        collect() {
          this.reset();
          const cluster = source.cluster();
          if (cluster) this.set({ cluster: cluster.id, name: cluster.name }, 1);
        },
      }),
    );
    this.registry.registerMetric(
      new Gauge({
        name: 'ledger_certificate_expiry_timestamp_seconds',
        help: 'When the first certificate in a file expires, in seconds since the Unix epoch.',
        labelNames: ['file'],
        registers: [],
        collect() {
          this.reset();
          for (const { expiresAt: endsAt, file } of source.certificateEnds()) this.set({ file }, endsAt / 1_000);
        },
      }),
    );
    this.registry.registerMetric(
      new Counter({
        name: 'ledger_calls_refused_total',
        help: 'Calls refused because of credentials, permissions or quotas, by reason.',
        labelNames: ['reason'],
        registers: [],
        collect() {
          this.reset();
          for (const [reason, count] of source.callsRefused()) this.inc({ reason }, count);
        },
      }),
    );
    this.registry.registerMetric(
      new Counter({
        name: 'ledger_gossip_dropped_total',
        help: 'Gossip that was dropped, by reason.',
        labelNames: ['reason'],
        registers: [],
        collect() {
          this.reset();
          for (const [reason, count] of source.gossipDropped()) this.inc({ reason }, count);
        },
      }),
    );
  }

  async text(): Promise<string> {
    this.groups = this.source.groups();
    return (await this.registry.metrics()) + histogramText(this.source.writeTimes());
  }

  private addCounter(field: GroupMetricName, name: string, help: string): void {
    const groups = (): readonly GroupMetrics[] => this.groups;
    const counter = new Counter({
      name,
      help,
      labelNames: ['group'],
      registers: [],
      collect() {
        this.reset();
        for (const group of groups()) this.inc({ group: String(group.group) }, Number(group[field]));
      },
    });
    this.registry.registerMetric(counter);
  }

  private addGauge(field: GroupMetricName, name: string, help: string): void {
    const groups = (): readonly GroupMetrics[] => this.groups;
    const gauge = new Gauge({
      name,
      help,
      labelNames: ['group'],
      registers: [],
      collect() {
        // Reset first, so that deleted groups disappear from the output.
        this.reset();
        for (const group of groups()) this.set({ group: String(group.group) }, Number(group[field]));
      },
    });
    this.registry.registerMetric(gauge);
  }
}

const WRITE_DURATION_METRIC = 'ledger_write_duration_seconds';

/**
 * Formats the histogram by hand, because prom-client's histograms can only be filled through `observe`, which is
 * slower.
 */
function histogramText({ bounds, counts, sum }: ReturnType<MetricsSource['writeTimes']>): string {
  let total = 0;
  const buckets = [...counts].map(
    (count, i) => `${WRITE_DURATION_METRIC}_bucket{le="${bounds[i] ?? '+Inf'}"} ${(total += count)}\n`,
  );
  return (
    `\n# HELP ${WRITE_DURATION_METRIC} How long this node took to answer requests with transfers.\n# TYPE ${WRITE_DURATION_METRIC} histogram\n` +
    `${buckets.join('')}${WRITE_DURATION_METRIC}_sum ${sum}\n${WRITE_DURATION_METRIC}_count ${total}\n`
  );
}
