/** Reads a whole document from a file or from standard input. */
import { createReadStream } from 'node:fs';
import { reasonOf } from '../../platform/error-text';
import { decodeDocument } from '../../service/text/json-text';
import { type Terminal, UsageError } from './terminal';

/**
 * Maximum size of a document. The server accepts requests of 1 MiB, but a document is larger than its encoded request.
 */
const MAX_BYTES = 8 * 1024 * 1024;

/**
 * Reads a whole file or standard input.
 * @param command the name of the command, used as the prefix of error messages
 * @param file a path, or "-" for standard input
 */
export async function readBytes(terminal: Terminal, command: string, file: string, maxBytes: number): Promise<Buffer> {
  const name = file === '-' ? 'stdin' : file;
  const parts: Buffer[] = [];
  let bytes = 0;
  try {
    const source: AsyncIterable<Buffer | string> = file === '-' ? terminal.stdin : createReadStream(file);
    for await (const part of source) {
      const piece = Buffer.from(part);
      bytes += piece.length;
      if (bytes > maxBytes) break;
      parts.push(piece);
    }
  } catch (error) {
    throw new UsageError(`${command}: ${name}: ${reasonOf(error)}`);
  }
  if (bytes > maxBytes) throw new UsageError(`${command}: ${name} has more than ${maxBytes} bytes`);
  return Buffer.concat(parts);
}

/** Like `readBytes`, for a small text such as JSON or YAML. A lone carriage return ends a line. */
export async function readDocument(terminal: Terminal, command: string, file: string): Promise<string> {
  const bytes = await readBytes(terminal, command, file, MAX_BYTES);
  try {
    return decodeDocument(bytes).replace(/\r(?!\n)/g, '\n');
  } catch (error) {
    throw new UsageError(`${command}: ${reasonOf(error)}`);
  }
}
