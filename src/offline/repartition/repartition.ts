import { mkdir, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { OldRefusals } from '../../ledger/tables/old-refusals';
import { StartupError } from '../../platform/startup-error';
import type { BackupHeader, BackupSource } from '../../raft/backup';
import { REPARTITION_FOLDER, staysInPlace } from '../directory-swap';
import { restore, type RestoreResult, type RestoreOptions } from '../restore';
import { scratchMachine } from '../scratch-machine';
import { compareAccounts, type LedgerReport } from './balance-report';
import { LedgerReplay } from './ledger-replay';
import { NewLedger } from './new-ledger';
import { NewPartition } from './new-partition';
import { withDecisionsSettled } from './old-cross-transfers';
import { OldPartition } from './old-partition';
import { SpooledLog } from './spooled-log';
import { newClusterId } from '../new-directory';

interface RepartitionOptions extends RestoreOptions {
  /** Number of ledger partitions in the new cluster. */
  readonly partitions: number;
  /**
   * Whether to place accounts by the keys in their names. This cannot be turned off for a ledger that already uses
   * placement keys.
   */
  readonly placementKeys?: boolean;
}

export interface RepartitionResult extends RestoreResult {
  readonly ledgers: readonly LedgerReport[];
  /** Number of refused transfers for which a retry now returns a different reason. */
  readonly changedRefusals: number;
  /** The rows of each partition, in the backup and in the new cluster. */
  readonly oldRows: readonly number[];
  readonly rows: readonly number[];
}

/**
 * Creates the data directory of a new cluster whose ledger has a different number of partitions. The log is replayed
 * into the new partitions, so that every record keeps its timestamp and its order in the history.
 * @throws StartupError, BackupError
 */
export async function repartition(options: RepartitionOptions): Promise<RepartitionResult> {
  const { source, dataDir, files, partitions: count } = options;
  if (typeof source.header.earlierPositions === 'object') {
    const problem = 'the backup is of directories that may be behind the others, so its consumers have to go back';
    throw new StartupError(`${problem}. Restore it, and give a backup of the result`, 1);
  }
  const directory = resolve(dataDir);
  const folder = (await staysInPlace(files, directory))
    ? join(directory, REPARTITION_FOLDER)
    : directory + REPARTITION_FOLDER;
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder, { recursive: true });
  const partitions: NewPartition[] = [];
  const spools: SpooledLog[] = [];
  try {
    for (let number = 0; number < count; number++) partitions.push(await NewPartition.open(number, files, folder));
    const { logs, last } = await oldLogs(source, folder, spools);
    const { clusterId, ...report } = await replay(options, folder, logs, new NewLedger(partitions, newClusterId()));
    const restored = await restore({
      ...options,
      clusterId,
      source: await chainSources(partitions, source.header, last),
    });
    return { ...restored, ...report };
  } finally {
    for (const openResource of [...partitions, ...spools]) await openResource.close();
    await rm(folder, { recursive: true, force: true });
  }
}

function assertReplayable({ header: { group, before } }: BackupSource): void {
  if (before.index === 0) return;
  const description = `the log of partition ${group} in the backup begins with entry ${before.index + 1}, but the new partitions need it from the first one on`;
  throw new StartupError(`${description}. Make the backup on a node that still has all of it, or add --archive-url`, 1);
}

/**
 * Returns the log of each old partition. The last partition's log is read from the backup itself. The other logs are
 * first copied to temporary files, and these files are added to `spools`.
 */
async function oldLogs(
  backup: BackupSource,
  folder: string,
  spools: SpooledLog[],
): Promise<{ readonly logs: readonly BackupSource[]; readonly last: BackupSource }> {
  const logs: BackupSource[] = [];
  for (
    let source: BackupSource | undefined = backup;
    source?.header.group === logs.length;
    source = await source.next?.()
  ) {
    assertReplayable(source);
    if (logs.length + 1 >= backup.header.partitions) return { logs: [...logs, source], last: source };
    const spool = await SpooledLog.open(join(folder, `old-${logs.length}`));
    spools.push(spool);
    for await (const batch of batchesOf(source, () => undefined)) {
      spool.append(batch, Buffer.alloc(0));
      await spool.flushIfFull();
    }
    logs.push(await spool.toBackupSource(source.header));
  }
  throw new StartupError(`the backup does not have partition ${logs.length} of the ledger`, 1);
}

async function* batchesOf(source: BackupSource, onBytes: (bytes: number) => void): AsyncGenerator<Buffer> {
  for await (const piece of source.snapshot()) onBytes(piece.length);
  for await (const { batches } of source.entries()) {
    yield* batches;
    onBytes(batches.reduce((sum, batch) => sum + batch.length, 0));
  }
}

async function replay(
  { source, files, onProgress, expectedBytes, placementKeys = false }: RepartitionOptions,
  folder: string,
  logs: readonly BackupSource[],
  ledger: NewLedger,
): Promise<Omit<RepartitionResult, keyof RestoreResult> & Pick<RestoreOptions, 'clusterId'>> {
  let doneBytes = 0;
  const onBytes = (bytes: number): void => onProgress((doneBytes += bytes), expectedBytes, 'replaying');
  const snapshots = join(folder, 'none', 'snapshots');
  const refusals = new OldRefusals();
  const oldPartitions = logs.map(
    (log, number) =>
      new OldPartition(number, scratchMachine(files, snapshots, number), batchesOf(log, onBytes), refusals),
  );
  try {
    if (placementKeys) ledger.usePlacementKeys();
    const ledgerReplay = new LedgerReplay(oldPartitions, ledger);
    await ledgerReplay.run();
    // A cluster's own log begins with its members, so only `repartition` writes one that begins like this.
    const wasRepartitioned = oldPartitions[0]?.beginsWithRules === true;
    const mayHaveLooseLegs =
      wasRepartitioned && !ledgerReplay.oldReader.inFlight.hasOnlyClaimedIds(source.header.clusterId);
    // Under another id, the cluster does not rely on claims, and looks for used ids in all partitions.
    const clusterId = ledger.claims.areComplete && !mayHaveLooseLegs ? ledger.clusterId : undefined;
    const ledgers = withDecisionsSettled(oldPartitions, () => compareAccounts(ledgerReplay.oldReader, ledger.reader));
    const oldVersion = ledgerReplay.oldReader.rulesVersion();
    for (const partition of ledger.partitions) partition.finish(oldVersion, ledger.partitions.length > 1, refusals);
    const oldRows = oldPartitions.map(({ machine }) => machine.sizes.rows);
    const rows = ledger.partitions.map((partition) => partition.rows);
    return { ledgers, clusterId, oldRows, rows, changedRefusals: ledgerReplay.transfers.changedRefusals };
  } finally {
    for (const { machine } of oldPartitions) await machine.close();
  }
}

/**
 * Returns a backup source that yields the new partitions first. It then yields the streams that come after `lastOld`,
 * without changing them.
 */
async function chainSources(
  partitions: readonly NewPartition[],
  header: BackupHeader,
  lastOld: BackupSource,
): Promise<BackupSource> {
  const sources: BackupSource[] = [];
  for (const partition of partitions) sources.push(await partition.toBackupSource(header, partitions.length));
  const sourceAt = (at: number): BackupSource => {
    const source = sources[at] as BackupSource;
    return { ...source, next: async () => (at + 1 < sources.length ? sourceAt(at + 1) : lastOld.next?.()) };
  };
  return sourceAt(0);
}
