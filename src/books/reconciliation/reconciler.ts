/**
 * The part of a reconciliation that runs in a job's child process. This part holds the statement and the transfers, and
 * matches them.
 */
import { dateText } from '../../text/time-text';
import { NodeError } from '../../errors/node-error';
import { formatMinor } from '../../ledger/commands/amounts';
import { type PastTransfer } from '../../partitions/history';
import { compare, type CompareOptions, type Comparison, explainBalances, reportOf } from './comparison';
import { DecisionPlanner } from './decisions';
import { DAY_MICROS } from '../../text/calendar';
import { NEARBY_DAYS } from './items';
import { LedgerTransfers } from './ledger-transfers';
import { partsOf } from './list-parts';
import { type BankLine, readStatement, type Statement, type Upload } from './read-statement';
import {
  type Decisions,
  type Figures,
  type ListPart,
  type Lists,
  type ReconciledAccount,
  type Write,
} from './reconciliation-types';
import { WritePlan } from './write-plan';

const MAX_TRANSFERS = 500_000;

/** The range of effective times that a statement covers. Each bound is undefined if it does not exist. */
export interface StatementRange {
  /** The start of the range in which all transfers are read. `toTime` is its end. */
  readonly fromTime: number | undefined;
  readonly toTime: number | undefined;
  /** The end of the statement's last day. */
  readonly end: number | undefined;
}

/**
 * Holds the state of one reconciliation. The node first calls `read`. It then calls `addTransfers` and `compare`,
 * possibly twice, and uses the results of the last comparison.
 */
export class Reconciler {
  private account!: ReconciledAccount;
  private statement!: Statement;
  private comparison!: Comparison;
  private transfers!: LedgerTransfers;
  private writes: Write[] = [];
  private parts: Iterator<ListPart, undefined> | undefined;

  constructor(private readonly folder: string) {}

  async read({
    days,
    ...upload
  }: Upload & { readonly days: number }): Promise<StatementRange & { showsDebt: boolean }> {
    this.account = upload.account;
    this.statement = await readStatement(upload, this.folder);
    const { calendar } = this.statement;
    this.transfers = new LedgerTransfers(this.account, calendar);
    const { start, end } = this.statement.period;
    const marginMicros = Math.max(days, NEARBY_DAYS) * DAY_MICROS;
    const toTimeBound = (time: number): number | undefined =>
      time > NEARBY_DAYS * DAY_MICROS && time < Infinity ? calendar.timeAt(time) : undefined;
    const { closing, lines } = this.statement;
    const net = lines.reduce((sum, { amount }) => sum + amount, 0n);
    return {
      // If the statement closes at zero, its opening balance decides.
      showsDebt: (closing === 0n ? -net : (closing ?? net)) <= 0n,
      fromTime: toTimeBound(start - marginMicros),
      toTime: toTimeBound(end + marginMicros),
      end: toTimeBound(end),
    };
  }

  addTransfers(page: readonly PastTransfer[]): void {
    const { name } = this.account;
    for (const transfer of page) this.transfers.add(transfer);
    if (this.transfers.size <= MAX_TRANSFERS) return;
    const message = `${name} has more than ${MAX_TRANSFERS} transfers within ${NEARBY_DAYS} days of the statement. Split the statement.`;
    throw new NodeError('STATEMENT_TOO_LARGE', message, { field: 'file' });
  }

  /** Adds transfers from outside the statement's range. They do not count towards its limit. */
  addDistantTransfers(page: readonly PastTransfer[]): void {
    for (const transfer of page) this.transfers.add(transfer);
  }

  /** Compares the statement with the transfers that were added since the last comparison. */
  compare(options: CompareOptions): Figures {
    const { calendar } = this.statement;
    const firstMatchTime = options.firstMatchTime && calendar.localTime(options.firstMatchTime);
    this.comparison = compare(this.statement, this.transfers.all(), { ...options, firstMatchTime });
    this.transfers = new LedgerTransfers(this.account, calendar);
    return {
      money_in: this.comparison.moneyIn,
      report: reportOf(this.statement, this.comparison, this.account.scale),
      balances: explainBalances(this.statement, this.comparison, this.account.scale),
    };
  }

  /** Plans to store all matches and, optionally, to book the lines that are not in doubt. */
  planWrites(booksLines: boolean): void {
    const { matches, onlyAtBank, doubts, transfers } = this.comparison;
    const plan = new WritePlan(transfers);
    for (const [line, match] of matches) plan.match(line, match.transfers);
    for (const line of onlyAtBank) if (booksLines && !doubts.has(line)) plan.bookings.push(line);
    if (plan.bookings.length > 0) this.requireSide();
    this.writes = plan.writes(this.account.name);
  }

  planDecisions(decisions: Decisions): void {
    if (decisions.match.length + decisions.bookLines.length > 0) this.requireSide();
    const plan = new WritePlan(this.comparison.transfers);
    new DecisionPlanner(plan, this.comparison, this.account).add(decisions);
    this.writes = plan.writes(this.account.name);
  }

  private requireSide(): void {
    if (this.comparison.isSideKnown) return;
    const message = `Nothing shows on which side ${this.account.name} books money that comes in. Give --money-in debit or credit.`;
    throw new NodeError('MONEY_IN_REQUIRED', message, { field: 'money_in' });
  }

  takeWrites(count: number): Write[] {
    return this.writes.splice(0, count);
  }

  /** Returns the next part of the result lists, or undefined after the last part. Each list has at least one part. */
  nextPart(): ListPart | undefined {
    return (this.parts ??= this.allParts()).next().value;
  }

  private *allParts(): Generator<ListPart, undefined> {
    const { matches, onlyAtBank, onlyInLedger, doubts } = this.comparison;
    const amountOf = ({ amount }: { readonly amount: bigint }): string => formatMinor(amount, this.account.scale);
    const rowOf = (line: BankLine): Omit<Lists['only_at_bank'][number], 'doubt' | 'candidates'> => ({
      line: line.line,
      key: line.key,
      date: line.time === undefined ? null : dateText(line.time),
      amount: amountOf(line),
      text: line.text.trim(),
    });
    const pairs = [...matches]
      .sort(([a], [b]) => a.line - b.line)
      .flatMap(([line, { transfers, by }]) => transfers.map((transfer) => ({ line, transfer, by })));
    for (const part of partsOf(pairs)) {
      yield {
        list: 'matched',
        rows: part.map(({ line, transfer, by }) => ({
          ...rowOf(line),
          amount: amountOf(matches.get(line)!.transfers.length > 1 ? transfer : line),
          transfer: transfer.id,
          by,
        })),
      };
    }
    for (const part of partsOf(onlyAtBank)) {
      yield {
        list: 'only_at_bank',
        rows: part.map((line) => ({ ...rowOf(line), ...(doubts.get(line) ?? { doubt: null, candidates: [] }) })),
      };
    }
    for (const part of partsOf(onlyInLedger)) {
      yield {
        list: 'only_in_ledger',
        rows: part.map((transfer) => ({
          transfer: transfer.id,
          date: dateText(transfer.time),
          amount: amountOf(transfer),
        })),
      };
    }
  }
}
