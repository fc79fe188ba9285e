import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Command } from 'commander';
import { CONFIRMATION_FILE } from '../../node/data/confirmation-file';
import { refuseInterruptedReplacement } from '../../node/data/replacement-marks';
import { ownerOf } from '../../offline/file-ownership';
import { errorCode, reasonOf } from '../../platform/error-text';
import { NodeFiles } from '../../platform/node-files';
import { StartupError } from '../../platform/startup-error';
import { ownerFromVoteFiles } from '../../raft/stable';
import { groupFolder } from '../../raft/stable/group-folders';

export function addInitCommand(program: Command): void {
  program
    .command('init')
    .description('confirm that a node with --bootstrap begins a new ledger, before it starts or while it waits')
    .requiredOption('--data-dir <DIR>', 'the data directory, which is created if it is missing')
    .action(({ dataDir }: { readonly dataDir: string }) => run(dataDir));
}

async function run(givenDir: string): Promise<void> {
  if (givenDir === '') throw new StartupError('--data-dir is empty; give the path of the data directory', 2);
  const dataDir = resolve(givenDir);
  try {
    await mkdir(dataDir, { recursive: true, mode: 0o700 });
    await refuseLedger(dataDir);
    await createConfirmation(dataDir);
  } catch (error) {
    if (error instanceof StartupError || errorCode(error) === undefined) throw error;
    const advice = errorCode(error) === 'EACCES' ? ". Run this command as the node's user or as root" : '';
    throw new StartupError(`--data-dir ${dataDir} cannot be used: ${reasonOf(error)}${advice}`, 1);
  }
  process.stdout.write(`A node with --bootstrap will begin a new ledger in ${dataDir}, unless it finds a cluster.\n`);
  if (process.geteuid?.() === 0 && ownerOf(dataDir).uid === 0)
    process.stdout.write('The directory belongs to root. If the node has another user, hand it over with chown -R.\n');
}

/** The node may be running, so this neither locks the directory nor opens its database. */
async function refuseLedger(dataDir: string): Promise<void> {
  const files = new NodeFiles();
  await refuseInterruptedReplacement(files, dataDir);
  const owner = await ownerFromVoteFiles(files, dataDir);
  if (!owner && !(await files.exists(join(groupFolder(dataDir, 0), 'log')))) return;
  throw new StartupError(
    `${dataDir} already has a ledger${owner ? `, of cluster ${owner.clusterId}` : ''}, so nothing was changed. ` +
      'Its node starts without a confirmation. For a new ledger, use an empty directory',
    2,
  );
}

async function createConfirmation(dataDir: string): Promise<void> {
  try {
    // An exclusive creation follows no link that the directory's owner may have left for root.
    await writeFile(join(dataDir, CONFIRMATION_FILE), '', { flag: 'wx', mode: 0o600 });
  } catch (error) {
    if (errorCode(error) !== 'EEXIST') throw error;
  }
  await new NodeFiles().syncDirectory(dataDir);
}
