import { type LedgerReader } from '../ledger/reader';

/** Applies a chunk to a partition's dry-run state, and returns the outcomes. */
export type ApplyChunk = (chunk: Buffer) => Buffer;

export interface DryRunPartition {
  readonly apply: ApplyChunk;
  readonly reader: LedgerReader;
}
