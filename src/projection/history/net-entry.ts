/** Adds up the entries of a transaction, or the two entries of a transfer within an account tree. */
import { formatMinor } from '../../ledger/commands/amounts';
import { type StatementEntry } from '../../partitions/history';
import { parseMinorUnits } from './number-parsing';

/** If the account both pays and receives, the side is that of the larger amount. Opposite holds are netted. */
export function netEntryOf(entries: readonly StatementEntry[]): StatementEntry {
  const scale = entries[0]?.change.split('.')[1]?.length ?? 0;
  const pending = { debit: 0n, credit: 0n };
  let change = 0n;
  for (const entry of entries) {
    change += parseMinorUnits(entry.change, scale);
    const bySide = entry.pendingBySide ?? { debit: '0', credit: '0', [entry.side]: entry.pendingChange };
    pending.debit += parseMinorUnits(bySide.debit, scale);
    pending.credit += parseMinorUnits(bySide.credit, scale);
  }
  const inflow = change || magnitudeOf(pending.credit) - magnitudeOf(pending.debit);
  const side = inflow === 0n ? (entries[0]?.side ?? 'debit') : inflow < 0n ? 'debit' : 'credit';
  const balance = entries.at(-1)?.balance;
  const otherPending = pending[side === 'debit' ? 'credit' : 'debit'];
  return {
    side,
    change: formatMinor(change, scale),
    pendingChange: formatMinor(pending[side] === 0n ? otherPending : pending[side] - otherPending, scale),
    ...(otherPending !== 0n && {
      pendingBySide: { debit: formatMinor(pending.debit, scale), credit: formatMinor(pending.credit, scale) },
    }),
    ...(balance !== undefined && { balance }),
    ...(entries[0]?.accounts && { accounts: [...new Set(entries.flatMap(({ accounts = [] }) => accounts))] }),
  };
}

function magnitudeOf(minor: bigint): bigint {
  return minor < 0n ? -minor : minor;
}
