/** The first pass over a file: detects its formats and runs the checks that don't need the cluster. */
import { UsageError } from '../../errors/command-errors';
import { FileCheck } from './file-check';
import { type FilePasses } from './file-passes';
import { type AmountOwner } from './formats/amount-format';
import { type TableOptions } from './formats/table-options';
import { TableTotals } from './formats/table-totals';
import { throwIfNeeded } from './needs';
import { type ImportProfile } from './profiles/import-profile';
import { RowReader } from './row-reader';
import { type ScannedFile } from './scanned-file';
import { type HeldBalances } from './statement/order-tie';
import { scanStatement } from './statement/statement-scan';
import { MinorUnits, requireUnitOfTitles } from './statement/minor-units';
import { ValidationErrors } from './validation-errors';

export interface ScanContext {
  readonly profile: ImportProfile;
  /** Directory for temporary files. */
  readonly folder: string;
  /** Whether an earlier run has already checked the file. */
  readonly isResumed?: boolean;
  /** Whether history must not count on another day than the file gives. */
  readonly requiresDates?: boolean;
  /** The flags that apply only to bank statements and are not part of the profile, by name. */
  readonly statementFlags?: Readonly<Record<string, unknown>>;
  /** Whether these rows all belong to ledgers in which `1.500` means one and a half. */
  readonly haveThreeDecimals: (owners: readonly AmountOwner[]) => Promise<boolean>;
  readonly heldBalances?: HeldBalances;
}

/** Scans the file. Throws a UsageError if its format is ambiguous. */
export async function scanFile(given: FilePasses, context: ScanContext): Promise<ScannedFile> {
  const { profile, isResumed = false } = context;
  const first = withUnit(given, profile);
  const { table } = first.reader;
  const journalFlag = (['minor-units', 'copies', 'clearing-account'] as const).find(
    (flag) => profile[flag] !== undefined && !(flag === 'minor-units' && table),
  );
  if (journalFlag !== undefined)
    throw new UsageError(`import: --${journalFlag} is for journal entries, which have one account in each row`);
  if (!table?.statement) rejectStatementOptions(context);
  const errors = new ValidationErrors();
  const check = new FileCheck(
    table ? { ...first.reader, table: { ...table, isLearning: true } } : first.reader,
    errors,
  );
  await check.read(first.records(), profile.quotes === undefined && !isResumed);
  const dateNeeds = context.requiresDates ? (first.file.dateNeeds ?? check.dateNeeds) : [];
  throwIfNeeded([...(check.undeclared?.needs() ?? []), ...dateNeeds]);
  if (!table?.statement) {
    if (profile['minor-units'] === undefined) requireUnitOfTitles(check.columnUses);
    if (check.hasAccountRows && profile['minor-units'] !== undefined)
      throw new UsageError('import: --minor-units is for amounts, and does not convert the limits of accounts');
  }
  if (table) await decideFormats(context, table);
  if (table?.statement) return scanStatement(first, { ...context, header: check.header });
  const shouldCheckTotals =
    profile['ignore-balances'] !== true && profile.only === undefined && profile.skip === undefined;
  const totals =
    table && check.hasTotals ? await computeTotals(first, table, shouldCheckTotals ? errors : undefined) : undefined;
  return {
    passes: table && totals ? first.with({ ...first.file, table: { ...table, dataLines: totals.dataLines } }) : first,
    skipped: check.skipped - (totals?.dataLines.size ?? 0),
    check,
    errors,
    notes: totals?.notes ?? [],
  };
}

function withUnit(passes: FilePasses, profile: ImportProfile): FilePasses {
  const { table } = passes.file;
  if (!table || table.statement) return passes;
  return passes.with({ ...passes.file, table: { ...table, unit: new MinorUnits(profile['minor-units']) } });
}

function rejectStatementOptions({ profile, statementFlags }: ScanContext): void {
  const { credits, direction, status, order } = profile;
  const statementOptions = { credits, direction, status, order, ...statementFlags };
  const [flag] = Object.entries(statementOptions).find(([, value]) => value !== undefined) ?? [];
  if (flag === undefined) return;
  throw new UsageError(
    `import: --${flag} is for statements; add --own-account NAME, the account that the statement belongs to`,
  );
}

async function decideFormats(context: ScanContext, { amounts, dates, layout }: TableOptions): Promise<void> {
  // Only infer the decimal mark for comma-separated files. A file with semicolons or tabs may come from a country where
  // the point separates thousands.
  const owners = layout.separator === ',' ? amounts.ambiguousOwners : [];
  const usesDecimalPoint = owners.length > 0 && (await context.haveThreeDecimals(owners));
  amounts.decide(usesDecimalPoint ? 'point' : undefined);
  dates.decide();
}

async function computeTotals(
  passes: FilePasses,
  table: TableOptions,
  errors: ValidationErrors | undefined,
): Promise<TableTotals> {
  const totals = new TableTotals(table, errors);
  const reader = new RowReader(passes.reader, { total: (row) => totals.total(row) });
  for await (const records of passes.records()) {
    for (const record of records) {
      const row = reader.read(record);
      if (row) totals.row(row);
    }
  }
  return totals;
}
