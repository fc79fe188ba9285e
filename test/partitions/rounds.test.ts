/** The coordinator's rounds. Each test delays a record so that the critical order is certain. */
import { uuidForPartition } from '../../src/client';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { lastOffsetsOf } from '../../src/partitions/reads/committed-view';
import { decodePositions, type GroupPosition } from '../../src/placement/consistency-token';
import {
  adjust,
  createLedger,
  decodeRows,
  linked,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  update,
  voids,
} from '../ledger/ledger-under-test';
import { encodePackedRows } from '../support/record-bytes';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance, nameOf } from './in-memory-partitions';
import { remoteNodeOf } from './remote-node';
import { until } from '../support/until';
import { oldLog, upgraded } from '../old-data/old-data';
import { submitCommands, submitRows } from '../support/ledger-writes';

const HOUR_MS = 3_600_000;
const UNTOUCHED = '10000/0/0';

let partitions: FundedPartitions;

beforeEach(async () => void (partitions = await FundedPartitions.start()));
afterEach(() => partitions.finish());

const hold = (id = 'hold', from = 'a', to = 'c') => pending({ id, from, to, amount: '5', timeoutMs: HOUR_MS });
const postPart = (): Command => ({ ...post({ id: 'part', to: 'hold', amount: '2' }), keepRest: true }) as Command;

/** Submits a request, and runs `meanwhile` while one of its records is delayed. Returns the request's results. */
async function delayed(
  partition: number,
  kind: Command['kind'],
  commands: Command[],
  meanwhile: () => unknown,
): Promise<string[]> {
  const record = partitions.holdBack(partition, kind);
  const results = partitions.results(...commands);
  await record.arrived;
  await meanwhile();
  await letRequestsAdvance();
  record.release();
  return results;
}

test.each([
  [2, 'lock_rows'],
  [0, 'commit_round'],
  [0, 'apply_round'],
  [2, 'apply_round'],
] as const)(
  'a request is applied once if another coordinator takes over while partition %i waits for %s',
  async (partition, kind) => {
    await partitions.submit(hold());
    const commands = linked(
      'order',
      pay('first', 'd', 'b'),
      postPart(),
      reversal({ id: 'back', to: 'part', amount: '1' }),
    );
    const expectOk = (results: string[]) => expect(results.map((one) => one.slice(0, 2))).toEqual(['ok', 'ok', 'ok']);
    expectOk(
      await delayed(partition, kind, commands, async () => {
        partitions.replaceCoordinator();
        expectOk(await partitions.results(...commands));
      }),
    );
    await partitions.untilIdle();
    expect(await partitions.balances('a', 'c', 'b')).toEqual(['9900/300/0', '10100/0/300', '10100/0/0']);
  },
);

test("a hold can be posted while its creation is on the way to the payee's partition", async () => {
  let posted;
  await delayed(2, 'apply_round', linked('order', hold()), () => void (posted = partitions.results(postPart())));
  expect([await posted, await partitions.balances('a', 'c')]).toEqual([['ok'], ['9800/300/0', '10200/0/300']]);
});

test("the token of a repeated three-step transfer covers the payee's partition", async () => {
  const submit = async () => {
    const { outcomes, token } = await submitCommands(partitions.ledger, [pay('x', 'd', 'c')], {
      subject: '',
      timeoutMs: 60_000,
    });
    const positions = decodePositions(partitions.source.clusterId, token) as GroupPosition[];
    return { outcome: outcomes[0], index: positions.find(({ group }) => group === 2)?.index };
  };
  const [first, again] = [await submit(), await submit()];
  expect(again.outcome).toMatchObject({ ...first.outcome, replayed: true });
  expect(again.index).toBeGreaterThanOrEqual(first.index!);
});

test("a repeated three-step transfer is not acknowledged before its round has reached the payee's partition", async () => {
  const commit = partitions.holdBack(0, 'commit_round');
  const locking = partitions.results(...linked(uuidForPartition(1), pay(uuidForPartition(1), 'd', 'b')));
  await commit.arrived;
  const payment = pay(uuidForPartition(1), 'd', 'c');
  let again;
  let early;
  const first = delayed(2, 'apply_round', [payment], async () => {
    await until('the payer has applied the round', () => !partitions.groups[1]!.reader.rounds.status().hasLocks);
    again = partitions.results(payment);
    early = await Promise.race([again, letRequestsAdvance()]);
  });
  await letRequestsAdvance();
  commit.release();
  expect([await locking, await first, await again]).toEqual([['ok'], ['ok'], [expect.stringMatching(/^ok./)]]);
  expect(early).toBeUndefined();
});

test('reads show a new payer from the commit point of its first payment on', async () => {
  await partitions.submit(createLedger('GBP', { autoOpen: true, min: -100n }));
  await partitions.submit(openAccount('i', { ledger: 'GBP' }));
  const exists = () => partitions.read((reader) => reader.account('l') !== undefined);
  const delivery = partitions.holdBack(1, 'apply_round');
  const paid = delayed(0, 'commit_round', [pay('x', 'l', 'i', '1', 'GBP')], async () =>
    expect(await exists()).toBe(false),
  );
  await delivery.arrived;
  const read = exists();
  await letRequestsAdvance();
  delivery.release();
  expect([await read, await paid]).toEqual([true, ['ok']]);
});

test.each([true, false])('the last offsets wait for a missing delivery (all partitions held: %s)', async (holdsAll) => {
  const node = remoteNodeOf(partitions, () => holdsAll);
  const delivery = partitions.holdBack(2, 'apply_round');
  const paid = partitions.results(...linked('order', pay('x', 'a', 'c'), pay('y', 'd', 'b')));
  await delivery.arrived;
  const before = partitions.groups[2]!.reader.nextOffset;
  const read = node.read({ level: 'LINEARIZABLE' }, 60_000, lastOffsetsOf);
  await letRequestsAdvance();
  delivery.release();
  expect(await paid).toEqual(['ok', 'ok']);
  expect((await read).value[2]).toBeGreaterThan(before);
});

describe('a cross-partition hold', () => {
  async function expectExpired(...balances: string[]): Promise<void> {
    await partitions.untilIdle();
    expect(await partitions.balances('a', 'c')).toEqual(balances);
    expect(await partitions.read((reader) => reader.transferById(normaliseId('hold')!)?.hold?.status)).toBe('expired');
    expect(await partitions.results(post({ id: 'late', to: 'hold' }))).toEqual(['pending_transfer_expired']);
  }

  test.each([
    ['alone', [hold()]],
    ['with the other holds of its transaction', linked('order', hold(), hold('2', 'd', 'c'), hold('3', 'a', 'e'))],
    [
      'if it has a condition',
      [{ ...hold(), conditions: [{ account: 'b', test: 'posted_gte', value: '1', number: 1 }] } as Command],
    ],
  ])('expires on both sides %s', async (_, commands) => {
    await partitions.submit(...commands);
    expect(await partitions.expireAfter(HOUR_MS / 2)).toBe(0);
    expect(await partitions.expireAfter(HOUR_MS)).toBe(commands.length);
    expect(await partitions.balances('c')).toEqual([UNTOUCHED]);
    await expectExpired(UNTOUCHED, UNTOUCHED);
  });

  test('does not expire while a round has locked it, and its rest expires afterwards', async () => {
    await partitions.submit(hold());
    const expire = async () => expect(await partitions.expireAfter(2 * HOUR_MS)).toBe(0);
    expect(await delayed(0, 'commit_round', [postPart()], expire)).toEqual(['ok']);
    await partitions.untilIdle();
    expect(await partitions.expireAfter(0)).toBe(1);
    await expectExpired('9800/0/0', '10200/0/0');
  });

  test.each([
    ['creation', [], linked('order', hold()), [UNTOUCHED, UNTOUCHED]],
    ['partial post', [hold()], [postPart()], ['9800/0/0', '10200/0/0']],
  ])("can expire before its %s has reached the payee's partition", async (_, before, commands, balances) => {
    for (const command of before) await partitions.submit(command);
    let read;
    const results = await delayed(2, 'apply_round', commands, async () => {
      await letRequestsAdvance();
      const expiry = partitions.holdBack(2, 'resolve_crossing');
      expect(await partitions.expireAfter(2 * HOUR_MS)).toBe(1);
      await expiry.arrived;
      expiry.release();
      await letRequestsAdvance();
      read = partitions.balances('a', 'c');
    });
    expect([results, await read]).toEqual([['ok'], balances]);
    await expectExpired(...balances);
  });

  test('expires at its new time after an extension', async () => {
    await partitions.submit(hold());
    await partitions.submit({ ...adjust({ id: 'more', to: 'hold', amount: '9' }), timeoutMs: 3 * HOUR_MS } as Command);
    expect([await partitions.expireAfter(2 * HOUR_MS), await partitions.expireAfter(2 * HOUR_MS)]).toEqual([0, 1]);
    await expectExpired(UNTOUCHED, UNTOUCHED);
  });

  test('cannot be voided after its time, even if no record has released it yet', async () => {
    await partitions.submit(hold());
    for (const group of partitions.groups) group['time'] += 2_000 * HOUR_MS;
    expect(await partitions.results(voids({ id: 'void', to: 'hold' }))).toEqual(['pending_transfer_expired']);
    expect(await partitions.expireAfter(0)).toBe(1);
    await expectExpired(UNTOUCHED, UNTOUCHED);
  });

  test('of rules version 4 expires after the upgrade', async () => {
    await partitions.finish();
    partitions = new FundedPartitions(...upgraded(oldLog('held order')));
    await partitions.submit(postPart());
    expect(await partitions.expireAfter(2 * HOUR_MS)).toBe(3);
    await expectExpired('9800/0/0', '10200/0/0');
  });
});

describe('packed rows', () => {
  /** Each payment has a payer, a payee and an amount in cents. */
  async function payRows(...payments: string[]): Promise<string[]> {
    const handle = (name: string): number => partitions.ledger.reader.account(name)?.handle ?? 99;
    const rows = payments
      .map((text) => text.split(' '))
      .map(([from, to, cents], i) => packed(i, handle(from!), handle(to!), BigInt(cents!)));
    const outcomes = decodeRows(
      (await submitRows(partitions.ledger, encodePackedRows(rows), { subject: '', timeoutMs: 60_000 })).outcomes,
    );
    for (const [i, { debitHandle, creditHandle, amount }] of rows.entries())
      if (nameOf(outcomes[i]!).startsWith('ok'))
        expect(outcomes[i]).toMatchObject({ debitHandle, creditHandle, amount });
    return outcomes.map(nameOf);
  }

  test('are paid or refused once, within and across partitions', async () => {
    await partitions.submit(update('f', { max: '100' }));
    const payments = ['a e 1', 'a c 2', 'd b 10001', 'g f 1', 'h nobody 1', 'nobody h 1'];
    const results = [
      'ok',
      'ok',
      'insufficient_funds',
      'exceeds_max_balance',
      'credit_account_not_found',
      'debit_account_not_found',
    ];
    expect(await payRows(...payments)).toEqual(results);
    expect(await payRows(...payments)).toEqual(results.map((result) => `${result} again`));
    expect(await partitions.balances('a', 'c', 'g')).toEqual(['9997/0/0', '10002/0/0', UNTOUCHED]);
  });

  test('cannot spend money that a round has locked', async () => {
    let rows;
    const order = linked('order', pay('x', 'd', 'c', '60'));
    await delayed(0, 'commit_round', order, () => void (rows = payRows('d h 6000', 'd h 4000', 'b f 1')));
    expect([await rows, await partitions.balances('d')]).toEqual([['insufficient_funds', 'ok', 'ok'], ['0/0/0']]);
  });

  test('are not refused because of a transfer in flight that fails', async () => {
    await partitions.submit(update('c', { max: '100' }));
    let rows;
    const doomed = pay(uuidForPartition(1), 'd', 'c', '60');
    await delayed(2, 'reserve_crossing', [doomed], () => void (rows = payRows('d h 6000', 'd h 4001')));
    expect(await rows).toEqual(['ok', 'insufficient_funds']);
  });
});
