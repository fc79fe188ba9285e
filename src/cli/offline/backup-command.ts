import { type Command, Option } from 'commander';
import { formatAddress } from '../../discovery/address';
import { NodeFiles } from '../../platform/node-files';
import { OptionError, parseAddress } from '../../node/config/units';
import { hasEmbeddedPostgres, historyOfDirectory } from '../../offline/closed-projection';
import { DirectorySource } from '../../offline/directory-source';
import { withDirectoryLocks } from '../../offline/locked-directory';
import { StartupError } from '../../platform/startup-error';
import { writeGroup } from '../../raft/backup';
import { addCredentialOptions, type ConnectOptions } from '../ledger/connect';
import { type BackupSummary, STDIO_PATH, writeBackupToTarget } from './backup-file';
import { onlineBackup } from './online-backup';
import { addOutputOptions, type OutputOptions, Printer } from './printer';
import { bytesText } from './progress-bar';

interface BackupOptions extends OutputOptions, ConnectOptions {
  readonly to: string;
  readonly dataDir?: string;
  readonly partitionsFrom?: readonly string[];
}

export function addBackupCommand(program: Command): void {
  const command = program
    .command('backup')
    .description('save all data of a running or stopped node to a file')
    .requiredOption('--to <FILE>', 'file to create, or - for stdout')
    .addOption(new Option('--addr <HOST:PORT>', 'the gRPC address of a running node').conflicts('dataDir'))
    .option('--data-dir <DIR>', 'the data directory of a stopped node')
    .addOption(
      new Option(
        '--partitions-from <DIR...>',
        'directories of other stopped nodes; the newest log of each partition is used',
      ).conflicts('addr'),
    );
  addOutputOptions(addCredentialOptions(command)).action((options: BackupOptions) => backup(options));
}

async function backup(options: BackupOptions): Promise<void> {
  // If the backup is written to stdout, messages go to stderr.
  const printer = new Printer(options, options.to === STDIO_PATH ? process.stderr : process.stdout);
  let doneBytes = 0;
  let expectedTotalBytes = 0;
  const withProgress = async function* (bytes: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void, undefined> {
    for await (const piece of bytes) {
      doneBytes += piece.length;
      printer.progress(Math.min(doneBytes, expectedTotalBytes || doneBytes), expectedTotalBytes, 'backup');
      yield piece;
    }
  };
  const header = await save(options, printer, withProgress, (bytes) => (expectedTotalBytes = bytes));
  const { clusterId, nodeName, lastIndex, nextOffset, snapshot, history } = header;
  printer.print(
    {
      type: 'summary',
      to: options.to,
      bytes: doneBytes,
      ...header,
      before: undefined,
      earlierPositions: undefined,
      firstIndex: header.before.index + 1,
    },
    `saved node ${nodeName} of cluster ${clusterId}: entries ${header.before.index + 1} to ${lastIndex}, next offset ${nextOffset}, ` +
      `${snapshot ? `with a snapshot at entry ${snapshot.index}` : 'no snapshot'}${history?.hasFiles ? ', and the embedded Postgres' : ''}; ${bytesText(doneBytes)}`,
  );
  if (history?.problem === undefined) return;
  throw new StartupError(
    `backup: the backup has the ledger, but may lack the history of the trimmed log. ${history.problem} Keep the file, and make another backup on a node whose projection runs`,
    1,
  );
}

async function save(
  { addr, dataDir, partitionsFrom = [], to, ...credentials }: BackupOptions,
  printer: Printer,
  withProgress: (bytes: AsyncIterable<Buffer>) => AsyncIterable<Buffer>,
  onExpected: (bytes: number) => void,
): Promise<BackupSummary> {
  if (addr !== undefined) {
    const bytes = onlineBackup(formatAddress(parseAddress(addr)), onExpected, credentials);
    return writeBackupToTarget(to, withProgress(bytes));
  }
  if (dataDir === undefined) {
    throw new OptionError('backup: give --addr HOST:PORT of a running node, or --data-dir DIR of a stopped one');
  }
  return withDirectoryLocks([dataDir, ...partitionsFrom], async () => {
    const source = await DirectorySource.open(
      new NodeFiles(),
      dataDir,
      (finding) => printer.finding(finding),
      partitionsFrom,
    );
    onExpected(source.expectedBytes);
    return writeBackupToTarget(to, withProgress(directoryBytes(source, dataDir)));
  });
}

async function* directoryBytes(first: DirectorySource, dataDir: string): AsyncGenerator<Buffer, void, undefined> {
  const partitions = [first];
  while (partitions.length < first.header.partitions) partitions.push((await partitions.at(-1)!.next())!);
  const hasHistory = partitions.some(({ header }) => header.before.index > 0) && hasEmbeddedPostgres(dataDir);
  const header = { ...first.header, sections: first.choices.length + (hasHistory ? 1 : 0) };
  yield* writeGroup({ header, snapshot: () => first.snapshot(), entries: () => first.entries() });
  for (const partition of partitions.slice(1)) yield* writeGroup(partition);
  for (let stream = await partitions.at(-1)!.next(); stream; stream = await stream.next()) yield* writeGroup(stream);
  if (hasHistory) yield* historyOfDirectory(dataDir);
}
