/** Several partitions keep the guarantees of one. Each test delays a step so that the critical order is certain. */
import '../support/small-tables';
import { NodeError } from '../../src/errors/node-error';
import { setImmediate } from 'node:timers/promises';
import { partitionOfKey, uuidForPartition } from '../../src/client';
import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { decodeOutcomeRow } from '../../src/ledger/records/outcome-row';
import { encodePackedRows } from '../support/record-bytes';
import { resultName } from '../../src/ledger/commands/result-codes';
import { type LedgerReader } from '../../src/ledger/reader';
import { LedgerState } from '../../src/ledger/state';
import { encodeValues } from '../../src/log/chunk';
import { globalHandle } from '../../src/placement/account-placement';
import {
  adjust,
  createLedger,
  LedgerUnderTest,
  linked,
  openAccount,
  pending,
  post,
  reversal,
  transfer,
  update,
  voids,
} from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance, nameOf } from './in-memory-partitions';
import { Deadline } from '../../src/platform/deadline';
import { submitRows } from '../support/ledger-writes';

let partitions: FundedPartitions;

afterEach(async () => {
  jest.restoreAllMocks();
  await partitions.finish();
  expect(partitions.errors).toEqual([]);
});

async function read<T>(names: readonly string[], look: (reader: LedgerReader) => T): Promise<T> {
  return (await partitions.ledger.ofAccounts(names).read({ level: 'LINEARIZABLE' }, 60_000, look)).value;
}

const balances = (...names: string[]) => partitions.balances(...names);

beforeEach(async () => void (partitions = await FundedPartitions.start()));

/** Delays the commit point of a request. */
const holdDecision = () => partitions.holdBack(0, 'commit_round');
/** Delays the effects of a committed request in one partition. */
const holdEffects = (partition: number) => partitions.holdBack(partition, 'apply_round');

describe('an id', () => {
  test.each([0, 1, 2, 3])(
    'whose home is partition %i is paid once when payers of all partitions use it at once',
    async (home) => {
      const id = uuidForPartition(home);
      const results = await Promise.all(
        ['ae', 'dc', 'cg', 'ba'].map(([from, to]) => partitions.results(pay(id, from!, to!))),
      );
      expect(results.flat().sort()).toEqual([...Array<string>(3).fill('exists_with_different_debit_account'), 'ok']);
    },
  );

  test.each([true, false])(
    'that was claimed cannot be used in its home, if ids were always claimed: %s',
    async (isNew) => {
      await partitions.finish();
      partitions = new FundedPartitions({ partitions: 4, isRestored: !isNew });
      partitions.groups[0]!.createUsd({ autoOpen: true, noMinimum: true });
      const { clusterId } = partitions.groups[0]!.info;
      expect(partitions.groups[0]!.reader.inFlight.hasOnlyClaimedIds(clusterId)).toBe(isNew);
      const id = uuidForPartition(0);
      expect(await partitions.results(pay(id, 'd', 'h', '1', 'USD'))).toEqual(['ok']);
      expect(await partitions.results(pay(id, 'a', 'e', '1', 'USD'))).toEqual(['exists_with_different_debit_account']);
    },
  );

  test("needs no claim if its home is the payer's partition", async () => {
    const submitted = (): number =>
      partitions.groups.reduce((sum, group) => sum + group.submitted.filter(({ kind }) => kind === 'system').length, 0);
    const before = submitted();
    expect(await partitions.results(pay(uuidForPartition(1), 'd', 'h'))).toEqual(['ok']);
    expect(submitted()).toBe(before);
  });

  test('that was refused without being used up can move on, also back to a partition that has given it away', async () => {
    const id = uuidForPartition(0);
    for (const [from, to] of ['dh', 'cg', 'ae', 'dh', 'bf']) {
      expect(await partitions.results(pay(id, from!, to!, '0.001'))).toEqual(['amount_precision']);
    }
    expect(await partitions.results(pay(id, 'c', 'g'))).toEqual(['ok']);
    expect(await partitions.results(pay(id, 'a', 'e'), pay(id, 'c', 'g'))).toEqual([
      'exists_with_different_debit_account',
      'ok again',
    ]);
  });

  test('cannot be used by a late packed row after another partition has claimed it', async () => {
    const id = uuidForPartition(0);
    const [debitHandle, creditHandle] = ['a', 'e'].map((name) => partitions.ledger.reader.account(name)!.handle) as [
      number,
      number,
    ];
    const bytes = Buffer.from(id.replaceAll('-', ''), 'hex');
    const rows = encodePackedRows([
      { id: bytes, debitHandle, creditHandle, amount: 1n, userData: 0n, code: 0, flags: 0 },
    ]);
    const held = partitions.holdBack(0, 'transfer');
    const late = submitRows(partitions.ledger, rows, { subject: '', timeoutMs: 60_000 });
    await held.arrived;
    expect(await partitions.results(pay(id, 'd', 'h'))).toEqual(['ok']);
    held.release();
    expect(nameOf(decodeOutcomeRow((await late).outcomes))).toBe('exists_with_different_debit_account');
  });

  test('goes to the first transfer of a call that has it, and can be referred to later in that call', async () => {
    const hold = pending({ id: 'hold', from: 'a', to: 'c', amount: '5' });
    const commands = [
      pay('x', 'd', 'h'),
      pay('x', 'a', 'e'),
      hold,
      post({ id: 'post', to: 'hold' }),
      reversal({ id: 'back', to: 'post' }),
    ];
    const expected = ['ok', 'exists_with_different_debit_account', 'ok', 'ok', 'ok'];
    expect(partitions.ledger.dryRun(commands, (outcomes) => outcomes.map(nameOf))).toEqual(expected);
    expect(await partitions.results(...commands)).toEqual(expected);
  });
});

describe('the id of a transaction', () => {
  const SHAPES = {
    local: ['ae', 'ae'],
    'local elsewhere': ['cg', 'cg'],
    crossing: ['ac', 'ab'],
    'multi-payer': ['da', 'bc'],
    'multi-payer elsewhere': ['ab', 'cd'],
  };
  const pairs = Object.keys(SHAPES).flatMap((first) => Object.keys(SHAPES).map((second) => [first, second]));
  const transaction = (shape: string, prefix: string): Command[] =>
    linked('order', ...SHAPES[shape as keyof typeof SHAPES].map(([from, to], i) => pay(`${prefix} ${i}`, from!, to!)));

  test.each(pairs)('is used once by concurrent transactions that are %s and %s', async (first, second) => {
    const both = [transaction(first, 'first'), transaction(second, 'second')];
    const results = await Promise.all(both.map((commands) => partitions.results(...commands)));
    expect(results.map((one) => one.join()).sort()).toEqual([
      'exists_with_different_transfers,exists_with_different_transfers',
      'ok,ok',
    ]);
    const again = await Promise.all(both.map((commands) => partitions.results(...commands)));
    expect(again.map(([result]) => result!.startsWith('ok'))).toEqual(results.map(([result]) => result === 'ok'));
    expect(again).toContainEqual(['ok again', 'ok again']);
  });

  test.each(['a', 'd'])(
    'keeps its permanent refusal when the first payer, %s, has run out of money since',
    async (first) => {
      await partitions.submit(update('c', { max: '100' }));
      const commands = linked('order', pay('one', first, 'b', '50'), pay('two', 'e', 'c'));
      expect(await partitions.results(...commands)).toEqual(['linked_transfer_failed', 'exceeds_max_balance']);
      expect(await partitions.results(pay('drain', first, 'f', '100'))).toEqual(['ok']);
      for (let repeat = 0; repeat < 2; repeat++) {
        expect(await partitions.results(...commands)).toEqual([
          'linked_transfer_failed again',
          'exceeds_max_balance again',
        ]);
      }
    },
  );
});

describe('a read', () => {
  test('shows a transfer on both accounts from its commit point on, and on neither before', async () => {
    const [reserve, decide] = [partitions.holdBack(2, 'reserve_crossing'), partitions.holdBack(0, 'decide_crossing')];
    const paid = partitions.results(pay('x', 'a', 'c'));
    await reserve.arrived;
    expect(await balances('a', 'c')).toEqual(['10000/0/0', '10000/0/0']);
    reserve.release();
    await decide.arrived;
    expect([await balances('a', 'c'), await balances('a')]).toEqual([['9900/0/0', '10100/0/0'], ['9900/0/0']]);
    const lookup = read(['a', 'b', 'c', 'd'], (reader) => reader.transferById(normaliseId('x')!)?.moved);
    await balances('a');
    decide.release();
    expect([await lookup, await paid]).toEqual([100n, ['ok']]);
  });

  test('shows all of a transaction whose last payee has not been paid yet', async () => {
    const settle = holdEffects(3);
    const paid = partitions.results(...linked('order', pay('one', 'a', 'c'), pay('two', 'd', 'b', '2')));
    await settle.arrived;
    expect(await balances('a', 'c', 'd', 'b')).toEqual(['9900/0/0', '10100/0/0', '9800/0/0', '10200/0/0']);
    settle.release();
    await paid;
  });

  test("shows the post of a hold before the payee's partition has applied it", async () => {
    await partitions.submit(pending({ id: 'hold', from: 'a', to: 'c', amount: '5' }));
    const resolve = holdEffects(2);
    const posted = partitions.results(post({ id: 'post', to: 'hold', amount: '2' }));
    await resolve.arrived;
    expect([await balances('a', 'c'), await balances('c')]).toEqual([['9800/0/0', '10200/0/0'], ['10200/0/0']]);
    resolve.release();
    await posted;
  });
});

test("a dry run can be retried if it sees a hold in the payer's partition that has ended in the payee's", async () => {
  // The payee's partition gets an expiry that the payer's has never sent.
  partitions.hasBrokenBooks = true;
  await partitions.submit(pending({ id: 'hold', from: 'a', to: 'c', amount: '5' }));
  const hold = partitions.groups[0]!.reader.transferById(normaliseId('hold')!)!.crossTransfer!.start;
  const expiry = {
    kind: 'resolve_crossing',
    from: 0,
    start: 1_000,
    oldest: 0,
    hold,
    amount: 0n,
    subject: '',
  } as const;
  const chunk = encodeValues(1, [encodeCommand({ ...expiry, transfer: undefined })]);
  await partitions.groups[2]!.submit(
    { type: 1, kind: 'records', chunk, count: 1, subject: '' },
    new Deadline(performance, 60_000),
  );
  const commands = linked('order', adjust({ id: 'more', to: 'hold', amount: '9' }), pay('fee', 'a', 'd'));
  expect(() => partitions.ledger.dryRun(commands, (outcomes) => outcomes)).toThrow(
    expect.objectContaining({ code: 'UNAVAILABLE', reason: 'NOT_READY' }),
  );
});

describe('a refusal', () => {
  test('is never caused by the hold of a transfer that fails, and the call keeps its order', async () => {
    await partitions.submit(update('b', { max: '100' }));
    const commands = [pay('doomed', 'a', 'b', '60'), pay('good', 'a', 'e', '100'), pay('late', 'a', 'e', '30')];
    expect(await partitions.results(...commands)).toEqual(['exceeds_max_balance', 'ok', 'insufficient_funds']);
  });

  test('is never caused by the increase of a hold that fails', async () => {
    await partitions.submit(update('b', { max: '101' }), pending({ id: 'hold', from: 'a', to: 'b', amount: '1' }));
    const reserve = holdDecision();
    const doomed = partitions.results(adjust({ id: 'doomed', to: 'hold', amount: '90' }));
    await reserve.arrived;
    const attempt = partitions.holdBack(0, 'transfer');
    const good = partitions.results(pay(uuidForPartition(0), 'a', 'e', '50'));
    await attempt.arrived;
    attempt.release();
    await setImmediate();
    reserve.release();
    expect([await doomed, await good]).toEqual([['exceeds_max_balance'], ['ok']]);
  });

  test('is never caused by the reservation of a transaction that fails', async () => {
    await partitions.submit(update('b', { max: '100' }), update('c', { max: '101' }));
    const decide = holdDecision();
    const doomed = partitions.results(...linked('order', pay('one', 'a', 'c'), pay('two', 'a', 'b')));
    await decide.arrived;
    const postponed = partitions.holdBack(1, 'decide_crossing');
    const good = partitions.results(pay('good', 'd', 'c'));
    await postponed.arrived;
    postponed.release();
    decide.release();
    expect([await doomed, await good]).toEqual([['linked_transfer_failed', 'exceeds_max_balance'], ['ok']]);
  });

  test('names the payee before the balance of the payer, and leaves no account behind', async () => {
    await partitions.submit(update('b', { closed: true }));
    const commands = [pay('1', 'a', 'nobody', '999'), pay('2', 'a', 'b', '999'), pay('3', 'new', 'c', '1', 'EUR')];
    expect(await partitions.results(...commands)).toEqual([
      'credit_account_not_found',
      'credit_account_closed',
      'accounts_must_have_the_same_ledger',
    ]);
    expect(partitions.ledger.reader.account('new')).toBeUndefined();
  });

  test('names the missing payee of a transfer that stays in its partition while its transaction does not', async () => {
    const missing = ['m', 'n', 'o', 'p'].find((name) => partitionOfKey(name, 4) === 0)!;
    const commands = linked('order', pay('one', 'a', missing, '1', 'USD'), pay('two', 'e', 'c', '999'));
    expect(await partitions.results(...commands)).toEqual(['credit_account_not_found', 'linked_transfer_failed']);
  });

  test('names the missing account of a reversal, even if a later transfer of the transaction could open it', async () => {
    const back = reversal({ id: 'back', to: 'nothing', from: 'new', payee: 'c' });
    const commands = linked('order', back, pay('later', 'new', 'b', '1', 'USD'));
    expect(await partitions.results(...commands)).toEqual(['debit_account_not_found', 'linked_transfer_failed']);
  });

  test('does not take two handles of other partitions for the same account', async () => {
    const [from, payee] = ['d', 'b'].map((name) => partitions.ledger.reader.account(name)!.handle);
    await partitions.submit(pay('local', 'a', 'e'));
    const unknown = transfer({ id: 'unknown', from: globalHandle(9, 1), to: globalHandle(9, 2), amount: '1' });
    expect(await partitions.results(reversal({ id: 'back', to: 'local', from, payee }), unknown)).toEqual([
      'reversed_transfer_has_different_accounts',
      'debit_account_not_found',
    ]);
  });

  test('of a missing payer is stored in the ledger of its payee', async () => {
    expect(await partitions.results(pay('x', 'nobody', 'a'), pay('y', 'nobody', 'c'))).toEqual(
      Array(2).fill('debit_account_not_found'),
    );
    const ledgers = ['x', 'y'].map((id) => partitions.ledger.reader.transferById(normaliseId(id)!)?.ledger?.code);
    expect(ledgers).toEqual(['USD', 'USD']);
  });

  test('is not reported for a payee that a dry run has just opened', () => {
    const commands = [openAccount('newcomer'), ...[...'adcb'].map((from) => pay(`from ${from}`, from, 'newcomer'))];
    expect(partitions.ledger.dryRun(commands, (outcomes) => outcomes.map(nameOf))).toEqual(Array<string>(5).fill('ok'));
  });
});

describe('a transaction', () => {
  const FAILED = 'linked_transfer_failed';
  /** Returns the results of a transaction, which its dry run must have predicted. */
  async function resultsOf(...transfers: Command[]): Promise<string[]> {
    const commands = linked('order', ...transfers);
    const predicted = partitions.ledger.dryRun(commands, (outcomes) => outcomes.map(nameOf));
    expect(await partitions.results(...commands)).toEqual(predicted);
    return predicted;
  }

  test.each(['d', 'e'])('lets %s spend what an earlier transfer brings in, but no more', async (middle) => {
    const first = pay('in', 'a', middle, '50');
    expect(await partitions.results(...linked('too much', first, pay('x', middle, 'c', '150.01')))).toEqual([
      FAILED,
      'insufficient_funds',
    ]);
    expect(await resultsOf(first, pay('out', middle, 'c', '150'))).toEqual(['ok', 'ok']);
    expect(await balances('a', middle, 'c')).toEqual(['5000/0/0', '0/0/0', '25000/0/0']);
  });

  test.each(['a', 'd'])('is named by a lookup of its transfers, if the second payer is %s', async (payer) => {
    await resultsOf(pay('one', 'a', 'c'), pay('two', payer, 'b'));
    const groups = ['one', 'two'].map((id) => partitions.ledger.reader.transferById(normaliseId(id)!)?.group);
    expect(groups).toEqual(['order', 'order']);
  });

  test('lets an account receive what an earlier transfer has made room for', async () => {
    await partitions.submit(update('d', { max: '100' }));
    expect(await resultsOf(pay('out', 'd', 'c', '40'), pay('in', 'a', 'd', '40'))).toEqual(['ok', 'ok']);
  });

  test('can hold money of payers in several partitions, which a later transfer cannot spend', async () => {
    const hold = (id: string, from: string, to: string) => pending({ id, from, to, amount: '60' });
    expect(await partitions.results(...linked('spends', hold('1', 'a', 'd'), pay('2', 'd', 'c', '101')))).toEqual([
      FAILED,
      'insufficient_funds',
    ]);
    expect(await resultsOf(hold('1', 'a', 'd'), hold('3', 'b', 'c'))).toEqual(['ok', 'ok']);
    expect(await partitions.results(post({ id: 'post', to: '3' }))).toEqual(['ok']);
    expect(await balances('a', 'b', 'c')).toEqual(['10000/6000/0', '4000/0/0', '16000/0/0']);
  });

  test.each(['d', 'e'])('reports the first transfer that fails, and leaves the id of %s free', async (payer) => {
    await partitions.submit(update('c', { max: '100' }));
    const [full, poor] = [pay('full', 'a', 'c'), pay('poor', payer, 'b', '101')];
    expect(await resultsOf(full, poor)).toEqual(['exceeds_max_balance', FAILED]);
    await partitions.submit(pay('more', 'bank', payer));
    expect(await partitions.results(poor)).toEqual(['ok']);
  });

  test('is recognized as a retry after the maximum of a payee has changed its route', async () => {
    const [first, second] = ['first', 'second'].map((id) =>
      linked(id, pay(`${id} 1`, 'a', 'c'), pay(`${id} 2`, 'a', 'b')),
    );
    await partitions.submit(...first!);
    await partitions.submit(update('c', { max: '500' }));
    await partitions.submit(...second!);
    expect(await partitions.results(...first!)).toEqual(['ok again', 'ok again']);
    await partitions.submit(update('c', { max: 'none' }));
    expect(await partitions.results(...second!)).toEqual(['ok again', 'ok again']);
  });

  test.each(['rich', 'other'])('that is refused opens no payee, if the second payer is %s', async (second) => {
    await partitions.submit(...['rich', 'other'].map((name) => openAccount(name, { ledger: 'EUR', min: 'none' })));
    await partitions.submit(openAccount('full', { ledger: 'EUR', max: '0' }));
    const opens = pay('opens', 'rich', 'newcomer', '1', 'EUR');
    expect(await resultsOf(opens, pay('fails', second, 'full', '1', 'EUR'))).toEqual([FAILED, 'exceeds_max_balance']);
    expect(await read(['newcomer'], (reader) => reader.account('newcomer'))).toBeUndefined();
    expect(await partitions.results(...linked('next', opens, pay('2', second, 'new', '1', 'EUR')))).toEqual([
      'ok',
      'ok',
    ]);
  });

  test('that is refused opens no account that it passes money through, and stays refused', async () => {
    await partitions.submit(openAccount('rich', { ledger: 'EUR', min: 'none' }));
    const transfers = ['new', 'next'].map((to, i) => pay(`to ${to}`, i === 0 ? 'rich' : 'new', to, `${i + 1}`, 'EUR'));
    expect(await resultsOf(...transfers)).toEqual([FAILED, 'insufficient_funds']);
    const names = ['new', 'next'];
    expect(await read(names, (reader) => names.filter((name) => reader.account(name)))).toEqual([]);
    await partitions.submit(pay('funds', 'rich', 'new', '5', 'EUR'));
    expect(await partitions.results(...linked('order', ...transfers))).toEqual([
      `${FAILED} again`,
      'insufficient_funds again',
    ]);
    expect(await partitions.results(...transfers)).toEqual(['ok', 'insufficient_funds again']);
  });

  test('can reverse a transfer that stayed in one partition', async () => {
    await partitions.submit(pay('local', 'a', 'e', '10'));
    expect(await resultsOf(reversal({ id: 'back', to: 'local', amount: '4' }), pay('fee', 'a', 'c'))).toEqual([
      'ok',
      'ok',
    ]);
    expect(await partitions.results(reversal({ id: 'again', to: 'local', amount: '6.01' }))).toEqual([
      'reversed_transfer_amount_exceeded',
    ]);
    expect(await balances('a', 'e')).toEqual(['9300/0/0', '10600/0/0']);
  });

  describe.each([
    ['stayed in its partition', 'e'],
    ['crossed partitions', 'c'],
  ])('with a hold that %s', (_, payee) => {
    const hold = (timeoutMs?: number) => pending({ id: 'hold', from: 'a', to: payee, amount: '100', timeoutMs });

    test('can post a part, and then spend both what is posted and what is released', async () => {
      await partitions.submit(hold());
      const transfers = [post({ id: 'post', to: 'hold', amount: '30' }), pay('fee', payee, 'b', '130')];
      const tooMuch = linked('too much', ...transfers, pay('rest', 'a', 'd', '70.01'));
      expect(await partitions.results(...tooMuch)).toEqual([FAILED, FAILED, 'insufficient_funds']);
      const commands = [...transfers, pay('exact', 'a', 'd', '70')];
      expect(await resultsOf(...commands)).toEqual(['ok', 'ok', 'ok']);
      expect(await balances('a', payee, 'b')).toEqual(['0/0/0', '0/0/0', '23000/0/0']);
      expect(await partitions.results(...linked('order', ...commands))).toEqual(Array<string>(3).fill('ok again'));
      expect(await partitions.results(reversal({ id: 'back', to: 'post' }))).toEqual(['insufficient_funds']);
    });

    test('can void it to make room under the maximum of its payee', async () => {
      await partitions.submit(hold(), update(payee, { max: '200' }));
      expect(await resultsOf(voids({ id: 'void', to: 'hold' }), pay('other', 'd', payee, '100'))).toEqual(['ok', 'ok']);
    });

    test('can post it in parts and reverse a part, and reads show all of that from the decision on', async () => {
      await partitions.submit(hold());
      const transfers = [
        pay('first', 'd', 'h'),
        { ...post({ id: 'part', to: 'hold', amount: '30' }), keepRest: true },
        post({ id: 'rest', to: 'hold' }),
        reversal({ id: 'back', to: 'rest', amount: '5' }),
      ];
      const decide = holdEffects(0);
      const done = partitions.results(...linked('order', ...transfers));
      await decide.arrived;
      for (const group of partitions.groups) LedgerState.restore(group['state'].snapshot()).assertInvariants();
      expect(await balances('a', payee)).toEqual(['500/0/0', '19500/0/0']);
      decide.release();
      expect([await done, await balances('a', payee)]).toEqual([Array(4).fill('ok'), ['500/0/0', '19500/0/0']]);
      const again = reversal({ id: 'again', to: 'rest', amount: '65.01' });
      expect(await partitions.results(again)).toEqual(['reversed_transfer_amount_exceeded']);
    });

    test('keeps it from expiring and from being voided while another partition decides', async () => {
      await partitions.submit(hold(3_600_000));
      const decide = holdDecision();
      const posted = partitions.results(...linked('order', pay('first', 'd', 'h'), post({ id: 'post', to: 'hold' })));
      await decide.arrived;
      const restored = LedgerState.restore(partitions.groups[0]!['state'].snapshot());
      expect([partitions.ledger.reader.nextExpiry(), restored.reader.nextExpiry()]).toEqual([undefined, undefined]);
      const voided = partitions.results(voids({ id: 'void', to: 'hold' }));
      await letRequestsAdvance();
      decide.release();
      expect([await posted, await voided]).toEqual([['ok', 'ok'], ['pending_transfer_already_posted']]);
    });

    test('lets it expire again after a refusal', async () => {
      await partitions.submit(hold(3_600_000));
      const expiry = partitions.ledger.reader.nextExpiry();
      const decide = holdDecision();
      const refused = resultsOf(post({ id: 'post', to: 'hold' }), pay('poor', 'd', 'h', '101'));
      await decide.arrived;
      expect(partitions.ledger.reader.nextExpiry()).toBeUndefined();
      decide.release();
      expect([await refused, partitions.ledger.reader.nextExpiry()]).toEqual([[FAILED, 'insufficient_funds'], expiry]);
    });

    test('can create it and post it, which passes its labels on', async () => {
      const transfers = [{ ...hold(), labels: { order: '7' } }, post({ id: 'post', to: 'hold', amount: '40' })];
      expect(await resultsOf(...transfers, pay('other', 'd', 'b'))).toEqual(['ok', 'ok', 'ok']);
      expect(await balances('a', payee)).toEqual(['6000/0/0', '14000/0/0']);
      await partitions.submit(reversal({ id: 'back', to: 'post' }));
      expect(partitions.ledger.reader.transferById(normaliseId('back')!)?.labels).toEqual({ order: '7' });
    });
  });

  test.each(['a', 'd'])('is recognized as a retry without its ledger, if the second payer is %s', async (payer) => {
    const transfers = (ledger: string, amount = '1') => [
      pay('one', 'a', 'c', '1', ledger),
      pay('two', payer, 'b', amount, ledger),
    ];
    await resultsOf(...transfers('USD'));
    expect(await partitions.results(...linked('order', ...transfers('')))).toEqual(['ok again', 'ok again']);
    await partitions.submit(pay('outside', 'b', 'c'));
    for (const other of [transfers('', '2'), [pay('one', 'a', 'c'), pay('outside', 'b', 'c')]])
      expect(await partitions.results(...linked('order', ...other))).toEqual(
        Array(2).fill('exists_with_different_transfers'),
      );
  });

  test('keeps a refusal from one partition after another payer has used one of its ids', async () => {
    const commands = linked('order', pay('one', 'a', 'e'), pay('two', 'e', 'a', '999'));
    await partitions.submit(...commands);
    await partitions.submit(pay('one', 'd', 'h'));
    expect(await partitions.results(...commands)).toEqual([`${FAILED} again`, 'insufficient_funds again']);
  });

  test('that holds more than an account has makes other transfers and sends of it wait', async () => {
    const decide = holdDecision();
    const passed = partitions.results(...linked('order', pay('in', 'a', 'd', '50'), pay('out', 'd', 'c', '120')));
    await decide.arrived;
    const restored = LedgerState.restore(partitions.groups[1]!['state'].snapshot());
    restored.assertInvariants();
    expect(await balances('d')).toEqual(['10000/0/0']);
    const others = [
      partitions.results(...recordsOf(sendOf('d', 'b', '20'))),
      partitions.results(pay('x', 'd', 'h', '10')),
    ];
    await letRequestsAdvance();
    decide.release();
    expect((await Promise.all([passed, ...others])).flat()).toEqual(['ok', 'ok', 'ok', 'ok']);
    expect(await balances('d')).toEqual(['0/0/0']);
  });
});

test('a version condition waits for a transfer in flight, which may leave the version as it was', async () => {
  await partitions.submit(update('b', { max: '100' }));
  const version = await read(['a'], (reader) => reader.balance(reader.account('a')!.handle)!.version);
  const decide = partitions.holdBack(0, 'decide_crossing');
  const refused = partitions.results(pay('too much', 'a', 'b'));
  await decide.arrived;
  const conditions = [{ account: 'a', test: 'version', value: String(version), number: 1 }] as const;
  const attempt = partitions.holdBack(0, 'transfer');
  const conditional = partitions.results({ ...pay(uuidForPartition(0), 'a', 'e'), conditions } as Command);
  await attempt.arrived;
  attempt.release();
  await balances('a');
  decide.release();
  expect((await Promise.all([refused, conditional])).flat()).toEqual(['exceeds_max_balance', 'ok']);
});

describe('a write that opens its payer', () => {
  beforeEach(() => partitions.submit(createLedger('GBP', { autoOpen: true, min: -100n })));

  test('goes ahead while a partition that it does not need is unavailable', async () => {
    await partitions.submit(openAccount('i', { ledger: 'GBP' }));
    const needed = ['i', 'j'].map((name) => partitionOfKey(name, 4));
    const other = [0, 1, 2, 3].find((partition) => !needed.includes(partition))!;
    jest
      .spyOn(partitions.groups[other]!, 'barrier')
      .mockRejectedValue(new NodeError('NO_LEADER', 'There is no leader.'));
    expect(await partitions.results(pay(uuidForPartition(needed[1]!), 'j', 'i', '1', 'GBP'))).toEqual(['ok']);
  });

  test('is tried only a few times in a call whose transfers are accepted and refused in turn', async () => {
    await partitions.submit(openAccount('shop', { ledger: 'GBP' }));
    const dryRun = jest.spyOn(partitions.ledger, 'dryRun');
    const names = Array.from({ length: 80 }, (_, i) => `new-${i}`);
    const payers = names.filter((name) => partitionOfKey(name, 4) !== partitionOfKey('shop', 4));
    const results = await partitions.results(
      ...payers.map((name, i) => pay(name, name, 'shop', `${1 + (i % 2)}`, 'GBP')),
    );
    expect(results).toEqual(payers.map((_, i) => (i % 2 === 0 ? 'ok' : 'insufficient_funds')));
    expect(dryRun.mock.calls.flatMap(([commands]) => commands).length).toBeLessThan(4 * payers.length);
  });
});

describe('a claim', () => {
  /** A `claim_id` record as the log stores it: partition 0 gives the text id "x" to partition 2. */
  const STORED = Buffer.from('a202051201782802', 'hex');
  const claim = (ledger: LedgerUnderTest): string =>
    resultName(ledger.apply(encodeValues(1, [STORED]), 'system')[0]!.result);

  test('keeps its stored form, and survives a snapshot', () => {
    expect(
      encodeCommand({ kind: 'claim_id', id: normaliseId('x')!, isTransaction: false, from: 0, to: 2, generation: 0 }),
    ).toEqual(STORED);
    const ledger = LedgerUnderTest.withAccounts('a');
    expect(claim(ledger)).toBe('ok');
    const restored = LedgerState.restore(ledger.state.snapshot());
    restored.assertInvariants();
    expect(restored.hash()).toBe(ledger.state.hash());
    const batch = { time: ledger.time + 1, baseOffset: ledger.offset, kind: 'records' } as const;
    const outcome = decodeOutcomeRow(restored.apply(batch, encodeValues(1, [encodeCommand(pay('x', 'bank', 'a'))])));
    expect([resultName(outcome.result), restored.reader.transferById(normaliseId('x')!)]).toEqual([
      'partition_unavailable',
      undefined,
    ]);
  });

  test('shares a chunk with the claims of concurrent calls', async () => {
    const chunks = (): number => partitions.groups[0]!.submitted.filter(({ kind }) => kind === 'system').length;
    const before = chunks();
    await Promise.all(Array.from({ length: 20 }, () => partitions.submit(pay(uuidForPartition(0), 'd', 'h'))));
    expect(chunks() - before).toBe(1);
  });

  test('is malformed under rules version 3', () => {
    expect(claim(new LedgerUnderTest(undefined, 3))).toBe('malformed_record');
  });
});
