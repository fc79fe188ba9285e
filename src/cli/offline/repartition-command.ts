import { type Command } from 'commander';
import { assertNoStreamIsLost, chooseCluster, planRestore, RestoreSource } from '../../archive/restore-source';
import { withWholeLog } from '../../archive/whole-log-source';
import { MAX_TOKEN_POSITIONS } from '../../placement/consistency-token';
import { OptionError } from '../../node/config/units';
import { type RestoreOptions } from '../../offline/restore';
import { NodeFiles } from '../../platform/node-files';
import { StartupError } from '../../platform/startup-error';
import { repartition, type RepartitionResult } from '../../offline/repartition/repartition';
import { addArchiveOptions, type ArchiveOptions, isArchive, withArchive } from './archive-options';
import { laterChangesOf } from './archive-restore';
import { STDIO_PATH, withBackup } from './backup-file';
import { addOutputOptions, type OutputOptions, Printer } from './printer';
import { CONFIRM_HELP, keyLines, newClusterLines, webhookLines } from './restore-command';

interface RepartitionOptions extends OutputOptions, ArchiveOptions {
  readonly archiveUrl?: string;
  readonly from: string;
  readonly partitions: string;
  readonly dataDir: string;
  readonly nodeName?: string;
  readonly placementKeys: boolean;
  readonly confirm?: boolean;
}

const FULLER_WARNING =
  'warning: the fullest partition has more rows than before, because requests that cross partitions take more rows; ' +
  'see docs/partitions.md#keep-related-accounts-together';

export function addRepartitionCommand(program: Command): void {
  const command = program
    .command('repartition')
    .description('create a new cluster from a backup or an archive, with a different number of ledger partitions')
    .requiredOption('--from <FILE>', 'backup file, - for stdin, or the folder or URL of an archive')
    .option('--archive-url <DIR|URL>', 'the archive, if the backup lacks the beginning of the log')
    .requiredOption('--partitions <N>', `number of partitions of the new ledger: 1 to ${MAX_TOKEN_POSITIONS}`)
    .requiredOption('--data-dir <DIR>', 'a new or empty directory')
    .option(
      '--placement-keys',
      'place accounts by the part of their names in braces (default: as in the backup)',
      false,
    )
    .option('--node-name <NAME>', 'name of the node (default: as in the backup)')
    .option('--confirm', CONFIRM_HELP);
  addOutputOptions(addArchiveOptions(command)).action((options: RepartitionOptions) => run(options));
}

async function run(options: RepartitionOptions): Promise<void> {
  const { dataDir, placementKeys, partitions: text } = options;
  const partitions = Number(text);
  if (!/^\d+$/.test(text) || partitions < 1 || partitions > MAX_TOKEN_POSITIONS) {
    throw new StartupError(`--partitions ${text}: expected a whole number from 1 to ${MAX_TOKEN_POSITIONS}`, 2);
  }
  const printer = new Printer(options);
  await withSource(options, printer, async (backup) => {
    const result = await repartition({ ...backup, partitions, placementKeys, pausesWebhooks: true });
    printer.print(
      { type: 'summary', dataDir, oldClusterId: backup.source.header.clusterId, partitions, ...result },
      [...reportLines(result, partitions), ...keyLines(result), ...newClusterLines(result, dataDir)].join('\n'),
    );
  });
}

/** Opens the backup, the archive or both, for the duration of `work`. */
async function withSource(
  options: RepartitionOptions,
  printer: Printer,
  work: (backup: RestoreOptions) => Promise<void>,
): Promise<void> {
  const { from, archiveUrl, dataDir } = options;
  if (from === STDIO_PATH || !(await isArchive(from))) {
    if (options.cluster !== undefined) throw new OptionError('--cluster needs an archive in --from');
    if (archiveUrl !== undefined) {
      return withArchive('--archive-url', archiveUrl, options, (archive) =>
        withBackup(options, printer, (backup) => work({ ...backup, source: withWholeLog(backup.source, archive) })),
      );
    }
    if (options.archiveKeyFile !== undefined) throw new OptionError('--archive-key-file needs --archive-url');
    return withBackup(options, printer, work);
  }
  if (archiveUrl !== undefined) throw new OptionError('--from is an archive already, so leave out --archive-url');
  return withArchive('--from', from, options, async (archive) => {
    const plan = await planRestore(archive, await chooseCluster(archive, options.cluster), undefined);
    if (plan.momentTime !== undefined && plan.some(({ head, end }) => end.nextOffset < head.last.nextOffset)) {
      const problem =
        'the archive has records after its newest moment, so its cluster is running or was not stopped in order';
      throw new StartupError(`${problem}. Stop all its nodes, or restore it and give a backup of the result`, 1);
    }
    await work({
      source: withWholeLog(new RestoreSource(plan), archive),
      ...laterChangesOf(plan, options, printer),
      dataDir,
      expectedBytes: 0,
      files: new NodeFiles(),
      nodeName: options.nodeName ?? plan[0].head.nodeName,
      onProgress: printer.progress,
      check: ({ elsewhere = [] }, names) => assertNoStreamIsLost(plan[0].log, elsewhere, [], names),
    });
  }).finally(() => printer.end());
}

function reportLines(
  { ledgers, changedRefusals, webhooks, oldRows, rows }: RepartitionResult,
  partitions: number,
): string[] {
  const lines = ledgers.map(
    ({ ledger, accounts, held, pending }) =>
      `${ledger}: ${accounts} accounts with ${held} together, ${pending} on hold: the same as in the backup`,
  );
  const refusalsNote = `${changedRefusals} refused transfers: retrying them now returns a different reason`;
  return [
    `${partitions} partitions, of which each sums to zero`,
    ...lines,
    `rows of each partition: ${rows.join(', ')} (in the backup: ${oldRows.join(', ')})`,
    ...(partitions > oldRows.length && Math.max(...rows) > Math.max(...oldRows) ? [FULLER_WARNING] : []),
    ...(changedRefusals > 0 ? [refusalsNote] : []),
    ...webhookLines(webhooks),
  ];
}
