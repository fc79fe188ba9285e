import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { freePorts } from '../../src/bench/free-ports';
import { anchors, read, ROOT } from '../docs/documents';
import { DevNode } from '../support/dev-node';
import { describeWith } from './program';
import { until as untilTrue } from '../support/until';

const RULES = 'deploy/monitoring/alerts.yaml';
const TIMEOUT_MS = 120_000;
const alerts = parse(read(RULES)).groups.flatMap(({ rules }) => rules);
const panels = JSON.parse(read('deploy/monitoring/grafana-dashboard.json')).panels;

test('each alert has a runbook that exists', () => {
  expect(alerts.length).toBeGreaterThan(5);
  for (const { alert, annotations } of alerts) {
    const [page, anchor] = annotations.runbook.split('#');
    const exists = anchor === undefined ? read(page) !== '' : anchors(read(page)).has(anchor);
    expect([alert, annotations.runbook, exists]).toEqual([alert, annotations.runbook, true]);
  }
});

let node, prometheus, folder, address;

function setTargets(targets: string[]): void {
  writeFileSync(join(folder, 'targets.new'), JSON.stringify([{ targets }]));
  renameSync(join(folder, 'targets.new'), join(folder, 'targets.json'));
}

async function start() {
  folder = mkdtempSync(join(tmpdir(), 'ledger-prometheus-'));
  mkdirSync(join(folder, 'archive'));
  node = await DevNode.start({ flags: ['--archive-url', join(folder, 'archive'), '--archive-interval', '1s'] });
  address = `127.0.0.1:${(await freePorts(1))[0]}`;
  const config = {
    global: { scrape_interval: '1s', evaluation_interval: '1s' },
    rule_files: [join(ROOT, RULES)],
    scrape_configs: [{ job_name: 'ledger', file_sd_configs: [{ files: [join(folder, 'targets.json')] }] }],
  };
  setTargets([node.http]);
  const file = join(folder, 'prometheus.yml');
  writeFileSync(file, JSON.stringify(config));
  const data = `--storage.tsdb.path=${join(folder, 'data')}`;
  const flags = [`--config.file=${file}`, `--web.listen-address=${address}`, data, '--log.level=error'];
  prometheus = spawn('prometheus', flags, { stdio: ['ignore', 'ignore', 'inherit'] });
}

describeWith('prometheus', 'a Prometheus with the alerts and the dashboard', () => {
  beforeAll(start);
  afterAll(async () => {
    if (prometheus?.exitCode === null) {
      prometheus.kill('SIGTERM');
      await once(prometheus, 'exit');
    }
    await node?.stop();
    if (folder) rmSync(folder, { recursive: true, force: true });
  });

  const ask = async (path) => (await (await fetch(`http://${address}/api/v1/${path}`)).json()).data;

  async function until(what, condition) {
    let found;
    const look = async () => {
      if (prometheus.exitCode !== null) throw new Error(`Prometheus ended with status ${prometheus.exitCode}.`);
      return (found = await condition().catch(() => false));
    };
    await untilTrue(what, look, undefined, TIMEOUT_MS);
    return found;
  }

  test('evaluates every alert, and a healthy node raises none', async () => {
    await until('the first metrics', async () => (await ask('query?query=ledger_raft_is_leader')).result.length > 0);
    const scraped = Date.now();
    const rules = await until('all rules to be evaluated', async () => {
      const found = (await ask('rules')).groups.flatMap((group) => group.rules);
      return found.length > 0 && found.every((rule) => Date.parse(rule.lastEvaluation) > scraped) && found;
    });
    // If another program is filling the disk, this alert is pending for at least half an hour.
    const usual = (name, state) => (name === 'LedgerDiskFullWithinADay' && state === 'pending' ? 'inactive' : state);
    expect(rules.map(({ name, health, state }) => [name, health, usual(name, state)])).toEqual(
      alerts.map(({ alert }) => [alert, 'ok', 'inactive']),
    );
  });

  test('knows every metric of the alerts and the dashboard', async () => {
    const targets = panels.flatMap((panel) => panel.targets ?? []);
    expect(targets.length).toBeGreaterThan(10);
    for (const { expr } of targets) {
      const query = expr
        .replaceAll('$namespace', '.*')
        .replaceAll('$job', 'ledger')
        .replaceAll('$__rate_interval', '1m');
      const answer = await fetch(`http://${address}/api/v1/query?query=${encodeURIComponent(query)}`);
      expect([query, answer.status]).toEqual([query, 200]);
    }
    const offered = await (await fetch(`http://${node.http}/metrics`)).text();
    const used = [...alerts, ...targets].flatMap(({ expr }) => expr.match(/\b(ledger|process|nodejs)_\w+/g) ?? []);
    const unknown = used.filter((name) => !offered.includes(`# TYPE ${name.replace(/_bucket$/, '')} `));
    expect(unknown).toEqual([]);
  });

  test('notices an archive that is gone', async () => {
    renameSync(join(folder, 'archive'), join(folder, 'unmounted'));
    // The alert fires after three minutes, and is pending until then.
    const raised = await until('the alert', async () => {
      return (await ask('alerts')).alerts.find(({ labels }) => labels.alertname === 'LedgerArchiveIsBehind');
    });
    expect(raised.annotations.summary).toContain('The archive of ledger is failing or behind');
  });

  test('notices a node that is gone', async () => {
    await node.stop();
    // The alert fires after a minute, and is pending until then.
    await until('the alert', async () => {
      const rules = (await ask('rules')).groups.flatMap((group) => group.rules);
      const expected = rules.filter(({ name }) => name === 'LedgerNodeIsDown' || name === 'LedgerIsUnreachable');
      return expected.filter(({ state }) => state !== 'inactive').length === 2;
    });
  });

  test('raises a critical alert if the nodes are not even targets any more', async () => {
    setTargets([]);
    await until('the target to disappear', async () => (await ask('query?query=up')).result.length === 0);
    const goneAt = Date.now();
    const rule = await until('the next evaluation', async () => {
      const rules = (await ask('rules')).groups.flatMap((group) => group.rules);
      return rules.find(
        ({ name, lastEvaluation }) => name === 'LedgerIsUnreachable' && Date.parse(lastEvaluation) > goneAt,
      );
    });
    expect(rule.alerts).toMatchObject([{ labels: { job: 'ledger', severity: 'critical' } }]);
  });
});
