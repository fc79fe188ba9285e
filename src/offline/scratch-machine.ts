import { randomInt } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { IDS_DIRECTORY, IdStore } from '../ids/id-store';
import { firstRulesOf, LedgerMachine } from '../group/ledger-machine';

const SEED_RANGE = 2 ** 32;

const SILENT_LOGGER = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Creates an empty ledger state machine that writes nothing to disk: outcomes are only returned to the caller.
 * @param snapshots the snapshot directory; the id runs that snapshots refer to are in a sibling directory
 * @param group determines the rules version with which the log starts
 */
export function scratchMachine(files: FileSystem, snapshots: string, group = 0): LedgerMachine {
  const discardingSink = { write: () => undefined, sync: () => Promise.resolve() };
  const seed = randomInt(SEED_RANGE);
  const directory = join(dirname(snapshots), IDS_DIRECTORY);
  const ids = IdStore.readOnly({ files, directory, seed, events: SILENT_LOGGER });
  return new LedgerMachine(discardingSink, seed, undefined, ids, firstRulesOf(group));
}
