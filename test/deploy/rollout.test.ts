import { describeUnless } from '../support/optional-tests';
import { testSeed } from '../support/test-seed';
import { chartCertificates } from './harness/chart-certificates';
import { HelmRelease } from './harness/helm-release';
import { missingForHarness } from './harness/platform';

const seed = testSeed('ROLLOUT_SEED');

describeUnless(missingForHarness('helm'), 'a rollout of the chart under load', () => {
  test(`keeps every acknowledged payment once (ROLLOUT_SEED=${seed} ./scripts/test test/deploy/rollout)`, async () => {
    const { value, secrets, client } = await chartCertificates();
    const values = [value, 'database.url=off'];
    const release = await HelmRelease.install({ values, secrets, seed });
    try {
      const payments = await release.startPayments(client);
      const before = [...release.pods];
      await release.upgrade({ values: [...values, 'podAnnotations.revision=second'] });
      await payments.untilMore();
      await payments.finish();

      // Each old node has stopped once and in good order, and no new one has been restarted.
      expect(before.map(({ exits }) => exits)).toEqual([[0], [0], [0]]);
      expect(release.pods.map(({ exits }) => exits)).toEqual([[], [], []]);
      expect(new Set([...before, ...release.pods].map(({ address }) => address)).size).toBe(6);
    } finally {
      await release.close();
    }
  });
});
