/**
 * Generates the tables of docs/errors.md from the catalogue behind `ledger errors`. `node scripts/generate/errors-page.cjs`
 * writes them.
 */
import { explain, explainedNames, type Explanation } from '../../src/cli/ledger/errors/explain';
import { REASON_SECTIONS } from '../../src/errors/catalogue';
import { type Reasons } from '../../src/errors/reason-table';

const TABLES = /(<!-- tables of (\w+): start -->\n)[\s\S]*?(<!-- tables of \w+: end -->)/g;

const RESULTS: Readonly<Record<string, (result: Explanation) => boolean>> = {
  Success: ({ grpc }) => grpc === 'OK',
  'Refusals that burn the id': ({ burnsId }) => burnsId === true,
  'Refusals that are not remembered': ({ grpc, burnsId }) =>
    burnsId === false && (grpc === 'FAILED_PRECONDITION' || grpc === 'NOT_FOUND'),
  'Not final': ({ grpc, burnsId }) => burnsId === false && (grpc === 'UNAVAILABLE' || grpc === 'RESOURCE_EXHAUSTED'),
  'Taken ids and names': ({ grpc }) => grpc === 'ALREADY_EXISTS',
  'Invalid requests': ({ grpc }) => grpc === 'INVALID_ARGUMENT',
};

/** @returns the page with up-to-date tables */
export function withTables(page: string): string {
  return page.replace(TABLES, (_all, start: string, of: string, end: string) => {
    const tables = { results: resultTables, reasons: reasonTables, endings: endingTables }[of]!();
    return `${start}\n${tables.join('\n')}\n${end}`;
  });
}

function endingTables(): string[] {
  const namesOf = (wanted: string): string =>
    explainedNames()
      .map((name) => explain(name)!)
      .filter(({ ending }) => ending === wanted)
      .map(({ name, burnsId }) => `\`${burnsId === undefined ? name.toUpperCase() : name}\``)
      .join(', ');
  const rows = [
    ['done', namesOf('done'), '`ok`, or an error with the detail `period_closed`'],
    ['unknown', `${namesOf('unknown')}, or no answer`, '`OUTCOME_UNKNOWN` or `transfer_under_way`'],
    ['not done', 'every other result and reason', 'every other result and reason, including `DEADLINE`'],
  ];
  return [table('Endings', ['the write is', 'after one HTTP or gRPC request', 'after a call of a client'], rows)];
}

function resultTables(): string[] {
  const results = explainedNames()
    .map((name) => explain(name)!)
    .filter(({ burnsId }) => burnsId !== undefined);
  return Object.entries(RESULTS).map(([title, belongs]) =>
    table(
      title,
      ['name', 'gRPC', 'HTTP', 'burns the id', 'meaning'],
      results
        .filter(belongs)
        .map(({ name, grpc, http, burnsId, meaning }) => [
          `\`${name}\``,
          grpc === 'OK' ? grpc : `\`${grpc}\``,
          String(http),
          burnsId ? 'yes' : 'no',
          meaning,
        ]),
    ),
  );
}

function reasonTables(): string[] {
  return Object.entries<Reasons>(REASON_SECTIONS).map(([title, reasons]) => {
    // A reason that is also a result is listed only in the result tables.
    const own = Object.entries(reasons).filter(([name]) => explain(name)?.burnsId === undefined);
    return table(
      title,
      ['name', 'gRPC', 'meaning', 'what to do'],
      own.map(([name, [grpc, meaning, advice]]) => [`\`${name}\``, grpc ? `\`${grpc}\`` : '–', meaning, advice]),
    );
  });
}

function table(title: string, head: readonly string[], rows: readonly (readonly string[])[]): string {
  const lines = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return `### ${title}\n\n${lines.join('\n')}\n`;
}
