import { StatementNode } from './import/statement-node';

const node = new StatementNode();
const compare = (rows: string[], ...options: string[]) =>
  node.run('compare-balances', node.file(rows.join('\n')), '--only-listed', ...options);

beforeAll(async () => {
  await node.client.transfer({ debitAccount: 'bank', creditAccount: 'sales', amount: '300', ledger: 'USD' });
});

describe.each(['Balance', 'Closing Balance', 'ENDING BALANCE (USD)'])('a trial balance with the column %s', (title) => {
  const header = `Account,Opening Balance,Debit,Credit,${title}`;

  test('differs if only its movements match', async () => {
    const result = await compare([header, 'bank,-1000,300,0,-1300', 'sales,1000,0,300,1300']);
    expect(result).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('-1300.00') });
    expect(result.stderr).toContain(
      `columns: Account (account), Opening Balance (not used), Debit (not used), Credit (not used), ${title} (balance)`,
    );
  });

  test('matches if only its balances do', async () => {
    expect(await compare([header, 'bank,-200,100,0,-300', 'sales,200,0,100,300'])).toMatchObject({ exitCode: 0 });
  });

  test.each([
    ['debits are positive', '300', '-300'],
    ['nothing has a sign', '300', '300'],
  ])('differs if %s, until the debits and credits are chosen', async (_, bank, sales) => {
    const rows = [header, `bank,0,300,0,${bank}`, `sales,0,0,300,${sales}`];
    expect(await compare(rows)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('see --credits') });
    expect(await compare(rows, '--map', 'debit=Debit')).toMatchObject({ exitCode: 0 });
    const swapped = [header, `bank,0,0,300,${sales}`, `sales,0,300,0,${bank}`];
    expect(await compare(swapped, '--map', 'debit=Debit')).toMatchObject({ exitCode: 1 });
  });

  test('needs --credits for other signs', async () => {
    const rows = [header, 'bank,200,100,0,300', 'sales,-200,0,100,-300'];
    expect(await compare(rows)).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('see --credits') });
    expect(await compare(rows, '--credits', 'minus')).toMatchObject({ exitCode: 0 });
  });
});

test('the balance wins over an amount', async () => {
  expect(await compare(['account,amount,balance', 'sales,300,1300'])).toMatchObject({ exitCode: 1 });
  expect(await compare(['account,amount,balance', 'sales,7,300'])).toMatchObject({ exitCode: 0 });
});

test.each([[[]], [['--ignore-columns']]])(
  'movements beside year-to-date figures are not compared (%j)',
  async (options) => {
    const rows = ['Account,Debit,Credit,YTD Debit,YTD Credit', 'bank,300,,1300,', 'sales,,300,,1300'];
    expect(await compare(rows, ...options)).toMatchObject({
      exitCode: 2,
      stderr: expect.stringContaining('--map debit='),
    });
    const chosen = await compare(rows, ...options, '--map', 'debit=YTD Debit', '--map', 'credit=YTD Credit');
    expect(chosen).toMatchObject({ exitCode: 1, stdout: expect.stringContaining('1300.00') });
  },
);

test('debits and credits alone are the balances, and the rows that are left out are named', async () => {
  const rows = [',Debit,Credit', 'bank,=300.00,', 'sales,,=300.00', 'other,,=5.00', 'TOTAL,=300.00,=305.00'];
  const { exitCode, stderr } = await compare(rows, '--skip', 'account=other');
  expect(exitCode).toBe(0);
  expect(stderr).toContain('Debit (debit), Credit (credit)');
  expect(stderr).toContain('1 row was not compared, because of --only or --skip: line 4');
  expect(stderr).toContain('1 row was not compared, because of a total: line 5');
});

test("the ledger's own trial balance is compared by its closing balances", async () => {
  const rows = ['account,type,opening,debits,credits,closing', 'bank,asset,-200.00,100.00,0.00,-300.00'];
  expect(await compare(rows)).toMatchObject({ exitCode: 0, stderr: expect.stringContaining('closing (balance)') });
  expect(await compare([rows[0]!, 'bank,asset,-200.00,300.00,0.00,-500.00'])).toMatchObject({ exitCode: 1 });
});

test('an unknown column needs --unused', async () => {
  const rows = ['account,balance,Zorp', 'sales,300,7'];
  expect(await compare(rows)).toMatchObject({ exitCode: 2, stderr: expect.stringContaining('--unused Zorp') });
  expect(await compare(rows, '--unused', 'Zorp')).toMatchObject({ exitCode: 0 });
});
