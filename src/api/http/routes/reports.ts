/** Totals over a pattern of names, and the financial reports. */
import { z } from 'zod';
import { exportTrialBalance } from '../../../books/trial-balance/export-trial-balance';
import { CLOSE_CAUSES } from '../../../proto/close-causes';
import { READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { type Conversion } from '../../../service/accounting/conversion';
import { readConvertedReport } from '../../../service/accounting/converted-reports';
import { type ReportKind } from '../../../service/accounting/report-rows';
import { readReport, type ReportRequest } from '../../../service/accounting/reports';
import { readTotals } from '../../../service/accounting/totals';
import { invalid } from '../../../service/errors';
import { splitList, splitRates } from '../../../text/rates';
import {
  POINT_IN_TIME_PARAMETERS,
  parsePointInTime,
  parseSubaccounts,
  SUBACCOUNTS_PARAMETER,
  parseTime,
  parseTimeBasis,
} from '../history-query';
import {
  CONSISTENCY_PARAMETERS,
  consistencyOf,
  enumParameter,
  optionalList,
  optionalText,
  wholeNumber,
} from '../query';
import { ok } from '../reply';
import { route, type Route } from '../route';
import { Decimal, Integer, Microseconds, namedSchema, POSITION_FIELDS, Text } from '../schemas';
import { AccountType } from './charts';

const LEDGER_PARAMETER = { ledger: Text.meta({ description: 'Code of the ledger.', examples: ['USD'] }) };
export const PATTERN_PARAMETER = {
  pattern: Text.meta({
    description: 'A name in which `*` stands for one segment.',
    examples: ['sellers:*:payable'],
  }),
};

export const TotalsSchema = namedSchema(
  'Totals',
  z.object({
    ledger: Text,
    pattern: Text,
    accounts: Integer.describe('The number of matching accounts.'),
    debits_posted: Decimal,
    credits_posted: Decimal,
    posted: Decimal.describe('Credits minus debits.'),
    debits_pending: Decimal.optional().describe('The debits on hold. Only current totals have this and the next two.'),
    credits_pending: Decimal.optional(),
    available: Decimal.optional().describe('`posted` less `debits_pending`. It includes no overdrafts.'),
    ...POSITION_FIELDS,
  }),
);

const ReportRowSchema = namedSchema(
  'ReportRow',
  z.object({
    name: Text,
    type: AccountType.nullable().describe('Null if the accounts have no type, or several.'),
    accounts: Integer,
    opening: Decimal.describe('Credits minus debits before the range.'),
    debits: Decimal,
    credits: Decimal,
    closing: Decimal.describe('Credits minus debits at the end of the range.'),
    amount: Decimal.describe(
      'The closing balance, or the change in an income statement, on the normal side of the type.',
    ),
  }),
);

export const CONVERSION_FIELD = {
  conversion: z
    .object({ base: Text, rates: z.array(z.object({ ledger: Text, rate: Decimal })) })
    .optional()
    .describe('In a report in a base currency, the rate of each ledger that it covers.'),
};

export const ReportSchema = namedSchema(
  'Report',
  z.object({
    ledger: Text.describe('The ledger, or the base currency.'),
    rows: z
      .array(ReportRowSchema)
      .describe('Ordered by name. At most 10,000. A row `rounding` of 0 accounts may follow.'),
    types: z.array(ReportRowSchema).describe('One row for each type that occurs in `rows`.'),
    total: ReportRowSchema,
    net_income: Decimal.describe('Income minus expenses: within the range, or up to its end in a balance sheet.'),
    closed: z.boolean().describe('Whether the whole range lies in closed periods.'),
    uncovered: z
      .object({ accounts: Integer, names: z.array(Text).describe('The first 100, shortened to `depth`.') })
      .describe('The accounts with postings that match no entry of the chart.'),
    earnings: z
      .object({ year_start: Microseconds, retained: Decimal, current_year: Decimal })
      .optional()
      .describe('In a report with a fiscal year, the net income from before that year and from within it.'),
    ...CONVERSION_FIELD,
    branches: z
      .array(
        z.object({
          name: Text,
          rows: z
            .array(ReportRowSchema)
            .describe('The account with this name, the groups of the next level, and any `rounding` of 0 accounts.'),
          too_large: z.boolean().optional().describe('Present instead of the rows if they are more than 10,000.'),
        }),
      )
      .optional()
      .describe('With `expand`: the parts of each named row. They reflect the same state as `rows`, and add up.'),
    ...POSITION_FIELDS,
  }),
);

export const RANGE_PARAMETERS = {
  ledger: Text.optional().meta({ description: 'Code of the ledger. Give this or `base`.', examples: ['USD'] }),
  base: optionalText('Code of the ledger into whose currency several ledgers are converted.'),
  rates: optionalList('With `base`: what one unit of each other ledger is worth, such as `JPY:0.0061,USD:0.92`.'),
  ledgers: optionalList('With `base`: the ledgers to cover, such as `EUR,JPY`. Default: all that you may read.'),
  to: optionalText('End of the range, exclusive: a date or a time.'),
  time_zone: optionalText(
    'The zone of dates, and of times without an offset, such as Europe/Paris. Default: that of the ledger.',
  ),
  by: z.enum(['posting', 'effective']).default('effective').describe('Which time of a transfer counts.'),
  ...CONSISTENCY_PARAMETERS,
};

const END_TIME_PARAMETERS = {
  ...RANGE_PARAMETERS,
  depth: z.int().min(0).max(64).optional().describe('Groups accounts by this many segments of their names.'),
  prefix: optionalText('Only accounts whose names begin with this text.'),
  expand: optionalList(
    'With `depth`: up to 50 rows, of the report or of a branch, whose parts are added as `branches`.',
  ),
  accept: z
    .array(z.enum(CLOSE_CAUSES))
    .optional()
    .describe('Gives the report although these causes make its profit wrong.'),
};

export function parseRange(
  query: URLSearchParams,
): Pick<ReportRequest, 'ledger' | 'from' | 'to' | 'by'> & { timeZone: string } {
  return {
    ledger: query.get('ledger') ?? '',
    from: parseTime(query.get('from'), 'from', query.get('time_zone')),
    to: parseTime(query.get('to'), 'to', query.get('time_zone')),
    timeZone: query.get('time_zone') ?? '',
    by: parseTimeBasis(query) ?? 'effective',
  };
}

export function parseConversion(query: URLSearchParams): Conversion | undefined {
  if (!['base', 'rates', 'ledgers'].some((name) => query.has(name))) return undefined;
  return {
    base: query.get('base') ?? '',
    rates: query.getAll('rates').flatMap(splitRates),
    ledgers: query.getAll('ledgers').flatMap(splitList),
  };
}

function reportRoute(kind: ReportKind, id: string, summary: string): Route {
  return route(`GET /api/v1/reports/${kind}`, {
    id,
    summary,
    permission: READ_ACCOUNTS,
    query:
      kind === 'balance-sheet'
        ? {
            ...END_TIME_PARAMETERS,
            fiscal_year_start: optionalText('The month and day on which the fiscal year begins. Default: 01-01.'),
          }
        : {
            ...END_TIME_PARAMETERS,
            from: optionalText('Start of the range: a date or a time.'),
            ...(kind === 'trial-balance' && {
              fiscal_year_start: optionalText(
                'A month and day, such as 01-01. Earlier years become retained earnings.',
              ),
              format: z
                .enum(['json', 'csv'])
                .default('json')
                .describe(
                  'CSV has any number of rows. Its last row has the name `(end of N rows)`, and amounts of zero.',
                ),
              details: z.boolean().default(false).describe('Adds the columns `description` and `labels` to CSV.'),
            }),
          },
    responses: {
      200:
        kind === 'trial-balance'
          ? ['The report. The connection is closed early if a CSV file cannot be completed.', ReportSchema, 'text/csv']
          : ['The report.', ReportSchema],
      404: 'There is no such ledger.',
      422: 'The books are incomplete, so the profit would be wrong.',
    },
    async handle(request, { node }) {
      const { query } = request;
      const reportRequest = {
        kind,
        ...parseRange(query),
        fiscalYearStart: query.get('fiscal_year_start') ?? '',
        depth: wholeNumber(query, 'depth'),
        prefix: query.get('prefix') ?? '',
        expand: query.getAll('expand'),
        accept: query.getAll('accept').flatMap((causes) => causes.split(',')),
      };
      const conversion = parseConversion(query);
      const details = enumParameter(query, 'details', ['false', 'true']) === 'true';
      if (enumParameter(query, 'format', ['json', 'csv']) === 'csv') {
        const file = { report: reportRequest, conversion, details, consistency: consistencyOf(query) };
        return {
          contentType: 'text/csv; charset=utf-8',
          parts: (signal: AbortSignal) => exportTrialBalance(node.ledger, file, { ...request, signal }),
        };
      }
      if (details) throw invalid('details', 'FILTER_INVALID', 'Only CSV has details. Add format=csv.');
      const { value, position } = await (conversion
        ? readConvertedReport(node.ledger, reportRequest, conversion, consistencyOf(query), request)
        : readReport(node.ledger, reportRequest, consistencyOf(query), request));
      return ok({ ledger: conversion?.base ?? reportRequest.ledger, ...value, ...position });
    },
  });
}

export const REPORT_ROUTES = [
  route('GET /api/v1/totals', {
    id: 'getTotals',
    summary: 'Sum the balances of the accounts whose names match a pattern',
    permission: READ_ACCOUNTS,
    query: {
      ...LEDGER_PARAMETER,
      ...PATTERN_PARAMETER,
      ...SUBACCOUNTS_PARAMETER,
      ...POINT_IN_TIME_PARAMETERS,
      ...CONSISTENCY_PARAMETERS,
    },
    responses: { 200: ['The totals.', TotalsSchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const { query } = request;
      const selection = { ledger: query.get('ledger') ?? '', pattern: query.get('pattern') ?? '' };
      const at = parsePointInTime(query);
      const { value, position } = await readTotals(
        node.ledger,
        { ...selection, at, subaccounts: parseSubaccounts(query), withHeld: true },
        consistencyOf(query),
        request,
      );
      return ok({ ...selection, ...value, ...position });
    },
  }),
  reportRoute('trial-balance', 'getTrialBalance', 'Get opening balances, debits, credits and closing balances'),
  reportRoute('balance-sheet', 'getBalanceSheet', 'Get assets, liabilities and equity'),
  reportRoute('income', 'getIncomeStatement', 'Get the income and the expenses within a range'),
];
