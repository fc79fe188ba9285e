import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from 'yaml';
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { nodeConfig } from '../../src/node/config/node-config';
import { OPTIONS } from '../../src/node/config/option-table';
import { mergeSources } from '../../src/node/config/sources';
import { read } from '../docs/documents';
import { describeWith, succeed } from './program';
import { CHART, render, scrapeOf } from './rendered-chart';
import { until } from '../support/until';

const podOf = (resources) => resources.find(({ kind }) => kind === 'StatefulSet').spec.template.spec;
const CERT_MANAGER = ['enabled=true', 'serverIssuer.name=s', 'peerIssuer.name=p', 'gossipSecret=g'].map(
  (value) => `tls.certManager.${value}`,
);
const kinds = (resources) => resources.map(({ kind }) => kind).sort();

test('the chart has a default and a schema for each value that its templates use, and no other defaults', () => {
  const templates = readdirSync(join(CHART, 'templates')).map((name) => read(`deploy/helm/templates/${name}`));
  const used = new Set([...templates.join('\n').matchAll(/\.Values\.(\w+)/g)].map(([, name]) => name));
  const { properties } = JSON.parse(read('deploy/helm/values.schema.json'));
  expect(new Set(Object.keys(parse(read('deploy/helm/values.yaml'))))).toEqual(used);
  // Helm adds `global` to the values of a chart that is used as a subchart.
  expect(new Set(Object.keys(properties))).toEqual(new Set([...used, 'global']));
});

test('the chart knows the newest rules version', () => {
  const { annotations } = parse(read('deploy/helm/Chart.yaml'));
  expect(annotations['ledger-node/rules-version']).toBe(String(NEWEST_RULES_VERSION));
});

describeWith('helm', 'the Helm chart', () => {
  test('passes helm lint, with and without certificates', () => {
    succeed('helm', 'lint', '--strict', CHART, '--set', 'tls.secret=certificates');
    succeed('helm', 'lint', '--strict', CHART, '--set', 'insecure=true');
  });

  test('spreads the pods over zones and tells each node its zone', () => {
    const resources = render('insecure=true', 'spreadOverZones=true');
    const { metadata, spec } = resources.find(({ kind }) => kind === 'StatefulSet').spec.template;
    const [{ topologyKey, labelSelector }] = spec.topologySpreadConstraints;
    expect(metadata.labels).toEqual(labelSelector.matchLabels);
    const fieldRef = { fieldPath: `metadata.labels['${topologyKey}']` };
    expect(spec.containers[0].env).toContainEqual({ name: 'LEDGER_NODE_ZONE', valueFrom: { fieldRef } });
  });

  test('renders the resources that Kubernetes needs to keep a majority running', () => {
    const resources = render('tls.secret=certificates', 'serviceMonitor.enabled=true');
    expect(kinds(resources)).toEqual(['PodDisruptionBudget', 'Service', 'Service', 'ServiceMonitor', 'StatefulSet']);
    const budget = resources.find(({ kind }) => kind === 'PodDisruptionBudget');
    const { template } = resources.find(({ kind }) => kind === 'StatefulSet').spec;
    expect(budget.spec.maxUnavailable).toBe(1);
    expect(template.metadata.labels).toMatchObject(budget.spec.selector.matchLabels);
    expect(template.spec.containers[0].readinessProbe.httpGet).toMatchObject({ path: '/readyz', scheme: 'HTTPS' });
  });

  test('passes on the settings for rollouts, load balancers and IPv6', () => {
    const values = ['minReadySeconds=9', 'readinessDelaySeconds=7', 'httpKeepAlive=620s', 'ipv6=true'];
    const { spec } = render('insecure=true', ...values).find(({ kind }) => kind === 'StatefulSet');
    const [{ args, readinessProbe }] = spec.template.spec.containers;
    expect([spec.minReadySeconds, readinessProbe.initialDelaySeconds]).toEqual([9, 7]);
    const flags = args.map((arg) => arg.replace('$(NODE_NAME)', 'pay-0').slice(2).split('='));
    const given = Object.fromEntries(flags.map(([name, value = true]) => [name, value]));
    const everyAddress = { host: '::' };
    expect(nodeConfig(mergeSources(given, {}, undefined), false)).toMatchObject({
      httpKeepAlive: 620_000,
      bindAddr: everyAddress,
      rpcAddr: everyAddress,
      httpAddr: everyAddress,
    });
  });

  test.each([
    [[], /Set tls.secret .* or insecure=true/],
    [['tls.secret=x', 'insecure=true'], /exclude each other/],
    [['insecure=true', 'maxRulesVersion=8'], /cannot be held at rules version 8/],
    [['insecure=true', 'settings.max-rules-version=8'], /cannot be held at rules version 8/],
    [['insecure=true', 'replicas=1'], /replicas is 1, but the cluster begins only once 3 nodes are up/],
    [['insecure=true', 'database.url=a', 'database.secret=b'], /not both/],
    [['tls.certManager.enabled=true'], /needs serverIssuer.name/],
    [[...CERT_MANAGER, 'tls.secret=x'], /exclude each other/],
    [['insecure=true', 'settings.non-voter=maybe'], /must be true or false/],
    [['insecure=true', 'settings.log-level=true'], /needs a value/],
    [['insecure=true', 'archive.url=s3://books'], /needs both archive.url and archive.credentialsSecret/],
    [['insecure=true', 'replica=5'], /replica/],
  ])('refuses %j', (values, message) => {
    expect(() => render(...values)).toThrow(message);
  });
});

/** Returns the command of the container that copies keys, with local folders substituted for its two volumes. */
function copierCommand({ command: [program, ...args] }, allKeys: string, ownKeys: string): [string, string[]] {
  mkdirSync(ownKeys, { recursive: true });
  const local = (arg: string): string =>
    arg.replaceAll('/etc/ledger-node/all-keys', allKeys).replaceAll('/etc/ledger-node/tls', ownKeys);
  return [program, args.map(local)];
}

let folder: string;
beforeAll(() => void (folder = mkdtempSync(join(tmpdir(), 'ledger-chart-'))));
afterAll(() => rmSync(folder, { recursive: true }));

describeWith('helm', 'the settings of the Helm chart', () => {
  /** Uses a values file, because Helm parses the numbers in a file as floats, whereas `--set` would give integers. */
  function argsFor(values: string): string[] {
    writeFileSync(join(folder, 'values.yaml'), `insecure: true\n${values}`);
    const only = ['--show-only', 'templates/stateful-set.yaml'];
    const rendered = succeed('helm', 'template', 'pay', CHART, '--values', join(folder, 'values.yaml'), ...only);
    return podOf([parse(rendered)]).containers[0].args;
  }

  test('numbers, lists and an unquoted off become flags that the node takes', () => {
    const settings = '{ refusal-quota: 2000000, retention-bytes: 107374182400, http-addr: off, webhook-allow: [a, b] }';
    expect(argsFor(`settings: ${settings}\ndatabase: { url: off }`).slice(-5)).toEqual([
      '--database-url=off',
      '--http-addr=off',
      '--refusal-quota=2000000',
      '--retention-bytes=107374182400',
      '--webhook-allow=a,b',
    ]);
  });

  test('every switch of the node is given without a value, or left out', () => {
    const switches = OPTIONS.flatMap(({ kind, name }) => (kind === 'switch' ? [name] : [])).sort();
    const all = (value: boolean): string => `settings: { ${switches.map((name) => `${name}: ${value}`).join(', ')} }`;
    expect(argsFor(all(true))).toEqual([...argsFor(all(false)), ...switches.map((name) => `--${name}`)]);
  });

  test('every node gets the archive with its credentials and its key', () => {
    const values = ['url=s3://books/pay?region=r', 'credentialsSecret=s3', 'keySecret=key'].map(
      (value) => `archive.${value}`,
    );
    const { containers, volumes } = podOf(render('insecure=true', ...values));
    const [{ args, envFrom, volumeMounts }] = containers;
    const { mountPath } = volumeMounts.find(({ name }) => name === 'archive-key');
    expect(args.slice(-2)).toEqual([
      '--archive-url=s3://books/pay?region=r',
      `--archive-key-file=${mountPath}/archive.key`,
    ]);
    expect(envFrom).toEqual([{ secretRef: { name: 's3' } }]);
    expect(volumes.find(({ name }) => name === 'archive-key').secret.secretName).toBe('key');
  });

  test('the archive can use the role of a service account instead of a Secret', () => {
    const pod = podOf(render('insecure=true', 'archive.url=s3://books?credentials=chain', 'serviceAccountName=pay'));
    const [{ args, envFrom }] = pod.containers;
    expect([pod.serviceAccountName, args.at(-1), envFrom]).toEqual([
      'pay',
      '--archive-url=s3://books?credentials=chain',
      undefined,
    ]);
  });

  test('each node gets a database of its own from one Secret', () => {
    const { env } = podOf(render('insecure=true', 'database.secret=db')).containers[0];
    const { name } = env.find(({ valueFrom }) => valueFrom?.secretKeyRef?.name === 'db');
    const environment = { [name]: 'postgres://me:pw@db/$(NODE_NAME)?sslmode=require' };
    const { database } = nodeConfig(mergeSources({ 'node-name': 'pay-1' }, environment, undefined), false);
    expect(database).toEqual({ kind: 'postgres', url: 'postgres://me:pw@db/pay-1?sslmode=require' });
  });
});

describeWith('helm', 'the Helm chart with cert-manager', () => {
  const NODE = 'pay-ledger-node-1';
  const tlsFiles = ({ args }): string[] => args.flatMap((arg) => /^--.*(?:tls-.*|key)-file=(.*)/.exec(arg)?.[1] ?? []);

  test('a node gets its own files from the Secrets of its Certificates, and renewed ones too', async () => {
    const resources = render(...CERT_MANAGER, 'serviceMonitor.enabled=true');
    const certificates = new Map(
      resources.flatMap(({ kind, spec }) => (kind === 'Certificate' ? [[spec.secretName, spec]] : [])),
    );
    const peer = {
      commonName: NODE,
      issuerRef: { name: 'p' },
      usages: expect.arrayContaining(['client auth', 'server auth']),
    };
    expect(certificates.get(`${NODE}-peer`)).toMatchObject(peer);
    const { serverName, keySecret } = scrapeOf(resources).tlsConfig;
    expect(certificates.get(`${NODE}-server`)).toMatchObject({ dnsNames: expect.arrayContaining([serverName]) });
    expect(certificates.get(keySecret.name)).toMatchObject({ issuerRef: { name: 's' } });

    const { containers, volumes } = podOf(resources);
    expect(containers[0].volumeMounts.map(({ name }) => name)).not.toContain('all-keys');
    const [all, own] = [join(folder, 'all'), join(folder, 'own')];
    mkdirSync(all);
    for (const { secret } of volumes.find(({ name }) => name === 'all-keys').projected.sources) {
      for (const { key, path } of secret.items) writeFileSync(join(all, path), `${secret.name}/${key}`);
    }
    const [program, args] = copierCommand(containers[1], all, own);
    const quick = args.map((arg) => arg.replace('sleep 5', 'sleep 0.1'));
    const copier = spawn(program, quick, { env: { ...process.env, NODE_NAME: NODE }, stdio: 'ignore' });
    const files = tlsFiles(containers[0]).map((path) => path.replace('$(NODE_NAME)', NODE).split('/').at(-1)!);
    const contents = (): string[] => files.map((file) => readFileSync(join(own, file), 'utf8'));
    try {
      await until('the files of the secret', () => readdirSync(own).includes(`${NODE}.gossip.key`));
      const parts = (use: string): string[] => ['tls.crt', 'tls.key', 'ca.crt'].map((key) => `${NODE}-${use}/${key}`);
      expect(contents()).toEqual([...parts('server'), ...parts('peer'), 'g/gossip.key']);
      expect(readdirSync(own)).toHaveLength(files.length);
      writeFileSync(join(all, files[0]!), 'renewed');
      await until('the renewed file', () => contents()[0] === 'renewed');
    } finally {
      copier.kill('SIGTERM');
    }
    expect(await once(copier, 'exit')).toEqual([0, null]);
  });

  test('with the CSI driver, no Secret has a private key of a node', () => {
    const resources = render(...CERT_MANAGER, 'tls.certManager.csi=true');
    expect(kinds(resources)).not.toContain('Certificate');
    const { containers, volumes } = podOf(resources);
    const sources = tlsFiles(containers[0]).map((path) => {
      const mount = containers[0].volumeMounts.find(({ mountPath }) => path.startsWith(`${mountPath}/`));
      const { csi, secret } = volumes.find(({ name }) => name === mount.name);
      return csi?.volumeAttributes['csi.cert-manager.io/issuer-name'] ?? secret.secretName;
    });
    expect(sources).toEqual(['s', 's', 's', 'p', 'p', 'p', 'g']);
  });
});
