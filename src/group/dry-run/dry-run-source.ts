/** The partition states that a large dry run copies. Each state comes from this node or from another node. */
import type { SpilledRow, SpillStore } from '../../ledger/tables/spill-store';
import { type PartitionSetup } from './dry-run-protocol';

/** The state is copied in pieces of this size. Each piece blocks the main thread for about a millisecond. */
const PIECE_BYTES = 512 << 10;

/** A point-in-time view of a partition's state on this node. */
export interface DryRunSource extends PartitionSetup, Pick<SpillStore, 'readRow' | 'readExtras'> {
  /** The frames of the state's snapshot. See LedgerState.snapshot. */
  readonly frames: Iterable<Buffer>;
  /** Finds these ids in the spilled rows. Rejects if the node's state was replaced meanwhile. */
  lookUp(ids: Uint32Array): Promise<readonly SpilledRow[]>;
  /** Releases the frames that were not read. */
  close(): void;
}

/** Like DryRunSource, for a state on another node. */
export interface RemoteDryRunSource extends PartitionSetup, Pick<DryRunSource, 'lookUp' | 'close'> {
  /** The state, in pieces. Each has its own buffer, because `postMessage` copies the whole buffer. */
  readonly pieces: AsyncIterable<Uint8Array>;
  readRow(row: number): Promise<Uint32Array>;
  readExtras(row: number): Promise<Uint8Array>;
}

export type AnyDryRunSource = DryRunSource | RemoteDryRunSource;

/** Merges small frames into pieces of at least PIECE_BYTES. If the caller stops early, the snapshot is released. */
export function* piecesOf(frames: Iterable<Buffer>): Generator<Uint8Array, void> {
  let parts: Buffer[] = [];
  let size = 0;
  for (const frame of frames) {
    parts.push(frame);
    size += frame.length;
    if (size < PIECE_BYTES) continue;
    yield concatParts(parts, size);
    parts = [];
    size = 0;
  }
  if (size > 0) yield concatParts(parts, size);
}

function concatParts(parts: readonly Buffer[], size: number): Uint8Array {
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
