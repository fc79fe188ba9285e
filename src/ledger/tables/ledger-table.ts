import { sameBytes } from '../containers/byte-arena';

/** A ledger (an asset). It never changes. */
export interface LedgerEntry {
  /** Numbered from 1 in order of creation. */
  readonly number: number;
  readonly code: string;
  readonly codeBytes: Uint8Array;
  readonly scale: number;
  readonly autoOpen: boolean;
  readonly halfUp: boolean;
  /** Row of the limit table. */
  readonly defaultLimits: number;
  readonly createdAt: number;
  /** Offset of the record that created the ledger; -1 if a system record created it. */
  readonly offset: number;
}

/** The ledgers by number and by code. There are few of them, so they are plain objects. */
export class LedgerTable {
  private readonly entries: LedgerEntry[] = [];
  private readonly byCode = new Map<string, LedgerEntry>();
  private lastFound: LedgerEntry | undefined;

  get count(): number {
    return this.entries.length;
  }

  add(entry: Omit<LedgerEntry, 'number' | 'codeBytes'>): LedgerEntry {
    const added = { ...entry, number: this.entries.length + 1, codeBytes: Buffer.from(entry.code, 'utf8') };
    this.entries.push(added);
    this.byCode.set(added.code, added);
    return added;
  }

  byNumber(number: number): LedgerEntry | undefined {
    return this.entries[number - 1];
  }

  find(code: string): LedgerEntry | undefined {
    return this.byCode.get(code);
  }

  /**
   * Finds a ledger by the bytes of its code. The last result is cached, because most lookups are for the same ledger.
   */
  findBytes(bytes: Uint8Array, start: number, length: number): LedgerEntry | undefined {
    const last = this.lastFound;
    if (last !== undefined && last.codeBytes.length === length && sameBytes(last.codeBytes, 0, bytes, start, length)) {
      return last;
    }
    // Codes are ASCII, so decoding as Latin-1 is safe: non-ASCII bytes never match a code.
    const found = this.byCode.get(Buffer.from(bytes.subarray(start, start + length)).toString('latin1'));
    if (found !== undefined) this.lastFound = found;
    return found;
  }

  all(): readonly LedgerEntry[] {
    return this.entries;
  }
}
