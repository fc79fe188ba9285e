/** The protection against spreadsheet formulas leaves a user's text as it is. */
import { readFileSync } from 'node:fs';
import { TRANSFER_EXPORT_COLUMNS } from '../../../../src/books/import-files/sources/export-columns';
import { StatementNode } from './statement-node';

const node = new StatementNode();
const TEXT = "size 5;'-6'; '+1';=2";
const importText = (text: string, ...options: string[]) =>
  node.run('import', node.file(text), '--ledger', 'USD', ...options);
const descriptionOf = async (id: string) => (await node.client.getTransfer(id)).metadata.toString();

test("quotes within a cell of the user's file stay", async () => {
  await importText(`id,from,to,amount,metadata_text\n"own;'=1",a,b,1,"${TEXT}"`);
  expect(await descriptionOf("own;'=1")).toBe(TEXT);
});

test('a row that version 0.6 imported without the quote of its id is not paid again', async () => {
  await importText('id,from,to,amount\n"old;=1",a,old-payee,1');
  expect(await importText(`id,from,to,amount\n"old;'=1",a,old-payee,1`)).toMatchObject({ exitCode: 0 });
  expect(node.posted('old-payee')).toBe('1.00');
});

test('the text survives two files of refused rows', async () => {
  let path = node.file(`id,from,to,amount,ledger,metadata_text\nlate,c,d,1,XXQ,"${TEXT}"`);
  for (let round = 0; round < 2; round++) {
    await node.run('import', path, '--row-by-row', '--refused', `${path}.refused`);
    path = `${path}.refused`;
    expect(readFileSync(path, 'utf8')).not.toContain(';=');
  }
  await node.run('import', node.file(readFileSync(path, 'utf8').replace(/late,c,d,1,XXQ/, 'later,c,d,1,USD')));
  expect(await descriptionOf('later')).toBe(TEXT);
});

test.each([
  ['this version', TRANSFER_EXPORT_COLUMNS, "new; '=1", 'new; =1'],
  ['version 0.5', TRANSFER_EXPORT_COLUMNS.slice(0, -1), "older; '=1", "older; '=1"],
])('an export of %s keeps its ids and labels', async (_, columns, cell, id) => {
  const labels = `"{""note"":""a;'=b""}"`;
  const row = { id: `"${cell}"`, kind: 'plain', from: 'a', to: 'b', amount: '1', ledger: 'USD', result: 'ok', labels };
  const result = await node.run(
    'import',
    node.file(`${columns.join()}\n${columns.map((name) => row[name] ?? '').join()}\n`),
    '--yes',
  );
  expect(result).toEqual(expect.objectContaining({ exitCode: 0 }));
  expect(await node.client.getTransfer(id)).toMatchObject({ labels: { note: "a;'=b" } });
});
