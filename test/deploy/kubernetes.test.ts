import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parse, parseAllDocuments } from 'yaml';
import { LedgerClient } from '../../src/client';
import { read, ROOT } from '../docs/documents';
import { Pods } from './pods';
import { describeWith, succeed } from './program';

const CHART = join(ROOT, 'deploy', 'helm');

const render = (...values) =>
  parseAllDocuments(
    succeed('helm', 'template', 'pay', CHART, '--namespace', 'money', ...values.flatMap((v) => ['--set', v])),
  )
    .map((document) => document.toJS())
    .filter((resource) => resource !== null);
const kinds = (resources) => resources.map(({ kind }) => kind).sort();

test('the chart has a default and a schema for each value that its templates use, and no other defaults', () => {
  const templates = readdirSync(join(CHART, 'templates')).map((name) => read(`deploy/helm/templates/${name}`));
  const used = new Set([...templates.join('\n').matchAll(/\.Values\.(\w+)/g)].map(([, name]) => name));
  const { properties } = JSON.parse(read('deploy/helm/values.schema.json'));
  expect(new Set(Object.keys(parse(read('deploy/helm/values.yaml'))))).toEqual(used);
  // Helm adds `global` to a chart that is part of another.
  expect(new Set(Object.keys(properties))).toEqual(new Set([...used, 'global']));
});

describeWith('helm', 'the Helm chart', () => {
  test('passes its own check, with and without certificates', () => {
    succeed('helm', 'lint', '--strict', CHART, '--set', 'tls.secret=certificates');
    succeed('helm', 'lint', '--strict', CHART, '--set', 'insecure=true');
  });

  test('makes what Kubernetes needs to keep a majority up', () => {
    const resources = render('tls.secret=certificates', 'serviceMonitor.enabled=true');
    expect(kinds(resources)).toEqual(['PodDisruptionBudget', 'Service', 'Service', 'ServiceMonitor', 'StatefulSet']);
    const budget = resources.find(({ kind }) => kind === 'PodDisruptionBudget');
    const { template } = resources.find(({ kind }) => kind === 'StatefulSet').spec;
    expect(budget.spec.maxUnavailable).toBe(1);
    expect(template.metadata.labels).toMatchObject(budget.spec.selector.matchLabels);
    expect(template.spec.containers[0].readinessProbe.httpGet).toMatchObject({ path: '/readyz', scheme: 'HTTPS' });
  });

  test.each([
    [[], /Set tls.secret .* or insecure=true/],
    [['tls.secret=x', 'insecure=true'], /exclude each other/],
    [['insecure=true', 'replicas=1'], /replicas is 1, but the cluster begins only once 3 nodes are up/],
    [['insecure=true', 'database.url=a', 'database.secret=b'], /not both/],
    [['insecure=true', 'replica=5'], /replica/],
  ])('refuses %j', (values, message) => {
    expect(() => render(...values)).toThrow(message);
  });

  test('starts nodes that find each other and serve with their certificates', async () => {
    const resources = render('tls.secret=certificates', 'settings.log-format=json');
    const pods = await Pods.start(resources.find(({ kind }) => kind === 'StatefulSet').spec, 'pay-ledger-node');
    try {
      const client = await LedgerClient.connect(pods.access);
      await client.produce('a value', { idempotencyKey: 'first' });
      const members = await client.members();
      expect(members.map(({ name, suffrage }) => [name, suffrage]).sort()).toEqual(
        pods.names.map((name) => [name, 'voter']),
      );
      await client.close();
    } finally {
      await pods.stop();
    }
  });
});
