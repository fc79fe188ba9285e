/** `./scripts/bench burst`: orders on new nodes, from a client with default settings and very many callers. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type Command } from 'commander';
import { valueOf } from '../src/bench/metrics-text';
import { LedgerClient, LedgerError } from '../src/client';
import { parseInteger, parseNames, parseSeconds } from './arguments';
import { orderOf, SELLERS, Shop } from './orders/shop';
import { memoryOf } from './process-memory';
import { onStep, sayResult } from './progress';
import { machine, machineText } from './report';

const CLIENTS = ['typescript', 'go', 'python'] as const;
const ROOT = join(__dirname, '..');
const BUYERS = 2_000;
const HEADER = [
  '| client | in flight | successful in time | ratio | successful later | not done | unknown | new terms | largest node |',
  '| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |',
];
const run = promisify(execFile);

type BurstFlags = Record<'clients' | 'inFlight' | 'nodes' | 'partitions' | 'rounds' | 'seconds', string>;
/** The number of calls with each ending. The load generators of Go and Python print the same object. */
type Endings = Record<'inTime' | 'later' | 'notDone' | 'unknown', number>;

interface Burst extends Record<'inFlight' | 'nodes' | 'partitions' | 'seconds', number> {
  readonly client: (typeof CLIENTS)[number];
  readonly signal: AbortSignal;
}

export function addBurstOptions(command: Command): Command {
  return command
    .description('successful orders and unknown outcomes when new nodes get far more calls than usual')
    .option('--clients <name,...>', CLIENTS.join(', '), 'typescript')
    .option('--in-flight <n,...>', 'concurrent orders; the ratios refer to the first number', '256,2560,20000')
    .option('--nodes <n>', 'nodes of each cluster', '3')
    .option('--partitions <n>', 'partitions of the ledger; the accounts have no placement keys', '1')
    .option('--rounds <n>', 'rounds, with a new cluster for each load', '3')
    .option('--seconds <n>', 'seconds in which orders are started', '10');
}

/** Returns a Markdown table. */
export async function measureBurst(flags: BurstFlags, signal: AbortSignal): Promise<string> {
  const clients = parseNames('--clients', flags.clients, CLIENTS);
  const loads = flags.inFlight.split(',').map((count) => parseInteger('--in-flight', count.trim(), 1, 1_000_000));
  const nodes = parseInteger('--nodes', flags.nodes, 1, 9);
  const partitions = parseInteger('--partitions', flags.partitions, 1, 64);
  const rounds = parseInteger('--rounds', flags.rounds, 1, 100);
  const seconds = parseSeconds('--seconds', flags.seconds);
  const rows: string[] = [];
  for (const client of Array.from({ length: rounds }, () => clients).flat()) {
    let usual: number | undefined;
    for (const inFlight of loads) {
      signal.throwIfAborted();
      onStep(`${client}, ${inFlight} in flight`);
      const result = await measureOne({ client, inFlight, nodes, partitions, seconds, signal });
      const { inTime, later, notDone, unknown, newTerms, peakMiB } = result;
      usual ??= inTime;
      const ratio = usual > 0 ? (inTime / usual).toFixed(2) : '';
      const percent = ((100 * unknown) / (inTime + later + notDone + unknown)).toFixed(2);
      const cells = [client, inFlight, inTime, ratio, later, notDone, `${unknown} (${percent} %)`, newTerms];
      rows.push(`| ${cells.join(' | ')} | ${peakMiB} MiB |`);
      sayResult(rows.at(-1)!);
    }
  }
  const setting = `Orders are started for ${seconds} s. Nodes: ${nodes}; partitions: ${partitions}; ${machineText(machine())}.`;
  return [...HEADER, ...rows, '', setting].join('\n');
}

async function measureOne(burst: Burst): Promise<Endings & { newTerms: number; peakMiB: number }> {
  const { nodes, partitions } = burst;
  const shop = await Shop.start({
    nodes,
    partitions,
    buyers: BUYERS,
    database: 'off',
    isSecure: false,
    mayElect: true,
  });
  try {
    const term = await termOf(shop);
    const endings = await (burst.client === 'typescript' ? placeOrders(shop, burst) : runGenerator(shop, burst));
    const peakMiB = Math.max(...shop.cluster.nodes.map(({ pid }) => memoryOf(pid).peak));
    return { ...endings, newTerms: (await termOf(shop)) - term, peakMiB };
  } finally {
    await shop.close();
  }
}

/** Adds up the terms of all partitions. A planned handover begins a term just as an election does. */
async function termOf({ cluster }: Shop): Promise<number> {
  return valueOf(await cluster.node(0).metrics(), 'ledger_raft_term');
}

async function placeOrders(shop: Shop, { inFlight, seconds, signal }: Burst): Promise<Endings> {
  const client = await LedgerClient.connect({ addresses: shop.cluster.addresses, refusals: 'return' });
  const endings: Endings = { inTime: 0, later: 0, notDone: 0, unknown: 0 };
  const endAt = performance.now() + seconds * 1_000;
  const order = async (): Promise<keyof Endings> => {
    try {
      const { result } = await client.send(orderOf(shop.orders++, BUYERS));
      if (result === 'ok') return performance.now() < endAt ? 'inTime' : 'later';
      return result === 'transfer_under_way' ? 'unknown' : 'notDone';
    } catch (error) {
      if (!(error instanceof LedgerError)) throw error;
      return error.outcomeUnknown ? 'unknown' : 'notDone';
    }
  };
  const caller = async (): Promise<void> => {
    while (performance.now() < endAt && !signal.aborted) endings[await order()]++;
  };
  await Promise.all(Array.from({ length: inFlight }, caller)).finally(() => client.close());
  return endings;
}

async function runGenerator({ cluster }: Shop, { client, inFlight, seconds, signal }: Burst): Promise<Endings> {
  const job = JSON.stringify({ addresses: cluster.addresses, inFlight, seconds, buyers: BUYERS, sellers: SELLERS });
  const goProgram = join(cluster.folder, 'go-burst');
  if (client === 'go')
    await run('go', ['build', '-o', goProgram, './internal/burst'], { cwd: join(ROOT, 'clients/go'), signal });
  const { stdout } = await (client === 'go'
    ? run(goProgram, [job], { signal })
    : run(join(ROOT, 'scripts/clients'), ['python', join(ROOT, 'clients/python/tests/burst.py'), job], { signal }));
  return JSON.parse(stdout) as Endings;
}
