import { explain, explainedNames } from '../../src/cli/ledger/errors/explain';
import { read } from './documents';
import { withTables } from './errors-page';

interface Row {
  readonly grpc: string;
  /** The heading of the row's table, and the text below it. */
  readonly section: string;
}

/** Returns the row of each name, across all tables in the document that explain names. */
function rows(): Map<string, Row> {
  const found = new Map<string, Row>();
  for (const section of read('docs/errors.md').split(/^#+ /m)) {
    for (const [, name = '', grpc = ''] of section.matchAll(/^\| `(\w+)` \| ([^|]+) \| [^|]+ \|$/gm)) {
      if (found.has(name.toLowerCase())) throw new Error(`docs/errors.md has two rows for ${name}.`);
      found.set(name.toLowerCase(), { grpc, section: section.slice(0, section.indexOf('|')) });
    }
  }
  return found;
}

const ROWS = rows();

describe('docs/errors.md', () => {
  test('has the tables that `node scripts/generate/errors-page.cjs` writes', () => {
    const page = read('docs/errors.md');
    expect(page).toBe(withTables(page));
  });

  test('has a row for every reason, and no other rows', () => {
    expect([...ROWS.keys()].sort()).toEqual(explainedNames().sort());
  });

  test.each(explainedNames())('describes %s as the program reports it', (name) => {
    const known = explain(name);
    if (!known) throw new Error(`${name} is listed and not explained.`);
    const { grpc, section } = ROWS.get(name)!;
    expect(grpc).toBe(known.grpc === undefined || known.grpc === 'OK' ? (known.grpc ?? '–') : `\`${known.grpc}\``);
    if (known.http !== undefined) {
      const [, status] = new RegExp(`(\\d+) for \`${name}\``).exec(section) ?? /HTTP status is (\d+)/.exec(section)!;
      expect(status).toBe(String(known.http));
      expect(section.startsWith('Refusals that burn the id')).toBe(known.burnsId);
    }
  });
});
