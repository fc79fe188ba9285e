/** `/api/v1/ledgers/{code}/chart`: the chart of accounts of a ledger. */
import { z } from 'zod';
import { ACCOUNT_TYPES } from '../../../ledger/accounting/chart';
import { CREATE_LEDGERS, READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { type ChartEntrySpec, getChart, setChart } from '../../../service/accounting/charts';
import * as field from '../fields';
import { CONSISTENCY_PARAMETERS, consistencyOf, optionalText } from '../query';
import { ok } from '../reply';
import { requestBody } from '../request-body';
import { route } from '../route';
import { limitMeta, namedSchema, POSITION_FIELDS, Text } from '../schemas';
import { SpendingLimitSchema, parseSpendingLimits, spendingLimitsField } from '../json/spending-json';

export const AccountType = z.enum(ACCOUNT_TYPES);
const LIMIT_DESCRIPTION =
  'The limit of new accounts: a decimal, or `none` for no limit. If omitted, that of the ledger.';

const ChartEntryRequest = requestBody('ChartEntryRequest', {
  pattern: field.text('sellers:*:payable').describe('An account name in which `*` stands for one segment.'),
  type: field.oneOf(ACCOUNT_TYPES),
  auto_open: field.flag.optional().describe('Accounts are opened on first use. If omitted, as in the ledger.'),
  min_balance: field.text('0').nullish().meta(limitMeta(LIMIT_DESCRIPTION)),
  max_balance: field.text('100').nullish().meta(limitMeta(LIMIT_DESCRIPTION)),
  spending_limits: spendingLimitsField
    .optional()
    .describe('For all matching accounts without their own, including those that are already open.'),
  locked: field.flag
    .optional()
    .describe('Only an administrator can give these accounts other limits, or change the chart.'),
});

const ChartRequest = requestBody(
  'ChartRequest',
  {
    strict: field.flag
      .optional()
      .describe('Refuses a new name that matches no pattern. If omitted, it stays as it is.'),
    accounts: field.listOf(ChartEntryRequest).describe('At most 500. The first matching entry applies.'),
    replace_limits: field.flag
      .default(false)
      .describe(
        'Allows the chart to drop spending limits, and an entry to hide the limits or the lock of a later one.',
      ),
  },
  { example: { strict: false, accounts: [{ pattern: 'sellers:*:payable', type: 'liability', auto_open: true }] } },
);

const ChartEntrySchema = z.object({
  pattern: Text,
  type: AccountType,
  auto_open: z.boolean(),
  min_balance: Text,
  max_balance: Text,
  spending_limits: z.array(SpendingLimitSchema).optional(),
  locked: z.boolean().optional(),
});
export const ChartSchema = namedSchema(
  'Chart',
  z.object({ strict: z.boolean(), accounts: z.array(ChartEntrySchema), ...POSITION_FIELDS }),
);

export const CHART_ROUTES = [
  route('POST /api/v1/ledgers/{code}/chart', {
    id: 'setChart',
    isChange: true,
    summary: 'Replace the chart of accounts; only its spending limits affect existing accounts',
    permission: CREATE_LEDGERS,
    body: ChartRequest,
    responses: { 200: ['The chart, with the defaults filled in.', ChartSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const { accounts, ...chart } = request.body;
      const { value, position } = await setChart(
        node,
        request.params.code,
        { ...chart, accounts: accounts.map(entryOf) },
        request,
      );
      return ok({ ...value, ...position });
    },
  }),
  route('GET /api/v1/ledgers/{code}/chart', {
    id: 'getChart',
    summary: 'Get the chart of accounts',
    permission: READ_ACCOUNTS,
    query: {
      account: optionalText('Returns only the entry for this account. Permission to read it is then enough.'),
      ...CONSISTENCY_PARAMETERS,
    },
    responses: { 200: ['The chart. It has no entries if none was set.', ChartSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const selection = { code: request.params.code, account: request.query.get('account') ?? '' };
      const { value, position } = await getChart(node, selection, consistencyOf(request.query), request);
      return ok({ ...value, ...position });
    },
  }),
];

function entryOf(item: unknown, i: number): ChartEntrySpec {
  const { min_balance: min, max_balance: max, ...entry } = ChartEntryRequest.parse(item, `in accounts[${i}]`);
  return {
    ...entry,
    spending_limits: parseSpendingLimits(entry.spending_limits ?? [], `accounts[${i}].spending_limits`),
    min_balance: min === null ? 'none' : min,
    max_balance: max === null ? 'none' : max,
  };
}
