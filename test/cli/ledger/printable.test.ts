import { PassThrough } from 'node:stream';
import { text } from 'node:stream/consumers';
import { csvFields } from '../../../src/books/import-files/formats/csv-fields';
import { Output, type OutputFormat } from '../../../src/cli/ledger/output';
import { unescapeFormula } from '../../../src/text/spreadsheet-text';

/** Contains a tab, line breaks, an ANSI colour sequence, the C1 next-line character and a right-to-left override. */
const NAME = 'a\tb\nc\r\nd\u001b[31me\u0085f\u202eg';

async function printed(format: OutputFormat, print: (output: Output) => void): Promise<string> {
  const stdout = new PassThrough();
  const terminal = {
    stdin: new PassThrough(),
    stdout,
    stderr: stdout,
    environment: {},
    colors: false,
    signal: new AbortController().signal,
    continueIfStdoutCloses: () => undefined,
  };
  print(new Output(terminal, format));
  stdout.end();
  return text(stdout);
}

test('a name with control characters stays in its cell of a table', async () => {
  const shown = String.raw`a\tb\nc\r\nd\u001b[31me\u0085f\u202eg`;
  const list = (output: Output): void => output.list({}, ['account', 'posted'], [[NAME, '1.00']]);
  expect(await printed('table', list)).toBe(`${'account'.padEnd(shown.length)}  posted\n${shown}  1.00\n`);
  expect(await printed('table', (output) => output.record({}, [['account', NAME]]))).toBe(`account  ${shown}\n`);
  expect(await printed('table', (output) => output.printError(`no ${NAME}`))).not.toMatch(/[^\P{Cc}\n]|\u202e/u);
});

test('CSV keeps it as it is', async () => {
  const names = [NAME, '\tfirst', '\u001b[0m', 'last\n'];
  for (const name of names) {
    const csv = await printed('csv', (output) => output.list({}, ['account', 'posted'], [[name, '1.00']]));
    const fields = csvFields(csv.slice(csv.indexOf('\n') + 1, -1)) as string[];
    expect(fields.map(unescapeFormula)).toEqual([name, '1.00']);
  }
});
