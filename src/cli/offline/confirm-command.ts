import { resolve } from 'node:path';
import type { Command } from 'commander';
import { awaitsConfirmation } from '../../node/copies/copy-check';
import { PlaceFiles, placeOf } from '../../node/copies/place';
import { refuseInterruptedReplacement } from '../../node/data/replacement-marks';
import { errorCode, reasonOf } from '../../platform/error-text';
import { NodeFiles } from '../../platform/node-files';
import { StartupError } from '../../platform/startup-error';
import { groupFolder } from '../../raft/stable/group-folders';

/** No call of the APIs confirms a node, because a restored backup may have revived an administrator's stolen key. */
export function addConfirmCommand(program: Command): void {
  program
    .command('confirm')
    .description('confirm that a moved, copied or restored node is the real one, before it starts or while it runs')
    .requiredOption('--data-dir <DIR>', 'the data directory')
    .action(({ dataDir }: { readonly dataDir: string }) => run(dataDir));
}

async function run(givenDir: string): Promise<void> {
  if (givenDir === '') throw new StartupError('--data-dir is empty; give the path of the data directory', 2);
  const dataDir = resolve(givenDir);
  try {
    const text = (await confirm(dataDir))
      ? `The node in ${dataDir} is confirmed. If it is running, it goes on within a second. Never start its original again.`
      : `The node in ${dataDir} needs no confirmation, so nothing was changed.`;
    process.stdout.write(`${text}\n`);
  } catch (error) {
    if (error instanceof StartupError || errorCode(error) === undefined) throw error;
    const advice = errorCode(error) === 'EACCES' ? ". Run this command as the node's user or as root" : '';
    throw new StartupError(`--data-dir ${dataDir} cannot be used: ${reasonOf(error)}${advice}`, 1);
  }
}

/** The node may be running, so this neither locks the directory nor opens its database. */
async function confirm(dataDir: string): Promise<boolean> {
  const files = new NodeFiles();
  await refuseInterruptedReplacement(files, dataDir);
  if (!(await files.exists(groupFolder(dataDir, 0))))
    throw new StartupError(`${dataDir} has no ledger; give the path of the node's data directory`, 2);
  const [placeFiles, place] = [new PlaceFiles(files, dataDir), await placeOf(dataDir)];
  if (!(await awaitsConfirmation(placeFiles, place))) return false;
  await placeFiles.confirm(place);
  return true;
}
