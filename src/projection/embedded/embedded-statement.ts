/**
 * Runs a user's statement in the embedded Postgres, which executes on the main thread. An {@link InterruptTimer}
 * cancels the statement from inside that thread. The process is never simply killed, because the database would then
 * return to its last checkpoint.
 */
import type { PGlite, messages, protocol } from '@electric-sql/pglite' with { 'resolution-mode': 'import' };
import { BoundedRows } from '../bounded-rows';
import { type BoundedStatement, type BoundedTable } from '../database';
import { type EmbeddedBackend, type MemoryLimit } from './embedded-backend';
import { type EmbeddedFolder } from './embedded-folder';
import { INTERRUPT_INTERVAL_MS, InterruptTimer } from './interrupt-timer';

/** Memory limit for the whole database, which needs about 200 MiB when idle. */
const MAX_MEMORY_BYTES = 512 * 1024 * 1024;
const SETTINGS = [
  // Temporary files are on the same disk as the log, so they must not fill that disk.
  `SET LOCAL temp_file_limit = '512MB'`,
  // Turn off error logging. An error message can quote a huge value, and logging would copy it into the JavaScript heap.
  `SET LOCAL log_min_messages = 'panic'`,
].join(';');
/**
 * After this many interrupts (one second), the projection's status says that the statement is blocking the projection.
 */
const INTERRUPTS_BEFORE_REPORT = 1_000 / INTERRUPT_INTERVAL_MS;
/**
 * Postgres is shut down after it has ignored this many cancel requests. A few Postgres functions never check for cancel
 * requests.
 */
const MAX_CANCEL_REQUESTS = 1_000 / INTERRUPT_INTERVAL_MS;

/** Services that the projection process provides to a statement that blocks its event loop. */
export interface StatementSupervisor {
  /** Resolves when all messages to the node have been written. No write can complete while the statement runs. */
  flush(): Promise<void>;
  /** Aborts the signals of the statements that the node has cancelled. */
  pollCancellations(): void;
  /**
   * Called repeatedly with `true` while the statement blocks the projection, and with `false` when the statement ends.
   */
  reportBlocked(isBlocked: boolean): void;
  /** Fails the statement with this message, exits the process immediately, and asks the node to start a new process. */
  restart(message: string): void;
}

interface EmbeddedContext {
  readonly pglite: PGlite;
  readonly protocol: typeof protocol;
  readonly backend: EmbeddedBackend;
  readonly memory: MemoryLimit;
  readonly folder: EmbeddedFolder;
  /** Without a supervisor, statements still have memory and size limits but cannot be cancelled. */
  readonly supervisor: StatementSupervisor | undefined;
}

let timer: Promise<InterruptTimer> | undefined;

/** One execution of a statement, inside a transaction that is rolled back afterwards. */
export class EmbeddedStatement {
  private readonly rows: BoundedRows;
  private error: messages.DatabaseError | undefined;
  private completionCount = 0;
  private interrupts = 0;
  private cancelRequests = 0;

  constructor(
    private readonly context: EmbeddedContext,
    private readonly statement: BoundedStatement,
  ) {
    this.rows = new BoundedRows(statement.maxRows);
  }

  async run(): Promise<BoundedTable> {
    const { backend, memory, pglite, protocol, supervisor } = this.context;
    await pglite.execProtocolStream(protocol.serialize.query(SETTINGS));
    const interrupts = supervisor && (await (timer ??= InterruptTimer.start()));
    await supervisor?.flush();
    const parser = new protocol.Parser();
    const onRawData = (bytes: Uint8Array): void => {
      this.rows.countReceived(bytes.length);
      if (!this.rows.isTooLarge) parser.parse(bytes.slice(), (message) => this.receive(message));
      if (this.rows.isTooLarge) backend.requestCancel();
    };
    // PGlite executes the statement synchronously, before it returns the promise.
    const execute = (): Promise<void> => pglite.execProtocolRawStream(this.encodeRequest(), { onRawData });
    memory.maxBytes = MAX_MEMORY_BYTES;
    try {
      await (interrupts ? interrupts.during(execute, () => this.onInterrupt()) : execute());
    } finally {
      memory.maxBytes = Infinity;
      backend.clearCancel();
      supervisor?.reportBlocked(false);
    }
    return this.result();
  }

  private encodeRequest(): Buffer {
    const { serialize } = this.context.protocol;
    const { cursor, maxRows, parameters, sql } = this.statement;
    return Buffer.concat([
      serialize.parse({ text: sql }),
      serialize.bind({ values: [...parameters] }),
      ...(cursor === undefined ? [] : [serialize.execute()]),
      serialize.describe({ type: 'P', name: cursor ?? '' }),
      serialize.execute({ portal: cursor ?? '', rows: maxRows + 1 }),
      serialize.sync(),
    ]);
  }

  private receive(message: messages.BackendMessage): void {
    if (message.name === 'rowDescription') {
      this.rows.columns = (message as messages.RowDescriptionMessage).fields.map(({ name }) => name);
    } else if (message.name === 'dataRow') {
      this.rows.add((message as messages.DataRowMessage).fields);
    } else if (message.name === 'error') {
      this.error ??= message as messages.DatabaseError;
    } else if (message.name === 'commandComplete' || message.name === 'portalSuspended') {
      this.completionCount++;
    }
  }

  private result(): BoundedTable {
    if (this.rows.isTooLarge) return this.rows.table();
    if (this.error?.severity === 'ERROR') throw this.error;
    if (!this.error && this.completionCount === (this.statement.cursor === undefined ? 1 : 2)) return this.rows.table();
    // PGlite swallows WebAssembly failures such as a stack overflow. After such a failure, the session is unusable.
    const message =
      this.error?.message ?? 'The statement or one of its values is nested too deeply for the embedded Postgres.';
    if (this.context.backend.canShutDown) this.restart(message);
    throw new Error(message);
  }

  private onInterrupt(): void {
    const { backend, supervisor } = this.context;
    const { deadline, signal } = this.statement;
    supervisor?.pollCancellations();
    if (++this.interrupts >= INTERRUPTS_BEFORE_REPORT) supervisor?.reportBlocked(true);
    if (!signal.aborted && performance.now() < deadline && !this.rows.isTooLarge) return;
    backend.requestCancel();
    if (++this.cancelRequests > MAX_CANCEL_REQUESTS && backend.canShutDown)
      this.restart('The statement was cancelled.');
  }

  /**
   * Shuts Postgres down and asks the supervisor for a restart. The interrupted statement is read-only, so no data is
   * lost.
   */
  private restart(message: string): void {
    const { backend, folder, memory, supervisor } = this.context;
    if (!supervisor) return;
    memory.maxBytes = Infinity;
    try {
      if (backend.shutDown()) folder.closeCleanly();
    } finally {
      supervisor.restart(message);
    }
  }
}
