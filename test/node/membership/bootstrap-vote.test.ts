import { setImmediate as turn } from 'node:timers/promises';
import { firstConfiguration, type BootstrapPlan } from '../../../src/node/membership/bootstrap-plan';
import {
  VOTE_RECORD_SCHEMA,
  BootstrapVote,
  NO_BALLOT,
  proposeBootstrap,
  type Voter,
  type VoteRecord,
} from '../../../src/node/membership/bootstrap-vote';
import type { Server } from '../../../src/raft/core';
import { SeededRandom } from '../../support/seeded-random';
import { idOf, nameOf, rpcOf } from './members';

const RUNS = Number(process.env['FOUNDING_RUNS'] ?? 200);
const FIRST_SEED = Number(process.env['FOUNDING_SEED'] ?? 1);
const PATIENCE = 20_000;

const serverOf = (number: number): Server => ({ id: idOf(number), name: nameOf(number), rpcAddr: rpcOf(number) });

/**
 * Simulates nodes that vote over a network with arbitrary delays and losses, and that can crash at any time and keep
 * only their disks.
 */
class SimulatedVoters {
  readonly decided = new Map<string, BootstrapPlan>();
  private readonly events: (() => void)[] = [];
  private readonly disks: VoteRecord[];
  private readonly votes: BootstrapVote[] = [];
  private readonly lives: number[];
  private clusters = 0;
  faulty = true;

  constructor(
    private readonly size: number,
    private readonly quorum: number,
    private readonly random: SeededRandom,
  ) {
    this.disks = Array.from({ length: size }, () => ({ promised: NO_BALLOT }));
    this.lives = Array.from({ length: size }, () => 0);
    for (let node = 0; node < size; node += 1) this.restart(node);
  }

  /** A write in progress may or may not have reached the disk, and responses in flight are lost. */
  restart(node: number): void {
    const life = (this.lives[node]! += 1);
    const record = VOTE_RECORD_SCHEMA.parse(JSON.parse(JSON.stringify(this.disks[node])));
    this.votes[node] = new BootstrapVote(record, (fresh) => {
      return new Promise((done) => {
        this.events.push(() => {
          if (this.lives[node] !== life) return;
          this.disks[node] = fresh;
          done();
        });
      });
    });
  }

  propose(node: number, round: number): void {
    const others = Array.from({ length: this.size }, (_, other) => other).filter((other) => other !== node);
    void proposeBootstrap({
      self: serverOf(node),
      vote: this.votes[node]!,
      otherVoters: others.map((other) => this.voter(other)),
      quorum: this.quorum,
      afterRound: round,
      newPlan: (members) => {
        this.clusters += 1;
        const clusterId = this.clusters.toString(16).padStart(32, '0');
        return { clusterId, partitions: 1, configuration: firstConfiguration(members) };
      },
    }).then(({ decided }) => {
      if (decided) this.decided.set(decided.clusterId, decided);
    });
  }

  /** Runs one randomly chosen pending event. */
  async step(): Promise<void> {
    const [event] = this.events.splice(this.random.below(this.events.length), 1);
    event?.();
    await turn();
  }

  private voter(to: number): Voter {
    return {
      server: serverOf(to),
      promise: (ballot) => this.send(() => this.votes[to]!.promise(ballot)),
      accept: (ballot, founding) => this.send(() => this.votes[to]!.accept(ballot, founding)),
    };
  }

  private send<T>(request: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const arrives = (then: () => void) => () =>
        this.faulty && this.random.chance(0.15) ? reject(new Error('lost')) : then();
      this.events.push(
        arrives(() => void request().then((answer) => this.events.push(arrives(() => resolve(answer))))),
      );
    });
  }
}

async function run(seed: number): Promise<void> {
  const random = new SeededRandom(seed);
  const size = 1 + random.below(5);
  const quorum = Math.min(size, Math.floor(size / 2) + 1 + random.below(2));
  const circle = new SimulatedVoters(size, quorum, random);
  for (let step = 0; step < 60 + random.below(200); step += 1) {
    if (random.chance(0.08)) circle.propose(random.below(size), random.below(3));
    if (random.chance(0.04)) circle.restart(random.below(size));
    await circle.step();
  }
  circle.faulty = false;
  const before = [...circle.decided.keys()];
  for (let step = 0; step < PATIENCE && circle.decided.size === 0; step += 1) {
    if (step % 200 === 0) circle.propose(random.below(size), step);
    await circle.step();
  }
  // Later proposals reach the same decision.
  for (let node = 0; node < size; node += 1) circle.propose(node, PATIENCE * (node + 1));
  for (let step = 0; step < 300; step += 1) await circle.step();
  const decided = [...circle.decided.values()];
  if (decided.length !== 1 || decided[0]!.configuration.servers.length < quorum) {
    const repeat = `FOUNDING_RUNS=1 FOUNDING_SEED=${seed} npm test -- test/node/membership/bootstrap-vote`;
    throw new Error(`${size} nodes decided ${JSON.stringify({ before, decided })}; to repeat: ${repeat}`);
  }
}

test('at most one cluster is decided despite crashes, and one is decided once all nodes are up', async () => {
  for (let seed = FIRST_SEED; seed < FIRST_SEED + RUNS; seed += 1) await run(seed);
}, 600_000);

test('a refused promise does not count towards the quorum, so no plan is accepted', async () => {
  const save = jest.fn();
  const other = new BootstrapVote({ promised: { round: 7, proposer: idOf(2) } }, save);
  const newPlan = jest.fn();
  const attempt = await proposeBootstrap({
    self: serverOf(0),
    vote: new BootstrapVote({ promised: NO_BALLOT }, save),
    otherVoters: [Object.assign(other, { server: serverOf(1) })],
    quorum: 2,
    afterRound: 0,
    newPlan,
  });
  expect([attempt, newPlan.mock.calls]).toEqual([{ decided: undefined, round: 7 }, []]);
});
