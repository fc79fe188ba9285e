/** Measures what archiving costs while packed rows are written, and how a restore grows with the history. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { ClusterProcess } from '../src/bench/cluster-process';
import { runStep } from '../src/bench/load/suite';
import { Workload } from '../src/bench/load/workload';
import { median, medianRatio, type Rounds, runAlternating } from './load/alternating-runs';
import { type Rate } from './load/load';
import { memoryOf } from './process-memory';
import { cpuSecondsOf } from './process-usage';

const PROGRAM = resolve(__dirname, '..', 'dist', 'cli', 'ledger-node.js');
const ACCOUNTS = 1_000;
const TIMEOUT_MS = 600_000;
const POLL_MS = 50;
const MAX_POLLS = TIMEOUT_MS / POLL_MS;
const ARCHIVE_FLAGS = ['--archive-interval', '1s', '--log-level', 'warn'];

export interface ArchiveOptions extends Rounds {
  /** The archive to measure with. By default, a temporary folder. */
  readonly url: string | undefined;
  /** Size of the smaller history that is restored. The larger one has ten times as many transfers. 0 skips both. */
  readonly transfers: number;
  readonly onStep: (name: string) => void;
}

interface Round extends Rate {
  /** CPU time of all nodes per transfer, until the transfers are archived. */
  readonly cpuMicros: number;
}

interface LoadedCluster {
  readonly cluster: ClusterProcess;
  readonly workload: Workload;
}

export async function measureArchive(options: ArchiveOptions): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-archive-'));
  try {
    const lines = options.rounds > 0 ? await measureCost(options.url ?? folder, options) : [];
    if (options.transfers > 0) lines.push(...(await measureRestores(folder, options)));
    return lines.join('\n');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measureCost(url: string, options: ArchiveOptions): Promise<string[]> {
  options.onStep('with and without an archive, in alternating rounds');
  const [without = [], archived = []] = await withCluster(3, ['--log-level', 'warn'], options, (plain) =>
    withCluster(3, ['--archive-url', url, ...ARCHIVE_FLAGS], options, (archiving) =>
      runAlternating(
        [plain, archiving].map((loaded) => (seconds: number) => runRound(loaded, seconds)),
        options,
      ),
    ),
  );
  const figures = (rounds: readonly Round[]): string =>
    `${Math.round(median(rounds, 'perSecond')).toLocaleString('en')}/s, ${median(rounds, 'cpuMicros').toFixed(2)} µs of CPU per transfer`;
  return [
    `Packed rows on three nodes, medians of ${archived.length} rounds.`,
    `without an archive: ${figures(without)}`,
    `with an archive: ${figures(archived)}, ${medianRatio(archived, without).toFixed(2)} of the rate without`,
  ];
}

async function runRound({ cluster, workload }: LoadedCluster, seconds: number): Promise<Round> {
  const cpuSeconds = (): number => cluster.nodes.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0);
  const before = cpuSeconds();
  const result = await runStep(workload, 'packed-8', seconds);
  await untilArchived(cluster);
  return { ...result, cpuMicros: ((cpuSeconds() - before) * 1e6) / result.items };
}

async function untilArchived({ nodes }: ClusterProcess): Promise<void> {
  for (const node of nodes) {
    await node.until('the archive to catch up', TIMEOUT_MS, async () => {
      const lag = /^ledger_archive_lag_seconds (.*)$/m.exec(await node.metrics())?.[1] ?? '0';
      // Asking for the metrics costs CPU time too.
      if (lag !== '0') await setTimeout(10 * POLL_MS);
      return lag === '0';
    });
  }
}

function measureRestores(folder: string, options: ArchiveOptions): Promise<string[]> {
  const url = mkdtempSync(join(folder, 'history-'));
  return withCluster(1, ['--archive-url', url, ...ARCHIVE_FLAGS], options, async ({ cluster, workload }) => {
    const lines: string[] = [];
    let transfers = 0;
    for (const target of [options.transfers, 10 * options.transfers]) {
      while (transfers < target && !options.signal.aborted) {
        options.onStep(`${transfers} of ${target} transfers`);
        transfers += (await runStep(workload, 'packed-8', 1)).items;
      }
      await untilArchived(cluster);
      const restored = await timeRestore(url, join(folder, 'restored'));
      lines.push(
        `restore of ${transfers.toLocaleString('en')} transfers: ${restored}; the node's peak: ${memoryOf(cluster.node(0).pid).peak} MiB`,
      );
    }
    return lines;
  });
}

async function timeRestore(url: string, dataDir: string): Promise<string> {
  const startedAt = performance.now();
  const flags = ['restore', '--from', url, '--data-dir', dataDir, '--quiet'];
  const child = spawn(process.execPath, [PROGRAM, ...flags], {
    stdio: ['ignore', 'ignore', 'inherit'],
    timeout: TIMEOUT_MS,
  });
  const ended = once(child, 'exit');
  let peak = 0;
  for (let polls = 0; polls < MAX_POLLS && child.exitCode === null && child.signalCode === null; polls++) {
    peak = Math.max(peak, memoryOf(child.pid).peak);
    await setTimeout(POLL_MS);
  }
  await ended;
  if (child.exitCode !== 0) throw new Error(`The restore failed with status ${child.exitCode}.`);
  const seconds = (performance.now() - startedAt) / 1_000;
  rmSync(dataDir, { recursive: true });
  return `${seconds.toFixed(1)} s, ${peak} MiB`;
}

async function withCluster<T>(
  nodes: number,
  flags: readonly string[],
  { signal }: Rounds,
  use: (loaded: LoadedCluster) => Promise<T>,
): Promise<T> {
  const cluster = await ClusterProcess.start({ nodes, flags });
  let workload: Workload | undefined;
  try {
    workload = await Workload.prepare({
      addresses: cluster.addresses,
      accounts: ACCOUNTS,
      signal,
      timeoutMs: TIMEOUT_MS,
    });
    return await use({ cluster, workload });
  } finally {
    await workload?.close();
    await cluster.close();
  }
}
