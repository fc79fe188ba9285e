/** The `settle` command, which charges the cost of a job for which money was reserved. */
import { type Command } from 'commander';
import { type SettleInput } from '../../../client';
import { addUserDataOptions, wholeNumberParser } from '../arguments';
import { type Session } from '../session';
import { CommandRefusedError, UsageError } from '../terminal';
import { TIME_ZONE_OPTION } from '../zoned-times';
import { balanceJson } from '../balance-output';
import { addPartyOptions, partiesOf, type PartyOptions, printLegs } from './flows';
import { commonInput, type CommonOptions } from './transfers';

export function addSettleCommand(program: Command, session: () => Session): void {
  const command = program
    .command('settle')
    .description('charge the cost of a job once: post its reservation, release what is left, and force the rest')
    .argument('<reservation>', 'id of a hold, or of a send with holds, which also needs its --from and --to')
    .argument('<cost>', 'a decimal, which may be zero, or more than is reserved');
  addPartyOptions(command, 'option').option(
    '--code <number>',
    'any 32-bit number',
    wholeNumberParser('--code', 0, 2 ** 32 - 1),
  );
  addUserDataOptions(command)
    .option('--effective-time <time>', 'when the settlement counts as having happened')
    .option(...TIME_ZONE_OPTION)
    .option('--return-balances', 'also show the balances as of this write')
    .option('--dry-run', 'show the result and the resulting balances without changing anything', false)
    .action((reservation: string, cost: string, options: CommonOptions & PartyOptions) => {
      if (options.keep && !options.from) throw new UsageError('--keep: there is no source; add --from and --to');
      const input = { ...commonInput(options), cost, ...partiesOf(options), dryRun: options.dryRun === true };
      return runSettlement(session(), reservation, input);
    });
}

async function runSettlement(session: Session, reservation: string, input: SettleInput): Promise<void> {
  const { output } = session;
  const { dryRun } = input;
  const settlement = await session.withClient((client) => client.settle(reservation, input));
  const { result, message, replayed, posted, sent, transactions } = settlement;
  const listed = transactions.map((one) => ({ ...one, balances: one.balances.map(balanceJson) }));
  const legs = {
    transfers: transactions.flatMap((one) => one.transfers),
    balances: transactions.at(-1)?.balances ?? [],
  };
  printLegs(output, { ...settlement, dryRun, transactions: listed }, legs, dryRun);
  if (result !== 'ok') throw new CommandRefusedError(result, message);
  if (dryRun || output.json) return;
  output.note(
    `transaction ${transactions[0]?.id}${replayed ? ', a repeat' : ''}: posted ${posted}, and sent ${sent} with force`,
  );
}
