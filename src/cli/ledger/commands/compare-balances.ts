/** The `compare-balances` command, which checks the ledger against the balances of another system. */
import { type Command } from 'commander';
import { type CompareFlags } from '../compare-balances';
import { addAmountTableOptions } from '../import/import-options';
import { oneOf, type Session } from '../session';
import { BEFORE_OPTION, TIME_ZONE_OPTION } from '../zoned-times';

export function addCompareBalancesCommand(program: Command, session: () => Session): void {
  const command = program
    .command('compare-balances')
    .description('compare a file of expected balances with the ledger, and exit with 1 if any differ')
    .argument('<file>', 'CSV or .xlsx with the columns account and balance, or "-" for stdin')
    .option('--ledger <code>', 'ledger of the accounts (default: as in the file, or that of each account)')
    .option('--only-listed', 'do not expect a balance of zero in the other accounts of the same ledgers', false)
    .option('--at <time|offset>', 'point in the past (default: now)')
    .option(...BEFORE_OPTION)
    .option(...TIME_ZONE_OPTION)
    .option(
      '--by <basis>',
      'which time of a transfer --at or --before refers to: posting or effective',
      oneOf('--by', ['posting', 'effective']),
      'effective',
    );
  addAmountTableOptions(command).action(async (file: string, flags: CompareFlags) => {
    // Loaded lazily, so that the readers of files do not slow down the startup of other commands.
    const { compareBalances } = await import('../compare-balances.js');
    await compareBalances(session(), file, flags);
  });
}
