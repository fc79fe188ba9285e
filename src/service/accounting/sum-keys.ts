/** Validates what sums are grouped by, and orders the groups. */
import { isValidKey, isValidPair } from '../../ledger/labels/labels';
import { type LabelSumsQuery, SUM_PERIODS, type SumKey } from '../../partitions/history';
import { compareText } from '../../platform/values';
import { type Calendar } from '../../text/calendar';
import { offsetChangesOf } from '../../text/time-zones';
import { type ApiError, invalid } from '../errors';
import { checkedZone } from './calendar';

const MAX_LABEL_KEYS = 3;
/** Marks a key as that of a label, so that labels may be called `day` or `year` too. */
const LABEL_PREFIX = 'label.';
/** These names of periods are refused, because as label keys they would put all transfers into one row. */
const PERIOD_LIKE_PATTERN =
  /^(?:(?:second|minute|hour|day|week|fortnight|month|quarter|year|decade)(?:s|ly)?|daily|annual(?:ly)?)$/i;
const PERIODS_TEXT = 'day, week, month, quarter or year';
const MICROS_PER_MS = 1_000;

export function checkedSumKeys(sumBy: readonly string[]): SumKey[] {
  if (sumBy.length === 0) throw keyError(`Say what to sum by: up to three keys of labels, and ${PERIODS_TEXT}.`);
  const keys = sumBy.slice(0, MAX_LABEL_KEYS + 2).map(keyOf);
  const labels = keys.flatMap((key) => ('label' in key ? [key.label] : []));
  if (labels.length > MAX_LABEL_KEYS)
    throw keyError(`Sum by at most ${MAX_LABEL_KEYS} labels. Filter by the values of the others.`);
  if (keys.length - labels.length > 1) throw keyError(`Sum by ${PERIODS_TEXT}, but only by one of them.`);
  if (new Set(labels).size < labels.length) throw keyError('Name each label only once.');
  return keys;
}

function keyOf(text: string): SumKey {
  const period = SUM_PERIODS.find((name) => name === text);
  if (period) return { period };
  if (PERIOD_LIKE_PATTERN.test(text))
    throw keyError(
      `There are no sums by "${text}". Sum by ${PERIODS_TEXT}, or write ${LABEL_PREFIX}${text} for a label with this key.`,
    );
  const label = text.startsWith(LABEL_PREFIX) ? text.slice(LABEL_PREFIX.length) : text;
  if (isValidKey(label) && isValidPair(label, '')) return { label };
  throw keyError(
    `${JSON.stringify(text.slice(0, 80))} cannot be the key of a label. Write a list such as product,day.`,
  );
}

function keyError(message: string): ApiError {
  return invalid('sum_by', 'FILTER_INVALID', message);
}

type ZoneOffsets = LabelSumsQuery['zone'];

/** Finding all changes of a zone takes tens of milliseconds. */
const offsetsByZone = new WeakMap<Calendar, Promise<ZoneOffsets>>();

/** Postgres is given the offsets instead of the zone, because it knows other names and may have older rules. */
export async function zoneOffsets(name: string, from = 0, to = Infinity): Promise<ZoneOffsets> {
  const all = await offsetsByZone.getOrInsertComputed(checkedZone(name), async (zone) => {
    const endMs = Number.MAX_SAFE_INTEGER / MICROS_PER_MS;
    const changes = (await offsetChangesOf(name || 'UTC', endMs)).map((ms) => ms * MICROS_PER_MS);
    return { changes, offsets: [0, ...changes].map((time) => zone.localTime(time) - time) };
  });
  const first = all.changes.findLastIndex((time) => time <= from) + 1;
  const end = Math.max(first, all.changes.findLastIndex((time) => time < to) + 1);
  return { changes: all.changes.slice(first, end), offsets: all.offsets.slice(first, end + 1) };
}

/** Orders groups by their values, and puts those that lack a label last. */
export function compareValues(a: readonly (string | null)[], b: readonly (string | null)[]): number {
  for (const [i, first] of a.entries()) {
    const second = b[i] ?? null;
    if (first !== second) return first === null ? 1 : second === null ? -1 : compareText(first, second);
  }
  return 0;
}
