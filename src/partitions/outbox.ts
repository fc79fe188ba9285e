/**
 * The queue of each destination, which every write of a caller passes on its way to a log. It keeps the writes of a
 * connection in order, holds them back under overload (both in admission.ts), and combines concurrent ones. A combined
 * chunk is routed, forwarded and proposed once, and costs the leader and the followers little more than one record.
 */
import { tooLateError } from '../errors/node-error';
import { type Committed, type GroupPort } from '../group/node-port';
import { encodeCommands } from '../ledger/codecs/command-codec';
import { type Command } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { encodeRecords, encodeRows, RecordType } from '../log/chunk';
import { encodeProducedChunk } from '../log/produced-record';
import { type Answer, mapAnswer, onlyAnswer } from '../platform/answer';
import { canShareDeadline, Deadline } from '../platform/deadline';
import { asError } from '../platform/error-text';
import { Backlog, type Lanes, Turn, WriteWindow } from './admission';
import { type Destination, type Outbox, type Outcome, type Write, type WriteOptions, type Written } from './ledger';
import { reopenWithStoredIds } from './legacy/older-requests';
import { routeAlone, routeTogether } from './routed-write';
import { checkOutcomes, mayHaveOtherIds, outcomesOf, RoutedWriter, type Routing, WriteRequest } from './routed-writer';

/** The limits of a combined chunk. Larger chunks would save little. */
const MAX_COMMANDS = 1024;
const MAX_CHUNK_RECORDS = 4096;
const MAX_CHUNK_BYTES = 256 * 1024;

type Answers = Answer<Written>[];

/** The writes that one subject has made in this turn of the event loop. The chunk has the options of the first. */
interface OpenChunk extends PromiseWithResolvers<Answers> {
  readonly writes: Write[];
  /** The options of each write. */
  readonly callers: WriteOptions[];
  count: number;
  bytes: number;
}

export function commandsWrite(commands: readonly Command[], destination?: Destination): Write {
  let encoded: Buffer | undefined;
  const bytes = (): Buffer => (encoded ??= encodeCommands(commands));
  return { form: 'commands', count: commands.length, destination, bytes, commands: () => commands };
}

export class NodeOutbox implements Outbox {
  private readonly newestTurns = new Map<string, Turn>();
  /** The open chunks by subject and destination. */
  private readonly chunks = new Map<string, Map<Destination, OpenChunk>>();
  private readonly backlog: Backlog;
  private readonly routeWindow: WriteWindow;

  constructor(private readonly routing: Routing) {
    this.backlog = new Backlog(routing.partitions.time);
    this.routeWindow = new WriteWindow(routing.partitions.time);
  }

  get window(): WriteWindow | undefined {
    return this.routing.partitions.count > 1 ? this.routeWindow : undefined;
  }

  takeTurn(owner: string, findLanes: () => Lanes): Turn {
    return new Turn(this.newestTurns, owner, findLanes);
  }

  admit(deadline: Deadline): Promise<void> | undefined {
    // Without a leader, the caller should hear of that instead, and try another node.
    if (this.window || this.routing.partitions.port(0).leaderId() === '') return undefined;
    if (this.backlog.isTooLate(deadline)) throw tooLateError();
    return this.backlog.waitForRoom(deadline);
  }

  submit(writes: readonly Write[], options: WriteOptions): Promise<Answers> {
    const first = writes[0]!;
    const { destination } = first;
    const { subject, defer, trace } = options;
    const isAlike = destination !== undefined && writes.every((write) => write.destination === destination);
    const [count, bytes] = [countOf(writes), isAlike ? writes.reduce((sum, write) => sum + sizeOf(write), 0) : 0];
    const mayShare = isAlike && fits(first, count, bytes, options);
    if (!mayShare && writes.length > 1) {
      // A call must not be refused for the size of its neighbours.
      const halves = [writes.slice(0, writes.length >> 1), writes.slice(writes.length >> 1)];
      return Promise.all(halves.map((half) => this.submit(half, options))).then((answers) => answers.flat());
    }
    const callers = writes.map(() => options);
    if (!mayShare || !defer || trace) {
      // The write must not overtake the waiting ones.
      this.chunks.get(subject)?.forEach((chunk, to) => this.flush(subject, to, chunk));
      return this.commit(writes, callers, mayShare ? destination : undefined);
    }
    let chunk = this.chunks.get(subject)?.get(destination);
    if (!chunk || !mayJoin(chunk, first, options) || !fits(first, chunk.count + count, chunk.bytes + bytes, options)) {
      if (chunk) this.flush(subject, destination, chunk);
      const opened = (chunk = { writes: [], callers: [], count: 0, bytes: 0, ...Promise.withResolvers<Answers>() });
      const open = this.chunks.get(subject) ?? new Map<Destination, OpenChunk>();
      this.chunks.set(subject, open.set(destination, opened));
      defer(() => this.flush(subject, destination, opened));
    }
    const end = chunk.writes.push(...writes);
    chunk.callers.push(...callers);
    chunk.count += count;
    chunk.bytes += bytes;
    return chunk.promise.then((answers) => afterFirst(answers.slice(end - writes.length, end)));
  }

  private flush(subject: string, destination: Destination, chunk: OpenChunk): void {
    const open = this.chunks.get(subject);
    if (open?.get(destination) !== chunk) return;
    open.delete(destination);
    if (open.size === 0) this.chunks.delete(subject);
    chunk.resolve(this.commit(chunk.writes, chunk.callers, destination));
  }

  /** Hands the writes to their log as one chunk before it returns, unless they have to be routed. Never rejects. */
  private async commit(writes: readonly Write[], callers: readonly WriteOptions[], to?: Destination): Promise<Answers> {
    const [{ routing }, first, options] = [this, writes[0]!, callers[0]!];
    try {
      if (!first.produced && this.window)
        return to === undefined
          ? [await routeAlone(first, new RoutedWriter(routing, options))]
          : await routeTogether(writes, callers, to, routing);
      const { subject, trace, turn, deadline = new Deadline(routing.partitions.time, options.timeoutMs) } = options;
      const [chunk, count] = [chunkOf(writes), countOf(writes)];
      options.checkSize?.(chunk.length);
      const port = first.produced?.port ?? routing.partitions.port(0);
      const request = { type: first.produced ? 0 : 1, kind: 'records', chunk, count, subject, trace, turn } as const;
      // The batches of streams are never held back, so they would take all the room if they counted.
      const endWrite = !first.produced && options.deadline ? this.backlog.add(chunk.length) : undefined;
      let committed: Committed;
      try {
        committed = await port.submit(request, deadline);
      } finally {
        endWrite?.();
      }
      if (!committed.replayed) for (const caller of callers) caller.onCommit?.();
      if (!first.produced) checkOutcomes(committed, count);
      return shares(writes, committed, port).map((written, i) =>
        written.outcomes.some(mayHaveOtherIds)
          ? mapAnswer(written, () => this.repeatOldRetries(writes[i]!, written, { ...callers[i]!, deadline }))
          : written,
      );
    } catch (error) {
      return new Array<Error>(writes.length).fill(asError(error));
    }
  }

  /** Repeats the refused requests whose first attempt is stored with other ids. */
  private async repeatOldRetries(write: Write, written: Written, options: WriteOptions): Promise<Written> {
    const requests = WriteRequest.allOf(write.commands(), written.outcomes);
    const retries = await reopenWithStoredIds(requests, new RoutedWriter(this.routing, options));
    if (retries.length === 0) return written;
    const repeated = commandsWrite(retries.flatMap(({ commands }) => commands));
    const { outcomes, token } = await onlyAnswer(await this.commit([repeated], [{ ...options, checkSize: undefined }]));
    let next = 0;
    for (const request of retries) request.outcomes = outcomes.slice(next, (next += request.commands.length));
    return { ...written, outcomes: outcomesOf(requests), token };
  }
}

function countOf(writes: readonly Write[]): number {
  return writes.reduce((sum, { count }) => sum + count, 0);
}

function sizeOf(write: Write): number {
  const { produced } = write;
  return produced?.records.reduce((sum, { value, key }) => sum + value.length + key.length, 0) ?? write.bytes().length;
}

function fits({ produced }: Write, count: number, bytes: number, { maxBytes }: WriteOptions): boolean {
  return count <= (produced ? MAX_CHUNK_RECORDS : MAX_COMMANDS) && bytes <= (maxBytes ?? MAX_CHUNK_BYTES);
}

function mayJoin({ writes, callers }: OpenChunk, { form }: Write, { turn, timeoutMs }: WriteOptions): boolean {
  return writes[0]!.form === form && callers[0]!.turn === turn && canShareDeadline(callers[0]!.timeoutMs, timeoutMs);
}

function chunkOf(writes: readonly Write[]): Buffer {
  const first = writes[0]!;
  if (first.produced) return encodeProducedChunk(writes.flatMap(({ produced }) => produced!.records));
  const parts = writes.map((write) => write.bytes());
  return first.form === 'rows' ? encodeRows(parts[0]!) : encodeRecords(RecordType.Ledger, parts, countOf(writes));
}

/** Divides a commit among its writes. The outcomes of packed rows are passed on undecoded. */
function shares(writes: readonly Write[], committed: Committed, port: GroupPort): Written[] {
  const token = writes[0]!.produced ? '' : port.tokenFor(committed.index);
  const [{ outcomes: rows, time }, replay] = [committed, committed.replayed ? committed : undefined];
  let end = 0;
  return writes.map(({ form, count, produced }): Written => {
    const [baseOffset, outcomes] = [committed.baseOffset + end, new Array<Outcome>()];
    if (!produced && form !== 'rows')
      for (let row = end; row < end + count; row++) outcomes.push(decodeOutcomeRow(rows, row * OUTCOME_ROW_BYTES));
    end += count;
    const offset = baseOffset + count - 1;
    return { outcomes, rows: form === 'rows' ? rows : undefined, replay, token, offset, baseOffset, time };
  });
}

/** The calls of a list keep their room in the window until one of them has its answer. */
function afterFirst(answers: Answers): Answers | Promise<Answers> {
  return answers.every((answer) => answer instanceof Promise) ? Promise.race(answers).then(() => answers) : answers;
}
