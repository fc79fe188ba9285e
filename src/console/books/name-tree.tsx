/** The rows of a table that shows account names as a tree. Each level is loaded when it is opened. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { apiPath, CallError, get, type Parameters } from '../api/http';
import { type Accounts, type Report, type ReportRow } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { countWithNoun } from '../format/text';
import { link } from '../shell/router';
import { focusAfterRender } from '../ui/focus';
import { Icon } from '../ui/icon';
import { Loading } from '../ui/states';
import { classOf, type Column } from '../ui/table';

const SEPARATOR = ':';
const ROWS_PER_STEP = 100;
const MAX_LOADED_NAMES = 1_000;

export interface Tree {
  readonly ledger: string;
  readonly report: string;
  readonly parameters: Parameters;
  /** The columns after the name. */
  readonly columns: readonly Column<ReportRow>[];
  /** The query parameters for the links to accounts. */
  readonly accountQuery: Parameters;
  /** Whether to also show accounts that have no postings. Reports leave out such accounts. */
  readonly withUnused?: boolean;
}

export interface Level {
  readonly report: Report;
  readonly rows: readonly ReportRow[];
  /**
   * The names of the first few accounts below this level. These names are usually enough to distinguish leaves from
   * branches without another request.
   */
  readonly names: readonly string[];
  readonly hasAllNames: boolean;
}

export async function loadLevel(
  { ledger, report: kind, parameters, withUnused }: Tree,
  prefix: string,
): Promise<Level> {
  const depth = prefix.split(SEPARATOR).length;
  const [report, { accounts, next_page_token: next }] = await Promise.all([
    get<Report>(apiPath(['reports', kind], { ...parameters, ledger, prefix, depth })),
    get<Accounts>(apiPath(['accounts'], { ledger, prefix, page_size: MAX_LOADED_NAMES })),
  ]);
  const rows = [...report.rows];
  const listedNames = new Set(rows.map(({ name }) => name));
  const zeroAmount = report.total.opening.replace(/^-?\d+/, '0').replaceAll(/\d/g, '0');
  for (const account of withUnused ? accounts : []) {
    const name = account.name.split(SEPARATOR).slice(0, depth).join(SEPARATOR);
    if (!listedNames.has(name))
      rows.push({
        name,
        type: null,
        accounts: 0,
        opening: zeroAmount,
        debits: zeroAmount,
        credits: zeroAmount,
        closing: zeroAmount,
        amount: zeroAmount,
      });
    listedNames.add(name);
  }
  rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true }));
  return { report, rows, names: accounts.map(({ name }) => name), hasAllNames: next === '' };
}

export function TreeTable({ tree, label, children }: { tree: Tree; label: string; children: ComponentChildren }) {
  return (
    <table class="tree" aria-label={label}>
      <thead>
        <tr>
          <th scope="col">Account</th>
          {tree.columns.map((column) => (
            <th key={column.title} scope="col" class={classOf(column)}>
              {column.title}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>{children}</tbody>
    </table>
  );
}

export function Cells({ tree, row }: { tree: Tree; row: ReportRow }) {
  return (
    <>
      {tree.columns.map((column) => (
        <td key={column.title} class={classOf(column)}>
          {column.cell(row)}
        </td>
      ))}
    </>
  );
}

interface RowsProps {
  readonly tree: Tree;
  readonly level: Level;
  /** Shows only the rows of this type. */
  readonly type?: ReportRow['type'] | undefined;
}

export function TreeRows({ tree, level, type }: RowsProps) {
  const [count, setCount] = useState(ROWS_PER_STEP);
  const rows = level.rows.filter((row) => type === undefined || row.type === type);
  const showMore = (button: Element): void => {
    const lastShownRow = button.closest('tr')?.previousElementSibling;
    setCount(count + ROWS_PER_STEP);
    focusAfterRender(() => lastShownRow?.nextElementSibling);
  };
  return (
    <>
      {rows.slice(0, count).map((row) => (
        <TreeRow key={row.name} tree={tree} level={level} type={type} row={row} />
      ))}
      {rows.length > count && (
        <tr>
          <td colSpan={tree.columns.length + 1}>
            <button class="plain" onClick={({ currentTarget }) => showMore(currentTarget)}>
              Show more of the {countWithNoun(rows.length - count, 'other row')}
            </button>
          </td>
        </tr>
      )}
    </>
  );
}

function TreeRow({ tree, level: { names, hasAllNames }, type, row }: RowsProps & { row: ReportRow }) {
  const [isOpen, setOpen] = useState(false);
  const segments = row.name.split(SEPARATOR);
  const isAccount = names.includes(row.name);
  const [firstName = row.name, ...otherNames] = names.filter((name) =>
    (name + SEPARATOR).startsWith(row.name + SEPARATOR),
  );
  // A branch with a single account is shown as that account.
  const isLeaf = row.accounts <= 1 && otherNames.length === 0 && (isAccount || (hasAllNames && firstName !== row.name));
  const account = isLeaf ? firstName : row.name;
  const href = link(['accounts', account], tree.accountQuery);
  return (
    <>
      <tr>
        <th scope="row" style={{ '--depth': segments.length - 1 }}>
          {isLeaf ? (
            <a class="leaf" href={href} aria-label={account}>
              {account
                .split(SEPARATOR)
                .slice(segments.length - 1)
                .join(SEPARATOR)}
            </a>
          ) : (
            <button class="branch" aria-expanded={isOpen} aria-label={row.name} onClick={() => setOpen(!isOpen)}>
              <Icon name="chevron" />
              {segments.at(-1)}
            </button>
          )}
          {row.accounts > 1 && <span class="muted optional count">{countWithNoun(row.accounts, 'account')}</span>}
          {isAccount && !isLeaf && (
            <a class="count" href={href}>
              Own statement
            </a>
          )}
        </th>
        <Cells tree={tree} row={row} />
      </tr>
      {isOpen && <Branch tree={tree} name={row.name} type={type} />}
    </>
  );
}

function Branch({ tree, name, type }: Omit<RowsProps, 'level'> & { name: string }) {
  const prefix = name + SEPARATOR;
  const level = useAsync(JSON.stringify([tree.report, tree.ledger, tree.parameters]), () => loadLevel(tree, prefix));
  if (level.value && level.value.rows.length > 0) return <TreeRows tree={tree} level={level.value} type={type} />;
  const isTooLarge = level.error instanceof CallError && level.error.code === 'report_too_large';
  return (
    <tr>
      <td colSpan={tree.columns.length + 1}>
        {isTooLarge ? (
          <a href={link(['accounts'], { ledger: tree.ledger, prefix })}>
            There are too many for a tree. List them page by page
          </a>
        ) : (
          <Loading of={level}>
            {() => <a href={link(['accounts', name], tree.accountQuery)}>Open the statement of {name}</a>}
          </Loading>
        )}
      </td>
    </tr>
  );
}
