import { closeSync, createReadStream, existsSync, ftruncateSync, openSync, statSync, writeSync } from 'node:fs';
import { crc32 } from 'node:zlib';
import { type ImportProgress } from './import-state';
import { csvCell } from '../../../text/csv-cell';
import { escapeUnlessNumber, unescapeCellStart, unescapeFormula } from '../../../text/spreadsheet-text';
import { UsageError } from '../terminal';
import { columnName, REFUSED_ROW_COLUMNS, withOccurrence } from '../../../books/import-files/profiles/column-mapping';
import { csvFields } from '../../../books/import-files/formats/csv-fields';
import { type RowResult } from './row-sender';
import { type ImportFormat } from '../../../books/import-files/row-reader';
import { describeInferredFormats } from '../../../books/import-files/formats/table-layout';
import { type TableOptions } from '../../../books/import-files/formats/table-options';

/**
 * The file of refused rows. Each entry has the row's line number in the input, the reason for the refusal, and the row
 * itself. The file is created when the first row is refused.
 */
export class RefusedRows {
  private fd: number | undefined;
  private length = 0;
  private crc = 0;
  /** Whether the input is itself a file of refused rows, whose cells are fully escaped already. */
  private isInputEscaped = false;

  private readonly separator: string;
  private readonly hasQuotes: boolean;

  /**
   * @param table the format of the input, if it is CSV
   * @param hasByteOrderMark whether to start the file with a byte-order mark. On re-import, the mark overrides
   * `--encoding`, which describes the original input.
   */
  constructor(
    readonly path: string,
    private readonly format: ImportFormat,
    private readonly table: TableOptions | undefined,
    private readonly hasByteOrderMark: boolean,
  ) {
    this.separator = table?.layout.separator ?? ',';
    this.hasQuotes = table?.hasQuotes !== false;
  }

  get progress(): Pick<ImportProgress, 'refusedBytes' | 'refusedCrc'> {
    return { refusedBytes: this.length, refusedCrc: this.crc };
  }

  /** Starts the file for a new import. Throws a UsageError if the file exists, so that it is not overwritten. */
  begin(): void {
    if (!existsSync(this.path)) return;
    throw new UsageError(
      `import: ${this.path} is left from an earlier import: move it away, or choose another file with --refused`,
    );
  }

  /**
   * Continues the file when an import is resumed. Rows that were added after the state was saved are cut off, so the file
   * must be the import's own, and not one that the user has corrected or named by mistake.
   */
  async resume({ refusedBytes: bytes, refusedCrc }: ImportProgress): Promise<void> {
    if (bytes === 0) return this.begin();
    if (!existsSync(this.path) || statSync(this.path).size < bytes)
      throw new UsageError(`import: ${this.path} is shorter than it was; the complete file is needed to resume`);
    for await (const piece of createReadStream(this.path, { end: bytes - 1 }))
      this.crc = crc32(piece as Buffer, this.crc);
    if (refusedCrc !== undefined && refusedCrc !== this.crc) {
      throw new UsageError(
        `import: ${this.path} is not the file of refused rows as the earlier import left it. ` +
          'Name that file with --refused, or remove the state file and run the import again without --resume',
      );
    }
    this.fd = openSync(this.path, 'r+');
    ftruncateSync(this.fd, bytes);
    this.length = bytes;
  }

  /**
   * Appends refused rows to the file.
   * @param header the header of the input, if it has one
   */
  add(refused: readonly RowResult[], header: Buffer | undefined): void {
    if (refused.length === 0) return;
    this.fd ??= openSync(this.path, 'w');
    const titles = header?.toString('utf8').replaceAll('"', '').split(this.separator) ?? [];
    this.isInputEscaped = REFUSED_ROW_COLUMNS.every((name, i) => columnName(titles[i]?.trim() ?? '') === name);
    const leadingText = this.length === 0 ? this.preamble(header) : '';
    this.append(Buffer.from(leadingText + refused.map((refusedRow) => this.lineOf(refusedRow)).join(''), 'utf8'));
  }

  private preamble(header: Buffer | undefined): string {
    const byteOrderMark = this.hasByteOrderMark ? '\ufeff' : '';
    if (!header || !this.table) return byteOrderMark;
    const refusalColumnsHeader = [...REFUSED_ROW_COLUMNS, ''].join(this.separator);
    return `${byteOrderMark}${describeInferredFormats(this.table)}${refusalColumnsHeader}${this.escapeFormulas(header.toString('utf8'))}\n`;
  }

  close(): void {
    if (this.fd !== undefined) closeSync(this.fd);
    this.fd = undefined;
  }

  /**
   * Escapes cells that look like formulas, because users open this file in a spreadsheet to correct it. The import
   * unescapes these cells again.
   */
  private escapeFormulas(row: string): string {
    const { separator, hasQuotes } = this;
    // Most rows contain nothing that could start a formula, and are kept byte for byte.
    if (!/[=+\-@\t\r]/.test(row)) return row;
    const parsed = hasQuotes ? csvFields(row, separator) : row.split(separator);
    const isParsed = typeof parsed !== 'string';
    const cells = isParsed ? parsed : row.split(separator);
    const unescape = this.isInputEscaped ? unescapeFormula : unescapeCellStart;
    const escapedCells = cells.map((cell) => escapeUnlessNumber(unescape(cell)));
    if (escapedCells.every((cell, i) => cell === cells[i])) return row;
    return escapedCells.map((cell) => (isParsed ? this.cell(cell) : cell)).join(separator);
  }

  private cell(text: string): string {
    return this.hasQuotes ? csvCell(text, this.separator) : text.replaceAll(this.separator, ' ');
  }

  private append(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      at += writeSync(this.fd as number, bytes, at, bytes.length - at, this.length + at);
    }
    this.length += bytes.length;
    this.crc = crc32(bytes, this.crc);
  }

  private lineOf({ row, result, message: reason }: RowResult): string {
    const message = withOccurrence(reason, row.origin?.occurrence);
    const { line } = row;
    const { bytes } = row.record;
    const text = bytes.toString('utf8');
    if (this.format === 'csv') {
      const messageCell = this.hasQuotes ? `"${message.replaceAll('"', '""')}"` : this.cell(message);
      return `${[line, result, messageCell, this.escapeFormulas(text)].join(this.separator)}\n`;
    }
    return `${JSON.stringify({ line, result, message, row: text })}\n`;
  }
}
