/**
 * SQL conditions for the rows within a caller's {@link ReadScope}. The argument `scope` is always a jsonb
 * parameter whose value comes from {@link scopeParameter}.
 */
import { type ReadScope } from '../../partitions/history';
import { ACCOUNT_PATH_SQL } from '../schema/migrations/account-paths';
import { remoteAccountNameSql } from '../schema/migrations/cross-transfers';

export function scopeParameter({ exact, prefixes }: ReadScope): string {
  const nameOf = (path: string): string => (path.includes('/') ? path.slice(path.indexOf('/') + 1) : '');
  const formsOf = (path: string): string[] => [path, `/${nameOf(path)}`];
  // Postgres finds the key of an object by binary search, but would compare every element of an array.
  const setOf = (keys: readonly string[]): object => Object.fromEntries(keys.map((key) => [key, true]));
  return JSON.stringify({
    paths: { exact: setOf(exact), prefixes },
    names: { exact: setOf(exact.map(nameOf)), prefixes: prefixes.map(nameOf) },
    ranges: withoutNested([
      ...exact.flatMap(formsOf).map((path): Range => [path, `${path}\u0001`]),
      ...prefixes.flatMap(formsOf).map((prefix): Range => [prefix, textAfter(prefix)]),
    ]),
  });
}

/** The texts from `low` up to, but not including, `high`. */
type Range = readonly [low: string, high: string];

/** Returns the first text that follows all paths with this prefix. A path begins with an ASCII character. */
function textAfter(prefix: string): string {
  const points = [...prefix].map((character) => character.codePointAt(0) ?? 0);
  while (points.at(-1) === 0x10ffff) points.pop();
  const last = points.pop() ?? 0x7e;
  // UTF-8 has no surrogates.
  return String.fromCodePoint(...points, last === 0xd7ff ? 0xe000 : last + 1);
}

/** Two such ranges overlap only if one contains the other. */
function withoutNested(ranges: Range[]): Range[] {
  const kept: Range[] = [];
  let end: Buffer = Buffer.alloc(0);
  const encoded = ranges.map((range) => ({ range, low: Buffer.from(range[0]), high: Buffer.from(range[1]) }));
  for (const { range, low, high } of encoded.sort((a, b) => a.low.compare(b.low) || b.high.compare(a.high))) {
    if (low.compare(end) < 0) continue;
    kept.push(range);
    end = high;
  }
  return kept;
}

/** Returns a FROM list with the rows `t` of a table whose indexed `path` is within the scope. Each row occurs once. */
export function rowsInScopeSql(scope: string, columns: string, table: string, path: string, condition: string): string {
  return `jsonb_array_elements(${scope} -> 'ranges') r,
    LATERAL (SELECT ${columns} FROM ${table} WHERE ${path} >= (r ->> 0) AND ${path} < (r ->> 1) AND ${condition} OFFSET 0) t`;
}

export function accountsInScopeSql(scope: string): string {
  return rowsInScopeSql(scope, 'handle, name, labels', 'ledger.accounts', ACCOUNT_PATH_SQL, 'true');
}

/** The subqueries make Postgres parse the parameter once instead of for each row. */
function matchesSql(scope: string, kind: 'paths' | 'names', text: string): string {
  const patterns = `${scope} -> '${kind}'`;
  return `((${text}) COLLATE "C" ^@ ANY (ARRAY(SELECT jsonb_array_elements_text(${patterns} -> 'prefixes')))
           OR (SELECT ${patterns} -> 'exact') ? (${text}))`;
}

export function accountInScopeSql(scope: string, ledger: string, name: string): string {
  return matchesSql(scope, 'paths', `${ledger} || '/' || ${name}`);
}

/**
 * Returns a condition that holds for every transfer that the caller may read. If a refused transfer names an account
 * that this partition lacks, the account's ledger is unknown. Only the name is compared then, and the node decides.
 */
export function transferInScopeSql(scope: string, row: string): string {
  const sides = (['debit', 'credit'] as const).map((side) => {
    const remoteName = remoteAccountNameSql(row, side);
    return `(SELECT ${accountInScopeSql(scope, 'a.ledger', 'a.name')} FROM ledger.accounts a WHERE a.handle = ${row}.${side}_account)
      OR CASE WHEN ${row}.result = 'ok' THEN ${accountInScopeSql(scope, `${row}.ledger`, remoteName)}
              ELSE ${matchesSql(scope, 'names', `${row}.unknown_${side}`)} END`;
  });
  return `(${sides.join(' OR ')})`;
}
