import { formatMinor } from '../../ledger/commands/amounts';
import { type Write } from '../database';
import { INFINITE_TIME, timestampSql } from '../history/sql-fragments';
import { OFFSETS_PER_SPAN } from '../schema/migrations/name-groups';
import { type CachedAccount } from './cached-account';
import { plus, type Quantity } from './exact-sum';
import { NO_GROUP } from './name-groups';
import { type RecordContext } from './record-context';

const MICROS_PER_HOUR = 3_600_000_000;

interface Total {
  readonly span: number;
  readonly hour: number;
  readonly group: number;
  readonly isDated: boolean;
  readonly scale: number;
  opened: number;
  firstPostings: number;
  debits: Quantity;
  credits: Quantity;
}

/** Returns SQL that adds the rows of a query to `ledger.group_totals`. */
export function addGroupTotalsSql(rows: string): string {
  return `INSERT INTO ledger.group_totals AS g (span, hour, name_group, is_dated, opened, first_postings, debits, credits)
    SELECT * FROM (${rows}) added (span, hour, name_group) WHERE name_group <> ${NO_GROUP}
        ON CONFLICT (span, hour, name_group, is_dated) DO UPDATE
       SET opened = g.opened + excluded.opened, first_postings = g.first_postings + excluded.first_postings,
           debits = g.debits + excluded.debits, credits = g.credits + excluded.credits`;
}

const ADD_SQL = addGroupTotalsSql(
  `SELECT span, ${timestampSql('micros')}, name_group, is_dated, opened, first_postings, debits, credits
     FROM unnest($1::text::bigint[], $2::text::bigint[], $3::text::integer[], $4::text::boolean[], $5::text::integer[],
                 $6::text::integer[], $7::text::numeric[], $8::text::numeric[])
          AS d (span, micros, name_group, is_dated, opened, first_postings, debits, credits)`,
);

/** The amounts that one change set adds to `ledger.group_totals`. */
export class GroupTotals {
  private readonly totals = new Map<string, Total>();
  /** The total that each group updated last. This cache saves building a map key for nearly every transfer. */
  private readonly latest = new Map<number, Total>();

  get size(): number {
    return this.totals.size;
  }

  addOpened(account: CachedAccount, context: RecordContext): void {
    this.totalFor(account, context, undefined).opened++;
  }

  /**
   * Adds a transfer to the totals of its accounts' groups. Call this before adding the amount to the totals of the
   * accounts themselves.
   */
  addTransfer(
    payer: CachedAccount,
    payee: CachedAccount,
    amount: Quantity,
    context: RecordContext,
    effectiveTime?: number,
  ): void {
    if (amount === 0) return;
    const payerTotal = this.addPosting(payer, context, effectiveTime);
    payerTotal.debits = plus(payerTotal.debits, amount);
    const to = this.addPosting(payee, context, effectiveTime);
    to.credits = plus(to.credits, amount);
  }

  writes(): Write[] {
    if (this.size === 0) return [];
    const totals = [...this.totals.values()];
    const arrayLiteral = (valueOf: (total: Total) => string | number | boolean): string =>
      `{${totals.map(valueOf).join()}}`;
    const formatSum = (sum: Quantity, scale: number): string => (sum === 0 ? '0' : formatMinor(BigInt(sum), scale));
    const parameters = [
      arrayLiteral(({ span }) => span),
      arrayLiteral(({ hour }) => hour),
      arrayLiteral(({ group }) => group),
      arrayLiteral(({ isDated }) => isDated),
      arrayLiteral(({ opened }) => opened),
      arrayLiteral(({ firstPostings }) => firstPostings),
      arrayLiteral(({ debits, scale }) => formatSum(debits, scale)),
      arrayLiteral(({ credits, scale }) => formatSum(credits, scale)),
    ];
    return [{ sql: ADD_SQL, parameters, isPrepared: true }];
  }

  private addPosting(account: CachedAccount, context: RecordContext, effectiveTime: number | undefined): Total {
    const total = this.totalFor(account, context, effectiveTime);
    if (account.debits === 0 && account.credits === 0) total.firstPostings++;
    const time = effectiveTime ?? context.time;
    if (time < account.firstEffective) account.firstEffective = time;
    return total;
  }

  private totalFor(account: CachedAccount, { offset, time }: RecordContext, effectiveTime: number | undefined): Total {
    const group = account.nameGroup;
    const span = Math.floor(offset / OFFSETS_PER_SPAN);
    const moment = effectiveTime ?? time;
    const hour = moment < INFINITE_TIME ? Math.floor(moment / MICROS_PER_HOUR) * MICROS_PER_HOUR : INFINITE_TIME;
    const isDated = effectiveTime !== undefined;
    const latest = this.latest.get(group);
    if (latest?.span === span && latest.hour === hour && latest.isDated === isDated) return latest;
    const key = `${span} ${hour} ${group} ${isDated}`;
    const { scale } = account.ledger;
    const emptyTotal = { span, hour, group, isDated, scale, opened: 0, firstPostings: 0, debits: 0, credits: 0 };
    const total = this.totals.get(key) ?? emptyTotal;
    this.totals.set(key, total);
    this.latest.set(group, total);
    return total;
  }
}
