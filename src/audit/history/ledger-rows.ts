/** Compares the rows of ledgers, accounts and transfers with what the ledger itself stores. */
import { isDeepStrictEqual } from 'node:util';
import { normaliseId } from '../../ledger/commands/identifiers';
import { type AccountView, type LedgerReader, type TransferView } from '../../ledger/reader';
import { MAX_SUBJECTS } from '../../ledger/tables/subject-table';
import { LINEARIZABLE, READ_TIMEOUT_MS } from '../audit-context';
import { minorUnitsOf } from '../projection-check';
import { type PartitionRows, type Row, type Slice } from './partition-rows';
import { coveringSql, inSpanSql, limitsAtSql } from './record-sums';

const LEDGERS_PER_PAGE = 1_000;
/** The node does nothing else while it looks up this many transfers, which may be on disk. */
const TRANSFERS_PER_TURN = 128;

export async function findWrongLedger(rows: PartitionRows): Promise<string | undefined> {
  const { ledger } = rows.context;
  const list = (): Promise<string[]> =>
    ledger.lookUp(READ_TIMEOUT_MS, () =>
      ledger
        .readerOf(rows.partition)
        .ledgers()
        .map(({ code, scale }) => `${code} with the scale ${scale}`),
    );
  const earlier = await list();
  const stored = new Set<string>();
  const sql = `SELECT code, scale FROM ledger.ledgers WHERE code > $1::text ORDER BY code LIMIT ${LEDGERS_PER_PAGE}`;
  for (let after: string | null | undefined = ''; typeof after === 'string';) {
    const page = await rows.read(sql, [after], true);
    for (const [code, scale] of page) stored.add(`${code} with the scale ${scale}`);
    after = page[LEDGERS_PER_PAGE - 1]?.[0];
  }
  const missing = earlier.find((one) => !stored.has(one));
  if (missing !== undefined) return `ledgers lacks ${missing}`;
  if (stored.size === earlier.length) return undefined;
  // A ledger may have been created meanwhile, and the node that writes the rows may be ahead of this one.
  await ledger.barrier(LINEARIZABLE, READ_TIMEOUT_MS);
  for (const one of await list()) stored.delete(one);
  const [unknown] = stored;
  return unknown && `ledgers has the unknown ledger ${unknown}`;
}

/** Copies the accounts from the ledger, and reads the rows as of that position. A slice may be open at its end. */
export async function findWrongAccount(
  rows: PartitionRows,
  { first, last }: Slice,
  limit: number,
): Promise<string | undefined> {
  const { ledger } = rows.context;
  const { views, offset } = await ledger.lookUp(READ_TIMEOUT_MS, () => {
    const reader = ledger.readerOf(rows.partition);
    return { views: reader.accountsFrom(first, limit), offset: reader.nextOffset - 1 };
  });
  const end = Math.min(last, views[limit - 1]?.handle ?? last);
  const accounts = new Map(views.filter(({ handle }) => handle <= end).map((view) => [view.handle, view]));
  const sql = `SELECT handle, name, ledger, limits[1], limits[2]
                 FROM ledger.accounts a, LATERAL (SELECT ${limitsAtSql(String(offset))} OFFSET 0) l (limits)
                WHERE handle BETWEEN ${first} AND ${end} AND opened_offset <= ${offset}`;
  for (const [handle, ...values] of await rows.read(sql, [], true)) {
    const account = accounts.get(Number(handle));
    if (!account || !(account.isProvisional ?? isSameAccount(values, account)))
      return `the row of accounts for ${values[0]} differs from the ledger's account`;
    accounts.delete(account.handle);
  }
  const missing = [...accounts.values()].find(({ isProvisional }) => !isProvisional);
  return missing && `accounts lacks ${missing.name}`;
}

function isSameAccount([name, code, ...limits]: Row, { ledger, ...account }: AccountView): boolean {
  const [min, max] = limits.map((text) => minorUnitsOf(text ?? '', ledger.scale));
  return name === account.name && code === ledger.code && min === account.minBalance && max === account.maxBalance;
}

/**
 * Compares what a statement shows of the successful transfers, as far as this node still stores them. The labels are
 * those before the first change, which no later request affects.
 */
export async function findWrongTransfer(rows: PartitionRows, { first, last }: Slice): Promise<string | undefined> {
  const { context, partition } = rows;
  const { ledger } = context;
  // A response has a size limit, so the slice can take several reads.
  for (let next = first; next <= last && ledger.holds(partition);) {
    const page = await rows.read(`
      SELECT t.log_offset, t.id, t.amount_moved, t.code, t.user_data, t.group_id,
             (SELECT subject FROM ${coveringSql('callers', partition, 't.log_offset')} c),
             coalesce((SELECT coalesce(c.labels_before, '{}') FROM ledger.label_changes c
                        WHERE c.kind = 'transfer' AND c.key = t.log_offset ORDER BY c.log_offset LIMIT 1), t.labels),
             t.kind, t.refers_to, (t.force IS TRUE)::text, t.balancing::text, encode(t.metadata, 'hex')
        FROM ledger.transfers t WHERE ${inSpanSql({ partition, first: next, last })} AND t.result = 'ok' AND t.spends_id
       ORDER BY t.log_offset`);
    for (let at = 0; at < page.length; at += TRANSFERS_PER_TURN) {
      await context.pause();
      const wrong = await ledger.lookUp(READ_TIMEOUT_MS, () =>
        page.slice(at, at + TRANSFERS_PER_TURN).find(([offset, ...values]) => {
          const view = storedTransfer(ledger.readerOf(partition), values[0] ?? '', Number(offset));
          return view !== undefined && !isSameTransfer(values, view, ledger.partitionCount > 1);
        }),
      );
      if (wrong) return `transfers, callers or label_changes differs from the ledger's transfer at offset ${wrong[0]}`;
    }
    next = Number(page.at(-1)?.[0] ?? last) + 1;
  }
  return undefined;
}

/** The search by offset is slow. It is only needed for a wrong id, which looks like one that the ledger has forgotten. */
function storedTransfer(reader: LedgerReader, text: string, offset: number): TransferView | undefined {
  const parts = { limit: 0, withOrigin: true };
  const id = normaliseId(text);
  const view = id && reader.transferById(id, parts);
  if (view?.offset === offset) return view;
  return reader.dedupAgeMs() === 0 ? reader.transferAtOffset(offset, parts) : undefined;
}

/** Compares the columns that `findWrongTransfer` selects after the offset. */
export function isSameTransfer(
  [id, moved, code, userData, group, subject, labels, ...request]: Row,
  view: TransferView,
  isPartitioned: boolean,
): boolean {
  // Rules version 3 did not store the transaction with the legs of a cross-partition transaction.
  const mayLackGroup = isPartitioned && view.group === undefined;
  const stored = JSON.parse(labels ?? '{}') as object;
  // The ledger stores only a limited number of different callers.
  const mayLackSubject = view.subject === '' && view.offset >= MAX_SUBJECTS;
  return (
    id === view.id &&
    minorUnitsOf(moved ?? '', view.ledger?.scale ?? 0) === view.moved &&
    code === String(view.code) &&
    userData === String(view.userData) &&
    ((group ?? undefined) === view.group || mayLackGroup) &&
    ((subject ?? '') === view.subject || mayLackSubject) &&
    isDeepStrictEqual({ ...stored }, { ...view.origin?.labels }) &&
    isSameRequest(request, view)
  );
}

function isSameRequest([kind, refersTo, force, balancing, metadata]: Row, view: TransferView): boolean {
  return (
    kind === view.kind &&
    (refersTo ?? undefined) === view.refersTo &&
    force === String(view.forced === true) &&
    balancing === String(view.balancing) &&
    (metadata ?? '') === view.metadata.toString('hex')
  );
}
