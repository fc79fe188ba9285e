import { NodeMetrics, type GroupMetrics, type MetricsSource } from '../../src/node/metrics';

const GROUP: GroupMetrics = {
  group: 0,
  fsyncs: 5,
  batches: 12,
  bytes: 4096,
  segments: 2,
  term: 3,
  isLeader: true,
  commitIndex: 12,
  appliedIndex: 11,
  lastIndex: 13,
  nextOffset: 40,
  snapshotIndex: 7,
  queuedBytes: 99,
  damage: 3,
  diverged: 1,
  comparedIndex: 512,
  rows: 95,
  idsInMemory: 31,
  damagedFiles: 0,
  scrubAgeSeconds: 90,
  prefetchMisses: 0,
  extrasInMemory: 1024,
};

class Source implements MetricsSource {
  now: readonly GroupMetrics[] = [GROUP];
  results = new Map([['ok', 4]]);
  groups = (): readonly GroupMetrics[] => this.now;
  transferResults = (): ReadonlyMap<string, number> => this.results;
  accounts = (): number => 6;
  projectionLagRecords = (): number => 8;
  consumerLags = () => [{ stream: 'orders', consumer: 'billing', records: 21 }];
  room: { full: boolean; freeBytes: number } | undefined = { full: true, freeBytes: 77 };
  forecasts = () =>
    [
      { resource: 'rows', seconds: 90.2 },
      { resource: 'disk', seconds: Infinity },
    ] as const;
  idMemory = () => ({
    usedBytes: 50,
    budgetBytes: 60,
    levelCount: 3,
    counts: { lookups: 900, candidates: 20, next: 1, found: 16, needlessReads: 4 },
  });
  disk = (): { full: boolean; freeBytes: number } | undefined => this.room;
  writeTimes = () => ({ bounds: [0.5, 1], counts: new Float64Array([3, 0, 2]), sum: 7.5 });
  cluster = () => ({ id: 'c1', name: 'prod' });
  certificateExpiries = () => [{ file: 'node.crt', expiresAt: 1_700_000_000_000 }];
  callsRefused = () => new Map([['NOT_PERMITTED', 2]]);
  webhookPosts = () => new Map([['shop', { done: 5, failed: 1 }]]);
  gossipDropped = () => new Map([['foreign_cluster', 9]]);
}

/** Parses the Prometheus text exposition format 0.0.4 into samples, keyed by name and labels. */
function samplesOf(text: string): Map<string, number> {
  const samples = new Map<string, number>();
  for (const line of text.split('\n')) {
    if (line === '' || line.startsWith('#')) continue;
    const match = /^([a-zA-Z_:][a-zA-Z0-9_:]*(?:\{[^}]*\})?) (\S+)$/.exec(line);
    if (!match) throw new Error(`"${line}" is no sample.`);
    samples.set(match[1] as string, Number(match[2]));
  }
  return samples;
}

describe('NodeMetrics', () => {
  const source = new Source();
  const metrics = new NodeMetrics(source);

  test('can leave out the names of consumers and webhooks', async () => {
    const text = await metrics.text({ showsNames: false });
    expect(text).not.toMatch(/"(orders|billing|shop)"/);
    expect(Object.fromEntries(samplesOf(text))).toMatchObject({
      'ledger_consumer_lag_records{stream="",consumer=""}': 21,
      'ledger_webhook_posts_total{webhook="",result="failed"}': 1,
    });
  });

  test('names streams and their consumers only to the scrape that may see them', async () => {
    const own = new Source();
    own.now = [{ ...GROUP, group: 65_536, of: { stream: 'orders', partition: 0 } }];
    const name = { stream: 'orders', consumer: 'billing' };
    const figures = { waiting: [{ ...name, ageMs: 1_500 }], members: [name, name] };
    const shared = new NodeMetrics(own);
    const [nameless, named] = await Promise.all(
      [false, true].map((showsNames) => shared.text({ ...figures, showsNames })),
    );
    expect(nameless).not.toMatch(/"(orders|billing)"/);
    expect(Object.fromEntries(samplesOf(nameless! + named!))).toMatchObject({
      'ledger_raft_term{group="65536"}': 3,
      'ledger_raft_term{group="65536",stream="orders",partition="0"}': 3,
      'ledger_consumer_lag_seconds{stream="",consumer=""}': 1.5,
      'ledger_consumer_lag_seconds{stream="orders",consumer="billing"}': 1.5,
      'ledger_consumer_members{stream="orders",consumer="billing"}': 2,
    });
  });

  test('has the names of the contract, each with its value', async () => {
    const samples = samplesOf(await metrics.text({ showsNames: true }));
    const expected: Record<string, number> = {
      'ledger_log_fsyncs_total{group="0"}': 5,
      'ledger_consumer_lag_records{stream="orders",consumer="billing"}': 21,
      'ledger_webhook_posts_total{webhook="shop",result="ok"}': 5,
      'ledger_webhook_posts_total{webhook="shop",result="failed"}': 1,
      'ledger_log_batches_total{group="0"}': 12,
      'ledger_log_bytes_total{group="0"}': 4096,
      'ledger_log_damage_total{group="0"}': 3,
      'ledger_scrub_age_seconds{group="0"}': 90,
      'ledger_log_segments{group="0"}': 2,
      'ledger_log_next_offset{group="0"}': 40,
      'ledger_raft_term{group="0"}': 3,
      'ledger_raft_is_leader{group="0"}': 1,
      'ledger_raft_commit_index{group="0"}': 12,
      'ledger_raft_applied_index{group="0"}': 11,
      'ledger_raft_last_index{group="0"}': 13,
      'ledger_raft_snapshot_index{group="0"}': 7,
      'ledger_proposals_queued_bytes{group="0"}': 99,
      'ledger_transfers_total{result="ok"}': 4,
      'ledger_rows{group="0"}': 95,
      'ledger_ids_in_memory{group="0"}': 31,
      'ledger_id_extras_bytes{group="0"}': 1024,
      ledger_accounts: 6,
      ledger_id_memory_bytes: 50,
      ledger_id_memory_limit_bytes: 60,
      ledger_id_levels: 3,
      ledger_id_lookups_total: 900,
      ledger_id_needless_reads_total: 4,
      'ledger_write_duration_seconds_bucket{le="0.5"}': 3,
      'ledger_write_duration_seconds_bucket{le="1"}': 3,
      'ledger_write_duration_seconds_bucket{le="+Inf"}': 5,
      ledger_write_duration_seconds_sum: 7.5,
      ledger_write_duration_seconds_count: 5,
      'ledger_cluster_info{cluster="c1",name="prod"}': 1,
      'ledger_certificate_expiry_timestamp_seconds{file="node.crt"}': 1_700_000_000,
      'ledger_gossip_dropped_total{reason="foreign_cluster"}': 9,
      'ledger_time_left_seconds{resource="rows"}': 90,
      'ledger_time_left_seconds{resource="disk"}': undefined,
      ledger_disk_full: 1,
      ledger_disk_free_bytes: 77,
      ledger_projection_lag_records: 8,
    };
    for (const [name, value] of Object.entries(expected)) expect([name, samples.get(name)]).toEqual([name, value]);
  });

  test('gives each metric a description and a type', async () => {
    const text = await metrics.text({ showsNames: true });
    expect(text).toContain('# TYPE ledger_write_duration_seconds histogram\n');
    for (const name of new Set(text.match(/^ledger_(?!write_duration)[a-z_]+/gm))) {
      expect(text).toMatch(new RegExp(`^# HELP ${name} \\S.*\\.$`, 'm'));
      expect(text).toContain(`# TYPE ${name} ${name.endsWith('_total') ? 'counter' : 'gauge'}\n`);
    }
  });

  test('reads each value afresh at every scrape, without accumulating', async () => {
    source.now = [{ ...GROUP, fsyncs: 6, isLeader: false }];
    source.results = new Map([
      ['ok', 5],
      ['insufficient_funds', 1],
    ]);
    for (let scrape = 0; scrape < 2; scrape += 1) {
      const samples = samplesOf(await metrics.text({ showsNames: true }));
      expect(samples.get('ledger_log_fsyncs_total{group="0"}')).toBe(6);
      expect(samples.get('ledger_raft_is_leader{group="0"}')).toBe(0);
      expect(samples.get('ledger_transfers_total{result="ok"}')).toBe(5);
      expect(samples.get('ledger_transfers_total{result="insufficient_funds"}')).toBe(1);
    }
  });

  test('two nodes in one process count separately, and a node without a group has no group metrics', async () => {
    const empty = new Source();
    empty.now = [];
    const text = await new NodeMetrics(empty).text({ showsNames: true });
    expect(text).not.toMatch(/^ledger_raft_term\{/m);
    expect(samplesOf(text).get('ledger_transfers_total{result="ok"}')).toBe(4);
  });

  test('only counters have the suffix _total', async () => {
    expect((await metrics.text()).match(/^# TYPE \w+_total (?!counter).*/gm)).toBeNull();
  });

  test('the process itself is measured, too', async () => {
    expect([...samplesOf(await metrics.text({ showsNames: true })).keys()]).toEqual(
      expect.arrayContaining(['process_resident_memory_bytes', 'nodejs_eventloop_lag_seconds']),
    );
  });
});
