import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type SafePosition, safePositionOf } from '../archive/restore-moment';
import { timeText } from '../archive/restore-point';
import type { Command } from '../ledger/commands/commands';
import type { NamedGroup } from '../ledger/metadata/partition-names';
import type { LedgerReader } from '../ledger/reader';
import { PlaceFiles } from '../node/copies/place';
import type { FileSystem } from '../platform/files';
import { StartupError } from '../platform/startup-error';
import { PROJECTION_FOLDER } from '../projection/database';
import type { RestoredHistory } from '../projection/embedded/history-backup';
import type { BackupSource } from '../raft/backup';
import { directorySwap } from './directory-swap';
import type { Finding, OnProgress } from './finding';
import { holdingLock } from './locked-directory';
import { appendSystemCommands, makeDirectory, newCopyId, type NewDirectory } from './new-directory';
import { RestoredDeliveries, type RestoredWebhook } from './restored-deliveries';
import { type RestoredKey, RestoredKeys } from './restored-keys';
import { verifyDirectory, type VerifyReport } from './verify';

export interface RestoreOptions {
  readonly source: BackupSource;
  /** The new data directory, which must either not exist or be empty. */
  readonly dataDir: string;
  readonly nodeName: string;
  /** The id of the new cluster, if the source was written for it. Default: a new id. */
  readonly clusterId?: string | undefined;
  /** Whether the new cluster is a copy for tests, which must not disturb the systems around the original. */
  readonly copy?: boolean | undefined;
  /** Whether the webhooks wait for an operator, because nothing says that the original has stopped for good. */
  readonly pausesWebhooks?: boolean;
  /** Limits the positions of consumers, if the source's groups may not end at one moment. Default: as its header says. */
  readonly safePosition?: SafePosition | undefined;
  /** The system commands of group 0 after the restore point, if the source has them. */
  readonly laterCommands?: AsyncIterable<Command>;
  /** Whether access may have been withdrawn in a way that the restore cannot know. Called after `laterCommands` was read. */
  readonly mayReviveAccess?: () => boolean | Promise<boolean>;
  readonly files: FileSystem;
  readonly onProgress: OnProgress;
  /** The approximate size of the source; 0 if unknown. */
  readonly expectedBytes: number;
  /**
   * Reports a wrong seal in the result instead of failing. Set this only if the source's log is copied unchanged, because
   * in a rewritten log, a mismatch may mean that the rewriting has changed a closed period.
   */
  readonly keepsWrongSeals?: boolean;
  /** Restores the embedded Postgres into this folder, once `source` has been read. */
  readonly restoreHistory?: (dir: string) => Promise<RestoredHistory | undefined>;
  /** Checks the restored directory. If this function throws, the directory is removed. */
  readonly check?: (verified: VerifyReport, streamGroups: readonly NamedGroup[]) => void;
}

export interface RestoreResult extends NewDirectory {
  readonly nodeName: string;
  readonly verified: VerifyReport;
  /** The partitions of all streams, including those that were not restored. */
  readonly streamGroups: readonly NamedGroup[];
  readonly webhooks: readonly RestoredWebhook[];
  readonly accessKeys: readonly RestoredKey[];
  /** Whether the source has a later policy than that of the restore point, which was kept. */
  readonly hasNewerPolicy: boolean;
  /** Whether the cluster allows only administration until `ledger-node confirm`. */
  readonly needsConfirmation: boolean;
  /** The time to whose positions consumers go back, or `unknown` if they may have to. Omitted if the header has neither. */
  readonly positionsFrom?: string;
  /** Describes each seal that does not match the log. Omitted if there are none. */
  readonly wrongSeals?: readonly string[];
  /** Omitted if the backup has no section for the embedded Postgres. */
  readonly history?: RestoredHistory;
}

/**
 * Creates the data directory of a new cluster from a backup. The directory is created under another name, verified with
 * a replay, and only then renamed. A failed restore therefore leaves no directory in which a node could start.
 * @throws StartupError, BackupError
 */
export async function restore(options: RestoreOptions): Promise<RestoreResult> {
  const { dataDir, files } = options;
  const directory = resolve(dataDir);
  const swap = await directorySwap(files, directory, 'restore');
  const create = async (): Promise<RestoreResult> => {
    await swap.undoInterrupted();
    if ((await swap.contents()).length > 0) {
      throw new StartupError(`${dataDir} already exists and is not empty: restore into another directory`, 2);
    }
    const restored = await createVerifiedDirectory(options, swap.temporary);
    await swap.commit();
    return restored;
  };
  return swap.isInside ? holdingLock(directory, create) : create();
}

/** Creates and verifies a data directory at `directory`, after removing anything that an earlier attempt left there. */
export async function createVerifiedDirectory(options: RestoreOptions, directory: string): Promise<RestoreResult> {
  const { source, files, nodeName, onProgress, expectedBytes, copy = false } = options;
  await rm(directory, { recursive: true, force: true });
  let bytes = 0;
  try {
    const created = await makeDirectory({
      source,
      dataDir: directory,
      nodeName,
      clusterId: copy ? newCopyId() : options.clusterId,
      files,
      onBytes: (writtenBytes) => {
        bytes += writtenBytes;
        onProgress(bytes, expectedBytes, 'copying');
      },
    });
    const history = await options.restoreHistory?.(join(directory, PROJECTION_FOLDER));
    const { earlierPositions } = source.header;
    const earlier = typeof earlierPositions === 'object' ? earlierPositions : undefined;
    const safePosition = options.safePosition ?? (earlier && safePositionOf(earlier.positions));
    const deliveries = new RestoredDeliveries({ ...options, safePosition });
    const keys = new RestoredKeys();
    let streamGroups: readonly NamedGroup[] = [];
    const { verified, wrongSeals } = await verifyOrThrow(directory, options, (reader) => {
      deliveries.read(reader);
      keys.read(reader);
      streamGroups = reader.catalog
        .groups()
        .flatMap(({ group, stream, partition }) => (stream === '' ? [] : [{ group, stream, partition }]));
    });
    options.check?.(verified, streamGroups);
    await keys.readLater(deliveries.readingLater(options.laterCommands ?? []));
    await appendSystemCommands({ dataDir: directory, files }, [...keys.commands(), ...deliveries.commands(verified)]);
    const needsConfirmation = keys.hasCredentials && (await options.mayReviveAccess?.()) === true;
    if (needsConfirmation) await new PlaceFiles(files, directory).markRestore();
    return {
      ...created,
      nodeName,
      verified,
      streamGroups,
      webhooks: deliveries.webhooks,
      accessKeys: keys.keys,
      hasNewerPolicy: keys.hasNewerPolicy,
      needsConfirmation,
      ...(earlierPositions &&
        deliveries.hasConsumers && { positionsFrom: earlier ? timeText(earlier.time) : 'unknown' }),
      ...(history && { history }),
      ...(wrongSeals.length > 0 && { wrongSeals }),
    };
  } catch (error) {
    await rm(directory, { recursive: true, force: true });
    throw error;
  }
}

async function verifyOrThrow(
  dataDir: string,
  { files, onProgress, keepsWrongSeals }: RestoreOptions,
  onState: (reader: LedgerReader) => void,
): Promise<{ verified: VerifyReport; wrongSeals: string[] }> {
  const wrongSeals: string[] = [];
  const damage: Finding[] = [];
  const report = await verifyDirectory({
    dataDir,
    files,
    mayWrite: true,
    onFinding: (finding) => {
      if (finding.isWrongSeal && keepsWrongSeals) wrongSeals.push(finding.what);
      else if (finding.kind === 'damage') damage.push(finding);
    },
    onProgress: (done, total) => onProgress(done, total, 'verifying'),
    onState,
  });
  const [first] = damage;
  if (!first) return { verified: report, wrongSeals };
  const { file, position, what } = first;
  throw new StartupError(`the restored data is damaged: ${file} at byte ${position}: ${what} It was removed again`, 1);
}
