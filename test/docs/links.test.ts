import { existsSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { ROOT, anchors, documents, prose, read } from './documents';

function deadLinks(path: string): string[] {
  const dead: string[] = [];
  for (const [, target = ''] of prose(read(path)).matchAll(/\]\(([^)\s]+)\)/g)) {
    if (/^[a-z]+:/.test(target)) continue;
    const [file = '', anchor] = target.split('#');
    const linked = file === '' ? path : posix.normalize(posix.join(dirname(path), file));
    if (linked.startsWith('..') || !existsSync(join(ROOT, linked))) dead.push(`${target}: there is no such file`);
    else if (anchor !== undefined && linked.endsWith('.md') && !anchors(read(linked)).has(anchor)) {
      dead.push(`${target}: there is no such heading`);
    }
  }
  return dead;
}

describe('links', () => {
  test.each(documents())('of %s have existing targets', (path) => {
    expect(deadLinks(path)).toEqual([]);
  });

  test('lead to every document in docs/ from its index', () => {
    const index = read('docs/README.md');
    const missing = documents()
      .filter((path) => path.startsWith('docs/') && path !== 'docs/README.md')
      .filter((path) => !index.includes(`](${path.slice('docs/'.length)})`));
    expect(missing).toEqual([]);
  });

  test('lead from the pages for operators to files of the package, unless they are for building an image', () => {
    const { files } = JSON.parse(read('package.json')) as { files: string[] };
    const pages = 'deployment kubernetes security members monitoring sizing backup archive recovery upgrading'.split(
      ' ',
    );
    const linked = pages.flatMap((page) => [...read(`docs/${page}.md`).matchAll(/\]\(\.\.\/([^/)#]+)/g)]);
    const unpacked = new Set(linked.map(([, name]) => name!).filter((name) => !files.includes(name)));
    expect([...unpacked]).toEqual(['docker']);
  });

  test('lead from each of the pitfalls to tests that exist', () => {
    const rows = [...read('docs/internals/pitfalls.md').matchAll(/^\| (\d+) \|.*/gm)];
    expect(rows.map(([, number]) => Number(number))).toEqual(Array.from({ length: 42 }, (_, at) => at + 1));
    const dead = rows.flatMap(([row, number]) => {
      const named = [...row.matchAll(/`(test\/[^`]+)` "([^"]+)"/g)];
      if (named.length === 0) return [`pitfall ${number} names no test`];
      return named
        .filter(([, file, words]) => !existsSync(join(ROOT, file!)) || !read(file!).includes(words!))
        .map(([all]) => all);
    });
    expect(dead).toEqual([]);
  });
});
