/** A wrong code page must not divide the money of one account between two names. */
import { matching } from '../run-command';
import { StatementNode } from './statement-node';

const node = new StatementNode();

test.each([
  ['right', 'windows-1252', 'windows-1251'],
  ['garbled', 'windows-1251', 'windows-1252'],
  ['garbled', 'windows-1251', 'utf-8'],
])('a %s name that was read as %s stops a file that is read as %s', async (_, ...encodings) => {
  const name = `${node.newName()}:Büro`;
  const results = [];
  for (const encoding of encodings) {
    const text = `id,from,to,amount\n${node.newName()},bank,${name},5\n`;
    const path = node.file(Buffer.from(text, encoding === 'utf-8' ? 'utf8' : 'latin1'));
    results.push(await node.run('import', path, '--ledger', 'USD', '--encoding', encoding));
  }
  expect(results).toMatchObject([{ exitCode: 0 }, { exitCode: 1, stderr: matching(/in another code page/) }]);
});
