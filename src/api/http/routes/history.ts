/** Historical balances, statements and lists of transfers (docs/history.md). */
import { z } from 'zod';
import { withoutDeadline } from '../../../service/deadline';
import { readChangedPage, readPastBalance, readTransferPage } from '../../../service/history/history-answers';
import { type HistoryPoint, type PastBalance, type PastTransfer } from '../../../partitions/history';
import { csvBalances, csvEntry, csvHeader } from '../../../service/history/statement-csv';
import { type Ledger } from '../../../partitions/ledger';
import { READ_ACCOUNTS, READ_LIST } from '../../../security/permissions/call-permissions';
import { checkTransferQuery, listBasisOf, type TransferPage } from '../../../service/history/history-queries';
import { retiredError } from '../../../service/history/retired-pages';
import { otherAccountsOf, requestIdOf } from '../../../service/history/statement-rows';
import { transfersJson } from '../../../projection/history/transfer-json';
import { type AccountState, type ReadPosition } from '../../../service/ledger/reads';
import { horizonText } from '../../../projection/retirement/horizon';
import { type Calendar } from '../../../text/calendar';
import { conditionOf, matchesAnyTag, NOT_MODIFIED_RESPONSE, notModified, tagHeaders } from '../conditional';
import { consistencyOf, enumParameter } from '../query';
import { ok, type Reply, text } from '../reply';
import { type StreamedReply } from '../streamed-reply';
import {
  parseListRequest,
  parseNewestFirst,
  parseShownZone,
  parseSubaccounts,
  RANGE_PARAMETERS,
  refuseTimesAsOffsets,
  SUBACCOUNTS_PARAMETERS,
  TRANSFER_FILTERS,
} from '../history-query';
import { type HttpRequest, route, type Services } from '../route';
import {
  Decimal,
  Integer,
  type Json,
  Limit,
  Microseconds,
  namedSchema,
  NextPageToken,
  POSITION_FIELDS,
  Text,
  UserData,
  view,
} from '../schemas';
import { STORED_TRANSFER_VIEW } from '../json/transfer-json';
import { LabelsJson } from '../json/label-json';
import { DAILY_BALANCES_ROUTE } from './daily-balances';

const CSV_TYPE = 'text/csv; charset=utf-8';

const PendingTotalSchema = Text.nullable().describe('Decimal text; null by effective time.');

export const PAST_BALANCE_VIEW = view<PastBalance>()({
  posted: [Decimal, (balance) => balance.posted],
  available: [Limit, (balance) => balance.available],
  debits_posted: [Decimal, (balance) => balance.debitsPosted],
  credits_posted: [Decimal, (balance) => balance.creditsPosted],
  debits_pending: [PendingTotalSchema, (balance) => balance.debitsPending],
  credits_pending: [PendingTotalSchema, (balance) => balance.creditsPending],
});

/** The effect of a transfer on one of its accounts. Every transfer in the list of an account has an entry. */
const ENTRY_VIEW = view<PastTransfer>()({
  side: [z.enum(['debit', 'credit']), ({ entry }) => entry!.side],
  other_account: [Text, soleOtherAccountOf],
  change: [Decimal.describe('Change of the posted balance.'), ({ entry }) => entry!.change],
  pending_change: [Decimal.describe('Change of the pending amount on that side.'), ({ entry }) => entry!.pendingChange],
  balance: [
    Text.nullable().describe('Posted balance after this entry; null if filters omit entries.'),
    ({ entry }) => entry?.balance ?? null,
  ],
  accounts: [
    z.array(Text).optional().describe('With `subaccounts`: those of the covered accounts that the entry concerns.'),
    ({ entry }) => entry?.accounts,
  ],
});

const PendingPartSchema = Decimal.optional().describe(
  'Present if a row for a transaction changes the pending amount on the other side. If both sides change, `pending_change` is the net amount.',
);

const STATEMENT_LINE_VIEW = view<PastTransfer>()({
  offset: [Integer, (past) => past.offset],
  timestamp: [Microseconds, (past) => past.timestamp],
  effective_time: [Microseconds, (past) => past.effectiveTime ?? past.timestamp],
  request_id: [Text.nullable().describe('Null for the expiry of a hold.'), (past) => requestIdOf(past) || null],
  transaction: [Text.nullable().describe('The transaction that it belongs to.'), (past) => past.group ?? null],
  kind: [Text, (past) => past.kind],
  force: [z.boolean().optional().describe('Present if the transfer was forced.'), (past) => past.forced || undefined],
  code: [Integer, (past) => past.code],
  user_data: [UserData, (past) => past.userData],
  labels: [LabelsJson, (past) => past.labels ?? {}],
  debits_pending_change: [PendingPartSchema, ({ entry }) => entry?.pendingBySide?.debit],
  credits_pending_change: [PendingPartSchema, ({ entry }) => entry?.pendingBySide?.credit],
  other_accounts: [
    z
      .array(Text)
      .optional()
      .describe(
        'With `group=transaction`: the other accounts that the caller may read. `other_account` is empty unless there is exactly one.',
      ),
    (past) => past.otherAccounts,
  ],
});

const RangeBalanceSchema = namedSchema('PastBalance', z.object(PAST_BALANCE_VIEW.shape)).optional();
const PAGE_FIELDS = {
  accounts: Integer.optional().describe('With `subaccounts`: the number of accounts that are covered.'),
  opening: RangeBalanceSchema,
  closing: RangeBalanceSchema,
  retired_before: Microseconds.optional().describe(
    'Present if the pages end at this time because older history is retired. The page after them fails.',
  ),
  next_page_token: NextPageToken,
  ...POSITION_FIELDS,
};
const EntriesSchema = z.array(z.object({ ...STATEMENT_LINE_VIEW.shape, ...ENTRY_VIEW.shape }));
export const StatementSchema = namedSchema(
  'Statement',
  z.object({ account: Text, ledger: Text, entries: EntriesSchema, ...PAGE_FIELDS }),
);
const ListedTransferSchema = z.object({ ...STORED_TRANSFER_VIEW.shape, entry: z.object(ENTRY_VIEW.shape).optional() });

const ERROR_RESPONSES = {
  400: 'A parameter is invalid, or refers to a point that the log has not reached.',
  404: 'There is no such account.',
};

export const HISTORY_ROUTES = [
  route('GET /api/v1/transfers', {
    id: 'listTransfers',
    summary: 'List the transfers that match the filters; new transfers do not affect the pages',
    permission: READ_LIST,
    query: { ...RANGE_PARAMETERS, ...TRANSFER_FILTERS },
    responses: {
      200: [
        'One page.',
        namedSchema('TransferPage', z.object({ transfers: z.array(ListedTransferSchema), ...PAGE_FIELDS })),
      ],
      ...NOT_MODIFIED_RESPONSE,
      ...ERROR_RESPONSES,
    },
    async handle(request, services) {
      const page = await readPage(services, request);
      if ('status' in page) return page;
      const transfers = page.answer.json ?? transfersJson(page.answer.transfers);
      const body = `{"transfers":${transfers},${JSON.stringify(pageJson(page)).slice(1)}`;
      return text(body, 'application/json', tagHeaders(page.tag));
    },
  }),
  route('GET /api/v1/accounts/{name}/statement', {
    id: 'getStatement',
    summary: 'Get the entries of an account with opening, running and closing balances',
    permission: READ_ACCOUNTS,
    query: {
      ...RANGE_PARAMETERS,
      ...SUBACCOUNTS_PARAMETERS,
      format: z
        .enum(['json', 'csv'])
        .default('json')
        .describe(
          'CSV has all rows unless `page_size` is set. `Ledger-Next-Page-Token`, `Ledger-Offset` and `Ledger-Token` are its headers.',
        ),
      details: z.boolean().default(false).describe('Adds the columns `description` and `labels` to CSV.'),
      local_times: z
        .boolean()
        .optional()
        .describe('CSV has its times in `time_zone`, with their offset. False keeps them in UTC.'),
      group: z
        .enum(['transfer', 'transaction'])
        .default('transfer')
        .describe("With transaction, each entry is a transaction's net change, and `request_id` is its id."),
    },
    responses: {
      200: [
        'One page, or a whole CSV file. The connection is closed early if that cannot be completed.',
        StatementSchema,
        'text/csv',
      ],
      ...NOT_MODIFIED_RESPONSE,
      ...ERROR_RESPONSES,
    },
    handle: getStatement,
  }),
  DAILY_BALANCES_ROUTE,
];

type AccountRequest = HttpRequest<unknown, { name: string }>;
type AccountNames = Readonly<Record<'account' | 'ledger', string>>;

export async function getPastBalance(
  ledger: Ledger,
  request: AccountRequest,
  at: HistoryPoint,
): Promise<AccountNames & ReturnType<typeof PAST_BALANCE_VIEW.json> & ReadPosition> {
  const query = { name: request.params.name, field: 'name', at };
  const { account, balance, position } = await readPastBalance(ledger, query, consistencyOf(request.query), request);
  return { ...namesOf(account), ...PAST_BALANCE_VIEW.json(balance), ...position };
}

/** Resolves to the reply 304 if the request's condition says that the page need not be sent. */
async function readPage(
  { node, limits }: Services,
  request: HttpRequest,
  name?: string,
  query = request.query,
): Promise<TransferPage | Reply<string>> {
  const checkedQuery = checkTransferQuery(node.ledger, parseListRequest(query, name), limits);
  const page = await readChangedPage(node.ledger, checkedQuery, () => consistencyOf(query), request, {
    prefersJson: name === undefined,
    condition: conditionOf(request, `${node.cluster.info.version} ${name === undefined ? 'list' : 'statement'}`),
  });
  if ('validTag' in page) return notModified(page.validTag);
  refuseTimesAsOffsets(query, page.answer.asOf.offset);
  return matchesAnyTag(request) ? notModified(page.tag) : page;
}

async function getStatement(
  request: AccountRequest,
  services: Services,
): Promise<Reply<Json<typeof StatementSchema> | string> | StreamedReply> {
  const { params, query } = request;
  const format = enumParameter(query, 'format', ['json', 'csv']);
  const zone = parseShownZone(query);
  if (format === 'csv') return csvReply(services, request, zone);
  const page = await readPage(services, request, params.name);
  if ('status' in page) return page;
  if (!page.owner) throw new Error('A statement has no account.');
  const entries = page.answer.transfers.map((past) =>
    Object.assign(STATEMENT_LINE_VIEW.json(past), ENTRY_VIEW.json(past)),
  );
  return ok(Object.assign({}, page.owner, { entries }, pageJson(page)), 200, tagHeaders(page.tag));
}

/** CSV has no fields for the position and the next page token, so both are sent as headers. */
async function csvReply(
  services: Services,
  request: AccountRequest,
  zone: Calendar | undefined,
): Promise<Reply<string> | StreamedReply> {
  const query = new URLSearchParams(request.query);
  const isPaged = query.has('page_size');
  if (!isPaged) query.set('page_size', String(services.limits.pageItems));
  let first = await readPage(services, request, request.params.name, query);
  if ('status' in first) return first;
  const horizon = isPaged ? undefined : first.retiredBefore;
  if (horizon !== undefined) {
    beginAtHorizon(query, request.params.name, horizon);
    // A tag would also be that of the statement which was asked to begin there, whose opening line has no time.
    first = await readUntagged(services, request, query);
  }
  const start = horizon === undefined ? undefined : (zone?.textAt(horizon) ?? horizonText(horizon));
  const csvOf = (page: TransferPage): string => csvOfPage(page, query, zone, start);
  const { offset, token } = first.position;
  const headers = { 'Ledger-Offset': String(offset), 'Ledger-Token': token, ...tagHeaders(first.tag) };
  if (first.nextPageToken === '') return text(csvOf(first), CSV_TYPE, headers);
  if (isPaged) return text(csvOf(first), CSV_TYPE, { ...headers, 'Ledger-Next-Page-Token': first.nextPageToken });
  await request.access.checkBeforeResponse();
  // The call's memory and timeline end with this handler. The stream is charged for the page that it is sending.
  const budget = { ...withoutDeadline(request.budget), memory: undefined, timeline: undefined };
  const readNext = (): Promise<TransferPage> => readUntagged(services, { ...request, budget }, query);
  const firstPage = first;
  async function* parts(signal: AbortSignal): AsyncGenerator<string, void, undefined> {
    for (let page = firstPage; ; page = await readNext()) {
      yield csvOf(page);
      if (page.nextPageToken === '') return;
      signal.throwIfAborted();
      query.set('page_token', page.nextPageToken);
    }
  }
  return { contentType: CSV_TYPE, headers, parts };
}

function readUntagged(
  { node, limits }: Services,
  request: AccountRequest,
  query: URLSearchParams,
): Promise<TransferPage> {
  const checked = checkTransferQuery(node.ledger, parseListRequest(query, request.params.name), limits);
  return readTransferPage(node.ledger, checked, () => consistencyOf(query), request);
}

/** A file has no further page that could fail, so it becomes the whole statement from the horizon on, in the same order. */
function beginAtHorizon(query: URLSearchParams, account: string, horizon: number): void {
  if (query.get('page_token')) throw retiredError('The rest of the statement would be incomplete.', horizon);
  query.set('by', listBasisOf(parseListRequest(query, account)));
  query.set('from', horizonText(horizon));
}

/** The opening balance is on the first page and the closing balance on the last page; `newest_first` swaps them. */
function csvOfPage(
  { answer, nextPageToken }: TransferPage,
  query: URLSearchParams,
  zone: Calendar | undefined,
  horizon: string | undefined,
): string {
  const details = enumParameter(query, 'details', ['true', 'false']) === 'true';
  const layout = { details, subaccounts: parseSubaccounts(query) };
  const isFirstPage = !query.has('page_token');
  const { opening, closing } = csvBalances(answer, layout, horizon);
  const [top, bottom] = parseNewestFirst(query) ? [closing, opening] : [opening, closing];
  const lines = answer.transfers.map((past) => {
    const { side = '', change = '', pendingChange = '', pendingBySide, balance, accounts } = past.entry ?? {};
    const effectiveTime = past.effectiveTime ?? past.timestamp;
    const line = {
      ...past,
      side,
      change,
      pendingChange,
      debitsPendingChange: pendingBySide?.debit,
      creditsPendingChange: pendingBySide?.credit,
      balance,
      accounts,
      effectiveTime,
      id: requestIdOf(past),
      otherAccounts: otherAccountsOf(past),
      ...(details && { details: { metadata: Buffer.from(past.metadata, 'hex'), labels: past.labels } }),
    };
    return csvEntry(line, zone);
  });
  const body = [...(isFirstPage ? [csvHeader(layout), top] : []), ...lines, ...(nextPageToken === '' ? [bottom] : [])];
  return body.join('');
}

function namesOf({ account }: AccountState): AccountNames {
  return { account: account.name, ledger: account.ledger.code };
}

function pageJson({
  owner,
  answer,
  nextPageToken,
  position,
  retiredBefore,
}: TransferPage): Json<z.ZodObject<typeof PAGE_FIELDS>> {
  const { opening, closing } = answer;
  const balances = opening &&
    closing && { opening: PAST_BALANCE_VIEW.json(opening), closing: PAST_BALANCE_VIEW.json(closing) };
  return Object.assign(
    balances ?? {},
    { accounts: owner?.accounts, retired_before: retiredBefore, next_page_token: nextPageToken },
    position,
  );
}

function soleOtherAccountOf(past: PastTransfer): string {
  const names = otherAccountsOf(past);
  return names.length === 1 ? (names[0] as string) : '';
}
