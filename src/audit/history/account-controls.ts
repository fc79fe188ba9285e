/** Compares the freezes and spending limits that the view `account_balances` shows with those of the ledger. */
import { isDeepStrictEqual } from 'node:util';
import { formatMinor } from '../../ledger/commands/amounts';
import { type AccountView } from '../../ledger/reader';
import { READ_TIMEOUT_MS } from '../audit-context';
import { type PartitionRows, type Row, type Slice } from './partition-rows';

/** Copies the accounts from the ledger, and reads the rows as of that position. */
export async function findWrongControls(rows: PartitionRows, { first, last }: Slice): Promise<string | undefined> {
  const { ledger } = rows.context;
  const { views, offset } = await ledger.lookUp(READ_TIMEOUT_MS, () => {
    const reader = ledger.readerOf(rows.partition);
    return { views: reader.accountsFrom(first, last - first + 1), offset: reader.nextOffset - 1 };
  });
  const stored = new Map<number, Row>();
  // A response has a size limit, so the slice can take several reads.
  for (let next = first; next <= last;) {
    const page = await rows.read(controlsSql({ first: next, last }, offset), [], true);
    for (const [handle, ...values] of page) stored.set(Number(handle), values);
    next = Number(page.at(-1)?.[0] ?? last) + 1;
  }
  const wrong = views.find(
    (view) => view.handle <= last && !view.isProvisional && !hasControls(view, stored.get(view.handle) ?? []),
  );
  return wrong && `account_controls differs from the freeze or the spending limits of the account ${wrong.name}`;
}

/** A null column leaves its setting unchanged. */
function controlsSql({ first, last }: Slice, offset: number): string {
  const latest = (column: string): string =>
    `(SELECT s.${column} FROM ledger.account_controls s
       WHERE s.account = a.account AND s.log_offset <= ${offset} AND s.${column} IS NOT NULL
       ORDER BY s.log_offset DESC LIMIT 1)`;
  return `SELECT a.account, ${latest('frozen')}, ${latest('spending_limits')}
            FROM (SELECT DISTINCT account FROM ledger.account_controls WHERE account BETWEEN ${first} AND ${last}) a
           ORDER BY a.account`;
}

function hasControls(account: AccountView, [frozen, limits]: Row): boolean {
  return (
    (frozen ?? 'none') === (account.frozen ?? 'none') &&
    isDeepStrictEqual(JSON.parse(limits ?? 'null'), ownLimitsOf(account))
  );
}

/** Returns what the column `spending_limits` holds, which is null if the chart decides. */
function ownLimitsOf({ spending, ledger }: AccountView): object[] | null {
  if (!spending || spending.isFromChart) return null;
  return spending.limits.map(({ count, per, zone }, i) => {
    const amount = spending.states[i]?.amount;
    return {
      ...(amount !== undefined && { amount: formatMinor(amount, ledger.scale) }),
      ...(count !== undefined && { count }),
      per,
      time_zone: zone.name,
    };
  });
}
