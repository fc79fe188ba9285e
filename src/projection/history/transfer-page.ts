/** Builds a page of transfers by merging one or more index scans in list order until the page is full. */
import { type ListPlace, type PastTransfer, type TransfersAnswer, type TransfersQuestion } from '../../ledger/history';
import { type TextRow } from '../database';
import { AFTER_ALL, balanceByEffect, balanceByPosting, type FoundBalance } from './balance-then';
import { type Bearings, bearingsOf } from './bearings';
import { type HistoryDatabase } from './history-database';
import { NO_TIME_AFTER } from './sql-parts';
import { effectOn, entryOf, transferOf } from './transfer-row';
import { placeOf, type Walk, windowOf } from './transfer-windows';

/** Number of rows that a scan reads per statement. It starts small and grows if most rows fail the filters. */
const FIRST_LOOK = 64;
const LONGEST_LOOK = 4_096;
/** Approximate size limit of a page, so that pages of transfers with long metadata have fewer rows. */
const PAGE_BYTES = 1024 * 1024;
const ROW_BYTES = 400;

/** The state of one index scan: the matching rows that it has buffered, and how far it has read. */
class Source {
  private rows: TextRow[] = [];
  private look: number;
  /** The position up to which the scan has read, or undefined once it has reached its end. */
  private seen: ListPlace | undefined;

  constructor(
    private readonly database: HistoryDatabase,
    private readonly group: number,
    private readonly walk: Walk,
    private readonly question: TransfersQuestion,
    { reflected, start, undated, until }: Bearings,
  ) {
    this.look = Math.max(FIRST_LOOK, question.limit + 1);
    const { after, by, fromTime, newestFirst = false, toTime } = question;
    if (newestFirst) {
      const end = toTime === undefined ? { time: NO_TIME_AFTER, offset: AFTER_ALL } : { time: toTime, offset: -1 };
      this.seen = walk.dated ? (after?.place ?? end) : { time: by === 'posting' ? 0 : NO_TIME_AFTER, offset: undated };
      this.bounds = { until: walk.dated ? fromTime : start, reflected: reflected.offset };
    } else {
      const begin = { time: fromTime ?? 0, offset: -1 };
      this.seen = walk.dated ? (after?.place ?? begin) : { time: 0, offset: undated };
      this.bounds = { until: walk.dated ? toTime : until, reflected: reflected.offset };
    }
  }

  private readonly bounds: { readonly until: number | undefined; readonly reflected: number };

  get head(): TextRow | undefined {
    return this.rows[0];
  }

  take(): void {
    this.rows.shift();
  }

  /** True once the scan has read at least one window for this page. */
  hasLooked = false;

  /** The position up to which the scan has read, or undefined once it has reached its end. */
  get horizon(): ListPlace | undefined {
    return this.seen;
  }

  /** Reads the next rows, if there are any. */
  async more(): Promise<void> {
    if (!this.seen) return;
    const size = { look: this.look, give: this.question.limit + 1 };
    const bounds = { ...this.bounds, after: this.seen };
    const window = await windowOf(this.database, this.group, this.walk, this.question, bounds, size);
    this.hasLooked = true;
    this.rows.push(...window.rows);
    this.seen = window.seen;
    if (window.rows.length < size.give) this.look = Math.min(LONGEST_LOOK, this.look * 4);
  }
}

/** @param isLate checked between statements; once it returns true, the page is returned as it is */
export async function transfersThen(
  database: HistoryDatabase,
  group: number,
  question: TransfersQuestion,
  isLate: () => boolean,
): Promise<TransfersAnswer | undefined> {
  const bearings = await bearingsOf(database, group, question);
  if (!bearings) return undefined;
  const sources = walksOf(question).map((walk) => new Source(database, group, walk, question, bearings));
  const ends = await endsOf(database, group, question, bearings);
  const page = new Page(question, ends?.running);
  for (;;) {
    const lagging = firstToLook(sources, question);
    if (!lagging) {
      const next = nextHead(sources, question);
      if (!next?.head || page.isFull) break;
      page.add(next.head);
      next.take();
    } else if (page.isFull || (sources.every((source) => source.hasLooked) && isLate())) {
      break;
    } else {
      await lagging.more();
    }
  }
  const next = page.isFull
    ? page.last
    : nearest(
        sources.flatMap((source) => source.horizon ?? []),
        question,
      );
  const more = sources.some((source) => source.head !== undefined || source.horizon !== undefined);
  return {
    asOf: bearings.reflected,
    transfers: page.transfers,
    ...(more && next && { next }),
    ...(ends && { opening: ends.opening.balance, closing: ends.closing.balance }),
  };
}

class Page {
  readonly transfers: PastTransfer[] = [];
  last: ListPlace | undefined;
  private bytes = 0;

  /** @param runningBalance the posted balance at the start of the page, if the page has to compute balances itself */
  constructor(
    private readonly question: TransfersQuestion,
    private running: bigint | undefined,
  ) {}

  get isFull(): boolean {
    return this.transfers.length >= this.question.limit || this.bytes >= PAGE_BYTES;
  }

  add(row: TextRow): void {
    const { account, by, newestFirst } = this.question;
    const transfer = transferOf(row);
    this.last = placeOf(row, by);
    this.bytes += ROW_BYTES + transfer.metadata.length;
    if (account === undefined) {
      this.transfers.push(transfer);
      return;
    }
    const effect = effectOn(row, account);
    if (this.running !== undefined && !newestFirst) this.running += effect.change;
    this.transfers.push({ ...transfer, entry: entryOf(effect, by === 'posting' ? effect.posted : this.running) });
    if (this.running !== undefined && newestFirst) this.running -= effect.change;
  }
}

function walksOf({ account, by, ids, newestFirst = false, side }: TransfersQuestion): Walk[] {
  const sides = (['debit', 'credit'] as const).filter((name) => side === undefined || side === name);
  const along: Walk['along'][] = ids ? ['ids'] : account === undefined ? ['all'] : sides;
  const orders = by === 'posting' ? [false] : [false, true];
  return along.flatMap((name) => orders.map((dated) => ({ along: name, dated, newestFirst })));
}

/** Returns the scan that must read further before the next row is known, because its next row might sort first. */
function firstToLook(sources: readonly Source[], question: TransfersQuestion): Source | undefined {
  const head = nextHead(sources, question)?.head;
  const upTo = head && placeOf(head, question.by);
  const short = sources.filter(
    ({ head: own, horizon }) => !own && horizon && (!upTo || isBefore(horizon, upTo, question)),
  );
  return short.reduce<Source | undefined>(
    (first, source) => (!first || isBefore(source.horizon!, first.horizon!, question) ? source : first),
    undefined,
  );
}

function nextHead(sources: readonly Source[], question: TransfersQuestion): Source | undefined {
  const { by } = question;
  const withHead = sources.filter((source) => source.head !== undefined);
  return withHead.reduce<Source | undefined>(
    (first, source) =>
      !first || isBefore(placeOf(source.head!, by), placeOf(first.head!, by), question) ? source : first,
    undefined,
  );
}

/** Returns the position that comes first in list order. */
function nearest(places: readonly ListPlace[], question: TransfersQuestion): ListPlace | undefined {
  return places.reduce<ListPlace | undefined>(
    (first, place) => (!first || isBefore(place, first, question) ? place : first),
    undefined,
  );
}

function isBefore(a: ListPlace, b: ListPlace, { newestFirst = false }: TransfersQuestion): boolean {
  const difference = a.time - b.time || a.offset - b.offset;
  return newestFirst ? difference > 0 : difference < 0;
}

interface Ends {
  readonly opening: FoundBalance;
  readonly closing: FoundBalance;
  /** The posted balance at the start of the page, if the page has to compute balances itself. */
  readonly running: bigint | undefined;
}

/**
 * Returns the opening and closing balances of the range, unless the filters could exclude transfers that move money.
 */
async function endsOf(
  database: HistoryDatabase,
  group: number,
  question: TransfersQuestion,
  { reflected, start, until }: Bearings,
): Promise<Ends | undefined> {
  const { account, after, by, fromTime = 0, newestFirst = false, toTime = NO_TIME_AFTER } = question;
  if (account === undefined || !isWhole(question)) return undefined;
  const upTo = reflected.offset;
  if (by === 'posting') {
    const opening = await balanceByPosting(database, group, account, { offset: start }, upTo);
    const closing = await balanceByPosting(database, group, account, { offset: Math.max(start, until ?? upTo) }, upTo);
    return opening && closing && { opening, closing, running: undefined };
  }
  const at = (place: ListPlace): Promise<FoundBalance | undefined> =>
    balanceByEffect(database, group, account, place, upTo);
  const opening = await at({ time: fromTime, offset: -1 });
  const last = question.toTime === undefined ? AFTER_ALL : -1;
  const closing = await at({ time: Math.max(fromTime, toTime), offset: last });
  const first = newestFirst ? closing : opening;
  // In a newest-first list, the starting balance must exclude the last transfer of the previous page.
  const left = after && (await at({ ...after.place, offset: after.place.offset - (newestFirst ? 1 : 0) }));
  const running = (after ? left : first)?.posted;
  return opening && closing && running !== undefined ? { opening, closing, running } : undefined;
}

function isWhole({ side, ids, kinds, codes, minAmount, maxAmount, results, ledger }: TransfersQuestion): boolean {
  const filters = [side, ids, kinds, codes, minAmount, maxAmount, ledger];
  return filters.every((filter) => filter === undefined) && (results === undefined || results.includes('ok'));
}
