import { Policy } from '../../src/security/permissions/policy';
import { clientDefinition } from '../../src/proto/load';
import { BOOKS_LEDGER } from '../accounting/period-drawer';
import { accessUnder } from '../support/policy-access';
import type { SeededRandom } from '../support/seeded-random';
import type { SimClient } from './sim-client';
import { type ConnectionWorld, SimConnection } from './sim-connection';
import type { SimNode } from './sim-node';
import type { Simulation } from './simulation';
import { violated } from './violation';
import { MILLISECOND } from './virtual-time';

const TENANT_CHANCE = 0.5;
const TIMEOUT_MS = 2_000;
/** A payment to an unknown account is permitted only if the policy covers its name in every ledger. */
const OBJECTS = ['debit/USD', 'credit/USD', `credit/${BOOKS_LEDGER}`];
const POLICY = Policy.parse(OBJECTS.map((object) => `p, tenant, ${object}/t:*, transfer`).join('\n'));
const [BANK, WALLET, SHOP] = ['t:bank', 't:wallet', 't:shop'];
const { SubmitBatches } = clientDefinition('ledger.v1.Ledger');

type Response = ReturnType<typeof SubmitBatches.responseDeserialize>;

/**
 * A tenant under a policy, which sends several batches on one stream without waiting. Some of them make the node catch up
 * before it can check their permissions, and the others must not overtake those.
 */
export class TenantClient {
  private readonly random: SeededRandom;
  private readonly connections: ConnectionWorld;
  private ids = 0;

  private constructor(private readonly sim: Simulation) {
    this.random = sim.random('client tenant');
    this.connections = sim.connections('tenant');
  }

  /** Returns undefined for the runs that have no such client. */
  static of(sim: Simulation): TenantClient | undefined {
    return sim.random('tenant').chance(TENANT_CHANCE) ? new TenantClient(sim) : undefined;
  }

  async prepare(client: SimClient): Promise<boolean> {
    for (const name of [BANK, WALLET, SHOP])
      if (!(await client.openAccount(name, name === BANK ? undefined : 0n, undefined, false))) return false;
    return true;
  }

  /** Runs until `stopped` returns true, and finishes the operation in progress. */
  async run(stopped: () => boolean): Promise<void> {
    const { sim, random } = this;
    while (!stopped()) {
      await sim.time.sleep(random.below(300 * MILLISECOND));
      // The simulated network reorders forwarded calls, which a connection does not, so the tenant talks to the leader.
      const node = sim.nodes.find((one) => termAsLeader(one) !== undefined);
      if (node === undefined) continue;
      const term = termAsLeader(node);
      const responses = await this.send(node, this.drawBatches());
      // A write that waits for a new leader is retried, and retries have no order.
      if (term !== termAsLeader(node)) continue;
      const offsets = responses.flatMap(({ error, base_offset }) => (error ? [] : Number(base_offset)));
      sim.trace.add('tenant', `batches at the offsets ${offsets.join(', ')}`);
      if (offsets.some((offset, i) => offset < (offsets[i - 1] ?? 0)))
        violated('order of a stream', `the batches of a tenant got the offsets ${offsets.join(', ')}`);
    }
  }

  private drawBatches(): object[][] {
    const pay = (debit_account: string, credit_account: string, balancing = false): object => ({
      id: `tenant-${++this.ids}`,
      debit_account,
      credit_account,
      amount: '1',
      balancing,
    });
    return Array.from({ length: 2 + this.random.below(3) }, (_, i) => [
      i % 2 === 0 ? pay(BANK, WALLET) : pay(WALLET, SHOP, this.random.chance(0.3)),
      ...(this.random.chance(0.4) ? [pay(BANK, 't:unknown')] : []),
    ]);
  }

  /** Resolves to the responses that have arrived when the stream fails or the time is up, or to all of them. */
  private send(node: SimNode, batches: readonly object[][]): Promise<readonly Response[]> {
    const world = this.connections;
    const servedAt = (address: string) => {
      const served = world.servedAt(address);
      return served && { ...served, door: served.door.withAccess(() => accessUnder(POLICY, 'tenant')) };
    };
    const connection = new SimConnection(node.rpcAddr, { leaderNamed: () => undefined }, { ...world, servedAt });
    const stream = connection.openDuplex(SubmitBatches.path);
    const responses: Response[] = [];
    return new Promise((resolve) => {
      const end = (): void => {
        cancelTimer();
        stream.cancel();
        resolve(responses);
      };
      const cancelTimer = this.sim.time.after(TIMEOUT_MS * MILLISECOND, end);
      stream.on('error', end);
      stream.on('data', (bytes: Buffer) => {
        if (responses.push(SubmitBatches.responseDeserialize(bytes)) === batches.length) end();
      });
      for (const transfers of batches) stream.write(SubmitBatches.requestSerialize({ transfers }));
    });
  }
}

function termAsLeader({ running }: SimNode): number | undefined {
  return running?.replica.isLeader ? running.replica.term : undefined;
}
