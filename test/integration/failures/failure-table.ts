/**
 * Injects failures into real processes. After each one, either the cluster heals, or `ledger health` names the cause
 * and a shipped alert fires. The rows of a table share one cluster, which is healthy before and after each row.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type HealthProblem } from '../../../src/client';
import { ledger } from '../../cli/ledger/run-command';
import { type ClusterProcess } from '../../support/cluster-process';
import { describeUnless, missingProgram } from '../../support/optional-tests';
import { type ScrapedNode, ShippedAlerts } from './shipped-alerts';
import { eventually as eventuallyFound } from '../../support/until';

const WAIT_MS = 120_000;
/** Each `ledger health` opens connections and asks every node, and a failure lasts until the test repairs it. */
const HEALTH_PAUSE_MS = 600;

/** A ClusterProcess, or other nodes that a test has started. */
export interface WatchedCluster extends Pick<ClusterProcess, 'addresses' | 'credentials'> {
  readonly nodes: readonly ScrapedNode[];
}

interface Report {
  readonly cause: string;
  readonly message?: RegExp;
  readonly alert: string;
}

export interface FailureRow {
  readonly failure: string;
  readonly inject: () => unknown;
  /** What the operator is told. Without it, the cluster must heal. */
  readonly reported?: Report;
  /** Further assertions while the failure lasts. */
  readonly meanwhile?: (untilReported: (report: Report) => Promise<void>) => unknown;
  /** Does what the operator would do. */
  readonly repair?: () => unknown;
}

export interface FailureTable {
  readonly start: () => Promise<WatchedCluster>;
  readonly stop: () => Promise<void>;
  /** Throws if an answer is wrong. It runs during each failure, when a refusal is acceptable, and after the repair. */
  readonly checkAnswers?: (mayRefuse: boolean) => Promise<void>;
  /** What the machine lacks for this table, if anything. */
  readonly missing?: string | undefined;
  readonly rows: readonly FailureRow[];
}

export function failureTable(title: string, table: FailureTable): void {
  describeUnless(table.missing ?? missingProgram('prometheus'), title, () => {
    let cluster: WatchedCluster;
    let alerts: ShippedAlerts;
    beforeAll(async () => {
      alerts = new ShippedAlerts();
      await alerts.start();
      cluster = await table.start();
    }, 3 * WAIT_MS);
    afterAll(() => Promise.all([alerts.stop(), table.stop()]));
    for (const row of table.rows) {
      const outcome = row.reported
        ? `health reports ${row.reported.cause} and ${row.reported.alert} fires`
        : 'the cluster heals';
      const run = async () => {
        await untilHealthy(cluster);
        await alerts.watch(
          () => cluster.nodes,
          () => runRow(cluster, alerts, table, row),
        );
      };
      test(`when ${row.failure}, ${outcome}`, run, 4 * WAIT_MS);
    }
  });
}

async function runRow(
  cluster: WatchedCluster,
  alerts: ShippedAlerts,
  { checkAnswers }: FailureTable,
  row: FailureRow,
): Promise<void> {
  const isFiring = (alert = row.reported?.alert) => alerts.has('ALERTS', `alertname="${alert}",alertstate="firing"`);
  const untilReported = async ({ cause, message = /./, alert }: Report) => {
    const problem = { cause, message: expect.stringMatching(message), advice: expect.stringMatching(/\w/) };
    const problems = expect.arrayContaining([expect.objectContaining(problem)]);
    await untilHealth(cluster, (found) => expect(found).toMatchObject({ exitCode: 1, problems }));
    await eventually(async () => expect([alert, await isFiring(alert)]).toEqual([alert, true]));
  };
  await eventually(async () => expect([await alerts.has('up'), await isFiring()]).toEqual([true, false]));
  try {
    await row.inject();
    await checkAnswers?.(true);
    if (row.reported) {
      await untilReported(row.reported);
      await checkAnswers?.(true);
    }
    await row.meanwhile?.(untilReported);
  } finally {
    await row.repair?.();
  }
  await untilHealthy(cluster);
  await checkAnswers?.(false);
}

/** Runs the `ledger` command against the cluster. */
export function command({ addresses, credentials }: WatchedCluster, ...words: string[]): ReturnType<typeof ledger> {
  const { caFile, certFile = '', keyFile = '' } = credentials;
  const tls = caFile ? ['--ca', caFile, '--cert', certFile, '--key', keyFile] : [];
  return ledger(['--addr', addresses.join(','), '--timeout', '30s', ...tls, ...words]);
}

export async function health(cluster: WatchedCluster) {
  const { exitCode, stderr, json } = await command(cluster, '--output', 'json', 'health');
  return { exitCode, stderr, problems: (json()[0]?.['problems'] ?? []) as HealthProblem[] };
}

export function untilHealthy(cluster: WatchedCluster): Promise<void> {
  return untilHealth(cluster, (found) => expect(found).toEqual({ exitCode: 0, stderr: '', problems: [] }));
}

function untilHealth(cluster: WatchedCluster, assertion: (found: object) => void): Promise<void> {
  let attempts = 0;
  return eventually(async () => {
    if (attempts++ > 0) await pause(HEALTH_PAUSE_MS);
    assertion(await health(cluster));
  });
}

/** Repeats an assertion until it holds, and resolves to its result. */
export async function eventually<T>(assertion: () => Promise<T>): Promise<T> {
  const { result } = await eventuallyFound('an assertion', async () => ({ result: await assertion() }), WAIT_MS);
  return result;
}
