/** The log format of `ledger.v1.LoggedSpendingLimits`. */
import {
  blob,
  bool,
  convertedField,
  MALFORMED,
  messageCodec,
  type MessageField,
  messageListField,
  text,
  uint,
  validatedField,
} from '../commands/message-codec';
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

const below = (number: number, limit: number): MessageField<number> =>
  validatedField(uint(number), (value) => value < limit);
const offset = (number: number): MessageField<number> =>
  convertedField(
    below(number, 2 * MINUTES_PER_DAY),
    (minutes: number) => minutes + MINUTES_PER_DAY,
    (stored) => stored - MINUTES_PER_DAY,
  );

const CHANGE_CODEC = messageCodec<OffsetChange>({
  firstYear: below(1, 10_000),
  lastYear: below(2, 10_000),
  minuteOfYear: below(3, 366 * MINUTES_PER_DAY),
  minuteOfWeek: below(4, MINUTES_PER_WEEK),
  offset: offset(5),
});

const ZONE_CODEC = messageCodec<TimeZone>({
  name: validatedField(text(1), isZoneName),
  firstOffset: offset(2),
  changes: validatedField(messageListField(3, CHANGE_CODEC), ({ length }) => length <= MAX_OFFSET_CHANGES),
});

const LIMIT_CODEC = messageCodec<SpendingLimit>({
  amount: convertedField(
    text(1),
    (amount) => amount ?? '',
    (stored) => stored || undefined,
  ),
  count: convertedField(
    uint(2),
    (count) => (count ?? -1) + 1,
    (stored) => (stored === 0 ? undefined : stored - 1),
  ),
  per: convertedField(
    uint(3),
    (per) => SPENDING_PERIODS.indexOf(per),
    (stored) => SPENDING_PERIODS[stored] ?? MALFORMED,
  ),
  zone: convertedField(blob(4), ZONE_CODEC.encode, (bytes) => ZONE_CODEC.decode(bytes) ?? MALFORMED),
});

export function spendingLimitsField(number: number): MessageField<readonly SpendingLimit[]> {
  return validatedField(
    messageListField(number, LIMIT_CODEC),
    (limits) => limits.length <= MAX_SPENDING_LIMITS && limits.every(isValidSpendingLimit),
  );
}

const SETTING_CODEC = messageCodec({ limits: spendingLimitsField(1), isFromChart: bool(2) });

export function encodeSpendingSetting(setting: SpendingSetting): Buffer {
  return SETTING_CODEC.encode({ limits: setting === 'chart' ? [] : setting, isFromChart: setting === 'chart' });
}

/** Returns undefined if the bytes are malformed. */
export function decodeSpendingSetting(bytes: Uint8Array): SpendingSetting | undefined {
  const setting = SETTING_CODEC.decode(bytes);
  return setting?.isFromChart ? 'chart' : setting?.limits;
}
