/** `./scripts/bench costs`: the processor time that the nodes spend on one request, beside that of another version. */
import { type Command } from 'commander';
import { type ClusterProcess } from '../../src/bench/cluster-process';
import { valueOf } from '../../src/bench/metrics-text';
import { parseBaseline, parseInteger, parseNames, parseSeconds } from '../arguments';
import { medianOf, type Rounds, runAlternating } from '../load/alternating-runs';
import { figure, markdownTable } from '../orders/markdown-table';
import { onStep, sayDuration, sayResult } from '../progress';
import { machine, machineText } from '../report';
import { COST_LINES, type CostedLoad, type CostLine, type LineOptions, type StartedLine } from './lines';

const LINE_NAMES = Object.keys(COST_LINES) as CostLine[];
const WARM_UP_ROUNDS = 2;
/** A line takes about this many times as long as its rounds, because of its preparation or its second load. */
const OVERHEAD_FACTOR = 1.8;
const HEADER = ['processor time of all nodes', 'this version', 'the baseline', 'ratio', 'range of the rounds'];

interface CostFlags extends Record<'lines' | 'nodes' | 'rounds' | 'seconds', string> {
  readonly baseline?: string;
}

export function addCostOptions(command: Command): Command {
  return command
    .description('processor time of orders, refunds, lookups and packed rows; takes about a minute for each line')
    .option('--lines <name,...>', 'the requests to measure', LINE_NAMES.join(','))
    .option('--baseline <folder>', 'a built checkout of another version, which runs in alternating rounds')
    .option('--nodes <n>', 'nodes of each cluster', '1')
    .option('--rounds <n>', 'rounds, after the warm-up', '6')
    .option('--seconds <n>', 'seconds per load and round', '2');
}

export async function measureCosts(flags: CostFlags, signal: AbortSignal): Promise<string> {
  const lines = parseNames('--lines', flags.lines, LINE_NAMES);
  const nodes = parseInteger('--nodes', flags.nodes, 1, 9);
  const rounds = parseInteger('--rounds', flags.rounds, 1, 100);
  const seconds = parseSeconds('--seconds', flags.seconds);
  const program = parseBaseline(flags.baseline);
  const versions = [{ nodes, signal }, ...(program ? [{ nodes, signal, program }] : [])];
  sayDuration(lines.length * versions.length * (WARM_UP_ROUNDS + rounds) * seconds * OVERHEAD_FACTOR);
  const rows: string[][] = [];
  for (const line of lines) {
    signal.throwIfAborted();
    onStep(line);
    const measured = await measureLine(line, versions, { rounds, seconds, signal });
    for (const row of measured) sayResult(row.join(' | '));
    rows.push(...measured);
  }
  const setting = `Nodes: ${nodes}; ${machineText(machine())}.`;
  return `${markdownTable(HEADER, rows)}\n\nMedians of ${rounds} alternating rounds of ${seconds} s. ${setting}`;
}

/** Resolves to the rows of the table. */
async function measureLine(line: CostLine, versions: readonly LineOptions[], rounds: Rounds): Promise<string[][]> {
  const started: StartedLine[] = [];
  try {
    for (const version of versions) started.push(await COST_LINES[line](version));
    const runs = started.flatMap(({ cluster, loads }) =>
      loads.map((load) => (seconds: number) => microsPerItem(cluster, load, seconds)),
    );
    for (const run of runs) for (let i = 0; i < WARM_UP_ROUNDS; i++) await run(rounds.seconds);
    const micros = await runAlternating(runs, rounds);
    const { loads } = started[0]!;
    return loads.flatMap(({ title }, i) => {
      const [own, baseline] = started.map((_, version) => micros[version * loads.length + i]!);
      const row = rowOf(title, ' µs', own!, baseline);
      if (i === 0) return [row];
      const relative = baseline && ratiosOf(baseline, micros[loads.length]!);
      return [row, rowOf('relative to the load alone', '', ratiosOf(own!, micros[0]!), relative)];
    });
  } finally {
    for (const one of started) await one.close();
  }
}

async function microsPerItem(cluster: ClusterProcess, load: CostedLoad, seconds: number): Promise<number> {
  const cpuSeconds = async (): Promise<number> =>
    (await Promise.all(cluster.nodes.map((node) => node.metrics()))).reduce(
      (sum, metrics) => sum + valueOf(metrics, 'process_cpu_seconds_total'),
      0,
    );
  await load.prepare?.(seconds);
  const before = await cpuSeconds();
  const { items } = await load.run(seconds);
  return (1e6 * ((await cpuSeconds()) - before)) / items;
}

/** Divides round by round, which cancels out how the machine's speed changes between rounds. */
function ratiosOf(values: readonly number[], base: readonly number[]): number[] {
  return values.map((value, round) => value / base[round]!);
}

function rowOf(title: string, unit: string, own: readonly number[], baseline: readonly number[] | undefined): string[] {
  const cell = (values: readonly number[]): string => `${figure(medianOf([...values]), 2)}${unit}`;
  if (baseline === undefined) return [title, cell(own), '', '', ''];
  const ratios = ratiosOf(own, baseline);
  const range = `${figure(Math.min(...ratios), 2)}–${figure(Math.max(...ratios), 2)}`;
  return [title, cell(own), cell(baseline), figure(medianOf(ratios), 2), range];
}
