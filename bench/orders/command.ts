/** The command line of `./scripts/bench orders`. */
import { type Command, Option } from 'commander';
import { parseBaseline, parseInteger, parseNames, parseSeconds, usage, usageError } from '../arguments';
import { findProgram } from '../comparison/command';
import { sayDuration } from '../progress';
import { machine, machineText } from '../report';
import { measureGrowth } from './growth';
import { OrderRates, type Setup, SETUPS } from './rates';
import { measureStorage } from './storage';

const SETUP_NAMES = Object.keys(SETUPS) as Setup[];
const START_SECONDS = 15;

interface OrdersFlags extends Record<
  'setups' | 'nodes' | 'partitions' | 'buyers' | 'inFlight' | 'rounds' | 'seconds',
  string
> {
  readonly search: boolean;
  readonly baseline?: string;
  readonly growth?: string;
  readonly storage?: boolean;
}

export function addOrdersOptions(command: Command): Command {
  const setups = SETUP_NAMES.map((name) => `${name} (${SETUPS[name]})`).join(', ');
  const growth = new Option(
    '--growth [orders,...]',
    'instead: memory, snapshots, restart, rate and disk of one node at these sizes',
  );
  const storage = new Option(
    '--storage',
    'instead: bytes per order on a node, in Postgres and in the archive, and the cost of reading a block',
  );
  return command
    .description('rate of the order of examples/marketplace, beside the same order in PostgreSQL')
    .option('--setups <name,...>', setups, 'peer,plain,server')
    .option('--search', 'also search for the newest order at half of the rate, in set-ups with a projection', false)
    .option('--baseline <folder>', 'a built checkout of another version, for the set-up baseline')
    .option('--nodes <n>', 'nodes of each cluster', '3')
    .option('--partitions <n>', 'partitions of the ledger; the accounts have no placement keys', '1')
    .option('--buyers <n>', 'buyers, with two accounts each', '20000')
    .option('--in-flight <n>', 'concurrent orders', '256')
    .option('--rounds <n>', 'rounds, after the warm-up', '3')
    .option('--seconds <n>', 'seconds per set-up and round', '30')
    .addOption(
      storage.conflicts(['setups', 'baseline', 'search', 'nodes', 'partitions', 'rounds', 'seconds', 'growth']),
    )
    .addOption(
      growth.preset('1000000,10000000').conflicts(['setups', 'baseline', 'search', 'nodes', 'rounds', 'seconds']),
    );
}

export async function measureOrders(flags: OrdersFlags, signal: AbortSignal): Promise<string> {
  const common = {
    partitions: parseInteger('--partitions', flags.partitions, 1, 64),
    buyers: parseInteger('--buyers', flags.buyers, 100, 10_000_000),
    inFlight: parseInteger('--in-flight', flags.inFlight, 1, 8_192),
    signal,
  };
  const setting = `Partitions: ${common.partitions}; ${common.buyers} buyers; ${common.inFlight} in flight; ${machineText(machine())}.`;
  if (flags.growth !== undefined)
    return `${await measureGrowth({ ...common, sizes: parseSizes(flags.growth) })}\n\n${setting}`;
  if (flags.storage) return `${await measureStorage({ ...common, postgres: findProgram('postgres') })}\n\n${setting}`;
  const setups = parseNames('--setups', flags.setups, SETUP_NAMES);
  const baselineProgram = parseBaseline(flags.baseline);
  if (setups.includes('baseline') !== (baselineProgram !== undefined))
    throw usage('--baseline and the set-up baseline need each other');
  const nodes = parseInteger('--nodes', flags.nodes, 1, 9);
  const rounds = parseInteger('--rounds', flags.rounds, 1, 100);
  const seconds = parseSeconds('--seconds', flags.seconds);
  const searches = setups.filter((setup) => flags.search && (setup === 'server' || setup === 'embedded')).length;
  if (flags.search && searches === 0) throw usage('--search needs the set-up server or embedded');
  const postgres = setups.includes('peer') || setups.includes('server') ? findProgram('postgres') : '';
  sayDuration(setups.length * (START_SECONDS + rounds * seconds) + searches * seconds);
  const tables = await new OrderRates({
    ...common,
    setups,
    nodes,
    rounds,
    seconds,
    postgres,
    baselineProgram,
    search: flags.search,
  }).measure();
  return `${tables}\n\nMedians of ${rounds} alternating rounds of ${seconds} s. Nodes: ${nodes}. ${setting}`;
}

function parseSizes(text: string): number[] {
  const sizes = text.split(',').map((size) => parseInteger('--growth', size.trim(), 100, 100_000_000));
  if (sizes.every((size, i) => size > (sizes[i - 1] ?? 0))) return sizes;
  throw usageError('--growth', text, 'a list of ascending numbers');
}
