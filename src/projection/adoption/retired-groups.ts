/** After an adoption the name groups are normally computed again from all transfers, which retired history prevents. */
import { FULL_SCAN_TIMEOUT_MS, type Transaction } from '../database';
import { groupTotalsSql, postingsSql } from '../schema/migrations/name-groups';

/** Takes the records after `offset` out of the groups. Call this while their rows still exist. */
export function rewindGroups(transaction: Transaction, partition: number, offset: number): Promise<void> {
  const firstKeptSql = (side: string): string => `(
    SELECT min(coalesce(effective_time, time)) FROM ledger.transfers
     WHERE ${side}_account = b.account AND log_offset <= ${offset} AND result = 'ok' AND amount_moved > 0)`;
  return transaction.script(
    `
    UPDATE ledger.group_totals g
       SET opened = g.opened - u.opened, first_postings = g.first_postings - u.first_postings,
           debits = g.debits - u.debits, credits = g.credits - u.credits
      FROM (${groupTotalsSql(partition, offset + 1, Number.MAX_SAFE_INTEGER)}) u
     WHERE (g.span, g.hour, g.name_group, g.is_dated) = (u.span, u.hour, u.name_group, u.is_dated);
    DELETE FROM ledger.group_totals WHERE opened = 0 AND debits = 0 AND credits = 0;
    UPDATE ledger.balances b SET first_effective = nullif(least(${firstKeptSql('debit')}, ${firstKeptSql('credit')}), 'infinity')
     WHERE (account, first_effective) IN (SELECT account, coalesce(effective_time, time) FROM (${postingsSql(`t.log_offset > ${offset}`)}) p);
    DELETE FROM ledger.name_groups WHERE number > (
      SELECT coalesce(max(name_group), 0) FROM ledger.balances JOIN ledger.accounts ON handle = account WHERE opened_offset <= ${offset});
    UPDATE ledger.checkpoint SET grouped_offset = ${offset}`,
    FULL_SCAN_TIMEOUT_MS,
  );
}
