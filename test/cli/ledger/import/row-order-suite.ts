import { StatementNode } from './statement-node';

const node = new StatementNode();
const file = (...rows: string[]): string => ['Date,Description,Amount,Balance', ...rows].join('\n');
const WALLET = file('2026-02-09,Ticket,-45.00,0.00', '2026-02-09,Top-up,45.00,45.00');
const OPENING = ['--opening-balance', 'equity'];

test.each([
  ['balances that fit both orders', WALLET, '45.00', '0.00'],
  ['one balance for a day', file('2026-02-09,Ticket,-45.00,100.00', '2026-02-09,Top-up,20.00,'), '120.00', '100.00'],
  ['no dates', 'Description,Amount,Balance\nTicket,-45.00,0.00\nTop-up,45.00,45.00', '45.00', '0.00'],
])('a statement with %s needs --order', async (_, content, ...balances) => {
  const offset = node.offset;
  expect(await node.bank(node.newName(), content, ...OPENING)).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('--order newest-first'),
  });
  expect(node.offset).toBe(offset);
  for (const [i, order] of ['oldest-first', 'newest-first'].entries()) {
    const own = node.newName();
    expect(await node.bank(own, content, ...OPENING, '--order', order)).toMatchObject({ exitCode: 0 });
    expect(node.posted(own)).toBe(balances[i]);
  }
});

test.each([
  ['a stated closing balance', `${WALLET}\n,Closing balance,,0.00`, '0.00'],
  ['the dates', WALLET.replace('09,Top', '08,Top'), '0.00'],
  ['a third row', `${WALLET}\n2026-02-09,Bus,-45.00,0.00`, '0.00'],
])('%s makes --order unnecessary', async (_, content, balance) => {
  const own = node.newName();
  expect(await node.bank(own, content, ...OPENING)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe(balance);
});

test.each([
  ['45.00', false],
  ['0.00', true],
])('an account that holds %s decides the order, also when the file is imported again', async (held, isReversed) => {
  const own = node.newName();
  if (!isReversed) await node.bank(own, file(`2026-01-05,Wages,${held},${held}`));
  for (const _ of [1, 2]) {
    const { exitCode, stderr } = await node.bank(own, WALLET);
    expect([exitCode, stderr.includes('newest row comes first'), node.posted(own)]).toEqual([0, isReversed, held]);
  }
});

test('an abbreviation with several meanings is refused', async () => {
  expect(await node.bank(node.newName(), file('2026-02-09,Top-up,45.00,45.00'), '--time-zone', 'IST')).toMatchObject({
    exitCode: 2,
    stderr: expect.stringContaining('Asia/Kolkata'),
  });
});

const LOAN = ['2026-03-01,Loan,100.00,900.00', '2026-04-01,Loan,100.00,800.00', '2026-05-01,Loan,100.00,700.00'];

test.each([
  ['equal repayments', LOAN, '-700.00'],
  ['equal repayments, newest first', LOAN.toReversed(), '-700.00'],
  ['two repayments', LOAN.slice(0, 2), '-800.00'],
  ['a larger last repayment', [...LOAN, '2026-06-01,Loan,110.00,590.00'], '-590.00'],
  ['a closing balance', [...LOAN, ',Closing balance,,700.00'], '-700.00'],
  ['equal purchases', ['2026-03-01,Gym,-30.00,30.00', '2026-04-01,Gym,-30.00,60.00'], '-60.00'],
])('a debt with %s is not read against its dates', async (_, rows, balance) => {
  const [own, offset] = [node.newName(), node.offset];
  expect((await node.bank(own, file(...rows), ...OPENING)).stderr).toContain('--map owed=');
  expect(node.offset).toBe(offset);
  expect(await node.bank(own, file(...rows), ...OPENING, '--map', 'owed=Balance')).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe(balance);
});

test.each([
  ['--order', LOAN, ['--order', 'newest-first']],
  ['a stated balance', [',Closing balance,,900.00', ...LOAN], []],
  ['different amounts', ['2026-03-01,Cheque,100.00,900.00', '2026-03-02,Cash,50.00,800.00'], []],
])('with %s, the dates may be out of order', async (_, rows, options) => {
  const own = node.newName();
  expect(await node.bank(own, file(...rows), ...OPENING, ...options)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('900.00');
});
