import { type LedgerClient } from '../../src/client';
import { NodeError } from '../../src/errors/node-error';
import { InMemoryCluster, noLeader } from './in-memory-cluster';
import { eventually } from '../support/until';

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(3);
  // These tests count reads, so a slow response must not cause a retry on another server.
  client = await cluster.connect({ refreshIntervalMs: 50, attemptTimeoutMs: 60_000 });
  await client.transfer({ id: 't1', debitAccount: 'Alice', creditAccount: 'Bob', amount: '5', ledger: 'USD' });
});

afterEach(async () => {
  await client.close();
  await cluster.close();
  expect(cluster.unexpectedErrors).toEqual([]);
});

const readsOf = (): number[] => cluster.apis.map((api) => api.reads);

describe('reads', () => {
  test('go to the followers in turn', async () => {
    for (let i = 0; i < 10; i++) expect(await client.balance('Bob')).toMatchObject({ posted: '5.00', version: 1 });
    expect(readsOf()).toEqual([0, 5, 5]);
  });

  test('go to the leader where no follower answers', async () => {
    await Promise.all([cluster.api(1).die(), cluster.api(2).die()]);
    expect(await client.balance('Bob')).toMatchObject({ posted: '5.00' });
    expect(cluster.api(0).reads).toBe(1);
  });

  test('go elsewhere at once where a follower refuses', async () => {
    cluster.api(1).beforeRead = () => {
      throw noLeader();
    };
    for (let i = 0; i < 6; i++) expect(await client.balance('Bob')).toMatchObject({ posted: '5.00' });
    expect(cluster.api(2).reads).toBeGreaterThanOrEqual(5);
  });

  test('come back to a follower that was away, at the same address', async () => {
    await cluster.api(1).die();
    for (let i = 0; i < 4; i++) await client.balance('Bob');
    const before = cluster.api(1).reads;
    await cluster.api(1).listen();
    await eventually('a read on the follower that came back', () => {
      void client.balance('Bob').catch(() => undefined);
      return cluster.api(1).reads > before;
    });
  });

  test('and writes use the given addresses if the advertised ones are unreachable', async () => {
    for (const api of cluster.apis) cluster.advertised.set(api.name, `127.0.0.1:${cluster.apis.indexOf(api) + 1}`);
    const outside = await cluster.connect({ refreshIntervalMs: 50 });
    const transfer = { debitAccount: 'Alice', creditAccount: 'Bob', amount: '1', ledger: 'USD' };
    for (let i = 0; i < 5; i++) expect(await outside.transfer(transfer)).toMatchObject({ result: 'ok' });
    for (let i = 0; i < 5; i++) expect(await outside.balance('Bob')).toMatchObject({ posted: '10.00' });
    await outside.close();
  });

  test('come back to a follower that the cluster did not name for a while', async () => {
    cluster.hidden.add('node-2');
    await eventually('the client to forget it', () => client.servers().length === 2);
    cluster.hidden.clear();
    await eventually('the client to hear of it', () => client.servers().length === 3);
    for (let i = 0; i < 4; i++) await client.balance('Bob');
    expect(cluster.api(1).reads).toBeGreaterThan(0);
  });
});

describe('consistency', () => {
  test('is linearizable by default', async () => {
    const asked: string[] = [];
    cluster.shared.beforeRead = (consistency) => void asked.push(consistency.level);
    await client.balance('Bob');
    await client.balance('Bob', { consistency: 'stale' });
    await client.balance('Bob', { consistency: { maxStalenessMs: 10 } });
    await client.balance('Bob', { consistency: 'at-least' });
    expect(asked).toEqual(['LINEARIZABLE', 'STALE', 'STALE', 'AT_LEAST']);
  });

  test('at-least asks for the newest state that the client has seen', async () => {
    const tokens: string[] = [];
    cluster.shared.beforeRead = (consistency) => {
      if (consistency.level === 'AT_LEAST') tokens.push(consistency.token);
    };
    const transfer = { debitAccount: 'Alice', creditAccount: 'Bob', amount: '1', ledger: 'USD' };
    const { token } = await client.transfer(transfer);
    await client.balance('Bob', { consistency: 'at-least' });
    await client.balance('Bob', { consistency: { atLeast: 't1' } });
    expect(tokens).toEqual([token, 't1']);
  });

  test('that no server can meet is refused after each server was tried once', async () => {
    for (const api of cluster.apis) {
      api.beforeRead = () => {
        throw new NodeError('STALE_READ', 'Behind.');
      };
    }
    await expect(client.balance('Bob')).rejects.toMatchObject({ code: 'UNAVAILABLE', reason: 'STALE_READ' });
    expect(readsOf().reduce((a, b) => a + b)).toBe(3);
  });

  test('that is invalid is refused by the client', async () => {
    const read = client.balance('Bob', { consistency: { maxStalenessMs: 0 } });
    await expect(read).rejects.toMatchObject({ code: 'INVALID_ARGUMENT' });
  });
});

describe('read results', () => {
  test('an account has its balance and the log position that it reflects', async () => {
    const { account, balance, position } = await client.account('Bob');
    expect(account).toMatchObject({ name: 'Bob', handle: 2n, ledger: 'USD', closed: false, userData: 0n });
    expect(account.minBalance).toBeUndefined();
    expect(balance).toMatchObject({ creditsPosted: '5.00', debitsPosted: '0.00', available: undefined });
    expect(position.offset).toBe(0);
  });

  test('balances of several accounts; one that does not exist has no ledger', async () => {
    const { balances } = await client.balances(['Bob', 'Nobody', 'Alice']);
    expect(balances.map(({ account, ledger, posted }) => [account, ledger, posted])).toEqual([
      ['Bob', 'USD', '5.00'],
      ['Nobody', '', expect.any(String)],
      ['Alice', 'USD', '-5.00'],
    ]);
  });

  test('an account or a transfer that does not exist rejects with NOT_FOUND', async () => {
    await expect(client.account('Nobody')).rejects.toMatchObject({ code: 'NOT_FOUND' });
    await expect(client.getTransfer('nothing')).rejects.toMatchObject({ reason: 'TRANSFER_NOT_FOUND' });
  });

  test('accounts in pages', async () => {
    await client.createLedgers([{ code: 'EUR', scale: 2 }]);
    await client.openAccounts(['x', 'y', 'z'].map((name) => ({ name, ledger: 'EUR', maxBalance: '9' })));
    const first = await client.listAccounts({ ledger: 'EUR', pageSize: 2 });
    expect(first.accounts.map(({ account }) => [account.name, account.maxBalance])).toEqual([
      ['x', '9.00'],
      ['y', '9.00'],
    ]);
    const second = await client.listAccounts({ ledger: 'EUR', pageSize: 2, pageToken: first.nextPageToken });
    expect(second.accounts.map(({ account }) => account.name)).toEqual(['z']);
    expect(second.nextPageToken).toBe('');
  });

  test('members, the status with the state hash, and the leader after a leadership transfer', async () => {
    expect(await client.members()).toEqual([expect.objectContaining({ name: 'node-1', suffrage: 'voter' })]);
    const hashes = (await client.status({ stateHash: true })).map(({ status }) => status?.groups[0]?.stateHash);
    expect(hashes).toHaveLength(3);
    expect(hashes[0]).toMatch(/^[0-9a-f]+$/);
    expect(new Set(hashes).size).toBe(1);
    expect(await client.transferLeadership('node-3')).toBe('node-3');
    expect(await client.transferLeadership()).toBe('node-2');
  });

  test('the status of an unreachable server is its error', async () => {
    await cluster.api(2).die();
    const status = await client.status();
    expect(status.map((one) => one.error?.code)).toEqual([undefined, undefined, 'UNAVAILABLE']);
  });
});
