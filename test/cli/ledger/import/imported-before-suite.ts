import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const statement = (...rows: string[]): string => ['Date,Description,Amount', ...rows, ''].join('\n');
/** Without a history or a balance, only the user can say that the bank has changed no earlier row. */
const UNCHANGED = '--closing-balance=none';
const [WAGES, RENT, COFFEE] = ['2025-01-05,Wages,1000.00', '2025-01-20,Rent,-400.00', '2025-01-20,Coffee,-3.00'];

describe('exports that overlap', () => {
  test('pay each row once, whatever its line, order and namespace', async () => {
    const own = node.newName();
    await node.bank(own, statement(WAGES, RENT, COFFEE));
    const later = statement('2025-02-05,Wages,1000.00', COFFEE, '20.01.2025,"COFFEE ",-3', RENT);
    expect(await node.bank(own, later, '--derive-ids', 'february', UNCHANGED, '--overlap', 'take=2')).toMatchObject({
      exitCode: 0,
    });
    expect(node.posted(own)).toBe('1594.00');
  });

  test('a refused row keeps its position among identical rows', async () => {
    const own = node.newName();
    const file = `Date,Description,Amount,Party\n${COFFEE},cafe\n${COFFEE},${'x'.repeat(200)}\n`;
    const refused = `${node.file('')}.refused`;
    const options = ['--map', 'counter_account=Party', '--row-by-row'];
    expect(await node.bank(own, file, ...options, '--refused', refused)).toMatchObject({ exitCode: 1 });
    for (const mended of [readFileSync(refused, 'utf8'), file]) {
      const result = await node.bank(own, mended.replace(/x{200}/, 'cafe'), ...options, UNCHANGED, '--overlap', 'take');
      expect(result).toMatchObject({ exitCode: 0 });
      expect(node.posted(own)).toBe('-6.00');
    }
  });

  test("two accounts may have the same ids, but one file is not paid under another account's name", async () => {
    const [checking, savings] = [node.newName(), node.newName()];
    const file = (row: string): string => `Transaction ID,Date,Description,Amount\n0001,${row}\n`;
    await node.bank(checking, file(WAGES));
    expect((await node.bank(savings, file(WAGES))).stderr).toMatch(/exists_with_different/);
    for (const text of ['Interest', 'Interest for January']) {
      expect(await node.bank(savings, file(`2025-01-31,${text},3.00`))).toMatchObject({ exitCode: 0 });
    }
    expect([node.posted(checking), node.posted(savings)]).toEqual(['1000.00', '3.00']);
  });
});

describe('a statement that was imported with line-based ids', () => {
  /** Sends the transfers that earlier releases would send for these rows, assuming that they follow a header line. */
  async function importByLines(own: string, ...rows: string[]): Promise<void> {
    for (const [i, row] of rows.entries()) {
      const [date = '', text = '', amount = ''] = row.split(',');
      const id = createHash('sha256')
        .update(`${own}\n${i + 2}`)
        .digest()
        .subarray(0, 16);
      id[6] = (id[6]! & 0x0f) | 0x80;
      id[8] = (id[8]! & 0x3f) | 0x80;
      const [debitAccount, creditAccount] = amount.startsWith('-') ? [own, 'other'] : ['other', own];
      const content = {
        amount: amount.replace('-', ''),
        metadata: Buffer.from(text),
        effectiveTime: Date.parse(date) * 1000,
      };
      await node.client.transfer({ id: id.toString('hex'), debitAccount, creditAccount, ledger: 'USD', ...content });
    }
  }

  test('stops at each of its rows, also in a later export, and pays only the new ones', async () => {
    const own = node.newName();
    await importByLines(own, COFFEE, RENT, WAGES);
    const [later, before] = [statement('2025-02-05,Shop,-7.00', COFFEE, RENT, WAGES), node.offset];
    expect((await node.bank(own, later, UNCHANGED)).stderr).toMatch(/line 3: [^]*line 4: [^]*line 5: /);
    expect(node.offset).toBe(before);
    await node.bank(own, later, UNCHANGED, '--overlap=skip=3,4,5', '--overlap=take');
    expect(node.posted(own)).toBe('590.00');
  });

  test('stops where a row was paid in the wrong direction', async () => {
    const own = node.newName();
    await importByLines(own, WAGES, RENT.replace(',-', ','));
    const { exitCode } = await node.bank(own, statement(WAGES, RENT), '--closing-balance=600', '--overlap=skip');
    expect([exitCode, node.posted(own)]).toEqual([1, '1400.00']);
  });
});

describe('transfer files that earlier releases accepted', () => {
  test('ids keep the spelling that the ledger knows', async () => {
    const own = node.newName();
    const payment = { debitAccount: 'funds', creditAccount: own, amount: '1', ledger: 'USD' };
    await node.client.transfers(['a ', "'-b", 'c', ' j'].map((id) => ({ ...payment, id })));
    await node.client.hold({ ...payment, id: ' h' });
    await node.client.transaction({ id: 't ', transfers: [{ ...payment, id: 'd ' }] });
    const rows = ['a ', "'-b", ' c', 'new '].map((id) => `${id},funds,${own},1,,,`);
    const header = 'id,from,to,amount,kind,pending_id,transaction';
    const csv = [header, ...rows, 'p,,,all,post, h,', `d ,funds,${own},1,,,t `].join('\n');
    for (const file of [csv, csv, JSON.stringify({ id: ' j', from: 'funds', to: own, amount: '1' })]) {
      expect(await node.run('import', node.file(file))).toMatchObject({ exitCode: 0 });
      expect(node.posted(own)).toBe('7.00');
    }
  });

  test('an identical row or transaction twice is a repeat', async () => {
    const own = node.newName();
    const rows = ['r1,T', 'r2,T', 'r3,', 'r1,T', 'r2,T', 'r3,'].map((row) => `${row},funds,${own},1`);
    const file = node.file(['id,transaction,from,to,amount', ...rows].join('\n'));
    expect(await node.run('import', file, '--ledger', 'USD')).toMatchObject({
      exitCode: 0,
      stderr: matching(/3 of them/),
    });
    expect(node.posted(own)).toBe('3.00');
  });

  test('1.500 is one and a half in a ledger with three decimals', async () => {
    await node.client.createLedgers([{ code: 'KWD', scale: 3 }]);
    const accounts = 'name,ledger,min_balance\nf,KWD,-9.500\nt,KWD,\n';
    for (const file of [
      accounts,
      'id,from,to,amount\nk1,f,t,1.500\n',
      'id,reverses,amount\nk2,k1,1.250\n',
      'id,from,to,amount\nk3,f,t,0.500\n',
    ]) {
      expect(await node.run('import', node.file(file))).toMatchObject({ exitCode: 0 });
    }
    expect(await node.client.balance('f')).toMatchObject({ posted: '-0.750', available: '8.750' });
  });
});
