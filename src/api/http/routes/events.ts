/** Balances and records as server-sent events, which a browser's EventSource resumes by itself. */
import { needsOnListedObjects, READ_ACCOUNTS } from '../../../security/permissions/call-permissions';
import { CursorTags } from '../../../service/cluster-tag';
import { remainingWorkMs, withoutDeadline } from '../../../service/deadline';
import { invalid } from '../../../service/errors';
import { watchBalances, watchedNames, type BalanceChanges } from '../../../service/follow/balance-watch';
import { recordFeed } from '../../../service/follow/record-feed';
import { RecordFilter } from '../../../service/follow/record-filter';
import { streamObject } from '../../../security/permissions/objects';
import { offsetOutOfRange, requireStartInLog } from '../../../service/streams/log-range';
import { offsetAtTime } from '../../../service/streams/offset-at-time';
import { type Limits } from '../../../group/limits';
import { type Consistency, type GroupPort } from '../../../group/node-port';
import { type Partitions } from '../../../service/streams/partitions';
import { readableAccount } from '../../../service/ledger/readable';
import { atLeast, portOfAccount, readAt } from '../../../service/ledger/reads';
import { resumePointOf } from '../event-source';
import { type EventReply, type EventStream } from '../event-stream';
import { parseTime } from '../history-query';
import { recordJson } from '../json/record-json';
import { type Backend } from '../../../service/backend';
import { namedBalanceJson } from '../json/account-json';
import { CONSISTENCY_PARAMETERS, consistencyOf, optionalList, optionalText, wholeNumber } from '../query';
import { type HttpRequest, route } from '../route';
import { Integer } from '../schemas';

export const EVENT_ROUTES = [
  route('GET /api/v1/accounts/{name}/events', {
    id: 'watchBalance',
    summary: 'Stream the current balance of an account and its changes as server-sent events',
    permission: READ_ACCOUNTS,
    query: CONSISTENCY_PARAMETERS,
    responses: {
      200: ['`balance` events, each with the balance, its offset and a consistency token.', 'text/event-stream'],
      404: 'There is no such account.',
    },
    handle: (request, { node, limits }) => balanceEvents(node, limits, request),
  }),
  route('GET /api/v1/records/events', {
    id: 'followRecords',
    summary: 'Stream the records of the log from an offset as server-sent events',
    permission: needsOnListedObjects('the stream', 'consume'),
    query: {
      from: Integer.optional().describe('The first offset. If omitted, only new records are sent.'),
      from_time: optionalText('Instead of `from`: begin with the first record at or after this time.'),
      time_zone: optionalText('The zone of `from_time`, if that has no offset. Default: that of the ledgers.'),
      stream: optionalText("The stream to read; the ledger's log if omitted."),
      partition: Integer.min(0).optional().describe('Required if the stream or the ledger has several partitions.'),
      type: optionalList('Only these types of record: 0 for values, 1 for ledger records.'),
      command: optionalList('Only these commands, such as `transfer`.'),
      ledger: optionalList('Only records of these ledgers.'),
      account: optionalList('Only records that concern these accounts.'),
      handle: optionalList('Only records that concern the accounts with these handles.'),
      result: optionalList('Only records with these results, such as `ok`.'),
    },
    responses: {
      200: ['`record` events, each with a command and its outcome.', 'text/event-stream'],
      400: 'The request is invalid, or its start is outside of the retained log.',
    },
    handle: (request, { partitions, limits }) => recordEvents(partitions, limits, request),
  }),
];

async function balanceEvents(
  node: Backend,
  limits: Limits,
  request: HttpRequest<unknown, { name: string }>,
): Promise<EventReply> {
  request.lease.becomeStream();
  const { access, query, params, budget } = request;
  const { lastEventId } = resumePointOf(request.lastEventId);
  const consistency: Consistency = lastEventId === undefined ? consistencyOf(query) : atLeast(lastEventId);
  const names = watchedNames([params.name], limits);
  // Refuse before the stream begins, while an HTTP status can still be sent.
  const { position } = await readAt(portOfAccount(node.ledger, names[0]!), consistency, budget, (reader) =>
    readableAccount(reader, access, names[0]!, 'name'),
  );
  const follow = async (stream: EventStream): Promise<void> => {
    const options = {
      ledger: node.ledger,
      access,
      consistency: atLeast(position.token),
      budget: withoutDeadline(budget),
      signal: stream.signal,
    };
    for await (const changes of watchBalances(names, options)) await stream.send(balanceEvent(changes));
  };
  return { follow };
}

/** Builds the event for one account. If nothing changed, it has no data and only advances the resume position. */
function balanceEvent({ balances, position }: BalanceChanges): Parameters<EventStream['send']>[0] {
  const { token: id, offset } = position;
  const state = balances[0]?.state;
  if (state === undefined) return { id };
  return { id, event: 'balance', data: { ...namedBalanceJson(state), offset, token: id } };
}

async function recordEvents(partitions: Partitions, limits: Limits, request: HttpRequest): Promise<EventReply> {
  request.lease.becomeStream();
  const { access, query, budget } = request;
  const { lastEventId, firstAttemptAt } = resumePointOf(request.lastEventId);
  const name = query.get('stream') ?? '';
  access.authorize('consume', streamObject(name));
  const filter = new RecordFilter(
    {
      types: query.getAll('type').map(typeNumber),
      commands: query.getAll('command'),
      ledgers: query.getAll('ledger'),
      accounts: query.getAll('account'),
      handles: query.getAll('handle'),
      results: query.getAll('result'),
    },
    limits,
  );
  const partition = query.has('partition') ? wholeNumber(query, 'partition') : undefined;
  const { port, source, explain } = await partitions.findToRead(name, partition, budget);
  const tags = new CursorTags(port);
  const from =
    lastEventId === undefined ? await startOffset(port, request, firstAttemptAt) : offsetAfterEvent(lastEventId, tags);
  await requireStartInLog(port, from, budget);
  const page = await port.readRecords(from, 1, remainingWorkMs(budget));
  if (from < page.firstOffset) throw offsetOutOfRange(from, page);
  const startsAtEnd = lastEventId === undefined && !query.has('from') && !query.get('from_time');
  const waitsInStream = lastEventId === undefined && name !== '' && from > 0 && page.records.length === 0;
  const follow = async (stream: EventStream): Promise<void> => {
    // Without an id, a reader that reconnects before its first record would miss records. It would start at the new end,
    // or at its old offset in a stream that was created again.
    if (startsAtEnd || waitsInStream) await stream.send({ id: tags.add(String(from - 1)) });
    const steps = withoutDeadline(budget);
    const options = { port, filter, source, budget: () => steps, signal: stream.signal, lease: request.lease };
    for await (const { record, nextOffset } of recordFeed(from, options)) {
      access.revalidate();
      access.authorize('consume', streamObject(name));
      // The event id is the last offset that was scanned. If no record matched, the event is sent with the id but
      // without data.
      const id = tags.add(String(nextOffset - 1));
      await stream.send(record ? { id, event: 'record', data: recordJson(record) } : { id });
    }
  };
  return {
    follow: (stream) =>
      follow(stream).catch((error: unknown) => {
        throw explain(error);
      }),
  };
}

/** Returns the offset that `from` or `from_time` selects, or by default the end of the log at the first attempt. */
async function startOffset(
  port: GroupPort,
  { query, budget }: HttpRequest,
  firstAttemptAt: number | undefined,
): Promise<number> {
  const time = parseTime(query.get('from_time'), 'from_time', query.get('time_zone'));
  if (time !== undefined) {
    if (query.has('from')) throw invalid('from_time', 'START_INVALID', 'Give either "from" or "from_time".');
    return offsetAtTime(port, time, budget);
  }
  if (query.has('from')) return wholeNumber(query, 'from');
  if (firstAttemptAt !== undefined) return offsetAtTime(port, firstAttemptAt, budget);
  return port.leaderOffset(remainingWorkMs(budget));
}

function offsetAfterEvent(lastEventId: string, tags: CursorTags): number {
  const offset = tags.remove(lastEventId);
  // -1 is the position before the first record.
  if (offset !== undefined && /^(?:\d{1,15}|-1)$/.test(offset)) return Number(offset) + 1;
  const message =
    offset === undefined
      ? 'Last-Event-ID is from another stream or cluster, from a deleted stream, or from before a restore. Omit it, and start with "from_time".'
      : 'Last-Event-ID must be the id of an event of this stream, or a record offset.';
  throw invalid('Last-Event-ID', 'EVENT_ID_INVALID', message);
}

function typeNumber(text: string): number {
  return /^\d{1,9}$/.test(text) ? Number(text) : -1;
}
