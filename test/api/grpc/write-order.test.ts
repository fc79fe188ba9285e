/** The writes of one stream reach the log in the order of their arrival, whatever each of them has to wait for. */
import { type Client, Metadata } from '@grpc/grpc-js';
import { type PackedTransfer } from '../../../src/ledger/codecs/packed-rows';
import { systemClock } from '../../../src/platform/environment';
import { clientDefinition } from '../../../src/proto/load';
import { Admission } from '../../../src/security/admission';
import { Authentication } from '../../../src/security/authentication';
import { Permissions } from '../../../src/security/permissions/permissions';
import { Policy } from '../../../src/security/permissions/policy';
import { packed } from '../../ledger/ledger-under-test';
import { letRequestsAdvance } from '../../partitions/in-memory-partitions';
import { GrpcTestServer } from '../../support/api-servers';
import { encodePackedRows } from '../../support/record-bytes';
import { serviceOf } from '../../support/service-calls';
import { SingleNodePort } from '../../support/single-node-port';
import { openStream } from './streams';
import { eventually } from '../../support/until';

const [LEDGER, LOG] = [clientDefinition('ledger.v1.Ledger'), clientDefinition('log.v1.Log')];
const POLICY = 'p, tenant, debit/USD/t:*, transfer\np, tenant, credit/USD/t:*, transfer\np, tenant, *, produce\n';
const [WALLET, SHOP] = [2, 3];

const pay = (id: string, from: string, to: string, fields: object = {}) => ({
  id,
  debit_account: `t:${from}`,
  credit_account: `t:${to}`,
  amount: '100',
  ...fields,
});
const TOP_UP = pay('top-up', 'bank', 'wallet');
const SPENDING = pay('spending', 'wallet', 'shop');
const ROW: PackedTransfer = packed(1, WALLET, SHOP, 10_000n);

let port: SingleNodePort;
let api: GrpcTestServer;
let tenant: Client;
let permissions: Permissions;
/** The waits that the first write is stuck in, and the number of writes that have begun. */
let stuck: (() => void)[];
let begun: number;
let isConfirmationSlow: boolean;

const stick = (): Promise<void> => new Promise((resolve) => stuck.push(resolve));

beforeEach(async () => {
  [stuck, begun, isConfirmationSlow] = [[], 0, false];
  port = new SingleNodePort();
  port.createUsd();
  const accounts = ['bank', 'wallet', 'shop'].map((name) => ({
    name: `t:${name}`,
    ledger: 'USD',
    no_min_balance: name === 'bank',
  }));
  await serviceOf(port.backend.ledger, queueMicrotask)({ method: 'OpenAccounts', request: { accounts } }, 60_000);
  permissions = new Permissions(await Policy.read(POLICY));
  const admission = new Admission({
    authentication: new Authentication({
      tls: false,
      isRequired: () => true,
      keys: { find: (subject) => ({ subject, by: 'key' }) },
    }),
    policy: {
      permissions: () => permissions,
      ensureCaughtUp: () => undefined,
      confirm: () => (++begun === 1 && isConfirmationSlow ? stick() : undefined),
    },
    clock: systemClock,
    log: { warn: () => undefined },
  });
  api = await new GrpcTestServer(port, { admission }).listen();
  tenant = api.client('ledger.v1.Ledger');
});

afterEach(async () => {
  await api.close();
  expect(api.unexpectedErrors.errors).toEqual([]);
});

function open(method: (typeof LEDGER)['SubmitBatches' | 'BatchCalls']) {
  const metadata = new Metadata();
  metadata.set('authorization', 'Bearer tenant');
  return openStream<any, any>(tenant, method, metadata);
}

const callOf = (id: number, method: any, request: object) => ({
  id,
  method: method.path,
  request: method.requestSerialize(request),
});

/** Each sends a top-up with `extra`, and then spends it. Each resolves once both have been answered. */
const FORMS: Record<string, (extra: object[]) => Promise<unknown>> = {
  'transcoded transfers': (extra) => sendBatches(extra, { transfers: [SPENDING] }),
  commands: (extra) => sendBatches(extra, { transfers: [{ ...SPENDING, balancing: true }] }),
  'packed rows': (extra) => sendBatches(extra, { rows: encodePackedRows([ROW]) }),
  'a batched call': (extra) => sendCalls(extra, LEDGER.CreateTransfers, { transfers: [SPENDING] }),
  'a batch after a call on another stream': async (extra) => {
    const [calls, batches] = [open(LEDGER.BatchCalls), open(LEDGER.SubmitBatches)];
    calls.call.write({ calls: [callOf(1, LEDGER.CreateTransfers, { transfers: [TOP_UP, ...extra] })] });
    await eventually('the first write', () => begun === 1);
    batches.call.write({ transfers: [SPENDING] });
    await Promise.all([calls.first(1), batches.first(1)]);
  },
  'a batched send': (extra) =>
    sendCalls(extra, LEDGER.Send, {
      id: 'order',
      amount: '100',
      from: [{ account: 't:wallet' }],
      to: [{ account: 't:shop' }],
    }),
};

function sendBatches(extra: object[], second: object): Promise<unknown> {
  const stream = open(LEDGER.SubmitBatches);
  for (const batch of [{ transfers: [TOP_UP, ...extra] }, second]) stream.call.write(batch);
  return stream.first(2);
}

async function sendCalls(extra: object[], method: unknown, second: object): Promise<void> {
  const stream = open(LEDGER.BatchCalls);
  stream.call.write({ calls: [callOf(1, LEDGER.CreateTransfers, { transfers: [TOP_UP, ...extra] })] });
  stream.call.write({ calls: [callOf(2, method, second)] });
  await eventually('both results', () => stream.received.flatMap(({ results }) => results).length === 2);
}

/** Lets the first write go on, once the second has got as far as it can. */
async function release(): Promise<void> {
  await eventually('both writes have begun', () => stuck.length > 0 && begun === 2);
  await letRequestsAdvance();
  for (const resume of stuck.splice(0)) resume();
}

describe.each(Object.entries(FORMS))('%s', (_, send) => {
  const shopBalance = (): bigint => port.reader.balance(SHOP)!.posted;

  test('cannot overtake a top-up that waits for the policy', async () => {
    isConfirmationSlow = true;
    await Promise.all([send([]), release()]);
    expect(shopBalance()).toBe(10_000n);
  });

  test('cannot overtake a top-up that waits to learn whether an account exists', async () => {
    jest.spyOn(port, 'barrier').mockImplementationOnce(stick);
    await Promise.all([send([pay('unknown', 'bank', 'nobody')]), release()]);
    expect(shopBalance()).toBe(10_000n);
  });

  test('is refused if its permission ends while it waits', async () => {
    isConfirmationSlow = true;
    const sending = send([]);
    await eventually('both writes have begun', () => begun === 2);
    await letRequestsAdvance();
    permissions = new Permissions(await Policy.read(POLICY.replace('debit/USD/t:*', 'debit/USD/t:bank')));
    await Promise.all([sending, release()]);
    expect([port.reader.balance(WALLET)!.posted, shopBalance()]).toEqual([10_000n, 0n]);
  });
});

test('produced records keep their order too', async () => {
  isConfirmationSlow = true;
  const stream = open(LEDGER.BatchCalls);
  for (const id of [1, 2])
    stream.call.write({ calls: [callOf(id, LOG.Produce, { record: { value: Buffer.from(`value ${id}`) } })] });
  await release();
  await eventually('both results', () => stream.received.flatMap(({ results }) => results).length === 2);
  expect(Buffer.concat(port.submitted.map(({ chunk }) => chunk)).toString('latin1')).toMatch(/value 1[^]*value 2/);
});

test('a write waits for all earlier writes within its partitions, and for no others', async () => {
  const [{ outbox }, passed] = [port.backend.ledger, new Array<number>()];
  const turns = [[1], [2], [1, 2], [1], [], [3]].map((lanes) => outbox.takeTurn('', () => new Set(lanes)));
  const waits = turns.map((turn, i) => turn.wait()?.then(() => passed.push(i)));
  expect(waits.map(Boolean)).toEqual([false, false, true, true, false, false]);
  turns[1]!.end();
  await letRequestsAdvance();
  expect(passed).toEqual([]);
  turns[0]!.end();
  await Promise.all(waits.filter((wait) => wait !== undefined));
  expect(passed.toSorted()).toEqual([2, 3]);
  for (const turn of turns) turn.end();
  expect(outbox['newestTurns'].size).toBe(0);
});

test('a queue is forgotten once its last write has ended, and callers do not wait for each other', () => {
  const { outbox } = port.backend.ledger;
  const [first, second, other] = ['a', 'a', 'b'].map((owner) => outbox.takeTurn(owner, () => new Set([0])));
  expect(other!.wait()).toBeUndefined();
  for (const turn of [second, other]) turn!.end();
  expect([...outbox['newestTurns'].keys()]).toEqual(['a']);
  first!.end();
  expect(outbox['newestTurns'].size).toBe(0);
});
