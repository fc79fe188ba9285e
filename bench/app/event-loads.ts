/** The loads of the readers of events. The peer has nothing comparable. */
import { once } from 'node:events';
import { type IncomingMessage, createServer, get } from 'node:http';
import { type AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { setTimeout as pause } from 'node:timers/promises';
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { runFixedRate } from '../load/fixed-rate';
import { type Load, type Rate } from '../load/load';
import { type Shop, TIMEOUT_MS } from '../orders/shop';
import { type Sizes, walletOf } from './requests';

const RECEIVER_MS = 50;
const WEBHOOK = { format: 'events', batchSize: 100, concurrency: 8 } as const;

/** Runs a load while the node that takes the orders has one stream for each of `count` wallets. */
export function whileWatching(shop: Shop, count: number, load: Load): Load {
  const url = `http://${shop.cluster.node(0).addresses.http}/api/v1/events/stream?after=latest&account=`;
  return async (seconds) => {
    const streams: IncomingMessage[] = [];
    try {
      for (let n = 0; n < count; n++) {
        const [stream] = (await once(get(url + walletOf(n, shop.options)), 'response')) as [IncomingMessage];
        streams.push(stream.resume());
      }
      const rate = await load(seconds);
      if (streams.some(({ destroyed }) => destroyed)) throw new Error('The node has refused or ended an event stream.');
      return rate;
    } finally {
      for (const stream of streams) stream.destroy();
    }
  };
}

/** Reads all events after the cursor, and begins again at the end. */
export function allEvents({ client }: Shop, first: string, signal: AbortSignal): Load {
  let after = first;
  const call = async (): Promise<number> => {
    const { events, hasMore, nextCursor } = await client.events.list({ after, pageSize: 1_000 });
    after = hasMore ? nextCursor : first;
    return events.length;
  };
  return (seconds) => runClosedLoop({ inFlight: 1, seconds, signal, call });
}

/** Lists all events of one wallet after another. The rate counts the lists. */
export function walletEvents({ client }: Shop, sizes: Sizes, signal: AbortSignal): Load {
  let wallet = 0;
  const call = async (): Promise<number> => {
    const accounts = [walletOf(wallet++, sizes)];
    let page = await client.events.list({ accounts });
    while (page.hasMore) page = await client.events.list({ accounts, after: page.nextCursor });
    return 1;
  };
  return (seconds) => runClosedLoop({ inFlight: 4, seconds, signal, call });
}

/** Places orders at a fixed rate. The result counts the time until a slow receiver has all their events. */
export async function webhookRate(shop: Shop, perSecond: number, seconds: number, signal: AbortSignal): Promise<Rate> {
  const received = new Set<string>();
  const receiver = createServer((request, response) => {
    Promise.all([json(request), pause(RECEIVER_MS)]).then(
      ([events]) => {
        for (const { id } of events as { id: string }[]) received.add(id);
        response.end();
      },
      (error: Error) => response.destroy(error),
    );
  });
  const untilReceived = (count: number): Promise<unknown> =>
    shop.cluster.node(0).until('the webhook', TIMEOUT_MS, async () => received.size >= count || signal.aborted);
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  try {
    await shop.client.createWebhook('bench', `http://127.0.0.1:${(receiver.address() as AddressInfo).port}`, WEBHOOK);
    await untilReceived(await shop.order());
    const startedAt = performance.now();
    const isOver = (elapsed: number): boolean => elapsed >= seconds || signal.aborted;
    const { count } = await runFixedRate({ perSecond, isOver, call: () => shop.order() });
    await untilReceived(1 + count);
    return { perSecond: (1_000 * count) / (performance.now() - startedAt) };
  } finally {
    receiver.close().closeAllConnections();
  }
}
