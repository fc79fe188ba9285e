import { printable } from '../../text/printable';

/** Returns the value of an option as it must be typed in a shell. */
export function quoted(value: string): string {
  return /^[\w=.:/-]+$/.test(value) ? value : `'${value.replaceAll("'", "'\\''")}'`;
}

/** Like `quoted`, for a command that is printed. The shell turns the escapes back into the file's control characters. */
export function printedWord(value: string): string {
  return printable(value) === value ? quoted(value) : `$'${printable(value.replace(/['\\]/g, '\\$&'))}'`;
}

export function mapOption(field: string, title: string): string {
  return `--map ${quoted(`${field}=${title}`)}`;
}
