import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DiscardPolicy, type JetStreamManager, jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { type Broker, RefusedMessage } from '../../../src/cli/ledger/relay/broker';
import { openNats } from '../../../src/cli/ledger/relay/nats';
import { type RelayedMessage } from '../../../src/cli/ledger/relay/relayed-message';
import { type BrokerProcess, natsCluster, natsServerWith, whyNoNats, whyNoNatsCluster } from '../../support/brokers';
import { NatsProxy } from '../../support/nats-proxy';
import { describeUnless } from '../../support/optional-tests';
import { relayedMessages } from '../../support/relayed-messages';
import { eventually } from '../../support/until';

let folder: string;
let servers: BrokerProcess[];
let connection: NatsConnection;
let manager: JetStreamManager;
let proxy: NatsProxy;
let broker: Broker;
let advice: string[];
/** The name of the test's stream, which is also the relay's subject. */
let stream: string;
let streamCount = 0;

const valuesOf = (messages: readonly RelayedMessage[]): string[] => messages.map(({ value }) => value.toString());

function useServers(create: () => Promise<BrokerProcess[]>): void {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'relay-ahead-'));
    servers = await create();
    await Promise.all(servers.map((server) => server.start()));
    connection = await connect({ servers: servers[0]!.address, reconnectTimeWait: 50, maxReconnectAttempts: -1 });
    manager = await jetstreamManager(connection, { checkAPI: false });
  });

  afterAll(async () => {
    await connection?.close();
    for (const server of servers) await server.kill9();
    rmSync(folder, { recursive: true, force: true });
  });
}

function useStream(config: Partial<StreamConfig>): void {
  beforeEach(async () => {
    stream = `s${streamCount++}`;
    advice = [];
    const subjects = [stream, `${stream}.other`];
    await eventually('the stream', () => manager.streams.add({ name: stream, subjects, ...config }));
    proxy = await NatsProxy.open(servers[0]!.address, stream);
    broker = await openNats(
      { kind: 'nats', servers: [proxy.address], sasl: 'plain' },
      { subject: stream, group: 'g', onSlow: (message) => advice.push(message) },
    );
  });

  afterEach(async () => {
    await broker.close();
    await proxy.close();
  });
}

/** Returns the values of the relay's messages, in the order of the stream. */
async function stored(): Promise<string[]> {
  const { last_seq: length } = (await manager.streams.info(stream)).state;
  const all = await Promise.all(Array.from({ length }, (_, i) => manager.streams.getMessage(stream, { seq: i + 1 })));
  return all.filter((message) => message!.subject === stream).map((message) => message!.string());
}

async function sendWithRetries(messages: readonly RelayedMessage[]): Promise<void> {
  await eventually('the batch to be stored', () => broker.send(messages).then(() => true));
}

describeUnless(whyNoNats(), 'sending ahead to the NATS of the system', () => {
  useServers(async () => [await natsServerWith(folder, '')]);

  describe('one replica', () => {
    useStream({});
    speedTests();
    orderTests();

    test('a stream that has this one among its sources gets every record', async () => {
      await manager.streams.add({ name: 'all', subjects: ['all'], sources: [{ name: stream }] });
      const count = async () => (await manager.streams.info('all')).state.messages;
      proxy.before(2, async () => {
        await eventually('the first copies', async () => (await count()) === 2);
        await connection.request('all', 'x');
      });
      await broker.send(relayedMessages(5));
      await eventually('all copies', async () => (await count()) === 6);
    });

    test('a restart of the server in the middle of a round changes nothing', async () => {
      const messages = relayedMessages(300);
      proxy.before(150, async () => {
        await servers[0]!.stop('SIGTERM');
        await servers[0]!.start();
      });
      await sendWithRetries(messages);
      expect(await eventually('the stream', stored)).toEqual(valuesOf(messages));
    });
  });

  describe('a stream that republishes', () => {
    useStream({ republish: { src: '>', dest: 'copies.>' } });
    waitingTests();
  });
});

describeUnless(whyNoNatsCluster(), 'sending ahead to a current NATS', () => {
  useServers(() => natsCluster(folder));

  describe.each([
    ['one replica', {}],
    ['one replica with atomic batches', { allow_atomic: true }],
    ['three replicas with atomic batches', { allow_atomic: true, num_replicas: 3 }],
  ])('%s', (_, config) => {
    useStream(config);
    speedTests();
    orderTests();
  });

  describe('three replicas without atomic batches', () => {
    useStream({ num_replicas: 3 });
    waitingTests();
  });
});

function speedTests(): void {
  test.each([
    ['no key', 0],
    ['three keys', 3],
  ])('1,000 records with %s take one round trip', async (_, keys) => {
    const messages = relayedMessages(1_000, (i) => ({ key: keys ? `${i % keys}` : '', value: `${i}` }));
    // The relay gets no answer to a record until it has sent them all.
    proxy.holdAnswersUntil(1_000);
    await broker.send(messages);
    expect(proxy.published).toBe(1_000);
    const byKey = (values: string[]) => Map.groupBy(values, (value) => (keys ? Number(value) % keys : 0));
    expect(byKey(await stored())).toEqual(byKey(valuesOf(messages)));
  });

  test('a batch that is repeated in part is stored once, in a few rounds', async () => {
    await broker.send(relayedMessages(200));
    const messages = relayedMessages(400);
    for (let round = 0; round < 2; round++) await broker.send(messages, AbortSignal.abort());
    expect(await stored()).toEqual(valuesOf(messages));
  });
}

function orderTests(): void {
  test('another publisher in the middle changes no order, and costs at most a round', async () => {
    const messages = relayedMessages(300);
    proxy.before(100, () => connection.request(`${stream}.other`, 'x'));
    for (let round = 0; round < 2; round++) await broker.send(messages, AbortSignal.abort());
    expect(await stored()).toEqual(valuesOf(messages));
  });

  test('a message that is lost in the middle is not overtaken', async () => {
    const messages = relayedMessages(300);
    proxy.divert(100);
    await broker.send(messages);
    expect(await stored()).toEqual(valuesOf(messages));
  });

  test('a record that is too large is named, and only the earlier ones are stored', async () => {
    await manager.streams.update(stream, { max_msg_size: 1_000 });
    const messages = relayedMessages(40, (i) => ({ value: `${i}`.padEnd(i === 20 ? 2_000 : 0) }));
    const sending = broker.send(messages);
    await expect(sending).rejects.toThrow(RefusedMessage);
    await expect(sending).rejects.toThrow('orders/0/20@');
    expect(await stored()).toEqual(valuesOf(messages.slice(0, 20)));
  });

  test('a record that fits only without a condition is stored', async () => {
    await broker.send(relayedMessages(1));
    // The file store's overhead for a message, which is part of this size, is less than a condition.
    const { bytes } = (await manager.streams.info(stream)).state;
    await manager.streams.update(stream, { max_msg_size: bytes });
    const messages = relayedMessages(5);
    await broker.send(messages);
    expect(await stored()).toEqual(valuesOf(messages));
  });

  test('a full stream takes no small record before a large one', async () => {
    await manager.streams.update(stream, { max_bytes: 30_000, discard: DiscardPolicy.New });
    const messages = relayedMessages(20, (i) => ({ value: `${i}`.padEnd(i === 10 ? 29_000 : 0) }));
    await expect(broker.send(messages)).rejects.toThrow('maximum bytes');
    await manager.streams.update(stream, { max_bytes: -1 });
    await broker.send(messages);
    expect(await stored()).toEqual(valuesOf(messages));
  });
}

function waitingTests(): void {
  test('each record waits for the previous one until the deadline, and the relay names the setting', async () => {
    const messages = relayedMessages(120);
    await broker.send(messages, AbortSignal.abort());
    expect([proxy.published, messages.filter((message) => broker.hasStored(message)).length]).toEqual([1, 1]);
    await broker.send(messages);
    expect(await stored()).toEqual(valuesOf(messages));
    expect(advice).toEqual([expect.stringContaining(`Set allow_atomic on the stream "${stream}"`)]);
  });
}
