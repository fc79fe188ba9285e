import { CellText, isTrue, unescapeCellText, WorkbookError, type WorkbookParts } from './parts';
import { numberText } from './number-text';
import { type XmlVisitor } from './xml';

/** Limits of the .xlsx format. */
const MAX_ROWS = 1_048_576;
const MAX_COLUMNS = 16_384;
const MAX_FORMULA_LENGTH = 8192;
const MAX_NAMED_ROWS = 20;

const NUMBER_FORMULA_PATTERN = /^-?\d{1,30}(?:\.\d{1,30})?$/;

/** Collects the rows of a sheet. Empty rows are included, so that row numbers match those of the sheet. */
export class SheetRows implements XmlVisitor {
  private rows: string[][] = [];
  private rowNumber = 0;
  private cells: string[] = [];
  private column = 0;
  private cell: { readonly type: string; readonly style: number } = { type: 'n', style: 0 };
  private value: string | undefined;
  private isInValueElement = false;
  private formula: string | undefined;
  private isInFormulaElement = false;
  private readonly inlineText = new CellText();
  private isHidden = false;
  /** The number of hidden rows that are not empty, and the row numbers of the first few. */
  readonly hidden = { count: 0, first: [] as number[] };

  constructor(private readonly parts: WorkbookParts) {}

  /** Removes and returns the rows completed so far. */
  take(): readonly (readonly string[])[] {
    const { rows } = this;
    this.rows = [];
    return rows;
  }

  open(name: string, attributes: Readonly<Record<string, string>>): void {
    if (name === 'row') this.openRow(attributes);
    else if (name === 'c') this.openCell(attributes);
    else if (name === 'v') this.isInValueElement = true;
    else if (name === 'f') this.openFormula();
    else this.inlineText.open(name);
  }

  text(text: string): void {
    if (this.isInValueElement) this.value = (this.value ?? '') + text;
    else if (this.isInFormulaElement) this.formula = `${this.formula}${text}`.slice(0, MAX_FORMULA_LENGTH);
    else this.inlineText.add(text);
  }

  close(name: string): void {
    if (name === 'v') this.isInValueElement = false;
    else if (name === 'f') this.isInFormulaElement = false;
    else if (name === 'c') this.cells[this.column - 1] = this.cellText();
    else if (name === 'row') this.closeRow();
    else this.inlineText.close(name);
  }

  private openFormula(): void {
    this.formula = '';
    this.isInFormulaElement = true;
  }

  private closeRow(): void {
    this.rows.push(Array.from(this.cells, (cell) => cell ?? ''));
    if (!this.isHidden || !this.cells.some((cell) => cell !== '')) return;
    if (this.hidden.count++ < MAX_NAMED_ROWS) this.hidden.first.push(this.rowNumber);
  }

  /** Starts a row. A row without an explicit position follows the previous row. The same applies to cells. */
  private openRow({ r: reference, hidden, ht: height }: Readonly<Record<string, string>>): void {
    this.isHidden = isTrue(hidden) || Number(height) === 0;
    const number = reference === undefined ? this.rowNumber + 1 : Number(reference);
    if (!(number > this.rowNumber && number <= MAX_ROWS)) throw new WorkbookError(`row ${reference} is out of place`);
    while (++this.rowNumber < number) this.rows.push([]);
    this.cells = [];
    this.column = 0;
  }

  private openCell({ r, t = 'n', s = '0' }: Readonly<Record<string, string>>): void {
    this.column = r === undefined ? this.column + 1 : columnOf(r);
    if (!(this.column >= 1 && this.column <= MAX_COLUMNS)) throw new WorkbookError(`cell ${r} is out of place`);
    this.cell = { type: t, style: Number(s) };
    this.value = this.formula = undefined;
    this.isInValueElement = this.isInFormulaElement = false;
    this.inlineText.begin();
  }

  private cellText(): string {
    const { type, style } = this.cell;
    const { forms, dateSystem, texts } = this.parts;
    const { value } = this;
    if (type === 'inlineStr') return this.inlineText.end();
    // QuickBooks writes each amount as a formula that consists of a number, with a result of zero.
    if (NUMBER_FORMULA_PATTERN.test(this.formula ?? ''))
      return numberText(this.formula!, forms[style] ?? 'number', dateSystem);
    if (this.formula !== undefined && this.isPlaceholder()) {
      const advice = 'open the workbook in a spreadsheet, recalculate it and save it';
      throw new WorkbookError(`the formula in row ${this.rowNumber} has not been calculated: ${advice}`);
    }
    if (value === undefined || value === '') return '';
    if (type === 's') return texts[Number(value)] ?? this.throwInvalidValue(value);
    if (type === 'b') return isTrue(value) ? 'TRUE' : 'FALSE';
    if (type !== 'n') return unescapeCellText(value);
    if (!/^[+-]?(?:\d+\.?\d*|\.\d+)(?:E[+-]?\d{1,3})?$/i.test(value)) return this.throwInvalidValue(value);
    return numberText(value, forms[style] ?? 'number', dateSystem);
  }

  /**
   * Detects a formula that was never calculated. Libraries that write workbooks don't evaluate formulas: they omit the
   * result or write 0.
   */
  private isPlaceholder(): boolean {
    const { value } = this;
    if (this.parts.needsCalculation) return value === undefined || /^0?(?:\.0+)?$/.test(value);
    return value === undefined && this.cell.type !== 'str';
  }

  private throwInvalidValue(value: string): never {
    throw new WorkbookError(`row ${this.rowNumber} has the value ${JSON.stringify(value.slice(0, 50))}`);
  }
}

/** Returns the 1-based column number of a cell reference. For example, `C12` gives 3. */
function columnOf(reference: string): number {
  let column = 0;
  for (const letter of /^[A-Z]{1,3}(?=\d+$)/.exec(reference)?.[0] ?? '')
    column = column * 26 + letter.charCodeAt(0) - 64;
  return column;
}
