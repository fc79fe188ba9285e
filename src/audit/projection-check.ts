/**
 * Compares the balances in Postgres with those of the ledger, one page of accounts at a time. The projection is never at
 * the ledger's position for long, so the check copies a page from the ledger, waits until the projection has passed that
 * position, and asks it for the balances as of that position. A lag therefore only delays the comparison.
 */
import { NodeError } from '../errors/node-error';
import { type AccountView, type BalanceView, type LedgerReader } from '../ledger/reader';
import { schemaOf } from '../projection/schema/union-schema';
import { type AuditContext, partitionsOf, READ_TIMEOUT_MS } from './audit-context';
import { amountText, type Difference } from './difference';

interface PagePlace {
  readonly partition: number;
  /** The first handle. */
  readonly first: number;
}

interface CopiedAccount extends Pick<AccountView, 'name' | 'ledger'> {
  readonly balance: BalanceView;
  /** Whether the ledger holds an amount for a transfer in flight, which the rows may or may not show. */
  readonly isInFlight: boolean;
}

interface CopiedPage {
  readonly accounts: readonly CopiedAccount[];
  readonly lastOffset: number;
  readonly token: string;
  /** Set if the page is a second copy, and has only the accounts that differed in the first one. */
  readonly confirms: boolean;
}

const PAGE_ACCOUNTS = 250;
/** The background audit stops at either of these limits, and continues with the next page in its next run. */
const PAGES_PER_RUN = 8;
const ACCOUNTS_PER_RUN = 1_000;
const MAX_DIFFERING_PAGES = 10;
const BACKGROUND_WAIT_MS = 2_000;
const FULL_WAIT_MS = 60_000;
const COLUMNS = {
  debits_posted: 'debitsPosted',
  credits_posted: 'creditsPosted',
  posted: 'posted',
  debits_pending: 'debitsPending',
  credits_pending: 'creditsPending',
} as const;

const keyOf = ({ partition, first }: PagePlace): string => `${partition} ${first}`;

export class ProjectionCheck {
  private next: PagePlace = { partition: 0, first: 1 };
  /** The copies that the projection had not reached in an earlier run. */
  private readonly waiting = new Map<string, CopiedPage>();
  private readonly differing = new Map<string, { readonly place: PagePlace; readonly difference: Difference }>();

  /** @param ledgerCode restricts the check to the accounts of one ledger */
  constructor(private readonly ledgerCode?: string) {}

  /** At most one for each page. It stays until that page is compared again. */
  get differences(): Difference[] {
    return Array.from(this.differing.values(), ({ difference }) => difference);
  }

  /** Rejects with a NodeError if the projection cannot be read, or does not catch up. */
  async run(context: AuditContext): Promise<void> {
    const state = context.projection()?.state;
    if (state === undefined) return;
    if (state === 'paused' || (state === 'starting' && !context.isFull))
      throw new NodeError('PROJECTION_UNAVAILABLE', `The projection is ${state}.`);
    const { ledger } = context;
    const counts = await ledger.lookUp(READ_TIMEOUT_MS, () =>
      partitionsOf(ledger).map((partition) => ledger.readerOf(partition).counts().accounts),
    );
    const pagesIn = (accounts: number): number => Math.max(1, Math.ceil(accounts / PAGE_ACCOUNTS));
    const total = counts.reduce((sum, accounts) => sum + pagesIn(accounts), 0);
    if (context.isFull) this.waiting.clear();
    else for (const { place } of [...this.differing.values()]) await this.compare(context, place);
    for (let page = 0, compared = 0; page < total; page++) {
      if (!context.isFull && (page === PAGES_PER_RUN || compared >= ACCOUNTS_PER_RUN)) return;
      context.onProgress(page / total);
      const { partition, first } = this.next;
      await this.compare(context, this.next);
      compared += Math.min(PAGE_ACCOUNTS, (counts[partition] ?? 0) - first + 1);
      this.next =
        first + PAGE_ACCOUNTS <= (counts[partition] ?? 0)
          ? { partition, first: first + PAGE_ACCOUNTS }
          : { partition: (partition + 1) % counts.length, first: 1 };
    }
  }

  private async compare(context: AuditContext, place: PagePlace): Promise<void> {
    const key = keyOf(place);
    await context.pause();
    for (let page = this.waiting.get(key) ?? (await copyPage(context, place, this.ledgerCode)); ;) {
      this.waiting.set(key, page);
      const found = await differencesOf(context, place, page);
      const [first] = found.values();
      if (first && !page.confirms) {
        page = await copyPage(context, place, this.ledgerCode, new Set(found.keys()));
        continue;
      }
      this.waiting.delete(key);
      this.differing.delete(key);
      if (!first || this.differing.size >= MAX_DIFFERING_PAGES) return;
      const more = found.size > 1 ? ` At least ${found.size - 1} more of the partition's accounts differ.` : '';
      return void this.differing.set(key, { place, difference: { ...first, message: first.message + more } });
    }
  }
}

async function copyPage(
  { ledger }: AuditContext,
  { partition, first }: PagePlace,
  ledgerCode: string | undefined,
  only?: ReadonlySet<number>,
): Promise<CopiedPage> {
  const copy = (reader: LedgerReader, { handle, name, ledger, isProvisional }: AccountView): CopiedAccount[] => {
    if (isProvisional || handle >= first + PAGE_ACCOUNTS || only?.has(handle) === false) return [];
    if (ledgerCode !== undefined && ledger.code !== ledgerCode) return [];
    const balance = reader.balance(handle);
    if (balance === undefined) return [];
    const { inFlight } = reader;
    const hasHolds = balance.debitsPending + balance.creditsPending > 0n;
    const isInFlight = hasHolds && [...inFlight.outgoing(handle), ...inFlight.incoming(handle)].length > 0;
    return [{ name, ledger, balance, isInFlight }];
  };
  // All answers of one lookup come from one state, even if the partition is on another node.
  const page = await ledger.lookUp(READ_TIMEOUT_MS, () => {
    const reader = ledger.readerOf(partition);
    const accounts = reader.accountsFrom(first, PAGE_ACCOUNTS).flatMap((account) => copy(reader, account));
    return { accounts, lastOffset: reader.nextOffset - 1 };
  });
  return { ...page, token: ledger.partition(partition).position().token, confirms: only !== undefined };
}

/** Returns the differences by handle. */
async function differencesOf(
  context: AuditContext,
  { partition, first }: PagePlace,
  { accounts, lastOffset, token }: CopiedPage,
): Promise<Map<number, Difference>> {
  const found = new Map<number, Difference>();
  if (accounts.length === 0) return found;
  const parameters = [first, first + PAGE_ACCOUNTS, lastOffset].map(String);
  const sql = balancesSql(schemaOf(partition, context.ledger.partitionCount));
  const waitMs = context.isFull ? FULL_WAIT_MS : BACKGROUND_WAIT_MS;
  const result = await context.ledger.readRows({ sql, parameters, maxRows: PAGE_ACCOUNTS + 1 }, token, waitMs);
  const rows = new Map(result.rows.map(([handle, ...values]) => [Number(handle), values]));
  const [clusterId, checkpointOffset] = rows.get(0) ?? [];
  // After a restore, the rows belong to the old cluster until the projection has adopted them.
  if (clusterId !== context.projection()?.clusterId || Number(checkpointOffset) < lastOffset)
    throw new NodeError('PROJECTION_BEHIND', 'The projection has not reached the position of the ledger.');
  for (const account of accounts) {
    const difference = differenceOf(account, rows.get(account.balance.handle), partition);
    if (difference) found.set(account.balance.handle, difference);
  }
  return found;
}

/**
 * An account that has changed since the offset gets the running totals of its last transfer before it. The row with the
 * handle 0 has the checkpoint.
 */
function balancesSql(schema: string): string {
  const columnsOf = (table: string): string =>
    Object.keys(COLUMNS)
      .map((column) => `${table}.${column}::text`)
      .join(', ');
  const page = 'b.account >= $1::text::bigint AND b.account < $2::text::bigint';
  return `
    SELECT 0::bigint, cluster_id, log_offset::text, NULL, NULL, NULL FROM ${schema}.checkpoint
    UNION ALL
    SELECT b.account, ${columnsOf('b')} FROM ${schema}.balances b WHERE ${page} AND b.as_of_offset <= $3::text::bigint
    UNION ALL
    SELECT b.account, ${columnsOf('e')}
      FROM ${schema}.balances b, ${schema}.balance_at_offset(b.account, $3::text::bigint) e
     WHERE ${page} AND b.as_of_offset > $3::text::bigint`;
}

function differenceOf(
  { name, ledger, balance, isInFlight }: CopiedAccount,
  row: readonly (string | null)[] | undefined,
  partition: number,
): Difference | undefined {
  const common = { cause: 'projection_differs', ledger: ledger.code, partitions: [partition] } as const;
  const account = `The account ${name} of the ledger ${ledger.code} in partition ${partition}`;
  if (row === undefined)
    return { ...common, amount: amountText(balance.posted, ledger), message: `${account} has no balance in Postgres.` };
  for (const [i, [column, field]] of Object.entries(COLUMNS).entries()) {
    const stored = minorUnitsOf(row[i] ?? '', ledger.scale);
    if (stored === balance[field] || (isInFlight && column.endsWith('pending'))) continue;
    const message = `${account} has ${column} ${row[i]} in Postgres, but ${amountText(balance[field], ledger)} in the ledger.`;
    return { ...common, ...(stored !== undefined && { amount: amountText(stored - balance[field], ledger) }), message };
  }
  return undefined;
}

/** Returns undefined if the text is not a whole number of minor units. */
export function minorUnitsOf(text: string, scale: number): bigint | undefined {
  const [, whole, fraction = ''] = /^(-?\d+)(?:\.(\d*?)0*)?$/.exec(text) ?? [];
  return whole === undefined || fraction.length > scale ? undefined : BigInt(whole + fraction.padEnd(scale, '0'));
}
