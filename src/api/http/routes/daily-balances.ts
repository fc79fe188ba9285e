/** The closing balance of each day in a range (docs/history.md). */
import { z } from 'zod';
import { READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { type DailyBalance, readDailyBalances } from '../../../service/history/daily-balances';
import { parseTimeBasis, POINT_IN_TIME_PARAMETERS } from '../history-query';
import { CONSISTENCY_PARAMETERS, consistencyOf, optionalText, PAGE_PARAMETERS, wholeNumber } from '../query';
import { ok } from '../reply';
import { route } from '../route';
import { Decimal, namedSchema, NextPageToken, POSITION_FIELDS, Text, view } from '../schemas';

const DAY_VIEW = view<DailyBalance>()({
  day: [Text.meta({ examples: ['2024-05-31'] }), ({ day }) => day],
  posted: [Decimal.describe('Credits minus debits at the end of the day.'), ({ posted }) => posted],
  debits_posted: [Decimal, ({ debitsPosted }) => debitsPosted],
  credits_posted: [Decimal, ({ creditsPosted }) => creditsPosted],
});

const DailyBalancesSchema = namedSchema(
  'DailyBalances',
  z.object({
    ledger: Text,
    days: z.array(namedSchema('DailyBalance', z.object(DAY_VIEW.shape))),
    next_page_token: NextPageToken,
    ...POSITION_FIELDS,
  }),
);

export const DAILY_BALANCES_ROUTE = route('GET /api/v1/daily-balances', {
  id: 'getDailyBalances',
  summary: 'Get the closing balance of each day, for an account or a pattern',
  permission: READ_ACCOUNTS,
  query: {
    account: optionalText('The name of an account. Give this, or `ledger` and `pattern`.'),
    ledger: optionalText('The ledger of the accounts that match `pattern`.'),
    pattern: optionalText('A name in which `*` stands for one segment. The balances of its accounts are summed.'),
    from: Text.meta({ description: 'The first day.', examples: ['2024-05-01'] }),
    to: optionalText('The day after the last one. By default, the last day is today.'),
    time_zone: optionalText(
      'The zone whose midnight ends each day, such as Europe/Paris. Default: that of the ledger.',
    ),
    by: POINT_IN_TIME_PARAMETERS.by,
    ...PAGE_PARAMETERS,
    ...CONSISTENCY_PARAMETERS,
  },
  responses: { 200: ['One page, oldest day first.', DailyBalancesSchema], 404: 'There is no such account or ledger.' },
  async handle(request, { node, limits }) {
    const { query } = request;
    const text = (name: string): string => query.get(name) ?? '';
    const days = {
      account: text('account'),
      ledger: text('ledger'),
      pattern: text('pattern'),
      from: text('from'),
      to: text('to'),
      timeZone: text('time_zone'),
      by: parseTimeBasis(query),
      pageSize: wholeNumber(query, 'page_size'),
      pageToken: text('page_token'),
    };
    const { value, position } = await readDailyBalances(node.ledger, days, consistencyOf(query), limits, request);
    const { ledger, nextPageToken } = value;
    return ok({ ledger, days: value.days.map(DAY_VIEW.json), next_page_token: nextPageToken, ...position });
  },
});
