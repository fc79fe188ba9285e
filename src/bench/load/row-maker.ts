import { PACKED_ROW_BYTES, PACKED_ROW_WORDS } from '../../ledger/commands/packed-rows';

/** What the ids of a load look like. `timed`: UUIDs of version 7, which begin with their time. `random`: of version 4. */
export type IdKind = 'timed' | 'random';

interface RowKind {
  /** Whether the first account pays for all. By default they take turns. */
  readonly hot?: boolean | undefined;
  readonly ids?: IdKind | undefined;
}

/**
 * Makes packed rows word by word: the load generator shares its machine with the nodes, so what it takes itself is missing in the
 * result.
 */
export class RowMaker {
  private readonly run: readonly [number, number];
  /** Two words for each account. */
  private readonly handles: Uint32Array;

  /** @param prefix 8 random bytes, which make the ids differ from those of other runs */
  constructor(
    prefix: Uint8Array,
    private readonly accounts: readonly bigint[],
    private readonly nowMillis: () => number = Date.now,
  ) {
    const [first, second] = new Uint32Array(Uint8Array.from(prefix).buffer);
    this.run = [first!, second!];
    this.handles = new Uint32Array(BigUint64Array.from(accounts).buffer);
  }

  /**
   * Rows number `first` to `first + count - 1` of the run. Each number has an id of its own.
   * @param used as many rows from an earlier call, which are overwritten
   */
  rows(first: number, count: number, { hot = false, ids = 'timed' }: RowKind = {}, used?: Buffer): Buffer {
    const rows = used ?? Buffer.alloc(count * PACKED_ROW_BYTES);
    const words = new Uint32Array(rows.buffer, rows.byteOffset, count * PACKED_ROW_WORDS);
    const { handles } = this;
    const accounts = this.accounts.length;
    if (ids === 'timed') this.writeTimedIds(words, first);
    else this.writeRandomIds(words, first);
    for (let i = 0, at = 0; i < count; i++, at += PACKED_ROW_WORDS) {
      const n = first + i;
      const debit = hot ? 0 : n % accounts;
      const credit = (debit + 1 + (n % (accounts - 1))) % accounts;
      words[at + 4] = handles[debit * 2]!;
      words[at + 5] = handles[debit * 2 + 1]!;
      words[at + 6] = handles[credit * 2]!;
      words[at + 7] = handles[credit * 2 + 1]!;
      words[at + 8] = 1;
    }
    return rows;
  }

  /** Time, then random bits of the run, then the number. */
  private writeTimedIds(words: Uint32Array, first: number): void {
    const millis = this.nowMillis();
    const start = bigEndian(Math.floor(millis / 0x1_0000));
    const next = bigEndian(((millis % 0x1_0000) << 16) | 0x7000 | (this.run[0] & 0xfff));
    for (let at = 0, n = first; at < words.length; at += PACKED_ROW_WORDS, n++) {
      words[at] = start;
      words[at + 1] = next;
      words[at + 2] = bigEndian(VARIANT | ((this.run[1] + Math.floor(n / 2 ** 32)) & VARIANT_REST));
      words[at + 3] = bigEndian(n);
    }
  }

  /** Each word is a number mixed so that no two numbers below 2^32 give the same one. */
  private writeRandomIds(words: Uint32Array, first: number): void {
    const [a, b] = this.run;
    for (let at = 0, n = first; at < words.length; at += PACKED_ROW_WORDS, n++) {
      words[at] = mixed(n ^ a);
      words[at + 1] = bigEndian((mixed(n ^ b) & 0xffff_0fff) | 0x4000);
      words[at + 2] = bigEndian(VARIANT | (mixed(n + a) & VARIANT_REST));
      words[at + 3] = mixed(n + b);
    }
  }
}

/** The upper two bits of a UUID's third word. */
const VARIANT = 0x8000_0000;
const VARIANT_REST = 0x3fff_ffff;

/** Different for different numbers: each step can be undone. */
function mixed(value: number): number {
  let mixed = value | 0;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
  return mixed ^ (mixed >>> 16);
}

/** The word whose bytes in memory are those of the lower 32 bits in big-endian order. */
function bigEndian(value: number): number {
  return (value << 24) | ((value & 0xff00) << 8) | ((value >>> 8) & 0xff00) | (value >>> 24);
}
