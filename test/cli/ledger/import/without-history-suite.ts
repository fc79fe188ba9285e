/** What an import can tell from ids and balances alone. */
import { TurnLost } from '../../../../src/cli/ledger/import/import-turn';
import { RowSender } from '../../../../src/cli/ledger/import/row-sender';
import { LedgerClient, LedgerError } from '../../../../src/client';
import { type CommandResult, matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();

/** A file whose lines are separated by `|`, the balance after its import or the refusal, and options. */
type Step = [rows: string, expected: number | RegExp, ...options: string[]];

async function play(run: (own: string, rows: string, options: string[]) => Promise<CommandResult>, steps: Step[]) {
  const own = node.newName();
  for (const [rows, expected, ...options] of steps) {
    const { offset } = node;
    const { exitCode, stderr } = await run(own, rows.replaceAll('|', '\n').replaceAll('@', own), options);
    if (expected instanceof RegExp)
      expect([exitCode > 0, stderr, node.offset]).toEqual([true, matching(expected), offset]);
    else expect([exitCode, stderr, Number(node.posted(own))]).toEqual([0, stderr, expected]);
  }
}

const withHeader = (header: string) => (own: string, rows: string, options: string[]) =>
  node.run('import', node.file(`${header}\n${rows}`), '--ledger', 'USD', '--derive-ids', own, ...options);

test.each<[string, Step[]]>([
  [
    'an inserted row',
    [
      ['@x,@y,1|@x,@,2', 2],
      ['@x,@z,5|@x,@y,1|@x,@,2', /line 2: exists_with.*\n.*line 3: exists_with[^]*new rows at the end/],
      ['@x,@z,5|@x,@y,1|@x,@,2', /line 2: exists_with/, '--row-by-row', '--overlap', 'take'],
      ['@x,@y,1|@x,@,2|@x,@,5', 7, '--overlap', 'skip'],
    ],
  ],
  [
    'a file that may be that of the next month',
    [
      ['@x,@,9|@x,@y,8', 9],
      ['@x,@,9|@x,@y,8', 9],
      ['@x,@,9|@x,@y,8|@x,@,5', /line 2 was already imported .* line 4 is new.*--overlap skip/],
      ['@x,@,9|@x,@y,8|@x,@,5', /line 4 is new/, '--row-by-row', '--overlap', 'take'],
      ['@x,@,9', /the earlier file had further rows/],
      ['@x,@,9', 9, '--overlap', 'skip'],
      ['@x,@,9|@x,@y,8|@x,@,5', 14, '--overlap', 'skip'],
    ],
  ],
  [
    'a row that moves to a line whose id is free',
    [
      ['@x,@y,1|@x,@,2', 2, '--skip', 'amount=1'],
      ['@x,@y,1|@x,@y,1|@x,@,2', /line 4: the same payment was imported from line 3/, '--skip', 'amount=1'],
      ['@x,@,2', /line 2: the same payment was imported from line 3/],
      ['@x,@,2', 4, '--overlap', 'take=2'],
    ],
  ],
])('a file of transfers with derived ids is not paid again after %s', (_, steps) =>
  play(withHeader('from,to,amount'), steps),
);

const entry = (id: number, amount: number): string => `${id},2025-03-03,@x,${amount},|${id},2025-03-03,@,,${amount}`;
const journal = withHeader('txn,date,account,debit,credit');

test('a journal needs an answer only if its accounts have transfers that it does not explain', async () => {
  const balances = (amount: number): string[] => ['--trial-balance', `${amount}`];
  await play(
    (own, rows, [flag, value, ...rest]) => {
      const path = () => node.file(`account,balance\n${own},${value}\n${own}x,-${value}`);
      return journal(own, rows, flag ? [flag, flag === '--trial-balance' ? path() : value!, ...rest] : []);
    },
    [
      [entry(1, 1), 1],
      [`${entry(1, 1)}|${entry(2, 2)}`, 3],
      [entry(3, 2), /unchecked: .*no history is available/],
      [entry(3, 2), /unchecked: /, '--overlap', 'skip'],
      [entry(3, 2), /would hold 5.00, but the trial balance has 3.00/, ...balances(3)],
      [entry(3, 2), 5, ...balances(5)],
      [entry(4, 2), 7, '--overlap', 'take'],
      [entry(4, 3), /line 2: changed: /, '--overlap', 'take'],
    ],
  );
});

test('a journal that the caller cannot dry-run as a whole is checked in parts', async () => {
  const refusal = new LedgerError('PERMISSION_DENIED', 'NOT_PERMITTED', 'A long dry run needs more permissions.');
  const own = node.newName();
  const rows = (...entries: string[]): string => entries.join('\n').replaceAll('|', '\n').replaceAll('@', own);
  await journal(own, rows(entry(1, 1)), []);
  const submit = jest.spyOn(LedgerClient.prototype, 'dryRun').mockRejectedValueOnce(refusal);
  try {
    expect(await journal(own, rows(entry(1, 2), entry(2, 3)), [])).toMatchObject({
      stderr: matching('line 2: changed'),
    });
    submit.mockRejectedValue(refusal);
    const unchecked = await journal(own, rows(entry(2, 1)), ['--overlap', 'take', '--yes']);
    expect([unchecked.stderr, node.posted(own)]).toEqual([matching('more permissions'), '1.00']);
  } finally {
    submit.mockRestore();
  }
});

const statement = (header: string) => (own: string, rows: string, options: string[]) =>
  node.bank(own, `${header}\n${rows.replace(/^/gm, '2025-')}\n`, ...options);

test('a statement without dates is not taken for the one before it', () =>
  play(
    (own, rows, options) => node.bank(own, `Description,Amount\n${rows}`, ...options),
    [
      ['Rent for June,900', 900],
      ['Rent for June,900', 900],
      ['Rent for July,900', /line 2: exists_with_different_metadata/],
      ['Rent for June,900|Deposit,5', /line 3 is new/, '--overlap=take'],
      ['Rent for June,900|Deposit,5', 905, '--overlap=skip'],
    ],
  ));

test('a statement must end at its closing balance', () =>
  play(statement('Date,Description,Amount,Balance'), [
    ['05-01,Wages,1000,1000|05-20,Rent pending,-400,600', 600],
    ['05-20,Rent,-400,600|05-21,Tea,-3,597', /line 2: the closing balance is right only if/],
    ['05-20,Rent,-400,600|05-21,Tea,-3,597', /would hold 197.00/, '--overlap', 'take'],
    ['05-20,Rent,-400,600|05-21,Tea,-3,597', 597, '--overlap', 'skip'],
    ['05-22,Tea,-3,594', 594],
    ['05-01,Wages,1000,1000|05-20,Rent pending,-400,600', 594],
    ['07-01,Tea,-3,100', /would hold 591.00, but the statement closes at 100.00/],
  ]));

test('a statement without balances stops at each row that the account could have', () =>
  play(statement('Date,Description,Amount'), [
    ['05-01,Wages,1000|05-20,Rent pending,-400', 600],
    ['05-20,Rent,-400|05-21,Car,-500', /^(?![^]*line 3)[^]*line 2: .*no history shows/],
    ['05-20,Rent,-400|05-21,Car,-500', /line 2: /, '--overlap', 'skip'],
    ['05-20,Rent,-400|05-21,Car,-500', /the file has no balance/, '--overlap', 'skip=2'],
    ['05-20,Rent,-400|05-21,Car,-500', 100, '--overlap', 'skip=2', '--closing-balance=none'],
    ['05-21,Car,-500|05-22,Gift,2000', /line 2: .*no balance shows/],
    ['05-21,Car,-500|05-22,Gift,2000', 1600, '--overlap', 'take', '--closing-balance=none'],
    ['05-21,Car,-500|05-22,Gift,2000', 1600, '--overlap', 'take', '--closing-balance=none'],
  ]));

describe('an answer for all rows', () => {
  const busy = new LedgerError('RESOURCE_EXHAUSTED', 'OVERLOADED', 'The node is busy.');
  const asStatement = (header: string, date: string) => (own: string, amounts: number[], options: string[]) =>
    node.bank(own, [header, ...amounts.map((n) => `${date}Wages,${n}`)].join('\n'), ...options);
  const FILES = {
    statement: asStatement('Date,Description,Amount', '2025-05-02,'),
    'statement without dates': asStatement('Description,Amount', ''),
    journal: (own: string, amounts: number[], options: string[]) =>
      journal(
        own,
        amounts
          .map((n) => entry(n, n))
          .join('\n')
          .replaceAll('|', '\n')
          .replaceAll('@', own),
        options,
      ),
  };
  const pay = (own: string, amount: string) =>
    node.client.transfer({ debitAccount: `${own}x`, creditAccount: own, amount, ledger: 'USD' });

  /** Lets the next import send its first row, and then ends it with the error of `interruption`. */
  function interrupt(interruption: () => Promise<Error>): void {
    jest.spyOn(RowSender.prototype, 'submit').mockImplementationOnce(async function (this: RowSender, units) {
      await this.submit(units.slice(0, 1));
      throw await interruption();
    });
  }
  afterEach(() => jest.restoreAllMocks());

  describe.each([
    ['statement', '--overlap=take --closing-balance=none'],
    ['statement without dates', '--overlap=take'],
    ['journal', '--overlap=take'],
    ['journal', '--trial-balance=none'],
  ] as const)('of a %s, %s,', (kind, answer) => {
    test.each([
      ['lasts through an interruption', false, { exitCode: 0 }],
      ['does not cover what was booked since', true, { exitCode: 1, stderr: matching(/since the interruption/) }],
    ])('%s', async (_, isBooked, result) => {
      const own = node.newName();
      const options = [...answer.split(' '), '--state', `${node.file('')}.state`];
      await pay(own, '5000');
      interrupt(() => Promise.resolve(busy));
      expect((await FILES[kind](own, [100, 900], options)).stderr).toMatch(/--resume/);
      if (isBooked) await pay(own, '900');
      expect(await FILES[kind](own, [100, 900], [...options, '--resume'])).toMatchObject(result);
      expect(node.posted(own)).toBe('6000.00');
    });
  });

  test('ends with a lost turn, and the stop does not deny the rows that were sent', async () => {
    const own = node.newName();
    interrupt(() => pay(own, '900').then(() => new TurnLost()));
    const { exitCode, stderr } = await FILES.journal(own, [100, 900], ['--overlap=take']);
    expect([exitCode, stderr, node.posted(own)]).toEqual([
      1,
      matching(/Nothing more was sent .*stay booked/),
      '1000.00',
    ]);
  });

  test.each([[[]], [['--trial-balance=none']], [['--overlap=take']]])(
    'is not needed in the first run of a journal for --resume %j to notice other transfers',
    async (answer) => {
      const own = node.newName();
      const options = ['--state', `${node.file('')}.state`];
      interrupt(() => Promise.resolve(busy));
      await FILES.journal(own, [100, 900], options);
      await pay(own, '900');
      const { exitCode, stderr } = await FILES.journal(own, [100, 900], [...options, '--resume', ...answer]);
      expect([exitCode, stderr, node.posted(own)]).toEqual([1, matching(/since the interruption/), '1000.00']);
    },
  );

  test('is kept from the resumed run that first has it', async () => {
    const own = node.newName();
    const options = ['--state', `${node.file('')}.state`];
    interrupt(() => Promise.resolve(busy));
    await FILES.journal(own, [100, 900], options);
    options.push('--resume', '--overlap=take');
    jest.spyOn(RowSender.prototype, 'submit').mockRejectedValueOnce(busy);
    await FILES.journal(own, [100, 900], options);
    await pay(own, '900');
    expect([(await FILES.journal(own, [100, 900], options)).exitCode, node.posted(own)]).toEqual([1, '1000.00']);
  });
});

test('the side of a statement is not guessed if the caller may not read the chart', async () => {
  const refusal = new LedgerError('PERMISSION_DENIED', 'NOT_PERMITTED', 'Reading the chart needs more permissions.');
  const accounting = Object.getPrototypeOf(node.client.accounting) as LedgerClient['accounting'];
  const chart = jest.spyOn(accounting, 'chart').mockRejectedValue(refusal);
  await play(statement('Date,Description,Amount'), [
    ['05-01,Wages,10', /may not read the chart[^]*--money-in/],
    ['05-01,Wages,10', -10, '--money-in', 'debit'],
    ['05-02,Wages,20', -30, '--closing-balance=none'],
  ]).finally(() => chart.mockRestore());
});

test('the side of a first statement is not guessed if the chart lacks its account', async () => {
  const accounts = [{ pattern: 'assets:*', type: 'asset', autoOpen: true, minBalance: null } as const];
  const [before, fresh] = [node.newName(), node.newName()];
  const run = (own: string, row: string, ...options: string[]) =>
    statement('Date,Description,Amount')(own, row, ['--closing-balance=none', ...options]);
  expect(await run(before, '05-01,Wages,10')).toMatchObject({ exitCode: 0 });
  await node.client.accounting.setChart('USD', { strict: false, accounts });
  expect(await run(fresh, '05-01,Wages,10')).toMatchObject({ stderr: matching(/not in the chart[^]*--money-in/) });
  expect(await run(fresh, '05-01,Wages,10', '--money-in', 'debit')).toMatchObject({ exitCode: 0 });
  expect(await run(before, '05-02,Wages,20')).toMatchObject({ exitCode: 0 });
  expect([before, fresh].map((own) => Number(node.posted(own)))).toEqual([30, -10]);
});
