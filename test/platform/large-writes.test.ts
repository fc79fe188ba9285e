import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeFiles } from '../../src/platform/node-files';
import { SeededRandom } from '../support/seeded-random';

const folder = mkdtempSync(join(tmpdir(), 'large-writes-'));

afterAll(() => rmSync(folder, { recursive: true }));

test('large and small writes at any position produce the expected file', async () => {
  const random = new SeededRandom(1);
  const file = await new NodeFiles().open(join(folder, 'random'), 'create');
  let expected = Buffer.alloc(0);
  for (let write = 0; write < 40; write++) {
    const position = random.below(expected.length + 5_000);
    // Most writes are large enough to bypass the page cache, and consist of parts of arbitrary length.
    const parts = Array.from({ length: 1 + random.below(5) }, () =>
      Buffer.alloc(random.below(600_000), 1 + random.below(255)),
    );
    const bytes = parts.reduce((sum, part) => sum + part.length, 0);
    const longer = Buffer.alloc(Math.max(expected.length, position + bytes));
    expected.copy(longer);
    Buffer.concat(parts).copy(longer, position);
    expected = longer;
    await file.write(parts, position);
    expect(readFileSync(file.path).equals(expected)).toBe(true);
  }
  await file.close();
});

test('large writes to several files at once do not mix', async () => {
  const files = new NodeFiles();
  const opened = await Promise.all([1, 2, 3].map((n) => files.open(join(folder, `${n}`), 'create')));
  await Promise.all(opened.map((file, n) => file.write([Buffer.alloc(5_000_001, n + 1)], n)));
  for (const [n, file] of opened.entries()) {
    const expected = Buffer.concat([Buffer.alloc(n), Buffer.alloc(5_000_001, n + 1)]);
    expect(readFileSync(file.path).equals(expected)).toBe(true);
    await file.close();
  }
});

test('a file that is closed during large writes gets all of them, and the next file none', async () => {
  const files = new NodeFiles();
  const open = (name) => files.open(join(folder, name), 'create');
  const closed = await Promise.all(['a', 'b', 'c'].map(open));
  const writes = closed.map((file) => file.write([Buffer.alloc(9_000_001, 7)], 5));
  const closing = closed.map((file) => file.close());
  const next = await Promise.all(['d', 'e', 'f', 'g', 'h', 'i'].map(open));
  await Promise.all([...writes, ...closing]);
  for (const file of closed) expect(readFileSync(file.path).length).toBe(9_000_006);
  for (const file of next) {
    expect(await file.size()).toBe(0);
    await file.close();
  }
});
