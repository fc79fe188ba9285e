import { NodeError } from '../../errors/node-error';
import { OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import { readHeader } from '../../log/batch';
import type { LogStore } from '../../log/log-store';
import type { FetchedBatch } from '../../log/fetched-batches';
import type { OutcomeManager } from './outcome-manager';

/** Old entries of a group in the archive. Reads reject if the archive is unreachable or damaged. */
export interface GroupHistory {
  /** No record before this offset is in the archive. */
  readonly firstOffset: number;
  /** Returns about `maxBytes` of entries, or no entries if the archive begins after `fromIndex`. */
  batches(fromIndex: number, maxBytes: number): Promise<readonly FetchedBatch[]>;
  /**
   * Returns the index of the entry that contains the record at `offset`, or undefined if the archive begins after that
   * record.
   */
  indexOfOffset(offset: number): Promise<number | undefined>;
}

/** The interface through which a group uses the archive. See src/archive. */
export interface GroupArchive {
  /** The last entry that is known to be archived. Retention keeps everything after that entry. */
  readonly archivedIndex: () => number;
  readonly history: GroupHistory;
}

/** Entries with their outcomes, from which records are read. */
export interface RecordSource {
  readonly log: Pick<LogStore, 'firstOffset' | 'indexOfOffset' | 'read'>;
  /**
   * Reads outcome rows. Rejects with OutcomeDamageError if they are corrupt, and with LogRangeError if the log has
   * dropped the records.
   */
  readonly readOutcomes: OutcomeManager['read'];
}

const RETRY_AFTER_MS = 5_000;

/**
 * Converts a failed read from the archive into an error for the caller. The error does not reveal where the archive is.
 */
export function throwArchiveUnavailable(cause: unknown): never {
  const message =
    'This part of the log is only in the archive, which cannot be read now; the log of the node says why.';
  throw new NodeError('NOT_READY', message, { retryAfterMs: RETRY_AFTER_MS, cause });
}

/**
 * Returns a `RecordSource` for the archived entries that come before the local log. The source is meant for one read.
 */
export function archivedRecords(history: GroupHistory, local: Pick<LogStore, 'firstIndex'>): RecordSource {
  const outcomesByBatch = new Map<Buffer, Buffer>();
  return {
    log: {
      firstOffset: 0,
      indexOfOffset: (offset) => history.indexOfOffset(offset).catch(throwArchiveUnavailable),
      async read(fromIndex, maxBytes) {
        const archivedBatches =
          fromIndex < local.firstIndex ? await history.batches(fromIndex, maxBytes).catch(throwArchiveUnavailable) : [];
        for (const { batch, outcomes } of archivedBatches) outcomesByBatch.set(batch, outcomes);
        return archivedBatches.map(({ batch }) => batch);
      },
    },
    async readOutcomes(offset, count, batches) {
      const parts = batches.map((batch) => {
        const outcomes = outcomesByBatch.get(batch);
        if (!outcomes) throw new Error(`The batches from offset ${offset} were not read from the archive.`);
        return outcomes.subarray(Math.max(0, offset - readHeader(batch).baseOffset) * OUTCOME_ROW_BYTES);
      });
      return Buffer.concat(parts).subarray(0, count * OUTCOME_ROW_BYTES);
    },
  };
}
