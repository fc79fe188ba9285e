/** Compares the rows of ledgers, accounts and transfers with what the ledger itself stores. */
import { JOIN_GRANT_TERMS_SQL } from '../../projection/schema/migrations/grants';
import { isDeepStrictEqual } from 'node:util';
import { formatMinor } from '../../ledger/commands/amounts';
import { normaliseId } from '../../ledger/commands/identifiers';
import { type AccountView, type LedgerReader, type TransferView } from '../../ledger/reader';
import { MAX_SUBJECTS } from '../../ledger/tables/subject-table';
import { microsSql } from '../../projection/history/sql-fragments';
import { LINEARIZABLE, READ_TIMEOUT_MS } from '../audit-context';
import { minorUnitsOf } from '../projection-check';
import { type PartitionRows, type Row, type Slice } from './partition-rows';
import { coveringSql, inSpanSql, limitsAtSql } from './record-sums';

const LEDGERS_PER_PAGE = 1_000;
/** The node does nothing else while it looks up this many transfers, which may be on disk. */
const TRANSFERS_PER_TURN = 128;
/** Later times may be rounded on their way through Postgres. */
const MAX_EXACT_MICROS = 4e15;
const MAX_ROUNDING_MICROS = 2;

export async function findWrongLedger(rows: PartitionRows): Promise<string | undefined> {
  const { ledger } = rows.context;
  const list = (): Promise<string[]> =>
    ledger.lookUp(READ_TIMEOUT_MS, () =>
      ledger
        .readerOf(rows.partition)
        .ledgers()
        .map(({ code, scale, rounding, defaultMinBalance, defaultMaxBalance }) =>
          describeLedger(code, scale, rounding, [defaultMinBalance, defaultMaxBalance]),
        ),
    );
  const earlier = await list();
  const stored = new Set<string>();
  const sql = `SELECT code, scale, rounding, default_min_balance, default_max_balance
                 FROM ledger.ledgers WHERE code > $1::text ORDER BY code LIMIT ${LEDGERS_PER_PAGE}`;
  for (let after: string | null | undefined = ''; typeof after === 'string';) {
    const page = await rows.read(sql, [after], true);
    for (const [code, scale, rounding, ...texts] of page) {
      const limits = texts.map((text) => minorUnitsOf(text ?? '', Number(scale)));
      stored.add(describeLedger(code ?? '', Number(scale), rounding ?? '', limits));
    }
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

function describeLedger(
  code: string,
  scale: number,
  rounding: string,
  limits: readonly (bigint | undefined)[],
): string {
  const range = limits.map((limit) => (limit === undefined ? 'none' : formatMinor(limit, scale))).join(' and ');
  return `${code} with the scale ${scale}, the rounding ${rounding} and the default limits ${range}`;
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
  const sql = `SELECT handle, name, ledger, limits[1], limits[2], grant_of, ${microsSql('grant_expires_at')}, grant_priority
                 FROM ledger.accounts a ${JOIN_GRANT_TERMS_SQL}, LATERAL (SELECT ${limitsAtSql(String(offset))} OFFSET 0) l (limits)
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

function isSameAccount([name, code, minText, maxText, ...terms]: Row, { ledger, ...account }: AccountView): boolean {
  const [min, max] = [minText, maxText].map((text) => minorUnitsOf(text ?? '', ledger.scale));
  const hasSameLimits = min === account.minBalance && max === account.maxBalance;
  return name === account.name && code === ledger.code && hasSameLimits && isSameGrant(terms, account.grant);
}

function isSameGrant([owner, expiresAt, priority]: Row, grant: AccountView['grant']): boolean {
  const expected = grant?.expiresAt;
  const tolerance = (expected ?? 0) > MAX_EXACT_MICROS ? MAX_ROUNDING_MICROS : 0;
  const isSameExpiry =
    expected === undefined ? expiresAt === null : Math.abs(Number(expiresAt) - expected) <= tolerance;
  return owner === (grant?.owner ?? null) && priority === (grant ? String(grant.priority) : null) && isSameExpiry;
}

/** Compares what a statement shows of the successful transfers, as far as this node still stores them. */
export async function findWrongTransfer(rows: PartitionRows, { first, last }: Slice): Promise<string | undefined> {
  const { context, partition } = rows;
  // A response has a size limit, so the slice can take several reads.
  for (let next = first; next <= last && context.ledger.holds(partition);) {
    const page = await rows.read(`
      SELECT t.log_offset, t.labels, t.unknown_debit, t.unknown_credit, ${microsSql('t.effective_time')},
             t.id, t.amount_moved, t.code, t.user_data, t.group_id,
             (SELECT subject FROM ${coveringSql('callers', partition, 't.log_offset')} c), ${labelsAtSql(-1)},
             t.kind, t.refers_to, (t.force IS TRUE)::text, t.balancing::text, encode(t.metadata, 'hex')
        FROM ledger.transfers t WHERE ${inSpanSql({ partition, first: next, last })} AND t.result = 'ok' AND t.spends_id
       ORDER BY t.log_offset`);
    for (let at = 0; at < page.length; at += TRANSFERS_PER_TURN) {
      await context.pause();
      const wrong = await findWrongOffset(rows, page.slice(at, at + TRANSFERS_PER_TURN));
      if (wrong) return `transfers, callers or label_changes differs from the ledger's transfer at offset ${wrong}`;
    }
    next = Number(page.at(-1)?.[0] ?? last) + 1;
  }
  return undefined;
}

async function findWrongOffset(rows: PartitionRows, page: readonly Row[]): Promise<Row[number] | undefined> {
  const { context, partition } = rows;
  const { ledger } = context;
  const { views, position } = await ledger.lookUp(READ_TIMEOUT_MS, () => {
    const reader = ledger.readerOf(partition);
    return {
      views: page.map(([offset, , , , , id]) => storedTransfer(reader, id ?? '', Number(offset))),
      position: reader.nextOffset - 1,
    };
  });
  const relabelled = new Map<number, TransferView>();
  for (const [i, [offset, labels, debit, credit, effectiveTime, ...values]] of page.entries()) {
    const view = views[i];
    if (!view) continue;
    if (!isSameName(debit, view.debitAccount) || !isSameName(credit, view.creditAccount)) return offset;
    if (!isSameTransfer(values, view, ledger.partitionCount > 1) || !isSameDate(effectiveTime, view)) return offset;
    if (!areSameLabels(labels, view.labels)) relabelled.set(Number(offset), view);
  }
  if (relabelled.size === 0) return undefined;
  // A request may have changed the labels between the two reads, so they are read again as of the ledger's position.
  const sql = `SELECT t.log_offset, ${labelsAtSql(position)} FROM ledger.transfers t
                WHERE t.partition = ${partition} AND t.log_offset IN (${[...relabelled.keys()].join()})`;
  const again = await rows.read(sql, [], true);
  return again.find(([offset, labels]) => !areSameLabels(labels, relabelled.get(Number(offset))?.labels))?.[0];
}

/** Returns SQL for the labels that the transfer `t` had after an offset. */
function labelsAtSql(offset: number): string {
  return `coalesce((SELECT coalesce(c.labels_before, '{}') FROM ledger.label_changes c
                     WHERE c.kind = 'transfer' AND c.key = t.log_offset AND c.log_offset > ${offset}
                     ORDER BY c.log_offset LIMIT 1), t.labels)`;
}

function areSameLabels(json: Row[number] | undefined, labels: TransferView['labels']): boolean {
  return isDeepStrictEqual({ ...(JSON.parse(json ?? '{}') as object) }, { ...labels });
}

/** A row names an account only if it is in another partition, and does so as the command did, which may be by handle. */
function isSameName(text: Row[number] | undefined, name: string): boolean {
  return !text || text === name || /^#\d+$/.test(text);
}

/** The dates of transfers that move money are checked against `dated_totals`. */
function isSameDate(micros: Row[number] | undefined, { moved, effectiveTime = 0 }: TransferView): boolean {
  return moved > 0n || effectiveTime > MAX_EXACT_MICROS || Number(micros ?? 0) === effectiveTime;
}

/** The search by offset is slow. It is only needed for a wrong id, which looks like one that the ledger has forgotten. */
function storedTransfer(reader: LedgerReader, text: string, offset: number): TransferView | undefined {
  const parts = { limit: 0, withOrigin: true };
  const id = normaliseId(text);
  const view = id && reader.transferById(id, parts);
  if (view?.offset === offset) return view;
  return reader.dedupAgeMs() === 0 ? reader.transferAtOffset(offset, parts) : undefined;
}

/** Compares the columns that `findWrongTransfer` selects from the id on. The labels are those before the first change. */
export function isSameTransfer(
  [id, moved, code, userData, group, subject, labels, ...request]: Row,
  view: TransferView,
  isPartitioned: boolean,
): boolean {
  // Rules version 3 did not store the transaction with the legs of a cross-partition transaction.
  const mayLackGroup = isPartitioned && view.group === undefined;
  // The ledger stores only a limited number of different callers.
  const mayLackSubject = view.subject === '' && view.offset >= MAX_SUBJECTS;
  return (
    id === view.id &&
    minorUnitsOf(moved ?? '', view.ledger?.scale ?? 0) === view.moved &&
    code === String(view.code) &&
    userData === String(view.userData) &&
    ((group ?? undefined) === view.group || mayLackGroup) &&
    ((subject ?? '') === view.subject || mayLackSubject) &&
    areSameLabels(labels, view.origin?.labels) &&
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
