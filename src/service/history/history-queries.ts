/** Validates requests for transfer lists and statements and turns them into history queries. */
import { definedFields } from '../../platform/values';
import {
  type AsOf,
  type HistoryPoint,
  type ListCursor,
  type TimeBasis,
  type PastTransfersQuery,
  type PastTransfersResult,
} from '../../partitions/history';
import { normaliseAmount } from '../../ledger/commands/amounts';
import { formatId, isLedgerCode } from '../../ledger/commands/identifiers';
import { type LedgerReader } from '../../ledger/reader';
import { ResultCode, resultCodeByName, resultName } from '../../ledger/commands/result-codes';
import { type Access } from '../../security/access';
import { type ApiError, errorForResult, invalid, refusalInfo } from '../errors';
import { DEFAULT_LIMITS, type Limits } from '../../group/limits';
import { type Ledger } from '../../partitions/ledger';
import { checkedPageSize } from '../page-token';
import { mayListRefusedPayments } from './account-refusals';
import { encodeHistoryPageToken, decodeHistoryPageToken } from './history-page-token';
import { type TreeRequest } from './account-tree';
import { decodeTreePageToken, type TreePageToken } from './tree-page-token';
import { checkedId, readableAccount } from '../ledger/readable';
import { type AccountState, type ReadPosition } from '../ledger/reads';
import { type Label } from '../../proto/generated/ledger-v1';
import { labelFilterOf } from '../ledger/label-items';
import { refuseRetiredPage } from './retired-pages';

export const TRANSFER_KINDS = ['plain', 'pending', 'post', 'void', 'reversal', 'adjust', 'expiry'] as const;
/** Filter value that matches every result. */
const ANY_RESULT = 'any';
/** Filter value that matches every result except `ok`. */
const ANY_REFUSAL = 'refused';
const REFUSAL_RESULT_NAMES = Object.values(ResultCode).flatMap((code) =>
  typeof code === 'string' || code === ResultCode.OK ? [] : resultName(code),
);
const SIDES: readonly string[] = ['debit', 'credit'];

/** The criteria of a transfer list. Absent criteria are empty or undefined. */
export interface TransferListRequest extends Pick<
  PastTransfersQuery,
  'reconciled' | 'labelsAt' | 'grouped' | 'transactions' | 'endsEarly'
> {
  readonly account: string;
  /** Whether the list also covers the accounts below `account`. Then `ledger` is their ledger. */
  readonly subaccounts?: boolean;
  readonly side: string;
  readonly ids: readonly string[];
  readonly ledger: string;
  readonly kinds: readonly string[];
  readonly results: readonly string[];
  readonly codes: readonly number[];
  readonly minAmount: string;
  readonly maxAmount: string;
  readonly labels?: readonly Label[];
  /** See {@link listBasisOf} for the default. */
  readonly by: TimeBasis | undefined;
  readonly newestFirst: boolean;
  readonly fromOffset: number | undefined;
  readonly toOffset: number | undefined;
  readonly fromTime: number | undefined;
  readonly toTime: number | undefined;
  /** Page size; 0 selects the default. */
  readonly pageSize: number;
  readonly pageToken: string;
}

/** The ends of the first page of a list by effective time, and its filter `ledger`. */
interface DatedRange {
  readonly ends: readonly (number | undefined)[];
  readonly ledger: string;
}

/** A validated query. Its account has not been looked up in the state yet. */
export interface CheckedTransferQuery {
  /** Whether the page token says which state to read. The token of a list that merges partitions has no room for that. */
  readonly hasFixedPosition: boolean;
  readonly dated: DatedRange | undefined;
  resolve(
    reader: LedgerReader,
    access: Access,
  ): { readonly query: PastTransfersQuery; readonly account: AccountState | undefined };
  /** Returns the token for the next page, or an empty string after the last page. */
  nextToken(asOf: AsOf, next: ListCursor | undefined): string;
}

/** The account of a list, which for a list with subaccounts need not exist. */
export interface ListOwner {
  readonly account: string;
  readonly ledger: string;
  /** For a list with subaccounts: the number of accounts that it covers. */
  readonly accounts?: number;
}

export interface TransferPage {
  readonly owner: ListOwner | undefined;
  readonly answer: PastTransfersResult;
  readonly nextPageToken: string;
  readonly position: ReadPosition;
  /** Set if the caller has asked for tags, and the page can have one; see page-tags.ts. */
  readonly tag?: string | undefined;
  /** Set if the pages end at the horizon of the retired history; see retired-pages.ts. */
  readonly retiredBefore?: number;
}

/** A validated query for an account and its subaccounts. */
export interface CheckedTreeQuery {
  readonly hasFixedPosition: boolean;
  readonly dated: DatedRange | undefined;
  readonly tree: TreeRequest;
  readonly query: PastTransfersQuery;
  readonly queryKey: string;
  readonly token: TreePageToken | undefined;
}

export function checkTransferQuery(
  ledger: Ledger,
  request: TransferListRequest,
  limits: Limits,
): CheckedTransferQuery | CheckedTreeQuery {
  const limit = checkedPageSize(request.pageSize, limits);
  refuseRetiredPage(request.pageToken);
  // V8 creates new hidden classes each time that a literal begins with a spread and adds fields.
  const filters = Object.assign({}, filtersOf(request, limits), rangeOf(request), {
    by: listBasisOf(request),
    ...definedFields({
      reconciled: request.reconciled,
      labelsAt: request.labelsAt,
      transactions: request.transactions,
    }),
    // The field is omitted if false, so that page tokens from earlier versions stay valid.
    ...(request.newestFirst && { newestFirst: true }),
    ...(request.grouped && { grouped: true }),
    ...(request.endsEarly && { endsEarly: true }),
  });
  const queryKey = JSON.stringify(Object.assign({}, filters, { account: request.account }));
  const { fromTime, toTime } = request;
  const isDated = filters.by === 'effective' && (fromTime ?? toTime) !== undefined && request.pageToken === '';
  const dated = isDated ? { ends: [fromTime, toTime], ledger: request.ledger } : undefined;
  if (request.subaccounts) {
    if (request.account === '') throw filterError('account', 'A list with subaccounts requires an account.');
    const { ledger: code = '', ...others } = filters;
    const treeKey = `subaccounts ${queryKey}`;
    const token = request.pageToken === '' ? undefined : decodeTreePageToken(ledger, request.pageToken, treeKey);
    const query = { kind: 'transfers', ...others, limit } as const;
    const tree = { account: request.account, ledger: code };
    return { hasFixedPosition: token !== undefined, dated, tree, query, queryKey: treeKey, token };
  }
  const previousPageToken =
    request.pageToken === '' ? undefined : decodeHistoryPageToken(ledger, request.pageToken, queryKey);
  const isMerged = ledger.partitionCount > 1 && (request.account === '' || mayListRefusedPayments(filters));
  return {
    hasFixedPosition: previousPageToken !== undefined && !isMerged,
    dated,
    resolve: (reader, access) => {
      const account = request.account === '' ? undefined : readableAccount(reader, access, request.account, 'account');
      const accountFilter = account && { account: account.account.handle };
      return {
        account,
        query: {
          kind: 'transfers',
          ...filters,
          ...accountFilter,
          limit,
          ...(previousPageToken && { after: previousPageToken }),
        },
      };
    },
    nextToken: (asOf, next) =>
      next === undefined ? '' : encodeHistoryPageToken(ledger, { asOf, place: next }, queryKey),
  };
}

type Filters = Pick<
  PastTransfersQuery,
  'side' | 'ids' | 'ledger' | 'kinds' | 'results' | 'codes' | 'minAmount' | 'maxAmount' | 'labels'
>;

function filtersOf(request: TransferListRequest, limits: Limits): Filters {
  const { side, ids, ledger, kinds, results, codes } = request;
  if (side !== '' && (request.account === '' || !SIDES.includes(side))) {
    throw filterError('side', 'side must be debit or credit, and requires an account.');
  }
  if (ids.length > limits.pageItems) {
    throw invalid('ids', 'PAGE_TOO_LARGE', `At most ${limits.pageItems} ids can be requested at once.`);
  }
  if (ledger !== '' && !isLedgerCode(ledger)) throw errorForResult(refusalInfo('ledger_code_invalid'), 'ledger');
  const invalidValue = kinds.find((kind) => !(TRANSFER_KINDS as readonly string[]).includes(kind));
  if (invalidValue !== undefined)
    throw filterError('kinds', `A kind is one of ${TRANSFER_KINDS.join(', ')}, not "${invalidValue}".`);
  if (codes.length > limits.pageItems) throw filterError('codes', `At most ${limits.pageItems} codes can be named.`);
  const minAmount = parseAmount(request.minAmount, 'min_amount');
  const maxAmount = parseAmount(request.maxAmount, 'max_amount');
  const resultFilter = parseResults(results);
  const labels = labelFilterOf(request.labels);
  return {
    ...(side !== '' && { side: side as 'debit' | 'credit' }),
    ...(ids.length > 0 && { ids: ids.map((id) => formatId(checkedId(id, 'ids'))) }),
    ...(ledger !== '' && { ledger }),
    ...(kinds.length > 0 && { kinds: [...kinds] }),
    ...(resultFilter && { results: resultFilter }),
    ...(codes.length > 0 && { codes: [...codes] }),
    ...definedFields({ minAmount, maxAmount, labels }),
  };
}

/**
 * Parses the result filter. If `results` is empty, only successful transfers match. Returns undefined if every result
 * matches.
 */
function parseResults(results: readonly string[]): string[] | undefined {
  if (results.length === 0) return ['ok'];
  if (results.includes(ANY_RESULT)) return undefined;
  const names = [...new Set(results)].flatMap((name) => (name === ANY_REFUSAL ? REFUSAL_RESULT_NAMES : name));
  const invalidValue = names.find((name) => resultCodeByName(name) === undefined);
  if (invalidValue !== undefined)
    throw filterError('results', `"${invalidValue}" is not a result; "${ANY_RESULT}" matches all.`);
  return names;
}

function parseAmount(text: string, field: string): string | undefined {
  if (text === '') return undefined;
  const normalisedAmount = normaliseAmount(text);
  if (!('error' in normalisedAmount)) return normalisedAmount.text;
  if (normalisedAmount.error === 'amount_must_not_be_zero') return '0';
  throw errorForResult(refusalInfo(normalisedAmount.error), field);
}

/** A time means the effective time, as in a report. A list without one keeps the order of the log, which is faster. */
export function listBasisOf({ by, fromTime, toTime }: TransferListRequest): TimeBasis {
  return by ?? ((fromTime ?? toTime) === undefined ? 'posting' : 'effective');
}

function rangeOf(
  request: TransferListRequest,
): Pick<PastTransfersQuery, 'fromOffset' | 'toOffset' | 'fromTime' | 'toTime'> {
  const { fromOffset, toOffset, fromTime, toTime } = request;
  const hasOffsets = fromOffset !== undefined || toOffset !== undefined;
  if (hasOffsets && listBasisOf(request) === 'effective') {
    throw filterError('by', 'Offsets follow posting order: give only times or only offsets, or set by to posting.');
  }
  return definedFields({ fromOffset, toOffset, fromTime, toTime });
}

/**
 * Builds a `HistoryPoint` from either `offset` or `time`. Exactly one of them must be given.
 * @param by cannot be `effective` for an offset, and is that by default for a time
 */
export function pointOf(offset: number | undefined, time: number | undefined, by: TimeBasis | undefined): HistoryPoint {
  if ((offset === undefined) === (time === undefined)) {
    throw invalid('at', 'MOMENT_INVALID', 'A point in time is an offset or a time: exactly one of the two.');
  }
  if (offset !== undefined && by === 'effective') {
    throw invalid('at', 'MOMENT_INVALID', 'Offsets follow posting order: specify a time instead.');
  }
  return offset === undefined ? { time: time ?? 0, by: by ?? 'effective' } : { offset };
}

/** Returns the last point before `point`. Offsets and times are whole numbers. */
export function pointBefore(point: HistoryPoint): HistoryPoint {
  return 'offset' in point ? { offset: point.offset - 1 } : { time: point.time - 1, by: point.by };
}

function filterError(field: string, message: string): ApiError {
  return invalid(field, 'FILTER_INVALID', message);
}

/** The fields of a request of the node itself that selects everything. */
export const NO_FILTER = {
  account: '',
  side: '',
  ids: [],
  ledger: '',
  kinds: [],
  results: [],
  codes: [],
  minAmount: '',
  maxAmount: '',
  newestFirst: false,
  fromOffset: undefined,
  toOffset: undefined,
  fromTime: undefined,
  toTime: undefined,
  pageSize: DEFAULT_LIMITS.pageItems,
};
