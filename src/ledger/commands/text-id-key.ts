/** Computes the 128-bit lookup key of a text id, which is the first half of its SHA-256 hash. */
import { hash } from 'node:crypto';
import { TEXT_ID_MAX_BYTES } from './identifiers';
import { copy128 } from '../codecs/words';

/** This prefix makes the input differ from every other kind of hashed input. */
const DOMAIN = Buffer.from('ledger-node/transfer-text-id/v1\0');

/**
 * Routing, prefetching, the gate and every transfer of a transaction need the key of the same id, so recent keys are
 * kept. An id has one possible slot, which holds its length and its bytes. The number of slots is a power of two.
 */
const SLOTS = 2048;
const SLOT_BYTES = 1 + TEXT_ID_MAX_BYTES;
const recentIds = new Uint8Array(SLOTS * SLOT_BYTES);
const recentKeys = new Uint32Array(SLOTS * 4);

const newInput = (length: number): Buffer => Buffer.concat([DOMAIN], DOMAIN.length + length);
const inputsByLength = Array.from({ length: TEXT_ID_MAX_BYTES + 1 }, (_, length) => newInput(length));

/** Writes the key of the id in `source[start, start + length)` to the four words of `target`. */
export function writeTextIdKey(source: Uint8Array, start: number, length: number, target: Uint32Array): void {
  if (length === 0 || length > TEXT_ID_MAX_BYTES) return computeKey(source, start, length, target);
  let slot = 0;
  for (let i = 0; i < length; i++) slot = (slot * 11 + (source[start + i] as number)) & (SLOTS - 1);
  const at = slot * SLOT_BYTES + 1;
  let isKnown = recentIds[at - 1] === length;
  for (let i = 0; isKnown && i < length; i++) isKnown = recentIds[at + i] === source[start + i];
  if (isKnown) return copy128(target, 0, recentKeys, slot * 4);
  computeKey(source, start, length, target);
  copy128(recentKeys, slot * 4, target, 0);
  recentIds[at - 1] = length;
  for (let i = 0; i < length; i++) recentIds[at + i] = source[start + i] as number;
}

function computeKey(source: Uint8Array, start: number, length: number, target: Uint32Array): void {
  const input = inputsByLength[length] ?? newInput(length);
  for (let i = 0; i < length; i++) input[DOMAIN.length + i] = source[start + i] as number;
  // A string with one character per byte is much cheaper to create than a Buffer.
  const digest = hash('sha256', input, 'binary');
  for (let i = 0; i < 16; i++) target[i >>> 2] = ((target[i >>> 2] as number) << 8) | digest.charCodeAt(i);
}
