/** Converts a CAMT.053, MT940 or OFX file to a table, which is then imported like any other statement. */
import { createWriteStream } from 'node:fs';
import { type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { csvCell } from '../../../../text/csv-cell';
import { printable } from '../../../../text/printable';
import { escapeCellStart } from '../../../../text/spreadsheet-text';
import { UsageError } from '../../../../errors/command-errors';
import { type ImportProfile, withFlags } from '../../profiles/import-profile';
import { encodeNumberedRecord } from '../../input-records';
import { type BankFormat, type BankOptions, type BankRow, MAX_TEXT_LENGTH, type StatedPeriods } from './bank-row';
import { camtRows } from './camt';
import { mt940Rows } from './mt940';
import { ofxRows } from './ofx';

const READERS = { 'CAMT.053': camtRows, MT940: mt940Rows, OFX: ofxRows } as const;

export const BANK_TABLE_HEADER =
  'Row Type,Date,Account,Currency,Amount,Reference,Name,Counter Account,Description,Type,Balance Impact,Payer References';

/** The profile for reading the converted table. */
const BANK_TABLE_PROFILE: ImportProfile = {
  kind: 'transfers',
  'ignore-columns': ['Name', 'Counter Account', 'Type', 'Payer References'],
  decimal: 'point',
  dates: 'ymd',
  map: {
    row_type: 'Row Type',
    effective_time: 'Date',
    bank_account: 'Account',
    currency: 'Currency',
    amount: 'Amount',
    reference: 'Reference',
    metadata_text: 'Description',
  },
  set: { direction: '', status: '', fee: '' },
};

/**
 * Builds the profile for a CAMT.053, MT940 or OFX file. A named profile describes the columns of a CSV export, so only
 * its accounts, ledger, time zone, `ignore-balances` and `omit-descriptions` apply here.
 */
export function profileForBankFile(named: ImportProfile, flags: ImportProfile): ImportProfile {
  const unsupportedFlag = (
    ['decimal', 'dates', 'quotes', 'columns', 'charges', 'credits', 'minor-units'] as const
  ).find((key) => flags[key]);
  if (unsupportedFlag !== undefined)
    throw new UsageError(`import: --${unsupportedFlag} is for CSV; the format of this file decides that`);
  const keptOptions = Object.entries(named).filter(([key]) =>
    ['ledger', 'time-zone', 'own-account', 'ignore-balances', 'omit-descriptions'].includes(key),
  );
  const counterAccount = named.set?.['counter_account'];
  const set = {
    ...BANK_TABLE_PROFILE.set,
    ...(counterAccount === undefined ? {} : { counter_account: counterAccount }),
  };
  return withFlags({ ...BANK_TABLE_PROFILE, ...Object.fromEntries(keptOptions), set }, flags);
}

/**
 * Detects the bank file format, if any.
 * @param head the start of the file
 */
export function bankFormatOf(head: string): BankFormat | undefined {
  const text = head.replace(/^[\s\p{Cc}]+/u, '');
  if (/^OFXHEADER\s*:/i.test(text) || (text.startsWith('<') && /<\??OFX[\s>]/i.test(text))) return 'OFX';
  if (text.startsWith('<') && /camt\.05[234]|BkToCstmr/.test(text)) return 'CAMT.053';
  // A few envelope lines may precede the `:20:` tag. Only the first lines are searched, because further down, a line
  // with that tag could be part of a CSV cell.
  const isMt940 = /^(?::(?:2[058]C?|6[0-5][FM]?|86|940|NS):|\{1:F)/.test(text);
  return isMt940 || /^(?:[^,;\t"\n]*\n){1,10}:20:/.test(text) ? 'MT940' : undefined;
}

/**
 * Writes the converted table to `path`. If the file cannot be parsed, throws a UsageError that names the format and the
 * line.
 */
export async function writeBankTable(
  format: BankFormat,
  input: Readable,
  path: string,
  options: BankOptions & { readonly signal: AbortSignal },
): Promise<void> {
  async function* records(): AsyncGenerator<Buffer> {
    yield encodeNumberedRecord(1, Buffer.from(BANK_TABLE_HEADER));
    try {
      for await (const rows of READERS[format](input, options)) yield Buffer.concat(rows.map(recordOf));
    } catch (error) {
      if (error instanceof UsageError) throw error;
      throw new UsageError(`import: the ${format} file can't be imported: ${printable((error as Error).message)}`);
    }
  }
  await pipeline(records, createWriteStream(path), { signal: options.signal });
}

/** Returns the stated days of the account that a row of the converted table belongs to. */
export function statedDaysOf(row: string, periods: StatedPeriods): { first: number; last: number } | undefined {
  const fromAccountOn = row.split(',').slice(2).join(',');
  return [...periods.byAccount].find(([account]) => fromAccountOn.startsWith(`${cellOf(account)},`))?.[1];
}

/** Returns the first of the payer's references in a row of the converted table. In MT940, it comes from `:61:`. */
export function entryReferenceOf(cells: readonly string[]): string | undefined {
  return cells.at(-1)?.split(';', 1)[0];
}

function recordOf(row: BankRow): Buffer {
  const { type, date = '', account, currency, amount, reference, name, counterAccount, text, code, isMemo } = row;
  const description = name && !text?.includes(name) ? `${name} ${text ?? ''}` : text;
  const cells = [
    ...[type, date, account, currency].map(cellOf),
    amount,
    ...[reference, name, counterAccount, description, code].map(cellOf),
    isMemo === true ? 'Memo' : '',
    cellOf(row.payerReferences),
  ];
  return encodeNumberedRecord(row.line, Buffer.from(cells.join(',')));
}

function cellOf(text = ''): string {
  const line = text.slice(0, MAX_TEXT_LENGTH).replace(/[\s\p{Cc}]+/gu, ' ');
  return csvCell(escapeCellStart(line.trim()));
}
