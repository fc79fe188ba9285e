/**
 * Most tests of money run on harnesses without a real node. If these began in another state than a node with
 * `--bootstrap`, those tests would miss the code that real clusters run.
 */
import crypto from 'node:crypto';
import { LedgerMachine } from '../../src/group/ledger-machine';
import { type LedgerView } from '../../src/ledger/reader';
import { NEWEST_RULES_VERSION, Rules } from '../../src/ledger/rules-versions';
import { type LedgerBatch, type LedgerState } from '../../src/ledger/state';
import { Coordinator } from '../../src/partitions/coordinator/coordinator';
import { creationOf } from '../../src/partitions/ledger-setup';
import { chunkOf } from '../../src/partitions/requests';
import { openAccount } from '../ledger/ledger-under-test';
import { InMemoryPartitions } from '../partitions/in-memory-partitions';
import { CLUSTER_ID } from '../partitions/races/partition';
import { newPartitions } from '../partitions/races/race';
import { type ClusterShape } from '../support/new-cluster';
import { SingleNodePort } from '../support/single-node-port';
import { until } from '../support/until';
import { NodesInProcess } from './node-in-process';

const OPENING = { type: 1, kind: 'records', chunk: chunkOf([openAccount('a')]), count: 1, subject: '' } as const;

interface Harness {
  readonly states: readonly LedgerState[];
  /** Commits a batch to partition 0, and returns what its state machine was told about the batch. */
  readonly commit: () => LedgerBatch;
}

function onPorts(ports: readonly SingleNodePort[]): Harness {
  const commit = (): LedgerBatch => {
    ports[0]!['commit'](OPENING);
    return ports[0]!.batches.at(-1)!;
  };
  return { states: ports.map((port) => port['state']), commit };
}

function inMemory(shape: ClusterShape): Harness {
  const partitions = new InMemoryPartitions(shape);
  partitions.stop();
  return onPorts(partitions.groups);
}

function ofRaces(shape: ClusterShape): Harness {
  const partitions = newPartitions(shape);
  return {
    states: partitions.map(({ leader }) => leader.state),
    commit: () => partitions[0]!.commit(OPENING, Date.now() * 1_000).batch,
  };
}

/** What a partition of a real node was like when it had just got both the first ledger and the newest rules. */
interface FirstState {
  readonly usd: LedgerView;
  readonly hash: string;
  readonly isOnlyPartition: boolean;
}

async function bootstrap({ partitions, hasKeys = false }: ClusterShape): Promise<FirstState[]> {
  // The state contains the cluster's id, so the node has to draw that of the harnesses.
  const [clusterId, { randomBytes }] = [Buffer.from(CLUSTER_ID, 'hex'), crypto];
  jest
    .spyOn(crypto, 'randomBytes')
    .mockImplementation((size) => (size === clusterId.length ? clusterId : randomBytes(size)));
  // The first record of the coordinator could come before or after the ledger.
  jest.spyOn(Coordinator.prototype, 'start').mockImplementation();
  const firstStates = new Map<LedgerMachine, FirstState>();
  const apply = LedgerMachine.prototype['decide'];
  LedgerMachine.prototype['decide'] = function (...batch) {
    const outcomes = apply.apply(this, batch);
    const usd = this.reader.ledger('USD');
    if (usd && this.rulesVersion === NEWEST_RULES_VERSION && !firstStates.has(this))
      firstStates.set(this, { usd, hash: this.hash(), isOnlyPartition: this.isOnlyPartition() });
    return outcomes;
  };
  const nodes = new NodesInProcess({ partitions: String(partitions), 'placement-keys': hasKeys });
  try {
    await nodes.start('only', new Rules());
    await until('every partition has the first ledger', () => firstStates.size === partitions);
    // Partition 0 is the first to get the ledger, and the others are all alike.
    return [...firstStates.values()];
  } finally {
    LedgerMachine.prototype['decide'] = apply;
    jest.restoreAllMocks();
    await nodes.close();
  }
}

/** The tests create their ledgers themselves, so a harness gets the real node's before the comparison. */
function hashWithLedger(state: LedgerState, usd: LedgerView): string {
  state.apply({ time: usd.createdAt, baseOffset: 0, kind: 'system' }, chunkOf([creationOf(usd)]));
  return state.hash();
}

const SHAPES: ClusterShape[] = [{ partitions: 1 }, { partitions: 4 }, { partitions: 4, hasKeys: true }];

describe.each(SHAPES)('with %j', (shape) => {
  let real: FirstState[];
  beforeAll(async () => void (real = await bootstrap(shape)));

  const harnesses = {
    'the in-memory partitions': inMemory,
    'the races and workloads': ofRaces,
    ...(shape.partitions === 1 && { 'the tests of the APIs': () => onPorts([new SingleNodePort()]) }),
  };
  test.each(Object.entries(harnesses))('%s begin with the state of a bootstrapped node', (_, start) => {
    const { states } = start(shape);
    expect(states.map((state, i) => hashWithLedger(state, real[i]!.usd))).toEqual(real.map(({ hash }) => hash));
    expect(start(shape).commit().isOnlyPartition).toBe(real[0]!.isOnlyPartition);
  });
});

test.each([inMemory, ofRaces])('only a new cluster relies on the claims of ids: %p', (start) => {
  const relies = (isRestored: boolean): boolean =>
    start({ partitions: 4, isRestored }).states[0]!.reader.inFlight.hasOnlyClaimedIds(CLUSTER_ID);
  expect([relies(false), relies(true)]).toEqual([true, false]);
});
