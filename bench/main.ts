/**
 * The entry point of `./scripts/bench`. By default it measures the limits of this machine and then clusters of one and
 * three nodes. Its subcommands measure failover, catching up, restarts, a large state and the projection.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, CommanderError } from 'commander';
import { measureDisk } from './ceilings/disk';
import { measureGrpc } from './ceilings/grpc';
import { type ClusterRun, runCluster } from './cluster-run';
import { catchUpText, measureCatchUp } from './faults/catch-up';
import { failoverText, measureFailover } from './faults/failover';
import { measureRestart, restartText } from './faults/restart';
import { MAX_TOKEN_POSITIONS } from '../src/group/consistency-token';
import { type PartitionRun, partitionsText, runPartitions } from './partition-run';
import { measureProjection, type ProjectionFigures, projectionText } from './projection/measure';
import { optimiseEarly } from '../src/platform/tuning/early-optimisation';
import { compareWithPeer, comparisonText, PEERS } from './peers/comparison';
import { idleGroupsText, measureIdleGroups } from './groups/idle-groups';
import { measureRollingRestart, rollingRestartText } from './groups/rolling-restart';
import { largeStateText, measureLargeState } from './large-state';
import { machine, type Report, reportText } from './report';

const DEFAULT_SECONDS = 6;
const QUICK_SECONDS = 1;
const DEFAULT_ROUNDS = 5;
/** Many short rounds, since the differences are smaller than the noise of a shared machine. */
const LARGE_STATE_ROUNDS = { rounds: 15, seconds: 2 };
const CATCH_UP_SECONDS = 15;
const CATCH_UP_TIMEOUT_SECONDS = 1_800;
/** Number of concurrent callers in the --partitions benchmark. */
const IN_FLIGHT = 64;
const EXIT_USAGE = 2;
const EXIT_INTERRUPTED = 130;

interface Options {
  readonly quick: boolean;
  readonly seconds?: string;
  readonly json: boolean;
  readonly nodes: string;
  readonly accounts: string;
  readonly database: string;
  readonly partitions?: string;
  readonly crossing?: string;
  readonly peer?: string;
  readonly peerCommand?: string;
  readonly rounds?: string;
}

/** Creates a command's action. The action only selects the measurement, which runs after parsing. */
type ActionFactory = <T>(run: (options: T, signal: AbortSignal) => Promise<string>) => (options: T) => void;

/** Parses the command line. Returns the measurement to run, which resolves to the text to print. */
function parse(argv: readonly string[]): (signal: AbortSignal) => Promise<string> {
  let chosen: ((signal: AbortSignal) => Promise<string>) | undefined;
  const actionFor: ActionFactory = (run) => (options) => {
    chosen = (signal) => run(options, signal);
  };
  const program = new Command('scripts/bench')
    .description('Measures this machine, then a cluster of one node and one of three nodes on it.')
    .option('--quick', `only ${QUICK_SECONDS} s per step, to check that everything works`, false)
    .option('--seconds <n>', `seconds per step (default: ${DEFAULT_SECONDS})`)
    .option('--json', 'print the report as a JSON document', false)
    .option('--nodes <n,...>', 'sizes of the clusters to measure', '1,3')
    .option('--accounts <n>', 'number of accounts', '1000')
    .option('--database <off|embedded|url>', 'the projection of every node', 'off')
    .option('--partitions <n,...>', 'measure only single transfers, with these partition counts, such as 1,2,4')
    .option('--crossing <share>', 'with --partitions: share of the transfers across partitions (default: 0.5)')
    .option(`--peer <${Object.keys(PEERS).join('|')}>`, 'another system to compare with, in alternating rounds')
    .option('--peer-command <program>', 'its server executable (default: found on PATH)')
    .option('--rounds <n>', `with --peer: number of rounds (default: ${DEFAULT_ROUNDS})`)
    .allowExcessArguments(false)
    // Some subcommands have options with the same names as those above.
    .enablePositionalOptions()
    .exitOverride()
    .action(actionFor(suite));
  addCommands(program, actionFor);
  program.parse(argv, { from: 'user' });
  if (!chosen) throw new CommanderError(EXIT_USAGE, 'bench', 'nothing to measure; see --help');
  return chosen;
}

function addCommands(program: Command, actionFor: ActionFactory): void {
  program
    .command('failover')
    .description('how long no write is acknowledged after the leader of three nodes has ended')
    .option('--kills <n>', 'leaders ended by SIGKILL', '50')
    .option('--stops <n>', 'leaders ended by SIGTERM', '50')
    .action(actionFor(failover));
  program
    .command('catch-up')
    .description('how long a node takes to catch up after it was away, and how this affects writes')
    .option('--gigabytes <n>', 'GB by which the log grows while the node is away', '10')
    .option('--nice <n>', 'priority of the returning node, 0 to 19; 19 approximates a separate machine', '0')
    .option('--transfers <n>', 'transfers in the state, which determine the size of the snapshot', '2000000')
    .action(actionFor(catchUp));
  program
    .command('restart')
    .description('how long a node takes to restart')
    .option('--transfers <n>', 'transfers in its log', '10000000')
    .option('--starts <n>', 'starts without and with a snapshot', '3')
    .action(actionFor(restart));
  program
    .command('large-state')
    .description('throughput of packed rows with a large and a small state, with a hot account and with random ids')
    .option('--transfers <n>', 'transfers in the large state', '50000000')
    .action(actionFor(largeState));
  program
    .command('idle-groups')
    .description('CPU and memory use of three idle nodes, without and with many groups')
    .option('--groups <n>', 'partitions of a stream', '1000')
    .option('--for <seconds>', 'length of each of the two measurements', '30')
    .option('--settle <seconds>', 'time to wait before each measurement', '20')
    .action(actionFor(idleGroups));
  program
    .command('rolling-restart')
    .description('how long each partition of a stream takes no records while the nodes restart in turn')
    .option('--partitions <n>', 'partitions that are written to', '64')
    .action(actionFor(rollingRestart));
  program
    .command('projection')
    .description('how fast rows are written, rebuilt and read, in the embedded Postgres and in a server')
    .option('--transfers <n>', 'number of transfers', '1000000')
    .option('--wallets <n>', 'number of accounts', '10000')
    .option('--reads <n>', 'past balances to read, for each kind of query', '2000')
    .option('--ids <v7|random>', 'ids in order of time, as clients create them, or random ones', 'v7')
    .option('--postgres <url>', 'a database for the measurement, whose schema "ledger" is deleted')
    .option('--embedded-transfers <n>', 'number of transfers for the embedded Postgres, if different')
    .option('--no-embedded', 'measure only the server')
    .option('--replay', 'also measure how fast a node replays its log, as `restart` does', false)
    .action(actionFor(projection));
}

function parseInteger(name: string, value: string, low: number, high: number): number {
  const number = /^\d{1,9}$/.test(value) ? Number(value) : Number.NaN;
  if (number >= low && number <= high) return number;
  throw usageError(name, value, `a whole number from ${low} to ${high}`);
}

function usageError(name: string, value: string, expected: string): CommanderError {
  return new CommanderError(EXIT_USAGE, 'bench', `${name}: "${value}" is not ${expected}`);
}

function parseSizes(options: Options): { secondsPerStep: number; accounts: number; sizes: number[] } {
  return {
    secondsPerStep: options.quick
      ? QUICK_SECONDS
      : parseInteger('--seconds', options.seconds ?? String(DEFAULT_SECONDS), 1, 3600),
    accounts: parseInteger('--accounts', options.accounts, 2, 1_000_000),
    sizes: options.nodes.split(',').map((size) => parseInteger('--nodes', size.trim(), 1, 9)),
  };
}

async function measure(options: Options, signal: AbortSignal): Promise<Report> {
  const { secondsPerStep, accounts, sizes } = parseSizes(options);
  const { database } = options;
  onStep('disk');
  const ceilingSeconds = Math.min(secondsPerStep, 3);
  const folder = mkdtempSync(join(tmpdir(), 'ledger-bench-'));
  const disk = await measureDisk(folder, ceilingSeconds, signal).finally(() => rmSync(folder, { recursive: true }));
  onStep('gRPC');
  const grpc = await measureGrpc(ceilingSeconds, signal);
  const clusters: ClusterRun[] = [];
  for (const nodes of sizes) {
    if (signal.aborted) break;
    clusters.push(await runCluster({ nodes, seconds: secondsPerStep, accounts, database, signal, onStep }));
  }
  return { machine: machine(), database, secondsPerStep, disk, grpc, clusters };
}

async function suite(options: Options, signal: AbortSignal): Promise<string> {
  if (options.partitions !== undefined) return partitioned(options, options.partitions, signal);
  if (options.crossing !== undefined)
    throw new CommanderError(EXIT_USAGE, 'bench', '--crossing is only for --partitions');
  if (options.peer !== undefined) return compare(options, options.peer, signal);
  const strayFlag = options.peerCommand === undefined ? options.rounds && '--rounds' : '--peer-command';
  if (strayFlag) throw new CommanderError(EXIT_USAGE, 'bench', `${strayFlag} is only for --peer`);
  const report = await measure(options, signal);
  return options.json ? JSON.stringify(report) : reportText(report);
}

async function partitioned(options: Options, counts: string, signal: AbortSignal): Promise<string> {
  const { secondsPerStep: seconds, accounts, sizes } = parseSizes(options);
  const crossing = Number(options.crossing ?? '0.5');
  if (!(crossing >= 0 && crossing <= 1))
    throw usageError('--crossing', String(options.crossing), 'a share from 0 to 1');
  const runs: PartitionRun[] = [];
  const nodes = Math.max(...sizes);
  for (const partitions of counts
    .split(',')
    .map((count) => parseInteger('--partitions', count.trim(), 1, MAX_TOKEN_POSITIONS))) {
    if (signal.aborted) break;
    onStep(`${nodes} nodes, ${partitions} partitions`);
    runs.push(await runPartitions({ nodes, partitions, crossing, accounts, inFlight: IN_FLIGHT, seconds, signal }));
  }
  return options.json
    ? JSON.stringify({ machine: machine(), nodes, crossing, runs })
    : partitionsText(runs, nodes, crossing);
}

async function compare(options: Options, peer: string, signal: AbortSignal): Promise<string> {
  if (!Object.hasOwn(PEERS, peer)) throw usageError('--peer', peer, `one of ${Object.keys(PEERS).join(', ')}`);
  if (options.database !== 'off') throw usageError('--database', options.database, 'off, as it has to be with --peer');
  const { secondsPerStep: seconds, accounts, sizes } = parseSizes(options);
  const rounds = parseInteger('--rounds', options.rounds ?? String(DEFAULT_ROUNDS), 1, 100);
  const command = options.peerCommand;
  const compared = await compareWithPeer({ peer, command, sizes, rounds, seconds, accounts, signal, onStep });
  return options.json ? JSON.stringify({ machine: machine(), peer, compared }) : comparisonText(compared, peer);
}

async function failover(options: { kills: string; stops: string }, signal: AbortSignal): Promise<string> {
  const kills = parseInteger('--kills', options.kills, 0, 1_000);
  const stops = parseInteger('--stops', options.stops, 0, 1_000);
  return failoverText(await measureFailover({ kills, stops, signal, onStep }));
}

async function catchUp(
  options: { gigabytes: string; transfers: string; nice: string },
  signal: AbortSignal,
): Promise<string> {
  const gigabytes = parseInteger('--gigabytes', options.gigabytes, 1, 1_000);
  const transfers = parseInteger('--transfers', options.transfers, 1, 100_000_000);
  const limits = { seconds: CATCH_UP_SECONDS, timeoutSeconds: CATCH_UP_TIMEOUT_SECONDS };
  const nice = parseInteger('--nice', options.nice, 0, 19);
  return catchUpText(await measureCatchUp({ gigabytes, transfers, nice, ...limits, signal, onStep }), gigabytes);
}

async function restart(options: { transfers: string; starts: string }, signal: AbortSignal): Promise<string> {
  const transfers = parseInteger('--transfers', options.transfers, 1, 100_000_000);
  const starts = parseInteger('--starts', options.starts, 1, 20);
  return restartText(await measureRestart({ transfers, starts, signal, onStep }), transfers);
}

async function largeState(options: { transfers: string }, signal: AbortSignal): Promise<string> {
  const transfers = parseInteger('--transfers', options.transfers, 1, 500_000_000);
  return largeStateText(await measureLargeState({ transfers, ...LARGE_STATE_ROUNDS, signal, onStep }));
}

async function idleGroups(
  options: { groups: string; for: string; settle: string },
  signal: AbortSignal,
): Promise<string> {
  const groups = parseInteger('--groups', options.groups, 1, 1_024);
  const seconds = parseInteger('--for', options.for, 1, 3_600);
  const settlingSeconds = parseInteger('--settle', options.settle, 0, 3_600);
  return idleGroupsText(await measureIdleGroups({ groups, seconds, settlingSeconds, signal, onStep }));
}

async function rollingRestart(options: { partitions: string }, signal: AbortSignal): Promise<string> {
  const partitions = parseInteger('--partitions', options.partitions, 1, 1_024);
  return rollingRestartText(await measureRollingRestart({ partitions, signal, onStep }));
}

interface ProjectionOptions {
  readonly transfers: string;
  readonly wallets: string;
  readonly reads: string;
  readonly ids: string;
  readonly postgres?: string;
  readonly embeddedTransfers?: string;
  readonly embedded: boolean;
  readonly replay: boolean;
}

async function projection(options: ProjectionOptions, signal: AbortSignal): Promise<string> {
  const transfers = parseInteger('--transfers', options.transfers, 1_000, 100_000_000);
  const embeddedTransfers = parseInteger(
    '--embedded-transfers',
    options.embeddedTransfers ?? options.transfers,
    1_000,
    transfers,
  );
  const accounts = parseInteger('--wallets', options.wallets, 2, 1_000_000);
  const reads = parseInteger('--reads', options.reads, 1, 1_000_000);
  const { ids, postgres: url } = options;
  if (ids !== 'v7' && ids !== 'random') throw usageError('--ids', ids, 'v7 or random');
  const common = { accounts, ids, reads, signal, onStep } as const;
  const figures: ProjectionFigures[] = [];
  if (options.embedded)
    figures.push(await measureProjection({ ...common, transfers: embeddedTransfers, url: undefined }));
  if (url) figures.push(await measureProjection({ ...common, transfers, url }));
  const text = projectionText(figures, { accounts, ids });
  if (!options.replay) return text;
  return `${text}\n${restartText(await measureRestart({ transfers, starts: 1, signal, onStep }), transfers)}`;
}

function onStep(name: string): void {
  process.stderr.write(`${name} …\n`);
}

/** @returns the exit status */
export async function main(argv: readonly string[], print: (text: string) => void): Promise<number> {
  optimiseEarly();
  const interrupted = new AbortController();
  // Abort the current step and then stop the nodes, which also receive the terminal's signal directly.
  process.once('SIGINT', () => interrupted.abort());
  process.once('SIGTERM', () => interrupted.abort());
  try {
    const text = await parse(argv)(interrupted.signal);
    if (interrupted.signal.aborted) return EXIT_INTERRUPTED;
    print(`${text}\n`);
    return 0;
  } catch (error) {
    if (interrupted.signal.aborted) return EXIT_INTERRUPTED;
    if (error instanceof CommanderError) {
      if (error.code === 'bench') process.stderr.write(`scripts/bench: ${error.message}\n`);
      return error.exitCode === 0 ? 0 : EXIT_USAGE;
    }
    throw error;
  }
}
