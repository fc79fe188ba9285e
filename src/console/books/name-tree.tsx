/** The rows of a table that shows account names as a tree. Each level is loaded when it is opened. */
import { type ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { apiPath, CallError, get, type Parameters } from '../api/http';
import { type Accounts, type Report, type ReportRow } from '../api/types';
import { useAsync } from '../api/use-loaded';
import { negate } from '../format/money';
import { countWithNoun } from '../format/text';
import { link } from '../shell/router';
import { focusAfterRender } from '../ui/focus';
import { Icon } from '../ui/icon';
import { Loading } from '../ui/states';
import { classOf, type Column } from '../ui/table';
import { type Conversion } from './base-currency';

const SEPARATOR = ':';
const ROWS_PER_STEP = 100;
const MAX_LOADED_NAMES = 1_000;

export interface Tree {
  readonly ledger: string;
  readonly report: string;
  readonly parameters: Parameters;
  /** Set if the report covers several ledgers, with `ledger` as their base currency. */
  readonly conversion?: Conversion | undefined;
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
  /** What the converted rows lack to reach their total. It belongs to no account. */
  readonly rounding: ReportRow | undefined;
  /**
   * The names of the first few accounts below this level. These names are usually enough to distinguish leaves from
   * branches without another request.
   */
  readonly names: readonly string[];
  readonly hasAllNames: boolean;
}

export function reportPath({ ledger, report, parameters, conversion }: Tree, level: Parameters = {}): string {
  return apiPath(['reports', report], { ...parameters, ...(conversion?.parameters ?? { ledger }), ...level });
}

export async function loadLevel(tree: Tree, prefix: string): Promise<Level> {
  const { ledger, conversion, withUnused } = tree;
  const depth = prefix.split(SEPARATOR).length;
  const [report, { accounts: listed, next_page_token: next }] = await Promise.all([
    get<Report>(reportPath(tree, { prefix, depth })),
    get<Accounts>(apiPath(['accounts'], { ledger: conversion ? '' : ledger, prefix, page_size: MAX_LOADED_NAMES })),
  ]);
  const accounts = listed.filter((account) => conversion?.ledgers.includes(account.ledger) ?? true);
  const rounding = conversion && report.rows.find((row) => row.name === 'rounding' && row.accounts === 0);
  const rows = report.rows.filter((row) => row !== rounding);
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
  return { report, rows, rounding, names: accounts.map(({ name }) => name), hasAllNames: next === '' };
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

/**
 * The node gives the rounding a type with a credit balance. Within a branch it belongs to the type of the branch's rows,
 * because they add up to the branch only with it.
 */
function roundingOf({ rows, rounding }: Level, type: RowsProps['type'], depth: number): ReportRow | undefined {
  if (!rounding || type === undefined) return rounding;
  if (depth === 0) return rounding.type === type ? rounding : undefined;
  if (rows.some((row) => row.type !== type)) return undefined;
  return type === 'asset' || type === 'expense' ? { ...rounding, amount: negate(rounding.amount) } : rounding;
}

export function TreeRows({ tree, level, type, depth = 0 }: RowsProps & { depth?: number }) {
  const rounding = roundingOf(level, type, depth);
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
      {rounding && (
        <tr>
          <th scope="row" style={{ '--depth': depth }}>
            <span class="leaf muted">Rounding</span>
          </th>
          <Cells tree={tree} row={rounding} />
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
  const level = useAsync(reportPath(tree), () => loadLevel(tree, prefix));
  if (level.value && level.value.rows.length > 0)
    return <TreeRows tree={tree} level={level.value} type={type} depth={name.split(SEPARATOR).length} />;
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
