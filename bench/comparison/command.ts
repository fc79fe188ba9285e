/** The command line of the comparison: `--compare`, `--peer`, `--baseline` and their options. */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { delimiter, join, resolve } from 'node:path';
import { type Command } from 'commander';
import { parseInteger, parseNames, parseSeconds, usage, usageError } from '../arguments';
import { onStep, sayDuration, sayResult } from '../progress';
import { machine, machineText } from '../report';
import { type Build, buildIn } from './ledger-cluster';
import { type Comparison, DEFAULT_PEERS, type LineName, LINES, type PeerName, PEERS, selectComparisons } from './lines';
import { type ComparisonOptions, estimateSeconds, runComparisons } from './run';
import { type Row, rowText, tableText } from './table';

const DEFAULTS = { rounds: '5', seconds: '3', warmUp: '3', nodes: '3' };
const QUICK = { ...DEFAULTS, rounds: '1', seconds: '0.3', warmUp: '0.1' };
const LINE_NAMES = Object.keys(LINES) as LineName[];
const PEER_NAMES = Object.keys(PEERS) as PeerName[];
/** A sale needs the two shared accounts, a buyer and a seller. */
const MIN_ACCOUNTS = 4;

export interface ComparisonFlags {
  readonly compare?: true;
  readonly peer?: string;
  readonly baseline?: string;
  readonly peerCommand?: string;
  readonly lines?: string;
  readonly embedded?: string;
  readonly rounds?: string;
  readonly warmUp?: string;
  readonly seconds?: string;
  readonly nodes?: string;
  readonly accounts: string;
  readonly quick: boolean;
  readonly json: boolean;
}

export function addComparisonOptions(program: Command): void {
  program
    .optionsGroup('Comparison with other systems, in alternating rounds:')
    .option('--compare', `compare with ${DEFAULT_PEERS.join(', ')}`)
    .option('--peer <name,...>', `compare with these, or with these too: ${PEER_NAMES.join(', ')}`)
    .option('--baseline <dir>', 'compare packed rows and transfer() with another built checkout')
    .option('--peer-command <program>', 'the server executable of a single --peer (default: found on PATH)')
    .option('--lines <name,...>', `measure only these: ${LINE_NAMES.join(', ')}`)
    .option('--embedded <name,...|none>', 'lines to repeat with the embedded Postgres (default: all of --compare)')
    .option('--rounds <n>', `number of rounds (default: ${DEFAULTS.rounds})`)
    .option(
      '--warm-up <seconds>',
      `minimum time that each load runs before its first round (default: ${DEFAULTS.warmUp})`,
    );
}

/** Returns whether the flags ask for a comparison. Throws if they only contain options of one. */
export function wantsComparison(flags: ComparisonFlags): boolean {
  if (flags.compare || flags.peer !== undefined || flags.baseline !== undefined) return true;
  const { peerCommand, lines, embedded, rounds, warmUp } = flags;
  if ([peerCommand, lines, embedded, rounds, warmUp].every((value) => value === undefined)) return false;
  throw usage('--peer-command, --lines, --embedded, --rounds and --warm-up need --compare, --peer or --baseline');
}

export async function compare(flags: ComparisonFlags, signal: AbortSignal): Promise<string> {
  const defaults = flags.quick ? QUICK : DEFAULTS;
  const sizes = (flags.nodes ?? defaults.nodes).split(',').map((size) => parseInteger('--nodes', size.trim(), 1, 9));
  const comparisons = comparisonsOf(flags);
  const options: ComparisonOptions = {
    comparisons,
    embedded: embeddedLinesOf(flags),
    rounds: parseInteger('--rounds', flags.rounds ?? defaults.rounds, 1, 100),
    seconds: parseSeconds('--seconds', flags.seconds ?? defaults.seconds),
    warmUpSeconds: parseSeconds('--warm-up', flags.warmUp ?? defaults.warmUp),
    accounts: parseInteger('--accounts', flags.accounts, MIN_ACCOUNTS, 1_000_000),
    commands: commandsOf(comparisons, flags),
    baseline: flags.baseline === undefined ? undefined : baselineIn(flags.baseline),
    signal,
    onStep,
    onRow: (row) => sayResult(rowText(row)),
  };
  const versions = Object.entries(options.commands).map(([peer, command]) => versionOf(peer as PeerName, command));
  sayDuration(sizes.length * estimateSeconds(options));
  const tables: Row[][] = [];
  for (const nodes of sizes) tables.push(await runComparisons(nodes, options));
  const { rounds, seconds, warmUpSeconds } = options;
  if (flags.json) return JSON.stringify({ machine: machine(), versions, seconds, warmUpSeconds, rows: tables.flat() });
  const method = `Medians of ${rounds} alternating ${rounds === 1 ? 'round' : 'rounds'} of ${seconds} s, after at least ${warmUpSeconds} s of warm-up.`;
  const setting = [machineText(machine()), ...versions].join('; ');
  return [...tables.map(tableText), `${method}\n${setting}.`].join('\n\n');
}

function comparisonsOf({ compare, peer, baseline, lines }: ComparisonFlags): Comparison[] {
  const peers = [
    ...(compare ? DEFAULT_PEERS : []),
    ...(peer === undefined ? [] : parseNames('--peer', peer, PEER_NAMES)),
    ...(baseline === undefined ? [] : ['baseline' as const]),
  ];
  if (lines === undefined) return selectComparisons(peers, LINE_NAMES);
  const wanted = parseNames('--lines', lines, LINE_NAMES);
  const unmatched = wanted.find((line) => selectComparisons(peers, [line]).length === 0);
  if (unmatched) throw usageError('--lines', unmatched, `compared with ${peers.join(' or ')}`);
  return selectComparisons(peers, wanted);
}

function embeddedLinesOf({ embedded, compare }: ComparisonFlags): LineName[] {
  // Packed rows are much faster than any projection, which would need minutes to catch up after each round.
  const possible = LINE_NAMES.filter((line) => line !== 'packed');
  if (embedded === undefined) return compare ? possible : [];
  return embedded === 'none' ? [] : parseNames('--embedded', embedded, possible);
}

/** Finds all server executables before anything is measured, so that a long run does not fail near its end. */
function commandsOf(comparisons: readonly Comparison[], flags: ComparisonFlags): ComparisonOptions['commands'] {
  const { peerCommand } = flags;
  if (peerCommand !== undefined && !PEERS[flags.peer as PeerName]?.program) {
    throw usage('--peer-command needs a single --peer that has a server executable');
  }
  const commands: ComparisonOptions['commands'] = {};
  for (const peer of PEER_NAMES.filter((name) => comparisons.some((comparison) => comparison.peer === name))) {
    const name = (peer === flags.peer ? peerCommand : undefined) ?? PEERS[peer].program?.name;
    if (name !== undefined) commands[peer] = findProgram(name);
  }
  return commands;
}

/** Returns the path of a program on PATH. Throws a usage error if there is none. */
export function findProgram(name: string): string {
  const folders = name.includes('/') ? ['.'] : (process.env['PATH'] ?? '').split(delimiter);
  const path = folders.map((folder) => resolve(folder, name)).find((candidate) => existsSync(candidate));
  if (path === undefined) throw usage(`${name} was not found. Add its folder to PATH; see docs/benchmarks.md.`);
  return path;
}

function versionOf(peer: PeerName, command: string): string {
  return execFileSync(command, [PEERS[peer].program!.versionArgument], { encoding: 'utf8' }).split('\n')[0]!;
}

function baselineIn(folder: string): Build {
  if (existsSync(join(folder, 'dist', 'bench', 'cluster-process.js'))) return buildIn(resolve(folder));
  throw usageError('--baseline', folder, 'a checkout in which `npm ci` has run');
}
