/**
 * Runs a user's statement on a Postgres server. Cancels the statement on the server when the result is no longer
 * wanted.
 */
import { connect, type NetConnectOpts } from 'node:net';
import { type Client, type Connection, DatabaseError, type Submittable } from 'pg';
import { systemNames } from '../../platform/name-lookup';
import { BoundedRows, QUERY_CANCELED_CODE, StatementError } from '../bounded-rows';
import { type BoundedStatement, type BoundedTable } from '../database';
import { sleep } from '../../platform/waiting';

/** Number of times that a cancel request is sent. Postgres ignores a request that arrives between two messages. */
const CANCEL_ATTEMPTS = 5;
const CANCEL_INTERVAL_MS = 200;
const CANCEL_TIMEOUT_MS = 2_000;
/** The first field of a CancelRequest (PostgreSQL manual, "Message Formats"). */
const CANCEL_REQUEST_CODE = 80_877_102;
const UNDEFINED_PARAMETER_CODE = '42P02';

/**
 * A client with the fields that a cancel request needs. The driver sets these fields, but the driver's type
 * declarations omit them.
 */
type KeyedClient = Client & { readonly processID: number; readonly secretKey: number };

/**
 * Runs a statement within its limits and returns its rows.
 * @param disconnect closes the connection. It is called after a cancel request, because the request could otherwise
 *   arrive late and cancel the next statement.
 */
export async function runOnServer(
  client: Client,
  statement: BoundedStatement,
  disconnect: () => void,
): Promise<BoundedTable> {
  const { stream } = client.connection;
  const rows = new BoundedRows(statement.maxRows);
  const wakeController = new AbortController();
  const stop = (): void => wakeController.abort();
  const countBytes = (bytes: Buffer): void => {
    rows.countReceived(bytes.length);
    if (!rows.isTooLarge) return;
    stream.pause();
    stop();
  };
  const query = new StreamedQuery(statement, rows, stop);
  stream.on('data', countBytes);
  statement.signal.addEventListener('abort', stop);
  client.query(query);
  await sleep(statement.deadline - performance.now(), wakeController.signal);
  statement.signal.removeEventListener('abort', stop);

  const wasRunning = !query.ended.aborted;
  for (let attempt = 0; attempt < CANCEL_ATTEMPTS && !query.ended.aborted; attempt++) {
    await sendCancelRequest(client as KeyedClient);
    // A paused connection cannot report the end of the statement, so there is no point in waiting for the statement to
    // end.
    if (rows.isTooLarge) break;
    await sleep(CANCEL_INTERVAL_MS, query.ended);
  }
  stream.off('data', countBytes);
  if (wasRunning || rows.isTooLarge) disconnect();
  if (rows.isTooLarge) return rows.table();
  if (wasRunning) throw new StatementError(QUERY_CANCELED_CODE, 'The statement was cancelled.');
  if (query.error) throw query.error;
  return rows.table();
}

/** A driver query that streams a limited number of rows to {@link BoundedRows} instead of buffering them. */
class StreamedQuery implements Submittable {
  error: Error | undefined;
  private readonly endController = new AbortController();
  readonly ended = this.endController.signal;

  constructor(
    private readonly statement: BoundedStatement,
    private readonly rows: BoundedRows,
    onEnd: () => void,
  ) {
    this.ended.addEventListener('abort', onEnd);
  }

  submit(connection: Connection): void {
    const { cursor, maxRows, parameters, sql } = this.statement;
    connection.stream.cork();
    connection.parse({ name: '', text: sql, types: [] }, true);
    connection.bind({ values: [...parameters] }, true);
    if (cursor !== undefined) connection.execute({}, true);
    connection.describe({ type: 'P', name: cursor ?? '' }, true);
    connection.execute({ portal: cursor ?? '', rows: String(maxRows + 1) }, true);
    connection.sync();
    connection.stream.uncork();
  }

  handleRowDescription({ fields }: { readonly fields: readonly { readonly name: string }[] }): void {
    this.rows.columns = fields.map(({ name }) => name);
  }

  handleDataRow({ fields }: { readonly fields: readonly (string | null)[] }): void {
    this.rows.add(fields);
  }

  handleError(error: Error): void {
    // Postgres reports a wrong number of parameters as a protocol violation, but the connection stays usable.
    const isAboutParameters = error instanceof DatabaseError && error.routine === 'exec_bind_message';
    this.error = isAboutParameters ? new StatementError(UNDEFINED_PARAMETER_CODE, error.message) : error;
    this.endController.abort();
  }

  handleReadyForQuery(): void {
    this.endController.abort();
  }

  // The driver requires these handlers. They can be empty, because ReadyForQuery follows each of these messages.
  handleCommandComplete(): void {}
  handlePortalSuspended(): void {}
}

/**
 * Sends a cancel request on a new connection, and resolves when the server closes that connection. The server sends no
 * other response. If the request cannot be delivered, `statement_timeout` still ends the statement.
 */
function sendCancelRequest({ host, port, processID, secretKey }: KeyedClient): Promise<void> {
  const request = Buffer.alloc(16);
  [request.length, CANCEL_REQUEST_CODE, processID, secretKey].forEach((field, i) => request.writeInt32BE(field, 4 * i));
  const address: NetConnectOpts = host.startsWith('/')
    ? { path: `${host}/.s.PGSQL.${port}` }
    : { host, port, ...systemNames.socketOptions };
  return new Promise((resolve) => {
    const socket = connect(address, () => socket.write(request));
    socket.setTimeout(CANCEL_TIMEOUT_MS, () => socket.destroy());
    socket.on('error', () => resolve());
    socket.once('close', () => resolve()).resume();
  });
}
