/** Runs `--dry-run` requests and prints their results. */
import { type DryRunInput, type DryRunOutcome } from '../../client';
import { balanceJson } from './balance-output';
import { amountCell, type Output } from './output';
import { type Session } from './session';
import { CommandRefusedError } from './terminal';

/**
 * Runs a dry run and prints the outcomes. If a transfer would be refused, the command fails just as it would without
 * `--dry-run`.
 */
export async function runDryRun(session: Session, items: DryRunInput): Promise<void> {
  const outcome = await session.withClient((client) => client.dryRun(items));
  const { transfers, balances, position } = outcome;
  if (session.output.json) {
    session.output.document({ dryRun: true, transfers, balances: balances.map(balanceJson), ...position });
  } else {
    session.output.list(
      {},
      ['id', 'would be', 'moved', 'held'],
      transfers.map(({ id, result, amountMoved, amountHeld }) => [
        id,
        result,
        amountCell(amountMoved),
        amountCell(amountHeld),
      ]),
    );
    printBalances(session.output, outcome);
  }
  const refusedTransfer = transfers.find(({ result }) => result !== 'ok' && result !== 'linked_transfer_failed');
  if (refusedTransfer) throw new CommandRefusedError(refusedTransfer.result, refusedTransfer.message);
}

/**
 * Prints the resulting balances as a table.
 * @param omitted number of accounts that are not shown
 */
export function printBalances(
  output: Output,
  { balances, position }: Pick<DryRunOutcome, 'balances'> & Partial<Pick<DryRunOutcome, 'position'>>,
  omitted = 0,
): void {
  const hasSpendable = balances.some(({ spendable }) => spendable !== undefined);
  output.line('');
  output.list(
    {},
    ['account', 'ledger', 'posted', 'available', 'held', ...(hasSpendable ? ['spendable'] : [])],
    balances.map(({ account, ledger, posted, available, debitsPending, spendable }) => [
      account,
      ledger,
      posted,
      available ?? 'no limit',
      debitsPending,
      ...(hasSpendable ? [spendable] : []),
    ]),
  );
  if (omitted > 0) output.line(`and ${omitted} more accounts; --output json has all of them`);
  output.note(`a dry run${position ? ` on the state at offset ${position.offset}` : ''}: nothing was done`);
}
