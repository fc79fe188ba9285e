/** `ledger statement --group transaction`. */
import { type LedgerClient, type StatementPage, type StatementRow } from '../../../client';
import { csvBalances, csvEntry, csvHeader } from '../../../service/history/statement-csv';
import { type Calendar } from '../../../text/calendar';
import { rejectTimesParsedAsOffsets } from '../arguments';
import { consistencyOf } from '../consistency';
import { openingTimeOf, rangeOf, type RangeOptions } from '../history-range';
import { type Cell } from '../output';
import { type Session } from '../session';
import { type SubaccountFlags, subaccountsOf } from '../subaccount-options';
import { throwIfInterrupted } from '../terminal';

const PAGE_SIZE = 1_000;

export async function printGroupedStatement(
  session: Session,
  client: LedgerClient<'return'>,
  name: string,
  options: RangeOptions & SubaccountFlags,
  zone: Calendar,
): Promise<void> {
  const { output, terminal } = session;
  const { details, newestFirst, subaccounts } = options;
  const query = {
    ...rangeOf(options),
    ...subaccountsOf(options),
    consistency: consistencyOf(options),
    pageSize: PAGE_SIZE,
  };
  const read = (pageToken: string): Promise<StatementPage> =>
    client.accounting.statement(name, { ...query, group: 'transaction', pageToken });
  const first = await session.waiting('waiting for the first page', () => read(''));
  rejectTimesParsedAsOffsets(options, first.position.offset);
  const isCsv = output.format === 'csv';
  const [top, bottom] = newestFirst ? (['closing', 'opening'] as const) : (['opening', 'closing'] as const);
  const times = { opening: openingTimeOf(options, zone), closing: undefined };
  const balanceLines = csvBalances(first, options, times.opening);
  if (isCsv) terminal.stdout.write(csvHeader(options) + balanceLines[top]);
  const rows: StatementRow[] = [];
  for (let page = first; ; page = await read(page.nextPageToken)) {
    if (isCsv) terminal.stdout.write(page.rows.map((row) => csvLineOf(row, details, zone)).join(''));
    else rows.push(...page.rows);
    if (page.nextPageToken === '') break;
    throwIfInterrupted(terminal);
  }
  if (isCsv) return void terminal.stdout.write(balanceLines[bottom]);
  const { opening, closing, position } = first;
  const entries = rows.map((row) => ({ ...row, metadata: row.metadata.toString('base64') }));
  const balanceRow = (end: typeof top): Cell[] => [
    times[end] ?? '',
    '',
    end,
    '',
    ...(subaccounts ? [''] : []),
    '',
    '',
    '',
    first[end]?.posted,
  ];
  output.list(
    {
      account: name,
      ledger: opening?.ledger,
      accounts: first.accounts,
      retiredBefore: options.retiredBefore,
      opening: opening?.posted,
      closing: closing?.posted,
      entries,
      ...position,
    },
    columnsOf(options),
    [balanceRow(top), ...rows.map((row) => cellsOf(row, options, zone)), balanceRow(bottom)],
  );
  if (!output.json) output.note(`as of offset ${position.offset}`);
}

function csvLineOf(row: StatementRow, withDetails: boolean, zone: Calendar): string {
  const { metadata, labels, userData } = row;
  return csvEntry({ ...row, userData: String(userData), ...(withDetails && { details: { metadata, labels } }) }, zone);
}

/** A net amount would not cancel out against the rows that later end the holds one by one. */
function heldText({ pendingChange, debitsPendingChange = '', creditsPendingChange = '' }: StatementRow): string {
  const isChange = (amount: string): boolean => /[1-9]/.test(amount);
  if (isChange(debitsPendingChange) && isChange(creditsPendingChange))
    return `${creditsPendingChange} in, ${debitsPendingChange} out`;
  return isChange(pendingChange) ? pendingChange : '';
}

function columnsOf({ by, subaccounts }: RangeOptions & SubaccountFlags): string[] {
  return [
    by === 'effective' ? 'effective at' : 'time',
    'id',
    'kind',
    'labels',
    ...(subaccounts ? ['accounts'] : []),
    'other accounts',
    'on hold',
    'change',
    'balance',
  ];
}

function cellsOf(row: StatementRow, { by }: RangeOptions, zone: Calendar): Cell[] {
  return [
    zone.textAt(by === 'effective' ? row.effectiveTime : row.timestamp),
    row.id || row.transaction,
    row.kind,
    Object.entries(row.labels)
      .map(([key, value]) => `${key}=${value}`)
      .join(', '),
    ...(row.accounts ? [row.accounts.join(', ')] : []),
    row.otherAccounts.join(', '),
    heldText(row),
    row.change,
    row.balance,
  ];
}
