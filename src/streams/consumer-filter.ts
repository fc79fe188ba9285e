/** Compares the filter of a member with that of its named consumer. */
import { NodeError } from '../errors/node-error';
import { type ConsumerFilter } from '../ledger/commands/commands';

export const ALL_RECORDS: ConsumerFilter = { events: false, eventTypes: [], accounts: [], ledgers: [] };

const LISTS = [
  ['eventTypes', '--type'],
  ['accounts', '--account'],
  ['ledgers', '--ledger'],
] as const;
/** An error travels in the trailers of a gRPC call, whose size is limited. */
const MAX_SHOWN_CHARACTERS = 400;

/** Returns the one form of all filters that differ only in the order of their items, or in repeats. */
export function eventsFilter({ eventTypes, accounts, ledgers }: Omit<ConsumerFilter, 'events'>): ConsumerFilter {
  const sorted = (items: readonly string[]): string[] => [...new Set(items)].sort();
  return { events: true, eventTypes: sorted(eventTypes), accounts: sorted(accounts), ledgers: sorted(ledgers) };
}

export function isSameFilter(a: ConsumerFilter, b: ConsumerFilter): boolean {
  return (
    a.events === b.events &&
    LISTS.every(([list]) => a[list].length === b[list].length && a[list].every((item, i) => item === b[list][i]))
  );
}

/** Returns the flags of `ledger stream update-consumer` that select this filter, quoted for a shell. */
export function filterFlags(filter: ConsumerFilter): string {
  if (!filter.events) return '--records';
  const quoted = (item: string): string => (/^[\w.:@/-]+$/.test(item) ? item : `'${item.replaceAll("'", "'\\''")}'`);
  return ['--events', ...LISTS.flatMap(([list, flag]) => filter[list].map((item) => `${flag} ${quoted(item)}`))].join(
    ' ',
  );
}

/** @param isStored false if `expected` is only the filter of the present members */
export function filterMismatchError(
  consumer: string,
  expected: ConsumerFilter,
  given: ConsumerFilter,
  isStored: boolean,
): NodeError {
  const [old, own] = [shortened(filterFlags(expected)), shortened(filterFlags(given))];
  const clear = given.events && LISTS.some(([list]) => expected[list].length > 0 && given[list].length === 0);
  const change = isStored
    ? `change the filter with "ledger stream update-consumer ${consumer} ${own}${clear ? ' --clear-filter' : ''}", which ends the members with the old one`
    : 'stop the other members first';
  return new NodeError(
    'CONSUMER_FILTER_MISMATCH',
    `The consumer "${consumer}" has the filter "${old}", but this member has "${own}". They share one position, so ` +
      `records would be lost. Give this member a consumer of its own, or ${change}.`,
  );
}

function shortened(text: string): string {
  return text.length > MAX_SHOWN_CHARACTERS ? `${text.slice(0, MAX_SHOWN_CHARACTERS)} …` : text;
}
