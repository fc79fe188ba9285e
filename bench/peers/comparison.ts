/** Measures this ledger and another system in alternating rounds, so that both see the same machine conditions. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Table from 'cli-table3';
import { ClusterProcess } from '../../src/bench/cluster-process';
import { median, runAlternating } from '../load/alternating-runs';
import { type LoadResult } from '../../src/bench/load/closed-loop';
import { runStep } from '../../src/bench/load/suite';
import { Workload } from '../../src/bench/load/workload';
import { etcd } from './etcd';
import { nats } from './nats';
import { type Peer } from './peer';
import { tigerbeetle } from './tigerbeetle';

export const PEERS: Readonly<Record<string, Peer>> = { etcd, nats, tigerbeetle };

export interface ComparisonOptions {
  readonly peer: string;
  /** The peer's server executable. By default it is found on PATH. */
  readonly command: string | undefined;
  readonly sizes: readonly number[];
  readonly rounds: number;
  readonly seconds: number;
  readonly accounts: number;
  readonly signal: AbortSignal;
  readonly onStep: (name: string) => void;
}

export interface Compared {
  readonly nodes: number;
  readonly step: string;
  /** One result per round. */
  readonly ours: readonly LoadResult[];
  readonly theirs: readonly LoadResult[];
}

/**
 * Warm-up time for each load, capped at seven times the measured time. A node keeps getting faster for about this long.
 */
const WARM_UP_SECONDS = 20;
const warmUp = (seconds: number): number => Math.min(WARM_UP_SECONDS, 7 * seconds);

/** A running cluster of one of the two systems. */
interface Side {
  run(step: string, inFlight: number, seconds: number): Promise<LoadResult>;
  close(): Promise<void>;
}

export async function compareWithPeer(options: ComparisonOptions): Promise<Compared[]> {
  const peer = PEERS[options.peer];
  if (!peer) throw new RangeError(`"${options.peer}" is not a peer: ${Object.keys(PEERS).join(', ')}.`);
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-'));
  const compared: Compared[] = [];
  try {
    for (const nodes of options.sizes) compared.push(...(await compareAt(nodes, peer, folder, options)));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return compared;
}

async function compareAt(nodes: number, peer: Peer, folder: string, options: ComparisonOptions): Promise<Compared[]> {
  const sides: Side[] = [];
  const compared: Compared[] = [];
  options.onStep(`start of ${nodes === 1 ? 'one node' : `${nodes} nodes`}`);
  try {
    sides.push(await startOurs(nodes, options), await startPeer(nodes, peer, join(folder, `${nodes}`), options));
    for (const [step, inFlight] of peer.steps) {
      options.onStep(step);
      const loads = sides.map((side) => (seconds: number) => side.run(step, inFlight, seconds));
      for (const load of loads) if (!options.signal.aborted) await load(warmUp(options.seconds));
      const [ours = [], theirs = []] = await runAlternating(loads, options);
      compared.push({ nodes, step, ours, theirs });
    }
  } finally {
    for (const side of sides) await side.close();
  }
  return compared;
}

async function startOurs(nodes: number, { accounts, signal }: ComparisonOptions): Promise<Side> {
  const cluster = await ClusterProcess.start({ nodes, flags: ['--log-level', 'warn'] });
  try {
    const workload = await Workload.prepare({ addresses: cluster.addresses, accounts, signal });
    return {
      run: (step, _, seconds) => runStep(workload, step, seconds),
      close: async () => {
        await workload.close();
        await cluster.close();
      },
    };
  } catch (error) {
    await cluster.close();
    throw error;
  }
}

async function startPeer(nodes: number, peer: Peer, folder: string, options: ComparisonOptions): Promise<Side> {
  mkdirSync(folder);
  const { command = peer.command, signal } = options;
  const cluster = await peer.start({ nodes, folder, command, signal });
  return {
    run: (_, inFlight, seconds) => cluster.run(inFlight, seconds),
    close: () => cluster.close(),
  };
}

export function comparisonText(compared: readonly Compared[], peer: string): string {
  const head = [
    'nodes',
    'load',
    'ledger-node /s',
    `${peer} /s`,
    'ratio',
    'p50 ms',
    `${peer} p50`,
    'p99 ms',
    `${peer} p99`,
  ];
  const table = new Table({ head, style: { head: [], border: [] } });
  for (const { nodes, step, ours, theirs } of compared) {
    const [our, their] = [median(ours, 'perSecond'), median(theirs, 'perSecond')];
    const latencies = (['p50Ms', 'p99Ms'] as const).flatMap((which) =>
      [ours, theirs].map((results) => median(results, which).toFixed(2)),
    );
    const rates = [our, their].map((rate) => Math.round(rate).toLocaleString('en'));
    table.push([String(nodes), step, ...rates, (our / their).toFixed(2), ...latencies]);
  }
  const rounds = compared[0]?.ours.length ?? 0;
  return `Medians of ${rounds} ${rounds === 1 ? 'round' : 'rounds'}, alternating.\n\n${table.toString()}`;
}
