import { randomInt } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { IDS_DIRECTORY, IdStore, type IdStoreOptions } from '../row-store/id-store';
import { WantedIds } from '../row-store/wanted-ids';
import { SnapshotPages } from '../group/pages/snapshot-pages';
import { firstRulesOf, LedgerMachine } from '../group/ledger-machine';

const SEED_RANGE = 2 ** 32;

const SILENT_LOGGER = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Creates an empty ledger state machine that writes nothing to disk: outcomes are only returned to the caller.
 * @param snapshots the snapshot directory; the id runs that snapshots refer to are in a sibling directory
 * @param group determines the rules version with which the log starts
 */
export function scratchMachine(files: FileSystem, snapshots: string, group = 0): LedgerMachine {
  const options = idStoreOptions(files, snapshots);
  return machineWith(IdStore.readOnly(options), options, group);
}

/**
 * Like `scratchMachine`, for a state that is only inspected. The machine's runs are not indexed, so ids cannot be
 * looked up.
 */
export function inspectionMachine(files: FileSystem, snapshots: string): LedgerMachine {
  const options = idStoreOptions(files, snapshots);
  return machineWith(IdStore.readOnly({ ...options, wanted: new WantedIds(options.seed) }), options, 0);
}

export function idStoreOptions(files: FileSystem, snapshots: string): IdStoreOptions {
  const directory = join(dirname(snapshots), IDS_DIRECTORY);
  return { files, directory, seed: randomInt(SEED_RANGE), events: SILENT_LOGGER };
}

export function machineWith(
  ids: IdStore,
  { files, directory, events, seed }: IdStoreOptions,
  group: number,
): LedgerMachine {
  const discardingSink = { write: () => undefined, sync: () => Promise.resolve() };
  const pages = new SnapshotPages({ files, folder: dirname(directory), events });
  return new LedgerMachine(discardingSink, seed, undefined, ids, firstRulesOf(group), pages);
}
