/**
 * Reads an account's rows through its own index, whatever the statistics say. If Postgres has analyzed the table while few
 * accounts had transfers, it expects every row to match, and would as soon scan all rows in the order of the list. After a
 * burst of writes, such a plan is hundreds of times slower until the table is analyzed again. So the statement names no
 * partition, which rules out the primary key, and it sorts dated rows by the account first, which rules out the index
 * of effective times. Postgres would drop the account from that order if the condition were an equality.
 */

export interface AccountScan {
  readonly columns: string;
  readonly account: string;
  readonly side: 'debit' | 'credit';
  /** The condition for the rows `t` that the scan has yet to read. */
  readonly range: string;
  readonly hasEffectiveTime: boolean;
  readonly newestFirst: boolean;
  readonly limit: string;
}

export function accountScanSql(scan: AccountScan): string {
  const { columns, account, side, range, hasEffectiveTime, newestFirst, limit } = scan;
  const order = hasEffectiveTime ? [`${side}_account`, 'effective_time', 'log_offset'] : ['log_offset'];
  return `(SELECT ${columns} FROM ledger.transfers t
    WHERE t.${side}_account = ${hasEffectiveTime ? `ANY (ARRAY[${account}])` : account} AND ${range}
    ORDER BY ${order.map((column) => `t.${column}${newestFirst ? ' DESC' : ''}`).join(', ')} LIMIT ${limit})`;
}
