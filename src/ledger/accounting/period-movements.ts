/**
 * Sums the stored transfers by closed period, so that `ledger-node verify` can recompute seals without the projection.
 */
import { lastIndexWhere } from '../../log/binary-search';
import { ATTRIBUTE_INDEX } from '../codecs/attribute-values';
import { type Tables } from '../tables/tables';
import { TransferExtras } from '../tables/transfer-extras';

/**
 * One map per closed period, oldest first. Each map has the balance change of every account that had a posting in that
 * period.
 */
export type PeriodMovements = readonly ReadonlyMap<string, bigint>[];

/**
 * Returns the movements of each ledger that has closed periods, keyed by ledger code. Reads every stored transfer once.
 */
export function periodMovements(tables: Tables): Map<string, PeriodMovements> {
  const { accounting, accounts, ledgers, transfers } = tables;
  const books = ledgers.all().map(({ code }) => {
    const ends = accounting.of(code).periods.map(({ before }) => before);
    return { code, ends, movements: ends.map(() => new Map<string, bigint>()) };
  });
  const booksWithClosedPeriods = books.filter(({ ends }) => ends.length > 0);
  const extras = new TransferExtras();
  for (let row = transfers.origin; booksWithClosedPeriods.length > 0 && row < transfers.count; row++) {
    const movedAmount = transfers.moved(row);
    if (movedAmount === 0n) continue;
    const book = books[accounts.ledgerOf(transfers.debit(row)) - 1];
    const time =
      transfers.readExtras(row, extras).attributes.at(ATTRIBUTE_INDEX.effectiveTime) || transfers.timestamp(row);
    const period = book?.movements[lastIndexWhere(book.ends, (end) => end <= time) + 1];
    if (!period) continue;
    const [debit, credit] = [accounts.name(transfers.debit(row)), accounts.name(transfers.credit(row))];
    period.set(debit, (period.get(debit) ?? 0n) - movedAmount);
    period.set(credit, (period.get(credit) ?? 0n) + movedAmount);
  }
  return new Map(booksWithClosedPeriods.map(({ code, movements }) => [code, movements]));
}
