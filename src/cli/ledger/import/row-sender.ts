import { type ImportRow, type NamedTransfer, transfersOf } from '../../../books/import-files/import-row';
import {
  type AccountChange,
  type AccountHandle,
  type AccountView,
  type BatchTransfer,
  ClientReason,
  type LedgerClient,
  LedgerError,
  type PackableTransfer,
  packTransfers,
  type RowsOutcome,
  type ServerStatus,
  type TransferInput,
} from '../../../client';
import { MAX_MINOR } from '../../../ledger/commands/amounts';
import { NAME_MAX_BYTES, normaliseId, normaliseName } from '../../../ledger/commands/identifiers';
import { resultInfo } from '../../../ledger/commands/result-codes';
import { TRANSFER_ATTRIBUTES } from '../../../ledger/commands/transfer-attributes';
import { partitionOfAccount, type Placement } from '../../../placement/account-placement';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { UsageError } from '../terminal';
import { type RowUnit } from './input-chunks';
import { canonicalId, inParts, lookUp, lookUpAccounts, NAMES_PER_CALL, unlessDenied } from './lookups';

/** The outcome of one row. */
export interface RowResult {
  readonly row: ImportRow;
  readonly result: string;
  readonly message: string;
  readonly replayed: boolean;
}

/** Maximum estimated size of a call. The server accepts 1 MiB, and the client sends at most 768 KiB at once. */
const MAX_BYTES = 640 * 1024;
/** Estimated number of bytes that a row needs in addition to its text, for field names and a derived id. */
const ROW_OVERHEAD_BYTES = 80;
/** The server adds the offsets of its time zone to each spending limit. Few zones need this much. */
const ZONE_BYTES = 1536;

type Units = readonly RowUnit[];

/** Receives the rows of an import, and either applies them or dry-runs them. */
export interface RowSink {
  /** Returns the results in row order. `isWholeInput` is true if these are all the rows of the import. */
  submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]>;
}

export function withRows(units: readonly RowUnit[], change: (row: ImportRow) => ImportRow): RowUnit[] {
  return units.map((unit) => ({ ...unit, rows: unit.rows.map(change) }));
}

/** Returns a sink that changes the rows on their way to `next`. */
export function changing(next: RowSink, change: (units: Units) => Units | Promise<Units>): RowSink {
  return { submit: async (units, isWholeInput) => next.submit(await change(units), isWholeInput) };
}

/** Sends rows in order: a call is not sent until the previous one has a response. */
export class RowSender implements RowSink {
  private readonly rowPacker: PackableRows;
  private readonly order: PartitionOrder;

  /** @param setsOnlyControls the value of `--controls` */
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly setsOnlyControls = false,
  ) {
    this.rowPacker = new PackableRows(client);
    this.order = new PartitionOrder(client);
  }

  /** Returns the results in row order. Rejects with a LedgerError if the outcome of the rows is unknown. */
  async submit(units: readonly RowUnit[]): Promise<RowResult[]> {
    if (this.setsOnlyControls && units.some(({ rows }) => rows.some(({ transfer }) => transfer)))
      throw new UsageError('import --controls: the file has transfers, not accounts');
    const answered = new Map<ImportRow, RowResult>();
    for (const part of partsOf(units.filter(({ rows }) => rows.every(({ parseError }) => parseError === undefined))))
      for (const call of await this.order.callsOf(part))
        for (const result of await this.send(call)) answered.set(result.row, result);
    return units.flatMap(({ rows }) => rows.flatMap((row) => answered.get(row) ?? malformedResults([row])));
  }

  private async send(call: Call): Promise<RowResult[]> {
    const { units, isOrdered, coordinated } = call;
    if (units.some(({ transaction }) => transaction !== ''))
      return units.length === 1 ? this.sendTransaction(units[0]!) : this.sendBatch(call);
    const rows = units.flatMap((unit) => unit.rows);
    const accounts = rows.flatMap(({ account }) => (account ? [account] : []));
    if (this.setsOnlyControls) return this.setControls(rows.map(okResult));
    if (accounts.length > 0) return this.setControls(resultsByRow(rows, await this.client.openAccounts(accounts)));
    const transfers = rows.flatMap((row) => withTimeLeft(row).transfer ?? []);
    const packed = coordinated.size === 0 ? await this.rowPacker.pack(transfers) : undefined;
    if (packed) return packedResults(rows, await this.client.submitRows(packTransfers(packed)));
    return isOrdered && units.length > 1 ? this.sendBatch(call) : this.sendMessages(rows, transfers);
  }

  /** Sends the rows as one message. If one row makes it invalid or forbidden, it is halved until that row is alone. */
  private async sendBatch(call: Call): Promise<RowResult[]> {
    const { units, coordinated } = call;
    const transfers = units.flatMap((unit) =>
      unit.rows
        .flatMap((row) => transfersOf(withTimeLeft(row)))
        .map((transfer): BatchTransfer => {
          if (unit.transaction !== '') return { transaction: unit.transaction, ...transfer };
          return coordinated.has(unit) && mayTakeThreeSteps(transfer)
            ? { ...transfer, returnBalances: true }
            : transfer;
        }),
    );
    try {
      return resultsByRow(
        units.flatMap(({ rows }) => rows),
        await this.client.batch(transfers),
      );
    } catch (error) {
      if (!(error instanceof LedgerError) || !['INVALID_ARGUMENT', 'PERMISSION_DENIED'].includes(error.code))
        throw error;
      const middle = units.length >> 1;
      const first = await this.send({ ...call, units: units.slice(0, middle) });
      return first.concat(await this.send({ ...call, units: units.slice(middle) }));
    }
  }

  /** Sets the controls that the accounts of the successful rows still lack, and returns the final results. */
  private async setControls(results: RowResult[]): Promise<RowResult[]> {
    const locked = results.flatMap(({ row: { account, controls } }) =>
      account && controls?.lock && controls.lock !== 'all' ? account.name : [],
    );
    const present = await lookUpAccounts(this.client, locked);
    const updates = results.flatMap(({ row, result }, at) =>
      result === 'ok'
        ? this.controlChangesOf(row, present.get(row.account?.name ?? '')).map((change) => ({ at, row, change }))
        : [],
    );
    if (updates.length === 0) return results;
    const outcomes = await this.client.updateAccounts(updates.map(({ change }) => change));
    for (const [i, { at, row }] of updates.entries()) {
      const { result, message, replayed } = outcomes[i]!;
      if (result !== 'ok') results[at] = { row, result, message, replayed };
    }
    return results;
  }

  private controlChangesOf(
    { account, controls: { lock, ...controls } = {} }: ImportRow,
    present: AccountView | undefined,
  ): AccountChange[] {
    if (!account) return [];
    const { name, spendingLimits } = account;
    const settings = {
      ...controls,
      ...(this.setsOnlyControls && spendingLimits && { spendingLimits, replaceLimits: true }),
    };
    const changes: AccountChange[] = Object.keys(settings).length > 0 ? [{ account: name, ...settings }] : [];
    // A change locks the settings that it names, or all if it names none. A lock must not lift what the row leaves out.
    const ownLimits = present?.spendingLimitsFromChart ? undefined : present?.spendingLimits;
    const named = {
      freeze: { frozen: controls.frozen ?? present?.frozen ?? 'none' },
      limits: { spendingLimits: spendingLimits ?? ownLimits ?? 'default' },
      all: {},
    } as const;
    return lock ? [...changes, { account: name, ...named[lock], locked: true }] : changes;
  }

  private async sendMessages(rows: readonly ImportRow[], transfers: readonly NamedTransfer[]): Promise<RowResult[]> {
    const outcomes = await Promise.allSettled(transfers.map((transfer) => this.client.transfer(transfer)));
    return outcomes.flatMap((settled, i) => {
      if (settled.status === 'fulfilled') return resultsByRow([rows[i]!], [settled.value]);
      // Only the client's own rejection of a row leaves no doubt about its outcome.
      const error: unknown = settled.reason;
      if (!(error instanceof LedgerError) || error.reason !== ClientReason.INVALID_ARGUMENT) throw error;
      return malformedResults([rows[i]!], error.message);
    });
  }

  private async sendTransaction({ transaction, rows }: RowUnit): Promise<RowResult[]> {
    try {
      const outcome = await this.client.transaction({
        id: transaction,
        transfers: rows.map(withTimeLeft).flatMap(transfersOf),
      });
      return resultsByRow(rows, outcome.transfers);
    } catch (error) {
      if (!(error instanceof LedgerError) || error.code !== 'INVALID_ARGUMENT') throw error;
      return malformedResults(rows, error.message);
    }
  }
}

/**
 * Combines transfer results into one result per row. If either the payment or its fee fails, the row gets that failure.
 */
export function resultsByRow(rows: readonly ImportRow[], outcomes: readonly Omit<RowResult, 'row'>[]): RowResult[] {
  let next = 0;
  return rows.map((row) => {
    const rowOutcomes = outcomes.slice(next, (next += row.fee ? 2 : 1));
    const cause = rowOutcomes.find(({ result }) => result !== 'ok' && result !== 'linked_transfer_failed');
    const { result, message, replayed } = cause ?? rowOutcomes[0]!;
    return { row, result, message, replayed };
  });
}

/** Estimates the size of a row in a call from its text. */
function rowBytes(row: ImportRow): number {
  // For a bank statement, the account names come from options and not from the row. The row's text would therefore
  // understate the size of its transfers.
  if (row.origin) return transfersOf(row).reduce((sum, transfer) => sum + transferBytes(transfer), 0);
  // Labels can come from options too.
  const textBytes = row.record.raw.length + labelBytes((row.transfer ?? row.account)?.labels);
  const bytes = textBytes + ROW_OVERHEAD_BYTES + ZONE_BYTES * (row.account?.spendingLimits?.length ?? 0);
  // A lock takes a change of its own.
  return row.controls?.lock ? 2 * bytes : bytes;
}

/** Estimates the size of a transfer in a request. */
function transferBytes({ id, debitAccount = '', creditAccount = '', metadata, labels }: NamedTransfer): number {
  return id.length + debitAccount.length + creditAccount.length + (metadata?.length ?? 0) + labelBytes(labels) + 60;
}

function labelBytes(labels: NamedTransfer['labels']): number {
  return labels ? Buffer.byteLength(JSON.stringify(labels)) : 0;
}

/** Splits units into parts that each fit in one call. The id of a transaction must not appear twice in a call. */
export function partsOf(units: readonly RowUnit[]): RowUnit[][] {
  const parts: RowUnit[][] = [];
  const transactions = new Set<string>();
  let partBytes = Infinity;
  let partItems = 0;
  for (const unit of units) {
    const bytes = unit.rows.reduce((sum, row) => sum + rowBytes(row), 0);
    const items = countItems(unit.rows);
    const transaction = canonicalId(unit.transaction);
    if (partBytes + bytes > MAX_BYTES || partItems + items > MAX_BATCH_ITEMS || transactions.has(transaction)) {
      parts.push([]);
      transactions.clear();
      partBytes = partItems = 0;
    }
    parts.at(-1)!.push(unit);
    partBytes += bytes;
    partItems += items;
    if (transaction !== '') transactions.add(transaction);
  }
  return parts;
}

/** Counts the accounts and transfers in the rows. A fee counts as a separate transfer. */
export function countItems(rows: readonly ImportRow[]): number {
  return rows.reduce((count, { fee }) => count + (fee ? 2 : 1), 0);
}

/** Returns the timeout that ends at a time, or at once if that has passed. */
export function timeoutUntil(time: number): number {
  return Math.max(1, Math.ceil(time / 1000) - Date.now());
}

/** The other transfers that cross partitions go to the coordinator anyway; see `PartitionOrder`. */
function mayTakeThreeSteps({ pendingId, reverses, force, balancing }: NamedTransfer): boolean {
  return (pendingId ?? reverses) === undefined && !force && !balancing;
}

function withTimeLeft(row: ImportRow): ImportRow {
  const { transfer, expiresAt } = row;
  return transfer && expiresAt ? { ...row, transfer: { ...transfer, timeoutMs: timeoutUntil(expiresAt) } } : row;
}

export function repeatOf(row: ImportRow): RowResult {
  return { ...okResult(row), replayed: true };
}

function okResult(row: ImportRow): RowResult {
  return { row, result: 'ok', message: '', replayed: false };
}

function packedResults(rows: readonly ImportRow[], outcome: RowsOutcome): RowResult[] {
  const results = rows.map(okResult);
  for (const note of [...outcome.refused, ...outcome.repeats]) {
    const row = rows[note.row] as ImportRow;
    const { name, message } = resultInfo(note.result);
    results[note.row] = { row, result: name, message, replayed: note.replayed };
  }
  return results;
}

/** @param reason why the rows were rejected, unless one of them cannot be read */
export function malformedResults(rows: readonly ImportRow[], reason?: string): RowResult[] {
  return rows.map((row) => {
    const message = reason ?? row.parseError;
    const result = message === undefined ? 'linked_transfer_failed' : 'malformed_row';
    return { row, result, message: message ?? 'A row of its transaction cannot be read.', replayed: false };
  });
}

/** Maximum number of cached account handles. */
const MAX_NAMES = 200_000;
const PLAIN_AMOUNT_PATTERN = /^(\d{1,38})(?:\.(\d{1,18}))?$/;

/**
 * Converts transfers to packed rows where possible. Account handles never change, so they can be cached indefinitely.
 */
class PackableRows {
  private readonly handles = new Map<string, AccountHandle>();

  constructor(private readonly client: Pick<LedgerClient<'return'>, 'accountHandles'>) {}

  /**
   * Returns all transfers as packed rows, or undefined if any transfer cannot be packed. In that case every transfer is
   * sent as a message, so that the transfers stay in order.
   */
  async pack(transfers: readonly (TransferInput & { readonly id: string })[]): Promise<PackableTransfer[] | undefined> {
    if (!transfers.every(fitsPackedRow)) return undefined;
    await this.fetchHandles(transfers);
    const rows = transfers.map((transfer) => this.rowOf(transfer));
    return rows.every((row) => row !== undefined) ? rows : undefined;
  }

  private async fetchHandles(transfers: readonly TransferInput[]): Promise<void> {
    const { client, handles } = this;
    const names = new Set<string>();
    for (const { debitAccount = '', creditAccount = '' } of transfers) names.add(debitAccount).add(creditAccount);
    if (handles.size + names.difference(handles).size > MAX_NAMES) handles.clear();
    // A recently opened account may not be visible yet. Transfers with such an account are sent as messages.
    const fetch = (part: string[]) => client.accountHandles(part, { consistency: 'at-least' });
    for (const one of await inParts([...names.difference(handles)], NAMES_PER_CALL, fetch)) handles.set(one.name, one);
  }

  private rowOf(transfer: TransferInput & { readonly id: string }): PackableTransfer | undefined {
    const debit = this.handles.get(transfer.debitAccount ?? '');
    const credit = this.handles.get(transfer.creditAccount ?? '');
    if (!debit || !credit || debit.handle === credit.handle) return undefined;
    const { ledger = debit.ledger, code, userData, kind, balancing } = transfer;
    if (ledger !== debit.ledger || ledger !== credit.ledger) return undefined;
    const amountMinor = toMinorUnits(transfer.amount ?? '', debit.scale);
    if (amountMinor === undefined || normaliseId(transfer.id)?.kind !== 'uuid') return undefined;
    return {
      id: transfer.id,
      debitHandle: debit.handle,
      creditHandle: credit.handle,
      amountMinor,
      ...(code === undefined ? {} : { code }),
      ...(userData === undefined ? {} : { userData: BigInt(userData) }),
      ...(kind === 'pending' ? { pending: true } : {}),
      ...(balancing === true ? { balancing } : {}),
    };
  }
}

/** Returns whether the transfer uses only fields that a packed row can hold. */
function fitsPackedRow(transfer: TransferInput): boolean {
  const { kind = 'plain', pendingId, timeoutMs, reverses, metadata, labels, keepRest, force } = transfer;
  const unsupportedField =
    pendingId ?? timeoutMs ?? reverses ?? metadata ?? labels ?? keepRest ?? force ?? transfer.wholeTransaction;
  if (TRANSFER_ATTRIBUTES.some(({ key }) => transfer[key] !== undefined)) return false;
  // Looking up an oversized account name would fail the whole import. Such a transfer is sent as a message instead, so
  // that only that transfer's row is refused.
  const hasShortNames = [transfer.debitAccount, transfer.creditAccount].every(
    (name = '') => name.length <= NAME_MAX_BYTES,
  );
  return unsupportedField === undefined && hasShortNames && (kind === 'plain' || kind === 'pending');
}

/**
 * Converts an amount that needs no rounding to minor units. Returns undefined for anything that the ledger must decide
 * itself: zero, too many digits before or after the decimal point, or text that is not an amount.
 */
export function toMinorUnits(amount: string, scale: number): bigint | undefined {
  const [, whole, fraction = ''] = PLAIN_AMOUNT_PATTERN.exec(amount) ?? [];
  if (whole === undefined || fraction.length > scale) return undefined;
  const minor = BigInt(whole + fraction.padEnd(scale, '0'));
  return minor > 0n && minor <= MAX_MINOR ? minor : undefined;
}

/** This many rows fit into one round of the coordinator. */
const MAX_COORDINATED_ROWS = 500;

interface Call {
  readonly units: readonly RowUnit[];
  /** Whether the rows must reach the ledger in one message, because it could reorder separate ones. */
  readonly isOrdered: boolean;
  /** The rows that only the coordinator would record in their order. */
  readonly coordinated: ReadonlySet<RowUnit>;
}

/** What a row has in common with others. */
interface Footprint {
  readonly unit: RowUnit;
  readonly accounts: readonly string[];
  readonly ids: readonly string[];
  /** Whether the row refers to another transfer, whose accounts may be those of any row. */
  readonly hasReference: boolean;
  readonly mayCross: boolean;
  /** The transactions whose holds the row posts. */
  readonly postedTransactions: readonly string[];
}

/**
 * Each account must get the rows of an import in their order, because its results and its statement depend on that. With
 * several partitions, only one message keeps this order, and a server of 0.8.0 does not keep it for three-step transfers.
 * A transfer that asks for its balances is never a three-step transfer. So a row asks for them if it may cross
 * partitions, and shares an account with another row of its call. A transaction counts as one row.
 *
 * A refund of a transaction orders the posts of its holds by their time. Within one call, the times of different
 * partitions say nothing about the order, so such posts go into separate calls.
 */
export class PartitionOrder {
  private isPartitioned: Promise<boolean> | undefined;

  constructor(private readonly client: LedgerClient<'return'>) {}

  /** Splits rows into calls. The caller must wait for each call's response before it sends the next one. */
  async callsOf(units: readonly RowUnit[]): Promise<Call[]> {
    if (units.length < 2 || !(await (this.isPartitioned ??= this.hasPartitions())))
      return [{ units, isOrdered: false, coordinated: new Set() }];
    const { placement } = this.client.layout;
    const transactionOfHold = await this.transactionsOfHolds(units);
    const calls: CallPlan[] = [];
    for (const unit of units) {
      const row = footprintOf(unit, placement, transactionOfHold);
      if (calls.at(-1)?.add(row)) continue;
      const call = new CallPlan();
      call.add(row);
      calls.push(call);
    }
    return calls;
  }

  /** Returns the transaction of each posted hold that has one. The hold may be stored already, or be one of the rows. */
  private async transactionsOfHolds(units: readonly RowUnit[]): Promise<ReadonlyMap<string, string>> {
    const holds = new Set(units.flatMap(({ rows }) => rows.flatMap(transfersOf).flatMap(postedHoldOf)));
    const transactions = new Map<string, string>();
    // The posts of one hold are in one partition, which orders them.
    if (holds.size < 2) return transactions;
    for (const { rows, transaction } of units)
      for (const id of rows.flatMap(transfersOf).map((transfer) => canonicalId(transfer.id)))
        if (holds.delete(id) && transaction !== '') transactions.set(id, canonicalId(transaction));
    for (const view of await lookUp(this.client, [...holds]))
      if (view?.transaction) transactions.set(view.id, view.transaction);
    return transactions;
  }

  private async hasPartitions(): Promise<boolean> {
    if (this.client.layout.placement.partitions > 1) return true;
    // Unlike other calls, a status is not retried, so its failure must neither end the import nor decide the order.
    const servers: readonly ServerStatus[] = await this.client.status().catch((error: unknown) => {
      if (error instanceof LedgerError && error.code === 'UNAVAILABLE') return [];
      throw error;
    });
    if (servers.length > 0 && servers.every(({ status }) => status?.groups.length === 1)) return false;
    // The additional Raft groups may belong to streams instead of ledger partitions.
    const stream = await unlessDenied(this.client.describeStream());
    return stream === undefined || stream.partitions.length > 1;
  }
}

class CallPlan implements Call {
  readonly units: RowUnit[] = [];
  readonly coordinated = new Set<RowUnit>();
  isOrdered = false;
  /** The crossing rows that share nothing with another row so far, by each of their accounts. */
  private readonly loneCrossings = new Map<string, RowUnit>();
  private readonly accounts = new Set<string>();
  private readonly ids = new Set<string>();
  private readonly postedTransactions = new Set<string>();
  private hasReference = false;
  private hasTransaction = false;

  /** Returns false if the row has to wait for the next call. The first row never has to. */
  add({ unit, accounts, ids, hasReference, mayCross, postedTransactions }: Footprint): boolean {
    if (postedTransactions.some((id) => this.postedTransactions.has(id))) return false;
    const { units, loneCrossings } = this;
    const sharesId = ids.some((id) => this.ids.has(id));
    const mayShareAll = units.length > 0 && (hasReference || this.hasReference);
    const isShared = mayShareAll || sharesId || accounts.some((name) => this.accounts.has(name));
    const coordinated = mayShareAll
      ? [...loneCrossings.values()]
      : accounts.flatMap((name) => loneCrossings.get(name) ?? []);
    // Two partitions would race for an id, even if both rows are local.
    if (sharesId || (isShared && mayCross)) coordinated.push(unit);
    const hasTransaction = this.hasTransaction || unit.transaction !== '';
    if (
      units.length >= MAX_COORDINATED_ROWS &&
      (hasTransaction || mayShareAll || this.coordinated.size + coordinated.length > 0)
    )
      return false;
    units.push(unit);
    for (const one of coordinated) this.coordinated.add(one);
    if (mayShareAll) loneCrossings.clear();
    for (const name of accounts) {
      this.accounts.add(name);
      if (mayCross && !isShared) loneCrossings.set(name, unit);
    }
    for (const id of ids) this.ids.add(id);
    for (const id of postedTransactions) this.postedTransactions.add(id);
    this.isOrdered ||= isShared;
    this.hasReference ||= hasReference;
    this.hasTransaction = hasTransaction;
    return true;
  }
}

function footprintOf(unit: RowUnit, placement: Placement, transactionOfHold: ReadonlyMap<string, string>): Footprint {
  const transfers = unit.rows.flatMap(transfersOf);
  const accounts = transfers
    .flatMap(({ debitAccount = '', creditAccount = '' }) => [debitAccount, creditAccount])
    .flatMap((name) => normaliseName(name) ?? []);
  // A cluster without a ledger does not report the placement.
  const mayCross =
    placement.partitions === 1 || new Set(accounts.map((name) => partitionOfAccount(name, placement))).size > 1;
  return {
    unit,
    accounts,
    ids: transfers.map(({ id }) => canonicalId(id)),
    hasReference: transfers.some(({ pendingId, reverses }) => (pendingId ?? reverses) !== undefined),
    mayCross,
    postedTransactions: transfers.flatMap(postedHoldOf).flatMap((hold) => transactionOfHold.get(hold) ?? []),
  };
}

function postedHoldOf({ kind, pendingId }: NamedTransfer): string[] {
  return kind === 'post' && pendingId !== undefined ? [canonicalId(pendingId)] : [];
}
