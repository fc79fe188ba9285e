/** Reconciliation with a bank statement, and the export of a journal. */
import { z } from 'zod';
import { MAX_UPLOAD_BYTES } from '../../../proto/field-limits';
import { READ_ACCOUNTS, RECONCILE } from '../../../security/permissions/call-permissions';
import { invalid } from '../../../service/errors';
import { exportJournal } from '../../../books/journal/export-journal';
import { JOURNAL_FORMATS } from '../../../books/journal/journal-format';
import { DOUBTS } from '../../../books/reconciliation/doubts';
import { DEFAULT_DAYS, MAX_DAYS, reconcile, type ReconciliationPart } from '../../../books/reconciliation/reconcile';
import { type Decisions } from '../../../books/reconciliation/reconciliation-types';
import { parseTime } from '../history-query';
import {
  CONSISTENCY_PARAMETERS,
  consistencyOf,
  enumParameter,
  optionalList,
  optionalText,
  wholeNumber,
} from '../query';
import { route } from '../route';
import { Decimal, Integer, namedSchema, POSITION_FIELDS, Text } from '../schemas';

const SIDES = ['debit', 'credit'] as const;
const LINE_FIELDS = {
  line: Integer.describe('The line number in the file.'),
  key: Text.describe('The line number, followed by a position such as `.2` if that line has several payments.'),
  date: Text.nullable(),
  amount: Decimal,
  text: Text,
};

export const ReconciliationSchema = namedSchema(
  'Reconciliation',
  z
    .object({
      account: Text,
      ledger: Text,
      money_in: z.enum(SIDES).describe('The side of the account on which money that the bank received is booked.'),
      balances: z.object({
        bank: Decimal.nullable().describe('The closing balance of the statement, if it has one.'),
        ledger: Decimal.describe("The balance at the end of the statement's last day."),
        difference: Decimal.nullable().describe('`bank` minus `ledger`.'),
        only_at_bank: Decimal,
        only_in_ledger: Decimal,
        dated_later: Decimal.describe('The sum of the matched transfers that are dated after the statement.'),
        unexplained: Decimal.nullable().describe('The part of the difference that is from before the statement.'),
      }),
      report: z.object({
        first_day: Text.nullable(),
        last_day: Text.nullable(),
        deposits_in_transit: Decimal,
        payments_in_transit: Decimal,
        adjusted_bank: Decimal.nullable().describe('`bank` plus the items in transit.'),
        adjusted_ledger: Decimal.describe('`ledger` plus `only_at_bank` and `dated_later`.'),
        earlier_unmatched: Integer.describe('The number of unmatched transfers before the statement.'),
        is_earlier_partial: z
          .boolean()
          .describe('Whether the search ended before the oldest transfer, so that there may be more.'),
      }),
      applied: z.object({ labelled: Integer, booked: Integer }).nullable(),
      matched: z
        .array(z.object({ ...LINE_FIELDS, transfer: Text, by: z.enum(['earlier', 'reference', 'amount']) }))
        .describe("A line that matches several transfers has one row for each, with that transfer's amount."),
      only_at_bank: z.array(
        z.object({
          ...LINE_FIELDS,
          doubt: z.enum(DOUBTS).nullable(),
          candidates: z.array(Text).describe('The ids of up to 10 transfers or holds that could explain the line.'),
        }),
      ),
      only_in_ledger: z
        .array(z.object({ transfer: Text, date: Text, amount: Decimal }))
        .describe('Includes the transfers that are still outstanding from before the statement.'),
      refused: z
        .array(z.object({ line: Integer, result: Text, message: Text }))
        .describe('The lines that could not be labelled or booked.'),
      ...POSITION_FIELDS,
    })
    .describe('Amounts are positive for money that the bank received.'),
);

/** Writes the parts as one JSON object. */
async function* asJson(parts: AsyncIterable<ReconciliationPart>): AsyncGenerator<string> {
  let currentListName: string | undefined;
  for await (const part of parts) {
    if ('summary' in part) yield JSON.stringify({ ...part.summary, ...part.position }).slice(0, -1);
    else {
      const jsonPrefix =
        part.list === currentListName ? ',' : `${currentListName === undefined ? '' : ']'},"${part.list}":[`;
      yield jsonPrefix + JSON.stringify(part.rows).slice(1, -1);
      currentListName = part.list;
    }
  }
  yield ']}';
}

function decisionsOf(query: URLSearchParams): Decisions {
  const match = query.getAll('match').map((pair) => {
    const [, line, transfer] = /^([^=]+)=(.+)$/.exec(pair) ?? [];
    if (line && transfer) return { line, transfer };
    throw invalid('match', 'QUERY_INVALID', 'match must name a line and a transfer, as in 4=INV-17.');
  });
  return {
    match,
    confirm: query.getAll('confirm'),
    unmatch: query.getAll('unmatch'),
    bookLines: query.getAll('book_lines'),
  };
}

export const RECONCILIATION_ROUTES = [
  route('POST /api/v1/accounts/{name}/reconcile', {
    id: 'reconcile',
    summary: 'Match a bank statement to the transfers of an account, and explain the difference',
    permission: RECONCILE,
    isChange: true,
    query: {
      days: Integer.min(0)
        .max(MAX_DAYS)
        .default(DEFAULT_DAYS)
        .describe('How many days apart a line and a transfer may be to match by amount.'),
      money_in: z.enum(SIDES).optional().describe('The side on which the account books money that comes in.'),
      apply: z.boolean().default(false).describe('Whether to store the matches as labels.'),
      book: optionalText('With `apply`: the account against which lines without a candidate are booked.'),
      confirm: optionalList('Instead of `apply`: the `key` of a line whose proposed match is stored.'),
      match: optionalList(
        'Instead of `apply`: a match to store, as `KEY=TRANSFER`. Repeat a key for a batch, or a transfer for instalments.',
      ),
      unmatch: optionalList('Instead of `apply`: the `key` of a line whose match is undone.'),
      book_lines: optionalList(
        'Instead of `apply`: the `key` of a line to book against `book`, even if it is in doubt.',
      ),
      profile: optionalText('The name of a built-in profile, or a profile as YAML or JSON.'),
      options: optionalText('Options of `ledger import` that override the profile, as JSON: `{"dates": "dmy"}`.'),
      format: z.enum(['csv', 'ndjson']).optional().describe('By default, the format is detected.'),
      sheet: optionalText('The sheet of a workbook. By default, the first one is read.'),
      derive_ids: optionalText('The namespace for the ids of rows that have none.'),
    },
    file: {
      description: 'The statement, in any format that `ledger import` reads. It may be compressed with gzip.',
      maxBytes: MAX_UPLOAD_BYTES,
    },
    responses: { 200: ['The result.', ReconciliationSchema], 404: 'There is no such account.' },
    handle(context, services) {
      const { query, params, file } = context;
      const text = (name: string): string => query.get(name) ?? '';
      const request = {
        account: params.name,
        file,
        reading: {
          profile: text('profile'),
          options: text('options'),
          format: text('format'),
          sheet: text('sheet'),
          deriveIds: text('derive_ids'),
        },
        days: query.has('days') ? wholeNumber(query, 'days') : DEFAULT_DAYS,
        moneyIn: enumParameter(query, 'money_in', SIDES),
        apply: enumParameter(query, 'apply', ['true', 'false']) === 'true',
        book: text('book'),
        decisions: decisionsOf(query),
      };
      return {
        contentType: 'application/json',
        parts: (signal: AbortSignal) => asJson(reconcile(services, request, { ...context, signal })),
      };
    },
  }),
  route('GET /api/v1/ledgers/{code}/journal', {
    id: 'exportJournal',
    summary: 'Export the transfers of a ledger as a journal with balance assertions',
    permission: READ_ACCOUNTS,
    query: {
      format: z
        .enum(JOURNAL_FORMATS)
        .meta({ description: 'The program that reads the journal.', examples: ['hledger'] }),
      from: optionalText('The first effective time. Earlier transfers become opening balances.'),
      to: optionalText('The effective time before which the journal ends.'),
      fiscal_year_start: optionalText(
        'The month and day on which the fiscal year begins. Default: 01-01, unless the range is one year.',
      ),
      time_zone: optionalText(
        'The zone of dates, and of times without an offset, such as Europe/Paris. Default: that of the ledger.',
      ),
      ...CONSISTENCY_PARAMETERS,
    },
    responses: {
      200: ['The journal. The connection is closed early if it cannot be completed.', 'text/plain'],
      404: 'There is no such ledger.',
    },
    handle(context, { node }) {
      const { query, params } = context;
      const request = {
        ledger: params.code,
        format: query.get('format') ?? '',
        from: parseTime(query.get('from'), 'from', query.get('time_zone')),
        to: parseTime(query.get('to'), 'to', query.get('time_zone')),
        timeZone: query.get('time_zone') ?? '',
        fiscalYearStart: query.get('fiscal_year_start') ?? '',
        consistency: consistencyOf(query),
      };
      return {
        contentType: 'text/plain; charset=utf-8',
        parts: (signal: AbortSignal) => exportJournal(node, request, { ...context, signal }),
      };
    },
  }),
];
