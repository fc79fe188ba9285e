/** Prints sums by label, day and month. */
import { type Sum, type Sums } from '../../client';
import { formatRates } from '../../text/rates';
import { type Cell, type Output } from './output';

const NO_LABEL = '(no label)';

/** An apostrophe marks text, as in a spreadsheet, so that no value can pass for the missing label. */
function textOf(value: string | null | undefined): string {
  return value === NO_LABEL ? `'${value}` : (value ?? NO_LABEL);
}

/** CSV has no row of totals, because summing a column would then count everything twice. */
export function printSums(output: Output, sumBy: readonly string[], sums: Sums): void {
  const isCsv = output.format === 'csv';
  const cells = (values: readonly (string | null)[], { count, debits, credits, change }: Sum): Cell[] => [
    ...sumBy.map((_, i) => (i < values.length ? textOf(values[i]) : '')),
    count,
    debits,
    credits,
    change,
  ];
  const { conversion, rounding } = sums;
  const rows = [
    ...sums.rows.map((row) => cells(row.values, row)),
    ...(rounding ? [cells(['(rounding)'], rounding)] : []),
    ...(isCsv ? [] : [cells(['total'], sums.total)]),
  ];
  const rates = conversion && isCsv ? { base: conversion.base, rates: formatRates(conversion.rates) } : {};
  output.list(
    { ...sums, sumBy },
    [...sumBy, 'count', 'debits', 'credits', 'change', ...Object.keys(rates)],
    rows.map((row) => [...row, ...Object.values<string>(rates)]),
  );
  if (conversion && output.format === 'table')
    output.line(`Amounts are in ${conversion.base}, at the rates ${formatRates(conversion.rates)}.`);
}
