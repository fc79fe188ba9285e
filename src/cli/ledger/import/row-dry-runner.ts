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
import { type RowUnit } from './input-chunks';
import { transfersOf } from '../../../books/import-files/import-row';
import {
  linkedFailureResult,
  malformedResult,
  resultsByRow,
  partsOf,
  countItems,
  type RowResult,
  type RowSink,
} from './row-sender';

/**
 * The dry-run counterpart of RowSender, with the same results. Input that fits in one request runs against a node's
 * live state. Larger input is sent in parts and runs against a copy of the state, so that each part sees the effects of
 * the earlier parts.
 */
export class RowDryRunner implements RowSink {
  private stream: DryRunStream | undefined;
  private wholeInputOutcome: DryRunOutcome | undefined;

  constructor(private readonly client: LedgerClient<'return'>) {}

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

  private async runPart(part: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const rows = part.flatMap((unit) => unit.rows);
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
      const isSingleTransaction = part.length === 1 && part[0]?.transaction !== '';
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

function itemsOf(units: readonly RowUnit[]): DryRunInput {
  return {
    accounts: units.flatMap(({ rows }) => rows.flatMap(({ account }) => (account ? [account] : []))),
    transfers: units.flatMap(({ transaction, rows }) =>
      rows.flatMap(transfersOf).map((transfer) => ({ transaction, ...transfer })),
    ),
  };
}
