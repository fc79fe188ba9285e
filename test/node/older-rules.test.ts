/** A node opens data of older rules, but serves only after the cluster has switched. */
import { LedgerClient } from '../../src/client';
import { NEWEST_RULES_VERSION, Rules, RULES_VERSIONS } from '../../src/ledger/rules-versions';
import { mergeSources } from '../../src/node/config/sources';
import { nodeConfig } from '../../src/node/config/node-config';
import { eventually } from '../support/until';
import { portOf } from './groups/streams';
import { NodesInProcess } from './node-in-process';

const OLDER = new Rules(RULES_VERSIONS.slice(0, 8));
const PAYMENT = { id: 'old', debitAccount: 'a', creditAccount: 'b', amount: '1' };

test('every request is refused with the cause until the last older member is removed', async () => {
  const nodes = new NodesInProcess({ partitions: '2' });
  try {
    for (const name of 'abc') await nodes.start(name, OLDER);
    await nodes.untilVoters('a', 3);
    const before = await nodes.client('a');
    await before.openAccounts([...'ab'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await before.transfer(PAYMENT).finally(() => before.close());
    for (const name of 'cba') await nodes.stop(name);
    for (const name of 'ab') await nodes.start(name, new Rules());

    const reasons = () => [...'ab'].map((name) => portOf(nodes.node(name)).cluster.readiness().reason);
    await eventually('the cause', () => reasons().some((reason) => reason.endsWith('waiting for c (no answer)')));
    // With this timeout, the last attempt has a whole second for its refusal.
    const client = await LedgerClient.connect({
      addresses: [nodes.address('a')],
      timeoutMs: 10_000,
      refusals: 'return',
    });
    try {
      const refusals = await Promise.allSettled([
        client.transfer({ ...PAYMENT, id: 'early' }),
        client.send({ amount: '1', from: [{ account: 'a' }], to: [{ account: 'b' }] }),
        client.openAccounts([{ name: 'early', ledger: 'USD' }]),
        client.produce('a record'),
        client.createStream('orders'),
        client.balance('a'),
      ]);
      for (const refusal of refusals)
        expect(refusal).toMatchObject({ reason: { message: expect.stringContaining('applies rules version 8') } });
      expect(await nodes.status('a')).toMatchObject({ rulesVersion: 8 });

      await client.removeMember('c', { timeoutMs: 60_000 });
      expect(await client.transfer(PAYMENT, { timeoutMs: 60_000 })).toMatchObject({ result: 'ok', replayed: true });
      expect((await client.balance('b')).posted).toBe('1.00');
      expect(await nodes.status('a')).toMatchObject({ rulesVersion: NEWEST_RULES_VERSION });
    } finally {
      await client.close();
    }
  } finally {
    await nodes.close();
  }
}, 240_000);

test('the rules cannot be held at a version that the node does not serve', () => {
  const configure = () => nodeConfig(mergeSources({ dev: true, 'max-rules-version': '8' }, {}, undefined), false);
  expect(configure).toThrow(/max-rules-version.*serves only under rules version 9 or later; set it to 9/);
});
