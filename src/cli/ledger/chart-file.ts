/** Reads and writes the YAML form of a chart of accounts. */
import { parse, stringify, YAMLError } from 'yaml';
import { z } from 'zod';
import { type ChartInput, type ChartView } from '../../client';
import { ACCOUNT_TYPES } from '../../ledger/accounting/chart';
import { reasonOf } from '../../platform/error-text';
import { definedFields } from '../../platform/values';
import { SPENDING_LIMIT_SCHEMA } from './spending-options';
import { UsageError } from './terminal';

const NO_LIMIT = 'none';
const lowerCaseSchema = z.string().trim().toLowerCase();
const booleanSchema = lowerCaseSchema.pipe(z.stringbool({ truthy: ['true', 'yes'], falsy: ['false', 'no'] }));
const limitSchema = lowerCaseSchema.transform((text) => (text === NO_LIMIT ? null : text));

const CHART_SCHEMA = z.strictObject({
  ledger: z.string().optional(),
  strict: booleanSchema.optional(),
  accounts: z.array(
    z.strictObject({
      pattern: z.string(),
      type: lowerCaseSchema.pipe(z.enum(ACCOUNT_TYPES)),
      auto_open: booleanSchema.optional(),
      min_balance: limitSchema.optional(),
      max_balance: limitSchema.optional(),
      spending_limits: z.array(SPENDING_LIMIT_SCHEMA).optional(),
      locked: booleanSchema.optional(),
    }),
  ),
});

/**
 * Parses the YAML form of a chart.
 * @param file the file name to show in error messages
 */
export function parseChart(
  file: string,
  text: string,
): { readonly ledger: string | undefined; readonly chart: ChartInput } {
  if (text.trim() === '') throw new UsageError(`${file}: the file is empty`);
  const parsed = CHART_SCHEMA.safeParse(parseYaml(file, text));
  if (!parsed.success) {
    const problems = parsed.error.issues.map(
      ({ path, message }) => `${z.core.toDotPath(path) || 'the chart'}: ${message}`,
    );
    throw new UsageError(`${file}: ${problems.slice(0, 5).join('; ')}`);
  }
  const { ledger, strict, accounts } = parsed.data;
  const entries = accounts.map(({ pattern, type, auto_open, min_balance, max_balance, spending_limits, locked }) => ({
    pattern,
    type,
    ...definedFields({
      autoOpen: auto_open,
      minBalance: min_balance,
      maxBalance: max_balance,
      spendingLimits: spending_limits,
      locked,
    }),
  }));
  return { ledger, chart: { ...(strict !== undefined && { strict }), accounts: entries } };
}

/**
 * Parses YAML with the failsafe schema. That schema reads every value as text, so a balance limit never becomes a
 * floating-point number.
 */
function parseYaml(file: string, text: string): unknown {
  try {
    // YAML allows a lone carriage return as a line break, but the library does not.
    return parse(text.replaceAll(/\r(?!\n)/g, '\n'), { schema: 'failsafe' });
  } catch (error) {
    const isAlias = error instanceof ReferenceError;
    const reason = error instanceof YAMLError || isAlias ? error.message.split(/:?\n/)[0] : reasonOf(error);
    const noBreakSpaceHint = text.includes('\u00a0')
      ? '; replace the no-break spaces in the file with ordinary ones'
      : '';
    throw new UsageError(
      `${file}: ${reason}${isAlias ? '; put a pattern that begins with * in quotes' : noBreakSpaceHint}`,
    );
  }
}

/** Formats a chart as YAML that can be edited and set again. */
export function chartYaml(ledger: string, { strict, accounts }: ChartView): string {
  const entries = accounts.map(({ pattern, type, autoOpen, minBalance, maxBalance, spendingLimits, locked }) => ({
    pattern,
    type,
    auto_open: autoOpen,
    min_balance: minBalance ?? NO_LIMIT,
    max_balance: maxBalance ?? NO_LIMIT,
    spending_limits: spendingLimits?.map(({ timeZone, ...limit }) => ({ ...limit, time_zone: timeZone })),
    locked,
  }));
  return stringify({ ledger, strict, accounts: entries });
}
