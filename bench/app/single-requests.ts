/** Loads with one order in each request, as most applications send them. */
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { grpcClient, grpcDeliveryCall } from '../load/grpc-calls';
import { type Load } from '../load/load';
import { HttpClient } from '../load/http-calls';
import { type Shop } from '../orders/shop';
import { type Sizes, ledgerApplication, loadOf } from './requests';

type Comparison = readonly [title: string, baseTitle: string, loads: readonly Load[]];

/** @param bareReplica the address of peers/bare-replica.ts */
export async function singleRequestLoads(
  shop: Shop,
  baseline: Shop | undefined,
  bareReplica: string,
  options: Sizes & { readonly signal: AbortSignal },
): Promise<Comparison[]> {
  const { cluster } = shop;
  const orders = (address: string, callers: number, keepAlive = true): Load => {
    const application = ledgerApplication(shop, options, new HttpClient(address, keepAlive));
    return loadOf(application, 'order', callers, options.signal);
  };
  const leaderNumber = await cluster.leader();
  const leader = cluster.node(leaderNumber).addresses;
  const follower = cluster.node((leaderNumber + 1) % cluster.nodes.length).addresses;
  const baselineLeader = baseline?.cluster.node(await baseline.cluster.leader()).addresses;
  const comparisons: Comparison[] = [];
  for (const callers of [64, 8, 1]) {
    const title = `orders, ${callers} in flight`;
    const own = orders(leader.http, callers);
    if (baselineLeader) comparisons.push([title, 'the baseline', [own, orders(baselineLeader.http, callers)]]);
    comparisons.push([title, 'a bare replicated write', [own, orders(bareReplica, callers)]]);
  }
  const connections = [orders(leader.http, 64, false), orders(leader.http, 64)];
  comparisons.push(['64 callers with a new connection for each order', 'reused connections', connections]);
  if (follower === leader) return comparisons;
  const consumers = [follower, leader].map(({ rpc }) => deliveries(leader.rpc, rpc, options.signal));
  return [
    ...comparisons,
    ['one caller on a follower', 'the leader', [orders(follower.http, 1), orders(leader.http, 1)]],
    ['one record at a time from Produce to a consumer on a follower', 'a consumer on the leader', consumers],
  ];
}

function deliveries(producerAddress: string, consumerAddress: string, signal: AbortSignal): Load {
  return async (seconds) => {
    const producer = grpcClient(producerAddress);
    const consumer = grpcClient(consumerAddress);
    const delivery = await grpcDeliveryCall(producer, consumer);
    try {
      return await runClosedLoop({ inFlight: 1, seconds, signal, call: delivery.call });
    } finally {
      delivery.stop();
      producer.close();
      consumer.close();
    }
  };
}
