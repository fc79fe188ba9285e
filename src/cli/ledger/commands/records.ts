/** The `produce` and `consume` commands. */
import { type Command } from 'commander';
import {
  type AssignedPartition,
  type ConsumeOptions,
  type ConsumerStart,
  decodeLedgerRecord,
  type LedgerClient,
  type RecordView,
  type StreamValue,
  type Value,
} from '../../../client';
import { definedFields } from '../../../platform/values';
import { wholeNumberParser } from '../arguments';
import { LEDGER_RECORD_TYPE, recordJson } from '../../record-json';
import { ConsumerEndWatcher } from '../consumer-end-watcher';
import { addZoneOfStart, startOption } from '../consumer-start';
import { linesOf } from '../line-splitter';
import { parseProcessingTimeout } from '../processing-timeout-flag';
import { type Session } from '../session';
import { UsageError } from '../terminal';
import { addFilterOptions, filterOf, type RecordFilterFlags } from '../record-filter';

interface ProduceFlags {
  readonly stream?: string;
  readonly partition?: number;
  readonly id?: string;
}

/** Options that choose the partition of a record and deduplicate it. */
interface Placement {
  readonly partition?: number | undefined;
  readonly key?: string | undefined;
  readonly idempotencyKey?: string | undefined;
}

interface ConsumeFlags extends RecordFilterFlags {
  readonly stream?: string;
  readonly partition?: number;
  /** Name of the consumer to join. */
  readonly group?: string;
  readonly processingTimeout?: number;
  readonly start?: ConsumerStart;
  readonly from?: number;
  readonly follow: boolean;
  readonly limit?: number;
}

const parsePartition = wholeNumberParser('--partition', 0, 2 ** 32 - 1);

export function addRecordCommands(program: Command, session: () => Session): void {
  program
    .command('produce')
    .description('append a value, or each line of stdin, and print the offsets')
    .argument('[value]', 'the value (default, or "-": the lines of stdin)')
    .option('--key <key>', 'record key, such as an order id (with --cert, this is the private key file instead)')
    .option(
      '--id <id>',
      'idempotency key: for one day, repeating the command appends nothing, and a different value is refused',
    )
    .option('--stream <name>', 'stream to append to (default: the ledger log)')
    .option('--partition <number>', 'partition to append to (default: chosen by key, or round-robin)', parsePartition)
    .action((value: string | undefined, options: ProduceFlags) => produce(session(), value, options));
  const command = addZoneOfStart(program.command('consume'))
    .description('print records of the log; ledger records are printed as JSON')
    .option('--stream <name>', 'stream to read (default: the ledger log)')
    .option('--partition <number>', 'read only this partition', parsePartition)
    .option(
      '--group <name>',
      'join this named consumer: share the partitions with its other members and resume from its saved position',
    )
    .option(
      '--processing-timeout <duration>',
      'with --group: other members take over if the output is blocked for this long (default: 30s)',
      parseProcessingTimeout,
    )
    .option(
      '--from <offset>',
      'first offset (default: the oldest retained offset)',
      wholeNumberParser('--from', 0, 2 ** 53 - 1),
    )
    .addOption(startOption())
    .option(
      '--limit <n>',
      'stop after this many records; with --group, only these count as processed',
      wholeNumberParser('--limit', 1, 2 ** 53 - 1),
    )
    .option('--follow', 'keep waiting for new records until Ctrl-C', false);
  addFilterOptions(command)
    .option(
      '--type <number>',
      'only records of this type: 0 for values, 1 for ledger records',
      wholeNumberParser('--type', 0, 1),
    )
    .action((options: ConsumeFlags) => {
      if (options.group !== undefined) return consumeInGroup(session(), options.group, options);
      if (options.processingTimeout !== undefined) throw new UsageError('--processing-timeout: name a --group too');
      if (options.start !== undefined) throw new UsageError('--start: name a --group too');
      return consume(session(), options);
    });
}

async function produce(session: Session, value: string | undefined, flags: ProduceFlags): Promise<void> {
  const { output, terminal } = session;
  const { stream: name, partition, id } = flags;
  if (name === undefined && partition !== undefined) {
    throw new UsageError('--partition: name a --stream too; records go only to partition 0 of the default stream');
  }
  const key = session.takeRecordKey();
  const isSingleValue = value !== undefined && value !== '-';
  if (id !== undefined && !isSingleValue)
    throw new UsageError('--id needs a value argument; with stdin, all lines would get the same id');
  const placement = definedFields({ partition, key, idempotencyKey: id });
  let count = 0;
  const print = (at: { readonly offset: number }): void => {
    if (output.json) output.document(at);
    else output.line(String(at.offset));
    session.reportPrinted(++count, 'records');
  };
  terminal.continueIfStdoutCloses();
  await session.connected(async (client) => {
    const stream = name === undefined ? undefined : client.stream(name);
    if (isSingleValue) {
      const append = async () =>
        stream ? stream.produce(value, placement) : { offset: await client.produce(value, placement) };
      return print(await session.waiting('waiting for the response', append));
    }
    const lines = withPlacement(linesOf(terminal.stdin as AsyncIterable<Buffer | string>), placement);
    if (stream) for await (const at of stream.produceAll(lines)) print(at);
    else for await (const offset of client.produceStream(lines)) print({ offset });
  });
}

async function* withPlacement(
  values: AsyncIterable<Value>,
  placement: Placement,
): AsyncGenerator<StreamValue, void, undefined> {
  for await (const value of values) yield { ...placement, value };
}

/** Counts the printed records for `--limit`. */
class RecordLimit {
  count = 0;
  /** Aborted when the limit is reached or the user interrupts the command. */
  readonly signal: AbortSignal;
  private readonly reached = new AbortController();

  constructor(
    { terminal }: Session,
    private readonly limit = Infinity,
  ) {
    this.signal = AbortSignal.any([terminal.signal, this.reached.signal]);
  }

  /** Counts a record. Returns false if it is beyond the limit, which partitions that are read together can cause. */
  take(): boolean {
    if (this.count === this.limit) return false;
    if (++this.count === this.limit) this.reached.abort();
    return true;
  }
}

/**
 * Reads a stream. Without --partition, it reads the partitions one after another, or concurrently if --follow is
 * given.
 */
async function consume(session: Session, options: ConsumeFlags): Promise<void> {
  const { stream: name, follow } = options;
  await session.connected(async (client) => {
    const stream = client.stream(name);
    const limit = new RecordLimit(session, options.limit);
    const { partitions, ...identity } = await partitionsOf(client, options);
    if (options.from !== undefined && partitions.length > 1) {
      throw new UsageError(
        `--from: name a --partition too, because each of the ${partitions.length} has its own offsets`,
      );
    }
    const showsPartition = name !== undefined || options.partition !== undefined || partitions.length > 1;
    const read = async (partition: number): Promise<void> => {
      if (limit.signal.aborted) return;
      const readOptions = await consumeOptions(session, options, limit, () => stream.range(partition));
      for await (const record of stream.consume({ partition, ...identity, ...readOptions }))
        if (limit.take()) print(session, record, showsPartition ? partition : undefined);
    };
    if (follow) await Promise.all(partitions.map(read));
    else for (const partition of partitions) await read(partition);
  });
}

/** Also identifies the stream, so that all partitions come from the same one. */
async function partitionsOf(
  client: LedgerClient<'return'>,
  { stream, partition }: ConsumeFlags,
): Promise<{ readonly partitions: readonly number[]; readonly streamCreatedAt?: number }> {
  if (partition !== undefined) return { partitions: [partition] };
  const { partitions, createdAt } = await client.describeStream(stream);
  return { partitions: partitions.map((description) => description.partition), streamCreatedAt: createdAt };
}

/**
 * Reads as a member of a named consumer. Without --follow, stops at the offsets where the partitions ended when the
 * command started.
 */
async function consumeInGroup(session: Session, group: string, options: ConsumeFlags): Promise<void> {
  const limit = new RecordLimit(session, options.limit);
  const { stream: name, follow } = options;
  const conflictingFlag = (['partition', 'from', 'account', 'ledger', 'result', 'command', 'type'] as const).find(
    (flag) => options[flag] !== undefined,
  );
  if (conflictingFlag)
    throw new UsageError(`--group: the cluster decides what this member reads; leave out --${conflictingFlag}`);
  await session.connected(async (client) => {
    const endWatcher = follow ? undefined : await ConsumerEndWatcher.find(group, () => client.describeStream(name));
    const signal = endWatcher ? AbortSignal.any([limit.signal, endWatcher.signal]) : limit.signal;
    const onAssigned = (partitions: readonly AssignedPartition[]): void => endWatcher?.onAssigned(partitions);
    const joinOptions = {
      signal,
      onAssigned,
      ...definedFields({ processingTimeoutMs: options.processingTimeout, start: options.start }),
    };
    const read = async (): Promise<void> => {
      // The limit ends this loop through the signal, because `break` would leave the last record unprocessed.
      for await (const record of client.stream(name).join(group, joinOptions)) {
        if (!limit.take()) break;
        print(session, record, record.partition);
        session.reportPrinted(limit.count, 'records');
        endWatcher?.onPrinted(record);
      }
    };
    await Promise.all([read().finally(() => endWatcher?.stop()), endWatcher?.watch(signal)]);
  });
}

/**
 * Returns the options for reading one log. Without --follow, the read stops at the current end of the log, and progress
 * is shown.
 */
async function consumeOptions(
  session: Session,
  options: ConsumeFlags,
  { signal }: RecordLimit,
  logRange: LedgerClient<'return'>['logRange'],
): Promise<ConsumeOptions & { readonly from: number }> {
  const filter = filterOf(options);
  const commonOptions = { signal, ...(filter && { filter }) };
  if (options.follow)
    return { ...commonOptions, from: options.from ?? (await logRange()).firstOffset, until: Infinity };
  const { firstOffset, nextOffset } = await logRange();
  const { from = firstOffset } = options;
  // The progress counts the records that were read, not the records that matched, because a filter may match nothing
  // for a long time.
  const onProgress = (next: number): void =>
    filter ? session.progress.showText(`${next - from} records read`) : session.reportPrinted(next - from, 'records');
  // The server refuses a start beyond the end, which would otherwise look like a log without new records.
  return { ...commonOptions, from, until: from > nextOffset ? Infinity : nextOffset, onProgress };
}

/**
 * Prints one record.
 * @param partition the record's partition, unless the reader has asked for the ledger's only one
 */
function print(session: Session, record: RecordView, partition?: number): void {
  const { output } = session;
  const { offset, term, timestamp, type, value, subject, key } = record;
  session.clearProgressForOutput();
  if (output.json) {
    const header = { partition, offset, term, timestamp, type, subject: subject || undefined };
    output.document({ ...header, ...recordJson(type, value, key) });
  } else if (type === LEDGER_RECORD_TYPE) {
    output.document({ offset, ...decodeLedgerRecord(value) });
  } else {
    output.bytes(Buffer.concat([value, Buffer.from('\n')]));
  }
}
