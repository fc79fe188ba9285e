/** The life of a release on a real API server, with the commands of the manual. Each test continues where the last ended. */
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { commandBlocks } from '../docs/command-blocks';
import { describeUnless } from '../support/optional-tests';
import { missingCommit } from '../support/released-build';
import { eventually } from '../support/until';
import { ControlPlane, missingControlPlane } from './control-plane';

/** Release 0.8.0. */
const RELEASE = '61de4370';
const KUBECTL = 'kubectl --namespace money';
const UPGRADE = 'helm upgrade pay deploy/helm --namespace money --reuse-values';
/** Without `--reuse-values`, as with a values file, it forgets what earlier upgrades have set. */
const DRY_RUN = 'helm upgrade pay deploy/helm --namespace money --dry-run=server --set tls.secret=certificates';
const CERT_MANAGER = 'enabled=true,csi=true,serverIssuer.name=s,peerIssuer.name=p,gossipSecret=g';

let plane: ControlPlane;

const manual = (heading: string): string => commandBlocks().get(`docs/kubernetes.md#${heading}`)!.block.text;
const get = async (what: string) => JSON.parse(await plane.shell(`${KUBECTL} get ${what} --output json`));
const list = async (kind: string) => (await get(`${kind} --selector app.kubernetes.io/instance=pay`)).items;
const args = async () => (await get('statefulset pay-ledger-node')).spec.template.spec.containers[0].args;
const uids = (items): string[] => items.map(({ metadata }) => metadata.uid);
const sizes = (claims): string[] => claims.map(({ spec }) => spec.resources.requests.storage);
const imageOf = (pod): string => pod.spec.containers[0].image;

/** Waits for exactly this many resources, all of which meet the condition. */
function untilThereAre(count: number, kind: string, condition = (_item): boolean => true) {
  return eventually(`${count} ${kind}`, async () => {
    const items = await list(kind);
    return items.length === count && items.every(condition) && items;
  });
}

/** Reports a pod as ready since `secondsAgo`, as its kubelet would. */
async function markReady(pod: number, secondsAgo: number): Promise<void> {
  const lastTransitionTime = new Date(Date.now() - secondsAgo * 1_000).toISOString();
  const status = { phase: 'Running', conditions: [{ type: 'Ready', status: 'True', lastTransitionTime }] };
  await plane.shell(
    `${KUBECTL} patch pod pay-ledger-node-${pod} --subresource status -p '${JSON.stringify({ status })}'`,
  );
}

/** Lets the controller replace the pods, from the last to the first. */
async function rollOut(isNew: (pod) => boolean): Promise<void> {
  for (const pod of [2, 1, 0]) {
    await eventually(`pod ${pod}`, async () => isNew(await get(`pod pay-ledger-node-${pod}`)));
    await markReady(pod, 3_600);
  }
}

/** Creates a namespace with the strictest security standard, and a default storage class with ten volumes. */
async function prepare(): Promise<void> {
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
  const storageClass = { metadata: { name: 'disks', annotations }, provisioner: 'test', allowVolumeExpansion: true };
  const volumes = Array.from({ length: 10 }, (_, i) => ({
    apiVersion: 'v1',
    kind: 'PersistentVolume',
    metadata: { name: `disk-${i}` },
    spec: {
      storageClassName: 'disks',
      capacity: { storage: '50Gi' },
      accessModes: ['ReadWriteOnce'],
      csi: { driver: 'test', volumeHandle: `disk-${i}` },
    },
  }));
  const items = [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: 'money', labels } },
    { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', ...storageClass },
    ...volumes,
  ];
  await plane.shell('kubectl create --filename -', JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
}

describeUnless(missingControlPlane() ?? missingCommit(RELEASE), 'the Helm chart on an API server', () => {
  let firstClaims: string[];

  beforeAll(async () => {
    plane = new ControlPlane();
    await plane.start();
    await prepare();
  });
  afterAll(() => plane.stop());

  test('a release of the last chart is upgraded in place, once it is not held at older rules', async () => {
    await plane.shell(`git archive ${RELEASE} deploy/helm | tar -x -C ~
      helm install pay ~/deploy/helm --namespace money --set tls.secret=certificates,maxRulesVersion=8,settings.accept-access-changes=true`);
    await untilThereAre(3, 'pods');
    firstClaims = uids(await untilThereAre(3, 'pvc', ({ status }) => status.phase === 'Bound'));
    for (const pod of [0, 1, 2]) await markReady(pod, 3_600);
    await expect(plane.shell(manual('Upgrade the chart'))).rejects.toThrow(/cannot be held at rules version 8/);

    await plane.shell('helm upgrade pay ~/deploy/helm --namespace money --reuse-values --set maxRulesVersion=9');
    await rollOut((pod) => pod.spec.containers[0].args.includes('--max-rules-version=9'));
    expect(await args()).toContain('--accept-access-changes');
    await plane.shell(manual('Upgrade the chart'));
    await rollOut((pod) => imageOf(pod) === 'ledger-node:VERSION');
    expect(await args()).not.toContainEqual(expect.stringContaining('accept-access-changes'));
    expect(uids(await list('pvc'))).toEqual(firstClaims);
  });

  test('with newer rules, an upgrade that forgets the hold is refused, and one that names a value is not', async () => {
    await expect(plane.shell(DRY_RUN)).rejects.toThrow(/held at rules version 9, but this upgrade has no max/);

    const held = await plane.shell(`${DRY_RUN},maxRulesVersion=9`);
    expect(held).toMatch(/Kubernetes replaces changed pods.*no rules above version 9/s);
    expect(await plane.shell(`${DRY_RUN},settings.max-rules-version=9`)).toContain('--max-rules-version=9');
    expect(await plane.shell(`${DRY_RUN},maxRulesVersion=${NEWEST_RULES_VERSION}`)).not.toContain('no rules above');
    expect(await plane.shell(`${DRY_RUN},maxRulesVersion=0`)).not.toContain('--max-rules-version');
  });

  test('another size is refused before anything changes, but not another notation of the same size', async () => {
    await expect(plane.shell(`${UPGRADE} --set storage.size=50Gi`)).rejects.toThrow(/follow "Grow the volumes"/);
    expect(JSON.parse(await plane.shell('helm status pay --namespace money --output json')).info.status).toBe(
      'deployed',
    );
    await plane.shell(`${UPGRADE} --set storage.size=20480Mi --dry-run=server`);
  });

  test("the manual's steps grow the volumes, and keep the pods and the claims", async () => {
    const { template } = (await get('statefulset pay-ledger-node')).spec;
    const pods = uids(await list('pods'));
    await plane.shell(manual('Grow the volumes'));
    const { metadata, spec } = await get('statefulset pay-ledger-node');
    const isAdopted = (pod): boolean => pod.metadata.ownerReferences?.[0].uid === metadata.uid;
    const adopted = await untilThereAre(3, 'pods', isAdopted);
    expect([uids(adopted), spec.template]).toEqual([pods, template]);
    const claims = await list('pvc');
    expect([uids(claims), sizes(claims)]).toEqual([firstClaims, ['50Gi', '50Gi', '50Gi']]);
  });

  test('pods that are added for the second time get new volumes of the new size', async () => {
    await plane.shell(manual('Add and remove nodes'));
    await untilThereAre(5, 'pods');
    const before = uids(await list('pvc'));
    await plane.shell(manual('Add and remove nodes 3'));
    await untilThereAre(3, 'pods');
    await plane.shell(manual('Add and remove nodes'));
    const claims = await untilThereAre(5, 'pvc');
    expect(uids(claims).filter((uid) => before.includes(uid))).toEqual(firstClaims);
    expect(new Set(sizes(claims))).toEqual(new Set(['50Gi']));
  });

  test('an upgrade can be rolled back', async () => {
    const before = await args();
    await plane.shell(`${UPGRADE} --set httpKeepAlive=620s,ipv6=true`);
    expect(await args()).toContain('--http-keep-alive=620s');
    await plane.shell('helm rollback pay --namespace money');
    expect(await args()).toEqual(before);
  });

  test('once the newest rules are allowed, an upgrade needs no value for them', async () => {
    await plane.shell(`${UPGRADE} --set maxRulesVersion=${NEWEST_RULES_VERSION}`);
    expect(await plane.shell(`${DRY_RUN},storage.size=50Gi`)).not.toContain('--max-rules-version');
  });

  test.each([
    ['plain', 'insecure=true,spreadOverZones=true,database.secret=db'],
    ['secret', 'tls.secret=certificates,archive.url=s3://books,archive.credentialsSecret=s3,archive.keySecret=key'],
    ['csi', CERT_MANAGER.replaceAll(/[^,]+/g, 'tls.certManager.$&')],
  ])('a new release "%s" gets pods that meet the restricted security standard', async (name, values) => {
    await plane.shell(`helm install ${name} deploy/helm --namespace money --set ${values}`);
    const pod = await eventually('the last pod', () => get(`pod ${name}-ledger-node-2`));
    expect(pod.spec.containers[0].readinessProbe.initialDelaySeconds).toBeUndefined();
  });
});
