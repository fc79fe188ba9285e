/** Decides which closed periods may leave the projection. */
import { type Ledger } from '../../partitions/ledger';
import { horizonText } from '../../projection/retirement/horizon';
import { type RetiredClose } from '../../projection/retirement/retirer';
import { partitionSums } from './partition-sums';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { calendarOf } from '../../text/calendar';

const QUERY_TIMEOUT_MS = 60_000;

export interface RetirableCloses {
  /** In ascending order. */
  readonly closes: readonly RetiredClose[];
  /** Why later closes have to stay. */
  readonly obstacle?: string;
}

/** Returns the sealed closes of all ledgers up to a time, in ascending order. */
export function sealedCloses({ reader }: Ledger, until: number): RetiredClose[] {
  return reader
    .ledgers()
    .flatMap(({ code }) => {
      const books = reader.books(code);
      const zone = books.zones.length > 0 && calendarOf(zoneOfBooks(books));
      return books.periods
        .filter(({ before, seal }) => seal !== undefined && before <= until)
        .map(({ before, closedAt }) => ({
          before,
          closedAt,
          ...(zone && { yearStarts: [before - 1, before].map((time) => zone.yearStart(time, '01-01')) }),
        }));
    })
    .sort((a, b) => a.before - b.before);
}

/** All ledgers share their tables, so history can be retired only as far as each ledger with postings is sealed. */
export async function retirableCloses(ledger: Ledger, candidates: readonly RetiredClose[]): Promise<RetirableCloses> {
  const { reader } = ledger;
  const end = candidates.at(-1)?.before ?? 0;
  let [limit, obstacle] = [end, ''];
  for (const { code, scale } of reader.ledgers()) {
    const sealed = reader.books(code).periods.findLast(({ seal }) => seal)?.before ?? 0;
    if (sealed >= limit || !(await hasPostings(ledger, code, scale, end))) continue;
    [limit, obstacle] = [sealed, `the ledger ${code} has no sealed close at or after ${horizonText(end)}`];
  }
  return { closes: candidates.filter(({ before }) => before <= limit), ...(obstacle && { obstacle }) };
}

async function hasPostings(ledger: Ledger, code: string, scale: number, to: number): Promise<boolean> {
  for (const by of ['posting', 'effective'] as const) {
    const query = { ledger: code, by, to, withPostings: true, depth: 0, limit: 1 };
    if ((await partitionSums(ledger, query, scale, QUERY_TIMEOUT_MS)).flat().length > 0) return true;
  }
  return false;
}
