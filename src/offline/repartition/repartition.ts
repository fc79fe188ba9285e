import { mkdir, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { PartitionedReader } from '../../partitions/ledger-reader';
import { StartupError } from '../../platform/startup-error';
import type { BackupSource } from '../../raft/backup';
import { restore, type Restored, type RestoreOptions } from '../restore';
import { scratchMachine } from '../scratch-machine';
import { compareAccounts, type LedgerReport } from './balance-report';
import { LedgerReplay } from './ledger-replay';
import { NewPartition } from './new-partition';

interface RepartitionOptions extends RestoreOptions {
  /** Number of ledger partitions in the new cluster. */
  readonly partitions: number;
}

export interface Repartitioned extends Restored {
  readonly ledgers: readonly LedgerReport[];
  /** Number of refused transfers for which a retry now returns a different reason. */
  readonly changedRefusals: number;
}

const TEMPORARY_SUFFIX = '.repartitioning';

/**
 * Creates the data directory of a new cluster whose ledger has a different number of partitions. The log is replayed
 * into the new partitions, so that every record keeps its timestamp and its order in the history.
 * @throws StartupError, BackupError
 */
export async function repartition(options: RepartitionOptions): Promise<Repartitioned> {
  const { source, dataDir, files, partitions: count } = options;
  assertReplayable(source);
  const folder = resolve(dataDir) + TEMPORARY_SUFFIX;
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  const partitions: NewPartition[] = [];
  try {
    for (let number = 0; number < count; number++) partitions.push(await NewPartition.open(number, files, folder));
    const { ledgers, changedRefusals } = await replay(options, partitions);
    const restored = await restore({ ...options, source: await chainSources(partitions, source) });
    return { ...restored, ledgers, changedRefusals };
  } finally {
    for (const partition of partitions) await partition.close();
    await rm(folder, { recursive: true, force: true });
  }
}

function assertReplayable({ header: { partitions, before } }: BackupSource): void {
  if (partitions > 1) {
    const what = `the backup is of a ledger with ${partitions} partitions; so far, only a ledger with a single partition can be repartitioned`;
    throw new StartupError(what, 1);
  }
  if (before.index === 0) return;
  const what = `the log in the backup begins with entry ${before.index + 1}, but the new partitions need it from the first one on`;
  throw new StartupError(`${what}. Make the backup on a node that still has all of it`, 1);
}

async function replay(
  { source, files, dataDir, onProgress, expectedBytes }: RepartitionOptions,
  partitions: readonly NewPartition[],
): Promise<Pick<Repartitioned, 'ledgers' | 'changedRefusals'>> {
  const oldMachine = scratchMachine(files, join(resolve(dataDir) + TEMPORARY_SUFFIX, 'none', 'snapshots'));
  const ledger = new LedgerReplay(oldMachine, partitions);
  let bytes = 0;
  try {
    for await (const piece of source.snapshot()) bytes += piece.length;
    for await (const { batches } of source.entries()) {
      for (const batch of batches) {
        await ledger.replayBatch(batch);
        bytes += batch.length;
      }
      onProgress(bytes, expectedBytes, 'replaying');
    }
    const newReader = new PartitionedReader({
      partitionCount: partitions.length,
      reader: (number) => (partitions[number] as NewPartition).reader,
    });
    return {
      ledgers: compareAccounts(oldMachine.reader, newReader),
      changedRefusals: ledger.transfers.changedRefusals,
    };
  } finally {
    await oldMachine.close();
  }
}

/** Returns a backup source that yields the new partitions, followed by the backup's streams unchanged. */
async function chainSources(partitions: readonly NewPartition[], backup: BackupSource): Promise<BackupSource> {
  const sources: BackupSource[] = [];
  for (const partition of partitions) sources.push(await partition.toBackupSource(backup.header, partitions.length));
  const sourceAt = (at: number): BackupSource => {
    const source = sources[at] as BackupSource;
    return { ...source, next: async () => (at + 1 < sources.length ? sourceAt(at + 1) : backup.next?.()) };
  };
  return sourceAt(0);
}
