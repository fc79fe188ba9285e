import type { SpilledRow } from '../../ledger/tables/spill-store';
import { TRANSFER_WORDS } from '../../ledger/tables/transfer-row';

/**
 * Spilled rows, packed so that they can be passed to another thread cheaply. The original rows consist of many small
 * buffers. Their extras (variable-length fields) are views of large blocks, and `postMessage` would copy those blocks
 * in full.
 */
export interface FoundRows {
  readonly rows: Float64Array<ArrayBuffer>;
  readonly words: Uint32Array<ArrayBuffer>;
  /** Size of each row's extras (variable-length fields) in bytes. */
  readonly lengths: Uint32Array<ArrayBuffer>;
  readonly extras: Uint8Array<ArrayBuffer>;
}

export function packFoundRows(found: readonly SpilledRow[]): FoundRows {
  const lengths = Uint32Array.from(found, ({ extras }) => extras?.length ?? 0);
  const packed = {
    rows: Float64Array.from(found, ({ row }) => row),
    words: new Uint32Array(found.length * TRANSFER_WORDS),
    lengths,
    extras: new Uint8Array(lengths.reduce((sum, length) => sum + length, 0)),
  };
  let at = 0;
  for (const [i, { words, extras }] of found.entries()) {
    packed.words.set(words, i * TRANSFER_WORDS);
    if (extras) packed.extras.set(extras, at);
    at += extras?.length ?? 0;
  }
  return packed;
}

/** Unpacks rows that came from another thread. A length of 0 means that a row has no extras. */
export function unpackFoundRows({ rows, words, lengths, extras }: FoundRows): SpilledRow[] {
  let at = 0;
  return Array.from(rows, (row, i) => {
    const start = at;
    at += lengths[i] as number;
    return {
      row,
      words: words.subarray(i * TRANSFER_WORDS, (i + 1) * TRANSFER_WORDS),
      extras: at > start ? extras.subarray(start, at) : undefined,
    };
  });
}
