/** A ledger on virtual time, and the node through which a test calls it. */
import { type GrpcApi } from '../../src/api/grpc/grpc-api';
import { NodeError } from '../../src/errors/node-error';
import { type GroupPort, type GroupPosition } from '../../src/group/node-port';
import { decodeToken } from '../../src/placement/consistency-token';
import { CLUSTER_ID, type Partition } from '../partitions/races/partition';
import { checkBooks, newPartitions } from '../partitions/races/race';
import { finalReads, FIRST_TIME } from '../partitions/races/race-plan';
import { newLedger } from '../partitions/races/wiring';
import { World } from '../partitions/races/world';
import { type ClusterShape } from '../support/new-cluster';
import { type Answer, apiOf, type Call, type Service, serviceOf } from '../support/service-calls';
import { type Fixture, nameIn } from './fixture';

export interface Layout extends ClusterShape {
  readonly isFollower?: boolean;
}

export const LAYOUTS: readonly Layout[] = [
  { partitions: 1 },
  { partitions: 1, isFollower: true },
  { partitions: 4 },
  { partitions: 4, isFollower: true, isRestored: true },
  { partitions: 4, hasKeys: true },
];

/** The ledger of the bystanders: two accounts in each of four partitions, which belong to no fixture. */
export const OTHER_LEDGER = 'OTHER';
export const BYSTANDERS = [0, 1, 2, 3].map((partition) => ({
  debit_account: nameIn(partition, 'other payer'),
  credit_account: nameIn(partition, 'other payee'),
}));

export class Stage {
  readonly world: World;
  readonly api: GrpcApi;
  readonly service: Service;

  private constructor({ isFollower, ...shape }: Layout) {
    const partitions = newPartitions(shape);
    const world = (this.world = new World(partitions, FIRST_TIME));
    const ports = world
      .ports()
      .map((port, i) => (isFollower ? laggingPort(port, partitions[i]!, () => world.wallClock(i)) : port));
    const ledger = newLedger(ports, world.timers());
    // A node without Postgres closes a period, but does not seal it.
    Object.assign(ledger, { history: () => Promise.reject(new NodeError('NOT_READY', 'There is no projection.')) });
    this.api = apiOf(ledger, queueMicrotask);
    this.service = serviceOf(ledger, queueMicrotask);
  }

  static async start(layout: Layout): Promise<Stage> {
    const stage = new Stage(layout);
    const names = BYSTANDERS.flatMap((pair) => Object.values(pair));
    await stage.run([
      { method: 'CreateLedgers', request: { ledgers: [{ code: OTHER_LEDGER, default_no_min_balance: true }] } },
      { method: 'OpenAccounts', request: { accounts: names.map((name) => ({ name, ledger: OTHER_LEDGER })) } },
    ]);
    stage.catchUp();
    return stage;
  }

  /** Makes the calls as an administrator, through another node. */
  run(calls: readonly Call[]): Promise<Answer[]> {
    return this.world.run(this.world.answers(calls));
  }

  catchUp(): void {
    for (const partition of this.world.partitions) partition.replicate();
  }

  /** Reads everything that a request on this fixture can change. */
  async stateOf(fixture: Fixture): Promise<object> {
    const reads = await this.run(finalReads(fixture));
    const { reader } = this.world.ledger;
    const { chart, periods } = reader.books(fixture.ledger);
    return {
      reads,
      chart: chart && [chart.strict, chart.entries],
      periods: periods.map(({ before }) => before),
      newLedger: { ...reader.ledger(`${fixture.ledger}.new`), createdAt: 0 },
    };
  }

  async finish(): Promise<void> {
    await this.world.settle();
    await checkBooks(this.world);
    expect(this.world.errors).toEqual([]);
  }
}

/** The slowest possible follower, which applies an entry only when a call waits for it. */
function laggingPort(port: GroupPort, partition: Partition, now: () => number): GroupPort {
  const { follower, log } = partition;
  return {
    ...port,
    get reader() {
      return follower.state.reader;
    },
    runDryRun: (work) => follower.state.dryRunSteps(now(), work),
    barrier: async (at) =>
      partition.replicate(
        at.level === 'AT_LEAST' ? (decodeToken(CLUSTER_ID, at.token) as GroupPosition).index : log.length,
      ),
    position: () => ({
      appliedIndex: follower.index,
      offset: follower.state.nextOffset - 1,
      token: port.tokenFor(follower.index),
    }),
    waitForOffset: (...wait) => port.waitForOffset(...wait).then(() => partition.replicate()),
  };
}
