import { once } from 'node:events';
import { styleText } from 'node:util';
import Table from 'cli-table3';
import { csvRow, type CsvValue } from '../../text/csv-cell';
import { printable } from '../../text/printable';
import { type Terminal } from './terminal';

export type Cell = CsvValue;

export type OutputFormat = 'table' | 'json' | 'csv';

/** Prints results as tables and text for users, one JSON document per line for programs, or CSV for spreadsheets. */
export class Output {
  constructor(
    private readonly terminal: Terminal,
    readonly format: OutputFormat,
  ) {}

  get json(): boolean {
    return this.format === 'json';
  }

  /** Prints named values. */
  record(json: object, rows: readonly (readonly [string, Cell])[]): void {
    if (this.json) return this.document(json);
    if (this.format === 'csv') {
      return this.csv(
        rows.map(([name]) => name),
        [rows.map(([, value]) => value)],
      );
    }
    const table = new Table({ ...this.style(), colAligns: ['left', 'left'] });
    for (const [name, value] of rows) table.push([this.styled('dim', name), text(value)]);
    this.line(renderTrimmed(table));
  }

  /** Prints a table. */
  list(json: object, head: readonly string[], rows: readonly (readonly Cell[])[]): void {
    if (this.json) return this.document(json);
    if (this.format === 'csv') return this.csv(head, rows);
    const table = new Table({ ...this.style(), head: head.map((name) => this.styled('bold', printable(name))) });
    for (const row of rows) table.push(row.map(text));
    this.line(renderTrimmed(table));
  }

  /** Prints a JSON document on one line, regardless of the output format. 64-bit integers become decimal strings. */
  document(value: object): void {
    this.line(json(value));
  }

  /**
   * Prints a JSON document with a list that may not fit in memory, by writing it page by page.
   * @param rest returns the fields that follow the list. It is called after the last page.
   */
  async longDocument(
    head: object,
    name: string,
    pages: AsyncIterable<readonly object[]>,
    rest: () => object,
  ): Promise<void> {
    const { stdout } = this.terminal;
    stdout.write(`${json(head).slice(0, -1)},${JSON.stringify(name)}:[`);
    let separator = '';
    for await (const page of pages) {
      if (page.length === 0) continue;
      if (!stdout.write(separator + page.map(json).join(','))) await once(stdout, 'drain');
      separator = ',';
    }
    const trailingJson = json(rest()).slice(1);
    this.line(trailingJson === '}' ? ']}' : `],${trailingJson}`);
  }

  /**
   * Prints CSV page by page, respecting backpressure. The header is written with the first page, so nothing is printed
   * if the request fails.
   */
  async longCsv(head: readonly string[], pages: AsyncIterable<readonly (readonly Cell[])[]>): Promise<void> {
    const { stdout } = this.terminal;
    let headerLinesToSkip = 0;
    for await (const rows of pages) {
      const lines = csvLines(head, rows).slice(headerLinesToSkip);
      headerLinesToSkip = 1;
      if (lines.length > 0 && !stdout.write(`${lines.join('\n')}\n`)) await once(stdout, 'drain');
    }
  }

  /** Prints text part by part, respecting backpressure. */
  async longText(parts: AsyncIterable<string>): Promise<void> {
    const { stdout } = this.terminal;
    for await (const text of parts) if (!stdout.write(text)) await once(stdout, 'drain');
  }

  line(line: string): void {
    this.terminal.stdout.write(`${line}\n`);
  }

  bytes(bytes: Buffer): void {
    this.terminal.stdout.write(bytes);
  }

  note(line: string): void {
    this.terminal.stderr.write(`${this.styled('dim', line)}\n`);
  }

  printError(line: string): void {
    const lines = line.split('\n').map(printable);
    this.terminal.stderr.write(`${this.styled('red', 'ledger:')} ${lines.join('\n')}\n`);
  }

  private csv(head: readonly string[], rows: readonly (readonly Cell[])[]): void {
    for (const line of csvLines(head, rows)) this.line(line);
  }

  private styled(style: 'bold' | 'dim' | 'red', text: string): string {
    return this.terminal.colors && this.format === 'table' ? styleText(style, text, { validateStream: false }) : text;
  }

  private style(): ConstructorParameters<typeof Table>[0] {
    const emptyBorders = Object.fromEntries(BORDERS.map((part) => [part, '']));
    return {
      chars: { ...emptyBorders, middle: '  ' },
      style: { head: [], border: [], 'padding-left': 0, 'padding-right': 0 },
    };
  }
}

/** The names of the border characters in cli-table3. */
const BORDERS = [
  ...['top', 'bottom'].flatMap((edge) => [edge, `${edge}-left`, `${edge}-mid`, `${edge}-right`]),
  ...['left', 'mid', 'right'].flatMap((edge) => [edge, `${edge}-mid`]),
];

export function csvLines(head: readonly string[], rows: readonly (readonly Cell[])[]): string[] {
  return [head, ...rows].map(csvRow);
}

/** Removes the padding of the last column. */
function renderTrimmed(table: { toString(): string }): string {
  return table.toString().replace(/ +$/gm, '');
}

/** Serializes a value as JSON, with bigints as decimal strings. */
export function json(value: object): string {
  return JSON.stringify(value, (_, item: unknown) => (typeof item === 'bigint' ? item.toString() : item));
}

/**
 * Converts an amount to a table cell. The client returns an empty string for an amount that does not apply, which is
 * shown as a missing value.
 */
export function amountCell(amount: string): Cell {
  return amount === '' ? undefined : amount;
}

function text(cell: Cell): string {
  return cell === undefined ? '-' : printable(String(cell));
}

/** Formats microseconds since the Unix epoch in ISO 8601. */
export function timeText(microseconds: number): string {
  const fraction = String(microseconds % 1_000_000).padStart(6, '0');
  return new Date(Math.floor(microseconds / 1000)).toISOString().replace(/\.\d+Z$/, `.${fraction}Z`);
}
