/**
 * Finds the transactions of a journal without ids that were moved inwards from its first or last days. Their old days
 * are outside the file then, even if it has all days of the books, so the search for missing transactions passes them.
 */
import { placeOf } from '../../../../books/import-files/entries/transaction-ids';
import { type FilePasses, interruptedError } from '../../../../books/import-files/file-passes';
import { ExactDecimal } from '../../../../books/import-files/statement/exact';
import { ValidationErrors } from '../../../../books/import-files/validation-errors';
import { type LedgerClient } from '../../../../client';
import { DAY_MICROS } from '../../../../text/calendar';
import { chunksOf } from '../input-chunks';
import { Fingerprints } from './fingerprints';
import { PAGE_SIZE } from './journal-overlap';
import { type BookedDays, timeOf } from './missing-transactions';
import { datedText, inGroups, transactionOf, UNDO_EACH } from './transaction-effects';

/** With more transactions beyond one end, the file is taken for an export of a part of the books. */
const MAX_OUTSIDE_TRANSACTIONS = 20;
/** The search beyond one end gives up after this many transfers of any origin. */
const MAX_OUTSIDE_TRANSFERS = 10_000;

const ADVICE =
  `If they were moved after an earlier import, ${UNDO_EACH}, and import the file ` +
  'again. If they are further payments, add --overlap take';

/** The first or the last day of the file. */
interface End {
  readonly day: string;
  /** Whether a day lies beyond another one, when one looks towards this end. */
  readonly isBeyond: (day: string, other: string) => boolean;
  readonly history: { readonly fromTime: number } | { readonly toTime: number; readonly newestFirst: true };
  /** The imported day of the file that is farthest from this end. */
  readonly farthestBookedDay: string;
}

interface OutsideTransaction {
  readonly id: string;
  readonly fingerprint: bigint;
  readonly dated: string;
}

/**
 * Throws Refused if all that earlier imports have booked beyond an end of the file is in the file again, among its
 * imported days. A recurring payment differs from that: it follows the imported days, or the ledger has other
 * transactions beyond that end too.
 * @param dates the days of the file, in order
 */
export async function requireNoneMovedFromEnds(
  client: LedgerClient,
  passes: FilePasses,
  { dates, booked }: { readonly dates: readonly string[]; readonly booked: BookedDays },
  signal: AbortSignal,
): Promise<void> {
  const bookedDates = [...booked.keys()].sort();
  if (bookedDates.length === 0) return;
  const [first, last] = [dates[0]!, dates.at(-1)!];
  const search = new MovedFromEnds(client, passes, booked, signal);
  // The added days cover every time zone in which the earlier import may have read the dates.
  await search.check({
    day: first,
    isBeyond: (day, other) => day < other,
    history: { toTime: timeOf(first) + DAY_MICROS, newestFirst: true },
    farthestBookedDay: bookedDates.at(-1)!,
  });
  await search.check({
    day: last,
    isBeyond: (day, other) => day > other,
    history: { fromTime: timeOf(last) },
    farthestBookedDay: bookedDates[0]!,
  });
  search.errors.throwIfAny();
}

class MovedFromEnds {
  readonly errors = new ValidationErrors(ADVICE);
  private readonly fingerprints = new Fingerprints();

  constructor(
    private readonly client: LedgerClient,
    private readonly passes: FilePasses,
    private readonly booked: BookedDays,
    private readonly signal: AbortSignal,
  ) {}

  async check(end: End): Promise<void> {
    const { passes } = this;
    const unmatched = (await inGroups(await this.idsBeyond(end), (id) => this.read(id))).filter(
      ({ fingerprint }) => fingerprint !== 0n,
    );
    if (unmatched.length === 0) return;
    const matches: { line: number; message: string }[] = [];
    for await (const { units } of chunksOf(passes.file.open().stream, passes.reader)) {
      if (this.signal.aborted) throw interruptedError();
      for (const { transaction, rows } of units) {
        const place = placeOf(transaction, passes.reader.namespace);
        if (!place || place.position <= (this.booked.get(place.day) ?? 0)) continue;
        if (end.isBeyond(end.farthestBookedDay, place.day)) continue;
        const fingerprint = this.fingerprintOf(rows.flatMap(({ transfer }) => transfer ?? []));
        const index = unmatched.findIndex((outside) => outside.fingerprint === fingerprint);
        if (index < 0) continue;
        const { id, dated } = unmatched.splice(index, 1)[0]!;
        const message = `the file lacks transaction ${id}${dated}, and has a new one with its accounts and amounts on ${place.day}`;
        matches.push({ line: rows[0]!.line, message });
      }
    }
    if (unmatched.length === 0) for (const { line, message } of matches) this.errors.add(line, message);
  }

  /** Returns no ids if there are too many. */
  private async idsBeyond({ day, isBeyond, history }: End): Promise<string[]> {
    const ids = new Set<string>();
    let count = 0;
    for await (const view of this.client.iterateTransfers({ ...history, by: 'effective', pageSize: PAGE_SIZE })) {
      if (this.signal.aborted) throw interruptedError();
      const id = view.transaction || view.id;
      const place = placeOf(id, this.passes.reader.namespace);
      if (place && isBeyond(place.day, day)) ids.add(id);
      if (ids.size > MAX_OUTSIDE_TRANSACTIONS || ++count > MAX_OUTSIDE_TRANSFERS) return [];
    }
    return [...ids];
  }

  /** What has been reversed does not count. */
  private async read(id: string): Promise<OutsideTransaction> {
    const view = await transactionOf(this.client, id);
    const transfers = typeof view === 'object' && view.result === 'ok' ? view.transfers : [];
    const remains = transfers.map((one) => ({
      ...one,
      amount: new ExactDecimal(one.posted).minus(one.reversed).toFixed(),
    }));
    return { id, fingerprint: this.fingerprintOf(remains), dated: datedText(transfers) };
  }

  private fingerprintOf(
    transfers: readonly {
      readonly debitAccount?: string | undefined;
      readonly creditAccount?: string | undefined;
      readonly amount?: string | undefined;
    }[],
  ): bigint {
    return transfers.reduce(
      (sum, { debitAccount = '', creditAccount = '', amount = '' }) =>
        this.fingerprints.add(sum, debitAccount, creditAccount, amount),
      0n,
    );
  }
}
