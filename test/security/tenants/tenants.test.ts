/** No tenant can move or see another tenant's money, whatever it sends and whichever node it asks. */
import { testSeed } from '../../support/test-seed';
import { runTenants, Violation } from './tenant-run';

const seed = testSeed('TENANTS_SEED');
const rounds = Number(process.env['TENANTS_ROUNDS'] ?? 12);

const CLUSTERS = [
  ['1 partition', { partitions: 1 }],
  ['4 partitions', { partitions: 4 }],
  ['4 partitions that the member does not hold', { partitions: 4, isSpread: true }],
] as const;

test.each(CLUSTERS)('random requests under a changing policy, with %s', async (_, options) => {
  const repeat = `TENANTS_SEED=${seed} TENANTS_ROUNDS=${rounds} npm test -- test/security/tenants/tenants`;
  const reached = await runTenants(options, seed, rounds).catch((error: Error) => {
    throw new Error(`${error.message}\nRepeat it with: ${repeat}`, { cause: error });
  });
  expect(reached.borrowed).toBe(rounds);
  expect(Math.min(reached.done, reached.refused)).toBeGreaterThan(0);
});

// Each run ends at its first violation, which comes within a few rounds.
test.each([
  ['reused-id', /changed the debits|A response shows/],
  ['joining-node', /A joining node served/],
  ['open-stream', /changed the debits|An open stream/],
  ['whole-batch', /A response shows/],
  ['lagging-follower', /changed the debits/],
] as const)('the checks find the planted fault %s', async (fault, violation) => {
  const run = runTenants({ partitions: 1, fault }, 1, 50);
  await expect(run).rejects.toThrow(violation);
  await expect(run).rejects.toBeInstanceOf(Violation);
});
