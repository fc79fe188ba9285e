/**
 * SQL conditions for the rows within a caller's {@link ReadScope}. The argument `scope` is always the placeholder of a
 * parameter whose value comes from {@link scopeParameter}.
 */
import { type ReadScope } from '../../ledger/history';
import { remoteAccountNameSql } from '../schema/cross-transfers';

export function scopeParameter({ exact, prefixes }: ReadScope): string {
  const nameOf = (path: string): string => (path.includes('/') ? path.slice(path.indexOf('/') + 1) : '');
  // Postgres finds the key of an object by binary search, but would compare every element of an array.
  const setOf = (keys: readonly string[]): object => Object.fromEntries(keys.map((key) => [key, true]));
  return JSON.stringify({
    paths: { exact: setOf(exact), prefixes },
    names: { exact: setOf(exact.map(nameOf)), prefixes: prefixes.map(nameOf) },
  });
}

/** The subqueries make Postgres parse the parameter once instead of for each row. */
function matchesSql(scope: string, kind: 'paths' | 'names', text: string): string {
  const patterns = `${scope}::text::jsonb -> '${kind}'`;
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
