/** Prints sums by label and by period. */
import { type Sum, type Sums } from '../../client';
import { formatRates } from '../../text/rates';
import { type Cell, type Output } from './output';

const [NO_LABEL, ROUNDING, TOTAL] = ['(no label)', '(rounding)', 'total'];

/** An apostrophe marks text, as in a spreadsheet, so that no value can pass for a row that the command adds. */
function textOf(value: string | null, isCsv: boolean): string {
  if (value === null) return NO_LABEL;
  // A table pads its cells, so spaces at the ends make no difference there.
  const isReserved = isCsv ? [NO_LABEL, ROUNDING].includes(value) : [NO_LABEL, ROUNDING, TOTAL].includes(value.trim());
  return isReserved ? `'${value}` : value;
}

/** CSV has no row of totals, because summing a column would then count everything twice. */
export function printSums(output: Output, sumBy: readonly string[], sums: Sums): void {
  const isCsv = output.format === 'csv';
  const cells = (values: readonly string[], { count, debits, credits, change }: Sum): Cell[] => [
    ...sumBy.map((_, i) => values[i] ?? ''),
    count,
    debits,
    credits,
    change,
  ];
  const { conversion, rounding } = sums;
  const rows = [
    ...sums.rows.map((row) =>
      cells(
        row.values.map((value) => textOf(value, isCsv)),
        row,
      ),
    ),
    ...(rounding ? [cells([ROUNDING], rounding)] : []),
    ...(isCsv ? [] : [cells([TOTAL], sums.total)]),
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
