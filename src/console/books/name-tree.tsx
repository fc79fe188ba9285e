/** The rows of a table that shows account names as a tree. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { type ReportRow } from '../api/types';
import { countWithNoun } from '../format/text';
import { link } from '../shell/router';
import { focusAfterRender } from '../ui/focus';
import { Icon } from '../ui/icon';
import { Skeleton } from '../ui/states';
import { classOf } from '../ui/table';
import { type Level, type Levels, SEPARATOR, type Tree, useOpenBranches } from './tree-levels';

const ROWS_PER_STEP = 100;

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
  readonly levels: Levels;
  /** Shows only the rows of this type. */
  readonly type?: ReportRow['type'] | undefined;
}

export function TreeRows(props: RowsProps & { level?: Level; depth?: number }) {
  const { tree, levels, type, level = levels.top, depth = 0 } = props;
  const [count, setCount] = useState(ROWS_PER_STEP);
  const isShown = (row: ReportRow): boolean => type === undefined || row.type === type;
  const rows = level.rows.filter(isShown);
  const renderLeaf = (row: ReportRow, name: ComponentChildren) => (
    <tr key={`${row.type} ${row.name}`}>
      <th scope="row" style={{ '--depth': depth }}>
        {name}
      </th>
      <Cells tree={tree} row={row} />
    </tr>
  );
  // The money in transit between partitions belongs to no account. An unused group has names, but counts no accounts.
  const hasAccounts = ({ name, accounts }: ReportRow): boolean =>
    accounts > 0 || level.names.some((one) => (one + SEPARATOR).startsWith(name + SEPARATOR));
  const ownLink = ({ name }: ReportRow) => (
    <a class="leaf" href={link(['accounts', name], tree.accountQuery)}>
      {name.split(SEPARATOR).at(-1)} itself
    </a>
  );
  const showMore = (button: Element): void => {
    const lastShownRow = button.closest('tr')?.previousElementSibling;
    setCount(count + ROWS_PER_STEP);
    focusAfterRender(() => lastShownRow?.nextElementSibling);
  };
  return (
    <>
      {level.own.filter(isShown).map((row) => renderLeaf(row, ownLink(row)))}
      {rows
        .slice(0, count)
        .map((row) =>
          hasAccounts(row) ? (
            <TreeRow key={row.name} tree={tree} levels={levels} level={level} type={type} row={row} />
          ) : (
            renderLeaf(row, <span class="leaf muted">{row.name}</span>)
          ),
        )}
      {rows.length > count && (
        <tr>
          <td colSpan={tree.columns.length + 1}>
            <button class="plain" onClick={({ currentTarget }) => showMore(currentTarget)}>
              Show more of the {countWithNoun(rows.length - count, 'other row')}
            </button>
          </td>
        </tr>
      )}
      {level.rounding.filter(isShown).map((row) => renderLeaf(row, <span class="leaf muted">Rounding</span>))}
    </>
  );
}

function TreeRow({ tree, levels, level, type, row }: RowsProps & { level: Level; row: ReportRow }) {
  const { names, hasAllNames } = level;
  const { open, toggle } = useOpenBranches();
  const isOpen = open.includes(row.name);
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
            <button class="branch" aria-expanded={isOpen} aria-label={row.name} onClick={() => toggle(row.name)}>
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
      {isOpen && !isLeaf && <Branch tree={tree} levels={levels} name={row.name} type={type} />}
    </>
  );
}

function Branch({ tree, levels, name, type }: RowsProps & { name: string }) {
  const level = levels.branches.get(name);
  if (level && !level.isTooLarge)
    return <TreeRows tree={tree} levels={levels} level={level} type={type} depth={name.split(SEPARATOR).length} />;
  return (
    <tr>
      <td colSpan={tree.columns.length + 1}>
        {level ? (
          <a href={link(['accounts'], { ledger: tree.ledger, prefix: name + SEPARATOR })}>
            There are too many for a tree. List them page by page
          </a>
        ) : (
          <Skeleton />
        )}
      </td>
    </tr>
  );
}
