/** Encodes, decodes and checks the bytes of `ledger.v1.Labels`. */
import { ByteRange, CanonicalReader } from '../codecs/canonical-reader';
import { copyOf, isStorableRange, isUtf8Range, textOf } from '../codecs/message-fields';
import { WireReader, WireType, WireWriter } from '../codecs/wire';
import {
  type Labels,
  type LabelChange,
  MAX_LABELS,
  LABELS_MAX_BYTES,
  NO_LABELS,
  type StoredLabels,
  isValidPair,
  isValidKey,
  areWithinLimits,
  hasLabels,
  withChange,
} from './labels';

/** Maximum size of encoded labels. Protobuf adds at most eight bytes to each pair. */
export const ENCODED_LABELS_MAX_BYTES = LABELS_MAX_BYTES + 8 * MAX_LABELS;

/** Field numbers of `ledger.v1.Labels`. `ledger.v1.LabelChange` has the same layout, with the deleted keys second. */
const OWN_FIELD = 1;
const INHERITED_FIELD = 2;
const INHERITED_TAG = INHERITED_FIELD * 8 + WireType.BYTES;

/** Sharing these is safe, because the functions that use them are synchronous and keep no reference to them. */
const scratch = { list: new WireReader(), pair: new WireReader(), writer: new WireWriter() };
/** The transfers of a transaction usually have the same labels, which are then parsed only once. */
const lastValid = { bytes: new Uint8Array(ENCODED_LABELS_MAX_BYTES), length: 0 };
const lastDecoded = { bytes: new Uint8Array(ENCODED_LABELS_MAX_BYTES), length: 0, labels: NO_LABELS };
const canonical = { reader: new CanonicalReader(), range: new ByteRange() };

/** Encodes labels as a `ledger.v1.Labels`. The keys are sorted, so that equal labels have equal bytes. */
export function encodeLabels(own: Labels = NO_LABELS, inherited: Labels = NO_LABELS): Buffer {
  const { writer } = scratch;
  writer.clear();
  writeLabels(writer, own, inherited);
  return copyOf(writer.memory, 0, writer.length);
}

/** Like `encodeLabels`, but writes a field of another message. Nothing is written if there are no labels. */
export function writeLabelsField(out: WireWriter, field: number, own = NO_LABELS, inherited = NO_LABELS): void {
  if (!hasLabels(own) && !hasLabels(inherited)) return;
  const start = out.beginNested(field);
  writeLabels(out, own, inherited);
  out.endNested(start);
}

function writeLabels(out: WireWriter, own: Labels, inherited: Labels): void {
  writePairs(out, OWN_FIELD, own);
  if (inherited !== NO_LABELS) writePairs(out, INHERITED_FIELD, inherited);
}

function writePairs(out: WireWriter, field: number, labels: Labels): void {
  const keys = Object.keys(labels);
  // Decoded labels are in order already, and `sort` is slow even then.
  if (keys.some((key, i) => i > 0 && key < (keys[i - 1] as string))) keys.sort();
  for (const key of keys) {
    const start = out.beginNested(field);
    out.string(1, key);
    out.string(2, labels[key] ?? '');
    out.endNested(start);
  }
}

/** Returns undefined if the bytes are malformed or the labels break a limit. */
export function decodeLabels(bytes: Uint8Array, start = 0, end = bytes.length): StoredLabels | undefined {
  if (end - start > ENCODED_LABELS_MAX_BYTES) return undefined;
  const own: Record<string, string> = {};
  const inherited: Record<string, string> = {};
  const reader = scratch.list;
  reader.reset(bytes, start, end);
  let count = 0;
  for (let previousField = OWN_FIELD; reader.next(); previousField = reader.field, count++) {
    if (reader.type !== WireType.BYTES || reader.field < previousField || reader.field > INHERITED_FIELD)
      return undefined;
    const labels = reader.field === OWN_FIELD ? own : inherited;
    if (!readPair(bytes, reader.start, reader.start + reader.length, labels)) return undefined;
  }
  const isSmall = count <= MAX_LABELS && end - start <= LABELS_MAX_BYTES;
  return !reader.malformed && (isSmall || areWithinLimits({ ...inherited, ...own })) ? { own, inherited } : undefined;
}

/** Adds a pair to `labels`. Returns false if the pair is malformed or cannot be stored. */
function readPair(bytes: Uint8Array, start: number, end: number, labels: Record<string, string>): boolean {
  const reader = scratch.pair;
  reader.reset(bytes, start, end);
  let key = '';
  let value = '';
  let hasNul = false;
  while (reader.next()) {
    if (reader.type !== WireType.BYTES || reader.field > 2) return false;
    const textEnd = reader.start + reader.length;
    hasNul ||= !isStorableRange(bytes, reader.start, textEnd);
    if (hasNul && !isUtf8Range(bytes, reader.start, textEnd)) return false;
    if (reader.field === 1) key = textOf(bytes, reader.start, textEnd);
    else value = textOf(bytes, reader.start, textEnd);
  }
  // If a field is repeated, only its last value has to be free of U+0000.
  if (reader.malformed || !(hasNul ? isValidPair(key, value) : isValidKey(key))) return false;
  labels[key] = value;
  return true;
}

/** Returns the own labels as `encodeLabels` would write them, or undefined if `decodeLabels` refuses the bytes. */
export function canonicalOwnLabels(bytes: Uint8Array, start: number, end: number): Buffer | undefined {
  if (isCanonical(bytes, start, end)) return copyOf(bytes, start, end);
  const labels = decodeLabels(bytes, start, end);
  return labels && encodeLabels(labels.own);
}

/** Whether `decodeLabels` accepts the bytes. */
export function areValidLabels(bytes: Uint8Array): boolean {
  if (isRemembered(lastValid, bytes)) return true;
  if (!isCanonical(bytes, 0, bytes.length) && decodeLabels(bytes) === undefined) return false;
  remember(lastValid, bytes);
  return true;
}

function isRemembered(last: typeof lastValid, bytes: Uint8Array): boolean {
  if (bytes.length !== last.length) return false;
  let same = 0;
  while (same < bytes.length && bytes[same] === last.bytes[same]) same++;
  return same === bytes.length;
}

function remember(last: typeof lastValid, bytes: Uint8Array): void {
  last.bytes.set(bytes);
  last.length = bytes.length;
}

/** Whether the bytes are what `encodeLabels` writes for valid own labels. This decodes only the keys. */
function isCanonical(bytes: Uint8Array, start: number, end: number): boolean {
  const { reader, range } = canonical;
  let size = 0;
  for (let at = start, count = 1, previousKey = ''; at < end; at = reader.at, count++) {
    reader.reset(bytes, at, end);
    if (count > MAX_LABELS || !reader.range(OWN_FIELD, range)) return false;
    reader.reset(bytes, range.start, reader.at);
    if (!reader.range(1, range) || !isStorableRange(bytes, range.start, reader.at)) return false;
    const key = textOf(bytes, range.start, reader.at);
    size += range.length;
    if (reader.range(2, range) && !isStorableRange(bytes, range.start, reader.at)) return false;
    size += range.length;
    if (!reader.isAtEnd || key <= previousKey || !isValidKey(key)) return false;
    previousKey = key;
  }
  return size <= LABELS_MAX_BYTES && end - start <= ENCODED_LABELS_MAX_BYTES;
}

/** Decodes the own and the inherited labels into one object, which may be shared. The bytes must be valid. */
export function allLabels(bytes: Uint8Array | undefined): Labels {
  if (bytes === undefined || bytes.length === 0) return NO_LABELS;
  if (isRemembered(lastDecoded, bytes)) return lastDecoded.labels;
  const labels = decodeLabels(bytes);
  if (labels === undefined) return NO_LABELS;
  remember(lastDecoded, bytes);
  return (lastDecoded.labels = Object.freeze(Object.assign(labels.inherited, labels.own)));
}

/**
 * Returns the encoded labels that the request set, without the inherited labels. The labels of a retry are compared
 * with these labels only.
 */
export function ownLabelBytes(bytes: Uint8Array): Uint8Array {
  if (bytes.length === 0) return bytes;
  const reader = new WireReader();
  reader.reset(bytes, 0, bytes.length);
  let end = 0;
  while (bytes[end] !== INHERITED_TAG && reader.next()) end = reader.start + reader.length;
  return bytes.subarray(0, end);
}

export function haveSameOwnLabels(a: Uint8Array, b: Uint8Array): boolean {
  return a.length + b.length === 0 || Buffer.compare(ownLabelBytes(a), ownLabelBytes(b)) === 0;
}

export function encodeLabelChange(change: LabelChange): Buffer {
  const deletedKeys = Object.keys(change).filter((key) => change[key] === null);
  return encodeLabels(withChange(NO_LABELS, change), Object.fromEntries(deletedKeys.map((key) => [key, ''])));
}

export function decodeLabelChange(bytes: Uint8Array): LabelChange | undefined {
  const parts = decodeLabels(bytes);
  return parts && { ...Object.fromEntries(Object.keys(parts.inherited).map((key) => [key, null])), ...parts.own };
}
