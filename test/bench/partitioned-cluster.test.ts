import { accountsOfCall } from '../../bench/partitions/partitioned-cluster';

test.each([0.1, 0.5, 0.75])(
  'a share of %d of the transfers is cross-partition, spread evenly over all pairs',
  (share) => {
    const accounts = [0, 1, 2, 3].map((partition) => [`${partition}a`, `${partition}b`]);
    const calls = 4_800;
    const counts = new Map<string, number>();
    for (let n = 0; n < calls; n++) {
      const [payer, payee] = accountsOfCall(accounts, share, n);
      expect(payer).not.toBe(payee);
      const pair = `${payer[0]}${payee[0]}`;
      counts.set(pair, (counts.get(pair) ?? 0) + 1);
    }
    expect(counts.size).toBe(16);
    for (const [pair, count] of counts) {
      expect(count).toBeCloseTo(pair[0] === pair[1] ? (calls * (1 - share)) / 4 : (calls * share) / 12);
    }
  },
);
