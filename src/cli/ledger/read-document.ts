/** Reads a small text document, such as JSON or YAML, from a file or from standard input. */
import { createReadStream } from 'node:fs';
import { reasonOf } from '../../platform/error-text';
import { decodeJson } from '../../service/text/json-text';
import { type Terminal, UsageError } from './terminal';

/** The server accepts requests of 1 MiB, but a document is larger than its encoded request. */
const MAX_BYTES = 8 * 1024 * 1024;

/**
 * @param command the name of the command, with which error messages begin
 * @param file a path, or "-" for standard input
 */
export async function readDocument(terminal: Terminal, command: string, file: string): Promise<string> {
  const name = file === '-' ? 'stdin' : file;
  const parts: Buffer[] = [];
  let bytes = 0;
  try {
    const source: AsyncIterable<Buffer | string> = file === '-' ? terminal.stdin : createReadStream(file);
    for await (const part of source) {
      const piece = Buffer.from(part);
      bytes += piece.length;
      if (bytes > MAX_BYTES) break;
      parts.push(piece);
    }
  } catch (error) {
    throw new UsageError(`${command}: ${name}: ${reasonOf(error)}`);
  }
  if (bytes > MAX_BYTES) throw new UsageError(`${command}: ${name} has more than ${MAX_BYTES} bytes`);
  try {
    return decodeJson(Buffer.concat(parts));
  } catch (error) {
    throw new UsageError(`${command}: ${reasonOf(error)}`);
  }
}
