/** The handlers of ledger.v1.Events. */
import { type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type EventsRequest } from '../../proto/generated/ledger-v1';
import { EventFilter } from '../../service/events/event-filter';
import { type EventPage, type EventQuery, listEvents } from '../../service/events/list-events';
import { watchEvents } from '../../service/events/watch-events';
import { checkedPageSize } from '../../service/page-token';
import { subscriptionStream, writeAndFlush } from './calls/subscription-stream';
import type { GrpcApi, UnaryHandlers } from './grpc-api';

export function eventsService(api: GrpcApi): UntypedServiceImplementation {
  const queryOf = (request: EventsRequest): EventQuery => ({
    after: request.after,
    fromTime: request.from_time === undefined ? undefined : Number(request.from_time),
    newestFirst: request.newest_first,
    filter: new EventFilter(request, { types: 'types', accounts: 'accounts', ledgers: 'ledgers' }, api.limits),
    pageSize: checkedPageSize(request.page_size, api.limits),
  });
  return {
    ...api.unaryMethods({
      ListEvents: async (request, context) => ({
        ...(await listEvents(api.node.ledger, queryOf(request), context)),
        newest_first: request.newest_first,
      }),
    } satisfies UnaryHandlers),
    WatchEvents: subscriptionStream<EventsRequest, EventPage>(api, 'WatchEvents', async (request, call, signal) => {
      const context = { access: api.accessOf(call), budget: api.stepBudget(call) };
      const pages = await watchEvents(api.node.ledger, queryOf(request), context, api.leaseOf(call));
      call.sendMetadata(api.leaderMetadata());
      for await (const page of pages(signal)) await writeAndFlush(call, page, signal);
    }),
  };
}
