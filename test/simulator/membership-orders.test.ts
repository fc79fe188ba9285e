import type { ConfigurationChange, Server } from '../../src/raft/core';
import { SeededRandom } from '../support/seeded-random';
import { MembershipOrders } from './membership-orders';
import type { Running, SimNode } from './sim-node';
import { Simulation } from './simulation';

const MACHINES = 5;
const SECOND = 1_000_000;

/** Creates fake machines. The first is the leader, and carries out every request immediately. */
function cluster() {
  const sim = new Simulation({ seed: 1, nodes: MACHINES, seconds: 1 });
  const nodes = sim.nodes.slice(0, MACHINES);
  const members: Server[] = nodes.map(({ name, rpcAddr }) => ({ id: name, name, rpcAddr }));
  for (const node of nodes) node.duty = 'serving';
  const replica = {
    isLeader: true,
    status: () => ({ configuration: { servers: members } }),
    changeConfiguration: (change: ConfigurationChange) => {
      if (change.type !== 'remove') throw new Error(`${change.type} was not expected.`);
      members.splice(
        members.findIndex(({ id }) => id === change.id),
        1,
      );
    },
  };
  const leader = nodes[0] as SimNode;
  leader.running = { replica } as unknown as Running;
  const { time, trace, counts, network, requests, damage, settings } = sim;
  const isMember = ({ name }: SimNode): boolean => members.some((member) => member.name === name);
  const fail = (error: unknown): void => sim.fail(error);
  const { records } = sim;
  const connections = (name: string) => sim.connections(name);
  const world = { time, trace, counts, network, requests, damage, settings, records, connections, fail };
  const targets = { ...world, nodes, isMember };
  const orders = new MembershipOrders(targets, new SeededRandom(3));
  const until = async (done: () => boolean): Promise<void> => {
    const deadline = time.now + 10 * SECOND;
    while (!done() && time.now < deadline && (await time.step()));
    expect(done()).toBe(true);
  };
  const removeOne = async (): Promise<{ node: SimNode; server: Server }> => {
    orders.remove();
    const node = nodes.find(({ duty }) => duty !== 'serving') as SimNode;
    const server = { id: node.name, name: node.name, rpcAddr: node.rpcAddr };
    await until(() => node.duty === 'removed');
    return { node, server };
  };
  return { time, members, isMember, until, removeOne };
}

describe('the removal of a machine', () => {
  test('does not wipe it while a leader that missed its departure has readmitted it', async () => {
    const before = cluster();
    const undisturbed = await before.removeOne();
    let events = 0;
    for (; undisturbed.node.duty !== 'spare'; events += 1) await before.time.step();
    // The same case, timed to the exact event at which the machine is wiped.
    const { members, isMember, until, removeOne, time } = cluster();
    const { node, server } = await removeOne();
    for (let event = 1; event < events; event += 1) await time.step();
    members.push(server);
    await time.step();
    expect(node.duty).toBe('removed');
    await until(() => node.duty === 'spare');
    expect(isMember(node)).toBe(false);
  });

  test('removes its old identity if a leader readmits it based on a response from before the wipe', async () => {
    const { members, isMember, until, removeOne } = cluster();
    const { node, server } = await removeOne();
    await until(() => node.duty === 'spare');
    members.push(server);
    await until(() => !isMember(node) && node.duty === 'spare');
  });
});
