/** Loads a report with its open branches. All amounts come from one response, so every branch adds up to its row. */
import { useMemo } from 'preact/hooks';
import { clusterState } from '../api/cluster-monitor';
import { apiPath, get, type Parameters } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Accounts, type Report, type ReportRow } from '../api/types';
import { type Loaded, useAsync, useDataVersion } from '../api/use-loaded';
import { zeroLike } from '../format/money';
import { setQuery, useRoute } from '../shell/router';
import { type Column } from '../ui/table';
import { type Conversion } from './base-currency';

export const SEPARATOR = ':';
const MAX_LOADED_NAMES = 1_000;
/** The limit of the API. */
const MAX_OPEN_BRANCHES = 50;
/** No name has a control character. */
const BETWEEN_BRANCHES = '\n';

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

/** The names of the first accounts below a level. They are usually enough to distinguish leaves from branches. */
interface Names {
  readonly names: readonly string[];
  readonly hasAllNames: boolean;
}

export interface Level extends Names {
  /** The account that has the name of the branch itself. */
  readonly own: readonly ReportRow[];
  readonly rows: readonly ReportRow[];
  /** What the converted rows lack to reach their total. It belongs to no account. */
  readonly rounding: readonly ReportRow[];
  readonly isTooLarge: boolean;
}

export interface Levels {
  readonly report: Report;
  readonly top: Level;
  readonly branches: ReadonlyMap<string, Level>;
}

type Branch = NonNullable<Report['branches']>[number];

export function reportPath({ ledger, report, parameters, conversion }: Tree, level: Parameters = {}): string {
  return apiPath(['reports', report], { ...parameters, ...(conversion?.parameters ?? { ledger }), ...level });
}

export function isRounding({ name, accounts }: ReportRow): boolean {
  return name === 'rounding' && accounts === 0;
}

/** The open branches are kept in the URL, so that they are still open after going back. */
export function useOpenBranches(): { open: readonly string[]; toggle: (name: string) => void } {
  const open = useRoute().query['open']?.split(BETWEEN_BRANCHES).slice(-MAX_OPEN_BRANCHES) ?? [];
  const toggle = (name: string): void => {
    const others = open.filter((one) => !(one + SEPARATOR).startsWith(name + SEPARATOR));
    setQuery({ open: (open.includes(name) ? others : [...open, name]).join(BETWEEN_BRANCHES) });
  };
  return { open, toggle };
}

async function loadNames({ ledger, conversion }: Tree, branch: string): Promise<Names> {
  const prefix = branch === '' ? '' : branch + SEPARATOR;
  const path = apiPath(['accounts'], { ledger: conversion ? '' : ledger, prefix, page_size: MAX_LOADED_NAMES });
  const { accounts, next_page_token: next } = await get<Accounts>(path);
  const covered = accounts.filter((account) => conversion?.ledgers.includes(account.ledger) ?? true);
  // A report has one row for the money between partitions, and none for the accounts through which that passes.
  const hasPartitions = clusterState.value.cluster?.ledger_partitions !== 1;
  const names = covered.map(({ name }) => name).filter((name) => !(hasPartitions && name.startsWith('in-transit:')));
  return { names, hasAllNames: next === '' };
}

function levelOf(tree: Tree, { total }: Report, { name: branch, rows: all, too_large }: Branch, names: Names): Level {
  const depth = branch === '' ? 1 : branch.split(SEPARATOR).length + 1;
  const ofAccounts = all.filter((row) => !isRounding(row));
  const rows = ofAccounts.filter(({ name }) => name !== branch);
  const zero = zeroLike(total.opening);
  const amounts = { opening: zero, debits: zero, credits: zero, closing: zero, amount: zero };
  const groups = new Set(names.names.map((name) => name.split(SEPARATOR).slice(0, depth).join(SEPARATOR)));
  const unused = tree.withUnused ? groups.difference(new Set(rows.map(({ name }) => name))) : [];
  for (const name of unused) rows.push({ name, type: null, accounts: 0, ...amounts });
  return {
    ...names,
    own: ofAccounts.filter(({ name }) => name === branch),
    rows: rows.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })),
    rounding: all.filter(isRounding),
    isTooLarge: too_large === true,
  };
}

export function useLevels(tree: Tree): Loaded<Levels> {
  const { open } = useOpenBranches();
  const key = reportPath(tree);
  const knownNames = useMemo(() => new Map<string, Names>(), [key, useDataVersion()]);
  const load = async (): Promise<Levels> => {
    const unknown = ['', ...open].filter((branch) => !knownNames.has(branch));
    const [report] = await Promise.all([
      get<Report>(reportPath(tree, { depth: 1, expand: open })),
      inParallel(unknown, async (branch) => knownNames.set(branch, await loadNames(tree, branch))),
    ]);
    const level = (branch: Branch): Level => levelOf(tree, report, branch, knownNames.get(branch.name)!);
    const branches = new Map(report.branches?.map((branch) => [branch.name, level(branch)]));
    return { report, top: level({ name: '', rows: report.rows }), branches };
  };
  return useAsync(key, load, 0, open.join(BETWEEN_BRANCHES));
}
