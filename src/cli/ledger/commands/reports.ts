/** The `totals` and `report` commands. */
import { type Command } from 'commander';
import {
  type Accounting,
  type BalanceSheetOptions,
  LedgerError,
  type Labels,
  type LedgerClient,
  type Report,
  type ReportOptions,
} from '../../../client';
import { definedFields } from '../../../platform/values';
import { CLOSE_CAUSES, type CloseCause } from '../../../proto/close-causes';
import { formatRates, splitList, splitRates } from '../../../text/rates';
import { wholeNumberParser } from '../arguments';
import { addConsistencyOptions, consistencyOf, type ConsistencyOptions } from '../consistency';
import { DETAILS_OPTION } from '../export-rows';
import { addLabel } from '../label-options';
import { chosenLedger, LEDGER_OPTION, ledgerOfParent } from '../ledger-choice';
import { type Cell, type Output } from '../output';
import { readReportDetails, type ReportDetails } from '../report-details';
import { oneOf, type Session } from '../session';
import { printSums } from '../sums-output';
import { UsageError } from '../terminal';
import {
  BEFORE_OPTION,
  type PastPointFlags,
  pastPointOf,
  TIME_ZONE_OPTION,
  zonedRange,
  type ZonedRangeFlags,
} from '../zoned-times';

const BY_OPTION = '--by <posting|effective>';
const parseTimeBasis = oneOf('--by', ['posting', 'effective']);

interface ConversionFlags {
  readonly ledger?: string;
  readonly base?: string;
  readonly rates?: readonly string[];
  readonly ledgers?: readonly string[];
}

interface TotalsFlags extends ConsistencyOptions, PastPointFlags, ZonedRangeFlags, ConversionFlags {
  readonly subaccounts?: boolean;
  readonly sumBy?: readonly string[];
  readonly label?: Labels;
}

type ReportFlags = ConsistencyOptions &
  ZonedRangeFlags &
  ConversionFlags &
  Pick<BalanceSheetOptions, 'fiscalYearStart' | 'by' | 'depth' | 'prefix' | 'accept'> & {
    readonly details: boolean;
  };

interface ReportDefinition {
  readonly description: string;
  readonly method: keyof Pick<Accounting, 'trialBalance' | 'balanceSheet' | 'incomeStatement'>;
  readonly print: (output: Output, report: Report, details: ReportDetails) => void;
}

const REPORTS: Readonly<Record<string, ReportDefinition>> = {
  'trial-balance': {
    description: 'opening balance, debits, credits and closing balance of the accounts',
    method: 'trialBalance',
    print: printTrialBalance,
  },
  'balance-sheet': { description: 'assets, liabilities and equity', method: 'balanceSheet', print: printBalanceSheet },
  income: { description: 'income and expenses', method: 'incomeStatement', print: printIncome },
};

export function addReportCommands(program: Command, session: () => Session): void {
  const totals = program
    .command('totals')
    .description(
      'sum the balances of the accounts whose names match a pattern, or their transfers by label, day and month',
    )
    .argument('<pattern>', "account name in which * stands for one segment, such as 'sellers:*:payable'")
    .option(...LEDGER_OPTION)
    .option('--subaccounts', 'sum the account that the pattern names and those below it, such as NAME:bonus')
    .option('--at <time|offset>', 'point in the past (default: now)')
    .option(...BEFORE_OPTION)
    .option(...TIME_ZONE_OPTION)
    .option(BY_OPTION, 'which time of a transfer counts (default: effective)', parseTimeBasis)
    .option(
      '--sum-by <list>',
      'sum transfers by up to three labels, and by day, week, month, quarter or year, such as product,day',
      append,
    )
    .option('--from <time>', 'with --sum-by: start of the range')
    .option('--to <time>', 'with --sum-by: time before which the range ends')
    .option('--label <key=value>', 'with --sum-by: only transfers with this label; may be repeated', addLabel);
  addConsistencyOptions(addConversionOptions(totals)).action((pattern: string, flags: TotalsFlags) =>
    (flags.sumBy ? sumTransfers : printTotals)(session(), pattern, flags),
  );
  const reportCommand = program.command('report').description('print financial reports');
  for (const [name, definition] of Object.entries(REPORTS)) {
    const command = reportCommand
      .command(name)
      .description(definition.description)
      .option(...LEDGER_OPTION);
    if (name !== 'balance-sheet') command.option('--from <time>', 'start of the range');
    else command.option('--fiscal-year-start <MM-DD>', 'first day of the fiscal year (default: 01-01)');
    if (name === 'trial-balance')
      command.option('--fiscal-year-start <MM-DD>', 'show the income of earlier fiscal years as retained earnings');
    command
      .option('--to <time>', 'time before which the range ends')
      .option(...TIME_ZONE_OPTION)
      .option(BY_OPTION, 'which time of a transfer counts (default: effective)', parseTimeBasis)
      .option(
        '--depth <number>',
        'group accounts by this many segments of their names',
        wholeNumberParser('--depth', 1, 64),
      )
      .option('--prefix <text>', 'only accounts whose names begin with this text')
      .option(...acceptOption('print the report'));
    addConversionOptions(command).option(...DETAILS_OPTION);
    addConsistencyOptions(command).action((flags: ReportFlags) => report(session(), definition, flags));
  }
}

export function acceptOption(action: string): [string, string, (text: string, earlier?: CloseCause[]) => CloseCause[]] {
  const description = `${action} in spite of ${CLOSE_CAUSES.join(' or ')}; may be repeated`;
  return [
    '--accept <cause>',
    description,
    (text, earlier = []) => [...earlier, oneOf('--accept', CLOSE_CAUSES)(text) as CloseCause],
  ];
}

function addConversionOptions(command: Command): Command {
  return command
    .option('--base <code>', 'instead of --ledger: convert several ledgers to the currency of this one')
    .option('--rates <list>', 'with --base: what one unit of each ledger is worth, such as JPY:0.0061,USD:0.92', append)
    .option('--ledgers <list>', 'with --base: the ledgers to cover, such as EUR,JPY (default: all)', append);
}

function append(value: string, earlier: readonly string[] = []): string[] {
  return [...earlier, value];
}

async function ledgerOfTotals(client: LedgerClient<'return'>, pattern: string, flags: TotalsFlags): Promise<string> {
  const code = flags.base ?? flags.ledger;
  return code ?? (flags.subaccounts ? ledgerOfParent(client, pattern) : (await chosenLedger(client, undefined)).code);
}

async function sumTransfers(session: Session, pattern: string, flags: TotalsFlags): Promise<void> {
  if ((flags.at ?? flags.before) !== undefined)
    throw new UsageError('totals: --sum-by takes a range; give --from and --to instead of --at or --before');
  const { by, subaccounts, label: labels } = flags;
  const sumBy = (flags.sumBy ?? []).flatMap(splitList);
  const options = {
    ...zonedRange(flags),
    ...definedFields({ by, subaccounts, labels }),
    ...conversionOf('totals', flags),
    sumBy,
    consistency: consistencyOf(flags),
  };
  const sums = await session.withClient(async (client) =>
    client.accounting.sums(await ledgerOfTotals(client, pattern, flags), pattern, options),
  );
  printSums(session.output, sumBy, sums);
}

async function printTotals(session: Session, pattern: string, flags: TotalsFlags): Promise<void> {
  const given = (['from', 'to', 'label', 'base', 'rates', 'ledgers'] as const).find(
    (name) => flags[name] !== undefined,
  );
  if (given) throw new UsageError(`totals: --${given} needs --sum-by, such as --sum-by month`);
  const { point, options: past } = pastPointOf(flags);
  if (flags.by !== undefined && !(point && 'time' in point))
    throw new UsageError('totals: --by needs a time in --at or --before');
  const consistency = consistencyOf(flags);
  const [ledger, sums] = await session.withClient(async (client) => {
    const code = await ledgerOfTotals(client, pattern, flags);
    const options = { consistency, subaccounts: flags.subaccounts ?? false, ...past };
    return [code, await client.accounting.totals(code, pattern, options)] as const;
  });
  const hasHolds = [sums.debitsPending, sums.creditsPending].some((held = '0') => /[1-9]/.test(held));
  session.output.record({ ledger, pattern, ...sums }, [
    ['ledger', ledger],
    ['accounts', sums.accounts],
    ['debits', sums.debitsPosted],
    ['credits', sums.creditsPosted],
    ['posted', sums.posted],
    ...(!hasHolds
      ? []
      : ([
          ['debits on hold', sums.debitsPending],
          ['credits on hold', sums.creditsPending],
          ['available', sums.available],
        ] as const)),
  ]);
}

async function report(session: Session, { method, print }: ReportDefinition, flags: ReportFlags): Promise<void> {
  const { by, depth, prefix, fiscalYearStart, accept } = flags;
  const options = {
    ...zonedRange(flags),
    ...definedFields({ by, depth, prefix, fiscalYearStart, accept }),
    ...conversionOf('report', flags),
    consistency: consistencyOf(flags),
  };
  const mayStream = method === 'trialBalance' && session.output.format === 'csv';
  const [ledger, result] = await session.withClient(async (client) => {
    const code = flags.base ?? flags.ledger ?? (await chosenLedger(client, undefined)).code;
    try {
      return [code, await client.accounting[method](code, options)] as const;
    } catch (error) {
      if (mayStream && error instanceof LedgerError && error.reason === 'REPORT_TOO_LARGE') return [code] as const;
      throw error;
    }
  });
  if (result === undefined) {
    const file = { ...options, details: flags.details, signal: session.terminal.signal };
    return session.connected((client) => session.output.longText(client.accounting.trialBalanceCsv(ledger, file)));
  }
  const ledgers = result.conversion?.rates.map((rate) => rate.ledger) ?? [ledger];
  const details =
    flags.details && session.output.format === 'csv'
      ? await session.withClient((client) => readReportDetails(client, ledgers, result.rows))
      : { columns: [], cellsOf: () => [] };
  const { conversion } = result;
  const { format } = session.output;
  print(session.output, result, conversion && format === 'csv' ? withRateColumns(details, conversion) : details);
  if (conversion && format === 'table')
    session.output.line(`Amounts are in ${conversion.base}, at the rates ${formatRates(conversion.rates)}.`);
}

function conversionOf(
  command: string,
  { ledger, base, rates, ledgers }: ConversionFlags,
): Pick<ReportOptions, 'rates' | 'ledgers'> {
  if (base === undefined) {
    if (rates ?? ledgers) throw new UsageError(`${command}: --rates and --ledgers need --base`);
    return {};
  }
  if (ledger !== undefined) throw new UsageError(`${command}: give --ledger or --base, but not both`);
  const rateOf = new Map<string, string>();
  for (const { ledger: code, rate } of (rates ?? []).flatMap(splitRates)) {
    if (rateOf.has(code)) throw new UsageError(`${command}: --rates has more than one rate for ${code}`);
    rateOf.set(code, rate);
  }
  return { rates: Object.fromEntries(rateOf), ...(ledgers && { ledgers: ledgers.flatMap(splitList) }) };
}

/** A CSV file has no place for a note, so each of its rows names the rates. */
function withRateColumns(details: ReportDetails, { base, rates }: NonNullable<Report['conversion']>): ReportDetails {
  const cells = [base, formatRates(rates)];
  return { columns: [...details.columns, 'base', 'rates'], cellsOf: (row) => [...details.cellsOf(row), ...cells] };
}

/**
 * Prints a trial balance. CSV output has no row of totals, because summing a column would then count everything twice.
 */
function printTrialBalance(output: Output, result: Report, details: ReportDetails): void {
  const rows = [...result.rows, ...(output.format === 'csv' ? [] : [{ ...result.total, name: 'total' }])];
  const cells = rows.map(({ name, type, accounts, opening, debits, credits, closing }) => [
    name,
    type ?? undefined,
    opening,
    debits,
    credits,
    closing,
    ...details.cellsOf({ name, accounts }),
  ]);
  output.list(result, ['account', 'type', 'opening', 'debits', 'credits', 'closing', ...details.columns], cells);
}

function printBalanceSheet(output: Output, result: Report, details: ReportDetails): void {
  const { earnings, netIncome } = result;
  // In a table, these rows follow the total of the equity accounts, which does not include them.
  const type = output.format === 'csv' ? 'equity' : '';
  printByType(output, result, details, [
    ...(earnings ? [[type, 'retained earnings', earnings.retained]] : []),
    [type, 'net income', earnings?.currentYear ?? netIncome],
  ]);
}

function printIncome(output: Output, result: Report, details: ReportDetails): void {
  printByType(output, result, details, output.format === 'csv' ? [] : [['', 'net income', result.netIncome]]);
}

function printByType(output: Output, result: Report, details: ReportDetails, lastRows: readonly Cell[][]): void {
  const isCsv = output.format === 'csv';
  const cells = result.types.flatMap(({ type, amount }): Cell[][] => {
    const rows = result.rows
      .filter((row) => row.type === type)
      .map((row) => [type ?? undefined, row.name, row.amount, ...details.cellsOf(row)]);
    return isCsv ? rows : [...rows, [type ?? undefined, 'total', amount]];
  });
  output.list(
    result,
    ['type', 'account', 'amount', ...details.columns],
    [...cells, ...lastRows.map((row) => [...row, ...details.cellsOf({ name: '', accounts: 0 })])],
  );
  const { accounts = 0, names = [] } = result.uncovered ?? {};
  if (accounts === 0 || output.json) return;
  output.printError(
    `warning: the net income leaves out accounts that the chart does not cover (${accounts} in all): ${names.join(', ')}`,
  );
}
