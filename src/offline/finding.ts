/**
 * `damage` means that durable data was changed or lost. `torn` is an incomplete write after a crash, which the next
 * start truncates. `note` is informational.
 */
export type FindingKind = 'damage' | 'torn' | 'note';

/** A problem or observation that an offline command reports about a data directory. */
export interface Finding {
  readonly kind: FindingKind;
  /** Path of the file. */
  readonly file: string;
  /** Position in the file, in bytes. */
  readonly position: number;
  /** Description of the finding, in one or more sentences. */
  readonly what: string;
  /** Inclusive range of the log entries that are damaged, missing or truncated. */
  readonly fromIndex?: number;
  readonly toIndex?: number;
  /** Marks a seal that contradicts the transfers. Every copy of the log has it, so no other copy can repair it. */
  readonly isWrongSeal?: boolean;
  /** Marks a note about something that should be here and could not be checked. It makes `verify` fail. */
  readonly isUnchecked?: boolean;
}

export type OnFinding = (finding: Finding) => void;

/** Reports how much of the data has been read. */
export type OnProgress = (doneBytes: number, totalBytes: number, what: string) => void;
