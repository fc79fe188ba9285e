import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { InMemoryCluster } from '../../../client/in-memory-cluster';
import { type CommandResult, ledger, matching } from '../run-command';

let cluster: InMemoryCluster;
let folder: string;

const run = (args: string): Promise<CommandResult> =>
  ledger(['--addr', cluster.addresses.join(','), ...args.split(' ')]);
const records = (): number => cluster.shared.position().offset;
let files = 0;

/** Writes a file and imports it. `NN` in the text is replaced by a unique string. */
async function imported(content: string | Buffer, options = ''): Promise<CommandResult> {
  const path = join(folder, `f${++files}.csv`);
  const bytes = typeof content === 'string' ? Buffer.from(content.replaceAll('NN', `f${files}`)) : content;
  writeFileSync(path, bytes);
  return run(`import ${path}${options === '' ? '' : ` ${options}`}`);
}

const CLEAN = 'id,from,to,amount,effective_time\nNN-1,Zoë,Müller,1234.50,2024-05-31\nNN-2,Müller,Zoë,3.25,\n';
const utf16 = (text: string): Buffer => Buffer.from(`\ufeff${text}`, 'utf16le');

describe('file formats', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-files-'));
    cluster = await InMemoryCluster.start(1);
    await run('account open Zoë Müller --min-balance none');
  });

  afterAll(async () => {
    await cluster.close();
    rmSync(folder, { recursive: true });
    expect(cluster.unexpectedErrors).toEqual([]);
  });

  test.each<[string, string | Buffer, string?]>([
    ['a clean file', CLEAN],
    ['a byte-order mark', `\ufeff${CLEAN}`],
    ['UTF-16', utf16(CLEAN.replaceAll('NN', 'u'))],
    ['UTF-16 with tabs, as Excel saves it', utf16(CLEAN.replaceAll('NN', 't').replaceAll(',', '\t'))],
    ['UTF-16 without a mark', Buffer.from(CLEAN.replaceAll('NN', 'v'), 'utf16le'), '--encoding utf-16le'],
    ['Windows-1252, named', Buffer.from(CLEAN.replaceAll('NN', 'w'), 'latin1'), '--encoding windows-1252'],
    ['gzip', gzipSync(CLEAN.replaceAll('NN', 'z'))],
    ['UTF-16 in gzip', gzipSync(utf16(CLEAN.replaceAll('NN', 'zu')))],
    ['semicolons and decimal commas', CLEAN.replaceAll(',', ';').replaceAll('.', ',')],
    ['thousands points', CLEAN.replaceAll(',', ';').replaceAll('.', ',').replace('1234', '1.234')],
    ['thousands commas and currencies', CLEAN.replace('1234.50', '"$1,234.50"').replace('3.25', '3.25 USD')],
    ['Windows line ends', CLEAN.replaceAll('\n', '\r\n')],
    ['old Mac line ends', CLEAN.replaceAll('\n', '\r')],
    ['a line that names the separator', `sep=;\n${CLEAN.replaceAll(',', ';')}`],
    ['a title above the header', `Transfers of May,,,,\n,,,,\n${CLEAN}`],
    [
      'capitals and blanks in the header',
      CLEAN.replace('id,from,to,amount,effective_time', 'ID, From ,TO,Amount,Effective Time'),
    ],
    ['blanks behind commas', CLEAN.replaceAll(',', ', ')],
    ['empty rows and columns', `${CLEAN.replaceAll('\n', ',\n')},,,,,\n\n   \n`],
    ['every field in quotes', CLEAN.replace(/[^,\n]+/g, '"$&"')],
    ['the day first', CLEAN.replace('2024-05-31', '31/05/2024')],
    ['the month first', CLEAN.replace('2024-05-31', '5/31/2024 12:00 AM')],
    ['points in dates', CLEAN.replace('2024-05-31', '31.05.2024')],
    ['the name of the month', CLEAN.replace('2024-05-31', '31-May-2024')],
    ['Postgres', CLEAN.replace('2024-05-31', '2024-05-31 00:00:00+00')],
    ['other names of columns', CLEAN.replace('from,to', 'Sender,Paid to'), '--map from=Sender --map to=Paid_to'],
    ['a further column', CLEAN.replaceAll('\n', ',x\n'), '--unused x'],
  ])('%s reads like the clean file', async (_, content, options = '') => {
    const before = cluster.shared.posted('Müller');
    expect(await imported(content, options)).toMatchObject({ exitCode: 0, stdout: matching(/ok +2\n/) });
    expect(Number(cluster.shared.posted('Müller')) - Number(before)).toBeCloseTo(1231.25, 5);
    const [, id = ''] = /(\w+)-1/.exec(Buffer.isBuffer(content) ? '' : content.replaceAll('NN', `f${files}`)) ?? [];
    if (id === '') return;
    const found = (await run(`--output json lookup ${id}-1`)).json()[0];
    expect(found).toMatchObject({ effectiveTime: Date.UTC(2024, 4, 31) * 1000, debitAccount: 'Zoë' });
  });

  test.each<[string, string | Buffer, RegExp]>([
    [
      '1.500',
      CLEAN.replace('1234.50', '1.500').replace('3.25', '3'),
      /line 2: 1.500 could be 1500 or 1.500; .*--decimal/,
    ],
    ['two decimal marks', CLEAN.replace('1234.50', '"12,50"'), /line 3 has 3.25, line 2 has 12,50; correct the file/],
    ['05/06/2024', CLEAN.replace('2024-05-31', '05/06/2024'), /line 2: 05\/06\/2024 is an ambiguous date; .*--dates/],
    ['a code page', Buffer.from(CLEAN, 'latin1'), /line 2 is not UTF-8; .*--encoding windows-1252/],
    ['a stray quote', `${CLEAN.replace('NN-1', '"NN-1')}NN-3,Zoë,Müller,1,"\n`, /a quote in line 2 spans .* --quotes/],
    ['half a workbook', Buffer.from('504b030414000600', 'hex'), /can't be read as a workbook/],
    ['an old workbook', Buffer.from('d0cf11e0a1b11ae1', 'hex'), /is an old or a protected workbook/],
    ['Zstandard', Buffer.from('28b52ffd0458', 'hex'), /is compressed with Zstandard: unpack it/],
    ['half a gzip', gzipSync(CLEAN.repeat(50)).subarray(0, -20), /is damaged or not complete/],
    ['an empty file', '', /the file is empty/],
    ['no header', 'hello\n', /no header found; line 1 is "hello"/],
    ['half an array', '[{"id":"x"},\n{"id":"y"},', /the file ends within the JSON array/],
    ['half an object', '[{"id":"x"},\n{"id":"y"', /the file ends within the object that begins in line 2/],
    ['an array of arrays', '[\n["x", "y"]]', /line 2 has .* where a JSON object is expected/],
  ])('%s is refused with its cause, and moves nothing', async (_, content, why) => {
    const before = records();
    expect(await imported(content)).toMatchObject({ exitCode: 2, stderr: matching(why) });
    expect(records()).toBe(before);
  });

  describe('JSON', () => {
    const rows = (): object[] =>
      ['1234.50', '3.25'].map((amount, i) => ({
        id: `j${files}-${i}`,
        from: i === 0 ? 'Zoë' : 'Müller',
        to: i === 0 ? 'Müller' : 'Zoë',
        amount,
        metadata_text: 'a "brace" } and \\',
      }));

    test.each<[string, () => string]>([
      [
        'one object a line',
        () =>
          rows()
            .map((row) => JSON.stringify(row))
            .join('\n'),
      ],
      ['an array', () => JSON.stringify(rows())],
      ['an array over many lines', () => `\ufeff${JSON.stringify(rows(), undefined, 2)}\n`],
      [
        'objects over many lines',
        () =>
          rows()
            .map((row) => JSON.stringify(row, undefined, '\t'))
            .join('\r\n'),
      ],
    ])('%s', async (_, write) => {
      const before = cluster.shared.posted('Müller');
      expect(await imported(write())).toMatchObject({ exitCode: 0, stdout: matching(/ok +2\n/) });
      expect(Number(cluster.shared.posted('Müller')) - Number(before)).toBeCloseTo(1231.25, 5);
    });

    test('an error is reported with the line where its object begins', async () => {
      const faulty = rows().map((row, i) => (i === 0 ? row : { ...row, amount: 3.25 }));
      expect(await imported(JSON.stringify(faulty, undefined, 2), '--dry-run')).toMatchObject({
        exitCode: 1,
        stdout: matching(/line 9: malformed_row: amount must be a string, such as "0.50"/),
      });
    });

    test('refused rows import after they are corrected', async () => {
      const faulty = rows().map((row, i) => (i === 0 ? row : { ...row, amount: 'x' }));
      expect(await imported(JSON.stringify(faulty, undefined, 2))).toMatchObject({ exitCode: 1 });
      const refused = readFileSync(join(folder, `f${files}.csv.refused`), 'utf8');
      expect(await imported(refused.replace('\\"x\\"', '\\"2\\"'))).toMatchObject({
        exitCode: 0,
        stdout: matching(/ok +1\n/),
      });
    });
  });

  describe('a mistake in the file is found before money moves', () => {
    test.each<[string, string, RegExp]>([
      ['a repeated id', 'id,from,to,amount\na,Zoë,Müller,1\na,Zoë,Müller,2\n', /line 3: the id a is also in line 2/],
      ['a shortened id', 'id,from,to,amount\n1.23457E+17,Zoë,Müller,1\n', /line 2: a spreadsheet has shortened the id/],
      ['a NUL', 'id,from,to,amount\na,Zoë,Müller,1\nb,Zo\0ë,Müller,1\n', /line 3: the row contains a NUL/],
      [
        'an unknown account',
        'id,from,to,amount\na,Zoë,Müller,1\nb,Müller,Bob,1\n',
        /line 3: credit_account_not_found.*Bob/,
      ],
      [
        'a transaction whose rows are apart',
        'id,from,to,amount,transaction\na,Zoë,Müller,1,t\nb,Zoë,Müller,1,\nc,Zoë,Müller,1,t\n',
        /line 4: transaction t began in line 2/,
      ],
    ])('%s', async (_, content, why) => {
      const before = records();
      expect(await imported(content)).toMatchObject({ exitCode: 1, stderr: matching(why) });
      expect(records()).toBe(before);
    });

    test('so the same ids can be used after the accounts are opened', async () => {
      const text = 'from,to,amount\nZoë,Carl,5\n';
      expect(await imported(text, '--derive-ids may')).toMatchObject({ exitCode: 1 });
      await run('account open Carl');
      expect(await imported(text, '--derive-ids may')).toMatchObject({ exitCode: 0 });
      expect(cluster.shared.posted('Carl')).toBe('5.00');
    });
  });

  test('a refused row keeps its derived id', async () => {
    const text = 'from,to,amount\nZoë,Müller,1\nZoë,Müller,x\n';
    expect(await imported(text, '--derive-ids june')).toMatchObject({ exitCode: 1 });
    const refused = readFileSync(join(folder, `f${files}.csv.refused`), 'utf8');
    expect(await imported(refused.replace(',x', ',2'), '--derive-ids june')).toMatchObject({ exitCode: 0 });
    const again = await imported(text.replace(',x', ',2'), '--derive-ids june');
    expect(again).toMatchObject({ exitCode: 0, stderr: matching(/2 of them had already been processed/) });
  });

  test.each<[string, string, string]>([
    ['quotes', '"=cmd, ""x"""', ''],
    ['quotes as text', '=cmd "x"', '--quotes none'],
  ])('refused rows with %s hold no formula, and import again as they were', async (_, memo, options) => {
    const text = `id,from,to,amount,metadata_text\nNN,Zoë,Müller,-x,${memo}\n`;
    expect(await imported(text, options)).toMatchObject({ exitCode: 1 });
    const id = `f${files}`;
    const refused = (): string => readFileSync(join(folder, `f${files}.csv.refused`), 'utf8');
    expect(refused()).toMatch(/,'-x,"?'=cmd/);
    expect(await imported(refused(), options)).toMatchObject({ exitCode: 1 });
    expect(refused()).toMatch(/,'-x,"?'=cmd/);
    expect(await imported(refused().replace("'-x", '1'), options)).toMatchObject({ exitCode: 0 });
    const { metadata } = (await run(`--output json lookup ${id}`)).json()[0]!;
    expect(Buffer.from(metadata as string, 'base64').toString()).toBe(options === '' ? '=cmd, "x"' : memo);
  });

  test('limits of accounts are read as amounts are', async () => {
    const text = 'Name;Min balance;Max balance\nNN-a; None;5.000,50\nNN-b;-1.000,25;12 000,00 USD\n';
    expect(await imported(text)).toMatchObject({ exitCode: 0 });
    const limits = async (name: string): Promise<unknown> =>
      (await run(`--output json account get f${files}-${name}`)).json()[0]!['account'];
    expect(await limits('a')).toMatchObject({ minBalance: null, maxBalance: '5000.50' });
    expect(await limits('b')).toMatchObject({ minBalance: '-1000.25', maxBalance: '12000.00' });
    expect(await imported('name;min_balance\nNN;-1.000\n')).toMatchObject({
      exitCode: 2,
      stderr: matching(/--decimal/),
    });
  });
});
