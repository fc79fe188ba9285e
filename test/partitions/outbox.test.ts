import { type TransferCommand } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { type WriteOptions } from '../../src/partitions/ledger';
import { checkBytes } from '../../src/service/encode';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { commandsWrite } from '../../src/partitions/outbox';
import { submitWrite } from '../support/ledger-writes';
import { SingleNodePort } from '../support/single-node-port';

let port: SingleNodePort;

beforeEach(() => {
  port = new SingleNodePort();
  port.createUsd({ autoOpen: true, noMinimum: true });
});

const OPTIONS = { subject: '', timeoutMs: 60_000, defer: setImmediate };
const SMALL = {
  maxBytes: 500,
  checkSize: (bytes: number) => checkBytes(bytes, { ...DEFAULT_LIMITS, batchBytes: 500 }, 'transfer'),
};

function payment(id: string, fields: Partial<TransferCommand> = {}) {
  const command: TransferCommand = {
    kind: 'transfer',
    id: normaliseId(id)!,
    debit: { name: 'Alice' },
    credit: { name: 'Bob' },
    amount: { text: '1' },
    ledger: 'USD',
    code: 0,
    userData: 0n,
    metadata: Buffer.alloc(0),
    flags: 0,
    ...fields,
  };
  return commandsWrite([command], 0);
}

function pay(id: string, fields: Partial<TransferCommand> = {}, options: Partial<WriteOptions> = {}) {
  return submitWrite(port.backend.ledger, payment(id, fields), { ...OPTIONS, ...options });
}

const chunks = () => port.submitted.map(({ subject, count }) => [subject, count]);

test('concurrent calls share a chunk, and each gets its own outcome and offset', async () => {
  const results = await Promise.all([pay('a'), pay('b', { debit: { handle: 99 } }), pay('a'), pay('c')]);
  expect(chunks()).toEqual([['', 4]]);
  const first = results[0].offset;
  expect(results).toMatchObject([
    { outcomes: [{ result: ResultCode.OK, replayed: false, offset: first }] },
    { outcomes: [{ result: ResultCode.DEBIT_ACCOUNT_NOT_FOUND }], offset: first + 1 },
    { outcomes: [{ result: ResultCode.OK, replayed: true, offset: first }], offset: first + 2 },
    { outcomes: [{ result: ResultCode.OK, replayed: false, offset: first + 3 }], offset: first + 3 },
  ]);
});

test('a call with another deadline gets its own chunk, after the calls before it', async () => {
  const deadlines = [60_000, 59_999, 1_000, 60_000];
  const results = await Promise.all(deadlines.map((timeoutMs, i) => pay(`id-${i}`, {}, { timeoutMs })));
  expect(port.submitted.map(({ count }) => count)).toEqual([2, 1, 1]);
  expect(results.map(({ offset }) => offset - results[0]!.offset)).toEqual([0, 1, 2, 3]);
});

test('a transfer is never recorded under the subject of another caller', async () => {
  await Promise.all(['shop', 'bank', 'shop'].map((subject, i) => pay(`id-${i}`, {}, { subject })));
  expect(chunks()).toEqual([
    ['shop', 2],
    ['bank', 1],
  ]);
});

test('of two calls that require the same version of a balance, only the first succeeds', async () => {
  await pay('open');
  const conditions = [{ account: 'Alice', test: 'version', value: '1', number: 1 } as const];
  expect(await Promise.all([pay('a', { conditions }), pay('b', { conditions })])).toMatchObject([
    { outcomes: [{ result: ResultCode.OK }] },
    { outcomes: [{ result: ResultCode.CONDITION_FAILED }] },
  ]);
});

test('a chunk has at most 1,024 commands', async () => {
  await Promise.all(Array.from({ length: 1030 }, (_, i) => pay(`id-${i}`)));
  expect(port.submitted.map(({ count }) => count)).toEqual([1024, 6]);
});

test('only a call that is too large by itself is refused for its size', async () => {
  const calls = [400, 1000, 400].map((bytes, i) => pay(`id-${i}`, { metadata: Buffer.alloc(bytes) }, SMALL));
  expect(await Promise.allSettled(calls)).toMatchObject([
    { value: { outcomes: [{ result: ResultCode.OK, replayed: false }] } },
    { reason: { reason: 'BATCH_TOO_LARGE' } },
    { value: { outcomes: [{ result: ResultCode.OK, replayed: false }] } },
  ]);
});

test('that also holds within a list, whose other writes keep their order', async () => {
  const writes = [100, 100, 1000, 100, 400].map((bytes, i) => payment(`id-${i}`, { metadata: Buffer.alloc(bytes) }));
  const first = port.position().offset + 1;
  expect(await port.backend.ledger.outbox.submit(writes, { ...OPTIONS, ...SMALL })).toMatchObject([
    { offset: first },
    { offset: first + 1 },
    { reason: 'BATCH_TOO_LARGE' },
    { offset: first + 2 },
    { offset: first + 3 },
  ]);
});

test('a write that shares no chunk does not overtake the waiting ones', async () => {
  const [waiting, alone] = await Promise.all([pay('a'), pay('b', {}, { defer: undefined })]);
  expect([chunks().length, alone.offset - waiting.offset]).toEqual([2, 1]);
});

test('every call gets the error of a failed write', async () => {
  const error = new Error('The disk failed.');
  jest.spyOn(port, 'submit').mockRejectedValue(error);
  expect(await Promise.allSettled([pay('a'), pay('b')])).toMatchObject([{ reason: error }, { reason: error }]);
});
