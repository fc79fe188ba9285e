/**
 * The end of a report or a statement is the last day `to`, or else the exact time `before`. A period that was closed in
 * another zone ends within a day of the reader's zone, so only a time can name its end.
 */
import { dayAfter } from '../format/time';
import { type Route, setQuery, useRoute } from '../shell/router';
import { Time } from './values';

/** Returns the exact end in microseconds, unless a day replaces it. */
export function exactEndOf({ to, before = '' }: Route['query']): number | undefined {
  return !to && /^\d{16}$/.test(before) ? Number(before) : undefined;
}

/** Returns the parameter `to` of the API, which validates it. */
export function rangeEndOf({ to, before = '' }: Route['query']): string {
  return to ? dayAfter(to) : before;
}

export function ExactEnd() {
  const micros = exactEndOf(useRoute().query);
  if (micros === undefined) return null;
  return (
    <p class="muted">
      Up to <Time micros={micros} />.{' '}
      <button class="plain" onClick={() => setQuery({ before: '' })}>
        Remove this end
      </button>
    </p>
  );
}
