/** The `daily-balances` command. */
import { type Command } from 'commander';
import { type DailyBalance, type DailyBalancePage, type TimeBasis } from '../../../client';
import { WILDCARD } from '../../../ledger/accounting/name-pattern';
import { definedFields } from '../../../platform/values';
import { addConsistencyOptions, consistencyOf, type ConsistencyOptions } from '../consistency';
import { chosenLedger } from '../ledger-choice';
import { oneOf, type Session } from '../session';
import { throwIfInterrupted } from '../terminal';
import { TIME_BASES } from './transfers';

interface DailyBalanceFlags extends ConsistencyOptions {
  readonly from: string;
  readonly to?: string;
  readonly timeZone?: string;
  readonly by: TimeBasis;
  readonly ledger?: string;
}

export function addDailyBalancesCommand(program: Command, session: () => Session): void {
  addConsistencyOptions(
    program
      .command('daily-balances')
      .description('list the closing balance of each day')
      .argument('<name>', "account, or a pattern such as 'sellers:*:payable' whose accounts are summed")
      .requiredOption('--from <day>', 'first day, such as 2024-05-01')
      .option('--to <day>', 'day after the last one (default: tomorrow)')
      .option(
        '--time-zone <name>',
        'zone whose midnight ends each day, such as America/New_York (default: $LEDGER_TIME_ZONE, or that of the ledger)',
      )
      .option(
        '--by <basis>',
        `which time of a transfer counts: ${TIME_BASES.join(', ')}`,
        oneOf('--by', TIME_BASES),
        'effective',
      )
      .option('--ledger <code>', 'ledger of a pattern (default: the only one)'),
  ).action((name: string, flags: DailyBalanceFlags) => printDailyBalances(session(), name, flags));
}

async function printDailyBalances(session: Session, name: string, flags: DailyBalanceFlags): Promise<void> {
  const { from, to, timeZone, by } = flags;
  const range = { from, by, ...definedFields({ to, timeZone }), consistency: consistencyOf(flags), pageSize: 1_000 };
  await session.connected(async (client) => {
    const isPattern = name.includes(WILDCARD) || flags.ledger !== undefined;
    const accounts = isPattern
      ? { pattern: name, ledger: flags.ledger ?? (await chosenLedger(client, undefined)).code }
      : name;
    const days: DailyBalance[] = [];
    let page: DailyBalancePage | undefined;
    do {
      throwIfInterrupted(session.terminal);
      page = await client.accounting.dailyBalances(accounts, { ...range, pageToken: page?.nextPageToken ?? '' });
      days.push(...page.days);
    } while (page.nextPageToken !== '');
    session.output.list(
      { ledger: page.ledger, days },
      ['day', 'posted', 'debits', 'credits'],
      days.map(({ day, posted, debitsPosted, creditsPosted }) => [day, posted, debitsPosted, creditsPosted]),
    );
  });
}
