/** Runs the table of attempts that all clients share through each kind of write, with scripted responses. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { LedgerClient, LedgerError, packTransfers } from '../../src/client';
import { Attempts } from '../../src/client/attempts';
import { BatchPipe } from '../../src/client/batching/batch-pipe';
import { BatchStream } from '../../src/client/batching/batch-stream';
import { CallBatcher } from '../../src/client/batching/call-batcher';
import { systemEnvironment } from '../../src/client/environment';
import { type ErrorCode, fromServiceError, mayHaveBeenApplied } from '../../src/client/errors';
import { Connection } from '../../src/client/transport/connection';
import { endingOfResult } from '../../src/errors/endings';
import { resultCodeByName, resultName } from '../../src/ledger/commands/result-codes';
import { eventually } from '../support/until';
import { InMemoryCluster } from './in-memory-cluster';

const TABLE: Record<string, string[][]> = JSON.parse(
  readFileSync(join(__dirname, '../languages/endings.json'), 'utf8'),
);
const TIMEOUT_MS = 600_000;
const PAYMENT = { debitAccount: 'a', creditAccount: 'b', amount: '1', ledger: 'USD' };
const row = () => packTransfers([{ debitHandle: 1n, creditHandle: 2n, amountMinor: 1n }]);
const WRITES: Record<string, () => Promise<{ result: string }>> = {
  transfer: () => client.transfer(PAYMENT),
  transaction: () => client.transaction({ transfers: [PAYMENT] }),
  rows: async () => ({ result: resultName((await client.submitRows(row())).refused[0]?.result ?? 0) }),
};

let cluster: InMemoryCluster;
let client: LedgerClient<'return'>;
let skippedMs = 0;

beforeEach(async () => {
  cluster = await InMemoryCluster.start(1);
  const environment = { ...systemEnvironment, now: () => performance.now() + skippedMs, random: () => 0 };
  client = await LedgerClient.connectIn(environment, {
    addresses: cluster.addresses,
    timeoutMs: TIMEOUT_MS,
    maxQueuedTransfers: 10,
    refusals: 'return',
  });
});

afterEach(async () => {
  jest.restoreAllMocks();
  await client.close();
  await cluster.close();
});

/** Each answer is a result, or the code, reason and true detail of an error. The time is up with the last one. */
function answerWith([...answers]: string[]): void {
  jest.restoreAllMocks();
  const next = (): string[] => {
    if (answers.length > 1) return answers.shift()!.split(' ');
    skippedMs += TIMEOUT_MS;
    return answers[0]!.split(' ');
  };
  jest.spyOn(CallBatcher.prototype, 'call').mockImplementation(async () => {
    const [result, reason, detail] = next();
    if (reason) throw errorOf(result, reason, detail);
    return { items: [], result: { result }, token: '' };
  });
  const sent = jest.spyOn(BatchPipe.prototype, 'send');
  jest.spyOn(BatchStream.prototype, 'send').mockImplementation(function (this: any) {
    queueMicrotask(() => {
      const [result = '', reason, detail] = next();
      // Without a reason of the ledger, an error can only be the status of the whole stream.
      if (reason === 'RESOURCE_EXHAUSTED') return this.end(errorOf(result, reason, detail));
      sent.mock.contexts.at(-1).handleResponse({
        sequence: sent.mock.lastCall![0].sequence,
        error: reason && { code: status[result], reason },
        items: [{ result }],
        refused: result === 'ok' ? [] : [{ row: 0, result: resultCodeByName(result) }],
        repeats: [],
        amounts: [],
        token: '',
      });
    });
  });
}

function errorOf(code = '', reason = '', detail = ''): LedgerError {
  return new LedgerError(code as ErrorCode, reason, '', { details: { [detail]: 'true' } });
}

test.each(Object.keys(WRITES))('%s ends as the shared table says', async (kind) => {
  for (const [expected, rows] of Object.entries(TABLE).filter(([name]) => !name.startsWith('closed'))) {
    // Packed rows get MEMORY_FULL only as an error, and never name an earlier transfer.
    for (const answers of rows.filter((one) => kind !== 'rows' || !/memory_full|id_ambiguous/.test(one.join()))) {
      // The status of a stream of batches never counts as the refusal of one batch.
      if (kind !== 'transaction' && expected === 'not done' && answers[0]!.endsWith('request_unread')) continue;
      answerWith(answers);
      const ending = await WRITES[kind]!().then(
        ({ result }) => endingOfResult(result),
        (error: unknown) => (LedgerError.from(error)!.outcomeUnknown ? 'unknown' : 'not done'),
      );
      expect([answers, ending]).toEqual([answers, expected]);
    }
  }
});

test.each(['SEAL_IN_PROGRESS', 'AUDIT_FAILED'])('%s after a close does not read as a refusal', (expected) => {
  for (const answers of TABLE[`closed with ${expected}`]!) {
    const attempts = new Attempts();
    const errors = answers.map((answer) => errorOf(...answer.split(' ')));
    for (const error of errors) attempts.noteFailure(error);
    const ending = attempts.conclude(errors.at(-1)!);
    for (const copy of [ending, LedgerError.from({ stack: ending.stack })])
      expect(copy).toMatchObject({ reason: expected, outcomeUnknown: true, details: { period_closed: 'true' } });
  }
});

test.each([5, 17])('a request of %i MiB, which the node or the client refuses, is not done', async (mebibytes) => {
  const refusal = { reason: 'RESOURCE_EXHAUSTED', outcomeUnknown: false, details: { request_unread: 'true' } };
  await expect(client.produce(Buffer.alloc(mebibytes << 20))).rejects.toMatchObject(refusal);
});

test.each([
  ['Received message larger than max (9 vs 8)', true],
  ['Attempted to send message with a size larger than 8', false],
])('the bare status "%s" leaves doubt, with one request: %s', (details, hasOneRequest) => {
  const error = { code: status.RESOURCE_EXHAUSTED, details, metadata: new Metadata() } as ServiceError;
  expect(mayHaveBeenApplied(fromServiceError(error, 'proxy', hasOneRequest))).toBe(true);
});

test('a transfer that times out while the client connects is not sent afterwards', async () => {
  let open = (): void => undefined;
  const opened = new Promise<void>((resolve) => (open = resolve));
  jest.spyOn(Connection.prototype, 'isReady', 'get').mockReturnValue(false);
  jest.spyOn(Connection.prototype, 'untilReady').mockReturnValue(opened);
  const queued = jest.spyOn(BatchStream.prototype, 'send');
  const late = client.transfer({ ...PAYMENT, amount: '100' });
  await eventually('the batch', () => queued.mock.calls.length > 0);
  skippedMs += TIMEOUT_MS;
  await expect(late).rejects.toMatchObject({ outcomeUnknown: false });
  jest.restoreAllMocks();
  open();
  await client.transfer(PAYMENT);
  expect((await client.balance('b')).posted).toBe('1.00');
});

test('closing finishes the writes of every kind, also those that wait, and refuses later ones', async () => {
  await client.transfer(PAYMENT);
  const send = () => client.send({ amount: '1', from: [{ account: 'a' }], to: [{ account: 'b' }] });
  const kinds = [
    ...Object.values(WRITES),
    send,
    () => client.transfer({ ...PAYMENT, returnBalances: true }),
    async () => (await client.openAccounts([{ name: 'c', ledger: 'USD' }]))[0]!,
    () => client.produce('note').then(() => ({ result: 'ok' })),
  ];
  const writes = [...kinds.flatMap((kind) => Array(20).fill(kind)), ...Array(300).fill(send)];
  const results: string[] = [];
  const calls = Promise.all(writes.map(async (write) => results.push((await write()).result)));
  const closing = client.close();
  for (const write of kinds) await expect(write()).rejects.toMatchObject({ reason: 'CLIENT_CLOSED' });
  await closing;
  await new Promise(setImmediate);
  expect(results).toEqual(writes.map(() => 'ok'));
  await calls;
});

test('closing waits for a reconciliation whose file is still being prepared', async () => {
  const opened = jest.spyOn(Connection.prototype, 'openServerStream');
  const reconcile = () => client.accounting.reconcile('b', 'Date,Amount', { apply: true });
  const call = reconcile().catch((error: unknown) => error);
  const closing = client.close();
  await expect(reconcile()).rejects.toMatchObject({ reason: 'CLIENT_CLOSED' });
  await eventually('the request', () => opened.mock.calls.length > 0);
  skippedMs += TIMEOUT_MS;
  await closing;
  expect(await call).not.toMatchObject({ reason: 'CLIENT_CLOSED' });
});

test('an error keeps its kind, id and doubt in another copy of the package, in JSON and in a clone', async () => {
  const fields = { code: 'UNAVAILABLE', reason: 'OUTCOME_UNKNOWN', message: 'No answer.', id: 'a&b\n€' } as const;
  const error = new LedgerError(fields.code, fields.reason, fields.message, fields);
  jest.isolateModules(() => {
    const other = jest.requireActual('../../src/client/errors').LedgerError;
    expect([other === LedgerError, error instanceof other]).toEqual([false, true]);
  });
  for (const copy of [JSON.parse(JSON.stringify(error)), structuredClone(error)])
    expect(LedgerError.from(copy)?.toJSON()).toMatchObject({ ...fields, outcomeUnknown: true });
  for (const other of [new Error(error.stack), null, 'text']) expect(LedgerError.from(other)).toBeUndefined();
  expect(error instanceof class extends LedgerError {}).toBe(false);
});
