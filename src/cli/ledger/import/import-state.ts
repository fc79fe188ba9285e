import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { z } from 'zod';
import { UsageError } from '../terminal';

const FORMAT_VERSION = 1;

const count = z.number().nonnegative();

/** What the comparison with the ledger has decided, and cannot find out again once some of its rows are booked. */
const DECISIONS_SCHEMA = z.object({
  /** The new ids of the further payments that are identical to imported ones, by their derived ids. */
  newIds: z.record(z.string(), z.string()),
  /** If `--overlap take` had no lines, the timestamp of the latest transfer that the rows were compared with. */
  takenUpTo: count.optional(),
  /** The `FinalTurnover` of a journal, or of a statement with one answer for all rows. Empty if it was not known. */
  finalTurnover: z.stringFormat('amount', /^(?:\d+(?:\.\d+)?)?$/).optional(),
});

/** Saved progress of an import: everything a later run needs to resume it and to verify that it is the same import. */
const STATE_SCHEMA = z.object({
  format: z.literal(FORMAT_VERSION),
  clusterId: z.string(),
  /** The serialized parsing options. Different options could produce different transfers under the same ids. */
  reading: z.string(),
  /** Position in the input. All rows before it have a result. */
  place: z.object({ bytes: count, line: count, sha256: z.string() }),
  /** Number of rows for each result. */
  results: z.record(z.string(), count),
  /** Number of rows whose result was replayed from an earlier request. */
  repeats: count,
  /** Length in bytes that the file of refused rows had when the import reached `place`. */
  refusedBytes: count,
  /** The CRC-32 of those bytes. State files of 0.7.0 and earlier lack it. */
  refusedCrc: count.optional(),
  decisions: DECISIONS_SCHEMA.optional(),
});

export type Decisions = z.infer<typeof DECISIONS_SCHEMA>;
export type ImportProgress = Omit<z.infer<typeof STATE_SCHEMA>, 'format'>;

/**
 * The state file of an import, stored next to the input. Losing this file only costs time, because each row has an id
 * and can safely be sent again.
 */
export class ImportState {
  constructor(readonly path: string) {}

  get exists(): boolean {
    return existsSync(this.path);
  }

  /** Throws a UsageError if the file is not a valid state file. */
  read(): ImportProgress {
    try {
      const { format: _format, ...progress } = STATE_SCHEMA.parse(JSON.parse(readFileSync(this.path, 'utf8')));
      return progress;
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof z.ZodError)) throw error;
      throw new UsageError(`import: ${this.path} is not a valid import state file; remove it to start over`);
    }
  }

  /** Replaces the file atomically, so that a reader sees either the old or the new state. */
  write(progress: ImportProgress): void {
    writeFileSync(`${this.path}.new`, `${JSON.stringify({ format: FORMAT_VERSION, ...progress })}\n`);
    renameSync(`${this.path}.new`, this.path);
  }

  remove(): void {
    rmSync(this.path, { force: true });
  }
}
