/** The `statement` and `transfers` commands, which query the transfer history. */
import { type Command } from 'commander';
import {
  type Labels,
  type LedgerClient,
  type ListedTransfer,
  type ListTransfersOptions,
  type TransferPage,
} from '../../../client';
import { type TimeBasis } from '../../../client/types';
import { definedFields } from '../../../platform/values';
import { csvBalance, csvEntry, csvHeader } from '../../../service/history/statement-csv';
import { type Point } from '../../../text/time-text';
import { rangeEndParser, rejectTimesParsedAsOffsets, wholeNumberParser } from '../arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from '../consistency';
import { DETAILS_OPTION, kindOf, transferExportRow, transferListRow } from '../export-rows';
import { ExportUsage } from '../export-usage';
import { type Cell, timeText } from '../output';
import { oneOf, type Session } from '../session';
import { throwIfInterrupted } from '../terminal';
import { TIME_BASES } from './transfers';
import { addLabel } from '../label-options';
import { exportColumns, TRANSFER_EXPORT_COLUMNS, TRANSFER_LIST_COLUMNS } from '../../../readers/sources/export-columns';

const MAX_PAGE_SIZE = 1_000;
const SIDES = ['debit', 'credit'] as const;

interface RangeOptions extends ConsistencyOptions {
  readonly from?: Point;
  readonly to?: Point;
  readonly by: TimeBasis;
  readonly newestFirst: boolean;
  readonly details: boolean;
  readonly label?: Labels;
}

interface ListOptions extends RangeOptions {
  readonly account?: string;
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
}

export function addHistoryCommands(program: Command, session: () => Session): void {
  addRangeOptions(
    program
      .command('statement')
      .description('list the transfers of an account with its opening, running and closing balances')
      .argument('<name>'),
  ).action((name: string, options: RangeOptions) => runStatement(session(), name, options));
  addRangeOptions(program.command('transfers').description('list transfers that match the filters, one page at a time'))
    .option('--account <name>', 'only transfers from or to this account')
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
    .action((options: ListOptions) => transfers(session(), options));
}

function addRangeOptions(command: Command): Command {
  return addConsistencyOptions(command)
    .option('--from <time|offset>', 'start of the range', rangeEndParser('from'))
    .option('--to <time|offset>', 'end of the range (exclusive)', rangeEndParser('to'))
    .option(
      '--by <basis>',
      `which time to filter and sort by: ${TIME_BASES.join(', ')}`,
      oneOf('--by', TIME_BASES),
      'posting',
    )
    .option('--label <key=value>', 'only transfers with this label; may be repeated', addLabel)
    .option(...DETAILS_OPTION)
    .option('--newest-first', 'reverse the order', false);
}

function rangeOf({ from, to, by, newestFirst, label }: RangeOptions): ListTransfersOptions {
  return {
    ...(label && { labels: label }),
    by,
    newestFirst,
    ...(from && ('offset' in from ? { fromOffset: from.offset } : { fromTime: from.time })),
    ...(to && ('offset' in to ? { toOffset: to.offset } : { toTime: to.time })),
  };
}

/** Yields all pages of a query. Every page reflects the same ledger state as the first one. */
async function* pagesOf(
  session: Session,
  client: LedgerClient,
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

async function runStatement(session: Session, name: string, options: RangeOptions): Promise<void> {
  const query = { account: name, consistency: consistencyOf(options), ...rangeOf(options) };
  await session.connected(async (client) => {
    if (session.output.format === 'csv') return printCsv(session, pagesOf(session, client, query, options), options);
    const pages: TransferPage[] = [];
    for await (const page of pagesOf(session, client, query, options)) pages.push(page);
    printStatement(session, name, pages, options);
  });
}

async function printCsv(
  session: Session,
  pages: AsyncIterable<TransferPage>,
  { newestFirst, details }: RangeOptions,
): Promise<void> {
  const { stdout } = session.terminal;
  let bottom: string | undefined;
  for await (const { closing, opening, transfers } of pages) {
    if (bottom === undefined) {
      const openingLine = opening ? csvBalance('opening', opening.posted, details) : '';
      const closingLine = closing ? csvBalance('closing', closing.posted, details) : '';
      stdout.write(csvHeader(details) + (newestFirst ? closingLine : openingLine));
      bottom = newestFirst ? openingLine : closingLine;
    }
    for (const transfer of transfers) stdout.write(csvLineOf(transfer, details));
  }
  if (bottom) stdout.write(bottom);
}

function csvLineOf(transfer: ListedTransfer, withDetails: boolean): string {
  const { code, entry, id, offset, timestamp, userData } = transfer;
  const { side = '', change = '', pendingChange = '', balance } = entry ?? {};
  return csvEntry({
    offset,
    timestamp,
    effectiveTime: transfer.effectiveTime || timestamp,
    id,
    kind: kindOf(transfer),
    side,
    otherAccount: counterpartyOf(transfer),
    change,
    pendingChange,
    balance,
    code,
    userData: String(userData),
    ...(withDetails && { details: { metadata: transfer.metadata, labels: transfer.labels } }),
  });
}

function printStatement(
  { output }: Session,
  name: string,
  pages: readonly TransferPage[],
  { by, newestFirst }: RangeOptions,
): void {
  const [first] = pages;
  if (!first) throw new Error('A statement has at least one page.');
  const { opening, closing, position } = first;
  const entries = pages.flatMap(({ transfers: page }) => page);
  // The first time column is the one the rows are ordered by. The second is shown only if the two times can differ.
  const byEffectiveTime = by === 'effective';
  const showsBothTimes = byEffectiveTime || entries.some(({ effectiveTime }) => effectiveTime !== 0);
  const timesOf = ({ effectiveTime, timestamp }: ListedTransfer): string[] => {
    const times = [timeText(timestamp), timeText(effectiveTime || timestamp)];
    return byEffectiveTime ? times.reverse() : times.slice(0, showsBothTimes ? 2 : 1);
  };
  const times = showsBothTimes ? ['posted at', 'effective at'] : ['time'];
  const hasSubjects = entries.some(({ subject }) => subject !== undefined);
  const balanceRow = (label: string, posted: string | undefined): (string | undefined)[] => [
    '',
    ...times.map(() => ''),
    '',
    label,
    '',
    '',
    posted,
    ...(hasSubjects ? [''] : []),
  ];
  const balanceLines = [balanceRow('opening', opening?.posted), balanceRow('closing', closing?.posted)];
  const [top = [], bottom = []] = newestFirst ? balanceLines.reverse() : balanceLines;
  const rows = entries.map((transfer) => [
    transfer.offset,
    ...timesOf(transfer),
    transfer.id,
    kindOf(transfer),
    counterpartyOf(transfer),
    transfer.entry?.change,
    transfer.entry?.balance,
    ...(hasSubjects ? [transfer.subject] : []),
  ]);
  output.list(
    {
      account: name,
      ledger: opening?.ledger,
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
  const { account, side, ledger, id, kind, result, code, minAmount, maxAmount, pageToken } = options;
  const codes = code?.map(wholeNumberParser('--code', 0, 2 ** 32 - 1));
  const kinds = kind?.map(oneOf('--kind', KINDS)) as ListTransfersOptions['kinds'];
  return {
    ...rangeOf(options),
    consistency: consistencyOf(options),
    ...definedFields({
      account,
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
  const columns = exportColumns(TRANSFER_EXPORT_COLUMNS, options.details);
  if (isCsv && options.limit === undefined) {
    return session.connected((client) =>
      output.longCsv(columns, exportRows(client, pagesOf(session, client, query, options), options.details)),
    );
  }
  const [page, usages] = await session.withClient(async (client) => {
    const listed = await client.listTransfers({ ...query, pageSize: options.limit ?? 100 });
    return [listed, await new ExportUsage(client).cellsOf(isCsv ? listed.transfers : [])] as const;
  });
  const { nextPageToken, position } = page;
  rejectTimesParsedAsOffsets(options, position.offset);
  output.list(
    { transfers: page.transfers.map(entryJson), nextPageToken, ...position },
    isCsv ? columns : TRANSFER_LIST_COLUMNS,
    page.transfers.map((transfer) =>
      isCsv ? transferExportRow(transfer, options.details, usages.get(transfer)) : transferListRow(transfer),
    ),
  );
  if (output.json) return;
  output.note(`as of offset ${position.offset}`);
  if (nextPageToken !== '') output.note(`more: --page-token ${nextPageToken}`);
}

async function* exportRows(
  client: LedgerClient,
  pages: AsyncIterable<TransferPage>,
  withDetails: boolean,
): AsyncGenerator<Cell[][]> {
  const usage = new ExportUsage(client);
  for await (const page of pages) {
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

function counterpartyOf({ creditAccount, debitAccount, entry }: ListedTransfer): string {
  return entry?.side === 'debit' ? creditAccount : debitAccount;
}
