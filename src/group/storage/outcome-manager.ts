import { readHeader, type BatchHeader } from '../../log/batch';
import { RecordType } from '../../log/chunk';
import { LogDamageError, LogRangeError } from '../../log/log-errors';
import type { LogStore } from '../../log/log-store';
import type { OutcomeStore } from '../../log/outcomes';
import { firstCorruptOutcome, isOutcomeRowSet, OUTCOME_ROW_BYTES } from '../../ledger/records/outcome-row';
import type { FetchedBatch } from '../../log/fetched-batches';
import type { EventLog } from '../../platform/environment';
import { firstForeignOutcome } from './foreign-outcomes';
import { chunksOf, readExpandedRows } from './derivable-outcomes';

/** An outcome on this node's disk is corrupt or missing. */
export class OutcomeDamageError extends Error {
  override readonly name = 'OutcomeDamageError';

  constructor(
    /** Offset of the record. */
    readonly offset: number,
    location: { readonly file: string; readonly position: number } | undefined,
  ) {
    super(
      `The outcome of the record at offset ${offset} is damaged or missing: ${location?.file ?? 'the log no longer holds it'}` +
        `${location ? ` from byte ${location.position} on` : ''}. This node does not return it; it can be repaired from a peer.`,
    );
  }
}

/**
 * Runs a read of the log, and repeats the read after each repair of a damaged outcome. Resolves to undefined if the log
 * is damaged or no peer can repair the outcome.
 */
export async function readWithRepair<T>(
  read: () => Promise<T>,
  repair: OutcomeManager['repair'],
): Promise<T | undefined> {
  const repairedOffsets = new Set<number>();
  for (;;) {
    try {
      return await read();
    } catch (error) {
      if (error instanceof LogDamageError) return undefined;
      if (!(error instanceof OutcomeDamageError) || repairedOffsets.has(error.offset)) throw error;
      if (!(await repair(error))) return undefined;
      // The next attempt may find more damage. Missing outcomes are noticed last, so it may lie before this offset.
      repairedOffsets.add(error.offset);
    }
  }
}

interface OutcomeManagerOptions {
  readonly log: Pick<LogStore, 'firstOffset' | 'indexOfOffset' | 'read'>;
  readonly outcomes: Pick<OutcomeStore, 'read' | 'write' | 'placeOf'>;
  /** Gets committed batches and their outcomes from a peer. */
  readonly fromPeers: (fromIndex: number, maxBytes: number) => Promise<readonly FetchedBatch[]>;
  readonly events: EventLog;
}

/** Reads and verifies outcomes, and replaces corrupt outcomes with a peer's copy. */
export class OutcomeManager {
  /** Repairs in progress, by batch index, so that concurrent readers share one repair. */
  private readonly runningRepairs = new Map<number, Promise<boolean>>();

  constructor(private readonly options: OutcomeManagerOptions) {}

  /**
   * Returns `count` rows starting at `offset`, with zeros in place of missing rows. Rejects with OutcomeDamageError if
   * a row is corrupt, and with LogRangeError if the log has dropped the records.
   * @param batches the batches that contain the records
   */
  async read(offset: number, count: number, batches: readonly Buffer[]): Promise<Buffer> {
    const { log, outcomes } = this.options;
    const rows = await readExpandedRows(offset, count, batches, (from, records) => outcomes.read(from, records));
    // The rows of dropped records contain only zeros. These zeros must not be mistaken for corruption.
    if (offset < log.firstOffset) {
      throw new LogRangeError('compacted', `Record ${offset} was dropped: the log begins with ${log.firstOffset}.`);
    }
    const firstCorruptRow = firstInvalidOutcome(rows, offset, batches);
    if (firstCorruptRow >= 0) throw this.damageAt(offset + firstCorruptRow);
    return rows;
  }

  /** Returns the error for an outcome that must exist, but is all zeros. */
  damageAt(offset: number): OutcomeDamageError {
    return new OutcomeDamageError(offset, this.options.outcomes.placeOf(offset));
  }

  /**
   * Replaces the outcomes of the batch that contains the record. Resolves to false if no peer provided them, if the log
   * has dropped the record, or if the log is corrupt there too. In the last case, the batch can't be identified until
   * the log is repaired.
   */
  async repair(damage: OutcomeDamageError): Promise<boolean> {
    try {
      return await this.repairAt(damage);
    } catch (error) {
      // The records were dropped meanwhile, so there is nothing to repair.
      if (error instanceof LogRangeError) return false;
      if (!(error instanceof LogDamageError)) throw error;
      this.options.events.warn(
        { offset: damage.offset, err: error },
        'damaged outcomes were not repaired, because the log is damaged there too',
      );
      return false;
    }
  }

  private async repairAt({ offset, message }: OutcomeDamageError): Promise<boolean> {
    const index = await this.options.log.indexOfOffset(offset);
    if (index === undefined) return false;
    return this.runningRepairs.getOrInsertComputed(index, () => {
      this.options.events.warn({ offset, index }, message);
      return this.repairBatch(index).finally(() => this.runningRepairs.delete(index));
    });
  }

  private async repairBatch(index: number): Promise<boolean> {
    const { log, outcomes, fromPeers, events } = this.options;
    const [localBatch] = await log.read(index, 1);
    if (!localBatch) return false;
    let fetchedBatch: FetchedBatch | undefined;
    try {
      [fetchedBatch] = await fromPeers(index, 1);
    } catch (error) {
      events.warn({ index, err: error }, 'no peer has sent the damaged outcomes; the next read tries again');
      return false;
    }
    const header = readHeader(localBatch);
    if (!fetchedBatch?.batch.equals(localBatch) || !areOutcomesValid(fetchedBatch.outcomes, header)) return false;
    outcomes.write(header.baseOffset, Buffer.from(fetchedBatch.outcomes));
    events.warn({ index, records: header.count }, 'damaged outcomes were replaced with those of a peer');
    return true;
  }
}

function areOutcomesValid(rows: Buffer, { baseOffset, count }: BatchHeader): boolean {
  return rows.length === count * OUTCOME_ROW_BYTES && firstCorruptOutcome(rows, baseOffset) < 0;
}

/** Returns the position in `rows` of an outcome that is corrupt or belongs to another log, or -1. */
export function firstInvalidOutcome(rows: Buffer, firstOffset: number, batches: readonly Buffer[]): number {
  const corrupt = firstCorruptOutcome(rows, firstOffset);
  return corrupt >= 0 ? corrupt : firstForeignOutcome(rows, firstOffset, batches);
}

/**
 * Returns the position in the batch of the first ledger record that has no outcome, or -1 if every ledger record has an
 * outcome.
 */
export function firstMissingOutcome(batch: Buffer, rows: Buffer): number {
  let ordinal = 0;
  for (const chunk of chunksOf(batch)) {
    for (let i = 0; i < chunk.count; i++, ordinal++) {
      if (chunk.type === RecordType.Ledger && !isOutcomeRowSet(rows, ordinal * OUTCOME_ROW_BYTES)) return ordinal;
    }
  }
  return -1;
}
