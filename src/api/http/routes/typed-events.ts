/** `/api/v1/events`: one event for each request, in pages or as a stream. */
import { z } from 'zod';
import { type Limits } from '../../../group/limits';
import { eventJson } from '../../../proto/event-json';
import { READ_LIST } from '../../../security/permissions/call-permissions';
import { EventFilter } from '../../../service/events/event-filter';
import { type EventQuery, listEvents } from '../../../service/events/list-events';
import { watchEvents } from '../../../service/events/watch-events';
import { checkedPageSize } from '../../../service/page-token';
import { EventSchema } from '../event-schema';
import { resumePointOf } from '../event-source';
import type { EventStream } from '../event-stream';
import { parseTime } from '../history-query';
import { PAGE_PARAMETERS, enumParameter, optionalList, optionalText, wholeNumber } from '../query';
import { ok } from '../reply';
import { route } from '../route';
import { Text, namedSchema } from '../schemas';

const EVENT_PARAMETERS = {
  after: optionalText('A cursor, or `latest` for new events only. If omitted, the oldest retained event comes first.'),
  from_time: optionalText('Instead of `after`: begin at this time.'),
  time_zone: optionalText('The zone of `from_time`, if that has no offset. Default: that of the ledgers.'),
  type: optionalList('Only these types, such as `transfer.posted` or `transaction.*`.'),
  account: optionalList('Only events that concern one of these accounts, or patterns such as `wallets:*`.'),
  ledger: optionalList('Only events of these ledgers.'),
};
const INVALID_REQUEST = 'The request is invalid, or the events after the cursor are no longer retained.';

const EventPageSchema = namedSchema(
  'EventPage',
  z.object({
    events: z.array(EventSchema),
    next_cursor: Text.describe('Pass it as `after` to continue, on any node. It is never empty.'),
    has_more: z
      .boolean()
      .describe('False if the page has reached everything that was acknowledged before the request.'),
  }),
);

export const TYPED_EVENT_ROUTES = [
  route('GET /api/v1/events', {
    id: 'listEvents',
    summary: 'List the events after a cursor',
    permission: READ_LIST,
    query: {
      ...EVENT_PARAMETERS,
      page_size: PAGE_PARAMETERS.page_size,
      newest_first: z
        .boolean()
        .default(false)
        .describe('Reverses the order. `after` then continues with older events, and `from_time` ends the list.'),
    },
    responses: { 200: ['The events that the caller may read.', EventPageSchema], 400: INVALID_REQUEST },
    async handle(request, { node, limits }) {
      const page = await listEvents(node.ledger, eventQueryOf(request.query, limits), request);
      return ok({ ...page, events: page.events.map(eventJson) });
    },
  }),
  route('GET /api/v1/events/stream', {
    id: 'watchEvents',
    summary: 'Stream the events after a cursor as server-sent events',
    permission: READ_LIST,
    query: EVENT_PARAMETERS,
    responses: {
      200: ['Messages whose data is an `Event`, and whose id is its cursor.', 'text/event-stream'],
      400: INVALID_REQUEST,
    },
    async handle(request, { node, limits }) {
      const { lease } = request;
      lease.becomeStream();
      const { lastEventId, firstAttemptAt } = resumePointOf(request.lastEventId);
      const given = eventQueryOf(request.query, limits);
      const query = {
        ...given,
        ...(firstAttemptAt !== undefined && given.after === 'latest' && { after: '', fromTime: firstAttemptAt }),
        ...(lastEventId && { after: lastEventId, fromTime: undefined }),
      };
      const pages = await watchEvents(node.ledger, query, request, lease);
      const follow = async (stream: EventStream): Promise<void> => {
        for await (const { events, next_cursor: next } of pages(stream.signal)) {
          for (const event of events) await stream.send({ id: event.cursor, data: eventJson(event) });
          if (events.at(-1)?.cursor !== next) await stream.send({ id: next });
        }
      };
      return { follow };
    },
  }),
];

function eventQueryOf(query: URLSearchParams, limits: Limits): EventQuery {
  const criteria = { types: query.getAll('type'), accounts: query.getAll('account'), ledgers: query.getAll('ledger') };
  return {
    after: query.get('after') ?? '',
    fromTime: parseTime(query.get('from_time'), 'from_time', query.get('time_zone')),
    newestFirst: enumParameter(query, 'newest_first', ['true', 'false']) === 'true',
    filter: new EventFilter(criteria, { types: 'type', accounts: 'account', ledgers: 'ledger' }, limits),
    pageSize: checkedPageSize(wholeNumber(query, 'page_size'), limits),
  };
}
