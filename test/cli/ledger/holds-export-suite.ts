import { startLedger } from '../../support/embedded-ledger';
import { ledger } from './run-command';

test('CSV has all open holds, unless --limit asks for a page', async () => {
  const node = await startLedger({ inMemory: true, dev: true });
  try {
    const hold = { debitAccount: 'card', creditAccount: 'shop', amount: '1', ledger: 'USD' };
    await Promise.all(Array.from({ length: 1_001 }, (_, i) => node.client.hold({ id: `hold-${i}`, ...hold })));
    const count = async (...flags: string[]): Promise<number> => {
      const { stdout } = await ledger([
        '--addr',
        node.address,
        '--timeout=120s',
        '--output=csv',
        'holds',
        'card',
        ...flags,
      ]);
      return new Set(stdout.match(/^hold-\d+/gm)).size;
    };
    expect([await count(), await count('--limit=7')]).toEqual([1_001, 7]);
  } finally {
    await node.stop();
  }
});
