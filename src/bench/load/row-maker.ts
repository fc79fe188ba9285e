import { PACKED_ROW_BYTES, PACKED_ROW_WORDS } from '../../ledger/codecs/packed-rows';
import { HOME_PARTITION_BYTE_AT } from '../../ledger/commands/id-placement';
import { partitionOfHandle } from '../../placement/account-placement';

/**
 * The kind of ids that a load uses. `timed`: version 7 UUIDs, which begin with a timestamp. `random`: version 4 UUIDs.
 */
export type IdKind = 'timed' | 'random';

interface RowKind {
  /** If true, the first account is the payer of every transfer. By default, payer and payee are random. */
  readonly hot?: boolean | undefined;
  readonly ids?: IdKind | undefined;
}

/**
 * Generates packed rows by writing 32-bit words directly. The load generator shares its machine with the nodes, so any
 * CPU that it uses lowers the result.
 */
export class RowMaker {
  private readonly runIdBits: readonly [number, number];
  /** The account handles, as two words per account. */
  private readonly handles: Uint32Array;

  /** @param prefix 8 random bytes, which make the ids differ from those of other runs */
  constructor(
    prefix: Uint8Array,
    accounts: readonly bigint[],
    private readonly nowMs: () => number = Date.now,
  ) {
    const [first, second] = new Uint32Array(Uint8Array.from(prefix).buffer);
    this.runIdBits = [first!, second!];
    this.handles = new Uint32Array(BigUint64Array.from(accounts).buffer);
  }

  /**
   * Returns rows `first` to `first + count - 1` of the run. Each row number has a unique id.
   * @param reusableBuffer a buffer of the same size from an earlier call, which is overwritten
   */
  rows(first: number, count: number, { hot = false, ids = 'timed' }: RowKind = {}, reusableBuffer?: Buffer): Buffer {
    const rows = reusableBuffer ?? Buffer.alloc(count * PACKED_ROW_BYTES);
    const words = new Uint32Array(rows.buffer, rows.byteOffset, count * PACKED_ROW_WORDS);
    const { handles } = this;
    const accounts = handles.length / 2;
    if (ids === 'timed') this.writeTimedIds(words, first);
    else this.writeRandomIds(words, first);
    for (let i = 0, at = 0; i < count; i++, at += PACKED_ROW_WORDS) {
      const n = first + i;
      const debit = hot ? 0 : (mixed(n) >>> 1) % accounts;
      const credit = (debit + 1 + ((mixed(~n) >>> 1) % (accounts - 1))) % accounts;
      words[at + 4] = handles[debit * 2]!;
      words[at + 5] = handles[debit * 2 + 1]!;
      words[at + 6] = handles[credit * 2]!;
      words[at + 7] = handles[credit * 2 + 1]!;
      words[at + 8] = 1;
    }
    return rows;
  }

  /** Writes version 7 UUIDs. Each consists of the time, the run's random bits and the row number. */
  private writeTimedIds(words: Uint32Array, first: number): void {
    const timeMs = this.nowMs();
    const firstWord = bigEndian(Math.floor(timeMs / 0x1_0000));
    const secondWord = bigEndian(((timeMs % 0x1_0000) << 16) | 0x7000 | (this.runIdBits[0] & 0xfff));
    for (let at = 0, n = first; at < words.length; at += PACKED_ROW_WORDS, n++) {
      words[at] = firstWord;
      words[at + 1] = secondWord;
      words[at + 2] = bigEndian(
        UUID_VARIANT_BITS | ((this.runIdBits[1] + Math.floor(n / 2 ** 32)) & UUID_NON_VARIANT_MASK),
      );
      words[at + 3] = bigEndian(n);
    }
  }

  /**
   * Writes random-looking ids. Each word is a bijective hash of the row number, so row numbers below 2^32 get distinct
   * ids.
   */
  private writeRandomIds(words: Uint32Array, first: number): void {
    const [a, b] = this.runIdBits;
    for (let at = 0, n = first; at < words.length; at += PACKED_ROW_WORDS, n++) {
      words[at] = mixed(n ^ a);
      words[at + 1] = bigEndian((mixed(n ^ b) & 0xffff_0fff) | 0x4000);
      words[at + 2] = bigEndian(UUID_VARIANT_BITS | (mixed(n + a) & UUID_NON_VARIANT_MASK));
      words[at + 3] = mixed(n + b);
    }
  }
}

/** Generates rows whose ids belong to their payers' partitions, like the ids that the clients generate. */
export class PlacedRowMaker extends RowMaker {
  override rows(first: number, count: number, kind?: RowKind, reusableBuffer?: Buffer): Buffer {
    const rows = super.rows(first, count, kind, reusableBuffer);
    for (let at = 0; at < rows.length; at += PACKED_ROW_BYTES) {
      // The last byte is part of the row number, so it moves to keep the ids unique.
      rows[at + SPARE_ID_BYTE_AT] = rows[at + HOME_PARTITION_BYTE_AT]!;
      rows[at + HOME_PARTITION_BYTE_AT] = rows[at + PAYER_PARTITION_BYTE_AT]!;
    }
    return rows;
  }
}

/** Generates batches whose accounts and ids all belong to one partition. The partitions take turns. */
export class LocalRowMaker {
  private readonly makers: readonly RowMaker[];
  private batches = 0;

  /** Leaves out the partitions that have fewer than two of the accounts, and throws if none is left. */
  constructor(prefix: Uint8Array, accounts: readonly bigint[]) {
    const partitions = accounts.map((handle) => partitionOfHandle(Number(handle)));
    this.makers = [...new Set(partitions)].flatMap((partition) => {
      const own = accounts.filter((_, i) => partitions[i] === partition);
      return own.length < 2 ? [] : new PlacedRowMaker(prefix, own);
    });
    if (this.makers.length === 0) throw new RangeError('No two accounts share a partition; use more accounts.');
  }

  /** See `RowMaker.rows`. */
  rows(first: number, count: number, kind?: RowKind, reusableBuffer?: Buffer): Buffer {
    return this.makers[this.batches++ % this.makers.length]!.rows(first, count, kind, reusableBuffer);
  }
}

/** A byte that no kind of id needs in order to be unique within a run. */
const SPARE_ID_BYTE_AT = 9;
/** The payer's handle follows the id, and has the partition above its lower 32 bits. */
const PAYER_PARTITION_BYTE_AT = 20;
/** The UUID variant, in the upper two bits of the third word. */
const UUID_VARIANT_BITS = 0x8000_0000;
const UUID_NON_VARIANT_MASK = 0x3fff_ffff;

/** A bijective hash: every step is reversible, so different inputs give different outputs. */
function mixed(value: number): number {
  let mixed = value | 0;
  mixed = Math.imul(mixed ^ (mixed >>> 16), 0x85eb_ca6b);
  mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2_ae35);
  return mixed ^ (mixed >>> 16);
}

/** Returns the word that stores the lower 32 bits of `value` in memory in big-endian order. */
function bigEndian(value: number): number {
  return (value << 24) | ((value & 0xff00) << 8) | ((value >>> 8) & 0xff00) | (value >>> 24);
}
