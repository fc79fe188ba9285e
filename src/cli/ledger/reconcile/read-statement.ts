/** Reads a statement with the readers and checks of `ledger import`, and keeps the lines of one account. */
import { type LedgerClient } from '../../../client';
import { minorFromText } from '../../../ledger/commands/amounts';
import { normaliseName } from '../../../ledger/commands/identifiers';
import { FilePasses } from '../../../readers/file-passes';
import { checkFile } from '../import/check-file';
import { detectFileFormat } from '../../../readers/import-input';
import { type ImportOptions } from '../import/import-options';
import { type ImportRow, type NamedTransfer, transfersOf } from '../../../readers/import-row';
import { profileFromOptions } from '../import/given-profile';
import { withFlags } from '../../../readers/profiles/import-profile';
import { withInput } from '../../../readers/sources/opened-input';
import { type Session } from '../session';
import { Refused, UsageError } from '../terminal';
import { type StatementLine } from './matching';
import { comparable, referencesIn } from './references';

/** The lines are kept in memory, at about 2 kB each. */
export const MAX_LINES = 1_000_000;
/** The readers need another account for each line. Only `--book` decides where a line really goes. */
const PLACEHOLDER = 'reconcile:unmatched';

export interface ReconciledAccount {
  readonly name: string;
  readonly ledger: string;
  readonly scale: number;
}

export interface BankLine extends StatementLine {
  /** The line number in the file. */
  readonly line: number;
  readonly text: string;
}

export interface Statement {
  readonly lines: readonly BankLine[];
  /** Undefined if the file does not state it. */
  readonly closing: bigint | undefined;
}

interface Source {
  readonly session: Session;
  readonly client: LedgerClient;
  readonly account: ReconciledAccount;
  readonly options: ImportOptions & { readonly set?: Readonly<Record<string, string>> };
}

export function readStatement(file: string, source: Source): Promise<Statement> {
  const { session, account, options } = source;
  return withInput(session.terminal, file, options.sheet, async (path, sheet, folder) => {
    const read = async (flags: object): Promise<Statement> => {
      const given = profileFromOptions({ ...options, ...flags });
      const profile = withFlags(given.named, given.flags);
      const form = { isSheet: sheet !== undefined, format: options.format, folder, signal: session.terminal.signal };
      const defaults = {
        kind: 'transfers',
        ledger: account.ledger,
        namespace: options.deriveIds ?? `reconcile:${account.name}`,
      } as const;
      const passes = new FilePasses(session.terminal, await detectFileFormat(path, given, form), defaults);
      const checked = await checkFile(passes, { session, options, profile, folder });
      checked.throwIfInvalid();
      const { statements = [] } = await checked.report(source.client, false);
      const closings = statements
        .filter((one) => normaliseName(one.account) === account.name)
        .map(({ closing }) => closing);
      const closing = closings.length === 1 ? closings[0] : undefined;
      return {
        lines: await linesOf(checked.passes.rows(), account),
        closing: closing ? minorUnits(closing, account) : undefined,
      };
    };
    const asStatement = {
      ownAccount: account.name,
      set: { counter_account: PLACEHOLDER, fee_account: PLACEHOLDER, ...options.set },
    };
    const withBankProfile = options.profile === undefined ? [{ ...asStatement, profile: 'bank' }] : [];
    // A file that names both accounts of each row is not a statement, so it is tried last.
    return firstThatFits([asStatement, ...withBankProfile, {}], read);
  });
}

/** A UsageError means that the options do not fit the file. If none fit, the error of the last statement reading is reported. */
async function firstThatFits(
  readings: readonly object[],
  read: (flags: object) => Promise<Statement>,
): Promise<Statement> {
  const errors: UsageError[] = [];
  for (const flags of readings) {
    try {
      return await read(flags);
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      errors.push(error);
    }
  }
  throw new UsageError(`${errors.at(-2)?.message}`.replace(/^import:/, 'reconcile:'));
}

async function linesOf(pages: AsyncIterable<readonly ImportRow[]>, account: ReconciledAccount): Promise<BankLine[]> {
  const lines: BankLine[] = [];
  const ids = new Set<string>();
  for await (const rows of pages) {
    for (const row of rows) {
      if (row.parseError !== undefined) throw new Refused('file_has_mistakes', `line ${row.line}: ${row.parseError}`);
      for (const transfer of transfersOf(row)) {
        const line = lineOf(transfer, row, account);
        // An import pays a repeated row once, so it counts once here too.
        if (line && !ids.has(line.id)) lines.push(line);
        ids.add(transfer.id);
      }
    }
    if (lines.length > MAX_LINES)
      throw new UsageError(`reconcile: the statement has more than ${MAX_LINES} lines; split it`);
  }
  if (lines.length === 0 && ids.size > 0) throw new UsageError(`reconcile: no row of the file names ${account.name}`);
  return lines;
}

function lineOf(
  transfer: NamedTransfer,
  { line, record }: ImportRow,
  account: ReconciledAccount,
): BankLine | undefined {
  const { id, debitAccount = '', creditAccount = '', amount = '', ledger = account.ledger, kind = 'plain' } = transfer;
  const sign =
    normaliseName(creditAccount) === account.name ? 1n : normaliseName(debitAccount) === account.name ? -1n : 0n;
  if (sign === 0n) return undefined;
  if (ledger !== account.ledger || kind !== 'plain' || transfer.balancing === true || amount === '') {
    throw new Refused('file_has_mistakes', `line ${line}: the row is not a plain payment in ${account.ledger}`);
  }
  const text = Buffer.from(transfer.metadata ?? []).toString('utf8');
  // Banks put a reference into all kinds of columns, so the whole row is searched.
  const references = [
    ...new Set([comparable(id), ...referencesIn(text), ...referencesIn(record.bytes.toString('utf8'))]),
  ];
  return { id, line, text, references, amount: sign * minorUnits(amount, account), time: transfer.effectiveTime };
}

function minorUnits(decimal: string, { ledger, scale }: ReconciledAccount): bigint {
  const digits = decimal
    .replace('-', '')
    .replace(/(\.\d*?)0+$/, '$1')
    .replace(/\.$/, '');
  const converted = /^0+$/.test(digits) ? { minor: 0n } : minorFromText(digits, scale, 'reject');
  if ('error' in converted) throw new Refused('file_has_mistakes', `${decimal} is not an amount in ${ledger}`);
  return decimal.startsWith('-') ? -converted.minor : converted.minor;
}
