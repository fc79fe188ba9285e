/** The `stream` subcommands, which manage streams and their named consumers. */
import { type Command } from 'commander';
import {
  type ConsumerFilter,
  type ConsumerStart,
  type ConsumerUpdate,
  type EventTypePattern,
  type StreamDescription,
  type StreamRetention,
  type StreamView,
} from '../../../client';
import { parseSize } from '../../../node/config/units';
import { definedFields } from '../../../platform/values';
import { collectRepeated, durationMs, wholeNumberParser } from '../arguments';
import { addZoneOfStart, readStart } from '../consumer-start';
import { type Output, timeText } from '../output';
import { type Session } from '../session';
import { UsageError } from '../terminal';

interface ConsumerFlags {
  readonly stream?: string;
}

interface RetentionFlags {
  readonly retentionBytes?: number;
  readonly retentionAge?: number;
}

interface CreateFlags extends RetentionFlags {
  readonly partitions: number;
}

interface ResetFlags extends ConsumerFlags {
  readonly to: ConsumerStart | number;
  readonly partition?: number;
}

interface UpdateFlags extends ConsumerFlags {
  readonly records: boolean;
  readonly events: boolean;
  readonly clearFilter: boolean;
  readonly type?: readonly EventTypePattern[];
  readonly account?: readonly string[];
  readonly ledger?: readonly string[];
  readonly maxAge?: ConsumerUpdate['maxAgeMs'];
}

export function addStreamCommands(program: Command, session: () => Session): void {
  const stream = program
    .command('stream')
    .description('manage streams: separate logs, each with one or more partitions');
  addRetentionOptions(stream.command('create'))
    .description('create a stream; repeating the command has no effect')
    .argument('<name>', '1 to 128 letters, digits, ".", "_" and "-"')
    .option(
      '--partitions <number>',
      'number of partitions, which cannot be changed later; records with the same key go to the same partition',
      wholeNumberParser('--partitions', 1, 1024),
      1,
    )
    .action((name: string, flags: CreateFlags) => create(session(), name, flags));
  addRetentionOptions(stream.command('set-retention'))
    .description('change the given retention limits of a stream, and keep the other')
    .argument('<name>', 'stream name')
    .option('--default', 'follow the retention flags of the nodes again', false)
    .action((name: string, flags: RetentionFlags & { default: boolean }) =>
      setRetention(session(), name, retentionOf(flags), flags.default),
    );
  stream
    .command('list')
    .description('list the streams')
    .action(() => list(session()));
  stream
    .command('describe')
    .description('show the nodes and offsets of each partition of a stream, and the state of its consumers')
    .argument('[name]', 'stream name (default: the ledger log)')
    .action((name: string | undefined) => describe(session(), name));
  stream
    .command('delete')
    .description('delete a stream with all its records')
    .argument('<name>', 'stream name')
    .action((name: string) => remove(session(), name));
  addConsumerCommands(stream, session);
}

function addConsumerCommands(stream: Command, session: () => Session): void {
  const consumerCommand = (name: string, description: string): Command =>
    stream
      .command(name)
      .description(description)
      .argument('<consumer>', 'consumer name, as given to consume --group')
      .option('--stream <name>', 'stream that the consumer reads (default: the ledger log)');
  addZoneOfStart(
    consumerCommand(
      'reset-consumer',
      'reset a consumer that has no members, so that it reads records again or skips them',
    ),
    'to',
  )
    .requiredOption(
      '--to <position>',
      'earliest, latest, a time, or the offset of the next record to read',
      resetTarget,
    )
    .option('--partition <number>', 'only in this partition', wholeNumberParser('--partition', 0, 2 ** 32 - 1))
    .action((consumer: string, flags: ResetFlags) => resetConsumer(session(), consumer, flags));
  consumerCommand('update-consumer', 'change the filter of a consumer, or how long its records may wait')
    .option('--records', 'the members read all records, as consume --group does', false)
    .option('--events', 'the members read events; those with another filter are ended', false)
    .option('--type <type>', 'with --events: only this type, such as transfer.posted; can be repeated', collectRepeated)
    .option('--account <name>', 'with --events: only this account or pattern; can be repeated', collectRepeated)
    .option('--ledger <code>', 'with --events: only this ledger; can be repeated', collectRepeated)
    .option('--clear-filter', 'with --events: remove the filters that this command does not give', false)
    .option(
      '--max-age <duration>',
      'health reports the consumer once a record has waited for this long: such as 26h, off or default',
      maxAgeOf,
    )
    .action((consumer: string, flags: UpdateFlags) => updateConsumer(session(), consumer, flags));
  consumerCommand('delete-consumer', 'delete a consumer that has no members').action(
    (consumer: string, flags: ConsumerFlags) => deleteConsumer(session(), consumer, flags),
  );
}

function addRetentionOptions(command: Command): Command {
  return command
    .option('--retention-bytes <size>', 'trim each partition to this size, such as 10GiB, or none', retentionBytesOf)
    .option('--retention-age <duration>', 'delete records that are older, such as 7d, or none', (value) =>
      value === 'none' ? 0 : durationMs('--retention-age', value, Infinity),
    );
}

function retentionBytesOf(value: string): number {
  if (value === 'none') return 0;
  const bytes = parseSize(value);
  if (bytes === 0) throw new UsageError('--retention-bytes: give at least 1MiB, or none');
  return bytes;
}

function retentionOf({ retentionBytes, retentionAge }: RetentionFlags): StreamRetention {
  return definedFields({ retentionBytes, retentionMs: retentionAge });
}

/** Returns no row for a stream that follows the flags of the nodes. */
function retentionRows({ retentionBytes, retentionMs }: StreamRetention): [string, string][] {
  const limits = [retentionBytes && `${retentionBytes} bytes per partition`, retentionMs && `${retentionMs / 1_000} s`];
  return limits.some(Boolean) ? [['retention', limits.filter(Boolean).join(', ')]] : [];
}

function resetTarget(value: string): ResetFlags['to'] {
  const start = readStart(value);
  if (start !== undefined) return start;
  if (/^\d{1,15}$/.test(value)) return Number(value);
  throw new UsageError(`--to: "${value}" is not a position: write earliest, latest, a time or an offset`);
}

async function resetConsumer(session: Session, consumer: string, { stream, to, partition }: ResetFlags): Promise<void> {
  const options = partition === undefined ? {} : { partition };
  const positions = await session.withClient((client) => client.stream(stream).resetConsumer(consumer, to, options));
  session.output.list(
    { positions },
    ['partition', 'next offset', 'lag'],
    positions.map((position) => [position.partition, position.nextOffset, position.lag]),
  );
}

function maxAgeOf(value: string): UpdateFlags['maxAge'] {
  if (value === 'default') return value;
  return value === 'off' ? 0 : durationMs('--max-age', value, Infinity);
}

function filterOf({ records, events, type, account, ledger, clearFilter }: UpdateFlags): ConsumerFilter | undefined {
  if (records && events) throw new UsageError('give either --records or --events');
  if (events) return definedFields({ types: type, accounts: account, ledgers: ledger });
  if (type ?? account ?? ledger ?? clearFilter)
    throw new UsageError('--type, --account, --ledger and --clear-filter change a filter of events: add --events');
  return records ? 'records' : undefined;
}

async function updateConsumer(session: Session, consumer: string, flags: UpdateFlags): Promise<void> {
  const filter = filterOf(flags);
  const lists =
    flags.clearFilter && typeof filter === 'object'
      ? (['types', 'accounts', 'ledgers'] as const).filter((list) => !filter[list])
      : [];
  const update = { filter, maxAgeMs: flags.maxAge, ...(lists.length > 0 && { clearFilter: lists }) };
  if ((update.filter ?? update.maxAgeMs) === undefined) throw new UsageError('give --records, --events or --max-age');
  await session.withClient((client) => client.stream(flags.stream).updateConsumer(consumer, update));
  session.output.record({ updated: consumer }, [['updated', consumer]]);
}

async function deleteConsumer(session: Session, consumer: string, { stream }: ConsumerFlags): Promise<void> {
  await session.withClient((client) => client.stream(stream).deleteConsumer(consumer));
  session.output.record({ deleted: consumer }, [['deleted', consumer]]);
}

async function create(session: Session, name: string, flags: CreateFlags): Promise<void> {
  const retention = retentionOf(flags);
  printStream(session, await session.withClient((client) => client.createStream(name, flags.partitions, retention)));
}

async function setRetention(
  session: Session,
  name: string,
  limits: StreamRetention,
  isDefault: boolean,
): Promise<void> {
  const hasLimit = Object.keys(limits).length > 0;
  if (hasLimit === isDefault)
    throw new UsageError('give --retention-bytes, --retention-age or both, or else --default');
  const change = isDefault ? { retentionBytes: 0, retentionMs: 0 } : limits;
  printStream(session, await session.withClient((client) => client.stream(name).setRetention(change)));
}

function printStream({ output }: Session, stream: StreamView): void {
  output.record(stream, [
    ['name', stream.name],
    ['partitions', stream.partitions],
    ['created', timeText(stream.createdAt)],
    ...retentionRows(stream),
  ]);
}

async function list(session: Session): Promise<void> {
  const streams = await session.withClient((client) => client.streams());
  session.output.list(
    { streams },
    ['name', 'partitions', 'created'],
    streams.map(({ name, partitions, createdAt }) => [name, partitions, timeText(createdAt)]),
  );
}

async function describe(session: Session, name: string | undefined): Promise<void> {
  const stream = await session.withClient((client) => client.describeStream(name));
  session.output.list(
    stream,
    ['partition', 'leader', 'nodes', 'first offset', 'next offset'],
    stream.partitions.map(({ partition, leader, members, firstOffset, nextOffset }) => [
      partition,
      leader || undefined,
      members.join(', '),
      firstOffset,
      nextOffset,
    ]),
  );
  if (session.output.format !== 'table') return;
  for (const row of retentionRows(stream)) session.output.line(`\n${row.join(': ')}`);
  printConsumers(session.output, stream);
}

/** Prints one line for each consumer of the stream. */
function printConsumers(output: Output, { positions, consumers }: StreamDescription): void {
  if (positions.length === 0) return;
  const views = new Map(consumers.map((view) => [view.name, view]));
  output.line('');
  output.list(
    {},
    ['consumer', 'lag', 'by partition', 'oldest unprocessed', 'max age', 'members', 'filter'],
    [...Map.groupBy(positions, ({ consumer }) => consumer)].map(([consumer, own]) => {
      const lags = own.map(({ lag }) => lag);
      const start = [consumer, lags.reduce((sum, lag) => sum + lag, 0), lags.join(', ')];
      // A server before version 0.9 describes only the positions.
      const view = views.get(consumer);
      if (!view) return [...start, undefined, undefined, undefined, undefined];
      const { oldestUnprocessedAgeMs: ageMs, maxAgeMs, members, filter } = view;
      const nodes = [...new Set(members.map(({ node }) => node))].sort();
      return [
        ...start,
        ageMs === 0 ? undefined : ageText(ageMs),
        maxAgeMs === undefined ? 'default' : maxAgeMs === 0 ? 'off' : ageText(maxAgeMs),
        members.length === 0 ? 'none' : `${members.length} on ${nodes.join(', ')}`,
        filter && filterText(filter),
      ];
    }),
  );
}

/** Returns the two largest units, as in `3d 2h`. */
function ageText(ms: number): string {
  const seconds = Math.floor(ms / 1_000);
  const counts = [seconds / 86_400, (seconds / 3_600) % 24, (seconds / 60) % 60, seconds % 60].map(Math.floor);
  const parts = counts.flatMap((count, i) => (count > 0 ? [`${count}${'dhms'[i]}`] : []));
  return parts.slice(0, 2).join(' ') || `${ms}ms`;
}

function filterText(filter: ConsumerFilter): string {
  if (filter === 'records') return filter;
  const lists = Object.entries(filter).flatMap(([name, items]) =>
    items?.length ? [`${name} ${items.join(', ')}`] : [],
  );
  return ['events', ...lists].join('; ');
}

async function remove(session: Session, name: string): Promise<void> {
  await session.withClient((client) => client.deleteStream(name));
  session.output.record({ deleted: name }, [['deleted', name]]);
}
