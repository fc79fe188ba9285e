import { DEFAULT_LIMITS } from '../../src/group/limits';
import { type MemoryShortage } from '../../src/group/memory-shortage';
import { type Command } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { UTC } from '../../src/ledger/spending/calendar';
import { MAX_LEDGERS } from '../../src/partitions/growth-check';
import { type Outcome } from '../../src/partitions/ledger';
import { fullAccess } from '../../src/security/access';
import { ANONYMOUS } from '../../src/security/caller';
import { writeAccounting } from '../../src/service/accounting/accounting-writes';
import { type Backend } from '../../src/service/backend';
import { budgetOf } from '../../src/service/deadline';
import { ItemError } from '../../src/service/ledger/item-error';
import { RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { onlyAnswer } from '../../src/platform/answer';
import { rowsWrite } from '../../src/service/encode';
import { TransferWrites, write } from '../../src/service/write';
import {
  createLedger,
  linked,
  openAccount,
  packed,
  pending,
  post,
  reversal,
  update,
} from '../ledger/ledger-under-test';
import { recordsOf, sendOf } from '../ledger/money-flows/flow-drawer';
import { encodePackedRows } from '../support/record-bytes';
import { pay } from './funded-partitions';
import { InMemoryPartitions } from './in-memory-partitions';
import { type SplitCommand } from '../../src/ledger/commands/split-command';

const FULL = { node: 'n2', isExhausted: false };
const REFUSAL = { reason: 'MEMORY_FULL', message: expect.stringContaining('"n2"') };
const ENTRY = {
  pattern: 'user:*',
  type: 'asset',
  autoOpen: true,
  defaultMinBalance: 0n,
  defaultMaxBalance: undefined,
} as const;

const hold = (id: string, from = 'a') => pending({ id, from, to: 'c', amount: '1' });

function send(id: string, to: string, isPending: boolean): Command[] {
  const request = sendOf('a', to, '1');
  return recordsOf({
    ...request,
    id: normaliseId(id)!,
    ledger: 'USD',
    order: { ...request.order, isPending } as typeof request.order,
  });
}

/** Writes through the service's checks. */
class CheckedPartitions extends InMemoryPartitions {
  private readonly context = {
    caller: ANONYMOUS,
    access: fullAccess(),
    quotaOwner: '',
    budget: budgetOf(60_000, 0),
    receivedAt: 0,
  };
  private readonly service = new TransferWrites(this.ledger, DEFAULT_LIMITS, new RefusalQuota());

  override async submit(...commands: Command[]): Promise<readonly Outcome[]> {
    const [first] = commands;
    if (first?.kind === 'set_chart' || first?.kind === 'close_period')
      return [await writeAccounting({ ledger: this.ledger } as Backend, first, this.context)];
    const { outcomes } = await this.service.submit(commands, 'items', this.context);
    return outcomes.map((outcome) => (outcome instanceof ItemError ? outcome.info : outcome));
  }

  submitRows(rows: Buffer): Promise<unknown> {
    return write(this.service, [rowsWrite(this.ledger, rows, this.context)], this.context).then(onlyAnswer);
  }
}

describe.each([1, 4])('with %i partitions and full memory', (count) => {
  let partitions: CheckedPartitions;
  let shortage: MemoryShortage | undefined;

  beforeEach(async () => {
    shortage = undefined;
    partitions = new CheckedPartitions(count);
    // The tokens of these groups name no partition, and the groups never lag.
    partitions.ledger['partitions']['positionsIn'] = () => [];
    Object.assign(partitions.ledger, { memoryShortage: () => shortage });
    await partitions.submit(createLedger('USD'), createLedger('EUR', { autoOpen: true, min: undefined }));
    await partitions.submit({ kind: 'set_chart', ledger: 'USD', strict: false, entries: [ENTRY], revision: 0 });
    await partitions.submit(openAccount('a', { min: 'none' }), openAccount('c'), openAccount('d'));
    await partitions.submit(hold('held'));
    shortage = FULL;
  });

  afterEach(() => partitions.finish());

  test.each<[string, Command[]]>([
    ['a ledger', [createLedger('GBP')]],
    ['an account', [openAccount('b')]],
    ['a label of an account', [{ ...update('a', {}), labels: { tier: 'gold' } } as Command]],
    ['a spending limit', [{ ...update('a', {}), spendingLimits: [{ per: 'day', count: 1, zone: UTC }] } as Command]],
    ['a chart', [{ kind: 'set_chart', ledger: 'EUR', strict: false, entries: [ENTRY], revision: 0 }]],
    ['a close', [{ kind: 'close_period', ledger: 'USD', before: 1_000, salt: Buffer.alloc(32) }]],
    ['a hold', [hold('new')]],
    ['a transaction of holds that fails', linked('order', hold('one'), hold('two', 'd'))],
    ['a payment that opens an account', [pay('x', 'e', 'f', '1', 'EUR')]],
    [
      'a forced post that opens an account',
      [
        {
          ...post({ id: 'x', to: 'unknown', from: 'e', payee: 'f', amount: '1', ledger: 'EUR' }),
          force: true,
        } as Command,
      ],
    ],
    ['a send that opens an account of the chart', send('order', 'user:1', false)],
    ['a held send', send('order', 'c', true)],
  ])('%s is refused, unless it is a retry', async (_, commands) => {
    if ('id' in commands[0]!)
      expect(await partitions.results(...commands, pay('beside', 'a', 'c'))).toEqual([
        ...commands.map(() => 'memory_full'),
        'ok',
      ]);
    else await expect(partitions.submit(...commands)).rejects.toMatchObject(REFUSAL);
    shortage = undefined;
    const first = await partitions.results(...commands);
    shortage = { ...FULL, isExhausted: true };
    expect((await partitions.results(...commands)).map((result) => result.replace(' again', ''))).toEqual(first);
  });

  test('payments, captures, refunds and changes of limits go on', async () => {
    const commands = [
      pay('x', 'a', 'c', '1', 'USD'),
      ...send('order', 'd', false),
      post({ id: 'post', to: 'held' }),
      reversal({ id: 'back', to: 'x' }),
      update('c', { max: '9', closed: true }),
      { ...update('a', {}), frozen: 'all', spendingLimits: 'chart' } as Command,
    ];
    expect(await partitions.results(...commands)).toEqual(commands.map(() => 'ok'));
    expect(await partitions.results(pay('y', 'a', 'nobody', '1', 'USD'))).toEqual(['credit_account_not_found']);
  });

  test('refunds, captures and voids use a reserve when new payments are refused', async () => {
    shortage = undefined;
    await partitions.submit(hold('other'), hold('last'), pay('x', 'a', 'c', '2'), ...send('order', 'd', false));
    shortage = { ...FULL, isExhausted: true };
    const [{ id }] = send('order', 'd', false) as [SplitCommand];
    const order = { action: 'reverse', transaction: normaliseId('order')!, keepRest: false } as const;
    const commands = [
      post({ id: 'post', to: 'held' }),
      { ...post({ id: 'void', to: 'other' }), action: 'void' } as Command,
      reversal({ id: 'back', to: 'x', amount: '1' }),
      ...recordsOf({
        ...sendOf('d', 'a', '1'),
        id: normaliseId('refund')!,
        order: { ...order, targets: [{ id, leg: 0, debit: 'd', credit: 'a' }] },
      }),
    ];
    expect((await partitions.results(...commands)).slice(0, 4)).toEqual(['ok', 'ok', 'ok', 'ok']);
    const increase = { ...post({ id: 'more', to: 'last', amount: '5' }), action: 'adjust' } as Command;
    expect(await partitions.results(pay('y', 'a', 'c'), increase)).toEqual(['memory_full', 'memory_full']);
    shortage = { ...shortage, isFinal: true };
    expect(await partitions.results(reversal({ id: 'rest', to: 'x' }), commands[0]!)).toEqual([
      'memory_full',
      'ok again',
    ]);
  });

  test('new payments are refused as a last resort', async () => {
    const [from, to] = ['a', 'c'].map((name) => partitions.ledger.reader.account(name)!.handle);
    const submitRow = (id: number) => partitions.submitRows(encodePackedRows([packed(id, from!, to!, 1n)]));
    await submitRow(1);
    shortage = { ...FULL, isExhausted: true };
    await submitRow(1);
    await expect(submitRow(2)).rejects.toMatchObject(REFUSAL);
    expect(await partitions.results(pay('x', 'a', 'c'))).toEqual(['memory_full']);
  });
});

test('the number of ledgers is limited, but existing ones can be created again', async () => {
  const partitions = new CheckedPartitions(1);
  partitions.stop();
  await partitions.submit(createLedger('USD'));
  const { ledgers } = partitions.groups[0]!['state']['tables'];
  while (ledgers.count < MAX_LEDGERS - 1) ledgers.add({ ...ledgers.byNumber(1)!, code: `L${ledgers.count}` });
  await expect(partitions.submit(createLedger('A'), createLedger('B'))).rejects.toMatchObject({
    reason: 'TOO_MANY_LEDGERS',
  });
  expect(await partitions.results(createLedger('A'))).toEqual(['ok']);
  expect(await partitions.results(createLedger('A'))).toEqual(['ok again']);
});
