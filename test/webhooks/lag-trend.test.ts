import { WebhookState } from '../../src/ledger/metadata/webhook-table';
import { checkWebhooks } from '../../src/node/health/consumer-checks';
import { LagTrend } from '../../src/webhooks/lag-trend';

test.each<[string, string[], (second: number) => number]>([
  ['keeps growing', ['webhook_behind'], (second) => 20 * second],
  ['grows with every burst', ['webhook_behind'], (second) => 20 * second - 50 * (second % 4)],
  ['shrinks after a burst', [], (second) => (second < 30 ? 0 : 90_000 - second)],
  ['is steady', [], () => 5_000],
  ['has just been worked off', [], (second) => (second < 64 ? 20 * second : 0)],
])('a lag that %s gives the problems %j', (_, causes, lagAt) => {
  const trend = new LagTrend();
  for (let second = 0; second <= 64; second += 2) trend.add(lagAt(second), 1000 * second);
  const catalog = {
    webhooks: () => [{ name: 'shop', state: WebhookState.ACTIVE }],
  };
  const group: any = { id: 0, replica: { isLeader: true }, machine: { reader: { catalog } } };
  expect(Array.from(checkWebhooks(group, new Map([['shop', trend]])), ({ cause }) => cause)).toEqual(causes);
});
