/** Holds with many partial posts and payments with many refunds: the cost of writes, retries and pages. */
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { type LedgerReader } from '../../src/ledger/reader';
import { TransferTable } from '../../src/ledger/tables/transfer-table';
import { Access } from '../../src/security/access';
import { Permissions } from '../../src/security/permissions/permissions';
import { Policy } from '../../src/security/permissions/policy';
import { type CallContext } from '../../src/service/call-context';
import { followUp } from '../../src/service/transactions/follow-up';
import { labelTransfer } from '../../src/service/transactions/label-transfer';
import { type DecidedTransaction, type WriteServices } from '../../src/service/transactions/run-transaction';
import { readableTransaction } from '../../src/service/transactions/transaction-state';
import { infoOf } from '../../src/service/ledger/item-error';
import {
  MAX_UNPAGED_PARTS,
  type PagedTransfer,
  refuseTooManyParts,
  requestedPage,
  transferWithParts,
} from '../../src/service/ledger/part-pages';
import { RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { TransferWrites } from '../../src/service/write';
import {
  createLedger,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
  voids,
} from '../ledger/ledger-under-test';
import { InMemoryPartitions } from './in-memory-partitions';

const POLICY = 'p, shop, debit/USD/*, transfer\np, shop, credit/USD/*, transfer\np, shop, account/USD/*, read';
const FIELDS = {
  code: 0,
  user_data: '0',
  metadata: Buffer.alloc(0),
  effective_time: '0',
  force: false,
  return_balances: false,
  labels: [],
  conditions: [],
};
const TIMEOUT_MS = 120_000;
jest.setTimeout(TIMEOUT_MS);

let partitions: InMemoryPartitions;
let services: WriteServices;
let access: Access;
let lastId = 0;

beforeAll(async () => {
  const permissions = new Permissions(await Policy.read(POLICY));
  const caller = { subject: 'shop', by: 'key' } as const;
  const ignore = (): undefined => undefined;
  const hooks = { policy: ignore, confirm: ignore, revalidate: ignore, onRefused: ignore, forCall: () => access };
  access = new Access(caller, {
    ...hooks,
    grants: () => permissions.ofCaller(caller),
    hasObjects: true,
    isRead: false,
  });
});

afterEach(async () => {
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
});

function context(): CallContext {
  const budget = { stepMs: TIMEOUT_MS, graceMs: 0 };
  return { caller: access.caller, access, quotaOwner: '', budget, receivedAt: performance.now() };
}

async function submit(...commands: Command[]): Promise<void> {
  const { outcomes } = await services.transfers.submit(commands, 'id', context());
  expect(new Set(outcomes.map((outcome) => infoOf(outcome).name))).toEqual(new Set(['ok']));
}

/** Adds parts of 0.01 to the hold or, for reversals, to the payment. Returns their ids. */
async function addParts(kind: typeof post, count: number): Promise<string[]> {
  const ids = Array.from({ length: count }, () => `part ${++lastId}`);
  const isReversal = kind === reversal;
  const part = (id: string): Command => ({
    ...kind({ id, amount: '0.01', to: isReversal ? 'payment' : 'hold' }),
    ...(!isReversal && { keepRest: true }),
  });
  for (let i = 0; i < count; i += 50) await submit(...ids.slice(i, i + 50).map(part));
  return ids;
}

function follow(
  action: 'post' | 'reverse',
  transaction: string,
  id = `flow ${++lastId}`,
  amount = '0.01',
): Promise<DecidedTransaction> {
  const request = { ...FIELDS, id, transaction, amount, keep_rest: action === 'post', dry_run: false };
  return followUp(services, action, request, context());
}

async function label(id: string): Promise<PagedTransfer> {
  return (await labelTransfer(services, { id, labels: [{ key: 'k', value: 'v' }], delete_labels: [] }, context()))
    .value;
}

async function read<T>(work: (reader: LedgerReader) => T): Promise<T> {
  return (await partitions.ledger.read({ level: 'LINEARIZABLE' }, TIMEOUT_MS, work)).value;
}

function lookUp(id: string, size = 0, token = ''): Promise<PagedTransfer> {
  return read((reader) =>
    transferWithParts(reader, access, normaliseId(id)!, requestedPage(size, token, DEFAULT_LIMITS)),
  );
}

const idsOf = ({ hold, reversedBy }: PagedTransfer): readonly string[] => hold?.changedBy ?? reversedBy;

async function rowsReadBy(work: () => Promise<unknown>): Promise<number> {
  const spy = jest.spyOn(TransferTable.prototype, 'readExtras');
  try {
    await work();
    return spy.mock.calls.length;
  } finally {
    spy.mockRestore();
  }
}

async function start(count: number, to: string): Promise<void> {
  partitions = new InMemoryPartitions(count);
  const { ledger } = partitions;
  services = { ledger, transfers: new TransferWrites(ledger, DEFAULT_LIMITS, new RefusalQuota()) };
  await partitions.submit(createLedger('USD'));
  await partitions.submit(openAccount('a', { min: 'none' }), openAccount(to));
  await submit(...linked('order', pending({ id: 'hold', from: 'a', to, amount: '100' })));
  await submit(...linked('sale', transfer({ id: 'payment', from: 'a', to, amount: '100' })));
}

// Of four partitions, a and e are in 0, and b is in 3.
describe.each([
  [1, 'b'],
  [4, 'e'],
  [4, 'b'],
])('with %i partitions and payments from a to %s', (count, to) => {
  beforeEach(() => start(count, to));

  test('a write does not read the earlier parts of what it refers to', async () => {
    await addParts(voids, 300);
    await addParts(reversal, 300);
    await addParts(post, 1);
    await follow('reverse', 'order');
    for (const kind of [post, voids, reversal]) expect(await rowsReadBy(() => addParts(kind, 1))).toBeLessThan(300);
    for (const [action, id] of [
      ['post', 'order'],
      ['reverse', 'order'],
      ['reverse', 'sale'],
    ] as const) {
      const write = async (): Promise<void> => expect(infoOf((await follow(action, id)).outcome).name).toBe('ok');
      expect(await rowsReadBy(write)).toBeLessThan(300);
    }
  });

  test('after more than 1,000 posts, the retry of a refund gets the first answer', async () => {
    await addParts(post, 5);
    const refund = (id: string, amount = '0.02'): Promise<DecidedTransaction> => follow('reverse', 'order', id, amount);
    await refund('first');
    const paid = await refund('paid');
    await submit(transfer({ id: 'drain', from: to, to: 'a', amount: '100.01' }));
    expect(infoOf((await refund('refused', '0.01')).outcome).name).toBe('insufficient_funds');
    await addParts(post, 1001);
    const retry = await refund('paid');
    expect(retry.outcome).toMatchObject({ result: 0, replayed: true });
    expect(retry.legs.map(({ command }) => command)).toEqual(paid.legs.map(({ command }) => command));
    expect(infoOf((await refund('refused', '0.01')).outcome).name).toBe('insufficient_funds');
    for (const id of ['paid', 'refused', 'sale'])
      expect(infoOf((await refund(id, '0.03')).outcome).name).toBe('exists_with_different_transfers');
    await expect(refund('new')).rejects.toMatchObject({ reason: 'BATCH_TOO_LARGE' });
    const { totals } = await read((reader) => readableTransaction(reader, access, 'order', { limit: 1 }));
    expect(totals).toEqual({ held: '89.94', posted: '10.06', reversed: '0.04' });
  });

  test.each([
    ['hold', post, 'payment'],
    ['payment', reversal, 'hold'],
  ])('the pages of a %s list each part once while parts are added', async (id, kind, other) => {
    const ids = await addParts(kind, 6);
    const first = await lookUp(id, 3);
    const added = await addParts(kind, 1);
    const second = await lookUp(id, 3, first.nextPageToken);
    expect([idsOf(second), idsOf(first), second.nextPageToken]).toEqual([ids.slice(0, 3), ids.slice(3), undefined]);
    const complete = await lookUp(id);
    expect(idsOf(complete)).toEqual([...ids, ...added]);
    for (const token of [first.nextPageToken, '!', 'AAAA'])
      await expect(lookUp(other, 3, token)).rejects.toMatchObject({ reason: 'PAGE_TOKEN_INVALID' });
    const copies = Array.from({ length: Math.ceil(MAX_UNPAGED_PARTS / 7) }, () => complete);
    expect(() => refuseTooManyParts(copies)).toThrow('Set a page size');
  });
});

test('a label change reads and returns only one page of parts', async () => {
  await start(1, 'b');
  const ids = await addParts(post, 1006);
  const labelled = await label('hold');
  expect(idsOf(labelled)).toEqual(ids.slice(6));
  expect(idsOf(await lookUp('hold', 0, labelled.nextPageToken))).toHaveLength(6);
  const rows = await rowsReadBy(() => label('hold'));
  await addParts(post, 100);
  expect(await rowsReadBy(() => label('hold'))).toBe(rows);
});
