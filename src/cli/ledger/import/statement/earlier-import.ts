/**
 * Finds the rows of a statement that an earlier release has already imported. That release derived each id from a
 * namespace and the line number.
 */
import { type LedgerClient, type TransferView } from '../../../../client';
import { normaliseName } from '../../../../ledger/commands/identifiers';
import { grownFor } from '../../../../books/import-files/grown-array';
import { lineId } from '../../../../books/import-files/ids/derived-ids';
import { type ImportRow, type NamedTransfer } from '../../../../books/import-files/import-row';
import { knownIds, lookUp } from '../known-ids';
import { SeenTexts } from '../../../../books/import-files/ids/seen-texts';
import { ExactDecimal } from '../../../../books/import-files/statement/exact';
import { comparableText } from '../../../../books/import-files/statement/statement-ids';
import { type EarlierMatcher } from '../../../../books/import-files/statement/statement-reader';

const LINES_PER_STEP = 1000;
/**
 * The file that was imported earlier may have been longer than this file. The earlier file is assumed to have ended
 * once this many consecutive lines have no transfer.
 */
const MAX_LINE_GAP = 200;
const MAX_TIME_DIFFERENCE_MICROS = 36 * 3_600_000_000;

/** The possible states of a transfer that was created from a line of the earlier file. */
const UNCLAIMED = 1;
const CLAIMED = 2;
/** The row on the same line of the current file resembles the earlier transfer, but is parsed differently. */
const CONFLICT = 3;

export class EarlierImport {
  /** Line number of each transfer, keyed by its content and occurrence number. */
  private readonly lines = new SeenTexts();
  private states = new Uint8Array(LINES_PER_STEP);

  private constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly namespace: string,
  ) {}

  /**
   * Loads the transfers of the earlier import. Returns undefined if the ledger has no id that was derived from this
   * namespace and a line number.
   * @param sample any transfer of the statement, used as a template to probe many ids in one dry run
   */
  static async find(
    client: LedgerClient<'return'>,
    namespace: string,
    lastLine: number,
    sample: NamedTransfer,
  ): Promise<EarlierImport | undefined> {
    const earlierImport = new EarlierImport(client, namespace);
    const occurrences = new SeenTexts();
    let lastFoundLine = 0;
    for (let from = 1, end = lastLine; from <= end;) {
      const lines = Array.from({ length: Math.min(LINES_PER_STEP, end - from + 1) }, (_, i) => from + i);
      const ids = lines.map((line) => lineId(namespace, line));
      const isNearLastMatch = from - lastFoundLine <= LINES_PER_STEP;
      if (
        isNearLastMatch ||
        (
          await knownIds(
            client,
            ids.map((id) => ({ ...sample, id })),
          )
        ).size > 0
      ) {
        for (const [i, view] of (await lookUp(client, ids)).entries()) {
          if (!view) continue;
          lastFoundLine = from + i;
          const key = keyOf(view, view.metadata);
          earlierImport.lines.add(`${key}\n${occurrences.count(key)}`, lastFoundLine);
          earlierImport.setState(lastFoundLine, UNCLAIMED);
          end = Math.max(end, lastFoundLine + MAX_LINE_GAP);
        }
      }
      from += lines.length;
    }
    return lastFoundLine === 0 ? undefined : earlierImport;
  }

  /** Creates a matcher for one pass over the file. */
  matcher(): EarlierMatcher {
    const occurrences = new SeenTexts();
    const lineOf = (key: string): number | undefined => this.lines.get(`${key}\n${occurrences.count(key)}`);
    return {
      idOf: (transfer, line, requiresSameLine) => {
        const { metadata } = transfer;
        // Also try without the description, because the earlier import may not have mapped that column.
        const foundLine =
          lineOf(keyOf(transfer, metadata)) ?? (metadata ? lineOf(keyOf(transfer, undefined)) : undefined);
        if (foundLine === undefined || (requiresSameLine && foundLine !== line)) {
          return this.states[line] === CONFLICT ? lineId(this.namespace, line) : undefined;
        }
        this.setState(foundLine, CLAIMED);
        return lineId(this.namespace, foundLine);
      },
    };
  }

  /**
   * Marks the rows that conflict with the earlier import. Call this with all rows after a matching pass. A row that the
   * earlier import parsed differently, for example with the wrong direction, keeps its line-based id. The ledger then
   * refuses the row instead of paying it a second time.
   */
  async markConflicts(rows: readonly ImportRow[]): Promise<void> {
    const unmatchedRows = rows.filter(
      ({ line, origin }) => origin?.hasContentId === true && this.states[line] === UNCLAIMED,
    );
    const views = await lookUp(
      this.client,
      unmatchedRows.map(({ line }) => lineId(this.namespace, line)),
    );
    for (const [i, { line, transfer }] of unmatchedRows.entries()) {
      const view = views[i];
      if (view && transfer && resembles(view, transfer)) this.setState(line, CONFLICT);
    }
  }

  private setState(line: number, state: number): void {
    this.states = grownFor(this.states, line);
    this.states[line] = state;
  }
}

type Content = Partial<Pick<NamedTransfer, 'debitAccount' | 'creditAccount' | 'amount' | 'effectiveTime'>>;

function keyOf(transfer: Content, metadata: Uint8Array | undefined): string {
  const { debitAccount = '', creditAccount = '', amount, effectiveTime = 0 } = transfer;
  const text = comparableText(Buffer.from(metadata ?? []).toString('utf8'));
  const accounts = [debitAccount, creditAccount].map(normaliseName);
  return JSON.stringify([accounts, new ExactDecimal(amount || 0).toFixed(), effectiveTime, text]);
}

function resembles(view: TransferView, { amount = '0', effectiveTime }: NamedTransfer): boolean {
  if (effectiveTime === undefined) return true;
  // A file that was imported without its dates cannot have contained later payments.
  if (view.effectiveTime === 0) return effectiveTime <= view.timestamp + MAX_TIME_DIFFERENCE_MICROS;
  return (
    Math.abs(view.effectiveTime - effectiveTime) <= MAX_TIME_DIFFERENCE_MICROS ||
    new ExactDecimal(view.amount || 0).equals(amount)
  );
}
