/** Validates the spending limits of a request, and shows stored ones. Both APIs use the field names of ledger.proto. */
import { formatMinor, minorFromLimit, normaliseLimit } from '../../ledger/commands/amounts';
import { type AccountView } from '../../ledger/reader';
import { allowancesOf } from '../../ledger/spending/allowances';
import { UTC } from '../../ledger/spending/calendar';
import {
  MAX_SPENDING_LIMITS,
  SPENDING_PERIODS,
  type SpendingLimit,
  type SpendingSetting,
} from '../../ledger/spending/spending-limits';
import { systemClock } from '../../platform/environment';
import { definedFields } from '../../platform/values';
import { type SpendingLimit as LimitMessage, type SpendingLimits } from '../../proto/generated/ledger-v1';
import { loadTimeZone, timeZoneOf } from '../../text/time-zones';
import { isAmbiguousZone, zoneProblem } from '../../text/zone-names';
import { invalid } from '../errors';
import { ItemError, namedItemError } from './item-error';
import { type Ledger } from '../../partitions/ledger';
import { requireZone, zonesOfRequests, type ZoneSubject } from '../accounting/ledger-zones';
import { type CallContext } from '../call-context';

export type SpendingLimitSpec = Pick<LimitMessage, 'amount' | 'count' | 'per' | 'time_zone'>;

/** Returns the limits that a request replaces or repeats. It is called only for a zone whose name is otherwise refused. */
export type StoredLimits = () => readonly SpendingLimit[] | undefined;

/** About 600 names exist. */
const MAX_ZONES_PER_CALL = 1_000;

/** Call this before accounts or chart entries are validated, so that their time zones do not hold up other calls. */
export async function loadTimeZonesOf(
  items: readonly { readonly spending_limits?: SpendingLimits | SpendingLimitSpec[] | null }[],
): Promise<void> {
  const specs = items.flatMap(({ spending_limits: given }) => (Array.isArray(given) ? given : (given?.limits ?? [])));
  const names = new Set(specs.map(({ time_zone }) => time_zone));
  if (names.size > MAX_ZONES_PER_CALL)
    throw invalid(
      'spending_limits',
      'LIMITS_INVALID',
      `A call can name at most ${MAX_ZONES_PER_CALL} time zones, not ${names.size}.`,
    );
  for (const name of names) await loadTimeZone(name, Date.now());
}

/** Gives a ledger's zone to the limits with a period that name none. The limits keep it if the ledger's zone changes. */
export function inLedgerZone<Spec extends SpendingLimitSpec>(specs: readonly Spec[], zone: string): Spec[] {
  // The name of a limit's zone begins with a letter, and has no colon.
  const name = zone.replace(/^([+-]\d\d):/, 'UTC$1');
  return specs.map((spec) => (lacksZone(spec) ? { ...spec, time_zone: name } : spec));
}

function lacksZone({ per, time_zone }: SpendingLimitSpec): boolean {
  return !time_zone && per !== 'transaction';
}

/** Applies `inLedgerZone` to the accounts or updates of a call. */
export async function withLedgerZones<Item extends { readonly spending_limits?: SpendingLimits | null }>(
  ledger: Ledger,
  items: readonly Item[],
  subjectOf: (item: Item) => ZoneSubject,
  context: CallContext,
): Promise<readonly Item[]> {
  const lacking = items.filter((item) => item.spending_limits?.limits.some(lacksZone));
  if (lacking.length === 0) return items;
  const zones = await zonesOfRequests(ledger, lacking.map(subjectOf), context);
  const zoneOfItem = new Map(lacking.map((item, i) => [item, requireZone(zones[i])]));
  return items.map((item) => {
    const [given, zone] = [item.spending_limits, zoneOfItem.get(item)];
    return given && zone ? { ...item, spending_limits: { ...given, limits: inLedgerZone(given.limits, zone) } } : item;
  });
}

/** Returns undefined if the request does not mention spending limits. */
export function spendingSettingOf(
  message: SpendingLimits | null | undefined,
  scale: number | undefined,
  stored: StoredLimits,
): SpendingSetting | undefined | ItemError {
  if (!message) return undefined;
  if (!message.from_chart) return spendingLimitsOf(message.limits, scale, 'spending_limits', stored);
  return message.limits.length === 0 ? 'chart' : limitError('spending_limits', 'Give limits or from_chart, not both.');
}

/** @param scale the ledger's scale, if this node knows it. The state machine checks the amounts in any case. */
export function spendingLimitsOf(
  specs: readonly SpendingLimitSpec[],
  scale: number | undefined,
  field: string,
  stored: StoredLimits,
): SpendingLimit[] | ItemError {
  if (specs.length > MAX_SPENDING_LIMITS)
    return limitError(field, `At most ${MAX_SPENDING_LIMITS} limits are allowed, not ${specs.length}.`);
  const limits: SpendingLimit[] = [];
  for (const [i, spec] of specs.entries()) {
    const limit = limitOf(spec, scale, `${field}[${i}]`, stored);
    if (limit instanceof ItemError) return limit;
    limits.push(limit);
  }
  return limits;
}

function limitOf(
  spec: SpendingLimitSpec,
  scale: number | undefined,
  field: string,
  stored: StoredLimits,
): SpendingLimit | ItemError {
  const { amount: text, count } = spec;
  const per = SPENDING_PERIODS.find((period) => period === spec.per);
  if (per === undefined) return limitError(`${field}.per`, `The period must be one of ${SPENDING_PERIODS.join(', ')}.`);
  if (text === undefined && count === undefined) return limitError(field, 'A limit needs an amount or a count.');
  if (per === 'transaction' && count !== undefined)
    return limitError(`${field}.count`, 'A limit per transaction has only an amount.');
  const amount = normaliseLimit(text ?? '0', 'max');
  if (amount === undefined)
    return limitError(`${field}.amount`, 'The amount must be a decimal of at least zero, such as 500.00.');
  const minor = scale === undefined ? 0n : minorFromLimit(amount, 'max', scale);
  if (typeof minor === 'string') return namedItemError(minor, `${field}.amount`);
  // A program must be able to write back a limit that it has read, whatever its zone is called.
  const zone = isAmbiguousZone(spec.time_zone)
    ? stored()?.find((limit) => limit.zone.name === spec.time_zone)?.zone
    : timeZoneOf(spec.time_zone || UTC.name, Date.now());
  if (zone === undefined) return limitError(`${field}.time_zone`, `The time zone ${zoneProblem(spec.time_zone)}.`);
  return { amount: text === undefined ? undefined : amount, count, per, zone };
}

function limitError(field: string, message: string): ItemError {
  return namedItemError('limits_invalid', field, message);
}

export function spendingLimitSpec({ amount, count, per, zone }: SpendingLimit, scale: number): SpendingLimitSpec {
  const minor = amount === undefined ? undefined : minorFromLimit(amount, 'max', scale);
  return {
    ...definedFields({ amount: typeof minor === 'bigint' ? formatMinor(minor, scale) : amount, count }),
    per,
    time_zone: zone.name,
  };
}

/** Returns the limits of an account, with what is left of them by this node's clock. */
export function currentSpendingLimits(account: AccountView): LimitMessage<number>[] {
  const { scale } = account.ledger;
  return allowancesOf(account, systemClock.wallMicros()).map(({ limit, amountLeft, countLeft, resetsAt }) => ({
    ...spendingLimitSpec(limit, scale),
    ...definedFields({
      amount_left: amountLeft === undefined ? undefined : formatMinor(amountLeft, scale),
      count_left: countLeft,
      resets_at: resetsAt,
    }),
  }));
}
