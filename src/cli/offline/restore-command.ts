import type { Command } from 'commander';
import { partitionNames } from '../../ledger/metadata/partition-names';
import { NEWEST_RULES_VERSION, OLDEST_SERVED_VERSION } from '../../ledger/rules-versions';
import { restore, type RestoreResult } from '../../offline/restore';
import type { RestoredWebhook } from '../../offline/restored-deliveries';
import { OptionError } from '../../node/config/units';
import { shellWord } from '../../node/data/confirmation-file';
import { isCopy } from '../../platform/cluster-identity';
import { addArchiveOptions, isArchive } from './archive-options';
import { type ArchiveRestoreOptions, restoreFromArchive } from './archive-restore';
import { STDIO_PATH, withBackup } from './backup-file';
import { addOutputOptions, type OutputOptions, Printer } from './printer';

type RestoreOptions = OutputOptions & ArchiveRestoreOptions;

export const CONFIRM_HELP = 'confirm at once that no restored key or permission has been withdrawn since';

export function addRestoreCommand(program: Command): void {
  const command = program
    .command('restore')
    .description('create a data directory from a backup or an archive, for the first node of a new cluster')
    .requiredOption('--from <FILE>', 'backup file, - for stdin, or the folder or URL of an archive')
    .requiredOption('--data-dir <DIR>', 'a new or empty directory')
    .option('--node-name <NAME>', 'name of the node (default: as in the backup)')
    .option('--copy', "make a test system: pause its webhooks, and never write to the original's archive or database")
    .option('--confirm', CONFIRM_HELP)
    .option(
      '--until <TIME|OFFSET>',
      'from an archive: restore what is before this time with a zone, @UNIX_SECONDS, offset or PARTITION:OFFSET, or each part to its "end" (default: the newest moment of all parts)',
    )
    .option('--accept-loss <GROUPS>', 'from an archive: leave out these lost or damaged groups of streams');
  addOutputOptions(addArchiveOptions(command)).action(async (options: RestoreOptions) =>
    options.from !== STDIO_PATH && (await isArchive(options.from)) ? restoreArchive(options) : restoreBackup(options),
  );
}

async function restoreArchive(options: RestoreOptions): Promise<void> {
  const { dataDir } = options;
  const printer = new Printer(options);
  const { restored, lines, ...origin } = await restoreFromArchive(options, printer).finally(() => printer.end());
  const advice = options.copy
    ? 'give every node the same --archive-url as before, from which a copy only reads its older history, and an empty database'
    : 'give every node the same --archive-url as before, because older history is read from there';
  const keyFlag =
    options.archiveKeyFile === undefined ? '' : ` --archive-key-file ${shellWord(options.archiveKeyFile)}`;
  const flags = options.copy ? ` --archive-url ${shellWord(options.from)}${keyFlag}` : '';
  printer.print(
    { type: 'summary', dataDir, ...origin, ...restored },
    [
      ...lines,
      ...contactLines(restored),
      ...keyLines(restored),
      ...newClusterLines(restored, dataDir, flags),
      advice,
    ].join('\n'),
  );
}

async function restoreBackup(options: RestoreOptions): Promise<void> {
  const { dataDir } = options;
  const printer = new Printer(options);
  if ((options.until ?? options.acceptLoss ?? options.cluster ?? options.archiveKeyFile) !== undefined) {
    throw new OptionError(
      'restore: --until, --accept-loss, --cluster and --archive-key-file need an archive; a backup is restored whole',
    );
  }
  await withBackup(options, printer, async (backup, restoreHistory) => {
    const { clusterId, nodeName } = backup.source.header;
    const restored = await restore({
      ...backup,
      restoreHistory,
      copy: options.copy,
      pausesWebhooks: true,
      keepsWrongSeals: true,
    });
    printer.print(
      { type: 'summary', dataDir, oldClusterId: clusterId, ...restored },
      [
        `restored from node ${nodeName} of cluster ${clusterId}`,
        ...contactLines(restored),
        ...keyLines(restored),
        ...newClusterLines(restored, dataDir),
        ...olderHistoryLines(restored),
      ].join('\n'),
    );
  });
}

function describeWebhook({ name, url, laterChange }: RestoredWebhook): string {
  if (laterChange === 'deleted') return `webhook "${name}" was deleted after the restore point, and stays deleted`;
  const paused = `webhook "${name}" to ${url} is paused`;
  if (laterChange === undefined) return paused;
  return laterChange === 'kept'
    ? `${paused}, and keeps the changes that were made after the restore point, so check that they were yours`
    : `${paused}, and lacks changes that were made after the restore point, so repeat them before you resume it`;
}

/** An empty database cannot be filled from a trimmed log, and a copy may not use the original's database. */
function olderHistoryLines({ clusterId, verified, history }: RestoreResult): string[] {
  if (history?.hasFiles && history.problem === undefined)
    return ['the embedded Postgres was restored, with the history of the trimmed log'];
  if (verified.firstIndex <= 1 && !verified.groups?.some(({ firstIndex }) => firstIndex > 1)) return [];
  const flags = isCopy(clusterId) ? '--archive-url' : '--archive-url or --database-url';
  return [
    ...(history ? [`the backup may lack history: ${history.problem}`] : []),
    `retention has deleted the start of a log: for history and reports, also give every node the original's ${flags}`,
    'if there is none and the projection stays paused, use --database-url off, with which payments and balances still work',
  ];
}

/** Says what the new cluster will contact, so that an operator does not start a test system that acts as the original. */
function contactLines({ clusterId, webhooks }: RestoreResult): string[] {
  if (isCopy(clusterId))
    return [
      ...webhooks.map(describeWebhook),
      'this is a copy: it does not write to the archive or the database of the original',
    ];
  return [
    ...webhookLines(webhooks),
    "with the original's --database-url and --archive-url, it takes over that database and writes to that archive",
    'for a test system, restore with --copy instead',
  ];
}

/** The advice follows only the webhooks that are safe to resume as they are. */
export function webhookLines(webhooks: readonly RestoredWebhook[]): string[] {
  const unchanged = webhooks.filter(({ laterChange }) => laterChange === undefined);
  const advice = 'if this cluster replaces the original, run "ledger webhook resume NAME" for each';
  return [
    ...unchanged.map(describeWebhook),
    ...(unchanged.length > 0 ? [advice] : []),
    ...webhooks.filter(({ laterChange }) => laterChange !== undefined).map(describeWebhook),
  ];
}

export function keyLines({ accessKeys, hasNewerPolicy, needsConfirmation }: RestoreResult): string[] {
  const line = (isRevoked: boolean, text: string): string[] => {
    const names = accessKeys.filter((key) => key.isRevoked === isRevoked).map(({ name }) => JSON.stringify(name));
    return names.length === 0 ? [] : [`${text}: ${names.join(', ')}`];
  };
  return [
    ...line(true, 'these access keys stay revoked (if no admin is left, start the node with --rescue-key-file)'),
    ...line(
      false,
      `these access keys ${needsConfirmation ? 'were restored' : 'work'}, so revoke those that you have revoked since`,
    ),
    ...(hasNewerPolicy
      ? [
          'the newest policy of the archive is kept: check it with "ledger policy get", with --rescue-key-file if need be',
        ]
      : []),
  ];
}

export function newClusterLines(restored: RestoreResult, dataDir: string, flags = ''): string[] {
  const { nodeName, clusterId, verified, wrongSeals = [] } = restored;
  return [
    `new cluster ${clusterId}, of which "${nodeName}" is the only voter`,
    `entries ${verified.firstIndex} to ${verified.lastIndex}, next offset ${verified.replayed.nextOffset}, state ${verified.replayed.stateHash}`,
    ...missingGroupLines(restored),
    ...positionLines(restored),
    ...wrongSeals.map((what) => `WRONG SEAL: ${what} It was kept; see "A wrong seal" in docs/offline.md.`),
    `start it with: ledger-node --node-name ${nodeName} --data-dir ${shellWord(dataDir)}${flags}`,
    ...(restored.needsConfirmation
      ? [
          'it allows only administration until you have checked its keys and its policy, and run: ' +
            `ledger-node confirm --data-dir ${shellWord(dataDir)}`,
        ]
      : []),
    ...olderRulesLines(verified.replayed.rulesVersion),
    'then add others with --start-join-addrs, each on an empty directory',
  ];
}

function positionLines({ positionsFrom }: RestoreResult): string[] {
  if (positionsFrom === undefined) return [];
  return [
    positionsFrom === 'unknown'
      ? 'the directories may be behind in some groups, and have recorded no positions that fit, as with releases up to 0.8.0: ' +
        'a consumer may have passed records whose results are missing, so reset it to an earlier time'
      : `consumers and webhooks go back to their positions at ${positionsFrom}, and get the later records again, ` +
        'because the directories may lack the results of those records',
  ];
}

/** The data does not record that the rules were held, and a single voter activates the newest ones as soon as it starts. */
function olderRulesLines(version = NEWEST_RULES_VERSION): string[] {
  if (version >= NEWEST_RULES_VERSION) return [];
  const advice =
    version < OLDEST_SERVED_VERSION
      ? ''
      : `; to keep version ${version}, give every node --max-rules-version ${version}`;
  return [
    `that activates rules version ${NEWEST_RULES_VERSION}, after which you cannot go back to an earlier release${advice}`,
  ];
}

/** Lists the groups that are missing from the backup. In a larger cluster, each node holds only some of the groups. */
function missingGroupLines({ verified: { elsewhere = [] }, streamGroups }: RestoreResult): string[] {
  if (elsewhere.length === 0) return [];
  const missing = new Set(elsewhere);
  const streams = Map.groupBy(
    streamGroups.filter(({ group }) => missing.has(group)),
    ({ stream }) => stream,
  );
  return [
    `LOST: ${elsewhere.length} partitions of streams, which were not restored: groups ${elsewhere.join(', ')}`,
    ...Array.from(streams.values(), (partitions) => `LOST: ${partitionNames(partitions)}`),
  ];
}
