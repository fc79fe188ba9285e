import { type Consistency } from '../../group/node-port';
import { zoneOfBooks } from '../../ledger/accounting/accounting-table';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { type Ledger } from '../../partitions/ledger';
import { accountObject } from '../../security/permissions/objects';
import { type CallContext } from '../call-context';
import { type Read, readAt } from '../ledger/reads';

export interface ListedLedger extends LedgerView {
  /** The end of the last closed period, in microseconds since the Unix epoch. Undefined if no period is closed. */
  readonly closedBefore: number | undefined;
  readonly timeZone: string;
}

/** Lists the ledgers in which the caller is allowed to read at least some accounts. */
export function listLedgers(
  ledger: Ledger,
  consistency: Consistency,
  { access, budget }: CallContext,
): Promise<Read<ListedLedger[]>> {
  return readAt(ledger, consistency, budget, (reader) =>
    reader
      .ledgers()
      .filter(({ code }) => access.grants.allowsAnyWithPrefix('read', accountObject('read', code, '')))
      .map((view) => withBooks(reader, view)),
  );
}

export function withBooks(reader: LedgerReader, view: LedgerView): ListedLedger {
  const books = reader.books(view.code);
  return { ...view, closedBefore: books.periods.at(-1)?.before, timeZone: zoneOfBooks(books) };
}
