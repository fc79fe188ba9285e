import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { played } from './script';

/**
 * Text-based scenarios, in the style of etcd's Raft interaction tests: each command of a script is followed by its
 * expected output. `SCENARIOS=rewrite npx jest test/raft/core/scenario` regenerates the output; review the diff
 * afterwards.
 */
const FOLDER = join(__dirname, 'scripts');
const REWRITE = process.env['SCENARIOS'] === 'rewrite';

const files = readdirSync(FOLDER).filter((name) => name.endsWith('.txt'));

test('there are scenarios', () => {
  expect(files.length).toBeGreaterThan(14);
});

test.each(files)('%s', (name) => {
  const path = join(FOLDER, name);
  const text = readFileSync(path, 'utf8');
  const now = played(text);
  if (REWRITE) writeFileSync(path, now);
  else expect(now).toBe(text);
});

test('an unknown command or node is a script error', () => {
  expect(() => played('fly 1\n')).toThrow('line 1: "fly" is no command');
  expect(() => played('add-nodes 1 voters=(1)\n\ncampaign 2\n')).toThrow('line 3: There is no node 2');
});
