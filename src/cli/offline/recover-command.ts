import { createInterface } from 'node:readline/promises';
import type { Command } from 'commander';
import { NodeFiles } from '../../platform/node-files';
import { OptionError } from '../../node/config/units';
import { shellWord } from '../../node/data/confirmation-file';
import { StartupError } from '../../platform/startup-error';
import type { LogChoice, SurvivingLog } from '../../offline/partition-directories';
import { recover } from '../../offline/recover';
import type { BackupHeader } from '../../raft/backup';
import { addOutputOptions, type OutputOptions, Printer } from './printer';
import { newClusterLines } from './restore-command';

interface RecoverOptions extends OutputOptions {
  /** The last directory is recovered, and any earlier ones are other survivors. */
  readonly dataDir: readonly string[];
  readonly partitionsFrom?: readonly string[];
  readonly beforeEntry?: readonly string[];
  readonly forceNewCluster: boolean;
  readonly yes: boolean;
}

export function addRecoverCommand(program: Command): void {
  const command = program
    .command('recover')
    .description('start a new cluster from the surviving nodes, after a majority of the nodes was permanently lost')
    .option('--force-new-cluster', 'required; confirms that you want to replace the old cluster', false)
    .requiredOption('--data-dir <DIR>', 'the data directory of the stopped node that begins the new cluster', collect)
    .option(
      '--partitions-from <DIR...>',
      'the directories of all other survivors; the newest log of each partition is used',
    )
    .option('--before-entry <GROUP:INDEX...>', 'leave out an entry that no node can apply, and the entries after it')
    .option('--yes', 'do not ask for confirmation', false);
  addOutputOptions(command).action((options: RecoverOptions) => run(options));
}

function collect(value: string, earlier: readonly string[] = []): readonly string[] {
  return [...earlier, value];
}

async function run(options: RecoverOptions): Promise<void> {
  const { dataDir: dataDirs, partitionsFrom = [], beforeEntry = [], forceNewCluster, yes, ...output } = options;
  const dataDir = dataDirs.at(-1)!;
  if (!forceNewCluster) throw new OptionError('recover: add --force-new-cluster; there is no other way to recover');
  const printer = new Printer(output);
  const recoveryResult = await recover({
    dataDir,
    partitionsFrom: [...dataDirs.slice(0, -1), ...partitionsFrom],
    lastAllowed: lastAllowedEntries(beforeEntry),
    files: new NodeFiles(),
    onFinding: (finding) => printer.finding(finding),
    onProgress: printer.progress,
    confirm: (backupHeader, logs) => {
      printer.end();
      process.stderr.write(`${[...logs.map(describeChoice), warningFor(backupHeader)].join('\n')}\n`);
      return yes ? Promise.resolve(true) : askForConfirmation();
    },
  });
  printer.end();
  if (!recoveryResult) throw new StartupError('recover: nothing was done', 1);
  printer.print(
    { type: 'summary', dataDir, ...recoveryResult },
    [
      ...newClusterLines(recoveryResult, dataDir),
      ...(recoveryResult.isPossibleCopy ? [possibleCopyLine(dataDir)] : []),
      `the old directory is kept as ${recoveryResult.keptAs}: remove it once you have checked the new cluster`,
    ].join('\n'),
  );
}

function possibleCopyLine(dataDir: string): string {
  return (
    'it may be a copy, so it posts no webhooks, writes to no archive or Postgres server, and adds no members; ' +
    `if it replaces the original for good, run: ledger-node confirm --data-dir ${shellWord(dataDir)}`
  );
}

function lastAllowedEntries(entries: readonly string[]): ReadonlyMap<number, number> {
  const lastAllowed = new Map<number, number>();
  for (const entry of entries) {
    const [, group, index] = /^(\d{1,10}):([1-9]\d{0,14})$/.exec(entry) ?? [];
    if (group === undefined) throw new OptionError(`--before-entry: "${entry}" is not GROUP:INDEX, such as 0:1234`);
    if (lastAllowed.has(Number(group))) throw new OptionError(`--before-entry: group ${group} is given twice`);
    lastAllowed.set(Number(group), Number(index) - 1);
  }
  return lastAllowed;
}

function describeChoice({ group, chosen, others }: LogChoice): string {
  const comparisons = others.map((other) => `  ${other.dataDir} ${compare(other, chosen)}`);
  const only = others.length === 0 ? ' No other given directory has this group.' : '';
  return [
    `Group ${group} is taken from ${chosen.dataDir}, whose log ends with ${endOf(chosen)}.${only}`,
    ...comparisons,
  ].join('\n');
}

function compare(other: SurvivingLog, chosen: SurvivingLog): string {
  if (other.isDamaged) return `is damaged, and can be read up to ${endOf(other)}.`;
  if (other.term < chosen.term) return `ends in an older term, with ${endOf(other)}.`;
  if (other.term > chosen.term || other.index > chosen.index)
    return `ends with ${endOf(other)}, but cannot be cut back to match the other partitions.`;
  return other.index < chosen.index ? `ends earlier, with ${endOf(other)}.` : 'ends with the same entry.';
}

function endOf({ index, term }: SurvivingLog): string {
  return `entry ${index} of term ${term}`;
}

function warningFor({ nodeName, clusterId, configuration, lastIndex, nextOffset }: BackupHeader): string {
  const otherMembers = configuration.servers
    .map(({ name }) => name)
    .filter((name) => name !== nodeName)
    .sort();
  return [
    `Node "${nodeName}" of cluster ${clusterId} will have the log up to entry ${lastIndex}, next offset ${nextOffset}.`,
    'Acknowledged writes that none of these directories has are LOST for ever, and writes that were in flight may be treated as committed.',
    'If another node has survived, add its directory with --partitions-from.',
    otherMembers.length === 0
      ? 'It knows of no other members.'
      : `These members are excluded from the new cluster: ${otherMembers.join(', ')}. Never start their old directories again: if a majority of them comes back,` +
        ' the old cluster resumes, and there will be two diverging ledgers.',
  ].join('\n');
}

async function askForConfirmation(): Promise<boolean> {
  if (!process.stdin.isTTY) {
    throw new OptionError('recover: there is no terminal to ask for confirmation; add --yes if you are sure');
  }
  using terminal = createInterface({ input: process.stdin, output: process.stderr });
  return (await terminal.question('Continue? Type "yes": ')).trim() === 'yes';
}
