import { type BrokerProcess } from '../support/brokers';
import { KafkaAdmin, kafkaCluster, whyNoKafka } from '../support/kafka';
import { describeUnless } from '../support/optional-tests';
import { testSize } from '../support/test-size';
import { until } from '../support/until';
import { relayThroughRestarts } from './broker-restarts';
import { expectCompleteAndOrdered, Relays } from './relays';

/** Each start of a broker costs as much as a usual test file, so by day only the second of two is killed and restarted. */
const [BROKERS, SPARED] = [testSize(2, 3), testSize(1, 0)];

let relays: Relays;
let kafkaAdmin: KafkaAdmin;

let brokers: BrokerProcess[];

describeUnless(whyNoKafka(), 'a Kafka cluster', () => {
  beforeAll(async () => {
    relays = await Relays.open();
    brokers = await kafkaCluster(relays.folder, BROKERS);
    await relays.startBrokers(brokers);
    kafkaAdmin = new KafkaAdmin(brokers.map(({ address }) => address));
  });

  afterAll(() => Promise.all([kafkaAdmin?.close(), relays?.close()]));

  test('Kafka gets every record, in order for each key', restartTest);
  // This test comes last, because it leaves a broker stopped.
  test('a partition without a leader delays only its own records', leaderlessTest);
});

async function restartTest(): Promise<void> {
  await relays.client.createStream('orders', 3);
  const admin = (command: string, ...args: unknown[]) => kafkaAdmin.run(command, 'orders', ...args);
  await admin('create', { partitions: 12, replicas: BROKERS });
  const count = await relayThroughRestarts(relays, 'kafka', brokers, ['--topic', 'orders'], {
    spared: SPARED,
    settle: () => admin('settle'),
  });
  expectCompleteAndOrdered(await admin('read'), count);
  const moved = (await admin('describe')).filter(({ replicas }: { replicas: number[] }) => replicas[0]! >= SPARED);
  expect(moved).toHaveLength(12 - (12 * SPARED) / BROKERS);
  for (const { leaderEpoch } of moved) expect(leaderEpoch).toBeGreaterThanOrEqual(2);
}

async function leaderlessTest(): Promise<void> {
  await kafkaAdmin.run('create', 'single', { partitions: BROKERS, settings: { 'min.insync.replicas': 1 } });
  const leaders: number[] = (await kafkaAdmin.run('describe', 'single')).map(
    ({ leader }: { leader: number }) => leader,
  );
  const [healthy, leaderless] = [leaders.indexOf(0), leaders.indexOf(BROKERS - 1)];
  await brokers.at(-1)!.stop('SIGTERM');
  await relays.client.createStream('single', BROKERS);
  const stream = relays.client.stream('single');
  const to = `kafka://${brokers[0]!.address}`;
  const relay = relays.start(['--to', to, '--topic', 'single', '--stream', 'single', '--group', 'relay']);
  await stream.produce('first', { partition: healthy });
  await relays.untilPassed(relay, 'single', 1);
  await stream.produce('delayed', { partition: leaderless });
  await until('the relay to name the partition', () => relay.stderr.includes(`no leader for partition ${leaderless}`));
  await stream.produce('later', { partition: healthy });
  await relays.untilPassed(relay, 'single', 2);
  const { positions } = await relays.client.describeStream('single');
  expect(positions.filter(({ lag }) => lag > 0)).toMatchObject([{ partition: leaderless, nextOffset: 0 }]);
}
