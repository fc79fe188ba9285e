/** Sums by label, day and month. */
import { z } from 'zod';
import { READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { readLabelSums } from '../../../service/accounting/label-sums';
import { labelFilterOf } from '../../../service/ledger/label-items';
import { splitList } from '../../../text/rates';
import { parseSubaccounts, SUBACCOUNTS_PARAMETER } from '../history-query';
import { labelsInQuery } from '../json/label-json';
import { consistencyOf, LABEL_FILTER, optionalList, optionalText } from '../query';
import { ok } from '../reply';
import { route } from '../route';
import { Decimal, Integer, namedSchema, POSITION_FIELDS, Text } from '../schemas';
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

export const SUM_ROUTES = [
  route('GET /api/v1/sums', {
    id: 'getSums',
    summary: 'Sum the transfers of accounts by label, day and month',
    permission: READ_ACCOUNTS,
    query: {
      ...PATTERN_PARAMETER,
      ...SUBACCOUNTS_PARAMETER,
      sum_by: optionalList('Required: up to three keys of labels, and `day` or `month`, such as `product,day`.'),
      from: optionalText('Start of the range: a date or a time.'),
      ...RANGE_PARAMETERS,
      ...LABEL_FILTER,
    },
    responses: { 200: ['The sums.', SumsSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const { query } = request;
      const sumBy = query.getAll('sum_by').flatMap(splitList);
      const question = {
        ...parseRange(query),
        pattern: query.get('pattern') ?? '',
        subaccounts: parseSubaccounts(query),
        sumBy,
        labels: labelFilterOf(labelsInQuery(query)),
        conversion: parseConversion(query),
      };
      const { value, position } = await readLabelSums(node.ledger, question, consistencyOf(query), request);
      return ok({ ...value, sum_by: sumBy, ...position });
    },
  }),
];
