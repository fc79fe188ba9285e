import { get } from '../api/http';
import { type Entry, type Statement } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { isZero, negate, sum } from '../format/money';
import { dayOf } from '../format/time';
import { setQuery, useRoute } from '../shell/router';
import { Notice } from '../ui/states';

export type TimeBasis = 'posting' | 'effective';

export function timeBy(by: TimeBasis, entry: Entry): number {
  return by === 'posting' ? entry.timestamp : entry.effective_time;
}

/** Returns the debits plus the credits within the range of a statement. */
function turnoverOf({ opening, closing }: Statement): string {
  if (!opening || !closing) return '0';
  return sum([
    closing.debits_posted,
    closing.credits_posted,
    negate(opening.debits_posted),
    negate(opening.credits_posted),
  ]);
}

interface OtherBasisProps {
  readonly by: TimeBasis;
  readonly shown: Statement;
  readonly pathBy: (by: TimeBasis) => string;
}

/** Says so if the chosen days have other entries by the other kind of time. */
export function OtherBasisNotice({ by, shown, pathBy }: OtherBasisProps) {
  const { from = '', to = '' } = useRoute().query;
  const otherBy = by === 'posting' ? 'effective' : 'posting';
  const { value: other, error } = useAsync(`${pathBy(otherBy)} ${shown.offset}`, async () =>
    from === '' && to === '' ? undefined : get<Statement>(pathBy(otherBy)),
  );
  if (error)
    return (
      <Notice tone="warning">
        The entries by {otherBy} date could not be compared: {error.message}
      </Notice>
    );
  if (!other) return null;
  const isOutside = (micros: number): boolean =>
    dayOf(micros / 1_000) < from || (to !== '' && dayOf(micros / 1_000) > to);
  const differs =
    shown.entries.some((entry) => isOutside(timeBy(otherBy, entry))) ||
    other.entries.some((entry) => isOutside(timeBy(by, entry))) ||
    (other.offset === shown.offset && !isZero(sum([turnoverOf(shown), negate(turnoverOf(other))])));
  if (!differs) return null;
  return (
    <Notice tone="info">
      These days have other entries by {otherBy} date.{' '}
      <button class="plain" onClick={() => setQuery({ by: otherBy === 'posting' ? otherBy : '' })}>
        Show by {otherBy} date
      </button>
    </Notice>
  );
}
