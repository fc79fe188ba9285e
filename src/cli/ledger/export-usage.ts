/** Fills the column `spending_used` of an export, without which a copied account could spend its limits again. */
import { type LedgerClient, type ListedTransfer, type SpendingLimitView } from '../../client';
import { type SpendingUsage } from '../../books/import-files/sources/export-reader';
import { ExactDecimal } from '../../books/import-files/statement/exact';
import { DAY_MICROS } from '../../text/calendar';
import { lookUpAccounts } from './import/lookups';
import { timeText } from './output';

/** No older debit counts in a current month, in any zone. */
const RECENT_MICROS = 33 * DAY_MICROS;
/** Beyond this number, a payer may be looked up again. The import uses only its first cell. */
const MAX_REMEMBERED_PAYERS = 1_000_000;

export class ExportUsage {
  private readonly payers = new Set<string>();

  constructor(private readonly client: LedgerClient<'return'>) {}

  /** Returns the cells of a page. Only the first recent transfer of each payer has one. */
  async cellsOf(transfers: readonly ListedTransfer[]): Promise<Map<ListedTransfer, string>> {
    const [{ payers }, since] = [this, Date.now() * 1000 - RECENT_MICROS];
    if (payers.size > MAX_REMEMBERED_PAYERS) payers.clear();
    const firsts = transfers.filter(
      ({ result, timestamp, debitAccount: name }) =>
        result === 'ok' && timestamp >= since && name !== '' && !payers.has(name) && payers.add(name),
    );
    const accounts = await lookUpAccounts(
      this.client,
      firsts.map(({ debitAccount }) => debitAccount),
    );
    const cells = new Map<ListedTransfer, string>();
    for (const transfer of firsts) {
      const usages = accounts.get(transfer.debitAccount)?.spendingLimits?.flatMap(usageOf) ?? [];
      if (usages.length > 0) cells.set(transfer, JSON.stringify(usages));
    }
    return cells;
  }
}

function usageOf({ per, timeZone = 'UTC', resetsAt, ...limit }: SpendingLimitView): SpendingUsage[] {
  if (per === 'transaction' || resetsAt === undefined) return [];
  const amount = new ExactDecimal(limit.amount ?? 0).minus(limit.amountLeft ?? 0);
  const count = (limit.count ?? 0) - (limit.countLeft ?? 0);
  const exhausted = !/[1-9]/.test(limit.amountLeft ?? '') && !limit.countLeft;
  if (amount.isZero() && count === 0 && !exhausted) return [];
  return [{ per, time_zone: timeZone, resets_at: timeText(resetsAt), amount: amount.toFixed(), count, exhausted }];
}
