import type { Command } from 'commander';
import type { Archive } from '../../archive/archive';
import { NodeFiles } from '../../platform/node-files';
import { withDirectoryLock } from '../../offline/locked-directory';
import { verifyDirectory, type VerifyReport } from '../../offline/verify';
import { OptionError } from '../../node/config/units';
import { addArchiveOptions, type ArchiveOptions, withArchive } from './archive-options';
import { printArchiveCheck } from './archive-verify';
import { isBackupFile, printBackupCheck } from './backup-verify';
import { addDatabaseOption, databaseOf, requireDatabase } from './database-option';
import { addOutputOptions, type OutputOptions, Printer } from './printer';

const EXIT_DAMAGED = 1;

interface VerifyArguments extends OutputOptions {
  readonly dataDir: string;
  readonly projection: boolean;
  readonly databaseUrl?: string;
}

interface VerifyOptions extends Omit<VerifyArguments, 'dataDir'>, ArchiveOptions {
  readonly strict?: boolean;
  readonly archiveUrl?: string;
  readonly dataDir?: string;
  readonly from?: string;
}

export function addVerifyCommand(program: Command): void {
  const command = program
    .command('verify')
    .description(
      'check the data directory of a stopped node, an archive or a backup, without changing it; exits with 0 if it is intact, and with 1 if it is damaged or could not be checked',
    )
    .option('--data-dir <DIR>', 'the data directory')
    .option('--from <DIR|URL|FILE>', 'the archive or backup')
    .option('--strict', 'exit with 1 if the archive may mix two histories, which is the default')
    .option('--projection', 'compare the rows in Postgres with the log instead', false)
    .option(
      '--archive-url <DIR|URL>',
      'with --projection: the archive, if the node has dropped the beginning of its log',
    );
  addOutputOptions(addArchiveOptions(addDatabaseOption(command))).action((options: VerifyOptions) => run(options));
}

async function run({ dataDir, from, archiveUrl, ...options }: VerifyOptions): Promise<void> {
  if (archiveUrl !== undefined && !options.projection)
    throw new OptionError('verify: --archive-url needs --projection. To check an archive, use --from');
  if (from !== undefined) {
    if (dataDir !== undefined || options.projection || options.databaseUrl !== undefined) {
      throw new OptionError(
        'verify: --from checks an archive or a backup, and takes no --data-dir, --projection or --database-url',
      );
    }
    if (isBackupFile(from) && (options.strict || (options.cluster ?? options.archiveKeyFile) !== undefined))
      throw new OptionError(
        'verify: --strict, --cluster and --archive-key-file need an archive, and --from is a backup',
      );
    const printer = new Printer(options);
    const isIntact = await (isBackupFile(from)
      ? printBackupCheck(from, printer)
      : printArchiveCheck(from, options, printer));
    if (!isIntact) process.exitCode = EXIT_DAMAGED;
    return;
  }
  if (dataDir === undefined) throw new OptionError('verify: give --data-dir DIR, or --from URL for an archive');
  if (options.cluster !== undefined || (options.archiveKeyFile !== undefined && archiveUrl === undefined)) {
    throw new OptionError('verify: --cluster and --archive-key-file need --from');
  }
  if (options.strict) throw new OptionError('verify: --strict needs --from');
  if (options.databaseUrl !== undefined && !options.projection)
    throw new OptionError('verify: add --projection to compare the rows of --database-url, or leave that option out');
  if (archiveUrl !== undefined)
    return withArchive('--archive-url', archiveUrl, options, (archive) => verifyRows({ ...options, dataDir }, archive));
  return options.projection ? verifyRows({ ...options, dataDir }) : verifyData({ ...options, dataDir });
}

async function verifyData({ dataDir, ...output }: VerifyArguments): Promise<void> {
  const printer = new Printer(output);
  let hasUnchecked = false;
  const report = await withDirectoryLock(dataDir, () =>
    verifyDirectory({
      dataDir,
      files: new NodeFiles(),
      onFinding: (finding) => {
        hasUnchecked ||= finding.isUnchecked === true;
        printer.finding(finding);
      },
      onProgress: printer.progress,
    }),
  );
  const isComplete = !hasUnchecked && report.clusterId !== '' && report.replayed.to !== undefined;
  const clean = report.clean && isComplete;
  printer.print({ type: 'summary', ...report, clean }, summaryOf(report, isComplete));
  if (!clean) process.exitCode = EXIT_DAMAGED;
}

async function verifyRows({ databaseUrl, dataDir, ...output }: VerifyArguments, archive?: Archive): Promise<void> {
  const printer = new Printer(output);
  const database = databaseOf(databaseUrl);
  const { checkProjection } = await import('../../offline/projection.js');
  const report = await withDirectoryLock(dataDir, () =>
    checkProjection({ dataDir, files: new NodeFiles(), database, archive, onProgress: printer.progress }),
  );
  if (!report) {
    await requireDatabase(database, dataDir, () => 'start and stop the node first');
    const description =
      'There are no rows to compare yet, or the embedded Postgres was not shut down cleanly. Start and stop the node first.';
    printer.print({ type: 'note', what: description }, `note: ${description}`);
    printer.print({ type: 'summary', clean: false, differences: 0 }, 'INCOMPLETE: no row was compared');
    process.exitCode = EXIT_DAMAGED;
    return;
  }
  const { accounts, comparedFrom, differences, found, index, transfers, unchecked } = report;
  for (const description of differences) printer.print({ type: 'damage', what: description }, `damage: ${description}`);
  for (const what of unchecked) printer.print({ type: 'note', what }, `note: ${what}`);
  const isClean = found === 0 && unchecked.length === 0;
  const differenceCountText = found === 1 ? '1 place' : `${found} places`;
  const verdict =
    found === 0
      ? isClean
        ? 'equal'
        : 'INCOMPLETE: no difference in the rows that could be compared'
      : `DIFFERENT in ${differenceCountText}: rebuild them with "ledger-node rebuild-projection"`;
  printer.print(
    { type: 'summary', clean: isClean, index, accounts, transfers, differences: found, comparedFrom },
    `rows at entry ${index}: ${accounts} accounts, ${transfers} transfers, ${verdict}`,
  );
  if (!isClean) process.exitCode = EXIT_DAMAGED;
}

function summaryOf(report: VerifyReport, isComplete: boolean): string {
  const { nodeName, clusterId, replayed, torn, damaged } = report;
  const elsewhere = report.elsewhere?.join(', ');
  const scope = elsewhere ? ` in this directory only; check groups ${elsewhere} on the nodes that have them` : '';
  const intact = isComplete
    ? `clean${scope}${torn > 0 ? `, with ${torn} torn writes that are repaired at the next start` : ''}`
    : 'INCOMPLETE: not everything could be checked. Start the node, let it catch up, stop it, and check again';
  const lines = [
    `node ${nodeName || '?'} of cluster ${clusterId || 'none'}`,
    `log: ${report.segments} segments, entries ${report.firstIndex} to ${report.lastIndex}, ${report.records} records; known to be committed up to entry ${report.committed}`,
    `snapshots: ${report.snapshots} that can be read`,
    replayed.to === undefined
      ? 'replay: none was possible'
      : `replay: from entry ${replayed.from} to ${replayed.to}, next offset ${replayed.nextOffset}, state ${replayed.stateHash}`,
    ...(report.groups ?? []).map(
      ({ group, firstIndex, lastIndex, records }) =>
        `group ${group}: entries ${firstIndex} to ${lastIndex}, ${records} records`,
    ),
    ...(elsewhere ? [`not checked, because they are not in this directory: groups ${elsewhere}`] : []),
    damaged > 0 ? `DAMAGED: ${damaged} faults` : intact,
  ];
  return lines.join('\n');
}
