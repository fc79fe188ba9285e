import { readHeader } from '../../log/batch';
import { LogDamageError, LogRangeError } from '../../log/log-errors';
import type { LogStore } from '../../log/log-store';
import type { OutcomeStore } from '../../log/outcomes';
import type { FetchSource } from '../../log/fetched-batches';
import { readDerivableRows, rowsToStore, type StoredRows } from './derivable-outcomes';

/** An applied entry with its outcomes in their compact form. */
export interface StoredEntry {
  readonly batch: Buffer;
  readonly runs: readonly StoredRows[];
}

interface StoredEntrySources {
  readonly log: Pick<LogStore, 'read'>;
  readonly outcomes: Pick<OutcomeStore, 'read'>;
  /** The source that verifies and repairs outcomes. It also fetches entries from elsewhere if this node lacks them. */
  readonly feed: FetchSource;
}

/**
 * Reads about `maxBytes` of applied entries. The outcomes of derivable packed transfers stay in their compact form,
 * because expanding them would account for a third of the cost of archiving.
 */
export async function readStoredEntries(
  sources: StoredEntrySources,
  fromIndex: number,
  maxBytes: number,
): Promise<readonly StoredEntry[]> {
  const derivableEntries = await leadingDerivableEntries(sources, fromIndex, maxBytes);
  if (derivableEntries.length > 0) return derivableEntries;
  const { batches } = await sources.feed.fetch(fromIndex, maxBytes);
  return batches.map(({ batch, outcomes }) => ({ batch, runs: rowsToStore(batch, outcomes) }));
}

/**
 * Reads consecutive entries as long as their outcomes are all in compact form. An entry that is not applied yet has no
 * outcomes, so it is never returned.
 */
async function leadingDerivableEntries(
  { log, outcomes }: StoredEntrySources,
  fromIndex: number,
  maxBytes: number,
): Promise<readonly StoredEntry[]> {
  const storedEntries: StoredEntry[] = [];
  try {
    for (const batch of await log.read(fromIndex, maxBytes)) {
      const runs =
        readHeader(batch).count > 0 && (await readDerivableRows(batch, (offset) => outcomes.read(offset, 1)));
      if (!runs) break;
      storedEntries.push({ batch, runs });
    }
  } catch (error) {
    // These errors are ignored, because the caller then reads the dropped or damaged entries from a peer.
    if (!(error instanceof LogRangeError) && !(error instanceof LogDamageError)) throw error;
  }
  return storedEntries;
}
