/**
 * Gives one account of a statement to the comparison and the plan, as a journal whose transactions have two legs: that
 * account, and the rest of the world. The closing balance is its trial balance. Nothing here writes.
 */
import { type Decimal } from 'decimal.js';
import { comparableText, contentId, hashedId, isAmbiguousKey } from '../../../../books/import-files/ids/derived-ids';
import { type ImportRow } from '../../../../books/import-files/import-row';
import { formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { PARTY_LABEL, REFERENCE_LABEL } from '../../../../books/import-files/statement/statement-fields';
import { type LedgerClient, type TransferView } from '../../../../client';
import { DAY_MICROS, midnightOf } from '../../../../text/calendar';
import { answerAt, type ImportOptions } from '../import-options';
import { type BookedTransaction, compare, type Difference, MAX_SHIFT_DAYS } from '../journal/compare';
import { type Effect, FileTransactions, Fingerprints, NO_EFFECT } from '../journal/file-transactions';
import { lateTransfers, listHistory, sourceTimeOf } from '../journal/late-entries';
import { type Answers, Plan, type Step } from '../journal/plan';
import { hasTransfers, inGroups, lookUp, reversalsInForce } from '../lookups';
import { otherAccount, provenSideOf, swapped } from './account-sides';
import { addedRow, manualOpening, type OpeningChange, openingChange } from './opening-balance';
import { type Account, MAX_COMPARED, netOf, type StatementRow } from './statement-rows';

const MARGIN = MAX_SHIFT_DAYS * DAY_MICROS;

/** A transfer of the account. Its amount has the sign of the statement, and its time is local. */
export interface BookedPayment extends BookedTransaction {
  readonly view: TransferView;
  readonly amount: Decimal;
}

export class AccountBooks {
  plan!: Plan;
  opening!: OpeningChange;
  /** What the account will lack at the end of the statement, if that has a balance. */
  difference: Decimal | undefined;
  /** The transfers on and near the days of the file. Undefined if they are too many or cannot be read. */
  history: TransferView[] | undefined;
  /** The rows that book reversed rows again. */
  readonly restored: ImportRow[] = [];
  private readonly name: string;
  private readonly file = new FileTransactions(true);
  private readonly fingerprints: Fingerprints;
  /** The row for which each id of the ledger stands. */
  private readonly indexes = new Map<string, number>();
  /** From the start of the first row's day to the end of the last row's day. */
  private readonly start: number;
  private readonly end: number;
  /** The sum of the rows whose ids are not paid, and the balances that the account has without them. */
  private readonly unpaid: Decimal;
  private now: Decimal;
  private atEnd = ZERO;
  private undone: BookedPayment[] = [];
  private others: BookedPayment[] = [];

  constructor(
    private readonly client: LedgerClient<'return'>,
    readonly account: Account,
    private readonly options: ImportOptions,
    private readonly takenUpTo: number | undefined,
  ) {
    const { rows, balance, calendar } = account;
    this.name = balance.account;
    this.fingerprints = new Fingerprints(calendar);
    for (const [index, { id, line, time, amount, paidIds }] of rows.entries()) {
      const day = Math.floor(time / DAY_MICROS);
      this.file.add(id, { line, day, otherDay: day, ...this.effectOf(amount, time) });
      for (const paidId of paidIds) this.indexes.set(paidId, index);
    }
    [this.start, this.end] = [this.file.firstDay * DAY_MICROS, (this.file.lastDay + 1) * DAY_MICROS];
    [this.unpaid, this.now] = [netOf(rows.filter(({ isPaid }) => !isPaid)), ZERO.plus(balance.posted)];
  }

  /** Whether the account may end at another balance than the statement. */
  get acceptsDifference(): boolean {
    return this.options.openingBalance === 'none' && !this.account.figures.isClosingGiven;
  }

  async compare(): Promise<void> {
    const { client, name, options } = this;
    const { calendar, rows } = this.account;
    this.opening = await openingChange(client, this.account, options, (view) => this.paymentOf(view));
    const isEmptyAtEnd = await this.readHistory();
    await this.findUndone();
    for (const { amount, time } of this.opening.changes) this.adjust(amount, time);
    await this.decide(this.history, true);
    // Unless the balance proves them new, rows may be earlier ones to which the bank has given another day.
    if (this.history && !this.difference?.isZero() && rows.some(({ isPaid, isEvent }) => !isPaid && !isEvent)) {
      const all = await listHistory(client, { account: name }, MAX_COMPARED);
      await this.decide(all ?? this.history, all !== undefined);
    }
    const hasNewRows = this.plan.allSteps().some(({ action }) => action === 'send');
    if (!isEmptyAtEnd || !hasNewRows || this.opening.exists || options.overlap?.rest === 'take') return;
    const fromTime = calendar.timeAt(this.end);
    this.opening.mistakes.push(
      ...(await manualOpening(client, this.account, fromTime, (view) => this.paymentOf(view))),
    );
  }

  /** Returns the transfers that the statement lacks. With a balance, only those count that may explain a difference. */
  get lacked(): BookedPayment[] {
    const { difference, start, end } = this;
    const missing = this.plan.steps.filter(({ finding, action }) => finding === 'missing' && action === 'stop');
    if (!difference || (this.acceptsDifference && this.options.overlap))
      return missing.map(({ booked }) => booked as BookedPayment);
    const sumOf = (list: readonly BookedPayment[]): Decimal => list.reduce((sum, one) => sum.plus(one.amount), ZERO);
    const lacked = this.unmatched(this.plan).filter(({ time }) => time >= start && time < end);
    // An export can start or end in the middle of a day.
    const inside = lacked.filter(({ time }) => time >= start + DAY_MICROS && time < end - DAY_MICROS);
    const suspects = sumOf(lacked).plus(difference).isZero() ? lacked : inside;
    if (difference.isZero() || sumOf(suspects).isZero()) return [];
    return suspects.filter(({ view, reversals }) => view.reverses === '' && reversals.length === 0);
  }

  /** Gives each further payment the id that it has in an export of the whole day, so that such an export pays nothing. */
  async renumber(newIds: Map<string, string>): Promise<void> {
    const [occurrences, reserved] = [new Map<string, number>(), new Set(newIds.values())];
    for (const { index } of this.plan.steps.filter((step) => isRepeat(step) && step.action === 'send')) {
      const { id, contentKey = '' } = this.account.rows[index!]!;
      let occurrence = occurrences.get(contentKey) ?? 1;
      let newId: string;
      do newId = contentId(contentKey, ++occurrence);
      while (this.file.find(newId) || reserved.has(newId) || (await lookUp(this.client, [newId]))[0]);
      occurrences.set(contentKey, occurrence);
      newIds.set(id, newId);
    }
  }

  /** Returns whether the history shows that the account has no transfers until the end of the statement. */
  private async readHistory(): Promise<boolean> {
    const { client, name } = this;
    const { calendar, balance, sign } = this.account;
    const [from, end, toTime] = [this.start - MARGIN, this.end, this.end + MARGIN].map((time) => calendar.timeAt(time));
    // The nodes refuse a midnight whose day was written in an earlier zone, which does not matter for a margin.
    const fromTime = Math.max(1, from! - 1);
    this.history = await listHistory(client, { account: name, fromTime, toTime: toTime! - 1 }, MAX_COMPARED);
    if (!this.history) return false;
    const atEnd = await client.balance(name, { at: { time: end! - 1, by: 'effective' } });
    this.atEnd = ZERO.plus(atEnd.posted).times(sign);
    // A close may have moved rows and corrections past the period. If the file still has a row, its reversal is no correction.
    for (const { view, time } of await lateTransfers(client, balance.ledger, end!, { account: name })) {
      if (time >= end! || this.indexes.has(view.reverses)) continue;
      this.atEnd = this.atEnd.plus(this.paymentOf(view).amount);
      if (view.effectiveTime >= toTime! - 1 && time >= fromTime && view.reverses === '') this.history.push(view);
    }
    return !hasTransfers(atEnd);
  }

  /** Finds the rows that were imported and then reversed. Their ids are used, but their money is gone. */
  private async findUndone(): Promise<void> {
    const { client, options, indexes } = this;
    const { rows, figures } = this.account;
    // If the balance is right, the reversed rows were booked again by hand, for example against another account.
    if (indexes.size === 0 || figures.closing?.minus(this.unpaid).equals(this.now)) return;
    const ids = new Set([
      ...((options.openingBalance ?? 'none') === 'none' ? [] : this.opening.ids),
      ...indexes.keys(),
    ]);
    for (const view of this.history ?? (await lookUp(client, [...ids]))) {
      if (!view?.reversedBy.length || !ids.has(view.id)) continue;
      // The answer for the first imported row also applies to the opening balance.
      const index = indexes.get(view.id) ?? rows.findIndex(({ isPaid }) => isPaid);
      if (!rows[index]?.isPaid) continue;
      const [{ line }, reversals] = [rows[index], await reversalsInForce(client, view)];
      if (reversals.length > 0)
        this.undone.push({ ...this.paymentOf(view), index, reversals: reversals.map(({ id }) => id) });
      for (const reversal of answerAt(options.overlap, line) === 'skip' ? [] : reversals) {
        this.restored.push(restoringRow(reversal, line));
        const { amount, time } = this.paymentOf(reversal);
        this.adjust(amount.negated(), time);
      }
    }
  }

  private adjust(amount: Decimal, time: number): void {
    this.now = this.now.plus(amount);
    if (time < this.end) this.atEnd = this.atEnd.plus(amount);
  }

  private async decide(views: readonly TransferView[] | undefined, hasAllDays: boolean): Promise<void> {
    const { file, options, takenUpTo, acceptsDifference } = this;
    const { rows, figures } = this.account;
    const { overlap, resume: isResumed } = options;
    const hasBalance = figures.closing !== undefined;
    this.others = await this.othersAmong(views ?? []);
    const { same, differences } = compare(
      file,
      { unchanged: rows.map(({ isPaid }) => +isPaid), transactions: this.others, gap: undefined, hasAllDays },
      {
        hasNamespace: true,
        isResumed,
        isAnother: (line) => answerAt(overlap, line) === 'take',
        statement: { rows, hasBalance },
      },
    );
    const found = [
      ...differences,
      ...this.undone.map((booked) => ({ finding: 'reversed', index: booked.index, booked }) as const),
    ];
    const keepsMissing = acceptsDifference && overlap !== undefined;
    const isAppendOnly = acceptsDifference || figures.isAppendOnly === true;
    const answers = { overlap, takenUpTo, isAppendOnly, keepsMissing, isVouchedFor: hasBalance };
    const planWith = (proven?: Answers['proven']): Plan =>
      new Plan(file, { same, differences: found }, [], { ...answers, proven });
    const isNew = ({ index, action }: Step): boolean => action !== 'skip' && rows[index!]?.isPaid === false;
    const lacking = this.differenceOf(planWith(skipping(() => false)));
    const hasNewRows = hasBalance ? same.includes(0) : planWith().allSteps().some(isNew);
    if (views || (!hasBalance && hasNewRows)) {
      const knownDays = new Set(this.history?.map((view) => midnightOf(this.timeOf(view))));
      found.push(...equalPayments(rows, { history: this.history ?? [], knownDays, lacking, hasNewRows }, options));
    }
    if (!views) found.push(...this.withoutHistory(lacking));
    const readings = hasBalance && views ? this.readings(hasNewRows) : [];
    const proven = readings.values().map(planWith);
    this.plan = proven.find((plan) => this.differenceOf(plan)!.isZero()) ?? planWith();
    this.difference = this.differenceOf(this.plan);
  }

  /** The ways to read the doubtful rows. Those that pay less come first, because a second payment cannot be taken back. */
  private readings(hasNewRows: boolean): Answers['proven'][] {
    const { overlap } = this.options;
    const shiftOf = ({ index, booked }: Difference): number =>
      Math.abs(this.file.at(index!).day - (booked?.day ?? Infinity));
    return [
      skipping(({ finding }) => finding === 'duplicate'),
      skipping((one) => one.finding === 'duplicate' && shiftOf(one) === 0),
      skipping(() => false),
      // A typed balance may be left from the previous statement, which makes recurring payments look moved.
      ...(this.account.figures.isClosingGiven ? [] : [skipping((one) => shiftOf(one) <= MAX_SHIFT_DAYS)]),
      // Identical rows alone may be a mistake in the file, so the user must confirm them.
      (one, line) => {
        if (!isRepeat(one)) return skipping(() => false)!(one, line);
        return answerAt(overlap, line) !== 'skip' && (hasNewRows || one.finding === 'renamed') ? 'send' : undefined;
      },
      ({ finding }, line) => (finding === 'redated' && !overlap?.lines?.has(line) ? 'send' : undefined),
    ];
  }

  /** Returns what the account would lack after a plan. A new row counts unless it is skipped. */
  private differenceOf(plan: Plan): Decimal | undefined {
    const { rows, figures } = this.account;
    if (!figures.closing) return undefined;
    const rowsOf = (steps: readonly Step[]): StatementRow[] => steps.flatMap(({ index }) => rows[index!] ?? []);
    const skipped = plan.steps.filter(({ action, index }) => action === 'skip' && rows[index!]?.isPaid === false);
    const repeated = plan.steps.filter((step) => step.action === 'send' && isRepeat(step));
    const needed = figures.closing
      .minus(this.unpaid)
      .plus(netOf(rowsOf(skipped)))
      .minus(netOf(rowsOf(repeated)));
    // An opening balance that was booked by hand may have no date, and is then only part of the present balance.
    if (!this.history || needed.equals(this.now)) return needed.minus(this.now);
    const datedLater = skipped.filter(({ booked }) => booked && booked.time >= this.end);
    const difference = needed.minus(this.atEnd).minus(netOf(rowsOf(datedLater)));
    // Payments of the last day may have followed the export, and a move may still be on its way.
    let rest = difference;
    for (const { time, isMove, amount } of this.unmatched(plan).reverse())
      if (time < this.end && time >= this.end - (isMove ? MARGIN : DAY_MICROS) && (rest = rest.plus(amount)).isZero())
        return ZERO;
    return difference;
  }

  private unmatched({ steps }: Plan): BookedPayment[] {
    const matched = new Set(
      steps.flatMap(({ action, index, booked }) => (action === 'skip' && index !== undefined ? booked : [])),
    );
    return this.others.filter((one) => !matched.has(one));
  }

  /** Only the account's present balance and turnover can show that a row without a known id is new. */
  private withoutHistory(lacking: Decimal | undefined): Difference[] {
    const { rows, balance } = this.account;
    const fresh = [...rows.keys()].filter((index) => !rows[index]!.isPaid);
    if (fresh.length === 0 || lacking?.isZero()) return [];
    // An earlier statement would have had the first rows.
    let sum = lacking;
    const count = fresh.map((index) => (sum = sum?.plus(rows[index]!.net))).findLastIndex((each) => each?.isZero()) + 1;
    if (count > 0 || (lacking && !this.acceptsDifference))
      return fresh.slice(0, count).map((index) => ({ finding: 'surplus', index }));
    // A fee is a transfer of its own.
    let [moneyIn, moneyOut] = [ZERO.plus(balance.creditsPosted), ZERO.plus(balance.debitsPosted)];
    for (const part of rows.flatMap(({ isPaid, amount, net }) => (isPaid ? [amount, net.minus(amount)] : [])))
      [moneyIn, moneyOut] = part.isNegative() ? [moneyIn, moneyOut.plus(part)] : [moneyIn.minus(part), moneyOut];
    const mayBeThere = ({ amount }: StatementRow): boolean =>
      amount.abs().lte(amount.isNegative() ? moneyOut : moneyIn);
    const isPartial = !(moneyIn.isZero() && moneyOut.isZero()) && fresh.some((index) => !rows[index]!.isEvent);
    const doubts = fresh
      .filter((index) => mayBeThere(rows[index]!))
      .map((index) => ({ finding: 'unproven', index }) as const);
    return isPartial ? [...doubts, { finding: 'partial' }] : doubts;
  }

  /** Returns the transfers for which no row stands by its id, oldest first. */
  private async othersAmong(views: readonly TransferView[]): Promise<BookedPayment[]> {
    const { rows, figures } = this.account;
    // A provider's reports select events, so its other accounts do not show that a transfer belongs in the file.
    const counterAccounts = new Set(rows.flatMap((row) => (row.isEvent ? [] : row.counterAccounts)));
    const others = views.filter(
      ({ id, amountMoved }) => !this.indexes.has(id) && !this.opening.ids.has(id) && /[1-9]/.test(amountMoved),
    );
    const payments = await inGroups(others, async (view): Promise<BookedPayment> => {
      const [one, other] = [this.paymentOf(view), otherAccount(this.name, view)];
      const isFrom = (owner: string): boolean =>
        [view, { ...view, effectiveTime: one.time }].some((each) => provenSideOf(owner, each));
      const isNear = one.time >= this.start - MARGIN && one.time < this.end + MARGIN;
      // A balance includes all transfers of its days, also those that no import has made.
      const isOfBooks =
        view.reverses === '' && (counterAccounts.has(other) || (isNear && figures.closing) || isFrom(this.name));
      const reversals = (await reversalsInForce(this.client, view)).map(({ id }) => id);
      return { ...one, origin: isOfBooks ? 'books' : 'other', isMove: isNear && isFrom(other), reversals };
    });
    return payments.sort((a, b) => a.time - b.time);
  }

  private paymentOf(view: TransferView): BookedPayment {
    const { id, creditAccount, amountMoved, timestamp, transaction, metadata } = view;
    const amount = ZERO.plus(amountMoved || 0).times(this.account.sign * (creditAccount === this.name ? 1 : -1));
    const time = this.timeOf(view);
    const day = Math.floor(time / DAY_MICROS);
    const facts = { id, view, amount, time, day, otherDay: day, timestamp, transaction, text: metadata.toString() };
    return { ...facts, ...this.effectOf(amount, time), origin: 'other', reversals: [] };
  }

  private timeOf(view: TransferView): number {
    return this.account.calendar.localTime(sourceTimeOf(view) || view.timestamp);
  }

  private effectOf(amount: Decimal, time: number): Effect {
    const [effect, leg] = [{ ...NO_EFFECT }, amount.isNegative() ? 'debitAccount' : 'creditAccount'];
    this.fingerprints.add(effect, { [leg]: this.name }, amount.abs().toFixed(), time);
    return effect;
  }

  /** Returns the stop for an account that would end at another balance than its statement. */
  get wrongBalance(): string | undefined {
    const { closing, isClosingGiven } = this.account.figures;
    const { difference, history, account } = this;
    // Without a history, an older statement that is imported again says nothing about the present balance.
    if (
      !closing ||
      difference!.isZero() ||
      this.acceptsDifference ||
      (!history && account.rows.every(({ isPaid }) => isPaid))
    )
      return;
    const advice = isClosingGiven
      ? ". Check the amount and the sign of --closing-balance, and that it is not the previous statement's balance. If the bank may have changed an earlier row, import an export that also has the earlier days. Only if the account never got its opening balance, book that with ledger transfer, at an --effective-time before the first statement"
      : ' (--opening-balance none accepts that)';
    return `${this.name} would hold ${formatDecimal(closing.minus(difference!))}, but the statement closes at ${formatDecimal(closing)}; a row is wrong, or an earlier statement or the opening balance is missing${advice}`;
  }
}

/** Returns a row that reverses a reversal on its own date, so that every past balance is right again. */
function restoringRow(reversal: TransferView, line: number): ImportRow {
  const { id: reverses, debitAccount, creditAccount, amountMoved: amount, effectiveTime, timestamp } = reversal;
  const transfer = {
    id: hashedId(JSON.stringify(['restored', reverses])),
    reverses,
    debitAccount,
    creditAccount,
    amount,
  };
  return addedRow(line, swapped({ ...transfer, effectiveTime: effectiveTime || timestamp }));
}

/** Whether the finding is about a row that seems paid, but may be a further payment. */
function isRepeat({ finding }: Difference): boolean {
  return finding === 'identical' || finding === 'renamed';
}

/** Returns the reading in which a row is new unless it seems paid, or `isSkipped` says that it is the transfer like it. */
function skipping(isSkipped: (difference: Difference) => boolean): Answers['proven'] {
  return (one) => {
    if (one.finding === 'duplicate' || one.finding === 'redated') return isSkipped(one) ? 'skip' : 'send';
    return isRepeat(one) ? 'skip' : undefined;
  };
}

interface Evidence {
  readonly history: readonly TransferView[];
  /** The days on which the account has transfers. */
  readonly knownDays: ReadonlySet<number>;
  /** What the account would lack if only the rows with new ids were paid. Undefined if the file has no balance. */
  readonly lacking: Decimal | undefined;
  readonly hasNewRows: boolean;
}

/**
 * Finds the rows of a statement that seem paid, but may be further payments that look the same.
 * Only the first and the last day of a file can be divided between two exports.
 */
function equalPayments(
  rows: readonly StatementRow[],
  evidence: Evidence,
  { overlap, resume }: ImportOptions,
): Difference[] {
  const { history, knownDays, lacking, hasNewRows } = evidence;
  const indexes = new Map(rows.map((row, index) => [row, index]));
  const as = (finding: Difference['finding'], list: readonly StatementRow[]): Difference[] =>
    list.map((row) => ({ finding, index: indexes.get(row) }));
  const dayOf = ({ time }: StatementRow): number => midnightOf(time);
  const edges = [dayOf(rows[0]!), dayOf(rows.at(-1)!)];
  const paid = rows.filter(({ isPaid }) => isPaid);
  if (lacking) {
    // Some banks change references from one download to the next, so the balance must confirm them.
    const renamed = rowsOfOtherParties(rows, history, REFERENCE_LABEL);
    const continuesDay = paid.every((row) => row.contentKey && dayOf(row) === edges[0]) && lacking.equals(netOf(paid));
    return renamed.length > 0 ? as('renamed', renamed) : as('identical', continuesDay ? paid : []);
  }
  const renamed = rowsOfOtherParties(
    rows.filter((row) => edges.includes(dayOf(row))),
    history,
    PARTY_LABEL,
  );
  const namedKeys = new Set(renamed.map(({ contentKey }) => contentKey));
  const hasPaidInside = paid.some((row) => !edges.includes(dayOf(row)));
  const identical = [...new Set(resume ? [] : edges)].flatMap((day) => {
    const fromEdge = day === edges[0] ? rows : rows.toReversed();
    const nextDay = midnightOf(fromEdge.find((row) => dayOf(row) !== day)?.time ?? NaN);
    const ofDay = paid.filter((row) => dayOf(row) === day);
    const isAmbiguous = ofDay.every(({ contentKey, text }) => contentKey && isAmbiguousKey(contentKey, text));
    // Several different rows in succession, or rows of two days, do not recur by chance.
    const repeatsSequence =
      new Set(ofDay.map(({ contentKey }) => contentKey)).size > 1 &&
      fromEdge.slice(0, ofDay.length).every(({ isPaid }) => isPaid);
    // The bank may have changed the rows of the next day, but further days then show that the exports overlap.
    const repeatsDays = paid.some((row) => dayOf(row) === nextDay) || (hasPaidInside && knownDays.has(nextDay));
    return !isAmbiguous || repeatsSequence || repeatsDays
      ? []
      : ofDay.filter(({ contentKey }) => !namedKeys.has(contentKey));
  });
  if (hasNewRows) return [...as('renamed', renamed), ...as('identical', identical)];
  // A file that is repeated finds its own rows, and must not pay them again.
  const skipsRows = rows.some(({ isPaid, line }) => !isPaid && answerAt(overlap, line) === 'skip');
  const retaken = identical.filter(({ line }) => skipsRows && answerAt(overlap, line) === 'take');
  return [...as('renamed', renamed), ...as('retaken', retaken)];
}

/** Returns the rows that seem paid only because an equal payment has another party or reference in `label`. */
export function rowsOfOtherParties(
  rows: readonly StatementRow[],
  history: readonly TransferView[],
  label: string,
): StatementRow[] {
  const parties = new Map(history.map(({ id, labels }) => [id, labels?.[label]]));
  const groups = new Map<string, StatementRow[]>();
  for (const row of rows) if (row.contentKey && row.labels?.[label]) groups.getOrInsert(row.contentKey, []).push(row);
  return [...groups].flatMap(([key, group]) => {
    const counts = new Map<string, number>();
    const add = (party: string, change: number): number => {
      const count = (counts.get(comparableText(party)) ?? 0) + change;
      counts.set(comparableText(party), count);
      return count;
    };
    for (let occurrence = 1; parties.has(contentId(key, occurrence)); occurrence++) {
      const party = parties.get(contentId(key, occurrence));
      if (party === undefined) return [];
      add(party, 1);
    }
    const unknown = counts.size === 0 ? [] : group.filter(({ labels }) => add(labels?.[label] ?? '', -1) < 0);
    const missing = unknown.length - group.filter(({ isPaid }) => !isPaid).length;
    return unknown.filter(({ isPaid }) => isPaid).slice(0, Math.max(0, missing));
  });
}
