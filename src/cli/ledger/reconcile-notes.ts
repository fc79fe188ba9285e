/** What `ledger reconcile` tells a person in addition to the node's result. */
import { ExactDecimal, ZERO } from '../../books/import-files/statement/exact';
import { type Reconciliation } from '../../client';

const DAY_MS = 86_400_000;
const MAX_NOTES = 10;

type Match = Reconciliation['matched'][number];

/**
 * A node compares again after it has booked a line or stored a decision, and then reports all stored matches as
 * `earlier`. The comparison from before the run shows which of them are new.
 */
export function describeMatches(after: Reconciliation, before: Reconciliation | undefined): string[] {
  const pairOf = ({ key, transfer }: Match): string => `${key} ${transfer}`;
  const known = new Map(before?.matched.map((match) => [pairOf(match), match.by]));
  return after.matched.map((match) => {
    const by = known.get(pairOf(match));
    if (!before || match.by !== 'earlier' || by === 'earlier') return match.by;
    return by === undefined ? 'this run' : `${by}, this run`;
  });
}

/** Names the lines that miss their transfers only because of the time of day. */
export function timeOfDayNotes({ onlyAtBank, onlyInLedger }: Reconciliation, days: number): string[] {
  const open = new Map(onlyInLedger.map((one) => [one.transfer, one]));
  const notes = onlyAtBank.flatMap(({ key, date, amount, doubt, candidates }) => {
    // A transfer of the same amount within the hours of `days` would have matched, or caused another doubt.
    if (doubt !== 'possible_match' || date === null) return [];
    const equal = (candidates ?? [])
      .flatMap((id) => open.get(id) ?? [])
      .filter((one) => Math.abs(Date.parse(one.date) - Date.parse(date)) === days * DAY_MS);
    const sum = equal.reduce((total, one) => total.plus(one.amount), ZERO);
    if (equal.length === 0 || !sum.equals(new ExactDecimal(amount))) return [];
    const ids = equal.map(({ transfer }) => transfer).join(' and ');
    return (
      `line ${key} has the amount of ${ids} and a date that fits, but --days ${days} means ${days * 24} hours; ` +
      `to allow for the time of day, use --days ${days + 1}`
    );
  });
  return notes.slice(0, MAX_NOTES);
}
