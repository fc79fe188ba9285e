/** The coordinator decides on copies of rows, and reads add up its deliveries. Both must agree with one partition. */
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { type Command } from '../../src/ledger/commands/commands';
import { type LedgerReader } from '../../src/ledger/reader';
import { type Outcome } from '../../src/partitions/ledger';
import { HOUR_MS, type Request, SHAPES, stepsOf, transactionOf } from '../ledger/hold-sequences/steps';
import {
  adjust,
  createLedger,
  EXPIRE,
  LedgerUnderTest,
  linked,
  openAccount,
  post,
  reversal,
  transfer,
  voids,
} from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';

const { PENDING, BALANCING } = TransferFlag;
const [force, keepRest] = [true, true];

type Step = (id: string, to: string) => Command;

const stepOf =
  (refer: typeof post, amount?: string, fields = {}): Step =>
  (id, to) => ({ ...refer({ id, to, ...(amount && { amount }) }), ...fields });

const HOLD_STEPS = {
  post: stepOf(post),
  'post a part': stepOf(post, '2'),
  'post a part and keep the rest': stepOf(post, '2', { keepRest }),
  'post all and keep the rest': stepOf(post, '6', { keepRest }),
  force: stepOf(post, undefined, { force }),
  'force more': stepOf(post, '8', { force }),
  'force a part and keep the rest': stepOf(post, '1', { force, keepRest }),
  void: stepOf(voids),
  'void a part': stepOf(voids, '2', { keepRest }),
  increase: stepOf(adjust, '9'),
  decrease: stepOf(adjust, '5'),
};
const REVERSAL_STEPS = {
  reverse: stepOf(reversal),
  'reverse a part': stepOf(reversal, '2'),
  'reverse more': stepOf(reversal, '7'),
};

let partitions: FundedPartitions;
let single: LedgerUnderTest;

const answerOf = (outcome: Outcome): string => `${nameOf(outcome)} ${'amount' in outcome ? outcome.amount : ''}`;

/** The payers a and b are in partitions 0 and 3, and the payee c is in partition 2. */
const NAMES = ['a', 'b', 'c'];

function balancesIn(reader: LedgerReader): object[] {
  return NAMES.map((name) => ({ ...reader.balance(reader.account(name)!.handle), handle: name }));
}

async function expectSameAnswers(commands: Command[], titles: string[] = []): Promise<void> {
  const described = (outcomes: readonly Outcome[]) => outcomes.map((one, i) => `${titles[i] ?? i}: ${answerOf(one)}`);
  expect(described(await partitions.submit(...commands))).toEqual(described(single.do(...commands)));
  expect(await partitions.read(balancesIn)).toEqual(balancesIn(single.state.reader));
}

/** Each of these transfers comes to 6. A balancing one asks for 10, but the payer has no more. */
function transferOfSix(id: string, flags: number): Command[] {
  const [amount, timeoutMs] = [flags & BALANCING ? '10' : '6', flags & PENDING ? HOUR_MS : 0];
  return [pay(`fund ${id}`, 'bank', 'a', '6'), transfer({ id, from: 'a', to: 'c', amount, flags, timeoutMs })];
}

const addSlack = () => expectSameAnswers(NAMES.map((name) => pay(`slack of ${name}`, 'bank', name, '10000')));

async function expireAfter(hours: number): Promise<void> {
  const count = await partitions.expireAfter(hours * HOUR_MS);
  await partitions.untilIdle();
  single.wait(hours * HOUR_MS * 1_000);
  expect(single.results(...Array<Command>(count).fill(EXPIRE))).toContain('ok');
}

beforeEach(async () => {
  partitions = new FundedPartitions(4);
  single = new LedgerUnderTest();
  await partitions.submit(createLedger('USD'));
  single.do(createLedger('USD'));
  await expectSameAnswers([openAccount('bank', { min: 'none' }), ...NAMES.map((name) => openAccount(name))]);
});
afterEach(() => partitions.finish());

test.each([
  ['a payment', 0, REVERSAL_STEPS, undefined],
  ['a balancing payment', BALANCING, REVERSAL_STEPS, undefined],
  ['a hold', PENDING, HOLD_STEPS, undefined],
  ['a hold that expires between them', PENDING, HOLD_STEPS, 1],
  ['an expired hold', PENDING, HOLD_STEPS, 0],
  ['a balancing hold that expires after them', PENDING | BALANCING, HOLD_STEPS, 2],
])('any two steps on %s have the same results as with one partition', async (_, flags, steps, expiresBefore) => {
  const all = Object.entries<Step>(steps);
  // The third step takes whatever is left, and so shows what the first two have stored.
  const last: [string, Step] = flags & PENDING ? ['force', HOLD_STEPS.force] : ['reverse', REVERSAL_STEPS.reverse];
  const sequences = all.flatMap((first) => all.map((second) => [first, second, last]));
  const titles = sequences.map((sequence) => sequence.map(([title]) => title).join(', '));
  await expectSameAnswers(sequences.flatMap((__, i) => transferOfSix(`t${i}`, flags)));
  await addSlack();
  for (const at of [0, 1, 2]) {
    if (at === expiresBefore) await expireAfter(2);
    await expectSameAnswers(
      sequences.map((sequence, i) => sequence[at]![1](`step ${at} of t${i}`, `t${i}`)),
      titles,
    );
  }
});

// Some of what a hold stores only decides how a later request is divided among the holds of its transaction.
test.each([
  ['two open holds', 0],
  ['an expired and an open hold', 1.5],
  ['two expired holds', 3],
])(
  'after any step on one of %s, a step on their transaction has the same result as with one partition',
  async (_, hours) => {
    const shape = SHAPES['two payers'];
    const requests = stepsOf(shape).filter((step): step is Request => typeof step !== 'string');
    const ofFirstHold = requests.filter(({ title }) => title.includes('of hold 0'));
    const ofTransaction = requests.filter(({ title }) => title.startsWith('transaction'));
    const sequences = ofFirstHold.flatMap((first) => ofTransaction.map((second) => [first, second]));
    const members = sequences.map((__, i) => transactionOf(shape, `t${i}`));
    await addSlack();
    await expectSameAnswers(members.flat());
    if (hours > 0) await expireAfter(hours);
    for (const at of [0, 1]) {
      const commands = sequences.map((steps, i) => steps[at]!.commands(`step ${at} of t${i}`, `t${i}`, members[i]!));
      const titles = commands.flatMap((own, i) => own.map(() => sequences[i]!.map(({ title }) => title).join(', ')));
      await expectSameAnswers(commands.flat(), titles);
    }
  },
);

test.each([
  ['payer', 0],
  ['payee', 2],
])("a read shows each committed step before it has reached the %s's partition", async (_, partition) => {
  const steps = [
    ...Object.entries(HOLD_STEPS).map(([title, step]) => ({ title, step, flags: PENDING })),
    { title: 'reverse a part', step: REVERSAL_STEPS['reverse a part'], flags: 0 },
    ...[0, PENDING].map((flags) => ({
      title: `transfer with flags ${flags}`,
      step: (id: string) => transferOfSix(id, flags)[1]!,
      flags,
    })),
  ];
  await addSlack();
  // A read waits for a forced post instead, because that may overdraw the account.
  for (const { title, step, flags } of steps.filter((one) => !one.title.startsWith('force'))) {
    await expectSameAnswers(transferOfSix(title, flags));
    await partitions.untilIdle();
    const commands = linked(`request to ${title}`, step(`step to ${title}`, title));
    const delivery = partitions.holdBack(partition, 'apply_round');
    const results = partitions.results(...commands);
    await delivery.arrived;
    const balances = await partitions.read(balancesIn).finally(delivery.release);
    expect([single.results(...commands), await results]).toEqual([['ok'], ['ok']]);
    expect([title, balances]).toEqual([title, balancesIn(single.state.reader)]);
  }
});
