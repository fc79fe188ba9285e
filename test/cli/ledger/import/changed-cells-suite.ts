/** An import notices a change of any figure that the file confirms, and ignores how the file is laid out. */
import { gzipSync } from 'node:zlib';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const SIGNED = 'Date,Description,Amount|2025-01-05,Wages,9.00|2025-01-20,Rent,-4.00';
const SIDES = 'Date,Description,Debit,Credit|2025-01-05,Wages,,9.00|2025-01-20,Rent,4.00,';
const RUNNING = 'Date,Description,Amount,Balance|2025-01-05,Wages,9.00,9.00|2025-01-20,Rent,-4.00,5.00';
const DIRECTED = 'Date,Description,Amount,Type|2025-01-05,Wages,9.00,credit|2025-01-20,Rent,4.00,debit';

test.each([
  [SIGNED, ',Total,5.00'],
  [SIGNED, ',Total credits,9.00|,Total debits,4.00'],
  [SIGNED, '2025-01-31,Closing balance,5.00'],
  [SIDES, ',Total,4.00,9.00'],
  [SIDES, ',Total,,5.00'],
  [SIDES, ',Total credits,0,9.00|,Total debits,4.00,0'],
  [SIDES, ',Closing balance,0,5.00'],
  [DIRECTED, ',Total,13.00,'],
  [DIRECTED, ',Closing balance,5.00,credit'],
  [RUNNING, '2025-01-31,,,5.00'],
  [RUNNING, 'Closing balance: 5.00'],
])('each figure is checked below %s in %s', async (rows, summary) => {
  const [own, offset] = [node.newName(), node.offset];
  const importWith = (last: string) => node.bank(own, `Opening balance,0.00||${rows}|${last}|`.replaceAll('|', '\n'));
  for (const { 0: figure, index } of summary.matchAll(/\d+\.00/g))
    // In a total with two figures, a zero stands for an empty cell.
    for (const wrong of [figure.replace(/0$/, '1'), ...(summary.includes('credits,0') ? [] : ['0.00'])]) {
      const changed = summary.slice(0, index) + wrong + summary.slice(index + figure.length);
      expect([changed, (await importWith(changed)).stderr, node.offset]).toEqual([
        changed,
        expect.stringMatching(/line [67]/),
        offset,
      ]);
    }
  expect(await importWith(summary)).toMatchObject({ exitCode: 0 });
  expect(node.posted(own)).toBe('5.00');
});

test('a description that looks like a summary never hides a payment with an id and a date', async () => {
  const texts = ['Total', 'Subtotal', 'Balance', 'Total Energies', 'Balance transfer', 'Closing balance', ''];
  for (const hasBalance of [false, true]) {
    const own = node.newName();
    const rows = texts.map((text, i) => [
      `${own}-${i}`,
      `2025-01-1${i}`,
      text,
      `${2 ** i}.00`,
      `${2 ** (i + 1) - 1}.00`,
    ]);
    const lines = [['Transaction ID', 'Date', 'Description', 'Amount', 'Balance'], ...rows].map((row) =>
      row.slice(0, hasBalance ? 5 : 4).join(),
    );
    expect(await node.bank(own, lines.join('\n'))).toMatchObject({ exitCode: 0 });
    expect(node.posted(own)).toBe('127.00');
  }
});

test.each([',', ';', '\t', '|'])('every layout with the separator %j gives the same payments', async (separator) => {
  const [header = '', ...rows] = SIGNED.split('|').map((line) => line.replaceAll(',', separator));
  const numbered = ['effective_time=1', 'metadata_text=2', 'amount=3'].flatMap((pair) => ['--map', pair]);
  let count = separator.charCodeAt(0);
  for (const start of [[], [`sep=${separator}`], ['', '']])
    for (const options of [[], ['--columns', 'Date,Description,Amount'], numbered]) {
      const own = node.newName();
      const text = [...start, ...(options.length > 0 ? [] : [header]), ...rows].join(count++ % 2 ? '\n' : '\r\n');
      const file = [text, `\ufeff${text}`, Buffer.from(`\ufeff${text}`, 'utf16le'), gzipSync(text), `${text}\n`][
        count % 5
      ]!;
      expect({ text, ...(await node.bank(own, file, ...options)), posted: node.posted(own) }).toMatchObject({
        text,
        exitCode: 0,
        posted: '5.00',
      });
    }
});

test.each(['\n', '\r\n', '\r'])('a wrong cell is reported with its line if lines end with %j', async (end) => {
  for (const [cell, line] of [
    ['9.00', 2],
    ['2025-01-20', 3],
    ['-4.00', 3],
  ] as const) {
    const { stderr } = await node.bank(node.newName(), SIGNED.replace(cell, `${cell}-99`).replaceAll('|', end));
    expect([...new Set(stderr.match(/line \d+/g))]).toEqual([`line ${line}`]);
  }
});
