import { type BrokerProcess, BROKER_USER, natsServer, whyNoNats } from '../support/brokers';
import { describeUnless } from '../support/optional-tests';
import { until } from '../support/until';
import { expectCompleteAndOrdered, optionsOf, readNatsStream, Relays, withNats } from './relays';

let relays: Relays;
let broker: BrokerProcess;
let options: readonly string[];

const login = () => ({
  servers: broker.address,
  user: BROKER_USER.user,
  pass: BROKER_USER.password,
  tls: { caFile: broker.ca },
});
const read = () => readNatsStream(login(), 'ORDERS');

describeUnless(whyNoNats(), 'NATS', () => {
  beforeAll(async () => {
    relays = await Relays.open();
    broker = await natsServer(relays.folder);
    await relays.startBrokers([broker]);
    await withNats(login(), ({ streams }) => streams.add({ name: 'ORDERS', subjects: ['orders'] }));
    options = [...optionsOf('nats', broker), '--subject', 'orders'];
  });

  afterAll(() => relays?.close());

  test('nothing is lost, and each key keeps its order, while relays and brokers are killed', async () => {
    const count = await relays.relayThroughKills('orders', broker, options);
    const arrived = await read();
    expect(arrived).toHaveLength(count);
    expectCompleteAndOrdered(arrived, count);
  });

  test('--format events sends the events that a poll returns', async () => {
    await relays.client.openAccounts(['a', 'b'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await relays.client.transfer({ debitAccount: 'a', creditAccount: 'b', amount: '1' });
    const relay = relays.start([...options, '--group', 'events', '--format', 'events', '--event-type', 'transfer.*']);
    await until('the event to be relayed', async () => (await relays.client.describeStream()).positions[0]?.lag === 0);
    await relay.stop();
    const arrived = (await read()).filter(({ key }) => key === '').map(({ value }) => JSON.parse(value));
    expect(arrived).toEqual([(await relays.client.events.list()).events.at(-1)]);
  });

  test('a relay whose stream is created again sends all new records, or fails', async () => {
    await relays.client.createStream('renewed', 1);
    const produce = (value: string) => relays.client.stream('renewed').produce(value, { key: 'renewed' });
    const positionOf = async () => (await relays.client.describeStream('renewed')).positions[0]?.nextOffset;
    const relay = relays.start([...options, '--group', 'renewed', '--stream', 'renewed', '--start', 'latest']);
    await until('the relay has joined', async () => (await positionOf()) === 0);
    await produce('old');
    await until('the old record is relayed', async () => (await positionOf()) === 1);
    relay.child.kill('SIGSTOP');
    await relays.client.deleteStream('renewed');
    await relays.client.createStream('renewed', 1);
    for (const value of ['new 0', 'new 1']) await produce(value);
    relay.child.kill('SIGCONT');
    await until(
      'the relay has caught up or failed',
      async () => relay.child.exitCode === 1 || (await positionOf()) === 2,
    );
    const expected = relay.child.exitCode === 1 ? ['old'] : ['old', 'new 0', 'new 1'];
    await relay.stop();
    expect((await read()).filter(({ key }) => key === 'renewed').map(({ value }) => value)).toEqual(expected);
  });
});
