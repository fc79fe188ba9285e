/**
 * Handles a statement that is older than the account's opening balance. That balance already contains the statement's
 * payments, so it is cancelled and replaced by the older one.
 */
import { type Decimal } from 'decimal.js';
import { type LedgerClient, type TransferView } from '../../../../client';
import { hashedId } from '../../../../books/import-files/ids/derived-ids';
import { openingId } from '../../../../books/import-files/statement/statement-ids';
import { lookUp } from '../known-ids';
import { type FileRow } from './overlap';
import { reversalsInForce } from './undone-rows';

export interface Openings {
  /** The ids of all opening balances of the account, and of their cancellations. */
  readonly ids: ReadonlySet<string>;
  readonly current: TransferView | undefined;
}

export function cancellationId(opening: string): string {
  return hashedId(JSON.stringify(['cancelled opening', opening]));
}

export function replacementId(opening: string): string {
  return hashedId(JSON.stringify(['earlier opening', opening]));
}

export async function readOpenings(client: LedgerClient<'return'>, account: string): Promise<Openings> {
  const ids = new Set<string>();
  for (let id = openingId(account); ; id = replacementId(id)) {
    ids.add(id).add(cancellationId(id)).add(replacementId(id));
    const [opening, cancellation] = await lookUp(client, [id, cancellationId(id)]);
    if (opening?.result !== 'ok' || (await reversalsInForce(client, opening)).length > 0)
      return { ids, current: undefined };
    if (cancellation?.result !== 'ok') return { ids, current: opening };
  }
}

/** Whether the rows lead from the balance `from` to the balance `to` at `time`, which may be in the middle of a day. */
export function leadsTo(rows: readonly FileRow[], from: Decimal, to: Decimal, time: number): boolean {
  let balance = from;
  for (const row of rows) {
    if (row.time > time || (row.time === time && balance.equals(to))) break;
    balance = balance.plus(row.net);
  }
  return balance.equals(to);
}
