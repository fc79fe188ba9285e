/** OpenAPI paths for server-sent events. */
import { consistency, error, json, noAccount, path, query, unavailable } from './openapi-parts';

const LAST_EVENT_ID = {
  name: 'Last-Event-ID',
  in: 'header',
  required: false,
  description: 'The id of the last event received. The stream resumes after it.',
  schema: { type: 'string' },
};

const BAD_REQUEST_DESCRIPTION = 'The request is invalid, or the offset is no longer retained.';

export function eventPaths(): Record<string, object> {
  return {
    '/api/v1/accounts/{name}/events': { get: balanceEvents() },
    '/api/v1/records/events': { get: recordEvents() },
  };
}

function stream(description: string, example: string): object {
  return { description, content: { 'text/event-stream': { schema: { type: 'string' }, example } } };
}

function balanceEvents(): object {
  const example = 'id: opaque-token\nevent: balance\ndata: {"account":"Alice","ledger":"USD","posted":"9.50"}\n\n';
  return {
    operationId: 'watchBalance',
    summary: 'Stream the current balance of an account and its changes as server-sent events',
    parameters: [path('name', 'The name, percent-encoded.', 'Alice'), ...consistency(), LAST_EVENT_ID],
    responses: {
      200: stream('`balance` events, each with the balance, its offset and a consistency token.', example),
      404: noAccount(),
      ...unavailable(),
    },
  };
}

function recordEvents(): object {
  const example = 'id: 41\nevent: record\ndata: {"offset":41,"type":1,"command":"transfer"}\n\n';
  const repeatedQuery = (name: string, description: string, value: string): object => ({
    ...query(name, `${description} May be given several times.`, { type: 'array', items: { type: 'string' } }, [value]),
    explode: true,
  });
  return {
    operationId: 'followRecords',
    summary: 'Stream the records of the log from an offset as server-sent events',
    parameters: [
      query('stream', "The stream to read; the ledger's log if omitted.", { type: 'string' }, 'orders'),
      query('partition', 'The partition to read; 0 if omitted.', { type: 'integer' }, 0),
      query('from', 'The first offset. If omitted, only new records are sent.', { type: 'integer' }, 0),
      repeatedQuery('account', 'Only records that concern this account.', 'Alice'),
      repeatedQuery('handle', 'Only records that concern the account with this handle.', '1'),
      repeatedQuery('ledger', 'Only records of this ledger.', 'USD'),
      repeatedQuery('command', 'Only this command.', 'transfer'),
      repeatedQuery('result', 'Only records with this result.', 'ok'),
      repeatedQuery('type', 'Only this type of record: 0 for values, 1 for ledger records.', '1'),
      LAST_EVENT_ID,
    ],
    responses: {
      200: stream('`record` events, each with a command and its outcome.', example),
      400: json('Error', BAD_REQUEST_DESCRIPTION, error('filter_invalid', 'There is no result "fine" in the log.')),
      ...unavailable(),
    },
  };
}
