/** The alert rules, evaluated by promtool on invented series. Each value of a series lasts for a minute. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../docs/documents';
import { describeWith, succeed } from './program';

/** The values of each metric of a target, in promtool's notation. */
type Target = Record<string, string>;
type Series = readonly { readonly series: string; readonly values: string }[];

const LEADS = 'ledger_raft_is_leader';
const TERM = 'ledger_raft_term';
const FOLLOWER: Target = { up: '1x20', [TERM]: '1x20', [LEADS]: '0x20' };
const LEADER: Target = { ...FOLLOWER, [LEADS]: '1x20' };
const NEVER_ANSWERS: Target = { up: '0x20' };
const STOPS: Target = { up: '1x4 0x15', [TERM]: '1x4 stale', [LEADS]: '0x4 stale' };
const HEALTHY = [LEADER, FOLLOWER, FOLLOWER];
const PROD = 'cluster="east",namespace="prod",job="pay-ledger-node"';

/** The instances have the same names everywhere, as they can in two Kubernetes clusters. */
function seriesOf(labels: string, targets: readonly Target[]): Series {
  return targets.flatMap((target, i) =>
    Object.entries(target).map(([metric, values]) => ({
      series: `${metric}{${labels},instance="node-${i}"${metric.startsWith('ledger_raft') ? ',group="0"' : ''}}`,
      values,
    })),
  );
}

/** Checks that exactly these alerts fire after 20 minutes, each once and with the given labels. */
function expectFiring(alerts: readonly string[], labels: string, series: Series): void {
  const names = [...labels.matchAll(/(\w+)=/g)].map(([, name]) => name).join();
  const check = {
    expr: `count by (alertname, ${names}) (ALERTS{alertstate="firing"})`,
    eval_time: '20m',
    exp_samples: alerts.map((alert) => ({ labels: `{alertname="${alert}",${labels}}`, value: 1 })),
  };
  const tests = [{ interval: '1m', input_series: series, promql_expr_test: [check] }];
  const folder = mkdtempSync(join(tmpdir(), 'ledger-alerts-'));
  try {
    const file = join(folder, 'test.json');
    writeFileSync(file, JSON.stringify({ rule_files: [join(ROOT, 'deploy/monitoring/alerts.yaml')], tests }));
    expect(succeed('promtool', 'test', 'rules', file)).toContain('SUCCESS');
  } finally {
    rmSync(folder, { recursive: true });
  }
}

describeWith('promtool', 'the alerts', () => {
  const neighbours = [PROD.replace('prod', 'staging'), PROD.replace('east', 'west'), PROD.replace('pay', 'try')];
  const writes = (slow: number, all: number): Series =>
    [
      ['1', all - slow],
      ['5', all],
      ['+Inf', all],
    ].map(([le, count]) => ({
      series: `ledger_write_duration_seconds_bucket{le="${le}",LABELS}`,
      values: `0+${count}x20`,
    }));
  const at = (labels: string, series: Series): Series =>
    series.map((one) => ({ ...one, series: one.series.replace('LABELS', labels) }));
  const others = neighbours.flatMap((labels) => [...seriesOf(labels, HEALTHY), ...at(labels, writes(0, 100_000))]);

  test.each<[string, Target[], string[]]>([
    ['is healthy', HEALTHY, []],
    ['has no leader', [FOLLOWER, FOLLOWER, FOLLOWER], ['LedgerHasNoLeader']],
    ['has stopped', [STOPS], ['LedgerIsUnreachable', 'LedgerNodeIsDown']],
    ['has a new pod that never answers', [LEADER, FOLLOWER, NEVER_ANSWERS], ['LedgerNodeIsDown']],
    ['never forms', [NEVER_ANSWERS, NEVER_ANSWERS], ['LedgerHasNotStarted']],
    ['cannot archive', [{ ...LEADER, ledger_archive_failing: '1x20' }], ['LedgerArchiveIsBehind']],
  ])('of a ledger that %s do not depend on the ledgers beside it', (_, targets, alerts) => {
    expectFiring(alerts, PROD, [...seriesOf(PROD, targets), ...others]);
  });

  test('notice slow writes beside a busier ledger', () => {
    expectFiring(['LedgerWritesAreSlow'], PROD, [...seriesOf(PROD, HEALTHY), ...at(PROD, writes(10, 100)), ...others]);
  });

  test.each([
    ['consumers', 'consumer_behind', 'LedgerConsumerIsStuck'],
    ['consumers', 'webhook_behind', 'LedgerConsumerIsStuck'],
    ['consumers', 'records_expiring', 'LedgerUnreadRecordsExpire'],
    ['audit', 'audit_pending', 'LedgerAuditIsOverdue'],
    ['replicas', 'two_voters', 'LedgerReplicaIsUnhealthy'],
  ])('turn the problem %s/%s into %s', (check, cause, alert) => {
    const problem = { series: `ledger_health_problems{${PROD},check="${check}",cause="${cause}"}`, values: '1x20' };
    expectFiring([alert], PROD, [...seriesOf(PROD, HEALTHY), problem]);
  });

  test('need only a job, and ignore the jobs of other programs', () => {
    const series = [...seriesOf('job="books"', [LEADER, NEVER_ANSWERS]), ...seriesOf('job="web"', [NEVER_ANSWERS])];
    expectFiring(['LedgerNodeIsDown'], 'job="books"', series);
  });

  test('notice a pod that is never scheduled, but not one that a rollout replaces', () => {
    const statefulSet = (labels: string, ready: string): Series =>
      seriesOf(labels, [{ kube_statefulset_replicas: '3x20', kube_statefulset_status_replicas_ready: ready }]);
    const stuck = 'namespace="prod",statefulset="pay-ledger-node"';
    expectFiring(['LedgerPodIsMissing'], stuck, [
      ...statefulSet(stuck, '2x20'),
      ...statefulSet(stuck.replace('prod', 'staging'), '3x16 2x3'),
      ...statefulSet('namespace="prod",statefulset="web"', '0x20'),
    ]);
  });
});
