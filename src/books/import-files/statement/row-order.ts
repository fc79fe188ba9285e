/** Detects whether a statement lists its newest row first. */
import { type Decimal } from 'decimal.js';
import { type DateFormat } from '../formats/date-format';
import { ZERO } from './exact';
import { isBooked } from './statement-fields';
import { type StatementEntry, type StatementObserver, type SummaryRow } from './statement-reader';
import { type Status, type Vocabulary } from './words';

/** An account's last row that had a running balance, and the sum of the account's later rows. */
interface BalanceAnchor {
  readonly balance: Decimal;
  /** The amounts by which the row may have changed the balance. */
  readonly effects: readonly Decimal[];
  readonly time: number | undefined;
  sumSinceAnchor: Decimal;
}

/** How many pairs of consecutive running balances fit each order of the rows. */
interface Fits {
  oldestFirst: number;
  newestFirst: number;
}

/** Infers the row order from the running balances. If there are no running balances, uses the dates. */
export class RowOrder implements StatementObserver {
  readonly isObserveOnly = true;
  private readonly anchors = new Map<string, BalanceAnchor>();
  private readonly fits: Fits = { oldestFirst: 0, newestFirst: 0 };
  /** The same counts if the balances had the opposite sign, as those of a debt do. */
  private readonly invertedFits: Fits = { oldestFirst: 0, newestFirst: 0 };
  /** Number of consecutive row pairs whose dates suggest oldest-first order, minus those that suggest newest-first. */
  private dateVotes = 0;
  /** The same for the pairs of an account's running balances. */
  private balanceDateVotes = 0;
  /** Number of consecutive row pairs whose dates differ. */
  private dateSteps = 0;
  private rows = 0;
  /**
   * Number of opening balances. If the file has several statements, dates are not used to infer the row order, because
   * the statements are in date order whatever the order of the rows within each statement.
   */
  private openingCount = 0;
  private lastDate: { readonly text: string; readonly time: number } | undefined;

  constructor(
    private readonly dates: DateFormat,
    private readonly statuses: Vocabulary<Status>,
  ) {}

  get isNewestFirst(): boolean {
    return (this.balanceVotes || (this.openingCount > 1 ? 0 : this.dateVotes)) < 0;
  }

  /** Whether the file has running balances, but neither they nor the dates show the order. */
  get isTied(): boolean {
    const areDatesSorted = this.openingCount <= 1 && this.dateSteps > 0 && Math.abs(this.dateVotes) === this.dateSteps;
    return this.anchors.size > 0 && this.rows > 1 && this.balanceVotes === 0 && !areDatesSorted;
  }

  /**
   * Whether the dates contradict the order that the balances suggest, and the balances fit the dates at least as well with
   * the opposite sign. Equal repayments of a loan look like deposits that are listed backwards.
   */
  get isContradicted(): boolean {
    const { fits, invertedFits, balanceVotes, balanceDateVotes } = this;
    if (balanceVotes * balanceDateVotes >= 0) return false;
    return balanceVotes < 0
      ? invertedFits.oldestFirst >= fits.newestFirst
      : invertedFits.newestFirst >= fits.oldestFirst;
  }

  private get balanceVotes(): number {
    return this.fits.oldestFirst - this.fits.newestFirst;
  }

  entry({ account, net, balance, isCounted, texts }: StatementEntry): void {
    this.rows++;
    this.voteByDate(texts.get('effective_time'));
    const time = this.lastDate?.time;
    const anchor = this.anchors.get(account);
    if (balance === undefined) {
      if (anchor && isCounted) anchor.sumSinceAnchor = anchor.sumSinceAnchor.plus(net);
      return;
    }
    // Only the balances show whether a row such as a pending one counts, and they show it only once the order is known.
    const statusAlone = { texts, net, balance: undefined, before: undefined, hasBalances: false };
    const effects = isBooked(statusAlone, this.statuses) === true ? [net] : [net, ZERO];
    if (anchor) {
      const change = balance.minus(anchor.balance);
      const explains = (difference: Decimal) => (effect: Decimal) =>
        difference.equals(anchor.sumSinceAnchor.plus(effect));
      const count = (fits: Fits, difference: Decimal): void => {
        if (effects.some(explains(difference))) fits.oldestFirst++;
        if (anchor.effects.some(explains(difference.negated()))) fits.newestFirst++;
      };
      count(this.fits, change);
      count(this.invertedFits, change.negated());
      if (time !== undefined && anchor.time !== undefined) this.balanceDateVotes += Math.sign(time - anchor.time);
    }
    this.anchors.set(account, { balance, effects, time, sumSinceAnchor: ZERO });
  }

  summary({ kind }: SummaryRow): void {
    if (kind === 'opening') this.openingCount++;
  }

  private voteByDate(text: string | undefined): void {
    if (text === undefined || text === this.lastDate?.text) return;
    const time = this.dates.read(text);
    if (typeof time === 'string') return;
    const vote = Math.sign(time - (this.lastDate?.time ?? time));
    this.dateVotes += vote;
    this.dateSteps += Math.abs(vote);
    this.lastDate = { text, time };
  }
}
