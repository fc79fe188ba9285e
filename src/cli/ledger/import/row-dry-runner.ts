import {
  type BalanceView,
  type DryRunInput,
  type DryRunOutcome,
  type DryRunStream,
  type LedgerClient,
  LedgerError,
  type ReadPosition,
  whyUnsendable,
} from '../../../client';
import { MAX_BATCH_ITEMS } from '../../../platform/batch-limit';
import { canonicalId } from './known-ids';
import { type RowUnit } from './input-chunks';
import { transfersOf, type ImportRow } from '../../../books/import-files/import-row';
import {
  linkedFailureResult,
  malformedResult,
  resultsByRow,
  rowBytes,
  type RowResult,
  type RowSink,
} from './row-sender';

/** Limits of one request, with the size estimated from the text. The server accepts 8,190 items and 1 MiB. */
const MAX_ITEMS = MAX_BATCH_ITEMS;
const MAX_BYTES = 640 * 1024;

/** The units sent in one dry-run request. */
interface Part {
  readonly units: RowUnit[];
  items: number;
  bytes: number;
  /**
   * Ids of the transactions in this part. A real import sends each transaction in its own call, so an id must not
   * appear twice in one dry-run request.
   */
  readonly transactions: Set<string>;
}

/**
 * The dry-run counterpart of RowSender, with the same results. Input that fits in one request runs against a node's
 * live state. Larger input is sent in parts and runs against a copy of the state, so that each part sees the effects of
 * the earlier parts.
 */
export class RowDryRunner implements RowSink {
  private stream: DryRunStream | undefined;
  private wholeInputOutcome: DryRunOutcome | undefined;

  constructor(private readonly client: LedgerClient) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const checkedUnits = units.map((unit) => ({ unit, refused: localRefusals(unit) }));
    const parts = partsOf(checkedUnits.filter(({ refused }) => refused === undefined).map(({ unit }) => unit));
    const results: RowResult[] = [];
    for (const part of parts) results.push(...(await this.runPart(part, isWholeInput && parts.length === 1)));
    let next = 0;
    return checkedUnits.flatMap(({ unit, refused }) => refused ?? results.slice(next, (next += unit.rows.length)));
  }

  /** Position of the state that the dry run was based on. Undefined if nothing was sent. */
  get position(): ReadPosition | undefined {
    return this.wholeInputOutcome?.position ?? this.stream?.position;
  }

  /** Yields the resulting balances of all accounts involved. No more rows can be submitted afterwards. */
  async *balances(): AsyncGenerator<readonly BalanceView[], void, undefined> {
    if (this.wholeInputOutcome) yield this.wholeInputOutcome.balances;
    if (this.stream) yield* this.stream.balances();
  }

  close(): void {
    this.stream?.cancel();
  }

  private async runPart(part: Part, isWholeInput: boolean): Promise<RowResult[]> {
    const rows = part.units.flatMap((unit) => unit.rows);
    try {
      const { accounts, transfers } = await this.sendDryRun(itemsOf(part), isWholeInput);
      const outcomes = [...accounts, ...transfers];
      const expectedCount = countItems(rows);
      if (outcomes.length !== expectedCount) {
        const message = `The server answered ${outcomes.length} results to ${expectedCount} items.`;
        throw new LedgerError('INTERNAL', 'MALFORMED_ANSWER', message);
      }
      return resultsByRow(rows, outcomes);
    } catch (error) {
      const isSingleTransaction = part.units.length === 1 && part.transactions.size === 1;
      if (!isSingleTransaction || !(error instanceof LedgerError) || error.code !== 'INVALID_ARGUMENT') throw error;
      const { message } = error;
      return rows.map((row) => ({ row, result: 'malformed_row', message, replayed: false }));
    }
  }

  private async sendDryRun(
    items: DryRunInput,
    isWholeInput: boolean,
  ): Promise<Pick<DryRunOutcome, 'accounts' | 'transfers'>> {
    if (isWholeInput && !this.stream) return (this.wholeInputOutcome = await this.client.dryRun(items));
    this.stream ??= this.client.dryRunStream();
    return this.stream.send(items);
  }
}

/**
 * Returns the results for a unit that an import would not send, because the unit has an invalid row. The other rows of
 * the same transaction are refused too. Returns undefined if the unit can be sent.
 */
function localRefusals({ transaction, rows }: RowUnit): RowResult[] | undefined {
  if (rows.some(({ parseError }) => parseError !== undefined)) {
    return rows.map((row) => (row.parseError === undefined ? linkedFailureResult(row) : malformedResult(row)));
  }
  if (transaction !== '') return undefined;
  const reasons = rows.map(({ transfer }) => (transfer ? whyUnsendable(transfer) : undefined));
  if (reasons.every((reason) => reason === undefined)) return undefined;
  return rows.map((row, i) => ({ row, result: 'malformed_row', message: reasons[i] ?? '', replayed: false }));
}

function partsOf(units: readonly RowUnit[]): Part[] {
  const parts: Part[] = [];
  let part: Part | undefined;
  for (const unit of units) {
    const bytes = unit.rows.reduce((sum, row) => sum + rowBytes(row), 0);
    const items = countItems(unit.rows);
    const transaction = canonicalId(unit.transaction);
    const fits =
      part !== undefined &&
      part.items + items <= MAX_ITEMS &&
      part.bytes + bytes <= MAX_BYTES &&
      !part.transactions.has(transaction);
    if (!part || !fits) parts.push((part = { units: [], items: 0, bytes: 0, transactions: new Set() }));
    part.units.push(unit);
    part.items += items;
    part.bytes += bytes;
    if (transaction !== '') part.transactions.add(transaction);
  }
  return parts;
}

/** Counts the accounts and transfers in the rows. A fee counts as a separate transfer. */
function countItems(rows: readonly ImportRow[]): number {
  return rows.reduce((count, { fee }) => count + (fee ? 2 : 1), 0);
}

function itemsOf({ units }: Part): DryRunInput {
  return {
    accounts: units.flatMap(({ rows }) => rows.flatMap(({ account }) => (account ? [account] : []))),
    transfers: units.flatMap(({ transaction, rows }) =>
      rows.flatMap(transfersOf).map((transfer) => ({ ...transfer, transaction })),
    ),
  };
}
