/** The `statement` and `transfers` commands, which query the transfer history. */
import { type Command } from 'commander';
import { type LedgerClient, type ListedTransfer, type ListTransfersOptions, type TransferPage } from '../../../client';
import { definedFields } from '../../../platform/values';
import { csvBalances, csvEntry, csvHeader, type StatementLine } from '../../../service/history/statement-csv';
import { Calendar } from '../../../text/calendar';
import { rejectTimesParsedAsOffsets, wholeNumberParser } from '../arguments';
import { consistencyOf } from '../consistency';
import { kindOf, transferExportRow, transferListRow } from '../export-rows';
import { ExportUsage } from '../export-usage';
import { warnOfUnknownEndings } from '../export-warnings';
import {
  addRangeOptions,
  keptRangeOf,
  openingTimeOf,
  type RangeFlags,
  rangeOf,
  type RangeOptions,
  withPoints,
  type WithPoints,
} from '../history-range';
import { type Cell } from '../output';
import { oneOf, type Session } from '../session';
import { addSubaccountOptions, type SubaccountFlags, SUBACCOUNTS_HELP, subaccountsOf } from '../subaccount-options';
import { throwIfInterrupted, UsageError } from '../terminal';
import { addDailyBalancesCommand } from './daily-balances';
import { printGroupedStatement } from './grouped-statement';
import {
  exportColumns,
  TRANSFER_EXPORT_COLUMNS,
  TRANSFER_LIST_COLUMNS,
} from '../../../books/import-files/sources/export-columns';
import { withLedgerZone } from '../zoned-times';

const MAX_PAGE_SIZE = 1_000;
const SIDES = ['debit', 'credit'] as const;

const GROUPS = ['transfer', 'transaction'] as const;
const LOCAL_TIMES_HELP = 'fail if the times cannot be shown in one time zone, instead of showing them in UTC';

interface StatementFlags extends RangeFlags, SubaccountFlags {
  readonly group: (typeof GROUPS)[number];
  readonly localTimes: boolean;
}

type ListOptions = WithPoints<ListFlags>;

interface ListFlags extends RangeFlags {
  readonly account?: string;
  readonly subaccounts?: boolean;
  readonly side?: (typeof SIDES)[number];
  readonly ledger?: string;
  readonly id?: string[];
  readonly kind?: string[];
  readonly result?: string[];
  readonly code?: string[];
  readonly minAmount?: string;
  readonly maxAmount?: string;
  readonly limit?: number;
  readonly pageToken?: string;
  readonly localTimes: boolean;
}

export function addHistoryCommands(program: Command, session: () => Session): void {
  addRangeOptions(
    addSubaccountOptions(
      program
        .command('statement')
        .description('list the transfers of an account with its opening, running and closing balances')
        .argument('<name>'),
    ),
  )
    .option('--group <transfer|transaction>', 'what each row stands for', oneOf('--group', GROUPS), 'transfer')
    .option('--local-times', LOCAL_TIMES_HELP, false)
    .action(async (name: string, flags: StatementFlags) => {
      const opened = session();
      const zoned = await withLedgerZone(opened, flags, { ledger: flags.ledger, account: name });
      return runStatement(opened, name, withPoints(zoned));
    });
  addDailyBalancesCommand(program, session);
  addRangeOptions(program.command('transfers').description('list transfers that match the filters, one page at a time'))
    .option('--account <name>', 'only transfers from or to this account')
    .option('--subaccounts', `with --account: ${SUBACCOUNTS_HELP}`)
    .option(
      '--side <debit|credit>',
      'with --account: only its outgoing (debit) or incoming (credit) transfers',
      oneOf('--side', SIDES),
    )
    .option('--ledger <code>', 'only transfers in this ledger')
    .option('--id <id...>', 'only transfers with these ids')
    .option('--kind <kind...>', 'only these kinds: plain, pending, post, void, adjust, reversal, expiry')
    .option('--result <name...>', 'only transfers with these results, or "any" (default: ok)')
    .option('--code <number...>', 'only transfers with these codes')
    .option('--min-amount <decimal>', 'only transfers of at least this amount')
    .option('--max-amount <decimal>', 'only transfers of at most this amount')
    .option(
      '--limit <n>',
      'transfers per page (default: 100, or all for CSV output)',
      wholeNumberParser('--limit', 1, MAX_PAGE_SIZE),
    )
    .option('--page-token <token>', 'continue after the page that printed this token')
    .option('--local-times', LOCAL_TIMES_HELP, false)
    .action(async (flags: ListFlags) => {
      const opened = session();
      return transfers(opened, withPoints(await withLedgerZone(opened, flags, flags)));
    });
}

/** Yields all pages of a query. Every page reflects the same ledger state as the first one. */
async function* pagesOf(
  session: Session,
  client: LedgerClient<'return'>,
  options: ListTransfersOptions,
  range: RangeOptions,
): AsyncGenerator<TransferPage> {
  let pageToken = options.pageToken ?? '';
  let transfers = 0;
  do {
    const fetchPage = () => client.listTransfers({ ...options, pageSize: MAX_PAGE_SIZE, pageToken });
    // Only the first page can take long, so only it gets a waiting indicator.
    const page = await (transfers === 0 ? session.waiting('waiting for the first page', fetchPage) : fetchPage());
    rejectTimesParsedAsOffsets(range, page.position.offset);
    transfers += page.transfers.length;
    if (session.output.format === 'csv') session.reportPrinted(transfers, 'transfers');
    else session.progress.showText(`${transfers} transfers`);
    yield page;
    throwIfInterrupted(session.terminal);
    pageToken = page.nextPageToken;
  } while (pageToken !== '');
  session.progress.clear();
}

function checkLocalTimes({ output }: Session, { localTimes }: Pick<ListOptions, 'localTimes'>): void {
  if (localTimes && output.json)
    throw new UsageError('--local-times: JSON has times in microseconds, which have no zone');
}

/** Returns the zone in which times are printed. That is UTC for a list of ledgers with different zones. */
async function shownZone(
  { output, timeoutMs }: Session,
  { zones }: LedgerClient<'return'>,
  { timeZone, localTimes }: Pick<ListOptions, 'timeZone' | 'localTimes'>,
  { ledger = '', account = '', consistency }: ListTransfersOptions,
): Promise<Calendar> {
  if (timeZone !== undefined || output.json) return new Calendar(timeZone);
  const [zone] = await zones.ask([{ ledgers: [ledger], accounts: [account] }], {
    timeoutMs,
    ...definedFields({ consistency }),
  });
  if (localTimes && !zone)
    throw new UsageError('--local-times: the ledgers have different zones, so give --ledger or --time-zone');
  return new Calendar(zone || 'UTC');
}

async function runStatement(session: Session, name: string, given: WithPoints<StatementFlags>): Promise<void> {
  const accounts = { account: name, ...subaccountsOf(given), consistency: consistencyOf(given) };
  checkLocalTimes(session, given);
  await session.connected(async (client) => {
    const zone = await shownZone(session, client, given, accounts);
    const options = await keptRangeOf(session, given, zone, () =>
      session.waiting('waiting for the first page', () =>
        client.listTransfers({ ...accounts, ...rangeOf(given), pageSize: 1 }),
      ),
    );
    if (options.group === 'transaction') return printGroupedStatement(session, client, name, options, zone);
    const pages = pagesOf(session, client, { ...accounts, ...rangeOf(options) }, options);
    if (session.output.format === 'csv') await printCsv(session, pages, options, zone);
    else printStatement(session, name, await Array.fromAsync(pages), options, zone);
  });
}

async function printCsv(
  session: Session,
  pages: AsyncIterable<TransferPage>,
  options: RangeOptions & SubaccountFlags,
  zone: Calendar,
): Promise<void> {
  const { stdout } = session.terminal;
  const { newestFirst, details } = options;
  let bottom: string | undefined;
  for await (const { transfers, ...balances } of pages) {
    if (bottom === undefined) {
      const { opening, closing } = csvBalances(balances, options, openingTimeOf(options, zone));
      stdout.write(csvHeader(options) + (newestFirst ? closing : opening));
      bottom = newestFirst ? opening : closing;
    }
    for (const transfer of transfers) stdout.write(csvEntry(statementLineOf(transfer, details), zone));
  }
  if (bottom) stdout.write(bottom);
}

function statementLineOf(transfer: ListedTransfer, withDetails: boolean): StatementLine {
  const { code, entry, id, offset, timestamp, userData } = transfer;
  const {
    side = '',
    change = '',
    pendingChange = '',
    balance,
    accounts,
    debitsPendingChange,
    creditsPendingChange,
  } = entry ?? {};
  return {
    offset,
    timestamp,
    effectiveTime: transfer.effectiveTime || timestamp,
    id,
    kind: kindOf(transfer),
    side,
    otherAccounts: [counterpartyOf(transfer)],
    change,
    pendingChange,
    debitsPendingChange,
    creditsPendingChange,
    balance,
    accounts,
    code,
    userData: String(userData),
    ...(withDetails && { details: { metadata: transfer.metadata, labels: transfer.labels } }),
  };
}

function printStatement(
  { output }: Session,
  name: string,
  pages: readonly TransferPage[],
  options: RangeOptions & SubaccountFlags,
  zone: Calendar,
): void {
  const { by, newestFirst, subaccounts, retiredBefore } = options;
  const [first] = pages;
  if (!first) throw new Error('A statement has at least one page.');
  const { opening, closing, position } = first;
  const entries = pages.flatMap(({ transfers: page }) => page);
  // The first time column is the one the rows are ordered by. The second is shown only if the two times can differ.
  const byEffectiveTime = by === 'effective';
  const showsBothTimes = byEffectiveTime || entries.some(({ effectiveTime }) => effectiveTime !== 0);
  const timesOf = ({ effectiveTime, timestamp }: ListedTransfer): string[] => {
    const times = [zone.textAt(timestamp), zone.textAt(effectiveTime || timestamp)];
    return byEffectiveTime ? times.reverse() : times.slice(0, showsBothTimes ? 2 : 1);
  };
  const times = showsBothTimes ? ['posted at', 'effective at'] : ['time'];
  const hasSubjects = entries.some(({ subject }) => subject !== undefined);
  const ifSubaccounts = (cell: string): string[] => (subaccounts ? [cell] : []);
  const balanceRow = (label: string, posted: string | undefined, time = ''): (string | undefined)[] => {
    const [before, after] = [['', ...times.map(() => time), ''], hasSubjects ? [''] : []];
    return [...before, label, ...ifSubaccounts(''), '', '', posted, ...after];
  };
  const balanceLines = [
    balanceRow('opening', opening?.posted, openingTimeOf(options, zone)),
    balanceRow('closing', closing?.posted),
  ];
  const [top = [], bottom = []] = newestFirst ? balanceLines.reverse() : balanceLines;
  const rows = entries.map((transfer) => [
    transfer.offset,
    ...timesOf(transfer),
    transfer.id,
    kindOf(transfer),
    ...ifSubaccounts(ownAccountOf(transfer)),
    counterpartyOf(transfer),
    transfer.entry?.change,
    transfer.entry?.balance,
    ...(hasSubjects ? [transfer.subject] : []),
  ]);
  output.list(
    {
      account: name,
      ledger: opening?.ledger,
      accounts: first.accounts,
      retiredBefore,
      opening: opening?.posted,
      closing: closing?.posted,
      entries: entries.map(entryJson),
      ...position,
    },
    [
      'offset',
      ...(byEffectiveTime ? times.toReversed() : times),
      'id',
      'kind',
      ...ifSubaccounts('account'),
      'other account',
      'change',
      'balance',
      ...(hasSubjects ? ['by'] : []),
    ],
    [top, ...rows, bottom],
  );
  if (!output.json) output.note(`as of offset ${position.offset}`);
}

function buildTransferQuery(options: ListOptions): ListTransfersOptions {
  const { account, subaccounts, side, ledger, id, kind, result, code, minAmount, maxAmount, pageToken } = options;
  const codes = code?.map(wholeNumberParser('--code', 0, 2 ** 32 - 1));
  const kinds = kind?.map(oneOf('--kind', KINDS)) as ListTransfersOptions['kinds'];
  return {
    ...rangeOf(options),
    consistency: consistencyOf(options),
    ...definedFields({
      account,
      subaccounts,
      side,
      ledger,
      ids: id,
      kinds,
      results: result,
      codes,
      minAmount,
      maxAmount,
      pageToken,
    }),
  };
}

async function transfers(session: Session, options: ListOptions): Promise<void> {
  const { output } = session;
  const query = buildTransferQuery(options);
  const isCsv = output.format === 'csv';
  if (isCsv && options.localTimes)
    throw new UsageError('--local-times: an export of transfers is in UTC; use the table, or `ledger statement`');
  checkLocalTimes(session, options);
  const columns = exportColumns(TRANSFER_EXPORT_COLUMNS, options.details);
  if (isCsv && options.limit === undefined) {
    return session.connected(async (client) => {
      const pages = pagesOf(session, client, { ...query, withHoldEndings: true }, options);
      await output.longCsv(columns, exportRows(session, client, pages, options.details));
    });
  }
  const [page, usages, zone] = await session.withClient(async (client) => {
    const listed = await client.listTransfers({ ...query, pageSize: options.limit ?? 100, withHoldEndings: isCsv });
    if (isCsv) await warnOfUnknownEndings(session, client, listed.transfers);
    const cells = await new ExportUsage(client).cellsOf(isCsv ? listed.transfers : []);
    return [listed, cells, await shownZone(session, client, options, query)] as const;
  });
  const { nextPageToken, position, retiredBefore } = page;
  rejectTimesParsedAsOffsets(options, position.offset);
  // The column comes last, so that the others keep their places.
  const isDated = page.transfers.some(({ effectiveTime }) => effectiveTime !== 0);
  const listRow = (transfer: ListedTransfer): Cell[] => [
    ...transferListRow(transfer, zone),
    ...(isDated ? [zone.textAt(transfer.effectiveTime || transfer.timestamp)] : []),
  ];
  output.list(
    { transfers: page.transfers.map(entryJson), nextPageToken, retiredBefore, ...position },
    isCsv ? columns : [...TRANSFER_LIST_COLUMNS, ...(isDated ? ['effective at'] : [])],
    page.transfers.map((transfer) =>
      isCsv ? transferExportRow(transfer, options.details, usages.get(transfer)) : listRow(transfer),
    ),
  );
  if (output.json) return;
  output.note(`as of offset ${position.offset}`);
  if (nextPageToken !== '') output.note(`more: --page-token ${nextPageToken}`);
}

async function* exportRows(
  session: Session,
  client: LedgerClient<'return'>,
  pages: AsyncIterable<TransferPage>,
  withDetails: boolean,
): AsyncGenerator<Cell[][]> {
  const usage = new ExportUsage(client);
  for await (const page of pages) {
    await warnOfUnknownEndings(session, client, page.transfers);
    const cells = await usage.cellsOf(page.transfers);
    yield page.transfers.map((transfer) => transferExportRow(transfer, withDetails, cells.get(transfer)));
  }
}

const KINDS = ['plain', 'pending', 'post', 'void', 'adjust', 'reversal', 'expiry'];

function entryJson(transfer: ListedTransfer): object {
  const { entry, metadata, hold = null } = transfer;
  return {
    ...transfer,
    hold,
    metadata: metadata.toString('base64'),
    entry: entry ? { ...entry, balance: entry.balance ?? null } : null,
  };
}

function ownAccountOf({ creditAccount, debitAccount, entry }: ListedTransfer): string {
  return entry?.side === 'debit' ? debitAccount : creditAccount;
}

function counterpartyOf({ creditAccount, debitAccount, entry }: ListedTransfer): string {
  return entry?.side === 'debit' ? creditAccount : debitAccount;
}
