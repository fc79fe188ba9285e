/** The `events` command. */
import { type Command } from 'commander';
import { type ConsumerStart, type EventTypePattern, type LedgerClient, type LedgerEvent } from '../../../client';
import { definedFields } from '../../../platform/values';
import { UsageError } from '../../../errors/command-errors';
import { collectRepeated } from '../arguments';
import { addZoneOfStart, startOption } from '../consumer-start';
import type { Session } from '../session';

interface EventFlags {
  readonly after?: string;
  readonly start?: ConsumerStart;
  readonly group?: string;
  readonly follow: boolean;
  readonly newestFirst: boolean;
  readonly type?: readonly EventTypePattern[];
  readonly account?: readonly string[];
  readonly ledger?: readonly string[];
}

export function addEventsCommand(program: Command, session: () => Session): void {
  addZoneOfStart(program.command('events'))
    .description('print one event for each request, as lines of JSON, oldest first')
    .option('--after <cursor>', 'continue after the event with this cursor')
    .addOption(startOption('where the events or a new --group begin'))
    .option('--newest-first', 'print the newest event first, and end at --start', false)
    .option('--follow', 'keep waiting for new events until Ctrl-C', false)
    .option('--group <name>', 'join this named consumer, which stores the position; implies --follow')
    .option('--type <type>', 'only this type, such as transfer.posted or "account.*"; can be repeated', collectRepeated)
    .option(
      '--account <name>',
      'only events about this account, or a pattern such as "wallets:*"; can be repeated',
      collectRepeated,
    )
    .option('--ledger <code>', 'only events of this ledger; can be repeated', collectRepeated)
    .action((flags: EventFlags) => printEvents(session(), flags));
}

async function printEvents(session: Session, flags: EventFlags): Promise<void> {
  if (flags.newestFirst && (flags.follow || flags.group !== undefined || flags.start === 'latest'))
    throw new UsageError('--newest-first: it lists past events; leave out --follow, --group and --start latest');
  if (!flags.newestFirst && flags.after !== undefined && (flags.start ?? flags.group) !== undefined)
    throw new UsageError('--after: the cursor says where to begin; leave out --start and --group');
  await session.connected(async (client) => {
    let count = 0;
    for await (const event of eventsOf(client, flags, session.terminal.signal)) {
      session.clearProgressForOutput();
      session.output.document(event);
      session.reportPrinted(++count, 'events');
    }
  });
}

async function* eventsOf(
  { events }: LedgerClient<'return'>,
  flags: EventFlags,
  signal: AbortSignal,
): AsyncGenerator<LedgerEvent, void> {
  const { start = 'earliest', group, newestFirst } = flags;
  const options = { ...definedFields({ types: flags.type, accounts: flags.account, ledgers: flags.ledger }), signal };
  if (group !== undefined) return yield* events.join(group, { ...options, start });
  const fromTime = typeof start === 'object' ? start.time : undefined;
  let position = definedFields({ after: start === 'latest' ? start : flags.after, fromTime });
  if (flags.follow) return yield* events.watch({ ...options, ...position });
  for (let hasMore = true; hasMore && !signal.aborted;) {
    const page = await events.list({ ...options, ...position, newestFirst, pageSize: 1000 });
    yield* page.events;
    position = definedFields({ after: page.nextCursor, fromTime: newestFirst ? fromTime : undefined });
    ({ hasMore } = page);
  }
}
