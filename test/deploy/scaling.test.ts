import { commandBlocks } from '../docs/command-blocks';
import { describeUnless } from '../support/optional-tests';
import { eventually } from '../support/until';
import { HelmRelease } from './harness/helm-release';
import { missingForHarness } from './harness/platform';

const VALUES = ['insecure=true', 'database.url=off', 'drainSeconds=0'];
const withReplicas = (count: number) => ({ values: [...VALUES, `replicas=${count}`] });

describeUnless(missingForHarness('helm'), "a release of the chart that follows the manual's steps", () => {
  let release: HelmRelease;
  afterEach(() => release?.close());

  const ledger = (...words: string[]): Promise<string> => release.pods[0]!.exec('ledger', ...words);
  // Each run of `ledger` is a new container, so the waits use HTTP.
  const read = async (path: string) => JSON.parse((await release.pods[0]!.get(`/api/v1/${path}`)).body);
  const untilVoters = (count: number): Promise<unknown> =>
    eventually(`${count} voters`, async () => {
      const { members } = await read('cluster');
      return members.filter(({ suffrage }) => suffrage === 'voter').length === count;
    });

  test('goes from three nodes to five, three and five on a network that has only IPv6', async () => {
    release = await HelmRelease.install({ ...withReplicas(3), family: 6, cacheSeconds: 1 });
    const payments = await release.startPayments();
    await release.upgrade(withReplicas(5));
    await untilVoters(5);

    const removal = commandBlocks().get('docs/kubernetes.md#Add and remove nodes 2')!.block.text;
    await release.pods[0]!.exec('sh', '-ec', removal);
    await release.upgrade(withReplicas(3));
    await untilVoters(3);
    await payments.untilMore();

    // The operator deletes one volume, and forgets the other.
    await release.deleteVolume(3);
    await release.apply(withReplicas(5));
    const [fresh, forgotten] = release.pods.slice(3);
    await release.untilPods('the removed node to exit', () => forgotten!.exits.includes(1));
    await ledger('member', 'add', forgotten!.name);
    await untilVoters(5);
    await release.untilPods('five ready pods', () => release.pods.every((pod) => pod.isReady));
    await payments.finish();
    const isHealthy = async () =>
      (await read('cluster/health')).problems.length === 0 && (await ledger('health')) !== '';
    await eventually('a healthy cluster', isHealthy);
    expect([...release.pods.slice(0, 3), fresh!].flatMap(({ exits }) => exits)).toEqual([]);
  });
});
