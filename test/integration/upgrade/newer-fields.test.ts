/** While one node runs release 0.6.0, the others refuse the fields of rules version 8, which that node would not know. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { clientDefinition } from '../../../src/proto/load';
import { Caller } from '../../security/tenants/caller';
import { ClusterProcess, STEADY } from '../../support/cluster-process';
import { testUnless } from '../../support/optional-tests';
import { buildRelease, missingCommit } from '../../support/released-build';
import { until } from '../../support/until';

const RELEASE = '3779823';
const OLD_NODE = 0;
const { Send } = clientDefinition('ledger.v1.Ledger');

const SEND = { amount: '5', ledger: 'USD', from: [{ account: 'c7' }], to: [{ account: 'shop' }] };
const SENDS = [
  { ...SEND, from: [{ account: 'c7', grants: true }] },
  {
    ...SEND,
    to: [
      { account: 'fees', up_to: '1' },
      { account: 'shop', share: 'remaining' },
    ],
  },
];
const GRANT = { name: 'c7:may', ledger: 'USD', grant: { of: 'c7' } };
const PART = { amount: '1', ledger: 'USD' };
const ACTIONS = ['Void', 'Post', 'Reverse'];

/** Each request with its gRPC method and message, and its HTTP path and body. */
const REQUESTS: readonly (readonly [string, object, string, object?])[] = [
  ['OpenAccounts', { accounts: [GRANT] }, 'accounts', GRANT],
  ['GetBalance', { account: 'c7', grants: true }, 'accounts/c7/balance?grants=true'],
  ...[true, false].flatMap((dry_run) => [
    ...SENDS.map(
      (send, i) =>
        ['Send', { id: `send-${i}`, dry_run, ...send }, 'transactions', { id: `send-${i}`, dry_run, send }] as const,
    ),
    ...ACTIONS.map((action) => {
      const [transaction, body] = [action === 'Reverse' ? 'paid' : 'held', { id: action, dry_run, ...PART }];
      return [
        `${action}Transaction`,
        { transaction, ...body },
        `transactions/${transaction}/${action.toLowerCase()}`,
        body,
      ] as const;
    }),
  ]),
];

const folder = mkdtempSync(join(tmpdir(), 'ledger-release-'));
let cluster: ClusterProcess;
let caller: Caller;

afterAll(async () => {
  caller?.close();
  await cluster?.close();
  rmSync(folder, { recursive: true });
});

async function upgrade(i: number): Promise<void> {
  await cluster.stop(i);
  cluster.node(i).program = PROGRAM_PATH;
  await cluster.restart(i);
}

async function overHttp(path: string, body?: object): Promise<string> {
  const { text } = await caller.http(body ? 'POST' : 'GET', `/api/v1/${path}`, body);
  return JSON.parse(text).code ?? 'ok';
}

async function expectRawCallsRefused(): Promise<void> {
  for (const [method, request, path, body] of REQUESTS) {
    const answers = [(await caller.call(method, request)).reason, await overHttp(path, body)];
    expect([method, request, answers]).toEqual([method, request, ['RULES_TOO_OLD', 'rules_too_old']]);
  }
  expect(await caller.call('DryRun', { accounts: [GRANT] })).toMatchObject({ reason: 'RULES_TOO_OLD' });
}

/** The server combines such calls, but only those with new fields may fail. */
async function expectBatchedCallsRefusedAlone(): Promise<void> {
  const calls = [SEND, ...SENDS, SEND].map((send, id) => ({
    id,
    method: Send.path,
    request: Send.requestSerialize({ id: `batched-${id}`, ...send }),
  }));
  const stream = caller.stream('BatchCalls', { calls });
  expect(await stream.ending()).toBe('OK');
  const results = stream.received.flatMap(({ results }) => results).sort((a, b) => a.id - b.id);
  expect(results.map(({ status }) => status.includes('RULES_TOO_OLD') || status.length)).toEqual([0, true, true, 0]);
}

testUnless(missingCommit(RELEASE), 'the new fields are refused until the last node is upgraded', async () => {
  cluster = await ClusterProcess.start({ nodes: 3, program: buildRelease(RELEASE, folder), flags: STEADY });
  await upgrade(1);
  caller = new Caller(cluster.node(1), '');
  const accounts = ['c7', 'shop', 'fees'].map((name) => ({ name, ledger: 'USD', no_min_balance: true }));
  await caller.must('OpenAccounts', { accounts });
  for (const id of ['paid', 'held'])
    expect((await caller.must('Send', { id, pending: id === 'held', ...SEND })).result.result).toBe('ok');
  await expectRawCallsRefused();
  await expectBatchedCallsRefusedAlone();

  await upgrade(2);
  await upgrade(OLD_NODE);
  const isActive = async () => (await overHttp('accounts/c7/balance?grants=true')) === 'ok';
  await until('the new rules are active', isActive, () => cluster.logs());
  // The refusals have used up no id.
  for (const [, , path, body] of REQUESTS) expect([path, await overHttp(path, body)]).toEqual([path, 'ok']);
});
