import { quiescentLeader } from './overslept';
import { Simulation } from './simulation';
import { MILLISECOND, SECOND } from './virtual-time';

const SETTLED = 5 * SECOND;

/** Returns an idle group at the moment when its leader becomes quiescent. */
async function quiescentGroup() {
  const sim = new Simulation({ seed: 1, nodes: 3, seconds: 1 });
  await sim.format();
  await sim.until('rest', 20, () => sim.time.now > SETTLED && quiescentLeader(sim.nodes) !== undefined);
  const { life, running, name } = quiescentLeader(sim.nodes)!;
  const { replica } = running!;
  const wake = () => life!.run(() => replica.wake());
  wake();
  expect(replica.isQuiescent).toBe(false);
  await sim.until('rest', 20, () => replica.isQuiescent);
  return { sim, life: life!, replica, name, wake };
}

/** Cuts all links to the leader, so that it receives nothing from now on. */
function cutOff({ nodes, network }: Simulation, leader: string) {
  for (const { name } of nodes) if (name !== leader) network.cutLink(name, leader);
}

test.each([5, 25, 45, 65, 400])(
  'a leader that was quiescent for %i ms gets a full timeout to hear from others',
  async (ms) => {
    const { sim, replica, name, wake } = await quiescentGroup();
    cutOff(sim, name);
    sim.time.after(ms * MILLISECOND, wake);
    await sim.until('end of the rest', 1, () => !replica.isQuiescent);
    expect(replica.isLeader).toBe(true);
    await sim.until('end of its leadership', 1, () => !replica.isLeader);
  },
);

test('short pauses of a leader do not shorten its time to hear from others', async () => {
  const { sim, life, replica, name, wake } = await quiescentGroup();
  cutOff(sim, name);
  wake();
  for (let at = 5; at < 500; at += 50) {
    sim.time.after(at * MILLISECOND, () => life.pause());
    sim.time.after((at + 35) * MILLISECOND, () => life.resume());
  }
  await sim.until('end of its leadership', 2, () => !replica.isLeader);
});
