/** Other people's tools validate descriptors strictly, which the libraries of Node.js do not. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { LedgerClient } from '../../../src/client';
import { clientDefinition } from '../../../src/proto/load';
import { ClusterInProcess } from '../../support/cluster-process';
import { describeUnless, missingProgram } from '../../support/optional-tests';
import { runProgram } from '../../support/run-program';
import { CLIENTS_SCRIPT, MISSING_PYTHON, ROOT } from '../toolchains';

const SERVICES = [
  'log.v1.Log',
  'ledger.v1.Ledger',
  'ledger.v1.Accounting',
  'ledger.v1.Events',
  'cluster.v1.Cluster',
] as const;
const METHODS = [
  ...SERVICES.flatMap((service) => Object.keys(clientDefinition(service)).map((name) => `${service}.${name}`)),
  'grpc.health.v1.Health.Check',
  'grpc.health.v1.Health.Watch',
].sort();
/** A method of each service, with a request and a part of its response. */
const CALLS = [
  ['log.v1.Log/Produce', { record: { value: 'aGk=' }, partition: 0 }, '"offset"'],
  ['ledger.v1.Ledger/GetBalance', { account: 'shop' }, '"12.50"'],
  ['ledger.v1.Accounting/ListLedgers', {}, '"EUR"'],
  ['ledger.v1.Events/ListEvents', {}, '"order-1"'],
  ['cluster.v1.Cluster/Members', {}, '"node-1"'],
  ['grpc.health.v1.Health/Check', {}, '"SERVING"'],
] as const;

const folder = mkdtempSync(join(tmpdir(), 'ledger-reflection-'));
afterAll(() => rmSync(folder, { recursive: true }));

function describeTools(isSecure: boolean): void {
  let cluster: ClusterInProcess;
  let address: string;
  let authority = '';
  let token = '';

  beforeAll(async () => {
    cluster = await ClusterInProcess.start({ nodes: 1, tls: isSecure });
    address = cluster.addresses[0]!;
    authority = cluster.credentials.caFile ?? '';
    const client = await LedgerClient.connect({
      addresses: [address],
      ...cluster.credentials,
      timeoutMs: 120_000,
      refusals: 'return',
    });
    await client.createLedgers([{ code: 'EUR', scale: 2, autoOpen: true, defaultMinBalance: null }]);
    await client.transfer({
      id: 'order-1',
      debitAccount: 'bank',
      creditAccount: 'shop',
      amount: '12.50',
      ledger: 'EUR',
    });
    if (isSecure) token = await client.createAccessKey('root');
    await client.close();
  });

  afterAll(() => cluster?.close());

  test('grpcurl describes every method, calls every service and shows the details of an error', async () => {
    const access = isSecure ? ['-cacert', authority, '-H', `authorization: Bearer ${token}`] : ['-plaintext'];
    const grpcurl = (...words: string[]) => runProgram('grpcurl', [...access, '-connect-timeout', '120', ...words]);
    const described = (await grpcurl(address, 'describe')).match(/(?<=rpc )\w+/g)!;
    expect(described.sort()).toEqual(METHODS.map((name) => name.split('.').at(-1)).sort());
    for (const [method, request, part] of CALLS)
      expect(await grpcurl('-d', JSON.stringify(request), address, method)).toContain(part);
    const refused = grpcurl('-d', '{"account": "nobody"}', address, 'ledger.v1.Ledger/GetBalance');
    await expect(refused).rejects.toThrow(/"reason": +"ACCOUNT_NOT_FOUND"/);
    const beyondEnd = grpcurl('-d', '{"offset": 999}', address, 'log.v1.Log/Consume');
    await expect(beyondEnd).rejects.toThrow(/"first_offset": +"0"/);
    expect(await grpcurl(address, 'describe', 'google.rpc.RetryInfo')).toContain(
      'google.protobuf.Duration retry_delay',
    );
  });

  test("Python gets protoc's descriptors, and calls every service", async () => {
    const cwd = join(ROOT, 'proto');
    const files = readdirSync(cwd, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.proto'));
    const set = join(folder, 'descriptors');
    await runProgram('protoc', [`--descriptor_set_out=${set}`, ...files], { cwd });
    const words = ['python', join(__dirname, 'reflect.py'), address, set, JSON.stringify(CALLS), authority, token];
    const { methods, compiled, served, responses } = JSON.parse(await runProgram(CLIENTS_SCRIPT, words));
    expect(served).toHaveLength(files.length);
    expect(served).toEqual(compiled);
    expect(methods.sort()).toEqual(METHODS);
    for (const [i, [, , part]] of CALLS.entries()) expect(JSON.stringify(responses[i])).toContain(part);
  });
}

describeUnless(missingProgram('grpcurl') ?? missingProgram('protoc') ?? MISSING_PYTHON, 'reflection', () => {
  describe('in plain text', () => describeTools(false));
  describe('with TLS and a token', () => describeTools(true));
});
