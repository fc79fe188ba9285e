/**
 * The file format of a run: an immutable file of consecutive transfer rows, followed by their extras (text ids,
 * metadata and references). See docs/internals/on-disk-layout.md.
 */
import { crc32 } from 'node:zlib';
import { isMissing, isUnreadable } from '../platform/files';
import { fixedBytes, FixedLayout, u64 } from '../platform/fixed-layout';
import { writeU64 } from '../platform/u64';
import { CHAIN_BYTES, CHAIN_ROWS } from '../ledger/tables/row-chain';
import { EXTRAS_LENGTH_MASK, Row, TRANSFER_WORDS } from '../ledger/tables/transfer-row';

export const RUN_HEADER_BYTES = 128;
export const ROW_BYTES = TRANSFER_WORDS * 4;
/**
 * Number of rows per block. The rows of a block share one checksum, so reading one row means reading the whole block.
 */
export const BLOCK_ROWS = CHAIN_ROWS;
const BLOCK_ROW_DATA_BYTES = BLOCK_ROWS * ROW_BYTES;
export const BLOCK_BYTES = BLOCK_ROW_DATA_BYTES + 8;

const MAGIC = 0x52494e4c;
const VERSION = 2;
/** Format version of runs without extras. */
const VERSION_WITHOUT_EXTRAS = 1;
const CRC_AT = 8;
/**
 * The position, within a block, of the field that says where the block's extras are. The field follows the block's
 * checksum.
 */
const EXTRAS_AT = BLOCK_ROW_DATA_BYTES + 4;
/** Size of the checksum that follows the extras of a block. */
export const EXTRAS_CRC_BYTES = 4;

/**
 * Identifies a run by its row numbers and its content. `chain` is the hash of all rows from row 0 to the run's last
 * row.
 */
export interface RunName {
  readonly first: number;
  /** Number of rows. Both `count` and `first` are multiples of CHAIN_ROWS. */
  readonly count: number;
  /** The hash of all rows from row 0 to the run's last row, as 64 hexadecimal digits. */
  readonly chain: string;
  /**
   * The length of the extras that follow the rows, including the extras' checksums. This is 0 when the name identifies
   * an index rather than a run.
   */
  readonly extras: number;
}

export interface RunHeader {
  readonly first: number;
  readonly count: number;
  readonly chainBefore: Buffer;
  readonly chainAfter: Buffer;
  /** Length of the extras after the rows. See {@link RunName.extras}. */
  readonly extras: number;
  /**
   * The number of the first row that has a field for the length of its extras. For earlier rows, the run holds no
   * extras.
   */
  readonly lengthsFrom: number;
}

/** Thrown if a run or an index is damaged. */
export class IdFileDamageError extends Error {
  override readonly name = 'IdFileDamageError';

  constructor(
    readonly file: string,
    /** Position in the file, in bytes. */
    readonly position: number,
    readonly problem: string,
  ) {
    super(`${file} is damaged at byte ${position}: ${problem}.`);
  }
}

/** A `catch` handler for a caller that has another source of the same data. */
export function undefinedIfDamaged(error: unknown): undefined {
  if (error instanceof IdFileDamageError) return undefined;
  throw error;
}

/** Converts the error for a missing file or an unreadable sector. Other errors are returned as they are. */
export function asIdFileDamage(error: unknown, file: string, position: number): unknown {
  if (isMissing(error)) return new IdFileDamageError(file, position, 'the file is missing');
  return isUnreadable(error) ? new IdFileDamageError(file, position, 'the disk cannot read it (EIO)') : error;
}

/**
 * Creates the error for a run in a newer format. The error is not an IdFileDamageError, because the file must not be
 * replaced. The newer program that wrote the file can still read it.
 */
export function newerRunFormatError(file: string): Error {
  return new Error(`${file} was written by a newer program. Use that program with this data directory.`);
}

const FILE_NAME_PATTERN = /^([0-9]+)-([0-9]+)-([0-9a-f]{64})(?:-([0-9]+))?\.rows$/;

export function runFile({ first, count, chain, extras }: RunName): string {
  return `${first}-${count}-${chain}${extras === 0 ? '' : `-${extras}`}.rows`;
}

/** Parses the file name of a run. Returns undefined for any other name. */
export function parseRunFileName(file: string): RunName | undefined {
  const [, first, count, chain, extras = '0'] = FILE_NAME_PATTERN.exec(file) ?? [];
  if (first === undefined || count === undefined || chain === undefined) return undefined;
  const name = { first: Number(first), count: Number(count), chain, extras: Number(extras) };
  const hasValidSize = name.count > 0 && name.first % CHAIN_ROWS === 0 && name.count % CHAIN_ROWS === 0;
  return hasValidSize && runFile(name) === file ? name : undefined;
}

export function runBytes(name: Pick<RunName, 'count' | 'extras'>): number {
  return extrasPosition(name) + name.extras;
}

/** Position of the extras in a run. */
export function extrasPosition({ count }: Pick<RunName, 'count'>): number {
  return RUN_HEADER_BYTES + (count / BLOCK_ROWS) * BLOCK_BYTES;
}

const HEADER = new FixedLayout<RunHeader>(RUN_HEADER_BYTES, {
  first: u64(16),
  count: u64(24),
  chainBefore: fixedBytes(32, CHAIN_BYTES),
  chainAfter: fixedBytes(32 + CHAIN_BYTES, CHAIN_BYTES),
  lengthsFrom: u64(96),
  extras: u64(104),
});

export function encodeRunHeader(header: RunHeader): Buffer {
  const bytes = HEADER.encode(header.extras > 0 ? header : { ...header, lengthsFrom: 0 });
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt16LE(header.extras === 0 ? VERSION_WITHOUT_EXTRAS : VERSION, 4);
  bytes.writeUInt32LE(TRANSFER_WORDS, 12);
  bytes.writeUInt32LE(crc32(bytes.subarray(CRC_AT + 4)), CRC_AT);
  return bytes;
}

/** Decodes the header of a run. Throws IdFileDamageError if the header is damaged or does not match the name. */
export function decodeRunHeader(file: string, bytes: Buffer, name: RunName): RunHeader {
  const damageError = (problem: string): IdFileDamageError => new IdFileDamageError(file, 0, problem);
  if (bytes.length < RUN_HEADER_BYTES) throw damageError(`it ends after ${bytes.length} bytes`);
  if (bytes.readUInt32LE(0) !== MAGIC) throw damageError('it does not begin with the header of a run');
  if (crc32(bytes.subarray(CRC_AT + 4, RUN_HEADER_BYTES)) !== bytes.readUInt32LE(CRC_AT)) {
    throw damageError('the checksum of its header does not match');
  }
  const version = bytes.readUInt16LE(4);
  if (bytes.readUInt32LE(12) !== TRANSFER_WORDS) throw newerRunFormatError(file);
  // The checksum does not cover the version, so a new format needs a new kind of name.
  if (version !== (name.extras === 0 ? VERSION_WITHOUT_EXTRAS : VERSION))
    throw damageError('the version in its header does not match its name');
  const header = { ...HEADER.decode(bytes), ...(version !== VERSION && { lengthsFrom: Infinity, extras: 0 }) };
  const matchesName = header.first === name.first && header.count === name.count && header.extras === name.extras;
  if (!matchesName || header.chainAfter.toString('hex') !== name.chain)
    throw damageError('its header does not match its name');
  return header;
}

/**
 * Position in the file of the block that holds a row.
 * @param inRun the row's number within the run, from 0
 */
export function blockPosition(inRun: number): number {
  return RUN_HEADER_BYTES + Math.floor(inRun / BLOCK_ROWS) * BLOCK_BYTES;
}

/**
 * Writes the trailer of a block: its checksum and the position of its extras.
 * @param first number of the block's first row
 * @param extrasAt position of the block's extras within the run's extras; 0 if the block has no extras
 * @returns the checksum of the rows alone
 */
export function sealBlock(block: Buffer, first: number, extrasAt: number): number {
  const rows = rowsChecksum(block, first);
  block.writeUInt32LE(extrasAt, EXTRAS_AT);
  block.writeUInt32LE(blockChecksum(block, rows), BLOCK_ROW_DATA_BYTES);
  return rows;
}

/** Position of the extras of a block's rows; see `sealBlock`. */
export function extrasAt(block: Buffer): number {
  return block.readUInt32LE(EXTRAS_AT);
}

/**
 * Length of the extras of the first `rows` rows of a block.
 * @param first number of the block's first row
 */
export function extrasBytesBeforeRow(block: Buffer, rows: number, first: number, lengthsFrom: number): number {
  let bytes = 0;
  for (let i = Math.max(0, lengthsFrom - first); i < rows; i++) {
    bytes += block.readUInt32LE(i * ROW_BYTES + 4 * Row.EXTRAS) & EXTRAS_LENGTH_MASK;
  }
  return bytes;
}

/**
 * Computes the checksum of a block's extras.
 * @param first number of the block's first row
 */
export function extrasChecksum(extras: Uint8Array, first: number): number {
  writeU64(rowNumberBytes, first, 0);
  return crc32(extras, crc32(rowNumberBytes));
}

/**
 * Throws IdFileDamageError if the block is damaged.
 * @param first number of the block's first row
 * @returns the checksum of the rows alone, which is the same in every run that has them
 */
export function checkBlock(file: string, position: number, block: Buffer, first: number): number {
  const rows = rowsChecksum(block, first);
  if (block.length === BLOCK_BYTES && block.readUInt32LE(BLOCK_ROW_DATA_BYTES) === blockChecksum(block, rows))
    return rows;
  throw new IdFileDamageError(file, position, `the checksum of the rows from ${first} on does not match`);
}

/** Returns a copy of one row of a block. */
export function copyRowFromBlock(block: Buffer, inBlock: number): Uint32Array {
  const row = new Uint32Array(TRANSFER_WORDS);
  const at = inBlock * ROW_BYTES;
  for (let i = 0; i < TRANSFER_WORDS; i++) row[i] = block.readUInt32LE(at + 4 * i);
  return row;
}

const rowNumberBytes = Buffer.alloc(8);

function rowsChecksum(block: Buffer, first: number): number {
  writeU64(rowNumberBytes, first, 0);
  return crc32(block.subarray(0, BLOCK_ROW_DATA_BYTES), crc32(rowNumberBytes));
}

function blockChecksum(block: Buffer, rows: number): number {
  // Without extras the checksum is the same as in version 1.
  return extrasAt(block) === 0 ? rows : crc32(block.subarray(EXTRAS_AT, BLOCK_BYTES), rows);
}
