/** Tries the rows of an import without applying them, both for the checks that precede it and for `--dry-run`. */
import { type FilePasses, interruptedError } from '../../../books/import-files/import-input';
import { transfersOf } from '../../../books/import-files/import-row';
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
import { type Calendar } from '../../../text/calendar';
import { balanceJson } from '../balance-output';
import { printBalances } from '../dry-run';
import { type Output } from '../output';
import { chunksOfFile, type RowUnit } from './input-chunks';
import { isDryRunUnavailable } from './lookups';
import { countItems, malformedResults, partsOf, resultsByRow, type RowResult, type RowSink } from './row-sender';

/** Results that use up an id, although the transfer succeeded in the source. */
export const LIMIT_RESULT =
  /^(?:insufficient_funds|exceeds_max_balance|spending_limit_exceeded)$|_account_(?:frozen|closed)$/;
/** Maximum number of refused rows listed in the output. The file given with `--refused` receives every refused row. */
const MAX_LISTED_ROWS = 8190;
/** Maximum number of rows shown in table output, to keep it readable. */
const MAX_TABLE_ROWS = 100;

/**
 * The counterpart of RowSender, with the same results. Input that fits in one request runs against a node's live state.
 * Larger input is sent in parts and runs against a copy of the state, so that each part sees the effects of the earlier ones.
 */
class DryRun implements RowSink {
  private stream: DryRunStream | undefined;
  private wholeInputOutcome: DryRunOutcome | undefined;
  private isDivided = false;

  /**
   * @param mayDivide whether each part is tried by itself if the caller or the node cannot try the whole file. That still
   *   finds used ids, and all refusals except those of limits.
   */
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly mayDivide = false,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const refusals = units.map(localRefusals);
    const parts = partsOf(units.filter((_, i) => refusals[i] === undefined));
    const results: RowResult[] = [];
    for (const part of parts) results.push(...(await this.tryPart(part, isWholeInput && parts.length === 1)));
    let next = 0;
    return units.flatMap(({ rows }, i) => refusals[i] ?? results.slice(next, (next += rows.length)));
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

  [Symbol.dispose](): void {
    this.stream?.cancel();
  }

  private async tryPart(part: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const rows = part.flatMap((unit) => unit.rows);
    try {
      const { accounts, transfers } = await this.send(itemsOf(part), isWholeInput || this.isDivided);
      const outcomes = [...accounts, ...transfers];
      if (outcomes.length !== countItems(rows)) {
        const message = `The server answered ${outcomes.length} results to ${countItems(rows)} items.`;
        throw new LedgerError('INTERNAL', 'MALFORMED_ANSWER', message);
      }
      // The parts before it may bring the money.
      const mayPass = (one: RowResult): boolean => this.isDivided && !one.replayed && LIMIT_RESULT.test(one.result);
      return resultsByRow(rows, outcomes).map((one) => (mayPass(one) ? { ...one, result: 'ok', message: '' } : one));
    } catch (error) {
      if (this.mayDivide && !this.isDivided && isDryRunUnavailable(error)) {
        this.isDivided = true;
        this.stream?.cancel();
        return this.tryPart(part, true);
      }
      const isSingleTransaction = part.length === 1 && part[0]?.transaction !== '';
      if (!isSingleTransaction || !(error instanceof LedgerError) || error.code !== 'INVALID_ARGUMENT') throw error;
      return malformedResults(rows, error.message);
    }
  }

  private async send(items: DryRunInput, isAlone: boolean): Promise<Pick<DryRunOutcome, 'accounts' | 'transfers'>> {
    if (isAlone && (this.isDivided || !this.stream)) return (this.wholeInputOutcome = await this.client.dryRun(items));
    return (this.stream ??= this.client.dryRunStream()).send(items);
  }
}

/** Returns the results of a unit that an import would not send, because it has an invalid row. */
function localRefusals({ transaction, rows }: RowUnit): RowResult[] | undefined {
  if (rows.some(({ parseError }) => parseError !== undefined)) return malformedResults(rows);
  const { transfer } = rows[0]!;
  const reason = transaction === '' && transfer ? whyUnsendable(transfer) : undefined;
  return reason === undefined ? undefined : malformedResults(rows, reason);
}

function itemsOf(units: readonly RowUnit[]): DryRunInput {
  return {
    accounts: units.flatMap(({ rows }) => rows.flatMap(({ account }) => (account ? [account] : []))),
    transfers: units.flatMap(({ transaction, rows }) =>
      rows.flatMap(transfersOf).map((transfer) => ({ transaction, ...transfer })),
    ),
  };
}

/**
 * Passes the result of each row to `check`.
 * @returns a note if no dry run is available
 */
export async function checkWithDryRun(
  client: LedgerClient<'return'>,
  passes: FilePasses,
  signal: AbortSignal,
  check: (result: RowResult) => void,
  wrap: (sink: RowSink) => RowSink,
): Promise<string | undefined> {
  using dryRun = new DryRun(client, true);
  const sink = wrap(dryRun);
  try {
    for await (const { units, isWholeInput } of chunksOfFile(passes)) {
      if (signal.aborted) throw interruptedError();
      for (const result of await sink.submit(units, isWholeInput)) check(result);
    }
    return undefined;
  } catch (error) {
    if (!isDryRunUnavailable(error)) throw error;
    return `the rows could not be checked with a dry run first: ${error.message}`;
  }
}

/** The run of `--dry-run`, which also shows the refused rows, the resulting balances, and the days of the rows. */
export class ShownDryRun extends DryRun {
  private readonly lines: { readonly line: number; readonly result: string; readonly message: string }[] = [];
  private first = Infinity;
  private last = -Infinity;
  private undated = 0;

  add({ row: { record, transfer }, result, message, replayed }: RowResult): void {
    if (result !== 'ok' && this.lines.length < MAX_LISTED_ROWS) this.lines.push({ line: record.line, result, message });
    if (!transfer || result !== 'ok' || (replayed && !transfer.effectiveTime)) return;
    if (!transfer.effectiveTime) this.undated++;
    const time = transfer.effectiveTime || Date.now() * 1000;
    [this.first, this.last] = [Math.min(this.first, time), Math.max(this.last, time)];
  }

  async printJson(output: Output, fields: object, calendar: Calendar): Promise<void> {
    const dates = this.datesIn(calendar);
    const leading = { dryRun: true, ...fields, ...(dates && { dates }), lines: this.lines };
    await output.longDocument(leading, 'balances', this.documents(), () => ({ ...this.position }));
  }

  async printTables(output: Output, refusedCount: number, calendar: Calendar): Promise<void> {
    for (const { line, result, message } of this.lines.slice(0, MAX_TABLE_ROWS))
      output.line(`line ${line}: ${result}: ${message}`);
    if (refusedCount > MAX_TABLE_ROWS)
      output.line(`and ${refusedCount - MAX_TABLE_ROWS} more; --refused FILE writes all of them`);
    const balances: BalanceView[] = [];
    let accountCount = 0;
    for await (const page of this.balances()) {
      accountCount += page.length;
      balances.push(...page.slice(0, MAX_TABLE_ROWS - balances.length));
    }
    const [position, dates] = [this.position, this.datesIn(calendar)];
    if (position) printBalances(output, { balances, position }, accountCount - balances.length);
    if (!dates) return;
    const range = dates.first === dates.last ? `on ${dates.first}` : `from ${dates.first} to ${dates.last}`;
    const undated = dates.undated > 0 ? ` (${dates.undated} without an effective_time, and therefore today)` : '';
    output.note(`The rows will count ${range}${undated}.`);
  }

  private async *documents(): AsyncGenerator<readonly object[]> {
    for await (const page of this.balances()) yield page.map(balanceJson);
  }

  /** The days on which the rows count cannot be corrected afterwards. */
  private datesIn(calendar: Calendar): { first: string; last: string; undated: number } | undefined {
    const { first, last, undated } = this;
    return first > last ? undefined : { first: calendar.dateAt(first), last: calendar.dateAt(last), undated };
  }
}
