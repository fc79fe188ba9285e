/** Validators for the arguments of `client.accounting`. */
import { CLOSE_CAUSES } from '../../proto/close-causes';
import { ACCOUNT_TYPES } from '../../ledger/accounting/chart';
import {
  COMMON_OPTION_FIELDS,
  flag,
  labels,
  limit,
  wholeNumber,
  name,
  nameFilter,
  optionsOf,
  pointInTime,
  text,
  time,
  timeZone,
  uint32,
  spendingLimits,
} from '../arguments';
import { defined, filled, listOf, objectOf, oneOf, plain } from '../shape';
import { type ReadOptions } from '../types';
import {
  type AccountPattern,
  type DailyBalanceOptions,
  type StatementOptions,
  type BalanceProofOptions,
  type BalanceSheetOptions,
  type ChartEntryInput,
  type ChartInput,
  type ChartOptions,
  type FileOptions,
  type JournalOptions,
  type ManualMatch,
  type ReconcileOptions,
  type ReportOptions,
  type SumsOptions,
  type TotalsOptions,
  type TrialBalanceCsvOptions,
} from './accounting-types';

const chartEntry = objectOf<ChartEntryInput>(
  'an entry of a chart',
  {
    pattern: name,
    type: oneOf(...ACCOUNT_TYPES),
    autoOpen: flag,
    minBalance: limit,
    maxBalance: limit,
    spendingLimits,
    locked: flag,
  },
  { required: ['pattern', 'type'] },
);

export const chart = objectOf<ChartInput>(
  'a chart',
  { strict: flag, replaceLimits: flag, accounts: listOf(chartEntry) },
  { required: ['accounts'] },
);

export const chartOptions = optionsOf<ChartOptions>({ ...COMMON_OPTION_FIELDS, account: filled(text) });

export const totalsOptions = optionsOf<TotalsOptions>({
  ...COMMON_OPTION_FIELDS,
  subaccounts: flag,
  at: defined(pointInTime),
  before: defined(pointInTime),
  timeZone,
});

const PAGE_FIELDS = { ...COMMON_OPTION_FIELDS, by: oneOf('posting', 'effective'), pageSize: uint32, pageToken: text };

export const statementOptions = optionsOf<StatementOptions>({
  ...PAGE_FIELDS,
  subaccounts: flag,
  ledger: filled(text),
  group: oneOf('transfer', 'transaction'),
  labels: filled(labels),
  newestFirst: flag,
  fromOffset: filled(wholeNumber),
  toOffset: filled(wholeNumber),
  fromTime: filled(time),
  toTime: filled(time),
  timeZone,
});

export const accountPattern = objectOf<AccountPattern>(
  'a name, or a ledger and a pattern',
  { ledger: name, pattern: name },
  { required: ['ledger', 'pattern'] },
);

export const dailyBalanceOptions = optionsOf<DailyBalanceOptions>({
  ...PAGE_FIELDS,
  from: filled(text),
  to: filled(text),
  timeZone: text,
});

const isObject = (value: unknown): boolean => typeof value === 'object' && value !== null && !Array.isArray(value);

const rates = plain<Readonly<Record<string, string>>>(
  'an object whose values are text, such as { JPY: "0.0061" } (a number may have lost digits)',
  (value) =>
    Object.prototype.toString.call(value) === '[object Object]' &&
    Object.values(value as object).every((rate) => typeof rate === 'string'),
);

const RANGE_FIELDS = {
  ...COMMON_OPTION_FIELDS,
  from: filled(time),
  to: filled(time),
  by: oneOf('posting', 'effective'),
  rates,
  ledgers: nameFilter,
  timeZone: text,
};

const REPORT_FIELDS = {
  ...RANGE_FIELDS,
  depth: uint32,
  prefix: filled(text),
  fiscalYearStart: text,
  accept: listOf(oneOf(...CLOSE_CAUSES)),
};
export const reportOptions = optionsOf<ReportOptions & BalanceSheetOptions>(REPORT_FIELDS);
export const trialBalanceCsvOptions = optionsOf<TrialBalanceCsvOptions>({ ...REPORT_FIELDS, details: flag });

export const sumsOptions = optionsOf<SumsOptions>({
  ...RANGE_FIELDS,
  sumBy: listOf(text),
  labels: filled(labels),
  subaccounts: flag,
});

export const balanceProofOptions = optionsOf<BalanceProofOptions & ReadOptions>({
  ...COMMON_OPTION_FIELDS,
  before: defined(time),
  timeZone,
});

export const reconcileOptions = optionsOf<ReconcileOptions & ReadOptions>({
  ...COMMON_OPTION_FIELDS,
  days: uint32,
  moneyIn: oneOf('debit', 'credit'),
  apply: flag,
  book: name,
  confirm: listOf(name),
  match: listOf(objectOf<ManualMatch>('a match', { line: name, transfer: name }, { required: ['line', 'transfer'] })),
  unmatch: listOf(name),
  bookLines: listOf(name),
  profile: plain<string | FileOptions>('a name or an object', (value) => typeof value === 'string' || isObject(value)),
  fileOptions: plain<FileOptions>('an object', isObject),
  format: oneOf('csv', 'ndjson'),
  sheet: name,
  deriveIds: name,
});

export const journalFormat = oneOf('hledger', 'beancount');
export const journalOptions = optionsOf<JournalOptions>({
  ...COMMON_OPTION_FIELDS,
  from: filled(time),
  to: filled(time),
  fiscalYearStart: text,
  timeZone: text,
});
