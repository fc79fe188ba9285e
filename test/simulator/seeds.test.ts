import { simulateCleanly, totalOf } from './simulate-command';

test('simulated clusters with one and with two partitions keep their guarantees under faults', async () => {
  const text = await simulateCleanly('--seed', 1, '--seeds', 3, '--nodes', 3, '--seconds', 3);
  expect(text).toMatch(/^seed 1, 3 nodes, 1 partition: trace [0-9a-f]{64}$/m);
  expect(text).toMatch(/^seed 3, 3 nodes, 2 partitions: trace [0-9a-f]{64}$/m);
  expect(totalOf(text, 'seeds')).toBe(3);
  expect(totalOf(text, 'acknowledged transfers')).toBeGreaterThan(0);
  expect(totalOf(text, 'transfers done by the clients of partitions')).toBeGreaterThan(0);
});

test('a simulated cluster of five nodes keeps them with each partition on three nodes', async () => {
  const text = await simulateCleanly('--seed', 2, '--nodes', 5, '--partitions', 3, '--spread', '--seconds', 3);
  expect(totalOf(text, 'transfers done by the clients of partitions')).toBeGreaterThan(0);
});
