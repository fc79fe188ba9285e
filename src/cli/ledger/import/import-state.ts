import { existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { type InputPosition } from './input-chunks';
import { UsageError } from '../terminal';

const FORMAT_VERSION = 1;

/** What the comparison with the ledger has decided, and cannot find out again once some of its rows are booked. */
export interface Decisions {
  /** The new ids of the further payments that are identical to imported ones, by their derived ids. */
  readonly newIds: Readonly<Record<string, string>>;
  /** If `--overlap take` had no lines, the timestamp of the latest transfer that the rows were compared with. */
  readonly takenUpTo?: number | undefined;
  /** The `FinalTurnover` of a journal, or of a statement with one answer for all rows. Empty if it was not known. */
  readonly finalTurnover?: string | undefined;
}

/** Saved progress of an import: everything a later run needs to resume it and to verify that it is the same import. */
export interface ImportProgress {
  readonly clusterId: string;
  /** The serialized parsing options. Different options could produce different transfers under the same ids. */
  readonly reading: string;
  /** Position in the input. All rows before it have a result. */
  readonly place: InputPosition;
  /** Number of rows for each result. */
  readonly results: Readonly<Record<string, number>>;
  /** Number of rows whose result was replayed from an earlier request. */
  readonly repeats: number;
  /** Length in bytes that the file of refused rows had when the import reached `place`. */
  readonly refusedBytes: number;
  /** The CRC-32 of those bytes. State files of 0.7.0 and earlier lack it. */
  readonly refusedCrc?: number;
  readonly decisions?: Decisions | undefined;
}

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
    const invalidStateError = new UsageError(
      `import: ${this.path} is not a valid import state file; remove it to start over`,
    );
    let value: unknown;
    try {
      value = JSON.parse(readFileSync(this.path, 'utf8'));
    } catch {
      throw invalidStateError;
    }
    if (!isStateFile(value)) throw invalidStateError;
    const { format: _format, ...progress } = value;
    return progress;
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

function isStateFile(value: unknown): value is ImportProgress & { readonly format: number } {
  if (!isObject(value) || value['format'] !== FORMAT_VERSION) return false;
  const { clusterId, reading, place, results, repeats, refusedBytes, decisions = { newIds: {} } } = value;
  if (!isObject(place) || !isObject(results) || !isObject(decisions)) return false;
  const { newIds, takenUpTo = 0, finalTurnover = '' } = decisions;
  if (!isObject(newIds) || typeof finalTurnover !== 'string' || !/^(?:\d+(?:\.\d+)?)?$/.test(finalTurnover))
    return false;
  const counts = [place['bytes'], place['line'], repeats, refusedBytes, takenUpTo, ...Object.values(results)];
  return (
    [clusterId, reading, place['sha256'], ...Object.values(newIds)].every((text) => typeof text === 'string') &&
    counts.every((count) => typeof count === 'number' && count >= 0)
  );
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null;
}
