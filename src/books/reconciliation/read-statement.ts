/**
 * Reads a statement with the same file readers and checks as `ledger import`, and keeps only the lines of one account.
 */
import { createWriteStream, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { createGunzip } from 'node:zlib';
import { UsageError } from '../../errors/command-errors';
import { NodeError } from '../../errors/node-error';
import { minorFromText } from '../../ledger/commands/amounts';
import { normaliseName } from '../../ledger/commands/identifiers';
import { messageOf } from '../../platform/error-text';
import { MAX_STATEMENT_BYTES } from '../../proto/field-limits';
import {
  detectFileFormat,
  type DetectOptions,
  FilePasses,
  openText,
  type ProfileAndFlags,
  tableOf,
  withDefaultZone,
} from '../import-files/import-input';
import { scanFile } from '../import-files/first-pass';
import { type ImportRow, type NamedTransfer, transfersOf } from '../import-files/import-row';
import { describeNeed, MissingOptions, type Need } from '../import-files/needs';
import {
  BUILT_IN_PROFILES,
  type ImportProfile,
  parseProfile,
  withFlags,
} from '../import-files/profiles/import-profile';
import { statedDaysOf } from '../import-files/sources/bank/bank-table';
import { type StatedPeriods } from '../import-files/sources/bank/bank-row';
import { type IdleAccount } from '../import-files/statement/statement-audit';
import { type Calendar, DAY_MICROS } from '../../text/calendar';
import { eventOf } from './events';
import { groupByKeys, type LineEvent, type Period, type StatementLine } from './items';
import { type ReadingOptions, type ReconciledAccount } from './reconciliation-types';
import { withoutAmount, withoutDatesAndAmounts } from './references';
import { mkdtemp } from 'node:fs/promises';

/** Maximum number of rows in a statement. The limit is needed because all of them are kept in memory. */
const MAX_ROWS = 200_000;
/** Extra allowance for titles, headers and balances, which do not count towards MAX_ROWS. */
const MAX_OTHER_ROWS = 1_000;
/** Maximum number of errors to list. It is small because an API error message has at most 512 characters. */
const MAX_ERRORS_SHOWN = 3;
/** A stated day that is further than this from the lines is a placeholder, such as 1970-01-01. */
const MAX_QUIET_DAYS = 366;
const GZIP_MAGIC = 0x1f8b;
/** The readers require an abort signal. This one never fires, because the node cancels a job by ending its process. */
const { signal } = new AbortController();
/**
 * The statement readers require a counter account for each line, so the readers are given this dummy name. Lines are
 * really booked against the account that `--book` names.
 */
const PLACEHOLDER_ACCOUNT = 'reconcile:unmatched';

export interface BankLine extends StatementLine {
  readonly event: LineEvent;
  /** Empty until the comparison needs to search the line's texts. */
  references: readonly string[];
  /** The line number in the file. */
  readonly line: number;
  /** The line number, followed by a position such as `.2` if that line of the file has several payments. */
  key: string;
  /** Returns the description and the other cells that can have a reference. Banks put one into all kinds of columns. */
  readonly texts: () => string[];
  readonly effectiveTime: number | undefined;
}

export interface Statement {
  readonly lines: readonly BankLine[];
  readonly calendar: Calendar;
  /** The whole local days that the statement covers. Unbounded if any line has no date. */
  readonly period: Period;
  /** The closing balance. Undefined if the file does not state it. */
  readonly closing: bigint | undefined;
  /** Whether lines are booked without their texts. */
  readonly omitsDescriptions?: boolean;
}

export interface Upload {
  readonly path: string;
  readonly account: ReconciledAccount;
  readonly reading: ReadingOptions;
  /** The zone of the account's ledger. */
  readonly timeZone: string;
}

/**
 * Reads an uploaded statement.
 * @param folder for temporary files
 */
export async function readStatement(upload: Upload, folder: string): Promise<Statement> {
  try {
    const sheetName = upload.reading.sheet || undefined;
    const { path, sheet } = await tableOf(await decompress(upload.path, folder), 'the file', {
      sheetName,
      folder,
      signal,
      maxBytes: MAX_STATEMENT_BYTES,
    });
    const form = { isSheet: sheet !== undefined, format: upload.reading.format || undefined, folder, signal };
    return await readWithFirstFittingProfile(profilesToTry(upload), async (overrides) => {
      // The ledger's zone must not settle a doubt about the file's own zone, so the file is first read without it.
      const statement = await readWithProfile(overrides, { ...upload, path }, form);
      const zoned = withDefaultZone(overrides, () => (upload.timeZone === 'UTC' ? undefined : upload.timeZone));
      if (zoned === overrides) return statement;
      return readWithProfile(zoned, { ...upload, path }, { ...form, folder: await mkdtemp(join(folder, 'zone-')) });
    });
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    const message = (error instanceof MissingOptions ? error.needs.map(describeOwnNeed).join('\n') : error.message)
      .replace(/^import: /, '')
      .replaceAll(join(folder, 'unpacked'), 'the file')
      .replaceAll(upload.path, 'the file');
    throw new NodeError('STATEMENT_UNREADABLE', message, { field: 'file' });
  }
}

/** A reconciliation is of one account, so it cannot divide the rows among several. */
function describeOwnNeed({ choices, ...need }: Need): string {
  const usable = Object.entries(choices).filter(([options]) => !/^--own-account .*\{/.test(options));
  return describeNeed({ ...need, choices: Object.fromEntries(usable) });
}

/** Decompresses the file if it is gzipped, and returns the path of the uncompressed content. */
async function decompress(path: string, folder: string): Promise<string> {
  const bytes = readFileSync(path);
  if (bytes.length < 2 || bytes.readUInt16BE(0) !== GZIP_MAGIC) return path;
  async function* unpacked(): AsyncGenerator<Buffer> {
    let unpackedBytes = 0;
    // The decompressor is no stage of the pipeline, which would fail if padding follows the compressed data.
    for await (const part of createGunzip().end(bytes) as AsyncIterable<Buffer>) {
      if ((unpackedBytes += part.length) > MAX_STATEMENT_BYTES)
        throw tooLargeError(`${MAX_STATEMENT_BYTES} bytes when it is unpacked`);
      yield part;
    }
  }
  const target = join(folder, 'unpacked');
  await pipeline(unpacked(), createWriteStream(target)).catch((error: NodeJS.ErrnoException) => {
    throw error.code?.startsWith('Z_')
      ? new UsageError(`the file cannot be unpacked with gzip: ${messageOf(error)}`)
      : error;
  });
  return target;
}

function profilesToTry({ account, reading }: Upload): ProfileAndFlags[] {
  const baseProfile = profileOf(reading.profile);
  const flags = reading.options === '' ? {} : parseProfile(reading.options, 'options');
  const set = { counter_account: PLACEHOLDER_ACCOUNT, fee_account: PLACEHOLDER_ACCOUNT, ...flags.set };
  const statementFlags = { ...flags, 'own-account': account.name, set };
  const bankProfileFallback = reading.profile === '' ? [{ baseProfile: profileOf('bank'), flags: statementFlags }] : [];
  // Try the format that names both accounts in each row last, because a file in that format is not a bank statement.
  return [{ baseProfile, flags: statementFlags }, ...bankProfileFallback, { baseProfile, flags }];
}

/**
 * Returns the built-in profile with this name, or parses the text as a profile. The text is never treated as a path,
 * because callers must not read the node's files.
 */
function profileOf(text: string): ImportProfile {
  if (text === '') return {};
  const profile = BUILT_IN_PROFILES.get(text) ?? (/[:{]/.test(text) ? parseProfile(text, 'profile') : undefined);
  if (profile) return profile;
  throw new UsageError(`profile must be ${[...BUILT_IN_PROFILES.keys()].join(', ')}, or the text of a profile`);
}

/**
 * Reads the file with each profile in turn, and returns the first success. A UsageError means that a profile does not
 * fit the file. If no profile fits, the error from the last attempt to read the file as a statement is reported.
 */
async function readWithFirstFittingProfile(
  profiles: readonly ProfileAndFlags[],
  read: (overrides: ProfileAndFlags) => Promise<Statement>,
): Promise<Statement> {
  const errors: UsageError[] = [];
  for (const overrides of profiles) {
    try {
      return await read(overrides);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      errors.push(error);
    }
  }
  throw errors.at(-2)!;
}

async function readWithProfile(
  overrides: ProfileAndFlags,
  { path, account, reading }: Upload,
  form: DetectOptions,
): Promise<Statement> {
  const namespace = reading.deriveIds || `reconcile:${account.name}`;
  const profile = withFlags(overrides.baseProfile, overrides.flags);
  const file = await detectFileFormat(await openText(path, profile.encoding, form.isSheet), overrides, form);
  const firstPass = new FilePasses({ signal }, file, { kind: 'transfers', ledger: account.ledger, namespace });
  let rows = 0;
  for await (const records of firstPass.records()) {
    rows += records.filter(({ bytes }) => bytes.length > 0).length;
    if (rows > MAX_ROWS + MAX_OTHER_ROWS) throw tooLargeError(`${MAX_ROWS} rows`);
  }
  const {
    passes,
    errors,
    figures = [],
    idleAccounts = [],
  } = await scanFile(firstPass, {
    profile,
    folder: form.folder,
    haveThreeDecimals: () => Promise.resolve(account.scale >= 3),
  });
  const list = errors.list(MAX_ERRORS_SHOWN);
  if (errors.firstMismatch !== undefined)
    throw statementError(`The file does not add up; --ignore-balances reads it anyway.${list}`);
  if (list !== '') throw statementError(`The file has rows that cannot be read.${list}`);
  const [own, other] = figures.filter((one) => normaliseName(one.account) === account.name);
  const closing = other ? undefined : own?.closing;
  const { calendar } = passes;
  const lines = await linesOf(passes, account);
  if (lines.length === 0) return { ...withoutLines(idleAccounts, file.periods, account), calendar };
  return {
    lines,
    calendar,
    period: periodOf(lines, file.periods),
    closing: closing && minorUnits(closing.toFixed(), account),
    omitsDescriptions: profile['omit-descriptions'] === true,
  };
}

/** Without a stated day, every transfer would be reported as missing at the bank, so such a file is refused. */
function withoutLines(
  idle: readonly IdleAccount[],
  periods: StatedPeriods | undefined,
  account: ReconciledAccount,
): Omit<Statement, 'calendar'> {
  const { name, ledger } = account;
  const [own, other] = idle.filter(({ texts }) => normaliseName(texts.get('own_account') ?? '') === name);
  if (other)
    throw statementError('The file has statements of several accounts; choose one with --only Account=NUMBER.');
  const stated = own && periods?.byAccount.get(own.texts.get('bank_account') ?? '');
  if (!stated || !Number.isFinite(stated.last))
    throw new UsageError(`no row of the file is a payment of ${name}, and the file states no period with a balance`);
  const currency = own.texts.get('currency')?.toUpperCase() ?? ledger;
  if (/^[A-Z]{3}$/.test(ledger) && currency !== ledger)
    throw statementError(`The statement is in ${currency}, but ${name} is in ${ledger}.`);
  const first = stated.first >= stated.last - MAX_QUIET_DAYS ? Math.min(stated.first, stated.last) : stated.last;
  const period = { start: first * DAY_MICROS, end: (stated.last + 1) * DAY_MICROS };
  return { lines: [], period, closing: own.closing && minorUnits(own.closing.toFixed(), account) };
}

function periodOf(lines: readonly BankLine[], periods: StatedPeriods | undefined): Period {
  if (lines.some(({ time }) => time === undefined)) return { start: -Infinity, end: Infinity };
  const days = lines.map(({ time = 0 }) => Math.floor(time / DAY_MICROS));
  let [first, last] = [days.reduce((a, b) => Math.min(a, b)), days.reduce((a, b) => Math.max(a, b))];
  const stated = periods && statedDaysOf(lines[0]!.event.row, periods);
  if (stated && stated.first >= first - MAX_QUIET_DAYS) first = Math.min(first, stated.first);
  if (stated && stated.last <= last + MAX_QUIET_DAYS) last = Math.max(last, stated.last);
  return { start: first * DAY_MICROS, end: (last + 1) * DAY_MICROS };
}

function statementError(message: string): NodeError {
  return new NodeError('FILE_HAS_MISTAKES', message, { field: 'file' });
}

function tooLargeError(limit: string): NodeError {
  return new NodeError('STATEMENT_TOO_LARGE', `The statement has more than ${limit}. Split it.`, { field: 'file' });
}

async function linesOf(passes: FilePasses, account: ReconciledAccount): Promise<BankLine[]> {
  const lines: BankLine[] = [];
  const ids = new Set<string>();
  for await (const rows of passes.rows()) {
    for (const row of rows) {
      if (row.parseError !== undefined) throw statementError(`line ${row.line}: ${row.parseError}`);
      const event = eventOfRow(row);
      for (const transfer of transfersOf(row)) {
        const line = lineOf(transfer, row, event, account, passes.calendar);
        // An import books a repeated row only once, so the reconciliation also counts the row only once.
        if (line && !ids.has(line.id)) lines.push(line);
        ids.add(transfer.id);
      }
    }
  }
  const groups = [...groupByKeys(lines, ({ line }) => [line]).values()];
  for (const group of groups) if (group.length > 1) for (const [i, line] of group.entries()) line.key += `.${i + 1}`;
  return groups.flat();
}

function eventOfRow({ record, transfer, origin }: ImportRow): LineEvent {
  const id = origin?.hasBankId ? transfer?.id : undefined;
  return eventOf({ id, reference: origin?.reference, eventId: origin?.eventId, row: record.bytes.toString('utf8') });
}

function lineOf(
  transfer: NamedTransfer,
  { line, origin }: ImportRow,
  event: LineEvent,
  account: ReconciledAccount,
  calendar: Calendar,
): BankLine | undefined {
  const { id, debitAccount = '', creditAccount = '', amount = '', ledger = account.ledger, kind = 'plain' } = transfer;
  const sign =
    normaliseName(creditAccount) === account.name ? 1n : normaliseName(debitAccount) === account.name ? -1n : 0n;
  if (sign === 0n) return undefined;
  if (ledger !== account.ledger || kind !== 'plain' || transfer.balancing === true || amount === '') {
    throw statementError(`line ${line}: the row is not a plain payment in ${account.ledger}`);
  }
  const text = Buffer.from(transfer.metadata ?? []).toString('utf8');
  const texts = textsOf(text, origin?.textCells, event, amount);
  const { effectiveTime } = transfer;
  const time = effectiveTime && calendar.localTime(effectiveTime);
  const minor = sign * minorUnits(amount, account);
  return { id, line, key: String(line), text, texts, event, references: [], amount: minor, time, effectiveTime };
}

function textsOf(
  text: string,
  cells: (() => string[]) | undefined,
  { row }: LineEvent,
  amount: string,
): () => string[] {
  return () => [text, ...(cells?.() ?? [row]).map(withoutDatesAndAmounts)].map((one) => withoutAmount(one, amount));
}

function minorUnits(decimal: string, { ledger, scale }: ReconciledAccount): bigint {
  const digits = decimal
    .replace('-', '')
    .replace(/(\.\d*?)0+$/, '$1')
    .replace(/\.$/, '');
  const converted = /^0+$/.test(digits) ? { minor: 0n } : minorFromText(digits, scale, 'reject');
  if ('error' in converted) throw statementError(`${decimal} is not an amount in ${ledger}`);
  return decimal.startsWith('-') ? -converted.minor : converted.minor;
}
