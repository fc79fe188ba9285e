/** What the page of sums asks for, which is kept in its URL. */
import { type Parameters } from '../api/http';
import { type Sums } from '../api/types';
import { formatDay } from '../format/time';
import { zoneParameter } from '../format/time-zone';
import { type Route } from '../shell/router';
import { labelParameters } from '../ui/fields';
import { rangeEndOf } from '../ui/range-end';

export type SumRow = Sums['rows'][number];

export interface SumKey {
  readonly title: string;
  /** The element of `sum_by`. */
  readonly name: string;
}

/** The period comes first, so that the rows are in the order of time. */
export function keysOf({ period = 'month', labels = '' }: Route['query']): SumKey[] {
  const keys = labels.split(',').flatMap((key) => (key.trim() === '' ? [] : key.trim()));
  // The prefix keeps a label that is called `day` from being taken for the period.
  const labelKeys = keys.map((key) => ({ title: key, name: `label.${key}` }));
  return period === 'none'
    ? labelKeys
    : [{ title: period.replace(/^./, (first) => first.toUpperCase()), name: period }, ...labelKeys];
}

export function parametersOf(ledger: string, query: Route['query']): Parameters {
  const { pattern, subaccounts, from, label } = query;
  return {
    ledger,
    pattern,
    subaccounts,
    sum_by: keysOf(query).map(({ name }) => name),
    from,
    to: rangeEndOf(query),
    ...zoneParameter(),
    ...labelParameters(label),
  };
}

export function valueText({ name }: SumKey, value: string | null): string {
  if (value === null) return '(no label)';
  if (value === '') return '(empty)';
  if (name === 'day') return formatDay(value);
  if (name === 'week') return value.replace(/^(\d+)-W0?(\d+)$/, 'Week $2, $1');
  if (name === 'quarter') return value.replace(/^(\d+)-(Q\d)$/, '$2 $1');
  return name === 'month' ? formatDay(`${value}-01`).replace(/^\S+ /, '') : value;
}

export function rowTitle(keys: readonly SumKey[], values: SumRow['values']): string {
  return keys.map((key, i) => valueText(key, values[i] ?? null)).join(' · ');
}
