/** A user who copies the command of the first message, and fills its gaps truthfully, gets the books of the file. */
import { execFileSync } from 'node:child_process';
import { closeSync, openSync, readFileSync } from 'node:fs';
import { wordsOf } from '../../../../src/cli/ledger/command-line';
import { ledger, matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();

/** Runs an import that must stop. `@` stands for a new name, and `|` ends a line of the file. */
async function attempt(content: string, options = '--ledger USD') {
  const name = node.newName();
  const own = (text: string): string => text.replaceAll('@', name);
  const { offset } = node;
  const path = node.file(Buffer.from(own(content).replaceAll('|', '\n'), 'latin1'));
  const { exitCode, stderr } = await node.run('import', path, ...wordsOf(own(options))!);
  expect([stderr, exitCode > 0, node.offset]).toEqual([stderr, true, offset]);
  const command = wordsOf(/^ {2}ledger (.*)$/m.exec(stderr)?.[1] ?? '')!;
  /** Runs the advised command with one answer for each gap. */
  const follow = async (...answers: string[]): Promise<void> => {
    const isGap = (word: string): boolean => /<.*>/.test(word);
    expect([stderr, command.filter(isGap).length]).toEqual([stderr, answers.length]);
    const words = command.flatMap((word) => {
      if (!isGap(word)) return word;
      const answer = answers.shift()!;
      if (!word.startsWith('<CHOICE')) return word.replace(/<.*>/, own(answer));
      // Some choices are only named, because their values are the user's.
      const isNamed = /^--(?:only|skip) /.test(answer) || stderr.includes(answer.replace(/=.*/, '=COLUMN'));
      expect(stderr).toContain(isNamed ? answer.split(' ')[0] : answer.split('@')[0]);
      return wordsOf(own(answer))!;
    });
    const second = await ledger(words);
    expect([stderr, second.stderr, second.exitCode]).toEqual([stderr, second.stderr, 0]);
  };
  const timeOf = async (id: string): Promise<string> =>
    new Date((await node.client.getTransfer(own(id))).effectiveTime / 1000).toISOString().slice(0, 16);
  return {
    name,
    stderr,
    command,
    follow,
    timeOf,
    posted: (...names: string[]) => names.map((each) => node.posted(own(each))),
  };
}

describe('first message', () => {
  beforeAll(() => node.client.createLedgers([{ code: 'JPY', scale: 0, autoOpen: true, defaultMinBalance: null }]));

  test('a pipe that is named as the file is refused with the way to read it', async () => {
    const path = `${node.file('')}.pipe`;
    execFileSync('mkfifo', [path]);
    // Opening a pipe waits until it has a writer.
    const writer = openSync(path, 'r+');
    const result = await node.run('import', path).finally(() => closeSync(writer));
    expect(result).toMatchObject({ exitCode: 2, stderr: matching(/is a pipe; .* name - as the file/) });
  });

  describe('one message names everything', () => {
    test('for stdin', async () => {
      const { stderr } = await node.runWith({ stdin: 'from,to,amount,ledger\na,b,1,USD\n' }, 'import', '-');
      expect(stderr).toMatch(/ import - --refused '<NAME>' --derive-ids '<NAMESPACE>'\n$/);
    });

    test('for transfers', async () => {
      const { follow, posted, timeOf } = await attempt(
        'ID;Sender;Recipient;Amount;Paid at;Status;Currency;Memo;Branch|@1;@a;@Zoë;1.500;05/06/2024;paid;USD;Rent;north|' +
          '@2;@a;@Zoë;7;06/06/2024;failed;USD;Tip;north|@3;@y;@z;50000;06/06/2024;paid;JPY;Tea;south',
        '',
      );
      await follow('--encoding windows-1252', '--map from=Sender', '--map to=Recipient', 'comma', 'dmy');
      expect([...posted('@Zoë', '@z'), await timeOf('@1')]).toEqual(['1500.00', '50000', '2024-06-05T00:00']);
    });

    test('for accounts', async () => {
      const { name, follow } = await attempt('name;max_balance;Branch;Frozen|@;1.500;north;yes', '');
      await follow('--unused Frozen', 'comma', 'JPY');
      expect((await node.client.account(name)).account).toMatchObject({ ledger: 'JPY', maxBalance: '1500' });
    });

    test('for a journal', async () => {
      const { follow, posted } = await attempt(
        'Date,Account,Cents,Status,Branch|05/06/2024,@cash,150,posted,n|05/06/2024,@sales,-150,posted,n|' +
          '05/06/2024,@cash,900,voided,n|05/06/2024,@sales,-900,voided,n',
        '',
      );
      await follow('2', 'mdy', '@', 'minus', 'USD');
      expect(posted('@cash', '@sales')).toEqual(['-1.50', '1.50']);
    });

    test.each(['Date;Description;Amount;Balance', 'Buchungstag;Verwendungszweck;Betrag;Saldo'])(
      'for a statement with %s',
      async (header) => {
        const { follow, posted } = await attempt(
          `${header}|05/06/2024;Wages;100,00;100,00|06/06/2024;Rent;-40,00;60,00`,
          '',
        );
        await follow('@bank', '@', '@unsorted', 'dmy', 'USD');
        expect(posted('@bank')).toEqual(['60.00']);
      },
    );

    test('and its command saves the complete profile', async () => {
      const profile = `${node.file('')}.yaml`;
      const { follow } = await attempt(
        'id,from,to,amount,date|@,a,b,1,2024-01-02',
        `--ledger USD --save-profile ${profile}`,
      );
      await follow();
      expect(readFileSync(profile, 'utf8')).toContain('effective_time: date');
    });

    test('but the command sends nothing while it has a gap', async () => {
      const { command } = await attempt(
        'Date,Amount|2024-01-02,5',
        '--ledger USD --profile bank --own-account @ --derive-ids @',
      );
      expect(await ledger(command)).toMatchObject({ exitCode: 2, stderr: matching('replace <NAME>') });
    });
  });

  describe('--ignore-columns does not cover', () => {
    const IGNORING = '--ledger USD --ignore-columns';

    test.each([
      ['status', 'paid', 'failed'],
      ['Financial Status', 'paid', 'refunded', "--skip 'Financial Status=refunded'"],
      ['state', '1', '0', '--skip state=1 --skip state=0'],
      ['Zorp', 'fine', 'Cancelled', '--skip Zorp=Cancelled'],
      ['cancelled_at', '', 'May 2024', '--only cancelled_at='],
      ['failure_code', '', 'card_declined', '--skip failure_code=card_declined'],
      ['livemode', 'true', 'false', '--skip livemode=false'],
    ])('the column %s of transfers with %j and %j', async (title, good, bad, ...answers) => {
      const { follow, posted } = await attempt(
        `id,from,to,amount,${title}|@1,a,@,5,${good}|@2,a,@,300,${bad}`,
        IGNORING,
      );
      await follow(...answers);
      expect(posted('@')).toEqual([title === 'state' ? '0.00' : '5.00']);
    });

    test('a status that --skip has not foreseen', async () => {
      const text = 'id,from,to,amount,status|@1,a,@,5,shipped|@2,a,@,30,failed|@3,a,@,400,declined';
      const { follow, posted } = await attempt(text, `${IGNORING} --skip status=failed`);
      await follow();
      expect(posted('@')).toEqual(['5.00']);
    });

    test.each([
      ['id,from,to,amount,currency|@1,a,@usd,6,USD|@2,@x,@yen,50000,JPY'],
      ['id,from,to,amount,Zorp|@1,a,@usd,6,USD|@2,@x,@yen,50000,JPY', '--map ledger=Zorp'],
      [
        'txn,date,account,debit,credit,Currency Code|@1,2025-06-01,a,6,,USD|@1,2025-06-01,@usd,,6,USD|' +
          '@2,2025-06-01,@x,50000,,JPY|@2,2025-06-01,@yen,,50000,JPY',
        "--map 'ledger=Currency Code'",
      ],
    ])('another currency (%#)', async (text, ...answers) => {
      const { follow, posted } = await attempt(text, IGNORING);
      await follow(...answers);
      expect(posted('@usd', '@yen')).toEqual(['6.00', '50000']);
    });

    test.each([
      ['status', 'voided'],
      ['is_deleted', 'true', '--skip is_deleted=true'],
      ['approval_status', 'rejected'],
    ])('the column %s of a journal with %s', async (title, word, ...answers) => {
      const entries = (id: number, mark: string) =>
        `@${id},2025-06-01,a,${id},,${mark}|@${id},2025-06-01,@,,${id},${mark}`;
      const { follow, posted } = await attempt(
        `txn,date,account,debit,credit,${title}|${entries(5, '')}|${entries(300, word)}`,
        IGNORING,
      );
      await follow(...answers);
      expect(posted('@')).toEqual(['5.00']);
    });

    test.each(['Fee', 'refundedAmount', 'direction'])(
      'the column %s beside the amount of a transfer',
      async (title) => {
        const { follow, posted } = await attempt(`id,from,to,amount,${title}|@,a,@,5,2`, IGNORING);
        await follow(`--unused ${title}`);
        expect(posted('@')).toEqual(['5.00']);
      },
    );

    test('a time zone', async () => {
      const { follow, timeOf } = await attempt(
        'id,from,to,amount,date,tz|@,a,b,5,2025-06-01 23:00,America/New_York',
        IGNORING,
      );
      await follow();
      expect(await timeOf('@')).toBe('2025-06-02T03:00');
    });

    test('a column that changes nothing, unless it only describes a payment', async () => {
      const text =
        'id,from,to,amount,status,currency,fee,note,due_date,balance|@,a,@,5,Paid,usd,0.00,cancelled,2030-01-01,9';
      const { follow, posted, stderr } = await attempt(text, IGNORING);
      await follow('--unused fee', '--unused due_date');
      expect([posted('@'), stderr.includes('note (')]).toEqual([['5.00'], false]);
    });
  });

  describe('history does not count today', () => {
    test.each(['imported_time', 'Created At', 'createdAt', 'paid_on', 'timestamp', 'Created (UTC)'])(
      'with the column %s',
      async (title) => {
        const { stderr, follow, timeOf } = await attempt(
          `id,from,to,amount,${title}|@,a,b,1,2020-03-10`,
          '--ledger USD --ignore-columns',
        );
        expect(stderr).not.toContain('--yes');
        await follow();
        expect(await timeOf('@')).toBe('2020-03-10T00:00');
      },
    );

    test.each([
      ['id,from,to,amount,Zorp|@,a,b,1,10.03.2020', '--map effective_time=Zorp'],
      ['id,from,to,amount,date|@,a,b,1,20200310'],
      [
        'id,from,to,amount,created_at,paid_at|@,a,b,1,2020-03-01,2020-03-10',
        '--unused created_at',
        '--map effective_time=paid_at',
      ],
      [
        'txn,account,debit,credit,posted_date|@,@a,1,,2020-03-10|@,@b,,1,2020-03-10',
        '--map effective_time=posted_date',
      ],
    ])('in %s', async (text, ...answers) => {
      const { follow, timeOf } = await attempt(text);
      await follow(...answers);
      expect(await timeOf('@')).toBe('2020-03-10T00:00');
    });

    test.each([
      '{"id":"@","from":"a","to":"@","amount":"1","imported_time":"2020-03-10"}',
      'txn,account,debit,credit|@,a,1,|@,@,,1',
      'id,from,to,amount,created|@,a,@,1,1583798400',
    ])('unless the user says so for %s', async (text) => {
      const { follow, posted } = await attempt(
        text,
        text.includes('created') ? '--ledger USD --ignore-columns' : undefined,
      );
      await follow(text.includes('created') ? '--unused created' : '--yes');
      expect(posted('@')).toEqual(['1.00']);
    });
  });

  describe('no option is advised that would misread the file', () => {
    test.each([
      ['amount|@1,a,b,1.50|@2,a,b,"2,50"', '', 'written in two ways'],
      ['amount,effective_time|@1,a,b,1,13/01/2024|@2,a,b,1,01/13/2024', '', 'written in two ways'],
      ['amount,effective_time|@1,a,b,1,1583798400', '', 'microseconds in 1970'],
    ])('%s', async (text, options, cause) => {
      const { stderr } = await attempt(`id,from,to,${text}`, `--ledger USD ${options}`);
      expect([stderr, stderr.includes('--')]).toEqual([matching(cause), false]);
    });

    test('and one that the file contradicts stops it', async () => {
      const text = 'id,from,to,amount,effective_time|@1,a,@,1.500,05/06/2024|@2,a,@,0.25,05/31/2024';
      const { follow, posted, timeOf } = await attempt(text, '--ledger USD --dates dmy --decimal comma');
      await follow();
      expect([...posted('@'), await timeOf('@1')]).toEqual(['1.75', '2024-05-06T00:00']);
    });
  });

  test.each([
    ['amount|@,2025-06-01,@cash,100|@,2025-06-01,@sales,-100', 'minus'],
    ['amount,type|@,2025-06-01,@cash,100,debit|@,2025-06-01,@sales,-100,credit', 'minus'],
    ['amount,type|@,2025-06-01,@cash,100,debit|@,2025-06-01,@sales,100,credit', 'type'],
  ])('the sign of a journal with %s is not guessed', async (text, ...answers) => {
    const { follow, posted } = await attempt(`txn,date,account,${text}`);
    await follow(...answers);
    expect(posted('@sales')).toEqual(['100.00']);
  });

  describe('an empty amount', () => {
    test.each([
      ['id,kind,pending_id,amount|@x,post,@hold,AMOUNT', '12.00'],
      ['id,kind,pending_id,amount|@x,void,@hold,AMOUNT', '5.00'],
      ['id,reverses,amount|@x,@paid,AMOUNT', '0.00'],
      ['{"id":"@x","reverses":"@paid","amount":"AMOUNT"}', '0.00'],
    ])('in %s stops the import, and all takes everything', async (text, balance) => {
      const { name, stderr, posted } = await attempt(text.replace('AMOUNT', '').replace('""', 'null'));
      expect(stderr).toMatch(/line [12]: the amount is empty/);
      const payment = { debitAccount: 'a', creditAccount: name, ledger: 'USD' };
      await node.client.transfer({ ...payment, id: `${name}paid`, amount: '5' });
      await node.client.hold({ ...payment, id: `${name}hold`, amount: '7' });
      const file = node.file(text.replace('AMOUNT', 'all').replaceAll('@', name).replaceAll('|', '\n'));
      expect(await node.run('import', file)).toMatchObject({ exitCode: 0 });
      expect(posted('@')).toEqual([balance]);
    });
  });

  test('cents in a table of transfers are not booked as dollars', async () => {
    const text = 'id,from,to,amount_cents|@1,a,@,4200|@2,a,@,5|Total,,,4205';
    const { follow, posted } = await attempt(text, '--ledger USD --map amount=amount_cents');
    await follow('2');
    expect(posted('@')).toEqual(['42.05']);
  });

  test("a card's purchases without a minus are not booked as income", async () => {
    const text = 'Date,Description,Amount|03/13/2025,COFFEE,5.00|03/14/2025,AUTOPAY PAYMENT - THANK YOU,-100.00';
    const options = '--ledger USD --profile bank --own-account @ --set counter_account=a --derive-ids @';
    const { follow, posted } = await attempt(text, options);
    await follow('--map debit=Amount --charges plus');
    expect(posted('@')).toEqual(['95.00']);
  });

  test('the message has no name that a trial has assumed, and no need twice', async () => {
    expect(
      (await attempt('Date,Amount,Account Number|2025-03-13,5,1|2025-03-14,6,2', '--ledger USD --profile bank')).stderr,
    ).not.toContain('trial:');
    const text = 'id,from,to,amount,date,tz|@,a,b,5,2025-06-01 23:00,America/New_York';
    expect((await attempt(text, '--ledger USD --ignore-columns --map effective_time=date')).stderr).not.toContain(
      '  2. ',
    );
  });

  describe.each([
    ['transfers', 'id,from,to,amount,TITLE|@,a,b,5,TIME', ''],
    ['a journal', 'txn,account,debit,credit,TITLE|@,@a,5,,TIME|@,@b,,5,TIME', ''],
    ['a statement', 'Transaction ID,Amount,TITLE|@,5,TIME', '--profile bank --own-account @ --set counter_account=a'],
  ])('the title of the times of %s', (_, layout, options) => {
    test.each([
      ['Created (America/Los_Angeles)', '--time-zone Asia/Tokyo'],
      ['Created (UTC-07:00)', ''],
      ['Created (PST)', '', 'America/Los_Angeles'],
    ])('gives their zone as %s', async (title, zone, ...answers) => {
      const text = layout.replace('TITLE', title).replaceAll('TIME', '2025-06-30 23:30');
      const { follow, timeOf } = await attempt(text, `--ledger USD ${options} ${zone}`.trim());
      await follow(`--map 'effective_time=${title}'`, ...answers);
      expect(await timeOf('@')).toBe('2025-07-01T06:30');
    });
  });
});
