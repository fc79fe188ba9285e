import { decideClose } from '../../ledger/accounting/accounting-rules';
import { ACCOUNT_TYPES } from '../../ledger/accounting/chart';
import { formatMinor } from '../../ledger/commands/amounts';
import { ResultCode } from '../../ledger/commands/result-codes';
import { systemClock } from '../../platform/environment';
import { ledgerObject } from '../../security/permissions/objects';
import { type Backend } from '../backend';
import { type CallContext } from '../call-context';
import { requirePassedAudit } from '../cluster/audit';
import { type Read, readAt } from '../ledger/reads';
import { accountingRefusal } from './accounting-writes';
import { countUnsweptGrants, dividedDayOfClose } from './close-check';
import { findClosingEntries } from './closing-entries';
import { checkLedgerCode, existingLedger } from './ledger-lookup';
import { closingOf } from './partition-sums';
import { type PeriodView } from './periods';
import { authorizeNames } from './readable-names';
import { chartOfRange } from './reports';
import { typeSums } from './type-sums';

export interface ClosePreview {
  readonly already_closed: boolean;
  /** The number of accounts with postings, and how many of them the chart does not cover. */
  readonly accounts: number;
  readonly uncovered_accounts: number;
  readonly totals: PeriodView['totals'];
  /** The grants that have expired by the end of the period, and whose money `ledger sweep` would still move. */
  readonly unswept_grants: number;
  /** The moments at which the income accounts were emptied into equity. */
  readonly closing_entries: number;
  /** 1 if the end divides a day that was given in another time zone. */
  readonly divided_day: number;
}

/**
 * Returns what a close would seal, or throws the error with which it would be refused whatever the caller accepts. The
 * caller needs the permissions to close and to read the whole ledger.
 */
export async function previewClose(
  { ledger, cluster }: Backend,
  code: string,
  before: number,
  context: CallContext,
): Promise<Read<ClosePreview>> {
  const { access, budget } = context;
  checkLedgerCode(code);
  const { value, position } = await readAt(ledger, { level: 'LINEARIZABLE' }, budget, (reader) => {
    access.revalidate();
    access.authorize('open', ledgerObject(code));
    authorizeNames(access, code, '');
    return { scale: existingLedger(reader, code).scale, books: reader.books(code) };
  });
  const { scale, books } = value;
  if (!books.periods.some((period) => period.before === before && period.seal))
    await requirePassedAudit(cluster, budget);
  const decision = decideClose(books.periods, before, systemClock.wallMicros());
  if (decision !== ResultCode.OK && decision !== 'replayed') throw accountingRefusal(decision);
  const { chart, closedBefore } = chartOfRange(books, before);
  const sumsOf = await typeSums(ledger, { ledger: code, by: 'effective', to: before, chart, scale }, context);
  const types = [undefined, ...ACCOUNT_TYPES];
  const preview = {
    already_closed: decision === 'replayed',
    accounts: types.reduce((count, type) => count + sumsOf(type).accounts, 0),
    uncovered_accounts: sumsOf(undefined).accounts,
    totals: types.map((type) => ({ type: type ?? null, closing: formatMinor(closingOf(sumsOf(type)), scale) })),
    unswept_grants: await countUnsweptGrants(ledger, { code, before }, context),
    closing_entries: (await findClosingEntries(ledger, { code, scale, chart, closedBefore, to: before }, context))
      .length,
    divided_day: decision !== 'replayed' && (await dividedDayOfClose(ledger, code, before, context)) ? 1 : 0,
  };
  return { value: preview, position };
}
