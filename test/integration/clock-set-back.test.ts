import { LedgerClient } from '../../src/client';
import { DevNode } from '../support/dev-node';
import { WallClock } from '../support/wall-clock';

const HOUR = 3_600_000;
const DEADLINE = 120_000;

test('holds expire on time after a clock was briefly an hour ahead', async () => {
  const clock = new WallClock();
  const node = await DevNode.start({ env: clock.environment });
  const client = await LedgerClient.connect({ addresses: [node.rpc], refusals: 'return' });
  try {
    const payment = { debitAccount: 'alice', creditAccount: 'bob', amount: '1', ledger: 'USD' };
    clock.setAhead(HOUR);
    const ahead = await client.transfer(payment);
    clock.setAhead(0);
    const hold = await client.hold({ ...payment, timeoutMs: 300 });
    const passed = (hold.timestamp - ahead.timestamp) / 1_000;
    expect(passed).toBeGreaterThan(0);
    const until = performance.now() + DEADLINE;
    let kept = await client.getTransfer(hold.id);
    while (kept.hold?.status === 'pending' && performance.now() < until) kept = await client.getTransfer(hold.id);
    expect(kept).toMatchObject({ result: 'ok', kind: 'pending', hold: { status: 'expired' } });
  } finally {
    await client.close();
    expect(await node.stop()).toBe(0);
    clock.remove();
  }
});
