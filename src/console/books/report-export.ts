/** Saves a report as CSV. A file has no place for a heading, so each line names the period and the unit. */
import { apiPath, CallError, get, getIfExists, getText, saveAsDownload } from '../api/http';
import { inParallel } from '../api/in-parallel';
import { type Account, type Report, type ReportRow } from '../api/types';
import { csvLine, escapedRowsOf } from '../format/csv';
import { sum } from '../format/money';
import { decodeBase64 } from '../format/text';
import { dayOf } from '../format/time';
import { shownZone } from '../format/time-zone';
import { type Route } from '../shell/router';
import { exactEndOf } from '../ui/range-end';
import { TYPE_TITLES } from './account-types';
import { summaryLines } from './report-summary';
import { reportPath, type Tree } from './tree-levels';

export const TRIAL_BALANCE_FIELDS = ['opening', 'debits', 'credits', 'closing'] as const;

/** The column `line` tells the totals from what they add up, so that a spreadsheet can leave them out of a sum. */
type Line = Partial<ReportRow> & { readonly line: 'item' | 'total' };

async function descriptionAndLabels({ name, accounts }: ReportRow): Promise<string[]> {
  const account = accounts === 1 ? await getIfExists<Account>(apiPath(['accounts', name])) : undefined;
  return account ? [decodeBase64(account.metadata), JSON.stringify(account.labels)] : ['', ''];
}

function periodOf(kind: string, query: Route['query']): { text: string; inFileName: string } {
  const from = kind === 'balance-sheet' ? undefined : query['from'];
  const endMs = (exactEndOf(query) ?? Date.now() * 1_000) / 1_000;
  const endTime = new Date(endMs).toISOString();
  const hasEnd = exactEndOf(query) !== undefined || kind === 'balance-sheet';
  const end = query['to']
    ? `to the end of ${query['to']}`
    : hasEnd
      ? `to ${endTime}`
      : `onwards, as recorded at ${endTime}`;
  return {
    text: `From ${from || 'the beginning'} ${end}${from || query['to'] ? ` (${shownZone()})` : ''}`,
    inFileName: `${from ? `${from}-to-` : ''}${query['to'] || dayOf(endMs - 1)}`,
  };
}

function linesOf(kind: string, report: Report): Line[] {
  const items = report.rows.map((row): Line => ({ ...row, line: 'item' }));
  if (kind === 'trial-balance') return [...items, { ...report.total, name: 'Total', line: 'total' }];
  return [
    ...items,
    ...report.types.map((row): Line => ({ ...row, name: `Total: ${TYPE_TITLES[row.type ?? 'none']}`, line: 'total' })),
    ...summaryLines(report).map(({ title: name, amount, isTotal }): Line =>
      isTotal ? { name, amount, line: 'total' } : { name, amount, type: 'equity', line: 'item' },
    ),
  ];
}

/** Gives the node's file the columns and the total of a small report. */
function wholeTrialBalance(streamed: string, { ledger, conversion }: Tree, period: string): string[] {
  const rows = escapedRowsOf(streamed);
  const [[, ...columns] = [], end = []] = [rows.shift(), rows.pop()];
  if (end[0] !== `(end of ${rows.length} rows)`) throw new Error('The file is incomplete. Export it again.');
  const afterAmounts = 2 + TRIAL_BALANCE_FIELDS.length;
  const lineOf = (cells: readonly string[], ledgerCell: string, last: readonly string[]): string => {
    const further = cells.slice(afterAmounts);
    const unit = conversion ? further.splice(-2) : [ledgerCell];
    return `${[...cells.slice(0, afterAmounts), ...unit, ...further].join()},${csvLine(last)}`;
  };
  const totals = TRIAL_BALANCE_FIELDS.map((_, i) =>
    rows.reduce((total, row) => sum([total, row[2 + i]!]), end[2 + i]!),
  );
  return [
    lineOf(['name', ...columns], 'ledger', ['period', 'line']),
    ...rows.map((cells) => lineOf(cells, ledger, [period, 'item'])),
    lineOf(['Total', '', ...totals, ...end.slice(afterAmounts)], ledger, [period, 'total']),
  ];
}

export async function exportReport(tree: Tree, query: Route['query'], withDetails: boolean): Promise<void> {
  const { report: kind, ledger } = tree;
  const report = await get<Report>(reportPath(tree)).catch((error: unknown) => {
    if (kind === 'trial-balance' && error instanceof CallError && error.code === 'report_too_large') return undefined;
    throw error;
  });
  const period = periodOf(kind, query);
  const fileName = `${kind}-${ledger}-${period.inFileName}.csv`;
  if (!report) {
    const streamed = await getText(reportPath(tree, { format: 'csv', details: withDetails }));
    return saveAsDownload(new Blob(wholeTrialBalance(streamed, tree, period.text), { type: 'text/csv' }), fileName);
  }
  const amounts = kind === 'trial-balance' ? TRIAL_BALANCE_FIELDS : (['amount'] as const);
  const fields = ['name', 'type', ...amounts] as const;
  const detailColumns = withDetails ? ['description', 'labels'] : [];
  const details = withDetails ? await inParallel(report.rows, descriptionAndLabels) : [];
  const rates = report.conversion?.rates.map((one) => `${one.ledger}:${one.rate}`).join();
  const unit = rates === undefined ? { ledger } : { base: ledger, rates };
  const header = csvLine([...fields, ...Object.keys(unit), ...detailColumns, 'period', 'line']);
  const lines = linesOf(kind, report).map((row, i) =>
    csvLine([
      ...fields.map((field) => row[field] ?? ''),
      ...Object.values(unit),
      ...(details[i] ?? detailColumns.map(() => '')),
      period.text,
      row.line,
    ]),
  );
  saveAsDownload(new Blob([header, ...lines], { type: 'text/csv' }), fileName);
}
