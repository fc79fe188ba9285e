import { createHash } from 'node:crypto';
import { DERIVED_KEY_PREFIX } from '../../log/produced-record';
import { readInteger } from '../codecs/int64';

const PAGE_BYTES = 64 << 10;
/** Size of an entry's header: u64 offset, u64 time, u8 length of the key. */
const HEADER_BYTES = 17;
const KEY_MAX_BYTES = 255;
/**
 * Size of a record digest. 48 bits are enough to detect accidental reuse of a key, and fit into a JavaScript number.
 */
const DIGEST_BYTES = 6;

/** Returns a digest of an encoded record. The result is never 0, which stands for an unknown digest. */
export function recordDigest(record: Buffer): number {
  return createHash('sha256').update(record).digest().readUIntLE(0, DIGEST_BYTES) || 1;
}

interface Page {
  /** Sequence number of the page, counting dropped pages too. */
  readonly number: number;
  readonly bytes: Buffer;
  /** The digests of the records, see `digestPositionOfEntry`. */
  readonly digests: Buffer;
  used: number;
  /** Time of the page's last key. */
  time: number;
}

/**
 * Maps idempotency keys to the offsets of their records, for a limited time. Pages are append-only and are dropped as a
 * whole, so a snapshot can read them lazily.
 *
 * The record digests are not part of the state hash, and the rules never read them. Snapshots from before rules version
 * 4 contain no digests, so nodes may differ in which digests they know. Only the leader's ProducerCheck uses them.
 */
export class IdempotencyKeyTable {
  private readonly pages: Page[] = [];
  /** The address of each key: its page number times PAGE_BYTES, plus its position in the page. */
  private readonly addresses = new Map<string, number>();
  private derivedKeys = 0;

  constructor(private readonly retentionMicros: number) {}

  get isEmpty(): boolean {
    return this.pages.length === 0;
  }

  /** Number of stored keys, including some that have expired. */
  get count(): number {
    return this.addresses.size;
  }

  /** How many of `count` begin with DERIVED_KEY_PREFIX. */
  get derivedCount(): number {
    return this.derivedKeys;
  }

  /** Returns the offset of the record with this key, unless the key has expired at `time`. */
  find(key: string, time: number): number | undefined {
    const address = this.addresses.get(key);
    if (address === undefined) return undefined;
    const at = address % PAGE_BYTES;
    const page = this.pageAt(address);
    return readInteger(page.bytes, at + 8) < time - this.retentionMicros ? undefined : readInteger(page.bytes, at);
  }

  /** The digest of the last record with this key; 0 if it is not known. */
  digestOf(key: string): number {
    const address = this.addresses.get(key);
    if (address === undefined) return 0;
    return this.pageAt(address).digests.readUIntLE(digestPositionOfEntry(address % PAGE_BYTES), DIGEST_BYTES);
  }

  canEvict(time: number): boolean {
    const oldest = this.pages[0];
    return oldest !== undefined && oldest.time < time - this.retentionMicros;
  }

  /** Adds a key. Keys of more than 255 bytes are ignored, but the API never accepts such a key. */
  add(key: string, offset: number, time: number, digest: number): void {
    while (this.canEvict(time)) this.drop(this.pages.shift()!);
    const keyBytes = Buffer.from(key, 'utf8');
    if (keyBytes.length > KEY_MAX_BYTES) return;
    const entry = Buffer.allocUnsafe(HEADER_BYTES + keyBytes.length);
    entry.writeBigUInt64LE(BigInt(offset), 0);
    entry.writeBigUInt64LE(BigInt(time), 8);
    entry.writeUInt8(keyBytes.length, HEADER_BYTES - 1);
    keyBytes.copy(entry, HEADER_BYTES);
    this.append(key, entry, time, digest);
  }

  /** Returns views of the current pages. Keys that are added later do not appear in these views. */
  capture(): readonly Buffer[] {
    return this.pages.map(({ bytes, used }) => bytes.subarray(0, used));
  }

  /** The digests of each page of `capture`. */
  captureDigests(): readonly Buffer[] {
    return this.pages.map(({ digests, used }) => digests.subarray(0, digestPositionOfEntry(used)));
  }

  /**
   * Restores the output of `captureDigests` for the page at `index`. Returns false if `digests` does not fit the page.
   */
  restoreDigests(index: number, digests: Buffer): boolean {
    const page = this.pages[index];
    if (page === undefined || digests.length !== digestPositionOfEntry(page.used)) return false;
    digests.copy(page.digests);
    return true;
  }

  /** Adds a page from `capture`. Returns false if it is malformed. */
  restore(page: Buffer): boolean {
    for (let at = 0; at < page.length;) {
      if (at + HEADER_BYTES > page.length) return false;
      const end = at + HEADER_BYTES + page.readUInt8(at + HEADER_BYTES - 1);
      if (end > page.length) return false;
      const entry = page.subarray(at, end);
      this.append(page.toString('utf8', at + HEADER_BYTES, end), entry, readInteger(entry, 8), 0);
      at = end;
    }
    return true;
  }

  private pageAt(address: number): Page {
    return this.pages[Math.floor(address / PAGE_BYTES) - this.pages[0]!.number]!;
  }

  private append(key: string, entry: Buffer, time: number, digest: number): void {
    const page = this.pageWithRoomFor(entry.length);
    page.digests.writeUIntLE(digest, digestPositionOfEntry(page.used), DIGEST_BYTES);
    if (key.startsWith(DERIVED_KEY_PREFIX) && !this.addresses.has(key)) this.derivedKeys++;
    this.addresses.set(key, page.number * PAGE_BYTES + page.used);
    page.used += entry.copy(page.bytes, page.used);
    page.time = time;
  }

  private pageWithRoomFor(bytes: number): Page {
    const last = this.pages.at(-1);
    if (last && last.used + bytes <= PAGE_BYTES) return last;
    const page = {
      number: (last?.number ?? -1) + 1,
      bytes: Buffer.alloc(PAGE_BYTES),
      digests: Buffer.alloc(digestPositionOfEntry(PAGE_BYTES)),
      used: 0,
      time: 0,
    };
    this.pages.push(page);
    return page;
  }

  /** Removes a page's keys from the index, except keys that have since been reused and now point to a later page. */
  private drop({ number, bytes, used }: Page): void {
    for (let at = 0; at < used;) {
      const end = at + HEADER_BYTES + bytes.readUInt8(at + HEADER_BYTES - 1);
      const key = bytes.toString('utf8', at + HEADER_BYTES, end);
      if (this.addresses.get(key) === number * PAGE_BYTES + at) {
        this.addresses.delete(key);
        if (key.startsWith(DERIVED_KEY_PREFIX)) this.derivedKeys--;
      }
      at = end;
    }
  }
}

/**
 * Returns the position of the digest for the entry at `at`. Each entry takes at least HEADER_BYTES, so no two entries
 * get the same position.
 */
function digestPositionOfEntry(at: number): number {
  return Math.floor(at / HEADER_BYTES) * DIGEST_BYTES;
}
