/** Clients with default settings make far more calls than a new cluster can answer in time. */
import { LedgerClient, LedgerError } from '../../src/client';
import { withDefaultReplicas } from './lasting-faults';
import { environmentIn } from './library-client';
import { Simulation } from './simulation';
import { SECOND } from './virtual-time';

const USUAL_IN_FLIGHT = 256;

/** Computing takes no virtual time, so a narrow link limits these nodes to some hundred orders per second. */
async function slowCluster(partitions: number): Promise<Simulation> {
  const sim = new Simulation({ seed: 1, nodes: 3, seconds: 1, partitions });
  const { limits, timing } = withDefaultReplicas(sim.settings);
  Object.assign(sim.settings, {
    timing,
    limits: { ...limits, batchBytes: 8 << 10, uncommittedBytes: 8 << 10 },
    storage: { segmentBytes: 1 << 20, snapshotBytes: 1 << 30 },
    ids: { ...sim.settings.ids, runRows: 1 << 16, runExtras: 1 << 24 },
  });
  await sim.format();
  const nodes = sim.nodes.slice(0, 3);
  for (const one of nodes) for (const other of nodes) sim.network.setRoundTrip(one.name, other.name, 150);
  await sim.until('start', 60, () =>
    nodes.every(({ members, rules }) =>
      members.slice(0, partitions).every(({ running }) => running?.storage.machine.rulesVersion === rules.newest),
    ),
  );
  return sim;
}

/** @param only the one address that the client can reach, if it cannot reach all */
function connect(sim: Simulation, name: string, only?: string): Promise<LedgerClient<'return'>> {
  const world = sim.connections(name);
  const servedAt: typeof world.servedAt = (address) =>
    address === (only ?? address) ? world.servedAt(address) : undefined;
  return LedgerClient.connectIn(environmentIn({ ...world, servedAt }), {
    addresses: [only ?? sim.nodes[0]!.rpcAddr],
    refusals: 'return',
  });
}

/** @param offsets receives the order's place in the log */
async function order(client: LedgerClient<'return'>, n: number, shops: number, offsets: number[]): Promise<string> {
  const accounts = { from: [{ account: `bank${n % shops || ''}` }], to: [{ account: `shop${n % shops || ''}` }] };
  try {
    const { result, replayed, offset } = await client.send({
      id: `order-${n}`,
      ledger: 'EUR',
      amount: '1',
      labels: { note: 'x'.repeat(100) },
      ...accounts,
    });
    offsets[n] = offset;
    return replayed ? 'repeated' : result;
  } catch (error) {
    if (!(error instanceof LedgerError)) throw error;
    return error.reason;
  }
}

async function finish<T>(sim: Simulation, work: Promise<T>): Promise<T> {
  let isDone = false;
  const settled = Promise.allSettled([work]).then(() => (isDone = true));
  await sim.until('answer', 60, () => isDone);
  await settled;
  return work;
}

interface Burst {
  readonly factor: number;
  readonly clientCount: number;
  readonly via: string;
  readonly partitions?: number;
  readonly shops?: number;
}

export async function expectFewUnknown({ factor, clientCount, via, partitions = 1, shops = 1 }: Burst): Promise<void> {
  const sim = await slowCluster(partitions);
  const owner = await finish(sim, connect(sim, 'owner'));
  await finish(sim, owner.createLedgers([{ code: 'EUR', scale: 0 }]));
  const namesOf = (kind: string): string[] => Array.from({ length: shops }, (_, i) => `${kind}${i || ''}`);
  await finish(
    sim,
    owner.openAccounts(['bank', 'shop'].flatMap(namesOf).map((name) => ({ name, ledger: 'EUR', minBalance: null }))),
  );
  const only = via === 'a follower' ? sim.nodes.find(({ running }) => !running?.replica.isLeader)!.rpcAddr : undefined;
  const clients = await finish(
    sim,
    Promise.all(Array.from({ length: clientCount }, (_, i) => connect(sim, `c${i}`, only))),
  );
  const [{ elections }, calls] = [sim.groups[0]!.raft, factor * USUAL_IN_FLIGHT];

  const offsets: number[] = [];
  const endings = await finish(
    sim,
    Promise.all(Array.from({ length: calls }, (_, n) => order(clients[n % clientCount]!, n, shops, offsets))),
  );
  await finish(sim, sim.time.sleep(5 * SECOND));

  const count = (wanted: string): number => endings.filter((ending) => ending === wanted).length;
  const [done, unknown] = [count('ok') + count('repeated'), count('OUTCOME_UNKNOWN') + count('transfer_under_way')];
  expect(unknown).toBeLessThan(calls / 100);
  expect(done).toBeGreaterThanOrEqual(Math.min(calls, 2_000 / partitions));
  expect(count('repeated')).toBeLessThan(done / 5);
  const overtaken = clients.flatMap((_, client) =>
    offsets.filter((__, n) => n % clientCount === client).filter((offset, i, own) => offset > (own[i + 1] ?? offset)),
  );
  // The simulated network reorders forwarded calls, which a connection does not.
  expect(via === 'the leader' ? overtaken : []).toEqual([]);
  // No call that was told that nothing happened has moved money.
  const balances = await finish(sim, Promise.all(namesOf('shop').map((name) => owner.balance(name))));
  const moved = balances.reduce((sum, { posted }) => sum + Number(posted), 0);
  expect(moved).toBeGreaterThanOrEqual(done);
  expect(moved).toBeLessThanOrEqual(done + unknown);
  expect(sim.groups[0]!.raft.elections).toBe(elections);
}
