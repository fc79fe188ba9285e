import { createWriteStream } from 'node:fs';
import { pipeline } from 'node:stream/promises';
import { ZipFile } from 'yazl';

const OFFICE = 'http://schemas.openxmlformats.org/officeDocument/2006/relationships';

export interface Workbook {
  /** Rows by sheet name. The rows are raw XML, so that a test can reproduce exactly what a given program writes. */
  readonly sheets: Readonly<Record<string, string>>;
  readonly texts?: string;
  readonly styles?: string;
  /** Attributes of `workbookPr`. */
  readonly properties?: string;
  /** Attributes of `calcPr`. */
  readonly calculation?: string;
}

/** Writes an .xlsx file from these parts. */
export async function writeWorkbook(path: string, workbook: Workbook): Promise<void> {
  const { sheets, texts, styles, properties, calculation } = workbook;
  const zip = new ZipFile();
  const add = (name: string, xml: string): void =>
    zip.addBuffer(Buffer.from(`<?xml version="1.0" encoding="UTF-8"?>\n${xml}`), name);
  const relation = (id: string, type: string, target: string): string =>
    `<Relationship Id="${id}" Type="${OFFICE}/${type}" Target="${target}"/>`;
  const names = Object.keys(sheets);
  add('_rels/.rels', `<Relationships>${relation('r1', 'officeDocument', 'xl/workbook.xml')}</Relationships>`);
  add(
    'xl/_rels/workbook.xml.rels',
    `<Relationships>${names.map((_, i) => relation(`s${i}`, 'worksheet', `/xl/worksheets/s${i}.xml`)).join('')}` +
      `${relation('t', 'sharedStrings', 'texts.xml')}${relation('f', 'styles', 'styles.xml')}</Relationships>`,
  );
  const entries = names.map((name, i) => `<sheet name="${name}" sheetId="${i + 1}" r:id="s${i}"/>`).join('');
  add(
    'xl/workbook.xml',
    `<workbook><workbookPr ${properties ?? ''}/><sheets>${entries}</sheets><calcPr ${calculation ?? ''}/></workbook>`,
  );
  if (texts !== undefined) add('xl/texts.xml', `<sst>${texts}</sst>`);
  if (styles !== undefined) add('xl/styles.xml', `<styleSheet>${styles}</styleSheet>`);
  for (const [i, rows] of Object.values(sheets).entries()) {
    add(`xl/worksheets/s${i}.xml`, `<worksheet><sheetData>${rows}</sheetData></worksheet>`);
  }
  zip.end();
  await pipeline(zip.outputStream, createWriteStream(path));
}
