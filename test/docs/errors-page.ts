/**
 * Generates the tables of docs/errors.md from the catalogue behind `ledger errors`. `node scripts/generate/errors-page.cjs`
 * writes them.
 */
import { explain, explainedNames, type Explanation } from '../../src/cli/ledger/errors/explain';
import { REASON_SECTIONS } from '../../src/errors/catalogue';
import type { Reasons } from '../../src/errors/reason-table';

const TABLES = /(<!-- tables of (\w+): start -->\n)[\s\S]*?(<!-- tables of \w+: end -->)/g;

interface Section {
  readonly belongs: (result: Explanation) => boolean;
  /** What holds for all results of the section, so that no row repeats it. */
  readonly intro: string;
}

const RESULTS: Readonly<Record<string, Section>> = {
  Success: { belongs: ({ grpc }) => grpc === 'OK', intro: 'A retry gets the same response, marked `replayed`.' },
  'Refusals that burn the id': {
    belongs: ({ burnsId }) => burnsId === true,
    intro: 'Every retry gets the same refusal. Correct the cause, and use a new id.',
  },
  'Refusals that are not remembered': {
    belongs: ({ grpc, burnsId }) => burnsId === false && (grpc === 'FAILED_PRECONDITION' || grpc === 'NOT_FOUND'),
    intro: 'Correct the cause. The id is still free, so a retry is checked again and may succeed.',
  },
  'Not final': {
    belongs: ({ grpc, burnsId }) => burnsId === false && (grpc === 'UNAVAILABLE' || grpc === 'RESOURCE_EXHAUSTED'),
    intro: 'Wait, and send the request again with the same id.',
  },
  'Taken ids and names': {
    belongs: ({ grpc }) => grpc === 'ALREADY_EXISTS',
    intro: 'Nothing was changed. Look the id or name up first: after a retry, a new id could pay twice.',
  },
  'Invalid requests': {
    belongs: ({ grpc }) => grpc === 'INVALID_ARGUMENT',
    intro:
      'Correct the request; its id is still free. It is logged only if the mistake depends on the state, such as ' +
      "the ledger's scale, and even then it changes nothing.",
  },
};

/** These errors say nothing about a write, because no write can get them. */
const READ_ERRORS = /^(sql|dry_run)_/;

/** Sentences of the catalogue that the page says once for all reasons, or that only turn a row's meaning around. */
const COMMON_SENTENCES = new RegExp(
  ` (${[
    'Nothing was done',
    'Correct the (request|statement|\\w+ that the message names)',
    'Retry shortly',
    'The client (retries automatically until its deadline|does this automatically)',
    'The message says why',
    'List the members and their roles with `ledger members`',
    'Use a shorter key|Send less metadata|Request a smaller page|Split it into smaller \\w+',
  ].join('|')})\\.`,
  'g',
);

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
      .filter(({ name, ending }) => ending === wanted && !READ_ERRORS.test(name))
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
  return Object.entries(RESULTS).map(([title, { belongs, intro }]) => {
    const own = results.filter(belongs);
    const rows = own.map((result) => [
      `\`${result.name}\``,
      result.grpc === 'OK' ? 'OK' : `\`${result.grpc}\``,
      rowText(result),
    ]);
    return table(title, ['name', 'gRPC', 'meaning'], rows, `${intro} ${httpStatuses(own)}\n\n`);
  });
}

/** Leaves out what the introduction of the result's section says, and adds the one advice that differs from it. */
function rowText({ name, meaning, advice }: Explanation): string {
  if (name === 'id_expired') return `${meaning} ${advice}`;
  return meaning.replace(/^This already exists with (.*); nothing was changed\.$/, 'It has $1.');
}

/** Names the status of the first result, and then the results that have another. */
function httpStatuses(results: readonly Explanation[]): string {
  const usual = results[0]!.http;
  const others = results.filter(({ http }) => http !== usual).map(({ name, http }) => `, or ${http} for \`${name}\``);
  return `The HTTP status is ${usual}${others.join('')}.`;
}

function reasonTables(): string[] {
  return Object.entries<Reasons>(REASON_SECTIONS).map(([title, reasons]) => {
    // A reason that is also a result is listed only in the result tables.
    const own = Object.entries(reasons).filter(([name]) => explain(name)?.burnsId === undefined);
    return table(
      title,
      ['name', 'gRPC', 'what happened, and what to do'],
      own.map(([name, [grpc, meaning, advice]]) => [
        `\`${name}\``,
        grpc ? `\`${grpc}\`` : '–',
        `${meaning} ${advice}`.replace(COMMON_SENTENCES, ''),
      ]),
    );
  });
}

function table(title: string, head: readonly string[], rows: readonly (readonly string[])[], intro = ''): string {
  const lines = [head, head.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |`);
  return `### ${title}\n\n${intro}${lines.join('\n')}\n`;
}
