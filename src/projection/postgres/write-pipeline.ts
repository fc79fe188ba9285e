import { type Connection, type Submittable } from 'pg';
import { affectedRowsOf, copyStatement, type Write } from '../database';

/** The types of two frontend messages (PostgreSQL manual, "Message Formats"). */
const COPY_DATA = 'd';
const COPY_DONE = 'c';

/** A driver query that sends several writes at once. After an error, the server skips the remaining ones. */
export class WritePipeline implements Submittable {
  /** The number of rows that each completed write has changed. */
  readonly counts: number[] = [];
  private readonly result = Promise.withResolvers<void>();
  readonly done = this.result.promise;

  /** @param preparedNames the session's statements by their text, or undefined if the session must keep none */
  constructor(
    private readonly writes: readonly Write[],
    private readonly preparedNames: Map<string, string> | undefined,
  ) {}

  submit(connection: Connection): void {
    const { stream } = connection;
    stream.cork();
    for (const write of this.writes) {
      connection.bind(
        { statement: this.parse(connection, write), values: 'sql' in write ? [...write.parameters] : [] },
        true,
      );
      connection.execute(null, true);
      if ('sql' in write) continue;
      // Backpressure is ignored: the chunks are already in memory, so waiting for the socket would save nothing.
      for (const chunk of write.rows) {
        stream.write(messageHeader(COPY_DATA, chunk.length));
        stream.write(chunk);
      }
      stream.write(messageHeader(COPY_DONE, 0));
    }
    connection.sync();
    stream.uncork();
  }

  /** Sends the statement unless the session has it, and returns its name. */
  private parse(connection: Connection, write: Write): string {
    const text = 'sql' in write ? write.sql : copyStatement(write.table, write.columns, 'STDIN');
    const names = 'sql' in write && write.isPrepared ? this.preparedNames : undefined;
    const knownName = names?.get(text);
    if (knownName !== undefined) return knownName;
    const name = names ? `write ${names.size}` : '';
    // The name may be left from before an error.
    if (names) connection.close({ type: 'S', name }, true);
    connection.parse({ name, text, types: [] }, true);
    names?.set(text, name);
    return name;
  }

  handleCommandComplete({ text }: { readonly text: string }): void {
    this.counts.push(affectedRowsOf(text));
  }

  handleError(error: Error): void {
    // The server may have skipped a statement that it was to prepare.
    this.preparedNames?.clear();
    this.result.reject(error);
  }

  handleReadyForQuery(): void {
    this.result.resolve();
  }

  /** The driver requires this handler. The rows have been sent already. */
  handleCopyInResponse(): void {}
}

function messageHeader(type: string, bodyBytes: number): Buffer {
  const header = Buffer.allocUnsafe(5);
  header[0] = type.charCodeAt(0);
  header.writeInt32BE(4 + bodyBytes, 1);
  return header;
}
