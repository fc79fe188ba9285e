/** The `watch` command: prints balances whenever they change. */
import { type Command } from 'commander';
import { type BalanceChanges } from '../../../client';
import { wholeNumberParser } from '../arguments';
import { addConsistencyOptions, type ConsistencyOptions, consistencyOf } from '../consistency';
import { type Output } from '../output';
import { printable } from '../../../text/printable';
import { type Session } from '../session';
import { balanceJson } from '../balance-output';

interface WatchFlags extends ConsistencyOptions {
  readonly count?: number;
}

export function addWatchCommand(program: Command, session: () => Session): void {
  const command = program
    .command('watch')
    .description('print balances now and after each change, until Ctrl-C')
    .argument('<name...>', 'the accounts');
  addConsistencyOptions(command)
    .option('--count <n>', 'exit after this many updates', wholeNumberParser('--count', 1, 2 ** 31 - 1))
    .action((names: string[], flags: WatchFlags) => {
      // A token implies --consistency at-least.
      const impliesAtLeast = flags.token !== undefined && command.getOptionValueSource('consistency') === 'default';
      return watch(session(), names, impliesAtLeast ? { ...flags, consistency: 'at-least' } : flags);
    });
}

/**
 * Prints the balances whenever they change. The consistency options apply only to the first response, because each
 * later response is newer than the first.
 */
async function watch(session: Session, names: readonly string[], flags: WatchFlags): Promise<void> {
  const { output, terminal } = session;
  const consistency = consistencyOf(flags);
  await session.connected(async (client) => {
    const { count = Infinity } = flags;
    let updateCount = 0;
    for await (const changes of client.watchBalances(names, { signal: terminal.signal, consistency })) {
      print(output, changes);
      if (++updateCount >= count) return;
    }
  });
}

function print(output: Output, { balances, position }: BalanceChanges): void {
  if (output.json) {
    output.document({ balances: balances.map(balanceJson), ...position });
    return;
  }
  for (const { account, posted, available = 'no limit', ledger } of balances) {
    const balanceText = ledger === '' ? 'no such account yet' : `${posted} ${ledger}  available ${available}`;
    output.line(`${position.offset}  ${printable(account)}  ${balanceText}`);
  }
}
