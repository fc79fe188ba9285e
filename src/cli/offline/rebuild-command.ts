import type { Command } from 'commander';
import type { Archive } from '../../archive/archive';
import { OptionError } from '../../node/config/units';
import { isUnconfirmed } from '../../node/copies/copy-check';
import { PlaceFiles, placeOf } from '../../node/copies/place';
import { shellWord } from '../../node/data/confirmation-file';
import { NodeFiles } from '../../platform/node-files';
import { StartupError } from '../../platform/startup-error';
import { withDirectoryLock } from '../../offline/locked-directory';
import { addArchiveKeyOption, type ArchiveOptions, withArchive } from './archive-options';
import { addDatabaseOption, databaseOf, requireDatabase } from './database-option';
import { addOutputOptions, type OutputOptions, Printer } from './printer';

interface RebuildOptions extends OutputOptions, ArchiveOptions {
  readonly archiveUrl?: string;
  readonly dataDir: string;
  readonly databaseUrl?: string;
}

export function addRebuildCommand(program: Command): void {
  const command = program
    .command('rebuild-projection')
    .description(
      'rebuild the SQL projection of a stopped node from its log; the old rows are kept until the new ones are complete',
    )
    .requiredOption('--data-dir <DIR>', 'the data directory')
    .option('--archive-url <DIR|URL>', 'the archive, if the node has dropped the beginning of its log');
  addOutputOptions(addArchiveKeyOption(addDatabaseOption(command))).action(async (options: RebuildOptions) => {
    const { archiveUrl, archiveKeyFile } = options;
    if (archiveUrl !== undefined)
      return withArchive('--archive-url', archiveUrl, options, (archive) => run(options, archive));
    if (archiveKeyFile !== undefined) throw new OptionError('--archive-key-file needs --archive-url');
    return run(options);
  });
}

async function run({ dataDir, databaseUrl, ...output }: RebuildOptions, archive?: Archive): Promise<void> {
  const printer = new Printer(output);
  const database = databaseOf(databaseUrl);
  // Loaded lazily, so that it does not slow down node startup.
  const { rebuildProjection } = await import('../../offline/projection.js');
  const startedAt = performance.now();
  const rebuildResult = await withDirectoryLock(dataDir, async () => {
    if (database.kind === 'postgres') await requireOriginal(dataDir);
    await requireDatabase(database, dataDir, (folder) => `create the empty folder ${folder}, and repeat the command`);
    return rebuildProjection(
      {
        dataDir,
        files: new NodeFiles(),
        database,
        onProgress: printer.progress,
      },
      archive,
    );
  });
  const seconds = (performance.now() - startedAt) / 1000;
  const { index, offset, records, warning, setAside } = rebuildResult;
  printer.end();
  if (warning !== undefined) process.stderr.write(`Warning: ${warning}\n`);
  printer.print(
    { type: 'summary', index, offset, records, seconds: Number(seconds.toFixed(3)) },
    `${records} records in ${seconds.toFixed(1)} s; the rows reflect entry ${index}, offset ${offset}` +
      (setAside === undefined ? '' : `\nthe old rows are in ${setAside}; delete it when you have checked the new ones`),
  );
}

/** A copy has the id of its original's cluster, so the real database would take its rows. */
async function requireOriginal(dataDir: string): Promise<void> {
  if (!(await isUnconfirmed(new PlaceFiles(new NodeFiles(), dataDir), await placeOf(dataDir)))) return;
  throw new StartupError(
    `${dataDir} may be a copy, so nothing is written from it to a Postgres server. If it replaces the original for good, ` +
      `run "ledger-node confirm --data-dir ${shellWord(dataDir)}", and repeat the command. ` +
      'For a test system, use "ledger-node restore --copy" instead',
    2,
  );
}
