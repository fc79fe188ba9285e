import { LedgerClient } from '../../src/client';
import { InMemoryCluster } from './in-memory-cluster';

test('only a strict client refuses a null or empty amount', async () => {
  const cluster = await InMemoryCluster.start(1);
  const options = { addresses: cluster.addresses, timeoutMs: 60_000 };
  const strict = await LedgerClient.connect({ ...options, strictAmounts: true });
  const usual = await LedgerClient.connect(options);
  try {
    const payment = { debitAccount: 'a', creditAccount: 'b', amount: '10', ledger: 'USD' };
    for (const id of ['first', 'second']) await strict.transfer({ ...payment, id });
    for (const amount of [null, '']) {
      const refund = { reverses: 'first', amount };
      for (const [call, field] of [
        [() => strict.transfer(refund), 'transfer.amount'],
        [() => strict.reverse('first', { amount }), 'transfer.amount'],
        [() => strict.transfers([payment, refund]), 'transfers[1].amount'],
        [() => strict.transaction({ transfers: [payment, refund] }), 'transaction.transfers[1].amount'],
        [() => strict.dryRun({ transfers: [refund] }), 'items.transfers[0].amount'],
      ])
        await expect(call()).rejects.toMatchObject({ code: 'INVALID_ARGUMENT', details: { field } });
    }
    expect(cluster.shared.posted('b')).toBe('20.00');
    expect(await strict.reverse('first')).toMatchObject({ amountMoved: '10.00' });
    expect(await usual.reverse('second', { amount: null })).toMatchObject({ amountMoved: '10.00' });
  } finally {
    await Promise.all([strict.close(), usual.close()]);
    await cluster.close();
  }
});
