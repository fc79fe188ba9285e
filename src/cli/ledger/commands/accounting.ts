/** The commands for ledgers, charts of accounts, closed periods, journals and reconciliation. */
import { type Command } from 'commander';
import { type ClosedPeriod, type ManualMatch, sealJson } from '../../../client';
import { STILL_SEALING } from '../../../errors/endings';
import { type CloseCause } from '../../../proto/close-causes';
import { Calendar } from '../../../text/calendar';
import { wholeNumberParser } from '../arguments';
import { addReadingOptions } from '../import/import-options';
import { acceptOption } from './reports';
import { chosenLedger, LEDGER_OPTION } from '../ledger-choice';
import { timeText } from '../output';
import { readDocument } from '../read-document';
import { type ReconcileFlags } from '../run-reconcile';
import { oneOf, type Session } from '../session';
import { confirmOnTerminal } from '../questions';
import { UsageError } from '../terminal';
import { TIME_ZONE_OPTION, withLedgerZone, zonedRange, type ZonedRangeFlags, zonedTime } from '../zoned-times';

const MAX_SEAL_WAIT_MS = 6 * 3_600_000;

interface LedgerFlag {
  readonly ledger?: string;
}

interface CloseFlags extends LedgerFlag {
  readonly before: string;
  readonly timeZone?: string;
  readonly accept?: readonly CloseCause[];
  readonly dryRun: boolean;
  readonly yes: boolean;
}

interface ChartFlags extends LedgerFlag {
  readonly replaceLimits?: boolean;
}

export function addAccountingCommands(program: Command, session: () => Session): void {
  program
    .command('ledgers')
    .description('list the ledgers with their settings')
    .action(() => listLedgers(session()));
  const chart = program.command('chart').description('set and show the chart of accounts of a ledger');
  chart
    .command('set')
    .description('replace the chart; existing accounts and balances do not change')
    .argument('<file>', 'YAML file with the chart, or "-" for stdin')
    .option('--ledger <code>', 'ledger (default: the one that the file names, or the only one)')
    .option(
      '--replace-limits',
      'allow the chart to drop spending limits, and an entry to hide the limits of a later one',
    )
    .action((file: string, options: ChartFlags) => setChart(session(), file, options));
  chart
    .command('show')
    .description('print the chart as YAML')
    .option(...LEDGER_OPTION)
    .action(({ ledger }: LedgerFlag) => showChart(session(), ledger));
  const period = program.command('period').description('close periods, and list the closed ones');
  period
    .command('close')
    .description('refuse transfers that are dated before a time, and seal the closing balances; this cannot be undone')
    .requiredOption('--before <time>', 'end of the period, such as 2026-12-01 for November')
    .option(...TIME_ZONE_OPTION)
    .option(...LEDGER_OPTION)
    .option(...acceptOption('close'))
    .option('--dry-run', 'show what would be sealed, and close nothing', false)
    .option('--yes', 'do not ask for confirmation on a terminal', false)
    .action((flags: CloseFlags) => closePeriod(session(), flags));
  period
    .command('list')
    .description('list the closed periods with their seals')
    .option(...LEDGER_OPTION)
    .action(({ ledger }: LedgerFlag) => listPeriods(session(), ledger));
  addExportCommand(program, session);
  addReconcileCommand(program, session);
}

function addExportCommand(program: Command, session: () => Session): void {
  program
    .command('export')
    .description('print the transfers of a ledger as a journal with balance assertions')
    .requiredOption(
      '--format <hledger|beancount>',
      'program that reads the journal',
      oneOf('--format', ['hledger', 'beancount']),
    )
    .option(...LEDGER_OPTION)
    .option('--from <time>', 'first effective time; earlier transfers become opening balances')
    .option('--to <time>', 'effective time before which the journal ends')
    .option(
      '--fiscal-year-start <MM-DD>',
      'first day of the fiscal year (default: 01-01, unless the range is one year)',
    )
    .option(...TIME_ZONE_OPTION)
    .action((flags: ExportFlags) => exportJournal(session(), flags));
}

type ExportFlags = LedgerFlag &
  ZonedRangeFlags & { readonly format: 'hledger' | 'beancount'; readonly fiscalYearStart?: string };

async function exportJournal(session: Session, { ledger, format, ...flags }: ExportFlags): Promise<void> {
  if (session.output.json)
    throw new UsageError('export: --format chooses the output, so --output json is not possible');
  const range = { ...zonedRange(flags), fiscalYearStart: flags.fiscalYearStart ?? '' };
  const { signal } = session.terminal;
  await session.connected(async (client) => {
    const { code } = await chosenLedger(client, ledger);
    await session.output.longText(client.accounting.journal(code, format, { ...range, signal }));
  });
}

function addReconcileCommand(program: Command, session: () => Session): void {
  const command = program
    .command('reconcile')
    .description('match a bank statement to the transfers of an account, and explain the difference')
    .argument('<file>', 'statement in any format that `ledger import` reads, or "-" for stdin')
    .requiredOption('--account <name>', 'account that mirrors the bank account')
    .option(
      '--days <number>',
      'how many days apart a line and a transfer may be to match by amount',
      wholeNumberParser('--days', 0, 366),
      3,
    )
    .option(
      '--money-in <debit|credit>',
      'side on which the account books money that comes in (default: the side that matches)',
      oneOf('--money-in', ['debit', 'credit']),
    )
    .option('--apply', 'store the matches as labels of the transfers', false)
    .option('--book <account>', 'with --apply: book the lines that have no candidate against this account')
    .option('--confirm <lines>', 'store the proposed matches of these lines, such as 4,7', addLines)
    .option(
      '--match <line=transfer>',
      'store a match with a transfer or transaction; repeat it for a batch or for instalments',
      addMatch,
    )
    .option('--unmatch <lines>', 'undo the matches of these lines', addLines)
    .option('--book-lines <lines>', 'book these lines against --book, even if they are in doubt', addLines);
  addReadingOptions(command).action(async (file: string, flags: ReconcileFlags) => {
    const { runReconcile } = await import('../run-reconcile.js');
    await runReconcile(session(), file, flags);
  });
}

function addLines(text: string, earlier: readonly string[] = []): string[] {
  return [...earlier, ...text.split(',').map((line) => line.trim())];
}

function addMatch(text: string, earlier: readonly ManualMatch[] = []): ManualMatch[] {
  const [, line, transfer] = /^([\d.]+)=(.+)$/.exec(text) ?? [];
  if (!line || !transfer) throw new UsageError(`--match: "${text}" is not a line and a transfer, such as 4=INV-17`);
  return [...earlier, { line, transfer }];
}

async function listLedgers(session: Session): Promise<void> {
  const ledgers = await session.withClient((client) => client.accounting.ledgers());
  const rows = ledgers.map((ledger) => [
    ledger.code,
    ledger.scale,
    ledger.autoOpen,
    ledger.rounding,
    ledger.defaultMinBalance ?? 'none',
    ledger.defaultMaxBalance ?? 'none',
    ledger.closedBefore === undefined ? undefined : timeText(ledger.closedBefore),
    ledger.timeZone,
  ]);
  const columnNames = [
    'ledger',
    'scale',
    'auto open',
    'rounding',
    'min balance',
    'max balance',
    'closed before',
    'time zone',
  ];
  session.output.list({ ledgers }, columnNames, rows);
}

async function setChart(session: Session, file: string, options: ChartFlags): Promise<void> {
  const { ledger: ledgerFlag, replaceLimits = false } = options;
  const { parseChart } = await import('../chart-file.js');
  const { ledger: ledgerOption, chart } = parseChart(file, await readDocument(session.terminal, 'chart set', file));
  if (ledgerFlag !== undefined && ledgerOption !== undefined && ledgerFlag !== ledgerOption) {
    throw new UsageError(`chart set: the file is for the ledger ${ledgerOption}, but --ledger says ${ledgerFlag}`);
  }
  const [ledger, stored] = await session.withClient(async (client) => {
    const code = ledgerFlag ?? ledgerOption ?? (await chosenLedger(client, undefined)).code;
    return [code, await client.accounting.setChart(code, { ...chart, replaceLimits })] as const;
  });
  session.output.record({ ledger, ...stored }, [
    ['ledger', ledger],
    ['patterns', stored.accounts.length],
    ['strict', stored.strict],
  ]);
}

async function showChart(session: Session, ledgerFlag: string | undefined): Promise<void> {
  const [ledger, chart] = await session.withClient(async (client) => {
    const { code } = await chosenLedger(client, ledgerFlag);
    return [code, await client.accounting.chart(code)] as const;
  });
  if (session.output.json) return session.output.document({ ledger, ...chart });
  const { chartYaml } = await import('../chart-file.js');
  session.output.bytes(Buffer.from(chartYaml(ledger, chart)));
}

function periodJson({ seal, totalsSalt, ...period }: ClosedPeriod): object {
  return { ...period, totalsSalt: totalsSalt.toString('hex'), seal: seal ? sealJson(seal) : null };
}

async function previewClose(session: Session, ledger: string, before: number, zone: Calendar): Promise<void> {
  const preview = await session.withClient((client) => client.accounting.previewClose(ledger, before));
  const { unsweptGrants = 0, closingEntries = 0, dividedDay = 0 } = preview;
  session.output.record({ ledger, before, dryRun: true, ...preview, unsweptGrants, closingEntries, dividedDay }, [
    [preview.alreadyClosed ? 'already closed before' : 'would close before', zone.textAt(before)],
    ['accounts', preview.accounts],
    ['accounts outside the chart', preview.uncoveredAccounts],
    ...(unsweptGrants > 0 ? [['expired grants to sweep', unsweptGrants] as const] : []),
    ...(closingEntries > 0 ? [['closing entries', closingEntries] as const] : []),
    ...preview.totals.map(({ type, closing }) => [type ?? 'no type', closing] as const),
  ]);
  if (session.output.json || preview.alreadyClosed) return;
  if (unsweptGrants > 0)
    session.output.printError(
      'warning: run `ledger sweep` first, or the close needs --accept unswept_grants, which books them in a later period',
    );
  if (closingEntries > 0)
    session.output.printError(
      'warning: reverse the closing entries first, or the close needs --accept closing_entries; `ledger report income` names them',
    );
  if (dividedDay > 0)
    session.output.printError(
      'warning: this end divides a day that was dated in another time zone; close with that --time-zone, or the close needs --accept divided_day',
    );
  if (preview.uncoveredAccounts === 0) return;
  session.output.printError(
    'warning: a closed period keeps its chart, so complete the chart first, or the close needs --accept uncovered_accounts; `ledger report income` names the missing accounts',
  );
}

/** Repeats a close while the node works on its seal. Each attempt waits on the node, so no pause is needed. */
async function untilSealed(close: () => Promise<ClosedPeriod>, signal: AbortSignal): Promise<ClosedPeriod> {
  const deadline = performance.now() + MAX_SEAL_WAIT_MS;
  for (;;) {
    try {
      return await close();
    } catch (error) {
      const isSealing = error instanceof Error && error.message.endsWith(STILL_SEALING);
      if (!isSealing || signal.aborted || performance.now() > deadline) throw error;
    }
  }
}

async function closePeriod(session: Session, flags: CloseFlags): Promise<void> {
  // A mistake in the time is reported before any connection is made.
  zonedTime('--before', flags.before, flags.timeZone);
  const ledger = flags.ledger ?? (await session.withClient((client) => chosenLedger(client, undefined))).code;
  const { timeZone } = await withLedgerZone(session, flags, { ledger }, true);
  const before = zonedTime('--before', flags.before, timeZone);
  const { accept = [] } = flags;
  const zone = new Calendar(timeZone);
  if (flags.dryRun) return previewClose(session, ledger, before, zone);
  const question = `Close ${ledger} before ${zone.textAt(before)}, with its present chart? This cannot be undone.`;
  if (!flags.yes) await confirmOnTerminal(session.terminal, question);
  const period = await session.whileWaiting('closing and sealing the period', (client) =>
    untilSealed(() => client.accounting.closePeriod(ledger, before, { accept }), session.terminal.signal),
  );
  session.output.record(periodJson(period), [
    ['closed before', zone.textAt(period.before)],
    ['accounts', period.seal?.accounts],
    ['seal', period.seal?.root.toString('hex') ?? 'none, because the leader has no projection'],
  ]);
}

async function listPeriods(session: Session, ledgerFlag: string | undefined): Promise<void> {
  const periods = await session.withClient(async (client) =>
    client.accounting.closedPeriods((await chosenLedger(client, ledgerFlag)).code),
  );
  const rows = periods.map(({ before, closedAt, seal }) => [
    timeText(before),
    timeText(closedAt),
    seal?.accounts,
    seal?.root.toString('hex'),
  ]);
  session.output.list({ periods: periods.map(periodJson) }, ['before', 'closed at', 'accounts', 'seal'], rows);
}
