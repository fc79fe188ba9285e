import type { Chunk } from '../log/chunk';
import { decodeTransferCommand, type Command } from './codecs/command-codec';
import { followsCurrentRules } from './cross-transfer-views';
import type { IdCollector } from './id-collector';
import { type OpenCrossTransfer } from './tables/cross-transfer-table';
import { NoteOwner, noteKey } from './tables/note-rows';
import { type SpilledRow } from './tables/spill-store';
import type { Tables } from './tables/tables';
import { isNoteRow } from './tables/transfer-row';

/** Yields keys of four words each, and must be resumed with the spilled rows that have those keys. */
export type Prefetch = Generator<Uint32Array, void, readonly SpilledRow[]>;

/** A batch without records asks for the next step of the migration; see TableCleanup. */
export function isMigrationStep(chunks: readonly Chunk[]): boolean {
  return chunks.length === 0;
}

/**
 * Loads the spilled rows that a batch needs. The first round has the ids in its commands, and later rounds have the
 * notes and holds of the rows that were found. Notes are newer than their transfer, so a transfer in memory needs none.
 */
export function* prefetch(tables: Tables, collector: IdCollector, chunks: readonly Chunk[]): Prefetch {
  const { cleanup, holds, noteRows, transfers } = tables;
  const cache = transfers.spillCache;
  cache.clear();
  cache.checksKeys = noteRows.isActive();
  const unfinished = noteRows.isActive() ? legacyInFlight(tables) : [];
  const ids = collector.collect(chunks, unfinished.flatMap(commandsOf));
  const found = yield ids;
  cache.addAll(ids, found);
  if (noteRows.count === 0) return;

  let lookups = found.filter(({ row }) => row < transfers.rows.first).map((spilled) => () => touchRow(tables, spilled));
  for (const { hold, reversed } of unfinished) {
    lookups.push(() => holds.touch(hold));
    if (reversed >= 0) lookups.push(() => noteRows.touch(NoteOwner.TRANSFER, noteKey(reversed)));
  }
  if (isMigrationStep(chunks)) cleanup.forEachInStep((owner, key) => lookups.push(() => noteRows.touch(owner, key)));
  for (;;) {
    const misses: number[] = [];
    lookups = lookups.filter((lookUp) => cache.recordMisses(misses, lookUp));
    if (lookups.length === 0) return;
    const keys = Uint32Array.from(misses);
    cache.addAll(keys, yield keys);
  }
}

/**
 * Runs a prefetch to its end. Returns undefined if no lookup had to be awaited.
 * @param lookUp may return undefined if there are no rows
 */
export function runPrefetch(
  rounds: Prefetch,
  lookUp: (keys: Uint32Array) => Promise<readonly SpilledRow[]> | undefined,
  found: readonly SpilledRow[] = [],
): Promise<void> | undefined {
  for (let round = rounds.next(found); round.done !== true; round = rounds.next([])) {
    const reading = lookUp(round.value);
    if (reading) return reading.then((rows) => runPrefetch(rounds, lookUp, rows));
  }
  return undefined;
}

/** Like `runPrefetch`, for a spill store that answers at once. */
export function runPrefetchSync(rounds: Prefetch, lookUp: (keys: Uint32Array) => readonly SpilledRow[]): void {
  for (let round = rounds.next([]); round.done !== true;) round = rounds.next(lookUp(round.value));
}

function touchRow({ holds, noteRows, transfers }: Tables, { row, words }: SpilledRow): void {
  if (isNoteRow(words, 0)) return noteRows.touch(NoteOwner.TRANSACTION, words);
  noteRows.touch(NoteOwner.TRANSFER, noteKey(row));
  holds.touch(transfers.hold(row));
}

/** The later steps of the older protocols name only an offset, so their ids are taken from the open transfers. */
function legacyInFlight(tables: Tables): OpenCrossTransfer[] {
  const unfinished: OpenCrossTransfer[] = [];
  if (!tables.crossTransfers.hasOpen) return unfinished;
  for (const open of tables.crossTransfers.open())
    if (open.group !== undefined || open.multiPayer !== undefined || !followsCurrentRules(tables, open))
      unfinished.push(open);
  return unfinished;
}

function commandsOf({ transfer }: OpenCrossTransfer): Command[] {
  const command = transfer.length === 0 ? undefined : decodeTransferCommand(transfer, 0, transfer.length);
  return command ? [command] : [];
}
