/**
 * A snapshot of the ledger's state is a sequence of frames. Each frame has a 4-byte kind, a 4-byte length and its
 * content, all little-endian. Rows are stored as they are in memory. Indexes are not stored, but rebuilt from the rows.
 * The frames appear in this order:
 *
 * ```
 * HEAD 1            one frame: "LNST", version, offset, time, counts, rules, number of transfers by result
 * LEDGER 2          one frame per ledger
 * LIMITS 3, HOT 4, COLD 5, ARENA 6, TRANSFERS 7
 *                   one frame per page; only the last page of a kind can be partial
 * EXTRAS 12         extras of the rows that store their extras' length; an entry never spans frames
 * HOLDS 8, REVERSALS 9, TRANSACTIONS 10
 *                   one frame per page
 * ACCESS_KEY 13     one frame per key
 * ACCESS_POLICY 14  one frame if there is a policy
 * REVOKED_NAME 22   since rules version 9: one frame per name of a revoked access key
 * SUBJECTS 15       many subjects per frame, each a u8 length and its bytes
 * CATALOG 16        see catalog-frames.ts; absent while the catalog is empty
 * PRODUCERS 17, PRODUCER_KEYS 18
 *                   see producer-frames.ts; absent while there are no producers
 * CONSUMER 19       one frame per consumer, see consumer-frames.ts
 * WEBHOOK 20        one frame per webhook, see webhook-frames.ts
 * KEY_DIGESTS 21    since rules version 4: one frame per PRODUCER_KEYS frame, see idempotency-key-table.ts
 * 30 to 37          cross-partition transfers, see cross-transfer-frames.ts
 * ROUNDS 38         since rules version 5: locks and deliveries, see round-frames.ts
 * NOTES 40          since rules version 4: one frame per page, see note-table.ts
 * CLEANUP 41        since rules version 5: see cleanup-frame.ts
 * HOLD_NUMBERS 42   since rules version 5: one frame per page, see hold-table.ts
 * SPENDING 43       since rules version 5: one frame per page, see spending-table.ts
 * CHAINS 44         since rules version 9: one frame per page, see byte-chains.ts
 * HOLD_UPPERS 45    once numbers need more than 32 bits: one frame per page, see hold-table.ts
 * BOOKS 60          since rules version 4: one frame per chart and closed period, see accounting-frames.ts
 * END 11            empty; a snapshot without this frame is incomplete
 * ```
 * TRANSFERS begins with the first row that is not in the spill store. The HEAD frame says how many rows the spill store must
 * have, and the spill store's files must be kept with the snapshot (docs/internals/ids.md).
 *
 * Frames have no checksums, because the file that contains the snapshot has a checksum over its whole content.
 */
import { fixedBytes, FixedLayout, u32, u8 } from '../../platform/fixed-layout';
import { highWord, joinWords, lowWord } from '../codecs/words';
import { ROW_EXTRAS_VERSION } from '../commands/versions';
import { type AccessKey } from '../metadata/access-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type SubjectTable } from '../tables/subject-table';
import { RESULT_CODE_COUNT } from '../commands/result-codes';
import { type Tables } from '../tables/tables';
import { i64, readInteger, writeInteger } from '../codecs/int64';

export const FrameKind = {
  HEAD: 1,
  LEDGER: 2,
  LIMITS: 3,
  HOT: 4,
  COLD: 5,
  ARENA: 6,
  TRANSFERS: 7,
  HOLDS: 8,
  REVERSALS: 9,
  TRANSACTIONS: 10,
  END: 11,
  EXTRAS: 12,
  ACCESS_KEY: 13,
  ACCESS_POLICY: 14,
  SUBJECTS: 15,
  CATALOG: 16,
  PRODUCERS: 17,
  PRODUCER_KEYS: 18,
  CONSUMER: 19,
  WEBHOOK: 20,
  KEY_DIGESTS: 21,
  REVOKED_NAME: 22,
  BOOKS: 60,
  NOTES: 40,
  CLEANUP: 41,
  HOLD_NUMBERS: 42,
  SPENDING: 43,
  CHAINS: 44,
  HOLD_UPPERS: 45,
} as const;

/** Returns the sort key that determines the order of frames in a snapshot. */
export function frameOrder(kind: number): number {
  if (kind === FrameKind.EXTRAS) return FrameKind.TRANSFERS + 0.5;
  if (kind === FrameKind.REVOKED_NAME) return frameOrder(FrameKind.ACCESS_POLICY + 0.5);
  return kind > FrameKind.EXTRAS ? FrameKind.TRANSACTIONS + kind / 100 : kind;
}

export const FRAME_HEADER_BYTES = 8;
/** Maximum size of a frame, which is larger than any page. */
export const MAX_FRAME_BYTES = 2 << 20;

const MAGIC = 0x54534e4c;
/** The format version of a state with `hasWideNumbers`. Its HEAD frame also has the upper bits of the counts. */
const WIDE_VERSION = 5;
const VERSION = 4;
/**
 * The snapshot format version that is written under rules version 1. In this format, all extras are in the arena. The
 * number is part of the state hash, so it must not change.
 */
const VERSION_WITHOUT_EXTRAS = 3;
/** The oldest format version that can be read. In this version, hold rows have no accounts and there is no spill store. */
const OLDEST_VERSION = 2;
/** Size of the HEAD frame, excluding the counts by result. */
const HEAD_BYTES = 96;
/** Size of the HEAD frame, excluding the counts by result, in format versions up to VERSION_WITHOUT_EXTRAS. */
const OLD_HEAD_BYTES = 88;
/** The same size in WIDE_VERSION. */
const WIDE_HEAD_BYTES = 112;

/** The positions of the lower 32 bits of each wide count in the HEAD frame, and of its upper 16 bits in WIDE_VERSION. */
const WideAt = {
  transfers: [44, 96],
  transactions: [68, 98],
  holds: [80, 100],
  spilled: [84, 102],
  lengthsFrom: [88, 104],
} as const;
type WideAt = readonly [low: number, high: number];

/** Thrown if the bytes are not a ledger snapshot, or have a format that this version cannot read. */
export class SnapshotFormatError extends Error {
  override readonly name = 'SnapshotFormatError';
}

/** The number of rows in each table, to check that a snapshot is complete. */
export interface SnapshotCounts {
  readonly version: number;
  /** Number of transfers that are in the spill store and therefore not in the snapshot. */
  readonly spilled: number;
  readonly ledgers: number;
  readonly limits: number;
  /** Rows in each of the two account tables, including row 0. */
  readonly accounts: number;
  readonly transfers: number;
  readonly arenaBytes: number;
  readonly holds: number;
  readonly reversals: number;
  readonly transactions: number;
}

/**
 * Encodes all state that is not in a table. The input of the state hash also begins with these bytes. For the hash,
 * `spilled` is always 0, because nodes may spill rows at different times.
 */
export function encodeHead(tables: Tables, spilled = 0): Buffer {
  const { lengthsFrom } = tables.transfers.extras;
  const version = tables.hasWideNumbers ? WIDE_VERSION : lengthsFrom === Infinity ? VERSION_WITHOUT_EXTRAS : VERSION;
  const bytes = headBytes(version);
  const head = Buffer.alloc(bytes + 8 * RESULT_CODE_COUNT);
  const writeWide = (count: number, [low, high]: WideAt): void => {
    head.writeUInt32LE(lowWord(count), low);
    if (version === WIDE_VERSION) head.writeUInt16LE(highWord(count), high);
  };
  head.writeUInt32LE(MAGIC, 0);
  head.writeUInt32LE(version, 4);
  if (lengthsFrom !== Infinity) writeWide(lengthsFrom, WideAt.lengthsFrom);
  writeInteger(head, tables.nextOffset, 8);
  writeInteger(head, tables.lastTime, 16);
  writeInteger(head, tables.replayed, 24);
  head.writeUInt32LE(tables.ledgers.count, 32);
  head.writeUInt32LE(tables.limits.rows.rows, 36);
  head.writeUInt32LE(tables.accounts.hot.rows, 40);
  writeWide(tables.transfers.count, WideAt.transfers);
  writeInteger(head, tables.arena.bytes, 48);
  head.writeUInt32LE(RESULT_CODE_COUNT, 56);
  // Rules version 1 is stored as 0, which is the value in snapshots that were written before rules had versions.
  head.writeUInt32LE(tables.rulesVersion - 1, 60);
  writeWide(tables.holds.count, WideAt.holds);
  writeWide(spilled, WideAt.spilled);
  head.writeUInt32LE(tables.reversals.count, 64);
  writeWide(tables.transactions.count, WideAt.transactions);
  writeInteger(head, tables.dedupAge, 72);
  tables.transfersByResult
    .subarray(0, RESULT_CODE_COUNT)
    .forEach((count, result) => writeInteger(head, count, bytes + 8 * result));
  return head;
}

function headBytes(version: number): number {
  return version === WIDE_VERSION ? WIDE_HEAD_BYTES : version === VERSION ? HEAD_BYTES : OLD_HEAD_BYTES;
}

/** Restores everything that is not in a table, and returns how many rows the tables must have. */
export function decodeHead(head: Buffer, tables: Tables): SnapshotCounts {
  if (head.length < OLD_HEAD_BYTES || head.readUInt32LE(0) !== MAGIC) {
    throw new SnapshotFormatError('This is not a snapshot of a ledger: its header is missing or invalid.');
  }
  const version = head.readUInt32LE(4);
  const resultCodeCount = head.readUInt32LE(56);
  const isKnown = version >= OLDEST_VERSION && version <= WIDE_VERSION;
  if (!isKnown || resultCodeCount > RESULT_CODE_COUNT || head.length !== headBytes(version) + 8 * resultCodeCount) {
    throw new SnapshotFormatError(
      `The snapshot has format version ${version} with ${resultCodeCount} results; this program reads versions ${OLDEST_VERSION} to ` +
        `${WIDE_VERSION} with ${RESULT_CODE_COUNT} or fewer. Run the version that wrote it, or a newer one.`,
    );
  }
  tables.accountsChangedAt = tables.nextOffset = readInteger(head, 8);
  tables.lastTime = readInteger(head, 16);
  tables.replayed = readInteger(head, 24);
  tables.rulesVersion = head.readUInt32LE(60) + 1;
  tables.dedupAge = readInteger(head, 72);
  for (let result = 0; result < resultCodeCount; result++) {
    tables.transfersByResult[result] = readInteger(head, headBytes(version) + 8 * result);
  }
  const readWide = ([low, high]: WideAt): number =>
    joinWords(head.readUInt32LE(low), version === WIDE_VERSION ? head.readUInt16LE(high) : 0);
  if (version >= VERSION && tables.rulesVersion >= ROW_EXTRAS_VERSION)
    tables.transfers.extras.lengthsFrom = readWide(WideAt.lengthsFrom);
  return {
    version,
    spilled: readWide(WideAt.spilled),
    ledgers: head.readUInt32LE(32),
    limits: head.readUInt32LE(36),
    accounts: head.readUInt32LE(40),
    transfers: readWide(WideAt.transfers),
    arenaBytes: readInteger(head, 48),
    holds: readWide(WideAt.holds),
    reversals: head.readUInt32LE(64),
    transactions: readWide(WideAt.transactions),
  };
}

const AUTO_OPEN = 1;
const HALF_UP = 2;
const LEDGER = new FixedLayout(24, {
  scale: u8(0),
  flags: u8(1),
  defaultLimits: u32(4),
  createdAt: i64(8),
  offset: i64(16),
});

export function encodeLedger(ledger: LedgerEntry): Buffer {
  const flags = (ledger.autoOpen ? AUTO_OPEN : 0) | (ledger.halfUp ? HALF_UP : 0);
  return LEDGER.encode({ ...ledger, flags }, ledger.codeBytes);
}

export function decodeLedger(bytes: Buffer): Omit<LedgerEntry, 'number' | 'codeBytes'> {
  if (bytes.length <= LEDGER.size) throw new SnapshotFormatError('A ledger in the snapshot is truncated.');
  const { flags, ...stored } = LEDGER.decode(bytes);
  const code = bytes.toString('latin1', LEDGER.size);
  return { code, ...stored, autoOpen: (flags & AUTO_OPEN) !== 0, halfUp: (flags & HALF_UP) !== 0 };
}

const ACCESS_KEY = new FixedLayout(41, { createdAt: i64(0), hash: fixedBytes(8, 32), nameBytes: u8(40) });

/** Encodes an access key: u64 creation time, 32 bytes of hash, u8 length of the name, name, creator. */
export function encodeAccessKey({ name, hash, createdAt, createdBy }: AccessKey): Buffer {
  return ACCESS_KEY.encode({ createdAt, hash, nameBytes: Buffer.byteLength(name) }, Buffer.from(name + createdBy));
}

export function decodeAccessKey(bytes: Buffer): AccessKey {
  if (bytes.length <= ACCESS_KEY.size) throw new SnapshotFormatError('An access key in the snapshot is truncated.');
  const { createdAt, hash, nameBytes } = ACCESS_KEY.decode(bytes);
  const end = ACCESS_KEY.size + nameBytes;
  return {
    createdAt,
    hash,
    name: bytes.toString('utf8', ACCESS_KEY.size, end),
    createdBy: bytes.toString('utf8', end),
  };
}

const SUBJECTS_FRAME_BYTES = 64 << 10;

/** Encodes the subjects numbered `first` to `last`, in pieces of about 64 KiB. */
export function* encodeSubjects(subjects: SubjectTable, first: number, last: number): Generator<Buffer> {
  let piece: Buffer[] = [];
  let bytes = 0;
  for (let number = first; number <= last; number++) {
    const name = Buffer.from(subjects.name(number), 'utf8');
    piece.push(Buffer.of(name.length), name);
    bytes += 1 + name.length;
    if (bytes < SUBJECTS_FRAME_BYTES && number < last) continue;
    yield Buffer.concat(piece, bytes);
    piece = [];
    bytes = 0;
  }
}

export function decodeSubjects(bytes: Buffer, subjects: SubjectTable): void {
  for (let at = 0; at < bytes.length;) {
    const end = at + 1 + bytes.readUInt8(at);
    if (end > bytes.length || subjects.numberOf(bytes.toString('utf8', at + 1, end)) !== subjects.count) {
      throw new SnapshotFormatError('The subjects in the snapshot are truncated or contain a duplicate.');
    }
    at = end;
  }
}
