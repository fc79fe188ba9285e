/** Lists the debits and credits that make up one row of the sums by label, newest first. */
import { type Consistency } from '../../group/node-port';
import { type SumEntry } from '../../partitions/history';
import { type Ledger } from '../../partitions/ledger';
import { lastOffsetsOf } from '../../partitions/reads/committed-view';
import { definedFields } from '../../platform/values';
import { parseMinorUnits } from '../../projection/history/number-parsing';
import { formatMinor } from '../../ledger/commands/amounts';
import { type CallContext } from '../call-context';
import { remainingTimeoutMs, remainingWorkMs, withTimeout } from '../deadline';
import { invalid } from '../errors';
import { queryPartition } from '../history/every-partition';
import { type Read, readAt } from '../ledger/reads';
import { decodePageToken, encodePageToken, withClusterTag, withoutClusterTag } from '../page-token';
import {
  checkedQuestion,
  formatSum,
  type LabelSum,
  type LabelSumsRequest,
  parseSum,
  partitionQuestions,
  requireSummableDays,
} from './label-sums';
import { addSums, NO_SUMS } from './partition-sums';
import { catchUpWithClose, chartOfRange } from './reports';
import { dayScopeOf, selectAccounts } from './totals';
import { zoneOfRequest } from './ledger-zones';

export interface SumEntriesRequest extends Omit<LabelSumsRequest, 'conversion'> {
  /** The `values` of the row. */
  readonly values: readonly (string | null)[];
  readonly pageSize: number;
  readonly pageToken: string;
}

export interface SumEntries {
  readonly ledger: string;
  readonly entries: readonly Omit<SumEntry, 'place'>[];
  /** The row as it was when the first page was read. The entries of all pages add up to it. */
  readonly total: LabelSum;
  /** Empty on the last page. */
  readonly nextPageToken: string;
}

export async function readSumEntries(
  ledger: Ledger,
  { pageSize, pageToken, ...request }: SumEntriesRequest,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<SumEntries>> {
  const { budget } = context;
  const question = await checkedQuestion(request, () =>
    zoneOfRequest(ledger, { ledgers: [request.ledger] }, context, consistency),
  );
  if (request.values.length !== question.keys.length)
    throw invalid('values', 'FILTER_INVALID', 'Give one of "values" for each element of "sum_by", as a row has them.');
  const { accounts, scale, position } = await selectAccounts(ledger, request, consistency, context);
  const code = accounts.ledger;
  await requireSummableDays(ledger, dayScopeOf(accounts, consistency), request, context);
  const filters = JSON.stringify(request);
  const { offsets, after } =
    pageToken === ''
      ? { offsets: await currentOffsets(ledger, code, request.to, consistency, context), after: undefined }
      : parseToken(ledger, pageToken, filters);
  const own = { kind: 'sumEntries', values: request.values, limit: pageSize + 1, ...definedFields({ after }) } as const;
  const questions = await partitionQuestions(ledger, code, offsets, { ...question, ...accounts }, context);
  const reads = questions.map(async (common, partition) =>
    queryPartition(ledger, partition, { ...common, ...own }, remainingWorkMs(budget), common.visibleOffset),
  );
  const parts = await withTimeout(Promise.all(reads), remainingTimeoutMs(budget), 'read');
  const merged = parts
    .flatMap(({ entries }, partition) => entries.map((entry) => ({ ...entry, partition })))
    .sort((a, b) => b.time - a.time || b.partition - a.partition || b.place - a.place);
  const last = merged.length > pageSize ? merged[pageSize - 1] : undefined;
  const numbers = last && [last.time, last.partition, last.place, ...offsets.map((offset) => offset + 1)];
  const value = {
    ledger: code,
    entries: merged.slice(0, pageSize).map(({ place: _place, partition: _partition, amount, ...entry }) => ({
      ...entry,
      amount: formatMinor(parseMinorUnits(amount, scale), scale),
    })),
    total: formatSum(parts.map(({ total }) => parseSum(total, scale)).reduce(addSums, NO_SUMS), scale),
    nextPageToken: numbers ? withClusterTag(ledger, encodePageToken(numbers, filters)) : '',
  };
  return { value, position };
}

async function currentOffsets(
  ledger: Ledger,
  code: string,
  to: number | undefined,
  consistency: Consistency,
  { budget }: CallContext,
): Promise<readonly number[]> {
  const closed = await readAt(ledger, consistency, budget, (reader) => chartOfRange(reader.books(code), to).closed);
  if (closed.value) await catchUpWithClose(ledger, consistency, budget);
  return (await readAt(ledger, consistency, budget, lastOffsetsOf)).value;
}

/** A token has the last entry's time, partition and place, and the number of records that each partition had at first. */
function parseToken(ledger: Ledger, token: string, filters: string) {
  const bare = withoutClusterTag(ledger, token);
  const isValid = (number: number): boolean => number <= 2 ** 53;
  const [time = 0, partition = 0, place = 0, ...ends] = decodePageToken(
    bare,
    3 + ledger.partitionCount,
    filters,
    isValid,
  );
  return { offsets: ends.map((end) => end - 1), after: { time, partition, place } };
}
