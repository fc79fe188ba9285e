/** The log format of `ledger.v1.SetChart`, `ClosePeriod`, `SealPeriod` and `SetTimeZone` (proto/ledger/v1/record.proto). */
import { ChartEntryField } from '../../proto/generated/fields-v1';
import {
  balanceLimit,
  blob,
  bool,
  commandCodec,
  convertedField,
  MALFORMED,
  recordCodec,
  messageListField,
  safeUint,
  text,
  texts,
  uint,
  optionalFlag,
  validatedField,
} from '../codecs/message-codec';
import { spendingLimitsField } from '../spending/spending-codec';
import { isZoneName } from '../spending/spending-limits';
import { ACCOUNT_TYPES, type ChartEntry } from './chart';

const TOTAL_PATTERN = /^-?\d{1,60}$/;

const CHART_ENTRY_CODEC = recordCodec<ChartEntry>(ChartEntryField, {
  pattern: text,
  type: convertedField(
    uint,
    (type) => ACCOUNT_TYPES.indexOf(type) + 1,
    (number) => ACCOUNT_TYPES[number - 1] ?? MALFORMED,
  ),
  autoOpen: bool,
  defaultMinBalance: balanceLimit,
  defaultMaxBalance: balanceLimit,
  spendingLimits: convertedField(
    spendingLimitsField,
    (limits) => limits ?? [],
    (limits) => (limits.length > 0 ? limits : undefined),
  ),
  locked: optionalFlag,
});

export const SET_CHART_CODEC = commandCodec('set_chart', {
  ledger: text,
  strict: bool,
  entries: messageListField(CHART_ENTRY_CODEC),
  revision: safeUint,
});

export const CLOSE_PERIOD_CODEC = commandCodec('close_period', {
  ledger: text,
  before: safeUint,
  salt: blob,
});

export const SEAL_PERIOD_CODEC = commandCodec('seal_period', {
  ledger: text,
  before: safeUint,
  root: blob,
  accounts: safeUint,
  // A total over many accounts can exceed 128 bits, so it is written as text.
  totals: convertedField(
    texts,
    (totals) => totals.map(String),
    (totals) => (totals.every((total) => TOTAL_PATTERN.test(total)) ? totals.map(BigInt) : MALFORMED),
  ),
});

/** A name such as `Europe/Paris`, or an offset such as `+02:00`. */
export function isLedgerZone(name: string): boolean {
  return isZoneName(name) || /^[+-]\d\d:\d\d$/.test(name);
}

export const SET_TIME_ZONE_CODEC = commandCodec('set_time_zone', {
  ledger: text,
  timeZone: validatedField(text, isLedgerZone),
});
