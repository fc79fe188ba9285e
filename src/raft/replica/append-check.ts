import type { WriteRefusedError } from './errors';

/** The result of checking a write for duplicates. */
export type AppendDecision =
  | 'append'
  /**
   * The decision depends on entries that are in the log but not applied yet. Check again after more have been applied.
   */
  | 'wait'
  /** The write's records are already in the log, starting at this offset. */
  | { readonly replayed: number }
  | { readonly refused: WriteRefusedError };

/** The state of the log at the time when a leader is about to append. */
export interface LogProgress {
  /** The leader's term. */
  readonly term: number;
  readonly appliedIndex: number;
  /**
   * Term of the entry at `appliedIndex`. Until this term equals the leader's term, entries of earlier leaders may still
   * be unapplied.
   */
  readonly appliedTerm: number;
}

/**
 * Detects duplicate writes before they are appended. Once a duplicate is in the log, it has an offset and consumers see
 * it. The leader checks writes one at a time, in log order, and then reports whether the writes were appended or
 * dropped.
 */
export interface AppendCheck {
  /** Whether this write has to be checked with `decide`. */
  appliesTo(chunk: Buffer): boolean;
  /**
   * Decides whether a write is appended. The decision must take into account every write for which `decide` has
   * returned `append` since the last call of `appended` or `dropped`. Those writes will come before this write in the
   * log.
   */
  decide(chunk: Buffer, progress: LogProgress): AppendDecision;
  /** Reports that the writes for which `decide` returned `append` are now in the log, in the entry at `index`. */
  appended(index: number): void;
  /** Reports that the writes for which `decide` returned `append` were not appended after all. */
  dropped(): void;
}
