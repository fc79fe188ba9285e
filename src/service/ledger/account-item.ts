/** Turns the accounts and ledgers of a request into commands. */
import { FREEZES, freezesSide, SIDES } from '../../ledger/commands/freezes';
import { METADATA_MAX_BYTES } from '../../ledger/rules/account-rules';
import { MAX_SCALE, minorFromLimit, normaliseLimit } from '../../ledger/commands/amounts';
import {
  type AccountRef,
  type CreateLedgerCommand,
  type LimitSpec,
  type OpenAccountCommand,
  type UpdateAccountCommand,
} from '../../ledger/codecs/command-codec';
import { isLedgerCode, normaliseName } from '../../ledger/commands/identifiers';
import { ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { KEPT_CONTROLS_VERSION } from '../../ledger/commands/versions';
import { isPlausibleMicros } from '../../ledger/commands/time-numbers';
import { DEFAULT_GRANT_PRIORITY, type GrantTerms, MAX_GRANT_PRIORITY } from '../../ledger/grants/grant-terms';
import { type LedgerReader } from '../../ledger/reader';
import { type SpendingSetting } from '../../ledger/spending/spending-limits';
import { definedFields } from '../../platform/values';
import { type AccountSpec, type AccountUpdate, type LedgerSpec, LimitChange } from '../../proto/generated/ledger-v1';
import { ItemError, itemError, namedItemError } from './item-error';
import { labelChangeOf, labelsOf } from './label-items';
import { spendingSettingOf } from './spending-items';
import { parseZone, usualZoneName, zoneProblem } from '../../text/zone-names';

/** Valid values of `Rounding` in ledger.proto: reject and half up. */
const ROUNDINGS = [0, 1];

export function openAccountCommand(spec: AccountSpec, reader: LedgerReader): OpenAccountCommand | ItemError {
  const name = normaliseName(spec.name);
  if (name === undefined) return itemError('account_name_invalid', 'name');
  if (!isLedgerCode(spec.ledger)) return itemError('ledger_code_invalid', 'ledger');
  if (spec.no_min_balance && spec.min_balance !== undefined) return itemError('limits_invalid', 'min_balance');
  const scale = reader.ledger(spec.ledger)?.scale;
  const min = spec.no_min_balance ? ({ kind: 'none' } as const) : limitSpec(spec.min_balance, 'min', scale);
  if (min instanceof ItemError) return min;
  const max = limitSpec(spec.max_balance, 'max', scale);
  if (max instanceof ItemError) return max;
  const importedTime = Number(spec.imported_time ?? '0');
  if (!isPlausibleMicros(importedTime)) return itemError('time_invalid', 'imported_time');
  if (spec.metadata.length > METADATA_MAX_BYTES) return itemError('metadata_too_large', 'metadata');
  const labels = labelsOf(spec.labels);
  if (labels instanceof ItemError) return labels;
  const spendingLimits = spendingSettingOf(spec.spending_limits, scale, () => reader.account(name)?.spending?.limits);
  if (spendingLimits instanceof ItemError) return spendingLimits;
  const grant = spec.grant ? grantTermsOf(spec.grant) : undefined;
  if (grant instanceof ItemError) return grant;
  const { ledger, metadata } = spec;
  const importedTimeField = importedTime === 0 ? {} : { importedTime };
  return {
    kind: 'open_account',
    name,
    ledger,
    min,
    max,
    userData: BigInt(spec.user_data),
    metadata,
    ...importedTimeField,
    ...(typeof spendingLimits === 'object' && { spendingLimits }),
    ...(labels && { labels }),
    ...(grant && { grant }),
    ...guardOfLimits(spendingLimits, spec, reader),
  };
}

/** The rules check this, so that two overlapping requests cannot drop each other's limits. */
function guardOfLimits(
  setting: SpendingSetting | undefined,
  { replace_limits: replaces }: Pick<AccountUpdate, 'replace_limits'>,
  reader: LedgerReader,
): Pick<UpdateAccountCommand, 'guard'> {
  const isChecked = typeof setting === 'object' && !replaces && reader.rulesVersion() >= KEPT_CONTROLS_VERSION;
  return isChecked ? { guard: { keepsLimits: true } } : {};
}

/** A side that the request does not name stays as it is. Rules before version 10 can only set both sides. */
function freezeChangeOf(
  update: AccountUpdate,
  reader: LedgerReader,
): Pick<UpdateAccountCommand, 'frozen' | 'keptSide'> | ItemError {
  const frozen = FREEZES.find((freeze) => freeze === update.frozen);
  if (frozen !== update.frozen)
    return namedItemError('limits_invalid', 'frozen', `The value must be one of ${FREEZES.join(', ')}.`);
  const lifted = FREEZES.find((freeze) => freeze === update.unfreeze && freeze !== 'none');
  if (lifted !== update.unfreeze)
    return namedItemError('limits_invalid', 'unfreeze', 'The value must be debits, credits or all.');
  if (
    frozen &&
    lifted &&
    (frozen === 'none' || SIDES.some((side) => freezesSide(frozen, side) && freezesSide(lifted, side)))
  )
    return namedItemError('limits_invalid', 'unfreeze', 'It can be combined only with a freeze of the other side.');
  const named = frozen ?? lifted;
  if (named === undefined) return {};
  const keepsSide =
    named !== 'none' && !(frozen && lifted) && (lifted !== undefined || reader.rulesVersion() >= KEPT_CONTROLS_VERSION);
  const keptSide = keepsSide ? SIDES.find((side) => !freezesSide(named, side)) : undefined;
  return { frozen: frozen ?? 'none', ...definedFields({ keptSide }) };
}

/** The state machine checks what depends on the owner. */
function grantTermsOf(terms: NonNullable<AccountSpec['grant']>): GrantTerms | ItemError {
  const { priority = DEFAULT_GRANT_PRIORITY } = terms;
  const [owner, expiresAt] = [normaliseName(terms.of), Number(terms.expires_at)];
  if (owner === undefined) return namedItemError('account_name_invalid', 'grant.of');
  if (!isPlausibleMicros(expiresAt)) return namedItemError('time_invalid', 'grant.expires_at');
  if (priority > MAX_GRANT_PRIORITY) {
    const message = `grant.priority: The priority is a whole number from 0 to ${MAX_GRANT_PRIORITY}.`;
    return new ItemError({ ...resultInfo(ResultCode.GRANT_INVALID), message }, 'grant.priority');
  }
  return { owner, expiresAt: expiresAt === 0 ? undefined : expiresAt, priority };
}

export function updateAccountCommand(update: AccountUpdate, reader: LedgerReader): UpdateAccountCommand | ItemError {
  const account = accountRefOfUpdate(update);
  if (account instanceof ItemError) return account;
  const view = 'name' in account ? reader.account(account.name) : reader.accountByHandle(account.handle);
  const scale = view?.isProvisional ? undefined : view?.ledger.scale;
  const withAccountLookup = ({ info, field }: ItemError): ItemError =>
    new ItemError(info, field, [{ operation: 'open', account }]);
  const min = limitChange(update.min_change, update.min_balance, 'min', scale);
  if (min instanceof ItemError) return withAccountLookup(min);
  const max = limitChange(update.max_change, update.max_balance, 'max', scale);
  if (max instanceof ItemError) return withAccountLookup(max);
  const labels = labelChangeOf(update.labels, update.delete_labels);
  if (labels instanceof ItemError) return labels;
  const spendingLimits = spendingSettingOf(update.spending_limits, scale, () => view?.spending?.limits);
  if (spendingLimits instanceof ItemError) return withAccountLookup(spendingLimits);
  const freeze = freezeChangeOf(update, reader);
  if (freeze instanceof ItemError) return freeze;
  const { frozen, keptSide } = freeze;
  const { closed, locked } = update;
  if ((min ?? max ?? closed ?? labels ?? frozen ?? spendingLimits ?? locked) === undefined)
    return itemError('change_empty', 'closed');
  const [namesFreeze, namesLimits] = [frozen !== undefined, (min ?? max ?? spendingLimits) !== undefined];
  const freezeLocked = namesFreeze || !namesLimits ? locked : undefined;
  const limitsLocked = namesLimits || !namesFreeze ? locked : undefined;
  return {
    kind: 'update_account',
    account,
    min,
    max,
    closed,
    ...definedFields({ labels, frozen, keptSide, spendingLimits, freezeLocked, limitsLocked }),
    ...guardOfLimits(spendingLimits, update, reader),
  };
}

function accountRefOfUpdate({ account: text, handle }: AccountUpdate): AccountRef | ItemError {
  const name = text === '' ? undefined : normaliseName(text);
  if (text === '' && handle !== '0' && Number.isSafeInteger(Number(handle))) return { handle: Number(handle) };
  return name === undefined || handle !== '0' ? itemError('account_name_invalid', 'account') : { name };
}

/** Validates a change to a balance limit. Returns undefined if the limit is to stay unchanged. */
function limitChange(
  change: number,
  text: string,
  side: 'min' | 'max',
  scale: number | undefined,
): LimitSpec | undefined | ItemError {
  const isSet = change === LimitChange.SET;
  if (isSet !== (text !== '') || change > LimitChange.LEDGER_DEFAULT) {
    const message = `Use LIMIT_SET with a ${side}_balance, or LIMIT_KEEP, LIMIT_NONE or LIMIT_LEDGER_DEFAULT without one.`;
    return namedItemError('limits_invalid', `${side}_change`, message);
  }
  if (isSet) return limitSpec(text, side, scale);
  if (change === LimitChange.KEEP) return undefined;
  return { kind: change === LimitChange.NONE ? 'none' : 'default' };
}

/**
 * Validates a balance limit.
 * @param scale the ledger's scale, if this node knows it. The state machine checks the limit in any case.
 */
function limitSpec(text: string | undefined, side: 'min' | 'max', scale: number | undefined): LimitSpec | ItemError {
  if (text === undefined) return { kind: 'default' };
  const normalisedLimit = normaliseLimit(text, side);
  if (normalisedLimit === undefined) return itemError('limits_invalid', `${side}_balance`);
  const minor = scale === undefined ? 0n : minorFromLimit(normalisedLimit, side, scale);
  return typeof minor === 'string' ? itemError(minor, `${side}_balance`) : { kind: 'given', text: normalisedLimit };
}

export function createLedgerCommand(spec: LedgerSpec): CreateLedgerCommand | ItemError {
  if (!isLedgerCode(spec.code)) return itemError('ledger_code_invalid', 'code');
  if (spec.scale > MAX_SCALE) return itemError('scale_invalid', 'scale');
  if (!ROUNDINGS.includes(spec.rounding)) return itemError('rounding_invalid', 'rounding');
  const minText = spec.default_min_balance;
  if (spec.default_no_min_balance && minText !== undefined) return itemError('limits_invalid', 'default_min_balance');
  const min = minorFromLimit(minText ?? '0', 'min', spec.scale);
  if (typeof min === 'string') return itemError(min, 'default_min_balance');
  const maxText = spec.default_max_balance;
  const max = maxText === undefined ? undefined : minorFromLimit(maxText, 'max', spec.scale);
  if (typeof max === 'string') return itemError(max, 'default_max_balance');
  const { time_zone: zone } = spec;
  if (zone && !parseZone(zone))
    return namedItemError('time_invalid', 'time_zone', `The time zone ${zoneProblem(zone)}.`);
  return {
    kind: 'create_ledger',
    code: spec.code,
    scale: spec.scale,
    autoOpen: spec.auto_open,
    rounding: spec.rounding,
    defaultMinBalance: spec.default_no_min_balance ? undefined : min,
    defaultMaxBalance: max,
    ...(zone && { timeZone: usualZoneName(zone) }),
  };
}
