/**
 * An excerpt is a node's signed statement that the log covered by a head contains a given record with a given outcome.
 * Unless the caller asks for the whole batch, a proof contains an excerpt instead of the batch. An excerpt does
 * not contain the batch's hash either, because the hash would let the caller test guesses about the other records of
 * the batch and about the next batch.
 *
 * ```
 *  0 magic "LNX1"   4 u64 index of the log entry   12 u64 offset of the record   (little-endian)
 * 20 the command without its conditions, as a `ledger.v1.LogRecord`
 *    the last 64 bytes: the Ed25519 signature of `signedBytes`
 * ```
 */
import { type KeyObject, sign } from 'node:crypto';
import { readU64, writeU64 } from '../platform/u64';
import { type Head, headText, isSignedWith, type SignedHead } from './signed-head';

/** One record of the log, with its position and its outcome. */
export interface LoggedRecord {
  /** Index of the log entry. */
  readonly entry: number;
  readonly offset: number;
  /** A `ledger.v1.LogRecord` without the outcome. */
  readonly command: Buffer;
  /** The outcome row, 64 bytes. */
  readonly outcome: Buffer;
}

const MAGIC = Buffer.from('LNX1', 'latin1');
const ENTRY_AT = 4;
const OFFSET_AT = 12;
const COMMAND_AT = 20;
const SIGNATURE_BYTES = 64;

export function isExcerpt(bytes: Buffer): boolean {
  return bytes.subarray(0, MAGIC.length).equals(MAGIC);
}

export function signExcerpt(record: LoggedRecord, head: Head, privateKey: KeyObject): Buffer {
  const body = Buffer.alloc(COMMAND_AT + record.command.length);
  MAGIC.copy(body);
  writeU64(body, record.entry, ENTRY_AT);
  writeU64(body, record.offset, OFFSET_AT);
  record.command.copy(body, COMMAND_AT);
  return Buffer.concat([body, sign(null, signedBytes(head, record.outcome, body), privateKey)]);
}

/**
 * Verifies and decodes an excerpt. Returns undefined unless the excerpt was signed with the head's key, and the
 * signature covers this head and this outcome.
 * @param outcome exactly 64 bytes
 */
export function openExcerpt(excerpt: Buffer, outcome: Buffer, head: SignedHead): LoggedRecord | undefined {
  if (excerpt.length < COMMAND_AT + SIGNATURE_BYTES) return undefined;
  const body = excerpt.subarray(0, -SIGNATURE_BYTES);
  if (!isSignedWith(head.publicKey, signedBytes(head, outcome, body), excerpt.subarray(body.length))) return undefined;
  return {
    entry: readU64(body, ENTRY_AT),
    offset: readU64(body, OFFSET_AT),
    command: body.subarray(COMMAND_AT),
    outcome,
  };
}

/**
 * Returns the bytes that an excerpt's signature covers. Heads and checkpoints are signed with the same key, so the
 * first line marks these bytes as an excerpt.
 */
function signedBytes(head: Head, outcome: Buffer, body: Buffer): Buffer {
  return Buffer.concat([Buffer.from(`ledger-node excerpt 1\n${headText(head)}`, 'utf8'), outcome, body]);
}
