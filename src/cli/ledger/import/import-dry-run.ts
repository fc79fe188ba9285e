/**
 * `import --dry-run`: reads and counts rows like a real import, but sends the rows to a dry run instead of applying
 * them.
 */
import { type BalanceView, type LedgerClient } from '../../../client';
import { balanceJson } from '../balance-output';
import { printBalances } from '../dry-run';
import { type Session } from '../session';
import { CommandRefusedError } from '../terminal';
import { type CheckedFile } from './checked-file';
import { ImportProgressLine } from './import-progress';
import { ImportRun, type ImportTally } from './import-run';
import { type RefusedRows } from './refused-rows';
import { type RowResult } from './row-sender';
import { RowDryRunner } from './row-dry-runner';
import { printReport } from './statement/statement-report';
import { DateRange } from './row-dates';
import { withUnchartedAccounts } from './uncharted-accounts';

/** Maximum number of refused rows listed in the output. The file given with `--refused` receives every refused row. */
const MAX_LISTED_ROWS = 8190;
/** Maximum number of rows shown in table output, to keep it readable. */
const MAX_TABLE_ROWS = 100;

export interface ImportDryRunOptions {
  /** File that receives all refused rows, or undefined for none. */
  readonly refused: RefusedRows | undefined;
  readonly isJson: boolean;
}

/**
 * Dry-runs an import. Like a real import, it throws Refused if any row would be refused or if the run is interrupted.
 */
export async function dryRunImport(
  client: LedgerClient<'return'>,
  session: Session,
  checked: CheckedFile,
  { refused, isJson }: ImportDryRunOptions,
): Promise<void> {
  const { terminal } = session;
  const input = checked.passes.file.open();
  const dryRunner = new RowDryRunner(client);
  const lines = new RefusedLines(refused);
  const line = new ImportProgressLine(
    terminal.stderr,
    isJson ? terminal.stdout : terminal.stderr,
    { isJson, isQuiet: session.isQuiet },
    input.bytes,
  );
  const range = new DateRange(
    checked.wrapSink(client, withUnchartedAccounts(client, dryRunner)),
    checked.passes.calendar,
  );
  const run = new ImportRun({
    sink: range,
    reader: checked.passes.reader,
    skipped: checked.skipped,
    refused: lines,
    state: undefined,
    from: undefined,
    signal: terminal.signal,
    progress: { clusterId: '', reading: '' },
    onProgress: (bytes, tally) => line.show(bytes, tally),
  });
  try {
    const isDone = await run.run(input.stream);
    line.end();
    const { tally } = run;
    if (!isDone) throw new CommandRefusedError('interrupted', `stopped after ${tally.rows} rows; nothing was done`);
    const report = { ...run.fileRowsOf(checked.passes.file), ...(await checked.report(client, false)) };
    if (isJson)
      await printJson(session, { ...tally, ...report, ...(range.dates && { dates: range.dates }) }, lines, dryRunner);
    else {
      await printTables(session, tally, lines, dryRunner);
      if (range.text !== undefined) session.output.note(range.text);
      printReport(session.output, report, true);
    }
    if (tally.refused > 0)
      throw new CommandRefusedError('rows_refused', `${tally.refused} of ${tally.rows} rows would be refused`);
  } finally {
    line.end();
    dryRunner.close();
    refused?.close();
  }
}

interface RefusedLine {
  readonly line: number;
  readonly result: string;
  readonly message: string;
}

/** Keeps the first few refused rows in memory. If a file is given, writes every refused row to it. */
class RefusedLines {
  readonly first: RefusedLine[] = [];

  constructor(private readonly file: RefusedRows | undefined) {}

  get progress(): RefusedRows['progress'] {
    return this.file?.progress ?? { refusedBytes: 0 };
  }

  add(refused: readonly RowResult[], header: Buffer | undefined): void {
    for (const { row, result, message } of refused.slice(0, MAX_LISTED_ROWS - this.first.length)) {
      this.first.push({ line: row.record.line, result, message });
    }
    this.file?.add(refused, header);
  }
}

async function printJson(
  session: Session,
  tally: ImportTally,
  lines: RefusedLines,
  dryRunner: RowDryRunner,
): Promise<void> {
  const leadingFields = { dryRun: true, ...tally, lines: lines.first };
  await session.output.longDocument(leadingFields, 'balances', documentsOf(dryRunner), () => ({
    ...dryRunner.position,
  }));
}

async function* documentsOf(dryRunner: RowDryRunner): AsyncGenerator<readonly object[]> {
  for await (const page of dryRunner.balances()) yield page.map(balanceJson);
}

async function printTables(
  session: Session,
  tally: ImportTally,
  lines: RefusedLines,
  dryRunner: RowDryRunner,
): Promise<void> {
  const { output } = session;
  printTally(session, tally);
  for (const { line, result, message } of lines.first.slice(0, MAX_TABLE_ROWS)) {
    output.line(`line ${line}: ${result}: ${message}`);
  }
  if (tally.refused > MAX_TABLE_ROWS) {
    output.line(`and ${tally.refused - MAX_TABLE_ROWS} more; --refused FILE writes all of them`);
  }
  const balances: BalanceView[] = [];
  let accountCount = 0;
  for await (const page of dryRunner.balances()) {
    accountCount += page.length;
    balances.push(...page.slice(0, MAX_TABLE_ROWS - balances.length));
  }
  const { position } = dryRunner;
  if (position) printBalances(output, { balances, position }, accountCount - balances.length);
}

export function printTally(session: Session, { results, repeats: duplicateCount, rows, skipped }: ImportTally): void {
  session.output.list({}, ['result', 'rows'], [...Object.entries(results), ['all', rows]]);
  if (duplicateCount > 0) session.output.note(`${duplicateCount} of them had already been processed`);
  if (skipped > 0) session.output.note(`${skipped} more rows were skipped or move no money`);
}
