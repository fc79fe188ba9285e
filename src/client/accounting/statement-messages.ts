/** Converts the messages of statements and daily balances. */
import type * as wire from '../../proto/generated/ledger-v1';
import { labelsFromWire } from '../flows/label-messages';
import { printable } from '../printable';
import { balanceView, entryView, positionOf } from '../wire-views';
import { type DailyBalancePage, type StatementPage, type StatementRow } from './accounting-types';

export function statementPage(response: wire.GetStatementResponse): StatementPage {
  const { rows, opening, closing } = response;
  return {
    rows: rows.map(statementRow),
    nextPageToken: response.next_page_token,
    position: positionOf(response.position),
    opening: opening === null ? undefined : balanceView(opening),
    closing: closing === null ? undefined : balanceView(closing),
    ...(response.accounts !== undefined && { accounts: response.accounts }),
    ...(response.retired_before !== undefined && { retiredBefore: Number(response.retired_before) }),
  };
}

function statementRow(row: wire.StatementRow): StatementRow {
  if (row.entry === null) throw new Error("The server's response lacks a required field.");
  return printable({
    id: row.id,
    transaction: row.transaction,
    kind: row.kind as StatementRow['kind'],
    labels: labelsFromWire(row.labels),
    ...entryView(row.entry),
    otherAccounts: row.other_accounts,
    force: row.force,
    offset: Number(row.offset),
    timestamp: Number(row.timestamp),
    effectiveTime: Number(row.effective_time),
    code: row.code,
    userData: BigInt(row.user_data),
    metadata: row.metadata,
  });
}

export function dailyBalancePage(response: wire.GetDailyBalancesResponse): DailyBalancePage {
  return {
    ledger: response.ledger,
    days: response.days.map(({ day, posted, debits_posted: debitsPosted, credits_posted: creditsPosted }) => ({
      day,
      posted,
      debitsPosted,
      creditsPosted,
    })),
    nextPageToken: response.next_page_token,
    position: positionOf(response.position),
  };
}
