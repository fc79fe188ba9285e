import { parseArgs } from 'node:util';
import { OLDEST_SERVED_VERSION, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { FAULT_HELP } from './fault-help';
import { FAULT_KINDS, type FaultKind } from './fault-plan';

const MAX_PARTITIONS = 4;

export const USAGE = `usage: ./scripts/simulate [--seed N] [--seeds COUNT] [--nodes 3|5] [--partitions N] [--seconds S] [--jobs N]
                          [--keep-going] [--minutes M] [--without KIND,...] [--only KIND,...] [--shrink] [--trace]
                          [--mutate NAME] [--spread] [--rules N] [--audit]
       ./scripts/simulate --all-planted-bugs | --planted-bugs NAME,... | --planted-bug-sample KEY
       ./scripts/simulate --list-mutations

Runs whole clusters of the real program on simulated machines, one cluster per seed.
  --seed N       the first seed (default 1)
  --seeds COUNT  the number of consecutive seeds (default 1)
  --nodes 3|5    nodes in a cluster (default: 3 for odd seeds, 5 for even ones)
  --partitions N partitions of the ledger, 1 to ${MAX_PARTITIONS} (default: 1 for two seeds, then several for two, and so on)
  --spread       keep each partition on three nodes during the faults (default: with 5 nodes and 4 partitions, unless
                 --partitions is given)
  --rules N      begin with this rules version, and upgrade the nodes during the first half of the faults
  --audit        every node also audits during the faults, not only one at the end; this changes the course of a seed
  --minutes M    begin no further seed after this much real time
  --seconds S    simulated seconds with faults (default 20)
  --jobs N       the number of processes (default 1), which does not affect the output
  --keep-going   continue after a seed that fails
  --without K,.. leave out these kinds of faults
  --only K,..    leave out all other kinds
  --shrink       search for a shorter run, with fewer kinds of faults, that fails in the same way
  --trace        print every event
  --mutate NAME  insert this known bug into the sources while they are loaded
  --all-planted-bugs
                 check that each known bug is found; add --help for more options
  --list-mutations
                 list the known bugs

Kinds of faults:
${FAULT_HELP}
`;

const MAX_JOBS = 64;

/** The options given on the command line. */
export interface RunOptions {
  readonly seed: number;
  readonly seeds: number;
  /** Number of nodes. If undefined, it is 3 for odd seeds and 5 for even ones. */
  readonly nodes: number | undefined;
  /** Number of partitions. If undefined, it depends on the seed. */
  readonly partitions: number | undefined;
  readonly spread: boolean;
  readonly audit: boolean;
  readonly rules: number | undefined;
  readonly seconds: number;
  /** Wall-clock time after which no further seed is started. */
  readonly minutes: number;
  readonly jobs: number;
  readonly keepGoing: boolean;
  readonly without: readonly FaultKind[];
  readonly shrink: boolean;
  readonly trace: boolean;
  readonly mutate: string | undefined;
}

/**
 * Parses the command line. Throws a RangeError or a parseArgs error if it is invalid, and an error with an empty
 * message for --help.
 */
export function parseRunOptions(argv: readonly string[]): RunOptions {
  const option = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const { values } = parseArgs({
    args: [...argv],
    options: {
      seed: option,
      seeds: option,
      nodes: option,
      partitions: option,
      rules: option,
      seconds: option,
      minutes: option,
      jobs: option,
      'keep-going': flag,
      without: option,
      only: option,
      spread: flag,
      audit: flag,
      shrink: flag,
      trace: flag,
      mutate: option,
      help: flag,
    },
  });
  if (values.help) throw new RangeError('');
  const choice = {
    seed: Number(values.seed ?? 1),
    seeds: Number(values.seeds ?? 1),
    nodes: values.nodes === undefined ? undefined : Number(values.nodes),
    partitions: values.partitions === undefined ? undefined : Number(values.partitions),
    spread: values.spread ?? false,
    audit: values.audit ?? false,
    rules: rulesIn(values.rules),
    minutes: Number(values.minutes ?? Infinity),
    seconds: Number(values.seconds ?? 20),
    jobs: Number(values.jobs ?? 1),
    keepGoing: values['keep-going'] ?? false,
    without: [...kindsIn(values.without), ...kindsBesides(values.only)],
    shrink: values.shrink ?? false,
    trace: values.trace ?? false,
    // The loader has already applied the mutation (scripts/run/bundled-simulator.cjs).
    mutate: values.mutate,
  };
  const { seed, seeds, nodes, partitions = 1, minutes, seconds, jobs, trace } = choice;
  const whole = [seed, seeds, seconds, jobs].every((value) => Number.isSafeInteger(value) && value >= 0);
  if (!whole) throw new RangeError('--seed, --seeds, --jobs and --seconds must be whole numbers.');
  if (![undefined, 3, 5].includes(nodes)) throw new RangeError('A simulated cluster has 3 or 5 nodes.');
  if (!Number.isInteger(partitions) || partitions < 1 || partitions > MAX_PARTITIONS)
    throw new RangeError(`A simulated ledger has 1 to ${MAX_PARTITIONS} partitions.`);
  if (!(minutes > 0)) throw new RangeError('--minutes must be a number above 0.');
  if (jobs < 1 || jobs > MAX_JOBS) throw new RangeError(`--jobs must be between 1 and ${MAX_JOBS}.`);
  if (jobs > 1 && trace) throw new RangeError('The events of several jobs cannot be told apart: use --trace with one.');
  if (choice.shrink && seeds !== 1) throw new RangeError('One seed can be shrunk at a time.');
  return choice;
}

/** Returns the number of nodes in the cluster for a seed. */
export function nodesOf(seed: number, { nodes }: Pick<RunOptions, 'nodes'>): number {
  return nodes ?? (seed % 2 === 1 ? 3 : 5);
}

/**
 * Returns the number of ledger partitions for a seed. Any twelve consecutive seeds cover every combination with 3 and 5
 * nodes.
 */
export function partitionsOf(seed: number, { partitions }: Pick<RunOptions, 'partitions'>): number {
  return partitions ?? [4, 1, 2, 1, 3, 1][Math.ceil(seed / 2) % 6]!;
}

/** Returns whether each partition of the ledger is on three nodes rather than on all. */
export function isSpread(seed: number, choice: Pick<RunOptions, 'nodes' | 'partitions' | 'spread'>): boolean {
  if (choice.spread) return partitionsOf(seed, choice) > 1;
  return choice.partitions === undefined && nodesOf(seed, choice) === 5 && partitionsOf(seed, choice) === 4;
}

/** Returns the command that reruns one seed. */
export function commandFor(seed: number, choice: RunOptions): string {
  const { rules, seconds, without, mutate } = choice;
  const cluster = `--nodes ${nodesOf(seed, choice)} --partitions ${partitionsOf(seed, choice)}`;
  const parts = [`./scripts/simulate --seed ${seed} ${cluster} --seconds ${seconds}`];
  if (isSpread(seed, choice)) parts.push('--spread');
  if (choice.audit) parts.push('--audit');
  if (rules !== undefined) parts.push(`--rules ${rules}`);
  if (without.length > 0) parts.push(`--without ${without.join(',')}`);
  if (mutate !== undefined) parts.push(`--mutate ${mutate}`);
  return parts.join(' ');
}

function rulesIn(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const version = Number(text);
  if (Number.isInteger(version) && version >= OLDEST_SERVED_VERSION && version <= RULES_VERSIONS.length) return version;
  throw new RangeError(`--rules must be between ${OLDEST_SERVED_VERSION} and ${RULES_VERSIONS.length}.`);
}

function kindsIn(list: string | undefined): FaultKind[] {
  return (list ?? '')
    .split(',')
    .filter((name) => name !== '')
    .map((name) => {
      const kind = FAULT_KINDS.find((known) => known === name);
      if (!kind) throw new RangeError(`There is no kind of fault "${name}".`);
      return kind;
    });
}

function kindsBesides(list: string | undefined): FaultKind[] {
  const wanted = kindsIn(list);
  return list === undefined ? [] : FAULT_KINDS.filter((kind) => !wanted.includes(kind));
}
