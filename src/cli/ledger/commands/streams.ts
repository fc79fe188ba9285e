/** The `stream` subcommands: create, list, describe, delete, reset-consumer and delete-consumer. */
import { type Command } from 'commander';
import { type StreamDescription } from '../../../client';
import { wholeNumberParser } from '../arguments';
import { type Output, timeText } from '../output';
import { type Session } from '../session';
import { UsageError } from '../terminal';

interface ConsumerFlags {
  readonly stream?: string;
}

interface ResetFlags extends ConsumerFlags {
  readonly to: 'earliest' | 'latest' | number;
  readonly partition?: number;
}

export function addStreamCommands(program: Command, session: () => Session): void {
  const stream = program
    .command('stream')
    .description('manage streams: separate logs, each with one or more partitions');
  stream
    .command('create')
    .description('create a stream; repeating the command has no effect')
    .argument('<name>', '1 to 128 letters, digits, ".", "_" and "-"')
    .option(
      '--partitions <number>',
      'number of partitions, which cannot be changed later; records with the same key go to the same partition',
      wholeNumberParser('--partitions', 1, 1024),
      1,
    )
    .action((name: string, { partitions }: { partitions: number }) => create(session(), name, partitions));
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
  consumerCommand(
    'reset-consumer',
    'reset a consumer that has no members, so that it reads records again or skips them',
  )
    .requiredOption('--to <position>', 'earliest, latest, or the offset of the next record to read', resetTarget)
    .option('--partition <number>', 'only in this partition', wholeNumberParser('--partition', 0, 2 ** 32 - 1))
    .action((consumer: string, flags: ResetFlags) => resetConsumer(session(), consumer, flags));
  consumerCommand('delete-consumer', 'delete a consumer that has no members').action(
    (consumer: string, flags: ConsumerFlags) => deleteConsumer(session(), consumer, flags),
  );
}

function resetTarget(value: string): ResetFlags['to'] {
  if (value === 'earliest' || value === 'latest') return value;
  if (/^\d{1,15}$/.test(value)) return Number(value);
  throw new UsageError(`--to: "${value}" is not a position: write earliest, latest or an offset`);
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

async function create(session: Session, name: string, partitions: number): Promise<void> {
  const stream = await session.withClient((client) => client.createStream(name, partitions));
  session.output.record(stream, [
    ['name', stream.name],
    ['partitions', stream.partitions],
    ['created', timeText(stream.createdAt)],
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
  if (session.output.format === 'table') printConsumers(session.output, stream);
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
