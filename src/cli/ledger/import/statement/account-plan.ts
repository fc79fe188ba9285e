/** Computes the outcome of importing a statement into an account that already has transfers. It only reads. */
import { type Decimal } from 'decimal.js';
import { type BalanceView, type LedgerClient, type TransferView } from '../../../../client';
import { type ImportRow } from '../../../../books/import-files/import-row';
import { ExactDecimal, formatDecimal, ZERO } from '../../../../books/import-files/statement/exact';
import { PARTY_LABEL, REFERENCE_LABEL } from '../../../../books/import-files/statement/party';
import { type AccountFigures } from '../../../../books/import-files/statement/statement-audit';
import { contentId } from '../../../../books/import-files/statement/statement-ids';
import { dateText } from '../../../../text/time-text';
import { type ImportOptions } from '../import-options';
import { lateTransfers, sourceTimeOf } from '../journal/late-entries';
import { inGroups, lookUp } from '../known-ids';
import { answerAt } from '../overlap-answers';
import { UndoCommands } from '../undo-command';
import { listHistory, otherAccount, provenSideOf } from './account-history';
import { cancellationId, leadsTo, readOpenings, replacementId } from './earlier-opening';
import { type AccountRows, MAX_COMPARED } from './file-rows';
import { identicalRows } from './identical-rows';
import { openingRow } from './opening-balance';
import { rowsOfOtherParties } from './other-parties';
import { type Calendar, DAY_MICROS, midnightOf } from '../../../../text/calendar';
import {
  describePayment,
  type FileRow,
  findOverlap,
  MARGIN,
  movedRows,
  netOf,
  type OtherTransfer,
  type Period,
  type Problem,
  type Twin,
} from './overlap';
import { RowChanges } from './planned-rows';
import { restoringRow, reversalsInForce } from './undone-rows';

const MAX_NAMED_LINES = 10;

export interface PlannedAccount extends AccountRows {
  readonly figures: AccountFigures;
  /** The current balance, with the sign of the statement. */
  readonly balance: BalanceView;
  readonly sign: 1 | -1;
  readonly calendar: Calendar;
}

export class AccountPlan {
  readonly changes = new RowChanges();
  readonly openings: ImportRow[] = [];
  readonly notes: string[] = [];
  problems: Problem[] = [];
  isCompared = false;
  /** The timestamp of the latest transfer that the rows were compared with. */
  comparedUpTo = 0;
  /** What the account will lack at the end of the statement, if that is known. */
  difference: Decimal | undefined;
  private readonly name: string;
  private readonly rows: readonly FileRow[];
  private readonly period: Period;
  /** Whether the account may end at another balance than the statement. */
  private readonly acceptsDifference: boolean;
  /** The changes of the balance that restored rows and a replaced opening balance will cause. */
  private readonly adjustments: { readonly time: number; readonly amount: Decimal }[] = [];

  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly account: PlannedAccount,
    private readonly options: ImportOptions,
    private readonly takenUpTo = Infinity,
  ) {
    for (const [id, newId] of account.newIds) this.changes.newIds.set(id, newId);
    this.name = account.balance.account;
    this.acceptsDifference = options.openingBalance === 'none' && !account.figures.isClosingGiven;
    this.rows = [...account.rows.values()].sort((a, b) => a.time - b.time);
    this.period = { start: midnightOf(this.rows[0]!.time), end: midnightOf(this.rows.at(-1)!.time) + DAY_MICROS };
  }

  async compute(): Promise<void> {
    const { client, name, rows, period, options } = this;
    const { figures, balance, paidIds, sign, calendar } = this.account;
    const openings = await readOpenings(client, name);
    if (openings.current) await this.replaceOpening(openings.current);
    const filter = {
      account: name,
      fromTime: Math.max(1, calendar.timeAt(period.start - MARGIN)),
      toTime: calendar.timeAt(period.end + MARGIN),
    };
    const onTime = await listHistory(client, filter, MAX_COMPARED);
    const late = onTime ? await this.bookedAfterPeriod() : [];
    const further = late.filter(
      (view) =>
        view.effectiveTime >= filter.toTime &&
        sourceTimeOf(view) < filter.toTime &&
        sourceTimeOf(view) >= filter.fromTime,
    );
    const history = onTime?.concat(further).sort((a, b) => this.timeOf(a) - this.timeOf(b));
    await this.checkUndoneRows(history, openings.ids);
    if (!history) return this.computeWithoutHistory();
    this.isCompared = true;
    this.comparedUpTo = history.reduce((latest, { timestamp }) => Math.max(latest, timestamp), 0);
    const atEnd = await client.balance(name, { at: { time: calendar.timeAt(period.end) - 1, by: 'effective' } });
    const adjusted = (value: Decimal, end: number): Decimal =>
      this.adjustments.reduce((sum, { time, amount }) => (time < end ? sum.plus(amount) : sum), value);
    const comparison = {
      ...period,
      rows,
      others: await this.describe(history.filter(({ id }) => !paidIds.has(id) && !openings.ids.has(id))),
      underOtherReferences: figures.closing ? rowsOfOtherParties(rows, history, REFERENCE_LABEL) : [],
      closing: figures.closing,
      isClosingGiven: figures.isClosingGiven,
      acceptsDifference: this.acceptsDifference && options.overlap !== undefined,
      isResumed: options.resume,
      balanceAtEnd: adjusted(
        late.reduce((sum, view) => sum.plus(this.amountOf(view)), new ExactDecimal(atEnd.posted).times(sign)),
        period.end,
      ),
      balanceNow: adjusted(new ExactDecimal(balance.posted), Infinity),
    };
    const { skipped = [], repeated = [], problems = [], difference } = findOverlap(comparison, options.overlap);
    this.difference = difference;
    this.problems = [...this.problems, ...problems];
    this.skip(skipped.map(({ row }) => row));
    const matched = [...openings.ids, ...skipped.map(({ transfer }) => transfer.id)];
    if (!this.difference?.isZero()) await this.checkMovedRows(new Set(matched));
    const hasNewRows = rows.some(({ id, isPaid }) => !isPaid && !this.changes.skipped.has(id));
    if (figures.isClosingGiven) this.checkTypedClosing(skipped);
    await this.renumber(figures.closing ? repeated : this.checkIdenticalRows(history, hasNewRows));
    this.noteLines(repeated, 'the balance shows that these rows are new, although identical rows were imported before');
    if (this.problems.length > 0) return;
    const isFirst = hasNewRows && !/[1-9]/.test(atEnd.debitsPosted + atEnd.creditsPosted) && !openings.current;
    if (isFirst && options.overlap?.rest !== 'take') await this.checkManualOpening();
    if (this.problems.length === 0) this.checkClosingBalance();
  }

  /** Returns the rows and corrections that the bank has within the period or before it, but a close has moved past it. */
  private async bookedAfterPeriod(): Promise<TransferView[]> {
    const { balance, calendar, paidIds } = this.account;
    const end = calendar.timeAt(this.period.end);
    const late = await lateTransfers(this.client, balance.ledger, end, { account: this.name });
    // If the statement still has a row, its reversal is no correction.
    return late.filter(({ view, time }) => time < end && !paidIds.has(view.reverses)).map(({ view }) => view);
  }

  /**
   * Unless the balance proves them new, rows may be earlier ones to which the bank has given another day.
   * @param matched the ids of further transfers that the file accounts for
   */
  private async checkMovedRows(matched: ReadonlySet<string>): Promise<void> {
    const { paidIds } = this.account;
    const doubted = new Set(this.problems.map(({ line }) => line));
    const rows = this.rows.filter(
      ({ id, line, isPaid, isEvent }) => !isPaid && !isEvent && !this.changes.skipped.has(id) && !doubted.has(line),
    );
    if (rows.length === 0) return;
    const amounts = new Set(rows.map(({ amount }) => amount.toFixed()));
    const history = await listHistory(this.client, { account: this.name }, MAX_COMPARED);
    const others = history?.filter(
      (view) => amounts.has(this.amountOf(view).toFixed()) && !paidIds.has(view.id) && !matched.has(view.id),
    );
    const isImported = (view: TransferView): boolean =>
      !paidIds.has(view.id) && !matched.has(view.id) && this.isLikeRow(view);
    const twins = others
      ? movedRows(rows, await this.describe(others), this.period)
      : rows.map((row) => ({ row, transfer: undefined }));
    const answerFor = ({ line }: FileRow): string | undefined => this.options.overlap?.lines?.get(line);
    const skipped = twins.map(({ row }) => row).filter((row) => answerFor(row) === 'skip');
    this.skip(skipped);
    this.difference = this.difference?.plus(netOf(skipped));
    if (this.difference?.isZero()) return;
    if (history?.some(isImported) ?? true) this.requireClosing(rows.filter(({ id }) => !this.changes.skipped.has(id)));
    const open = twins.filter(({ row }) => !answerFor(row));
    if (open.length > 0) this.checkClosingBalance();
    for (const { row, transfer } of open) {
      const earlier = transfer ? describePayment(transfer) : 'a transfer of a history that is too long to compare';
      const message = `the bank may have moved this from another day, as ${earlier}`;
      this.problems.push({ line: row.line, message, needsClosing: !this.difference });
    }
  }

  /** Without a balance, nothing shows that a new row does not replace one of another amount on a day that the file lacks. */
  private requireClosing(newRows: readonly FileRow[]): void {
    const { closing, isAppendOnly } = this.account.figures;
    const row = newRows.find(({ isEvent }) => !isEvent);
    if (!row || closing || isAppendOnly || this.acceptsDifference) return;
    const message = `the file has no balance, so it cannot show whether the bank has changed rows of ${this.name} on other days, as it does with reserved card payments; if it never does, add --closing-balance none`;
    this.problems.push({ line: row.line, message, hasOwnAdvice: true, needsClosing: true });
  }

  /** A closing balance that is mistyped, or left from the previous statement, makes recurring payments look moved. */
  private checkTypedClosing(skipped: readonly Twin[]): void {
    for (const { row, transfer } of skipped) {
      const isMoved = !transfer.isMove && midnightOf(row.time) !== midnightOf(transfer.time);
      if (!isMoved || this.options.overlap?.lines?.get(row.line) === 'skip') continue;
      const message = `--closing-balance is right only if this is ${describePayment(transfer)}; check that it is neither mistyped nor the previous statement's balance, and then add --overlap skip=${row.line}`;
      this.problems.push({ line: row.line, message, hasOwnAdvice: true });
    }
  }

  /** Only the account's present balance and turnover can show that a row without a known id is new. */
  private async computeWithoutHistory(): Promise<void> {
    const { rows, options } = this;
    const { figures, balance } = this.account;
    const { closing } = figures;
    const newRows = rows.filter(({ isPaid }) => !isPaid);
    const held = this.adjustments.reduce((sum, { amount }) => sum.plus(amount), new ExactDecimal(balance.posted));
    // An older statement that is imported again says nothing about the present balance.
    if (newRows.length === 0) return;
    if (!closing) await this.renumber(this.checkIdenticalRows([], true));
    else {
      this.difference = closing.minus(held).minus(netOf(newRows));
      if (this.difference.isZero()) return;
      const overlapping = rowsThatAddUpTo(newRows, this.difference.negated());
      if (overlapping.length > 0) return this.checkOverlappingRows(overlapping);
      if (!this.acceptsDifference) return this.checkClosingBalance();
    }
    // A fee is a transfer of its own.
    const paid = rows.flatMap(({ isPaid, amount, net }) => (isPaid ? [amount, net.minus(amount)] : []));
    const unexplained = (turnover: string, sign: number): Decimal =>
      paid
        .filter((amount) => amount.times(sign).gt(0))
        .reduce((rest, amount) => rest.minus(amount.abs()), new ExactDecimal(turnover));
    const [moneyIn, moneyOut] = [unexplained(balance.creditsPosted, 1), unexplained(balance.debitsPosted, -1)];
    if (!moneyIn.isZero() || !moneyOut.isZero()) this.requireClosing(newRows);
    const message = 'the account has other transfers, and no history shows whether this is one of them';
    for (const row of newRows.filter(({ amount }) => amount.abs().lte(amount.isNegative() ? moneyOut : moneyIn))) {
      const answer = options.overlap?.lines?.get(row.line) ?? (options.overlap?.rest === 'take' ? 'take' : undefined);
      if (answer === undefined) this.problems.push({ line: row.line, message });
      if (answer === 'skip') this.changes.skipped.add(row.id);
    }
  }

  private checkOverlappingRows(rows: readonly FileRow[]): void {
    const { overlap } = this.options;
    const message = `the closing balance is right only if ${this.name} already has this payment`;
    const skipped = rows.filter(({ line }) => answerAt(overlap, line) === 'skip');
    for (const { line } of rows) if (!answerAt(overlap, line)) this.problems.push({ line, message });
    this.skip(skipped);
    this.difference = this.difference?.plus(netOf(skipped));
    if (this.problems.length === 0) this.checkClosingBalance();
  }

  private skip(rows: readonly FileRow[]): void {
    for (const { id } of rows) this.changes.skipped.add(id);
    this.noteLines(rows, `${this.name} has these payments under other ids, so they are not paid again`);
  }

  private async checkUndoneRows(
    history: readonly TransferView[] | undefined,
    openingIds: ReadonlySet<string>,
  ): Promise<void> {
    const { client, rows, options } = this;
    const { figures, balance, paidIds } = this.account;
    // If the balance is right, the reversed rows were booked again by hand, for example against another account.
    const isBalanceRight = figures.closing?.minus(netOf(rows.filter(({ isPaid }) => !isPaid))).equals(balance.posted);
    if (isBalanceRight || paidIds.size === 0) return;
    const ids = new Set([...((options.openingBalance ?? 'none') === 'none' ? [] : openingIds), ...paidIds.keys()]);
    const problems = [...this.problems];
    for (const view of history ?? (await lookUp(client, [...ids]))) {
      if (!view || view.reversedBy.length === 0 || !ids.has(view.id)) continue;
      const line = paidIds.get(view.id) ?? rows[0]!.line;
      const answer = answerAt(options.overlap, line);
      for (const reversal of answer === 'skip' ? [] : await reversalsInForce(client, view)) {
        if (!answer)
          problems.push({ line, message: `this was imported as ${view.id}, but reversed by ${reversal.id}` });
        this.openings.push(restoringRow(reversal, line));
        this.adjustments.push({ time: this.timeOf(reversal), amount: this.amountOf(reversal).negated() });
      }
    }
    this.problems = problems;
  }

  private timeOf(view: TransferView): number {
    return this.account.calendar.localTime(sourceTimeOf(view) || view.timestamp);
  }

  private amountOf({ creditAccount, amountMoved }: TransferView): Decimal {
    return new ExactDecimal(amountMoved || 0).times(this.account.sign * (creditAccount === this.name ? 1 : -1));
  }

  /** Whether the import of a statement of `owner` has made the transfer. */
  private isFrom(owner: string, view: TransferView): boolean {
    return [view, { ...view, effectiveTime: this.timeOf(view) }].some((one) => provenSideOf(owner, one));
  }

  private isLikeRow(view: TransferView): boolean {
    return this.account.counterAccounts.has(otherAccount(this.name, view)) || this.isFrom(this.name, view);
  }

  private async describe(views: readonly TransferView[]): Promise<OtherTransfer[]> {
    const { client, name } = this;
    const commands = await UndoCommands.read(client);
    const undone = new Set<TransferView>();
    await inGroups(views, async (view) => {
      if (view.reverses !== '' || (await reversalsInForce(client, view)).length > 0) undone.add(view);
    });
    return views
      .map((view) => ({
        id: view.id,
        transaction: view.transaction,
        time: this.timeOf(view),
        amount: this.amountOf(view),
        text: view.metadata.toString('utf8'),
        isMove: this.isFrom(otherAccount(name, view), view),
        isUndone: undone.has(view),
        isAfterAnswer: view.timestamp > this.takenUpTo,
        isLikeRow: () => this.isLikeRow(view),
        undoCommand: () => commands.ofTransfer(view),
      }))
      .filter(({ amount }) => !amount.isZero());
  }

  private async replaceOpening(current: TransferView): Promise<void> {
    const { rows, options } = this;
    const { account, opening } = this.account.figures;
    const { effectiveTime, ledger } = current;
    const time = effectiveTime && this.timeOf(current);
    const [first, amount] = [rows[0]!, this.amountOf(current)];
    if (first.time > time || (first.time === time && opening?.equals(amount) !== false)) return;
    const [replacement] = await lookUp(this.client, [replacementId(current.id)]);
    if (!replacement && !options.resume && rows.every((row) => row.isPaid || row.time > time)) return;
    if (!opening || options.openingBalance === 'none' || !leadsTo(rows, opening, amount, time)) {
      const message = `the opening balance of ${account} (${formatDecimal(amount)} on ${dateText(time)}) already contains this payment; first import the statement whose balances lead up to it`;
      this.problems = rows
        .filter((row) => !row.isPaid && row.time < time && answerAt(options.overlap, row.line) !== 'take')
        .map(({ line }) => ({ line, message }));
      return;
    }
    const common = { account, counterAccount: otherAccount(this.name, current), ledger, line: first.line };
    if (!opening.isZero() && replacement?.result !== 'ok') {
      this.openings.push(
        openingRow({
          ...common,
          id: replacementId(current.id),
          amount: opening,
          time: this.account.calendar.timeAt(first.time),
        }),
      );
      this.adjustments.push({ time: first.time, amount: opening });
    }
    // The cancellation follows the rows, because the balance could otherwise fall below its minimum.
    const cancellation = { ...common, id: cancellationId(current.id), amount: amount.negated(), time };
    this.changes.followedBy.set(
      rows.at(-1)!.id,
      openingRow({ ...cancellation, time: effectiveTime }, 'Opening balance, replaced by an earlier statement'),
    );
    this.adjustments.push(cancellation);
    this.notes.push(`this statement replaces the opening balance of ${account} of ${dateText(time)}`);
  }

  /** Gives each row the id that it would have in an export of the whole day, so that such an export pays nothing. */
  private async renumber(rows: readonly FileRow[]): Promise<void> {
    const occurrences = new Map<string, number>();
    const reserved = new Set(this.account.newIds.values());
    for (const { id, contentKey = '' } of rows) {
      let occurrence = occurrences.get(contentKey) ?? 1;
      let newId: string;
      do newId = contentId(contentKey, ++occurrence);
      while (this.account.rows.has(newId) || reserved.has(newId) || (await lookUp(this.client, [newId]))[0]);
      occurrences.set(contentKey, occurrence);
      this.changes.newIds.set(id, newId);
    }
  }

  /** Returns the rows to pay although they seem paid. The file has no balance that could decide this. */
  private checkIdenticalRows(history: readonly TransferView[], hasNewRows: boolean): readonly FileRow[] {
    const { rows, period, options } = this;
    // Only the first and the last day can be divided between two exports.
    const onEdges = rows.filter(({ time }) => time < period.start + DAY_MICROS || time >= period.end - DAY_MICROS);
    const others = new Set(rowsOfOtherParties(onEdges, history, PARTY_LABEL));
    const namedKeys = new Set([...others].map(({ contentKey }) => contentKey));
    const knownDays = new Set(history.map((view) => midnightOf(this.timeOf(view))));
    const identical = (options.resume ? [] : identicalRows(rows, period, knownDays)).filter(
      ({ contentKey }) => !namedKeys.has(contentKey),
    );
    const answerFor = ({ line }: FileRow): string | undefined =>
      // Beside `--opening-balance none`, `take` is there to keep the transfers that the file lacks.
      this.acceptsDifference && options.overlap?.rest === 'take'
        ? options.overlap.lines?.get(line)
        : answerAt(options.overlap, line);
    if (!hasNewRows && rows.some((row) => !row.isPaid && answerFor(row) === 'skip'))
      for (const { line } of identical.filter((row) => answerFor(row) === 'take')) {
        const message = `an earlier run of this command may have paid this row; answer with --overlap skip=${line} instead, and book it with ledger transfer if it is a further payment`;
        this.problems.push({ line, message, hasOwnAdvice: true });
      }
    // A file that is repeated or resumed finds its own rows, and must not pay them again.
    const doubtful = [...others, ...(hasNewRows ? identical : [])];
    for (const row of doubtful.filter((one) => !answerFor(one))) {
      const doubt = others.has(row) ? 'but under another name' : 'and no balance shows whether this is another payment';
      const message = `a row with the same date, amount and text was imported before, ${doubt}`;
      this.problems.push({ line: row.line, message });
    }
    return doubtful.filter((row) => answerFor(row) === 'take');
  }

  private checkClosingBalance(): void {
    const { closing, isClosingGiven } = this.account.figures;
    const { difference = ZERO } = this;
    if (!closing || difference.isZero() || this.acceptsDifference) return;
    const advice = isClosingGiven
      ? '. Check the amount and the sign of --closing-balance. If the bank may have changed an earlier row, import an export that also has the earlier days. Only if the account never got its opening balance, book that with ledger transfer, at an --effective-time before the first statement'
      : ' (--opening-balance none accepts that)';
    const message = `${this.name} would hold ${formatDecimal(closing.minus(difference))}, but the statement closes at ${formatDecimal(closing)}; a row is wrong, or an earlier statement or the opening balance is missing${advice}`;
    this.problems.push({ line: this.rows.at(-1)!.line, message, hasOwnAdvice: true });
  }

  /** Detects an opening balance that was booked by hand, and that already contains the rows. */
  private async checkManualOpening(): Promise<void> {
    const { closing } = this.account.figures;
    if (!closing || netOf(this.rows).isZero()) return;
    // The account has no turnover until then, and its earlier history may have been retired.
    const fromTime = Math.max(1, this.account.calendar.timeAt(this.period.end));
    const filter = { account: this.name, by: 'effective', fromTime, pageSize: 1 } as const;
    const [first] = (await this.client.listTransfers(filter)).transfers;
    if (!first || provenSideOf(this.name, first) || !this.amountOf(first).equals(closing)) return;
    const message = `${this.name} starts with transfer ${first.id} of ${formatDecimal(closing)}, the closing balance of this statement, so the rows would count twice`;
    this.problems = [{ line: this.rows.at(-1)!.line, message }];
  }

  private noteLines(rows: readonly FileRow[], text: string): void {
    if (rows.length === 0) return;
    const lines = rows.map(({ line }) => line).sort((a, b) => a - b);
    const rest = lines.length > MAX_NAMED_LINES ? ` and ${lines.length - MAX_NAMED_LINES} more` : '';
    this.notes.push(`${text}: line${lines.length > 1 ? 's' : ''} ${lines.slice(0, MAX_NAMED_LINES).join(', ')}${rest}`);
  }
}

/** Returns the first rows, if they add up to the amount. Those are the ones that an earlier statement would have had. */
function rowsThatAddUpTo(rows: readonly FileRow[], amount: Decimal): readonly FileRow[] {
  let sum = ZERO;
  const sums = rows.map(({ net }) => (sum = sum.plus(net)));
  return rows.slice(0, sums.findLastIndex((each) => each.equals(amount)) + 1);
}
