/** The `stream` subcommands: create, list, describe, set-retention, delete, reset-consumer and delete-consumer. */
import { type Command } from 'commander';
import { type ConsumerStart, type StreamDescription, type StreamRetention, type StreamView } from '../../../client';
import { parseSize } from '../../../node/config/units';
import { definedFields } from '../../../platform/values';
import { durationMs, wholeNumberParser } from '../arguments';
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
    .description('replace both retention limits of a stream')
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
    .description('show the nodes and offsets of each partition of a stream, and the lag of its consumers')
    .argument('[name]', 'stream name (default: the ledger log)')
    .action((name: string | undefined) => describe(session(), name));
  stream
    .command('delete')
    .description('delete a stream with all its records')
    .argument('<name>', 'stream name')
    .action((name: string) => remove(session(), name));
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
  consumerCommand('delete-consumer', 'delete a consumer that has no members').action(
    (consumer: string, flags: ConsumerFlags) => deleteConsumer(session(), consumer, flags),
  );
}

function addRetentionOptions(command: Command): Command {
  return command
    .option('--retention-bytes <size>', 'trim each partition to this size, such as 10GiB', parseSize)
    .option('--retention-age <duration>', 'delete records that are older, such as 7d', (value) =>
      durationMs('--retention-age', value, Infinity),
    );
}

function retentionOf({ retentionBytes, retentionAge }: RetentionFlags): StreamRetention {
  if (retentionBytes === 0) throw new UsageError('--retention-bytes: give at least 1MiB, or leave the flag out');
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
  printStream(session, await session.withClient((client) => client.stream(name).setRetention(limits)));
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
function printConsumers(output: Output, { positions }: StreamDescription): void {
  const consumers = [...new Set(positions.map(({ consumer }) => consumer))];
  if (consumers.length === 0) return;
  output.line('');
  output.list(
    {},
    ['consumer', 'lag', 'by partition'],
    consumers.map((consumer) => {
      const lags = positions.filter((position) => position.consumer === consumer).map(({ lag }) => lag);
      return [consumer, lags.reduce((sum, lag) => sum + lag, 0), lags.join(', ')];
    }),
  );
}

async function remove(session: Session, name: string): Promise<void> {
  await session.withClient((client) => client.deleteStream(name));
  session.output.record({ deleted: name }, [['deleted', name]]);
}
