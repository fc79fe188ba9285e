/** A server that has moved may have a stale address, at which a call would wait for nothing. */
import { type ClientEnvironment, type ServerConnection } from '../../src/client/environment';
import { Directory } from '../../src/client/transport/directory';
import { until } from '../support/until';

const ADDRESSES = ['leader:1', 'follower:1'];
const SERVER_LIST = {
  servers: ADDRESSES.map((address, i) => ({ id: address, rpc_addr: address, is_leader: i === 0 })),
  partition_leaders: [],
  rules_version: 7,
  ledger_partitions: 1,
};

/** A connection that is restored only when the test says so. */
class Server {
  isReady = true;
  readonly attempts: (() => void)[] = [];

  constructor(readonly address: string) {}

  async unary(): Promise<typeof SERVER_LIST> {
    if (!this.isReady) await new Promise<void>((resolve) => this.attempts.push(resolve));
    this.isReady = true;
    return SERVER_LIST;
  }
}

async function setUp() {
  const [leader, follower] = ADDRESSES.map((address) => new Server(address)) as [Server, Server];
  const environment = {
    connect: (address: string) => (address === leader.address ? leader : follower) as unknown as ServerConnection,
    now: () => 0,
    timers: { everyInBackground: () => () => undefined },
  } as unknown as ClientEnvironment;
  const onRefresh = jest.fn();
  const directory = new Directory({
    addresses: ADDRESSES,
    clusterId: 'c',
    refreshIntervalMs: 1,
    environment,
    onRefresh,
  });
  await directory.refresh();
  onRefresh.mockClear();
  return { leader, follower, directory, onRefresh };
}

test('writes go through a follower while the connection to the leader is restored in the background', async () => {
  const { leader, follower, directory, onRefresh } = await setUp();
  leader.isReady = false;
  expect([directory.forWrite(), directory.forWrite(), directory.forRead()]).toEqual([follower, follower, follower]);
  expect(leader.attempts).toHaveLength(1);
  leader.attempts[0]!();
  await until('the streams to be told', () => onRefresh.mock.calls.length === 1);
  expect(directory.forWrite()).toBe(leader);
});

test('if no server is connected, writes wait for the leader', async () => {
  const { leader, follower, directory } = await setUp();
  leader.isReady = follower.isReady = false;
  expect(directory.forWrite()).toBe(leader);
});
