/** Sums by label and by period. */
import { z } from 'zod';
import { READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { type LabelSumsRequest, readLabelSums } from '../../../service/accounting/label-sums';
import { readSumEntries } from '../../../service/accounting/sum-entries';
import { invalid } from '../../../service/errors';
import { checkedPageSize } from '../../../service/page-token';
import { labelFilterOf } from '../../../service/ledger/label-items';
import { splitList } from '../../../text/rates';
import { parseSubaccounts, SUBACCOUNTS_PARAMETER } from '../history-query';
import { labelsInQuery } from '../json/label-json';
import { consistencyOf, LABEL_FILTER, optionalList, optionalText, PAGE_PARAMETERS, wholeNumber } from '../query';
import { ok } from '../reply';
import { route } from '../route';
import { Decimal, Integer, Microseconds, namedSchema, NextPageToken, POSITION_FIELDS, Text } from '../schemas';
import { CONVERSION_FIELD, parseConversion, parseRange, PATTERN_PARAMETER, RANGE_PARAMETERS } from './reports';

const SUM_FIELDS = {
  count: Integer.describe('The number of transfers.'),
  debits: Decimal,
  credits: Decimal,
  change: Decimal.describe('Credits minus debits.'),
};
const SumSchema = namedSchema('Sum', z.object(SUM_FIELDS));

export const SumsSchema = namedSchema(
  'Sums',
  z.object({
    ledger: Text.describe('The ledger, or the base currency.'),
    sum_by: z.array(Text),
    rows: z
      .array(
        z.object({
          values: z.array(Text.nullable()).describe('One for each element of `sum_by`. Null stands for no such label.'),
          ...SUM_FIELDS,
        }),
      )
      .describe('All groups, ordered by their values. At most 10,000.'),
    rounding: SumSchema.optional().describe('In a base currency: what the rounded rows lack of the total.'),
    total: SumSchema,
    ...CONVERSION_FIELD,
    ...POSITION_FIELDS,
  }),
);

const ValuesSchema = z.array(Text.nullable());

export const SumEntryPageSchema = namedSchema(
  'SumEntryPage',
  z.object({
    ledger: Text,
    values: ValuesSchema,
    entries: z
      .array(
        z.object({
          time: Microseconds.describe('The time that `by` chooses.'),
          id: Text,
          transaction: Text.nullable(),
          side: z.enum(['debit', 'credit']),
          account: Text,
          other_account: Text,
          amount: Decimal,
        }),
      )
      .describe('Newest first. A transfer between two covered accounts has two entries.'),
    total: SumSchema,
    next_page_token: NextPageToken,
    ...POSITION_FIELDS,
  }),
);

const SUMS_PARAMETERS = {
  ...PATTERN_PARAMETER,
  ...SUBACCOUNTS_PARAMETER,
  sum_by: optionalList(
    'Required: up to three keys of labels, and `day`, `week`, `month`, `quarter` or `year`, such as `product,day`.',
  ),
  from: optionalText('Start of the range: a date or a time.'),
  ...RANGE_PARAMETERS,
  ...LABEL_FILTER,
};
const { base: _base, rates: _rates, ledgers: _ledgers, ...ONE_LEDGER_PARAMETERS } = SUMS_PARAMETERS;

function parseQuestion(query: URLSearchParams): Omit<LabelSumsRequest, 'conversion'> {
  return {
    ...parseRange(query),
    pattern: query.get('pattern') ?? '',
    subaccounts: parseSubaccounts(query),
    sumBy: query.getAll('sum_by').flatMap(splitList),
    labels: labelFilterOf(labelsInQuery(query)),
  };
}

function parseValues(text: string): (string | null)[] {
  try {
    // Postgres refuses text with U+0000, which no label has.
    return ValuesSchema.refine((values) => !values.join().includes('\0')).parse(JSON.parse(text));
  } catch {
    throw invalid('values', 'QUERY_INVALID', 'values must be those of a row, as JSON, such as ["2026-05",null].');
  }
}

export const SUM_ROUTES = [
  route('GET /api/v1/sums', {
    id: 'getSums',
    summary: 'Sum the transfers of accounts by label and by period',
    permission: READ_ACCOUNTS,
    query: SUMS_PARAMETERS,
    responses: { 200: ['The sums.', SumsSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const { query } = request;
      const question = { ...parseQuestion(query), conversion: parseConversion(query) };
      const { value, position } = await readLabelSums(node.ledger, question, consistencyOf(query), request);
      return ok({ ...value, sum_by: question.sumBy, ...position });
    },
  }),
  route('GET /api/v1/sums/entries', {
    id: 'listSumEntries',
    summary: 'List the debits and credits of one row of the sums; all pages add up to `total`',
    permission: READ_ACCOUNTS,
    query: {
      ...ONE_LEDGER_PARAMETERS,
      values: Text.meta({ description: 'The `values` of the row, as JSON.', examples: ['["pro"]'] }),
      ...PAGE_PARAMETERS,
    },
    responses: { 200: ['One page.', SumEntryPageSchema], 404: 'There is no such ledger.' },
    async handle(request, { node, limits }) {
      const { query } = request;
      const question = {
        ...parseQuestion(query),
        values: parseValues(query.get('values') ?? ''),
        pageSize: checkedPageSize(wholeNumber(query, 'page_size'), limits),
        pageToken: query.get('page_token') ?? '',
      };
      const { value, position } = await readSumEntries(node.ledger, question, consistencyOf(query), request);
      const { ledger, total, nextPageToken } = value;
      const entries = value.entries.map(({ otherAccount, ...entry }) => ({ ...entry, other_account: otherAccount }));
      return ok({ ledger, values: question.values, entries, total, next_page_token: nextPageToken, ...position });
    },
  }),
];
