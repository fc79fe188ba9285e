/** Loads with one order in each request, as most applications send them. */
import { type Load } from '../load/load';
import { HttpClient } from '../load/http-calls';
import { type Shop } from '../orders/shop';
import { type Sizes, ledgerApplication, loadOf } from './requests';

type Comparison = readonly [title: string, baseTitle: string, loads: readonly Load[]];

export async function singleRequestLoads(
  shop: Shop,
  baseline: Shop | undefined,
  options: Sizes & { readonly signal: AbortSignal },
): Promise<Comparison[]> {
  const orders = (target: Shop, node: number, callers: number, keepAlive = true): Load => {
    const http = new HttpClient(target.cluster.node(node).addresses.http, keepAlive);
    const application = { ...ledgerApplication(target, options, http), settle: () => Promise.resolve() };
    return loadOf(application, 'order', callers, options.signal);
  };
  const leader = await shop.cluster.leader();
  const follower = (leader + 1) % shop.cluster.addresses.length;
  const comparisons: Comparison[] = [
    [
      '64 callers with a new connection for each order',
      'reused connections',
      [orders(shop, leader, 64, false), orders(shop, leader, 64)],
    ],
  ];
  if (follower !== leader)
    comparisons.push(['one caller on a follower', 'the leader', [orders(shop, follower, 1), orders(shop, leader, 1)]]);
  if (!baseline) return comparisons;
  const baselineLeader = await baseline.cluster.leader();
  for (const callers of [64, 8, 1])
    comparisons.push([
      `orders, ${callers} in flight`,
      'the baseline',
      [orders(shop, leader, callers), orders(baseline, baselineLeader, callers)],
    ]);
  return comparisons;
}
