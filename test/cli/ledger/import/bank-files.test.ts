import { Readable } from 'node:stream';
import { ofxTags } from '../../../../src/books/import-files/sources/bank/ofx';
import { camt, mt940, ofx } from './bank-files';
import { type Statement } from './random-statement';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const payment = { day: '2025-03-13', fee: 0, isBooked: true, balance: 0 };
const STATEMENT: Statement = {
  opening: 0,
  closing: 60_001,
  payments: [
    { ...payment, id: 'a', text: 'Wages', gross: 100_002 },
    { ...payment, id: 'b', text: 'Rent', gross: -40_001 },
  ],
};
const CAMT = camt(STATEMENT, 2);
const MT940 = mt940(STATEMENT, false);
const OFX = ofx(STATEMENT, 1);
const SUMMARY = '<TxsSummry><TtlDbtNtries><NbOfNtries>1</NbOfNtries><Sum>400.01</Sum></TtlDbtNtries></TxsSummry>';
const TWO_ACCOUNTS = `${MT940}\r\n${MT940.replace('DE01', 'DE02')}`;
const UNSIGNED = OFX.replace('-400', '400');

test.each<[string, string, string[], string]>([
  ['CAMT.053 with a summary', CAMT.replace('<Ntry>', `${SUMMARY}<Ntry>`), [], '600.01'],
  ['CAMT.053 with prefixes, in one line', CAMT.replace(/<(\/?)(?=[A-Z])/g, '<$1c:').replaceAll('\n', ''), [], '600.01'],
  [
    'amounts beyond floating point',
    MT940.replace('1000,', '90071992547409000,').replace('600,', '90071992547408600,'),
    [],
    '90071992547408600.01',
  ],
  ['MT940 with a wrapped time', MT940.replace('Wages', 'at 13\r\n:20:11'), [], '600.01'],
  ['one of two accounts', TWO_ACCOUNTS, ['--only', 'Account=DE02'], '600.01'],
  ['OFX whose type gives the sign', UNSIGNED, ['--map', 'direction=Type'], '600.01'],
  ['OFX with decimal commas', OFX.replace(/(?<=AMT>-?\d+)\./g, ','), [], '600.01'],
])('%s is read', async (_, file, options, balance) => {
  const own = node.newName();
  expect(await node.bank(own, file, ...options)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe(balance);
});

test.each<[string, string, RegExp]>([
  ['a wrong summary', CAMT.replace('<Ntry>', `${SUMMARY.replace('400', '500')}<Ntry>`), /line 7: .*debits of 500.01/],
  ['half a CAMT.053', CAMT.slice(0, -200), /CAMT.053 file can't be imported: line 8/],
  ['CAMT.052', CAMT.replaceAll('BkToCstmrStmt', 'BkToCstmrAcctRpt'), /CAMT.052 interim report/],
  ['an entry in another currency', CAMT.replace('"USD">400', '"EUR">400'), /line 8: the entry is in EUR/],
  ['half an MT940', MT940.slice(0, MT940.indexOf(':62F')), /line 4: .*no closing balance/],
  ['the same statement twice', `${MT940}\r\n${MT940}`, /line 14: the balance is 0.00, but 600.01 in line 9/],
  ['two accounts as one', TWO_ACCOUNTS, /the row belongs to DE02.*:\{Account\}/],
  ['another currency', MT940.replaceAll('USD', 'EUR'), /amount is in EUR/],
  ['half an OFX', OFX.slice(0, -20), /ends before <\/OFX>/],
  ['a debit without a minus', UNSIGNED, /line 8: the type is DEBIT.*--map direction=Type/],
  ['QIF', '!Type:Bank\nD01/05/2025\nT-5.00\n^\n', /the file is QIF/],
])('%s stops the import', async (_, file, why) => {
  const before = node.offset;
  expect((await node.bank(node.newName(), file)).stderr).toMatch(why);
  expect(node.offset).toBe(before);
});

test('a booking day after New Year belongs to the next year', async () => {
  const own = node.newName();
  await node.bank(own, MT940.replaceAll('2503130313', '2412310102'), '--set', `id=${own}{Amount}`);
  expect(await node.client.getTransfer(`${own}-400.01`)).toMatchObject({
    effectiveTime: Date.UTC(2025, 0, 2) * 1000,
    metadata: Buffer.from('Rent'),
  });
});

test('OFX reads the same wherever the input is cut', async () => {
  const bytes = Buffer.from('<OFX>\n<A>Zoë &amp; 1 < 2\n<!-- <X> --><B><![CDATA[<C>]]></B>\n</OFX>');
  for (let at = 1; at < bytes.length; at++) {
    const tags: string[] = [];
    for await (const part of ofxTags(Readable.from([bytes.subarray(0, at), bytes.subarray(at)]))) {
      tags.push(...part.map(({ line, name, value }) => `${line} ${name} ${value}`));
    }
    expect(tags).toEqual(['1 OFX ', '2 A Zoë & 1 < 2', '3 B <C>', '3 /B ', '4 /OFX ']);
  }
});

test('a nested OFX element never replaces a value of its entry', async () => {
  const own = node.newName();
  const nested = '<PAYEE><NAME>Other<TRNAMT>1.00<DTPOSTED>20200101<TRNTYPE>DEBIT<FITID>x</PAYEE></STMTTRN>';
  await node.bank(own, OFX.replaceAll('</STMTTRN>', nested), '--set', `id=${own}{Amount}`);
  expect(await node.client.getTransfer(`${own}-400.01`)).toMatchObject({ metadata: Buffer.from('Rent') });
  expect(node.posted(own)).toBe('600.01');
});
