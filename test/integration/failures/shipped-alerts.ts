import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { type AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { freePorts } from '../../../src/bench/free-ports';
import { type NodeProcess } from '../../../src/bench/node-process';
import { waitAtMost } from '../../../src/platform/waiting';

const RULES = readFileSync(join(__dirname, '../../../deploy/monitoring/alerts.yaml'), 'utf8');
/** Each interval costs a page of metrics from every node, and an evaluation of all rules. */
const SCRAPE_INTERVAL_MS = 1_000;
const SCRAPE_TIMEOUT_MS = 5_000;

export type ScrapedNode = Pick<NodeProcess, 'name' | 'metrics'>;

/**
 * A Prometheus that evaluates deploy/monitoring/alerts.yaml, in which only the `for` durations are shortened. It reads
 * the metrics through a relay, which gives each test its own `job`, so that no test sees an earlier failure.
 */
export class ShippedAlerts {
  private readonly folder = mkdtempSync(join(tmpdir(), 'ledger-alerts-'));
  private readonly relay = createServer((_request, response) => {
    response.setHeader('Content-Type', 'text/plain; version=0.0.4').end(this.samples);
  });
  private prometheus: ChildProcess | undefined;
  private address = '';
  private samples = '';
  private job = 0;

  async start(): Promise<void> {
    await once(this.relay.listen(0, '127.0.0.1'), 'listening');
    const targets = [`127.0.0.1:${(this.relay.address() as AddressInfo).port}`];
    const config = {
      global: { scrape_interval: `${SCRAPE_INTERVAL_MS}ms`, evaluation_interval: `${SCRAPE_INTERVAL_MS}ms` },
      rule_files: ['alerts.yaml'],
      scrape_configs: [{ job_name: 'relay', honor_labels: true, static_configs: [{ targets }] }],
    };
    writeFileSync(join(this.folder, 'alerts.yaml'), RULES.replaceAll(/^( +for:) .*/gm, '$1 1s'));
    writeFileSync(join(this.folder, 'prometheus.yml'), JSON.stringify(config));
    this.address = `127.0.0.1:${(await freePorts(1))[0]}`;
    const flags = [
      '--config.file=prometheus.yml',
      '--storage.tsdb.path=data',
      '--log.level=error',
      `--web.listen-address=${this.address}`,
    ];
    this.prometheus = spawn('prometheus', flags, { cwd: this.folder, stdio: ['ignore', 'ignore', 'inherit'] });
  }

  /** Scrapes the nodes under a new job while `work` runs. */
  async watch(nodes: () => readonly ScrapedNode[], work: () => Promise<void>): Promise<void> {
    const job = ++this.job;
    let isWatching = true;
    const scraping = (async () => {
      for (; isWatching; await pause(SCRAPE_INTERVAL_MS))
        this.samples = (await Promise.all(nodes().map((node) => samplesOf(node, job)))).join('');
    })();
    await work().finally(() => {
      isWatching = false;
      return scraping;
    });
  }

  /** Whether the current job has a series of this metric with these labels. */
  async has(metric: string, labels = ''): Promise<boolean> {
    const query = encodeURIComponent(`${metric}{job="${this.job}",${labels}}`);
    const { data } = await (await fetch(`http://${this.address}/api/v1/query?query=${query}`)).json();
    return data.result.length > 0;
  }

  async stop(): Promise<void> {
    if (this.prometheus?.kill('SIGKILL')) await once(this.prometheus, 'exit');
    this.relay.close();
    rmSync(this.folder, { recursive: true, force: true });
  }
}

async function samplesOf(node: ScrapedNode, job: number): Promise<string> {
  const target = `job="${job}",instance="${node.name}"`;
  // As in Prometheus, a failed scrape sets `up` to 0.
  const text = await waitAtMost(node.metrics(), SCRAPE_TIMEOUT_MS).then(
    (metrics) => (metrics === undefined ? 'up 0' : `up 1\n${metrics}`),
    () => 'up 0',
  );
  const samples = [...text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)];
  return samples
    .map(([, name, labels, value]) => `${name}{${target}${labels ? `,${labels}` : ''}} ${value}\n`)
    .join('');
}
