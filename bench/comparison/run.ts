/** Measures ledger-node and other systems in alternating rounds, so that all see the same machine conditions. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Rounds, runAlternating } from '../load/alternating-runs';
import { type Load } from '../load/load';
import { type Build, LedgerCluster } from './ledger-cluster';
import { type Comparison, type LineName, LINES, type PeerName, PEERS } from './lines';
import { type Row } from './table';

/** Typical times for the estimate: to start a cluster or a peer, and to wait for an idle machine before a run. */
const START_SECONDS = 4;
const SETTLE_SECONDS = 0.3;
/** Typical time that the embedded Postgres needs to catch up, per second of load. */
const PROJECTION_SHARE = 0.4;
/** V8 optimizes code by how often it has run, so a slow load repeats its warm-up until it has made this many calls. */
const WARM_UP_ITEMS = 30_000;
const MAX_WARM_UP_RUNS = 3;
const TYPICAL_WARM_UP_RUNS = 2;

export interface ComparisonOptions extends Rounds {
  readonly comparisons: readonly Comparison[];
  /** The lines that are also measured with the embedded Postgres. */
  readonly embedded: readonly LineName[];
  /** The paths of the peers' server executables. */
  readonly commands: Partial<Record<PeerName, string>>;
  readonly baseline: Build | undefined;
  readonly accounts: number;
  /** Minimum number of seconds for which each load runs before its first round. */
  readonly warmUpSeconds: number;
  readonly onStep: (name: string) => void;
  readonly onRow: (row: Row) => void;
}

/** The other side of a comparison. */
interface Opponent {
  readonly title: string;
  prepare(comparison: Comparison): Promise<Load>;
  close(): Promise<void>;
}

interface OurClusters {
  readonly plain: LedgerCluster;
  readonly withPostgres: LedgerCluster | undefined;
}

export function estimateSeconds(options: ComparisonOptions): number {
  const { comparisons, embedded, rounds, seconds, warmUpSeconds } = options;
  const lines = comparisons.flatMap((comparison) => comparison.lines);
  const projected = lines.filter((line) => embedded.includes(line)).length;
  const loads = comparisons.length + lines.length + projected * (1 + PROJECTION_SHARE);
  const starts = new Set(comparisons.map(({ peer }) => peer)).size + (projected > 0 ? 2 : 1);
  return starts * START_SECONDS + loads * (TYPICAL_WARM_UP_RUNS * warmUpSeconds + rounds * (seconds + SETTLE_SECONDS));
}

/** Our clusters run throughout. Each peer runs only during its own comparisons. */
export async function runComparisons(nodes: number, options: ComparisonOptions): Promise<Row[]> {
  const { comparisons, embedded, accounts, signal, onStep } = options;
  const started: LedgerCluster[] = [];
  const start = async (database: 'off' | 'embedded'): Promise<LedgerCluster> => {
    onStep(`starting ledger-node ${database === 'off' ? 'without a database' : 'with the embedded Postgres'}`);
    const cluster = await LedgerCluster.start({ nodes, accounts, database, signal });
    started.push(cluster);
    return cluster;
  };
  const rows: Row[] = [];
  try {
    const needsPostgres = comparisons.some(({ lines }) => lines.some((line) => embedded.includes(line)));
    const ours = { plain: await start('off'), withPostgres: needsPostgres ? await start('embedded') : undefined };
    for (const peer of new Set(comparisons.map((comparison) => comparison.peer))) {
      signal.throwIfAborted();
      onStep(`starting ${peer}`);
      const opponent = await (peer === 'baseline' ? startBaseline(nodes, options) : startPeer(peer, nodes, options));
      try {
        for (const comparison of comparisons.filter((candidate) => candidate.peer === peer)) {
          rows.push(...(await compare(comparison, ours, opponent, options)));
        }
      } finally {
        await opponent.close();
      }
    }
    return rows;
  } finally {
    for (const cluster of started) await cluster.close();
  }
}

async function compare(
  comparison: Comparison,
  { plain, withPostgres }: OurClusters,
  opponent: Opponent,
  options: ComparisonOptions,
): Promise<Row[]> {
  const { lines } = comparison;
  options.onStep(lines.join(', '));
  const projected = lines.filter((line) => options.embedded.includes(line));
  const loads = [await opponent.prepare(comparison)];
  for (const line of lines) loads.push(await LINES[line].prepare(plain));
  for (const line of projected) loads.push(await projectedLoad(line, withPostgres!));
  // A single caller runs code that the loads with many callers have already warmed up.
  const minItems = comparison.inFlight === 1 ? 0 : WARM_UP_ITEMS;
  for (const load of loads) await warmUp(load, options.warmUpSeconds, minItems);
  const [theirs = [], ...results] = await runAlternating(loads, options);
  options.signal.throwIfAborted();
  const rows = lines.map((line, i) => ({
    nodes: plain.processes.nodes.length,
    load: LINES[line].title,
    peer: opponent.title,
    ours: results[i]!,
    theirs,
    embedded: projected.includes(line) ? results[lines.length + projected.indexOf(line)] : undefined,
  }));
  for (const row of rows) options.onRow(row);
  return rows;
}

async function warmUp(load: Load, seconds: number, minItems: number): Promise<void> {
  let items = 0;
  for (let run = 0; run < MAX_WARM_UP_RUNS; run++) {
    items += (await load(seconds)).perSecond * seconds;
    if (items >= minItems) return;
  }
}

/** After each run the projection catches up, so that it does not take processor time from the next load. */
async function projectedLoad(line: LineName, cluster: LedgerCluster): Promise<Load> {
  const load = await LINES[line].prepare(cluster);
  await cluster.untilProjected();
  return async (seconds) => {
    const result = await load(seconds);
    await cluster.untilProjected();
    return result;
  };
}

async function startPeer(name: PeerName, nodes: number, options: ComparisonOptions): Promise<Opponent> {
  const { accounts, signal, commands } = options;
  const folder = mkdtempSync(join(tmpdir(), `ledger-bench-${name}-`));
  const removeFolder = (): void => rmSync(folder, { recursive: true, force: true, maxRetries: 3 });
  try {
    const cluster = await PEERS[name].start({ nodes, accounts, folder, command: commands[name] ?? '', signal });
    return {
      title: PEERS[name].title,
      prepare: (comparison) => cluster.prepare(comparison),
      close: () => cluster.close().finally(removeFolder),
    };
  } catch (error) {
    removeFolder();
    throw error;
  }
}

async function startBaseline(nodes: number, { accounts, baseline, signal }: ComparisonOptions): Promise<Opponent> {
  const cluster = await LedgerCluster.start({ nodes, accounts, database: 'off', build: baseline!, signal });
  return {
    title: 'baseline',
    prepare: ({ lines }) => LINES[lines[0]!].prepare(cluster),
    close: () => cluster.close(),
  };
}
