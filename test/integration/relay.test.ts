import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type IResourceConfigEntry, Kafka, logLevel } from 'kafkajs';
import { connect, type NatsConnection } from 'nats';
import { type Broker, RefusedMessage } from '../../src/cli/ledger/relay/broker';
import { openKafka as openKafkaBroker } from '../../src/cli/ledger/relay/kafka';
import { LedgerClient } from '../../src/client';
import { BROKER_USER, type BrokerProcess, kafkaServer, natsServer, whyNoKafka, whyNoNats } from '../support/brokers';
import { ClusterProcess } from '../support/cluster-process';
import { describeUnless } from '../support/optional-tests';
import { relayedMessages } from '../support/relayed-messages';
import { until } from '../support/until';

const PROGRAM = join(__dirname, '../../dist/cli/ledger.js');
const RECORDS = 2_000;
const KEYS = 20;

interface Arrived {
  readonly id: string;
  readonly key: string;
  readonly value: string;
  /** Of Kafka. */
  readonly partition?: number;
  readonly sentAt?: number;
  readonly writtenAt?: string;
}

interface Destination {
  readonly name: string;
  readonly broker: BrokerProcess;
  readonly options: readonly string[];
  /** Reads the broker's messages, in the broker's order. */
  readonly read: () => Promise<readonly Arrived[]>;
}

let cluster: ClusterProcess;
let client: LedgerClient;
const relays: ChildProcess[] = [];
const brokers: BrokerProcess[] = [];

beforeAll(async () => {
  cluster = await ClusterProcess.start({ nodes: 1 });
  client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
});

afterAll(async () => {
  for (const child of relays) child.kill('SIGKILL');
  for (const broker of brokers) await broker.kill9();
  await client?.close();
  await cluster?.close();
});

const THROUGH_KILLS = 'nothing is lost, and each key keeps its order, while relays and brokers are killed';

describeUnless(whyNoNats(), 'NATS', () => {
  let nats: Destination;

  beforeAll(async () => {
    nats = await openNats();
  });

  test(THROUGH_KILLS, async () => {
    const arrived = await relayThroughKills(nats);
    expect(arrived).toHaveLength(RECORDS);
    expectCompleteAndOrdered(arrived, RECORDS);
  });

  test('--format events sends the events that a poll returns', async () => {
    await client.openAccounts(['a', 'b'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await client.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '1' });
    const relay = startRelay([
      ...nats.options,
      '--group',
      'events',
      '--format',
      'events',
      '--event-type',
      'transfer.*',
    ]);
    await until('the event to be relayed', async () => (await client.describeStream()).positions[0]?.lag === 0);
    await kill9(relay);
    const arrived = (await nats.read()).filter(({ key }) => key === '').map(({ value }) => JSON.parse(value));
    expect(arrived).toEqual([(await client.events.list()).events.at(-1)]);
  });

  test('a relay whose stream is created again sends all new records, or fails', async () => {
    await client.createStream('renewed', 1);
    const produce = (value: string) => client.stream('renewed').produce(value, { key: 'renewed' });
    const positionOf = async () => (await client.describeStream('renewed')).positions[0]?.nextOffset;
    const relay = startRelay([...nats.options, '--group', 'renewed', '--stream', 'renewed', '--start', 'latest']);
    await until('the relay has joined', async () => (await positionOf()) === 0);
    await produce('old');
    await until('the old record is relayed', async () => (await positionOf()) === 1);
    relay.kill('SIGSTOP');
    await client.deleteStream('renewed');
    await client.createStream('renewed', 1);
    for (const value of ['new 0', 'new 1']) await produce(value);
    relay.kill('SIGCONT');
    await until('the relay has caught up or failed', async () => relay.exitCode === 1 || (await positionOf()) === 2);
    const expected = relay.exitCode === 1 ? ['old'] : ['old', 'new 0', 'new 1'];
    await kill9(relay);
    expect((await nats.read()).filter(({ key }) => key === 'renewed').map(({ value }) => value)).toEqual(expected);
  });
});

describeUnless(whyNoKafka(), 'Kafka', () => {
  let broker: BrokerProcess;
  let kafka: Kafka;

  beforeAll(async () => {
    broker = await started(await kafkaServer(cluster.folder));
    kafka = kafkaClient(broker);
  });

  async function openTopic(topic: string, maxBytes: number): Promise<Broker> {
    await createTopic(kafka, topic, [{ name: 'max.message.bytes', value: String(maxBytes) }]);
    const ca = readFileSync(broker.ca, 'utf8');
    return openKafkaBroker({ kind: 'kafka', servers: [broker.address], ca, sasl: 'plain', ...BROKER_USER }, topic);
  }

  test('batches that are too large are split without repeating a record, and carry the time of sending', async () => {
    const sink = await openTopic('small', 4_096);
    const start = Date.now();
    // The partition of one key gets batches that are too large while the others still fit.
    const messages = relayedMessages(400, (i) => ({
      key: `key-${i % KEYS}`,
      value: `${i}`.padEnd(i % KEYS === 3 && i > 100 ? 3_000 : 0),
    }));
    for (let from = 0; from < messages.length; from += 40) await sink.send(messages.slice(from, from + 40));
    await sink.close();
    const arrived = await readTopic(kafka, 'small');
    expect(arrived).toHaveLength(messages.length);
    expectCompleteAndOrdered(arrived, messages.length);
    expect(arrived.filter(({ sentAt }) => sentAt! < start)).toEqual([]);
    expect(arrived[0]!.writtenAt).toBe(messages[0]!.headers['ledger-timestamp']);
  });

  test('a single record that is too large is refused by its id', async () => {
    const sink = await openTopic('tiny', 1_024);
    const messages = relayedMessages(3, (i) => ({ value: 'x'.repeat(i === 1 ? 2_000 : 1) }));
    const sending = sink.send(messages);
    await expect(sending).rejects.toThrow(RefusedMessage);
    await expect(sending).rejects.toThrow(`${messages[1]!.id} of 2000 bytes as too large. Raise max.message.bytes`);
    await sink.close();
  });

  test(THROUGH_KILLS, async () => {
    await createTopic(kafka, 'orders');
    const options = [...optionsOf('kafka', broker), '--topic', 'orders'];
    const read = (): Promise<readonly Arrived[]> => readTopic(kafka, 'orders');
    expectCompleteAndOrdered(await relayThroughKills({ name: 'kafka', broker, options, read }), RECORDS);
  });
});

/** Duplicates of a record are ignored. */
function expectCompleteAndOrdered(messages: readonly Arrived[], count: number): void {
  const first = new Map<string, Arrived>();
  for (const message of messages) if (!first.has(message.id)) first.set(message.id, message);
  expect(first.size).toBe(count);
  for (let key = 0; key < KEYS; key++) {
    const ofKey = [...first.values()].filter((one) => one.key === `key-${key}`);
    expect(new Set(ofKey.map(({ partition }) => partition)).size).toBe(1);
    expect(ofKey.map(({ value }) => Number(value))).toEqual(
      Array.from({ length: count / KEYS }, (_, i) => key + i * KEYS),
    );
  }
}

async function relayThroughKills({ name, broker, options, read }: Destination): Promise<readonly Arrived[]> {
  await client.createStream(name, 3);
  const start = (): ChildProcess => startRelay([...options, '--stream', name, '--group', 'relay']);
  const relayed = (part: number): Promise<void> =>
    until(`${part} of the records to be relayed to ${name}`, async () => (await doneOf(name)) >= part * RECORDS);
  let relay = start();
  const producing = produceSlowly(name);
  await relayed(0.3);
  await broker.kill9();
  await broker.start();
  await relayed(0.5);
  await kill9(relay);
  relay = start();
  await producing;
  await relayed(1);
  await kill9(relay);
  return read();
}

/** Produces slowly enough that a process can be killed partway through. */
async function produceSlowly(stream: string): Promise<void> {
  const values = Array.from({ length: RECORDS }, (_, i) => ({ key: `key-${i % KEYS}`, value: `${i}` }));
  let produced = 0;
  for await (const _ of client.stream(stream).produceAll(values)) if (++produced % 100 === 0) await pause(50);
}

async function doneOf(stream: string): Promise<number> {
  const { positions } = await client.describeStream(stream);
  return positions.reduce((sum, { nextOffset }) => sum + nextOffset, 0);
}

function startRelay(args: readonly string[]): ChildProcess {
  const all = [PROGRAM, '--addr', cluster.addresses.join(','), 'relay', ...args];
  const child = spawn(process.execPath, all, { stdio: 'ignore' });
  relays.push(child);
  return child;
}

async function kill9(child: ChildProcess): Promise<void> {
  if (child.exitCode === null && child.kill('SIGKILL')) await once(child, 'exit');
}

async function started(broker: BrokerProcess): Promise<BrokerProcess> {
  brokers.push(broker);
  await broker.start();
  return broker;
}

function optionsOf(kind: string, { address, ca }: BrokerProcess): readonly string[] {
  const { user, password } = BROKER_USER;
  return ['--to', `${kind}://${user}:${encodeURIComponent(password)}@${address}`, '--to-ca', ca];
}

async function openNats(): Promise<Destination> {
  const broker = await started(await natsServer(cluster.folder));
  const { user, password: pass } = BROKER_USER;
  const connected = (): Promise<NatsConnection> =>
    connect({ servers: broker.address, user, pass, tls: { caFile: broker.ca } });
  const first = await connected();
  await (await first.jetstreamManager()).streams.add({ name: 'ORDERS', subjects: ['orders'] });
  await first.close();
  const read = async (): Promise<Arrived[]> => {
    const connection = await connected();
    const { streams } = await connection.jetstreamManager();
    const { state } = await streams.info('ORDERS');
    const arrived: Arrived[] = [];
    for (let seq = state.first_seq; seq <= state.last_seq; seq++) {
      const { header, data } = await streams.getMessage('ORDERS', { seq });
      const key = Buffer.from(header.get('ledger-key'), 'base64').toString();
      arrived.push({ id: header.get('Nats-Msg-Id'), key, value: Buffer.from(data).toString() });
    }
    await connection.close();
    return arrived;
  };
  return { name: 'nats', broker, options: [...optionsOf('nats', broker), '--subject', 'orders'], read };
}

function kafkaClient({ address, ca }: BrokerProcess): Kafka {
  const { user: username, password } = BROKER_USER;
  return new Kafka({
    brokers: [address],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry: { retries: 12, maxRetryTime: 5_000 },
    ssl: { ca: readFileSync(ca, 'utf8') },
    sasl: { mechanism: 'plain', username, password },
  });
}

async function createTopic(kafka: Kafka, topic: string, configEntries: IResourceConfigEntry[] = []): Promise<void> {
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: 4, configEntries }], waitForLeaders: false });
  await until(`the topic ${topic}`, async () => (await admin.listTopics()).includes(topic));
  await admin.disconnect();
}

async function readTopic(kafka: Kafka, topic: string): Promise<readonly Arrived[]> {
  const admin = kafka.admin();
  await admin.connect();
  const ends = await admin.fetchTopicOffsets(topic);
  await admin.disconnect();
  const left = new Map(ends.filter(({ high }) => high !== '0').map(({ partition, high }) => [partition, Number(high)]));
  const arrived: Arrived[] = [];
  const consumer = kafka.consumer({ groupId: topic, maxWaitTimeInMs: 100 });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ partition, message: { key, value, headers, offset, timestamp } }) => {
      arrived.push({
        id: String(headers?.['ledger-id']),
        key: String(key),
        value: String(value),
        partition,
        sentAt: Number(timestamp),
        writtenAt: String(headers?.['ledger-timestamp']),
      });
      if (Number(offset) + 1 >= left.get(partition)!) left.delete(partition);
      return Promise.resolve();
    },
  });
  await until('the whole topic', () => left.size === 0);
  await consumer.disconnect();
  return arrived;
}
