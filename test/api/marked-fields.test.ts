/** The marks in the .proto files must agree with the client's arguments, and with the state machine's field-versions.ts. */
import { LedgerClient } from '../../src/client';
import { Caller } from '../../src/client/transport/caller';
import { OLDEST_SERVED_VERSION } from '../../src/ledger/rules-versions';
import { FIELD_RULES, type FieldRule } from '../../src/proto/generated/field-rules-v1';
import { GrpcTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';

const PAYMENT = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };
const SEND = {
  amount: '9',
  ledger: 'USD',
  from: [{ account: 'a', max: '9' }],
  to: [{ account: 'b', share: 'remaining' }],
};
const LIMITS = { spendingLimits: [{ count: 99, per: 'day' }] } as const;

const port = new SingleNodePort(4);
let server: GrpcTestServer;
let client: LedgerClient;

const refund = (fields: object) => client.reverseTransaction('old', fields);
const update = (fields: object) => client.updateAccounts([{ account: 'b', ...fields }]);
const chart = (fields: object) =>
  client.accounting.setChart('USD', { accounts: [{ pattern: 'z', type: 'asset', ...fields }] });
const webhook = (fields: object) => client.createWebhook('shop', 'https://shop.example/', fields);

const EXAMPLES: Readonly<Record<string, () => Promise<unknown>>> = {
  'AccountSpec.grant': () => client.openAccounts([{ name: 'b:may', ledger: 'USD', grant: { of: 'b' } }]),
  'AccountSpec.spending_limits': () => client.openAccounts([{ name: 'c', ledger: 'USD', ...LIMITS }]),
  'AccountUpdate.frozen': () => update({ frozen: 'none' }),
  'AccountUpdate.locked': () => update({ locked: false }),
  'AccountUpdate.spending_limits': () => update(LIMITS),
  'ChartEntrySpec.locked': () => chart({ locked: true }),
  'ChartEntrySpec.spending_limits': () => chart(LIMITS),
  'Condition.posted_less_holds_gte': () =>
    client.transfers([{ ...PAYMENT, if: [{ account: 'b', postedLessHoldsGte: '0' }] }]),
  'CreateWebhookRequest.batch_size': () => webhook({ batchSize: 2 }),
  'CreateWebhookRequest.concurrency': () => webhook({ concurrency: 2 }),
  'FollowUpRequest.divide': () => refund({ amount: '1', divide: 'in_order' }),
  'FollowUpRequest.force': () => refund({ amount: '1', force: true }),
  'FollowUpRequest.ledger': () => refund({ amount: '1', ledger: 'USD' }),
  'FollowUpRequest.return_balances': () => refund({ amount: '1', returnBalances: true }),
  'FollowUpRequest.share': () => refund({ share: '10%' }),
  'GetBalanceRequest.grants': () => client.balance('b', { grants: true }),
  'ListAccountsRequest.by_balance': () => client.listAccounts({ ledger: 'USD', minPosted: '0' }),
  'ListAccountsRequest.name_pattern': () => client.listAccounts({ pattern: '*' }),
  'ListAccountsRequest.unswept': () => client.listAccounts({ unswept: true }),
  'ListAccountsRequest.overdrawn': () => client.listAccounts({ overdrawn: true }),
  'SendDestination.max': () => client.send({ ...SEND, to: [...SEND.to, { account: 'c', max: '1' }] }),
  'SendDestination.up_to': () => client.send({ ...SEND, to: [...SEND.to, { account: 'c', upTo: '0' }] }),
  'SendRequest.force': () => client.send({ ...SEND, force: true }),
  'SendRequest.return_balances': () => client.send({ ...SEND, returnBalances: true }),
  'SendSource.grants': () => client.send({ ...SEND, from: [{ account: 'a', grants: true }] }),
  'SendSource.keep': () => client.send({ ...SEND, from: [{ account: 'a', keep: '-100' }] }),
  'Transfer.force': () => client.transfer({ ...PAYMENT, force: true }),
  'Transfer.return_balances': () => client.transaction({ transfers: [PAYMENT], returnBalances: true }),
};
/** field-versions.ts does not decide about these. */
const CLIENT_ONLY = /^(Get|List|CreateWebhook)/;

const nameOf = ({ message, field }: FieldRule): string => `${message}.${field}`;

beforeAll(async () => {
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new GrpcTestServer(port).listen();
  port.servers = () => [{ id: 'node-1', rpcAddr: server.address, isLeader: true }];
  client = await LedgerClient.connect({ addresses: [server.address] });
  await client.send({ ...SEND, id: 'old' });
});

afterEach(() => jest.restoreAllMocks());

afterAll(async () => {
  await client.close();
  await server.close();
});

test('every marked field has an example', () => {
  expect(Object.keys(EXAMPLES).sort()).toEqual(FIELD_RULES.map(nameOf).sort());
});

test('values that mean the same as an omitted field need no version', async () => {
  expect(await refund({ amount: '1', divide: 'proportional', force: false })).toMatchObject({ result: 'ok' });
  expect(await client.send({ ...SEND, from: [{ account: 'a', grants: false }] })).toMatchObject({ result: 'ok' });
  expect(await client.balance('b', { grants: false })).not.toHaveProperty('grants');
});

describe.each([...new Set(FIELD_RULES.map(({ version }) => version))].sort((a, b) => a - b))(
  'rules version %i',
  (version) => {
    const names = FIELD_RULES.filter((rule) => rule.version === version).map(nameOf);
    const writes = names.filter((name) => !CLIENT_ONLY.test(name));
    const refusal = (text: string) => ({ reason: 'RULES_TOO_OLD', message: expect.stringContaining(text) });

    beforeAll(() => port.switchRules(version - 1));

    test.each(names)('the client does not send %s before it', async (name) => {
      await expect(EXAMPLES[name]!()).rejects.toMatchObject(refusal('not sent'));
    });

    // A node serves nothing under older rules, but a client may meet an older node.
    if (version < OLDEST_SERVED_VERSION || writes.length === 0) return;

    test.each(writes)('the server refuses %s before it', async (name) => {
      jest.spyOn(Caller.prototype, 'ifSupported').mockImplementation((_limits, _input, send) => send());
      await expect(EXAMPLES[name]!()).rejects.toMatchObject(refusal('need all nodes to be upgraded'));
    });

    test.each(writes)('%s succeeds under it', async (name) => {
      port.switchRules(version);
      const [answer] = [await EXAMPLES[name]!()].flat();
      expect(answer).toMatchObject(name.startsWith('Chart') ? { accounts: [{ pattern: 'z' }] } : { result: 'ok' });
    });
  },
);

test('the server refuses a list by balance while a node of an older version may hold a partition', async () => {
  port.switchRules(8);
  jest.spyOn(Caller.prototype, 'ifSupported').mockImplementation((_limits, _input, send) => send());
  await expect(EXAMPLES['ListAccountsRequest.by_balance']!()).rejects.toMatchObject({ reason: 'RULES_TOO_OLD' });
});
