/** Search, and the summaries that the console shows. */
import { z } from 'zod';
import { MONITORING, READ_ACCOUNTS, READ_LIST } from '../../../security/permissions/call-permissions';
import { readActivity } from '../../../service/accounting/activity';
import { MAX_MATCHES, search } from '../../../service/history/search';
import { ACCOUNT_VIEW } from '../json/account-json';
import { parseTime } from '../history-query';
import { optionalText } from '../query';
import { ok } from '../reply';
import { route } from '../route';
import { Decimal, Integer, Microseconds, namedSchema, Text } from '../schemas';
import { STORED_TRANSFER_VIEW } from '../json/transfer-json';

export const SearchResultsSchema = namedSchema(
  'SearchResults',
  z.object({
    accounts: z.array(z.object(ACCOUNT_VIEW.shape)).describe(`At most ${MAX_MATCHES}.`),
    transfers: z
      .array(z.object(STORED_TRANSFER_VIEW.shape))
      .describe(`Of at most ${MAX_MATCHES} transactions or single transfers.`),
    retired_before: Microseconds.optional().describe(
      'Present if the transfers before this time are retired, and were not searched.',
    ),
  }),
);

export const ActivitySchema = namedSchema(
  'Activity',
  z.object({
    days: z
      .array(z.object({ day: Text, transfers: Integer, amount: Decimal }))
      .describe('The money that moved on each day, by effective time.'),
    refusals: z.array(z.object({ result: Text, transfers: Integer })).describe('The most frequent first.'),
    holds: z.object({ count: Integer, amount: Decimal }).describe('All open holds, however old.'),
    complete: z
      .boolean()
      .describe('False if the range has more records than the query reads. The oldest are then left out.'),
  }),
);

const LatencySchema = z.number().nullable().describe('Of the writes that this node received; null if there were none.');

const SampleSchema = z.object({
  time: Microseconds,
  records_per_second: z.number().describe('In all Raft groups on this node.'),
  write_p50_ms: LatencySchema,
  write_p99_ms: LatencySchema,
  unapplied_entries: Integer,
  projection_lag_records: Integer.nullable(),
  free_bytes: Integer.nullable(),
});

export const MetricsHistorySchema = namedSchema(
  'MetricsHistory',
  z.object({ node: Text, samples: z.array(SampleSchema) }),
);

export const OVERVIEW_ROUTES = [
  route('GET /api/v1/search', {
    id: 'search',
    summary: 'Find accounts and transfers by a part of a name, an id or a label value',
    permission: READ_LIST,
    query: { q: Text.meta({ description: 'The text to search for.', examples: ['1234'] }) },
    responses: { 200: ['The closest matches.', SearchResultsSchema] },
    async handle(request, { node }) {
      const { accounts, transfers, retiredBefore } = await search(node.ledger, request.query.get('q') ?? '', request);
      return ok({
        accounts: accounts.map(ACCOUNT_VIEW.json),
        transfers: transfers.map(STORED_TRANSFER_VIEW.json),
        retired_before: retiredBefore,
      });
    },
  }),
  route('GET /api/v1/ledgers/{code}/activity', {
    id: 'getActivity',
    summary: 'Get the volume by day, the refusals by reason and the open holds of a ledger',
    permission: READ_ACCOUNTS,
    query: {
      from: optionalText('Start of the range: a date or a time.'),
      time_zone: optionalText('The zone of `from` and of the days. Default: that of the ledger.'),
    },
    responses: { 200: ['The activity.', ActivitySchema], 404: 'There is no such ledger.' },
    async handle(request, { node }) {
      const zone = request.query.get('time_zone') ?? '';
      const from = parseTime(request.query.get('from'), 'from', zone) ?? 0;
      return ok(await readActivity(node.ledger, request.params.code, from, request, zone));
    },
  }),
  route('GET /api/v1/cluster/history', {
    id: 'getMetricsHistory',
    summary: "Get this node's main metrics for the last hour, or since it started",
    permission: MONITORING,
    responses: { 200: ['One sample for every five seconds, oldest first.', MetricsHistorySchema] },
    handle: (_, { node, metrics }) => ok({ node: node.cluster.info.nodeName, samples: metrics.samples }),
  }),
];
