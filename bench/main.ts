/**
 * The entry point of `./scripts/bench`. By default it measures the limits of this machine and then clusters of one and
 * three nodes. It also compares them with other systems. Its subcommands measure latency,
 * failover, catching up, restarts, a large state and the projection.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, CommanderError } from 'commander';
import { STEP_NAMES } from '../src/bench/load/suite';
import { EXIT_USAGE, parseInteger, parseNames, parseSeconds, usage, usageError } from './arguments';
import { measureAccounting } from './accounting';
import { measureArchive } from './archive/measure';
import { addAuditOptions, measureAudit } from './audit';
import { measureDisk } from './ceilings/disk';
import { measureGrpc } from './ceilings/grpc';
import { addBurstOptions, measureBurst } from './burst';
import { CLIENT_LINES, measureClients } from './clients';
import { runCluster } from './cluster-run';
import { addComparisonOptions, compare, type ComparisonFlags, wantsComparison } from './comparison/command';
import { addCostOptions, measureCosts } from './costs/command';
import { catchUpText, measureCatchUp } from './faults/catch-up';
import { failoverText, measureFailover } from './faults/failover';
import { measureRestart, restartText } from './faults/restart';
import { addRolloutOptions, measureRollouts } from './faults/rollout';
import { MAX_TOKEN_POSITIONS } from '../src/placement/consistency-token';
import { MEASURED_HEADER, measuredRow, measureOrderCosts, measurePartitionCosts } from './partitions/partition-costs';
import { type MixResult, PartitionedCluster } from './partitions/partitioned-cluster';
import { measureProjection, type ProjectionFigures, projectionText } from './projection/measure';
import { largeStateText, measureLargeState } from './large-state';
import { estimateLatencySeconds, LATENCY_LINES, measureLatency } from './latency';
import { addAppOptions, measureApp } from './app/command';
import { addOrdersOptions, measureOrders } from './orders/command';
import { addImportOptions, measureImport } from './import';
import { addPackedOptions, measurePacked } from './packed';
import { addStartsOptions, measureStarts } from './starts/command';
import { addSweepOptions, measureSweep } from './sweep';
import { onStep, sayDuration, sayResult } from './progress';
import { type ClusterRun, machine, type Report, reportText } from './report';

const DEFAULT_SECONDS = 6;
const QUICK_SECONDS = 1;
/** Typical time to start a cluster, for the estimate. */
const START_SECONDS = 4;
/** Many short rounds, since the differences are smaller than the noise of a shared machine. */
const LARGE_STATE_ROUNDS = { rounds: 15, seconds: 2 };
const ARCHIVE_ROUND_SECONDS = 5;
const CATCH_UP_SECONDS = 15;
const CATCH_UP_TIMEOUT_SECONDS = 1_800;
/** Number of concurrent callers in the --partitions benchmark. */
const IN_FLIGHT = 64;
const EXIT_INTERRUPTED = 130;

interface Options extends ComparisonFlags {
  readonly database: string;
  readonly partitions?: string;
  readonly crossShare?: string;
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
    .option('--quick', 'very short runs, to check that everything works', false)
    .option(
      '--seconds <n>',
      `seconds per step (default: ${DEFAULT_SECONDS}), or per round of a comparison (default: 3)`,
    )
    .option('--json', 'print the report as a JSON document', false)
    .option('--nodes <n,...>', 'sizes of the clusters (default: 1,3; in a comparison: 3)')
    .option('--accounts <n>', 'number of accounts', '1000')
    .option('--database <off|embedded|url>', 'the projection of every node', 'off')
    .option('--partitions <n,...>', 'measure only single transfers, with these partition counts, such as 1,2,4')
    .option('--cross-share <share>', 'with --partitions: share of the transfers across partitions (default: 0.5)')
    .allowExcessArguments(false)
    // Some subcommands have options with the same names as those above.
    .enablePositionalOptions()
    .exitOverride()
    .action(actionFor(suite));
  addAppOptions(program.command('app')).action(actionFor(measureApp));
  addOrdersOptions(program.command('orders')).action(actionFor(measureOrders));
  addBurstOptions(program.command('burst')).action(actionFor(measureBurst));
  addAuditOptions(program.command('audit')).action(actionFor(measureAudit));
  addPackedOptions(program.command('packed')).action(actionFor(measurePacked));
  addCostOptions(program.command('costs')).action(actionFor(measureCosts));
  addImportOptions(program.command('import')).action(actionFor(measureImport));
  addRolloutOptions(program.command('rollout')).action(actionFor(measureRollouts));
  addStartsOptions(program.command('starts')).action(actionFor(measureStarts));
  addSweepOptions(program.command('sweep')).action(actionFor(measureSweep));
  addCommands(program, actionFor);
  addArchiveCommand(program, actionFor);
  addAccountingCommand(program, actionFor);
  addClientsCommand(program, actionFor);
  addComparisonOptions(program);
  program.parse(argv, { from: 'user' });
  if (!chosen) throw usage('nothing to measure; see --help');
  return chosen;
}

function addCommands(program: Command, actionFor: ActionFactory): void {
  program
    .command('latency')
    .description('p50, p99 and p99.9 at half of the maximum rate, while every node takes a snapshot')
    .option('--lines <name,...>', 'the calls to measure', LATENCY_LINES.join(','))
    .option('--seconds <n>', 'duration of each load at its fixed rate', '15')
    .option('--transfers <n>', 'transfers in the state, which determine the size of the snapshot', '1000000')
    .action(actionFor(latency));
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
    .command('partitions')
    .description('what partitions cost, compared with one partition on three nodes; takes about ten minutes')
    .option('--partitions <n>', 'partitions on three nodes', '4')
    .option('--wide <n>', 'nodes and partitions of a larger cluster; 0 leaves it out', '6')
    .option('--transfers', 'send single transfers instead of orders with placement keys')
    .option(
      '--wide-heartbeat <ms>',
      'with --transfers: heartbeat interval in the comparison with the larger cluster',
      '75',
    )
    .option('--rounds <n>', 'rounds, after the warm-up', '3')
    .option('--seconds <n>', 'seconds per load and round', '3')
    .action(actionFor(partitionCosts));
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

function addClientsCommand(program: Command, actionFor: ActionFactory): void {
  const run = (flags: Record<'lines' | 'rounds' | 'seconds', string>, signal: AbortSignal): Promise<string> =>
    measureClients(parseNames('--lines', flags.lines, CLIENT_LINES), {
      rounds: parseInteger('--rounds', flags.rounds, 1, 100),
      seconds: parseSeconds('--seconds', flags.seconds),
      signal,
    });
  program
    .command('clients')
    .description('rates of the Go and Python clients; needs both languages, and takes about two minutes')
    .option('--lines <name,...>', 'the calls to measure', CLIENT_LINES.join(','))
    .option('--rounds <n>', 'rounds, after the warm-up', '5')
    .option('--seconds <n>', 'seconds per load and round', '1')
    .action(actionFor(run));
}

function addArchiveCommand(program: Command, actionFor: ActionFactory): void {
  const run = (
    options: { url?: string; rounds: string; transfers: string; objects: string },
    signal: AbortSignal,
  ): Promise<string> => {
    const rounds = parseInteger('--rounds', options.rounds, 0, 100);
    const transfers = parseInteger('--transfers', options.transfers, 0, 50_000_000);
    const objects = parseInteger('--objects', options.objects, 0, 2_000_000);
    return measureArchive({
      url: options.url,
      objects,
      rounds,
      seconds: ARCHIVE_ROUND_SECONDS,
      transfers,
      signal,
      onStep,
    });
  };
  program
    .command('archive')
    .description('throughput of packed rows with and without an archive, and the cost of a restore and a refill')
    .option('--url <url>', 'the archive (default: a temporary folder)')
    .option('--rounds <n>', 'rounds with and without an archive; 0 skips them', '6')
    .option('--transfers <n>', 'restore this many transfers, and ten times as many; 0 skips that', '1000000')
    .option('--objects <n>', 'fill a projection from this many log objects; 0 skips that', '30000')
    .action(actionFor(run));
}

function addAccountingCommand(program: Command, actionFor: ActionFactory): void {
  type Flags = Record<'rounds' | 'transfers' | 'wallets' | 'statement', string> &
    Partial<Record<'postgres' | 'keep', string>>;
  const run = (flags: Flags, signal: AbortSignal): Promise<string> =>
    measureAccounting({
      keep: flags.keep,
      postgres: flags.postgres,
      rounds: parseInteger('--rounds', flags.rounds, 0, 100),
      seconds: LARGE_STATE_ROUNDS.seconds,
      sizes: {
        transfers: parseInteger('--transfers', flags.transfers, 1, 100_000_000),
        accounts: parseInteger('--wallets', flags.wallets, 2, 10_000_000),
        statements: [1, 10].map((factor) => factor * parseInteger('--statement', flags.statement, 1, 100_000)),
      },
      signal,
      onStep,
    });
  program
    .command('accounting')
    .description('rate of sends, and time of a label search, of reports and of reconciliation')
    .option('--postgres <url>', 'an empty database (default: the embedded Postgres)')
    .option('--keep <folder>', 'keep the history there, or measure the one that is there')
    .option('--rounds <n>', 'rounds of sends and transactions; 0 skips them', '5')
    .option('--transfers <n>', 'number of transfers', '1000000')
    .option('--wallets <n>', 'number of accounts', '100000')
    .option('--statement <lines>', 'reconcile this many lines, and ten times as many', '10000')
    .action(actionFor(run));
}

function parseSizes(options: Options): { secondsPerStep: number; accounts: number; sizes: number[] } {
  return {
    secondsPerStep: options.quick
      ? QUICK_SECONDS
      : parseSeconds('--seconds', options.seconds ?? String(DEFAULT_SECONDS)),
    accounts: parseInteger('--accounts', options.accounts, 2, 1_000_000),
    sizes: (options.nodes ?? '1,3').split(',').map((size) => parseInteger('--nodes', size.trim(), 1, 9)),
  };
}

async function measure(options: Options, signal: AbortSignal): Promise<Report> {
  const { secondsPerStep, accounts, sizes } = parseSizes(options);
  const { database } = options;
  const ceilingSeconds = Math.min(secondsPerStep, 3);
  // Four ceilings are measured, and the warm-ups of a cluster take about as long as two steps.
  sayDuration(4 * ceilingSeconds + sizes.length * (START_SECONDS + (STEP_NAMES.length + 2) * secondsPerStep));
  onStep('disk');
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
  if (options.crossShare !== undefined && options.partitions === undefined) {
    throw usage('--cross-share needs --partitions');
  }
  if (wantsComparison(options)) {
    if (options.partitions !== undefined) throw usage('A comparison does not support --partitions');
    if (options.database !== 'off') throw usage('A comparison takes --embedded instead of --database');
    return compare(options, signal);
  }
  if (options.partitions !== undefined) return partitioned(options, options.partitions, signal);
  const report = await measure(options, signal);
  return options.json ? JSON.stringify(report) : reportText(report);
}

async function partitioned(options: Options, counts: string, signal: AbortSignal): Promise<string> {
  const { secondsPerStep: seconds, accounts, sizes } = parseSizes(options);
  const crossShare = Number(options.crossShare ?? '0.5');
  if (!(crossShare >= 0 && crossShare <= 1))
    throw usageError('--cross-share', String(options.crossShare), 'a share from 0 to 1');
  const runs: (MixResult & { readonly partitions: number })[] = [];
  const nodes = Math.max(...sizes);
  for (const partitions of counts
    .split(',')
    .map((count) => parseInteger('--partitions', count.trim(), 1, MAX_TOKEN_POSITIONS))) {
    if (signal.aborted) break;
    onStep(`${nodes} nodes, ${partitions} partitions`);
    const mix = { crossShare, inFlight: IN_FLIGHT };
    await PartitionedCluster.use({ nodes, partitions, accounts }, async (cluster) => {
      // The first run only warms up.
      await cluster.run(mix, seconds, signal);
      runs.push({ partitions, ...(await cluster.run(mix, seconds, signal)) });
    });
  }
  return options.json
    ? JSON.stringify({ machine: machine(), nodes, crossShare, runs })
    : [...MEASURED_HEADER, ...runs.map((run) => measuredRow(`--partitions ${run.partitions}`, [run]))].join('\n');
}

function partitionCosts(
  options: Record<'partitions' | 'wide' | 'wideHeartbeat' | 'rounds' | 'seconds', string> & {
    readonly transfers?: boolean;
  },
  signal: AbortSignal,
): Promise<string> {
  return (options.transfers ? measurePartitionCosts : measureOrderCosts)({
    partitions: parseInteger('--partitions', options.partitions, 2, MAX_TOKEN_POSITIONS),
    wideNodes: parseInteger('--wide', options.wide, 0, 9),
    wideHeartbeatMs: parseInteger('--wide-heartbeat', options.wideHeartbeat, 5, 2_500),
    rounds: parseInteger('--rounds', options.rounds, 1, 100),
    seconds: parseSeconds('--seconds', options.seconds),
    signal,
  });
}

function latency(flags: { lines: string; seconds: string; transfers: string }, signal: AbortSignal): Promise<string> {
  const lines = parseNames('--lines', flags.lines, LATENCY_LINES);
  const seconds = parseSeconds('--seconds', flags.seconds);
  const transfers = parseInteger('--transfers', flags.transfers, 0, 100_000_000);
  const options = { lines, seconds, transfers, signal, onStep, onRow: sayResult };
  sayDuration(estimateLatencySeconds(options));
  return measureLatency(options);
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

/** @returns the exit status */
export async function main(argv: readonly string[], print: (text: string) => void): Promise<number> {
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
