/** The log format of `ledger.v1.LoggedSpendingLimits`. */
import {
  LoggedOffsetChangeField,
  LoggedSpendingLimitField,
  LoggedSpendingLimitsField,
  LoggedTimeZoneField,
} from '../../proto/generated/fields-v1';
import {
  blob,
  bool,
  choice,
  convertedField,
  MALFORMED,
  recordCodec,
  type FieldType,
  messageListField,
  optional,
  plusOne,
  storedIn,
  text,
  uint,
  validatedField,
} from '../codecs/message-codec';
import { MINUTES_PER_DAY, MINUTES_PER_WEEK, type OffsetChange, type TimeZone } from './calendar';
import {
  MAX_SPENDING_LIMITS,
  SPENDING_PERIODS,
  type SpendingLimit,
  type SpendingSetting,
  isValidSpendingLimit,
  isZoneName,
} from './spending-limits';

/** Zones that follow the lunar calendar need the most changes, about 70. */
const MAX_OFFSET_CHANGES = 160;

const below = (limit: number): FieldType<number> => validatedField(uint, (value) => value < limit);
const offset = convertedField(
  below(2 * MINUTES_PER_DAY),
  (minutes: number) => minutes + MINUTES_PER_DAY,
  (stored) => stored - MINUTES_PER_DAY,
);

const CHANGE_CODEC = recordCodec<OffsetChange>(LoggedOffsetChangeField, {
  firstYear: below(10_000),
  lastYear: below(10_000),
  minuteOfYear: below(366 * MINUTES_PER_DAY),
  minuteOfWeek: below(MINUTES_PER_WEEK),
  offset: offset,
});

const ZONE_CODEC = recordCodec<TimeZone>(LoggedTimeZoneField, {
  name: validatedField(text, isZoneName),
  firstOffset: offset,
  changes: validatedField(messageListField(CHANGE_CODEC), ({ length }) => length <= MAX_OFFSET_CHANGES),
});

const LIMIT_CODEC = recordCodec<SpendingLimit>(LoggedSpendingLimitField, {
  amount: optional(text, ''),
  count: storedIn(LoggedSpendingLimitField.COUNT_PLUS_ONE, plusOne(uint)),
  per: choice(SPENDING_PERIODS),
  zone: convertedField(blob, ZONE_CODEC.encode, (bytes) => ZONE_CODEC.decode(bytes) ?? MALFORMED),
});

export const spendingLimitsField = validatedField(
  messageListField(LIMIT_CODEC),
  (limits) => limits.length <= MAX_SPENDING_LIMITS && limits.every(isValidSpendingLimit),
);

const SETTING_CODEC = recordCodec(LoggedSpendingLimitsField, { limits: spendingLimitsField, fromChart: bool });

export function encodeSpendingSetting(setting: SpendingSetting): Buffer {
  return SETTING_CODEC.encode({ limits: setting === 'chart' ? [] : setting, fromChart: setting === 'chart' });
}

/** Returns undefined if the bytes are malformed. */
export function decodeSpendingSetting(bytes: Uint8Array): SpendingSetting | undefined {
  const setting = SETTING_CODEC.decode(bytes);
  return setting?.fromChart ? 'chart' : setting?.limits;
}
