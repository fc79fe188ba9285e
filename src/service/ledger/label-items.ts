/** Validates the labels of a request. */
import { areValidPairs, areWithinLimits, type LabelChange, type Labels, MAX_LABELS } from '../../ledger/labels/labels';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { type Label } from '../../proto/generated/ledger-v1';
import { ItemError, itemError, unwrapOrThrow } from './item-error';

/** Validates labels. Returns undefined if there are none. */
export function labelsOf(pairs: readonly Label[] = []): Labels | undefined | ItemError {
  return pairs.length === 0 ? undefined : checkedLabels(pairs.map(({ key, value }) => [key, value]));
}

/** Validates a change to labels. Returns undefined if nothing is to change. */
export function labelChangeOf(
  set: readonly Label[] = [],
  deleted: readonly string[] = [],
): LabelChange | undefined | ItemError {
  if (set.length + deleted.length === 0) return undefined;
  return checkedLabels<string | null>([
    ...set.map(({ key, value }) => [key, value] as const),
    ...deleted.map((key) => [key, null] as const),
  ]);
}

/** Like `labelsOf`, for the filter of a list. Throws INVALID_ARGUMENT. */
export function labelFilterOf(pairs: readonly Label[] | undefined): Labels | undefined {
  return unwrapOrThrow(labelsOf(pairs));
}

/** Returns the labels in the order of their keys. */
export function labelList(labels: Labels | undefined): Label[] {
  if (labels === undefined) return [];
  return Object.keys(labels)
    .sort()
    .map((key) => ({ key, value: labels[key] ?? '' }));
}

function checkedLabels<Value extends string | null>(
  pairs: readonly (readonly [string, Value])[],
): Record<string, Value> | ItemError {
  // `Object.fromEntries` is several times slower. A key named `__proto__` is dropped here, and so is refused below.
  const labels: Record<string, Value> = {};
  if (pairs.length <= MAX_LABELS) for (const [key, value] of pairs) if (key !== '__proto__') labels[key] = value;
  if (pairs.length > MAX_LABELS || !areWithinLimits(labels))
    return new ItemError(resultInfo(ResultCode.LABELS_TOO_LARGE), 'labels');
  return Object.keys(labels).length === pairs.length && areValidPairs(labels)
    ? labels
    : itemError('labels_invalid', 'labels');
}
