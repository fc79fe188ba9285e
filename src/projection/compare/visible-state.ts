/**
 * The part of a partition's state that its rows show. The rows leave out provisional accounts, and the temporary holds
 * of the cross-partition transfers that started under rules version 4.
 */
import { type BalanceView, type LedgerReader } from '../../ledger/reader';
import { usesExistingHold } from '../../ledger/tables/cross-transfer-table';
import { type Queries } from '../database';
import { type CrossTransferSide, keyOf } from '../rows/cross-transfer-cache';

/** The keys (see `keyOf`) of the sides in flight whose temporary holds are hidden. */
export type HiddenSides = Set<string>;

/**
 * Finds the hidden sides among those that are in flight in the state. The state does not record the rules under which a
 * side started, so this is read from the rows. A wrong mark shows up as a difference in the pending amounts.
 */
export async function loadHiddenSides(queries: Queries, group: number, reader: LedgerReader): Promise<HiddenSides> {
  const sides = [
    ...reader.crossTransfers().map(({ start }) => ({ side: 'payer', payer_partition: group, start_offset: start })),
    ...reader
      .incomingTransfers()
      .map(({ from, start }) => ({ side: 'payee', payer_partition: from, start_offset: start })),
  ];
  if (sides.length === 0) return new Set();
  const { rows } = await queries.table(
    `SELECT side, payer_partition, start_offset
       FROM jsonb_to_recordset($1::text::jsonb) AS s (side text, payer_partition integer, start_offset bigint)
       JOIN ledger.crossings c USING (side, payer_partition, start_offset) WHERE c.is_hidden`,
    [JSON.stringify(sides)],
  );
  return new Set(rows.map(([side, from, start]) => keyOf(side as CrossTransferSide, Number(from), Number(start))));
}

/** Returns a reader that shows only what the rows show. */
export function visibleState(reader: LedgerReader, group: number, hiddenSides: ReadonlySet<string>): LedgerReader {
  const overrides: Pick<LedgerReader, 'accountByHandle' | 'balance'> = {
    accountByHandle: (handle) => {
      const account = reader.accountByHandle(handle);
      return account?.isProvisional ? undefined : account;
    },
    balance: (handle) => {
      const balance = reader.balance(handle);
      return balance && hiddenSides.size > 0 ? withoutHiddenHolds(balance, reader, group, hiddenSides) : balance;
    },
  };
  return Object.assign(Object.create(reader) as LedgerReader, overrides);
}

function withoutHiddenHolds(
  balance: BalanceView,
  { inFlight }: LedgerReader,
  group: number,
  hiddenSides: ReadonlySet<string>,
): BalanceView {
  let { debitsPending, creditsPending, version } = balance;
  const hide = (debit: number, amount: bigint): void => {
    if (debit === balance.handle) debitsPending -= amount;
    else creditsPending -= amount;
    version--;
  };
  for (const { start, kind, debit, moved } of inFlight.outgoing(balance.handle))
    if (!usesExistingHold(kind) && hiddenSides.has(keyOf('payer', group, start))) hide(debit, moved);
  for (const { from, start, debit, amount } of inFlight.incoming(balance.handle))
    if (hiddenSides.has(keyOf('payee', from, start))) hide(debit, amount);
  return { ...balance, debitsPending, creditsPending, version };
}
