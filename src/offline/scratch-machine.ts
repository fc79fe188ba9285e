import { randomInt } from 'node:crypto';
import { dirname, join } from 'node:path';
import type { FileSystem } from '../platform/files';
import { IDS, IdStore } from '../ids/id-store';
import { firstRulesOf, LedgerMachine } from '../group/ledger-machine';

const SEEDS = 2 ** 32;

const SILENT = { debug: () => undefined, info: () => undefined, warn: () => undefined, error: () => undefined };

/**
 * Creates an empty ledger state machine that writes nothing to disk: outcomes are only returned to the caller.
 * @param snapshots the snapshot directory; the id runs that snapshots refer to are in a sibling directory
 * @param group determines the rules version with which the log starts
 */
export function scratchMachine(files: FileSystem, snapshots: string, group = 0): LedgerMachine {
  const nowhere = { write: () => undefined, sync: () => Promise.resolve() };
  const seed = randomInt(SEEDS);
  const directory = join(dirname(snapshots), IDS);
  const ids = IdStore.readOnly({ files, directory, seed, events: SILENT });
  return new LedgerMachine(nowhere, seed, undefined, ids, firstRulesOf(group));
}
