/** Compares the Go client with the TypeScript client, and the Python client with itself making unary calls. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { LedgerCluster } from './comparison/ledger-cluster';
import { LINES } from './comparison/lines';
import { median, medianRatio, type Rounds, runAlternating } from './load/alternating-runs';
import { type Load, type Rate, VALUE_BYTES } from './load/load';
import { onStep, sayResult } from './progress';
import { machine, machineText } from './report';

export const CLIENT_LINES = ['transaction', 'balance', 'produce'] as const;
type ClientLine = (typeof CLIENT_LINES)[number];

const ROOT = join(__dirname, '..');
const HEADER = [
  '| 3 nodes | TypeScript | Go | ratio | Python, unary | Python | ratio |',
  '| --- | ---: | ---: | ---: | ---: | ---: | ---: |',
];
const run = promisify(execFile);

/** Returns a Markdown table. */
export async function measureClients(lines: readonly ClientLine[], rounds: Rounds): Promise<string> {
  const { signal } = rounds;
  const cluster = await LedgerCluster.start({ nodes: 3, accounts: 1000, database: 'off', signal });
  try {
    const goProgram = join(cluster.processes.folder, 'go-load');
    await run('go', ['build', '-o', goProgram, './internal/load'], { cwd: join(ROOT, 'clients', 'go'), signal });
    const rows: string[] = [];
    for (const line of lines) {
      onStep(line);
      rows.push(await measureLine(cluster, line, goProgram, rounds));
      sayResult(rows.at(-1)!);
    }
    const method = `Medians of ${rounds.rounds} alternating rounds of ${rounds.seconds} s; ${machineText(machine())}.`;
    return [...HEADER, ...rows, '', method].join('\n');
  } finally {
    await cluster.close();
  }
}

async function measureLine(
  cluster: LedgerCluster,
  line: ClientLine,
  goProgram: string,
  rounds: Rounds,
): Promise<string> {
  const { processes, workload, signal } = cluster;
  const job = {
    line,
    addresses: processes.addresses,
    accounts: workload.names,
    inFlight: 256,
    valueBytes: VALUE_BYTES,
  };
  const generator =
    (program: string, args: readonly string[], isUnary: boolean): Load =>
    async (seconds) => {
      const argument = JSON.stringify({ ...job, isUnary, seconds, warmUpSeconds: seconds / 5 });
      return { perSecond: Number((await run(program, [...args, argument], { signal })).stdout) };
    };
  const python = (isUnary: boolean): Load =>
    generator(join(ROOT, 'scripts', 'clients'), ['python', join(ROOT, 'clients/python/tests/load.py')], isUnary);
  const pairs = [
    [await LINES[line].prepare(cluster), generator(goProgram, [], false)],
    [python(true), python(false)],
  ] as const;
  const cells = [LINES[line].title];
  for (const pair of pairs) {
    // The nodes and the TypeScript client compile their code during this run.
    await pair[0](2 * rounds.seconds);
    const [base = [], results = []] = await runAlternating(pair, rounds);
    cells.push(rateText(base), rateText(results), `**${medianRatio(results, base).toFixed(2)}**`);
  }
  return `| ${cells.join(' | ')} |`;
}

function rateText(results: readonly Rate[]): string {
  return `${Math.round(median(results, 'perSecond')).toLocaleString('en-US')}/s`;
}
