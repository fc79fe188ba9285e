/** The log format of `ledger.v1.SetChart`, `ClosePeriod` and `SealPeriod` (proto/ledger/v1/record.proto). */
import {
  balanceLimit,
  blob,
  bool,
  commandCodec,
  convertedField,
  MALFORMED,
  messageCodec,
  messageListField,
  safeUint,
  text,
  texts,
  uint,
  optionalFlag,
} from '../commands/message-codec';
import { spendingLimitsField } from '../spending/spending-codec';
import { ACCOUNT_TYPES, type ChartEntry } from './chart';

const TOTAL_PATTERN = /^-?\d{1,60}$/;

const CHART_ENTRY_CODEC = messageCodec<ChartEntry>({
  pattern: text(1),
  type: convertedField(
    uint(2),
    (type) => ACCOUNT_TYPES.indexOf(type) + 1,
    (number) => ACCOUNT_TYPES[number - 1] ?? MALFORMED,
  ),
  autoOpen: bool(3),
  defaultMinBalance: balanceLimit(4),
  defaultMaxBalance: balanceLimit(5),
  spendingLimits: convertedField(
    spendingLimitsField(6),
    (limits) => limits ?? [],
    (limits) => (limits.length > 0 ? limits : undefined),
  ),
  locked: optionalFlag(7),
});

export const SET_CHART_CODEC = commandCodec('set_chart', 60, {
  ledger: text(1),
  strict: bool(2),
  entries: messageListField(3, CHART_ENTRY_CODEC),
  revision: safeUint(4),
});

export const CLOSE_PERIOD_CODEC = commandCodec('close_period', 61, {
  ledger: text(1),
  before: safeUint(2),
  salt: blob(3),
});

export const SEAL_PERIOD_CODEC = commandCodec('seal_period', 62, {
  ledger: text(1),
  before: safeUint(2),
  root: blob(3),
  accounts: safeUint(4),
  // A total over many accounts can exceed 128 bits, so it is written as text.
  totals: convertedField(
    texts(5),
    (totals) => totals.map(String),
    (totals) => (totals.every((total) => TOTAL_PATTERN.test(total)) ? totals.map(BigInt) : MALFORMED),
  ),
});
