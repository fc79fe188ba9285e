/** Reports over several ledgers in one base currency, at rates that the caller gives. */
import { type Consistency } from '../../group/node-port';
import { type Books } from '../../ledger/accounting/accounting-table';
import { type LedgerReader } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { lastOffsetsOf } from '../../partitions/reads/committed-view';
import { definedFields } from '../../platform/values';
import { type Access } from '../../security/access';
import { accountObject } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { withoutDeadline } from '../deadline';
import { type Read, readAt } from '../ledger/reads';
import { checkedRates, checkLedgerCount, type Conversion, conversionError, missingRatesError } from './conversion';
import { addConverted, NO_EXACT_SUMS, roundSums } from './converted-sums';
import { checkLedgerCode, existingLedger } from './ledger-lookup';
import { authorizeNames } from './readable-names';
import { checkRowCount, type Report } from './report-rows';
import {
  catchUpWithClose,
  chartOfRange,
  checkedQuery,
  readReportSums,
  type ReportedLedger,
  type ReportRequest,
  type ReportSetup,
  reportWithBranches,
  withWrittenYear,
} from './reports';
import { typeSums } from './type-sums';
import { zoneOfRequest } from './ledger-zones';
import { requireWholeDays } from './close-check';

interface CoveredLedger {
  readonly code: string;
  readonly scale: number;
  readonly books: Books;
}

/** The accounts that a request covers: the one with this name, and those whose names have this prefix. */
export interface CoveredNames {
  readonly name?: string;
  readonly prefix?: string;
}

interface RatedLedger extends ReportedLedger {
  readonly closed: boolean;
  readonly rate: string;
}

export async function readConvertedReport(
  ledger: Ledger,
  request: ReportRequest,
  conversion: Conversion,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<Report>> {
  const { value, position } = await readRatedLedgers(ledger, request, conversion, consistency, context);
  const { query, rated } = value;
  const steps = stepsOf(context);
  const converted = await reportWithBranches(query, async (part) => {
    let exact = NO_EXACT_SUMS;
    for (const each of rated) {
      // A closed period cannot change, and needs all that `catchUpWithClose` has waited for.
      const visibleOffsets = each.closed ? undefined : value.lastOffsets;
      exact = addConverted(exact, await readReportSums(ledger, { ...each, visibleOffsets }, part, steps), each.rate);
      checkRowCount(exact.sums.filter(({ accounts }) => accounts > 0));
    }
    return roundSums(query.kind, exact, value.scale);
  });
  const report = {
    ...converted,
    closed: rated.length > 0 && rated.every(({ closed }) => closed),
    conversion: { base: conversion.base, rates: rated.map(({ code, rate }) => ({ ledger: code, rate })) },
  };
  return { value: report, position };
}

/**
 * Validates and authorizes a request. Throws RATE_MISSING if a covered ledger has no rate, but has postings before the end
 * of the range.
 */
export async function readRatedLedgers(
  ledger: Ledger,
  request: ReportRequest,
  conversion: Conversion,
  consistency: Consistency,
  context: CallContext,
): Promise<Read<ReportSetup & { readonly rated: readonly RatedLedger[] }>> {
  const { access, budget } = context;
  if (request.ledger !== '') throw conversionError('ledger', 'Give a ledger or a base currency, but not both.');
  const { base } = conversion;
  const rates = checkedRates(conversion);
  let query = await checkedQuery(request, () =>
    zoneOfRequest(ledger, { ledgers: conversion.ledgers }, context, consistency),
  );
  const { value, position } = await readAt(ledger, consistency, budget, (reader) => ({
    covered: coveredLedgers(reader, access, conversion, { prefix: query.prefix }),
    scale: existingLedger(reader, base).scale,
    // The ledgers are read one after another, and an exchange that is made meanwhile must not appear in only one.
    lastOffsets: lastOffsetsOf(reader),
  }));
  const steps = stepsOf(context);
  for (const { code } of value.covered) {
    await requireWholeDays(ledger, code, query, consistency, steps);
    query = await withWrittenYear(ledger, { code, consistency }, query, steps);
  }
  const rated = value.covered.flatMap((each) => {
    const rate = rates.get(each.code);
    return rate === undefined ? [] : [{ ...each, ...chartOfRange(each.books, request.to), rate }];
  });
  if (rated.some(({ closed }) => closed)) await catchUpWithClose(ledger, consistency, budget);
  const missing: string[] = [];
  for (const { code, scale } of value.covered.filter(({ code }) => !rates.has(code))) {
    const selection = { ledger: code, by: query.by, prefix: query.prefix, ...definedFields({ to: query.to }) };
    const sumsOf = await typeSums(
      ledger,
      { ...selection, chart: undefined, scale, visibleOffsets: value.lastOffsets },
      steps,
    );
    if (sumsOf(undefined).accounts > 0) missing.push(code);
  }
  if (missing.length > 0) throw missingRatesError(missing, base);
  return { value: { query, rated, scale: value.scale, lastOffsets: value.lastOffsets }, position };
}

/** Each query may need most of the default time, and an HTTP caller cannot ask for more. */
function stepsOf(context: CallContext): CallContext {
  return context.budget.isDefault ? { ...context, budget: withoutDeadline(context.budget) } : context;
}

/**
 * Returns the ledgers of a report, ordered by code. A ledger in which the caller may read none of the names is
 * left out unless the request names it. One that the caller may read only in part is refused, as in its own report.
 */
export function coveredLedgers(
  reader: LedgerReader,
  access: Access,
  { base, rates, ledgers }: Conversion,
  { name, prefix }: CoveredNames,
): CoveredLedger[] {
  const mayReadSome = (code: string, start: string): boolean =>
    access.grants.allowsAnyWithPrefix('read', accountObject('read', code, start));
  const mayReadAnyName = (code: string): boolean =>
    (name !== undefined && access.grants.allows('read', accountObject('read', code, name))) ||
    (prefix !== undefined && mayReadSome(code, prefix));
  const authorize = (code: string): void => {
    checkLedgerCode(code);
    if (name !== undefined) access.authorize('read', accountObject('read', code, name));
    if (prefix !== undefined) authorizeNames(access, code, prefix);
  };
  // The report reveals that the base exists, and its scale, even if it does not cover that ledger.
  if (!mayReadSome(base, '')) authorize(base);
  const readable = reader.ledgers().filter(({ code }) => mayReadAnyName(code));
  const named = rates.map(({ ledger }) => ledger).filter((code) => code !== base);
  const codes = new Set(ledgers.length > 0 ? ledgers : [...readable.map(({ code }) => code), ...named]);
  // An empty report would tell this caller that there are no postings.
  if (codes.size === 0) codes.add(base);
  checkLedgerCount(codes.size);
  for (const code of codes) authorize(code);
  return [...codes]
    .sort()
    .map((code) => ({ code, scale: existingLedger(reader, code).scale, books: reader.books(code) }));
}
