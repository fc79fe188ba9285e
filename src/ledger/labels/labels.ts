/** Labels are key-value pairs of strings on transfers and accounts. Their wire format is `ledger.v1.Labels`. */
import { isUtf8 } from 'node:buffer';
import { WireReader, WireType, WireWriter } from '../commands/wire';

export type Labels = Readonly<Record<string, string>>;

/** Labels to set, and labels to delete, which have the value null. */
export type LabelChange = Readonly<Record<string, string | null>>;

export const MAX_LABELS = 32;
export const LABEL_KEY_MAX_BYTES = 64;
/** Maximum size of all keys and values together. */
export const LABELS_MAX_BYTES = 2048;
/** Maximum size of encoded labels. Protobuf adds at most eight bytes to each pair. */
export const ENCODED_LABELS_MAX_BYTES = LABELS_MAX_BYTES + 8 * MAX_LABELS;

export const NO_LABELS: Labels = Object.freeze({});

/** Field numbers of `ledger.v1.Labels`. `ledger.v1.LabelChange` has the same layout, with the deleted keys second. */
const OWN_FIELD = 1;
const INHERITED_FIELD = 2;
const INHERITED_TAG = INHERITED_FIELD * 8 + WireType.BYTES;

const LONE_SURROGATE = /\p{Surrogate}/u;

/**
 * A transfer's labels. `own` has the labels that the request set, and `inherited` has the labels taken from the
 * referenced transfer. No key is in both sets.
 */
export interface StoredLabels {
  readonly own: Labels;
  readonly inherited: Labels;
}

/**
 * Whether a label can be stored. Postgres cannot store U+0000, and JavaScript programs would lose a key named
 * `__proto__`.
 */
function isValidPair([key, value]: readonly [string, string | null]): boolean {
  const isStorable = (text: string): boolean => !text.includes('\0') && !LONE_SURROGATE.test(text);
  const hasValidKey = key !== '' && key !== '__proto__' && Buffer.byteLength(key) <= LABEL_KEY_MAX_BYTES;
  return hasValidKey && isStorable(key) && isStorable(value ?? '');
}

export function areWithinLimits(labels: LabelChange): boolean {
  const pairs = Object.entries(labels);
  if (pairs.length > MAX_LABELS) return false;
  const bytes = pairs.reduce((sum, [key, value]) => sum + Buffer.byteLength(key) + Buffer.byteLength(value ?? ''), 0);
  return bytes <= LABELS_MAX_BYTES;
}

export function areValidPairs(labels: LabelChange): boolean {
  return Object.entries(labels).every(isValidPair);
}

export function hasLabels(labels: LabelChange | undefined): labels is LabelChange {
  return labels !== undefined && labels !== NO_LABELS && Object.keys(labels).length > 0;
}

export function withChange(labels: Labels, change: LabelChange): Labels {
  const pairs = Object.entries({ ...labels, ...change });
  return Object.fromEntries(pairs.filter((pair): pair is [string, string] => pair[1] !== null));
}

/** Returns the labels of `referenced` that `own` does not override. */
export function inheritedLabelsOf(referenced: Labels, own: Labels): Labels {
  return Object.fromEntries(Object.entries(referenced).filter(([key]) => !Object.hasOwn(own, key)));
}

/** Whether `labels` contains every pair of `requiredLabels`. */
export function includesLabels(labels: Labels | undefined, requiredLabels: Labels): boolean {
  return Object.entries(requiredLabels).every(([key, value]) => labels?.[key] === value);
}

/** Encodes labels as a `ledger.v1.Labels`. The keys are sorted, so that equal labels have equal bytes. */
export function encodeLabels(own: Labels = NO_LABELS, inherited: Labels = NO_LABELS): Buffer {
  const out = new WireWriter();
  for (const key of Object.keys(own).sort()) out.nested(OWN_FIELD, writePair, [key, own[key] ?? '']);
  for (const key of Object.keys(inherited).sort()) out.nested(INHERITED_FIELD, writePair, [key, inherited[key] ?? '']);
  return out.finish();
}

function writePair(out: WireWriter, [key = '', value = '']: readonly string[]): void {
  out.string(1, key);
  out.string(2, value);
}

/** Returns undefined if the bytes are malformed or the labels break a limit. */
export function decodeLabels(bytes: Uint8Array): StoredLabels | undefined {
  if (bytes.length === 0) return { own: {}, inherited: {} };
  if (bytes.length > ENCODED_LABELS_MAX_BYTES) return undefined;
  const own: Record<string, string> = {};
  const inherited: Record<string, string> = {};
  const reader = new WireReader();
  reader.reset(bytes, 0, bytes.length);
  for (let previousField = OWN_FIELD; reader.next(); previousField = reader.field) {
    if (reader.type !== WireType.BYTES || reader.field < previousField || reader.field > INHERITED_FIELD)
      return undefined;
    const pair = readPair(bytes, reader.start, reader.start + reader.length);
    if (pair === undefined || !isValidPair(pair)) return undefined;
    (reader.field === OWN_FIELD ? own : inherited)[pair[0]] = pair[1];
  }
  return reader.malformed || !areWithinLimits({ ...inherited, ...own }) ? undefined : { own, inherited };
}

function readPair(bytes: Uint8Array, start: number, end: number): [string, string] | undefined {
  const pair: [string, string] = ['', ''];
  const reader = new WireReader();
  reader.reset(bytes, start, end);
  while (reader.next()) {
    if (reader.type !== WireType.BYTES || reader.field > 2) return undefined;
    const text = Buffer.from(bytes.buffer, bytes.byteOffset + reader.start, reader.length);
    if (!isUtf8(text)) return undefined;
    pair[reader.field - 1] = text.toString('utf8');
  }
  return reader.malformed ? undefined : pair;
}

/** Decodes the own and the inherited labels into one object. The bytes must be valid. */
export function allLabels(bytes: Uint8Array | undefined): Labels {
  const labels = bytes === undefined || bytes.length === 0 ? undefined : decodeLabels(bytes);
  return labels === undefined ? NO_LABELS : { ...labels.inherited, ...labels.own };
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
