import { natsCluster, whyNoNatsCluster } from '../support/brokers';
import { testUnless } from '../support/optional-tests';
import { eventually } from '../support/until';
import { relayThroughRestarts } from './broker-restarts';
import { expectCompleteAndOrdered, readNatsStream, Relays, withNats } from './relays';

let relays: Relays;

afterEach(() => relays?.close());

testUnless(whyNoNatsCluster(), 'NATS gets every record, in order for each key', async () => {
  relays = await Relays.open();
  await relays.client.createStream('orders', 3);
  const servers = await natsCluster(relays.folder);
  await relays.startBrokers(servers);
  const login = { servers: servers.map(({ address }) => address) };
  const stream = { name: 'ORDERS', subjects: ['orders'], num_replicas: 3, allow_atomic: true };
  await eventually('the stream', () => withNats(login, ({ streams }) => streams.add(stream)));
  const replication = () => withNats(login, async ({ streams }) => (await streams.info('ORDERS')).cluster!);
  const settle = () =>
    eventually(
      'the replicas',
      async () => (await replication()).replicas?.filter(({ current }) => current).length === 2,
    );
  // Each server is the stream's leader when it stops.
  const prepare = (index: number) =>
    eventually(`the leadership of server ${index}`, async () => {
      const { leader } = await replication();
      if (leader === undefined || leader === `nats-${index}`) return leader;
      await withNats(login, (_, connection) => connection.request('$JS.API.STREAM.LEADER.STEPDOWN.ORDERS'));
      return false;
    });
  const count = await relayThroughRestarts(relays, 'nats', servers, ['--subject', 'orders'], { prepare, settle });
  expectCompleteAndOrdered(await readNatsStream(login, 'ORDERS'), count);
});
