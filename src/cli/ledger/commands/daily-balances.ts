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

/** A day is over in every time zone this long after it began in UTC. */
const LATEST_END_OF_DAY_MS = 36 * 3_600_000;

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
        'zone whose midnight ends each day, such as America/New_York (default: $LEDGER_TIME_ZONE, or UTC)',
      )
      .option(
        '--by <basis>',
        `which time of a transfer counts: ${TIME_BASES.join(', ')}`,
        oneOf('--by', TIME_BASES),
        'posting',
      )
      .option('--ledger <code>', 'ledger of a pattern (default: the only one)'),
  ).action((name: string, flags: DailyBalanceFlags) => printDailyBalances(session(), name, flags));
}

/** Whether `read` gives another balance for one of the days. Without a note, a backdated month would just look empty. */
async function hasOtherBalances(
  days: readonly DailyBalance[],
  read: (pageToken: string) => Promise<DailyBalancePage>,
): Promise<boolean> {
  const shown = new Map(days.map(({ day, posted }) => [day, posted]));
  for (let page = await read(''); ; page = await read(page.nextPageToken)) {
    if (page.days.some(({ day, posted }) => (shown.get(day) ?? posted) !== posted)) return true;
    if (page.nextPageToken === '') return false;
  }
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
    const other = by === 'posting' ? 'effective' : 'posting';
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
    const readOther = (pageToken: string): Promise<DailyBalancePage> => {
      throwIfInterrupted(session.terminal);
      return client.accounting.dailyBalances(accounts, { ...range, by: other, pageToken });
    };
    // New transfers can change a day that is not over between the two reads.
    const pastDays = days.filter(({ day }) => Date.parse(day) + LATEST_END_OF_DAY_MS <= Date.now());
    if (pastDays.length > 0 && (await hasOtherBalances(pastDays, readOther)))
      session.output.note(`This range is by ${by} time. With --by ${other}, it has other balances.`);
  });
}
