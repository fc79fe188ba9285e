/** The marks in the .proto files must agree with the client's arguments, and with the state machine's field-versions.ts. */
import { LedgerClient } from '../../src/client';
import { Caller } from '../../src/client/transport/caller';
import { FIELD_RULES, type FieldRule } from '../../src/proto/generated/field-rules-v1';
import { GrpcTestServer } from '../support/api-servers';
import { SingleNodePort } from '../support/single-node-port';

// The table can be empty, so these fields of each kind get the marks that they had when they were new.
jest.mock('../../src/proto/generated/field-rules-v1', () => ({
  FIELD_RULES: [
    ...jest.requireActual('../../src/proto/generated/field-rules-v1').FIELD_RULES,
    { message: 'Transfer', field: 'force', version: 5, hasPresence: false },
    { message: 'AccountUpdate', field: 'locked', version: 6, hasPresence: true },
    {
      message: 'FollowUpRequest',
      field: 'divide',
      version: 6,
      unless: 'proportional',
      later: { value: 'per_payee', version: 8 },
      hasPresence: true,
    },
    { message: 'SendDestination', field: 'max', version: 5, hasPresence: true },
    { message: 'SendSource', field: 'grants', version: 8, hasPresence: true },
  ],
}));

const PAYMENT = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };
const SEND = {
  amount: '9',
  ledger: 'USD',
  from: [{ account: 'a', max: '9' }],
  to: [{ account: 'b', share: 'remaining' }],
};

const port = new SingleNodePort(4);
let server: GrpcTestServer;
let client: LedgerClient<'return'>;

const refund = (fields: object) => client.reverseTransaction('old', { amount: '1', ...fields });
const refusal = (text: string) => ({ reason: 'RULES_TOO_OLD', message: expect.stringContaining(text) });

const EXAMPLES: Readonly<Record<string, () => Promise<unknown>>> = {
  'AccountUpdate.locked': () => client.updateAccounts([{ account: 'b', locked: false }]),
  'AccountUpdate.unfreeze': () => client.updateAccounts([{ account: 'b', unfreeze: 'debits' }]),
  'FollowUpRequest.divide': () => refund({ divide: 'in_order' }),
  'LedgerSpec.time_zone': () => client.createLedgers([{ code: 'JPY', scale: 0, timeZone: 'Asia/Tokyo' }]),
  'SendDestination.max': () => client.send({ ...SEND, to: [...SEND.to, { account: 'c', max: '1' }] }),
  'SendSource.grants': () => client.send({ ...SEND, from: [{ account: 'a', grants: true }] }),
  'Transfer.force': () => client.transfer({ ...PAYMENT, force: true }),
  'UpdateWebhookRequest.clear_filter': () => client.updateWebhook('shop', { clearFilter: ['accounts'] }),
  'UpdateWebhookRequest.filter': () => client.updateWebhook('shop', { filter: { accounts: ['a'] } }),
};
/** field-versions.ts does not decide about these. */
const CLIENT_ONLY = /^(Get|List|CreateWebhook|UpdateWebhook)/;

const nameOf = ({ message, field }: FieldRule): string => `${message}.${field}`;

beforeAll(async () => {
  port.createUsd({ autoOpen: true, noMinimum: true });
  server = await new GrpcTestServer(port).listen();
  port.servers = () => [{ id: 'node-1', rpcAddr: server.address, isLeader: true }];
  client = await LedgerClient.connect({ addresses: [server.address], refusals: 'return' });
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
  expect(await refund({ divide: 'proportional' })).toMatchObject({ result: 'ok' });
  expect(await client.transfer({ ...PAYMENT, force: false })).toMatchObject({ result: 'ok' });
  expect(await client.send({ ...SEND, from: [{ account: 'a', grants: false }] })).toMatchObject({ result: 'ok' });
});

describe.each([...new Set(FIELD_RULES.map(({ version }) => version))].sort((a, b) => a - b))(
  'rules version %i',
  (version) => {
    const names = FIELD_RULES.filter((rule) => rule.version === version).map(nameOf);
    const writes = names.filter((name) => !CLIENT_ONLY.test(name));

    beforeAll(() => port.switchRules(version - 1));

    test.each(names)('the client does not send %s before it', async (name) => {
      await expect(EXAMPLES[name]!()).rejects.toMatchObject(refusal('not sent'));
    });

    if (version === 8)
      test('the client sends a field before it, but not the value that needs it', async () => {
        await expect(refund({ divide: 'per_payee' })).rejects.toMatchObject(refusal('not sent'));
        expect(await refund({ divide: 'in_order' })).toMatchObject({ result: 'ok' });
      });

    if (writes.length === 0) return;

    test.each(writes)('the server refuses %s before it', async (name) => {
      jest.spyOn(Caller.prototype, 'ifSupported').mockImplementation((_limits, _input, send) => send());
      await expect(EXAMPLES[name]!()).rejects.toMatchObject(refusal('need all nodes to be upgraded'));
    });

    test.each(writes)('%s succeeds under it', async (name) => {
      port.switchRules(version);
      expect([await EXAMPLES[name]!()].flat()).toMatchObject([{ result: 'ok' }]);
    });
  },
);

test('closing the client finishes a write that is still asking for the rules version', async () => {
  const other = await LedgerClient.connect({ addresses: [server.address], refusals: 'return' });
  other['directory'].rulesVersion = 0;
  const results: string[] = [];
  const write = other.transfer({ ...PAYMENT, force: true }).then(({ result }) => results.push(result));
  await other.close();
  await new Promise(setImmediate);
  expect(results).toEqual(['ok']);
  await write;
});
