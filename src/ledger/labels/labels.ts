/** Labels are key-value pairs of strings on transfers and accounts. This file has their limits and operations. */

export type Labels = Readonly<Record<string, string>>;

/** Labels to set, and labels to delete, which have the value null. */
export type LabelChange = Readonly<Record<string, string | null>>;

export const MAX_LABELS = 32;
export const LABEL_KEY_MAX_BYTES = 64;
/** Maximum size of all keys and values together. */
export const LABELS_MAX_BYTES = 2048;
export const NO_LABELS: Labels = Object.freeze({});

const LONE_SURROGATE = /\p{Surrogate}/u;
/** Most labels are so short that this bound saves counting their bytes. */
const MAX_BYTES_PER_CODE_UNIT = 3;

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
export function isValidPair(key: string, value: string): boolean {
  return isValidKey(key) && isStorable(key) && isStorable(value);
}

export function isValidKey(key: string): boolean {
  if (key === '' || key === '__proto__') return false;
  return key.length * MAX_BYTES_PER_CODE_UNIT <= LABEL_KEY_MAX_BYTES || Buffer.byteLength(key) <= LABEL_KEY_MAX_BYTES;
}

function isStorable(text: string): boolean {
  return !text.includes('\0') && !LONE_SURROGATE.test(text);
}

export function areWithinLimits(labels: LabelChange): boolean {
  const keys = Object.keys(labels);
  if (keys.length > MAX_LABELS) return false;
  let codeUnits = 0;
  for (const key of keys) codeUnits += key.length + (labels[key]?.length ?? 0);
  if (codeUnits * MAX_BYTES_PER_CODE_UNIT <= LABELS_MAX_BYTES) return true;
  const bytes = keys.reduce((sum, key) => sum + Buffer.byteLength(key) + Buffer.byteLength(labels[key] ?? ''), 0);
  return bytes <= LABELS_MAX_BYTES;
}

export function areValidPairs(labels: LabelChange): boolean {
  return Object.keys(labels).every((key) => isValidPair(key, labels[key] ?? ''));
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
  if (own === NO_LABELS) return referenced;
  return Object.fromEntries(Object.entries(referenced).filter(([key]) => !Object.hasOwn(own, key)));
}

/** Whether `labels` contains every pair of `requiredLabels`. */
export function includesLabels(labels: Labels | undefined, requiredLabels: Labels): boolean {
  return Object.entries(requiredLabels).every(([key, value]) => labels?.[key] === value);
}
