/**
 * Lets the holds that expired in the source expire in the copy. A dry run cannot wait, so the converted file has a void
 * for each expiry. A real void would cancel the hold, which a later post of its transaction would then leave out.
 */
import { setTimeout as pause } from 'node:timers/promises';
import { type LedgerClient } from '../../../client';
import { type ImportRow } from '../../../books/import-files/import-row';
import { isExpiry } from '../../../books/import-files/sources/export-reader';
import { CommandRefusedError } from '../terminal';
import { lookUpAccounts } from './account-lookup';
import { type RowUnit } from './input-chunks';
import { lookUp } from './known-ids';
import { type RowResult, type RowSink } from './row-sender';

const POLL_INTERVAL_MS = 5;
const MAX_WAIT_MS = 60_000;

export class CopiedExpiries implements RowSink {
  constructor(
    private readonly client: LedgerClient<'return'>,
    private readonly next: RowSink,
  ) {}

  async submit(units: readonly RowUnit[], isWholeInput: boolean): Promise<RowResult[]> {
    const runs = await this.runsOf(units);
    const results: RowResult[] = [];
    for (const run of runs) {
      const rows = run.flatMap((unit) => unit.rows);
      const sent = run.map((unit) => ({ ...unit, rows: unit.rows.map(withExpiryAsTimeout) }));
      const answers = await this.next.submit(sent, isWholeInput && runs.length === 1);
      results.push(...answers.map((answer, i) => ({ ...answer, row: rows[i]! })));
      await this.untilReleased(
        rows.flatMap(({ transfer }, i) =>
          isExpiry(transfer) && answers[i]?.result === 'ok' ? (transfer?.pendingId ?? []) : [],
        ),
      );
    }
    return results;
  }

  /** Starts a new run before each row that may depend on the release of a hold, because only such a row has to wait. */
  private async runsOf(units: readonly RowUnit[]): Promise<RowUnit[][]> {
    const transfersOf = ({ rows }: RowUnit) => rows.flatMap(({ transfer }) => transfer ?? []);
    const expiries = units.flatMap(transfersOf).filter(isExpiry);
    const names = expiries.flatMap(({ debitAccount = '', creditAccount = '' }) => [debitAccount, creditAccount]);
    const accounts = await lookUpAccounts(this.client, [...new Set(names)]);
    const runs: RowUnit[][] = [[]];
    const releasing = new Set<string>();
    for (const unit of units) {
      const transfers = transfersOf(unit);
      const needs = transfers.flatMap((one) =>
        isExpiry(one) ? [] : [`hold ${one.pendingId}`, `from ${one.debitAccount}`, `to ${one.creditAccount}`],
      );
      if (needs.some((key) => releasing.has(key))) {
        runs.push([]);
        releasing.clear();
      }
      runs.at(-1)?.push(unit);
      for (const { pendingId, debitAccount = '', creditAccount = '' } of transfers.filter(isExpiry)) {
        const payer = accounts.get(debitAccount);
        const payee = accounts.get(creditAccount);
        releasing.add(`hold ${pendingId}`);
        if (!payer || payer.minBalance || payer.spendingLimits) releasing.add(`from ${debitAccount}`);
        if (!payee || payee.maxBalance) releasing.add(`to ${creditAccount}`);
      }
    }
    return runs;
  }

  private async untilReleased(holds: readonly string[]): Promise<void> {
    const deadline = performance.now() + MAX_WAIT_MS;
    for (let open = holds; open.length > 0;) {
      if (performance.now() > deadline)
        throw new CommandRefusedError(
          'hold_overdue',
          `the hold ${open[0]} has not expired; check "ledger health", and import the file again`,
        );
      await pause(POLL_INTERVAL_MS);
      const views = await lookUp(this.client, open);
      open = open.filter((_, i) => views[i]?.hold?.status === 'pending');
    }
  }
}

function withExpiryAsTimeout(row: ImportRow): ImportRow {
  const { transfer } = row;
  return transfer && isExpiry(transfer) ? { ...row, transfer: { ...transfer, kind: 'adjust', timeoutMs: 1 } } : row;
}
