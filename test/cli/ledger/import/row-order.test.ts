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

test('an abbreviation with several meanings causes a warning', async () => {
  expect(await node.bank(node.newName(), file('2026-02-09,Top-up,45.00,45.00'), '--time-zone', 'IST')).toMatchObject({
    exitCode: 0,
    stderr: expect.stringContaining('IST is read as Asia/Kolkata'),
  });
});
