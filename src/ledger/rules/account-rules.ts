import { isUtf8Range } from '../codecs/message-fields';
import { MAX_MINOR, MAX_SCALE, minorFromLimit, normaliseLimit } from '../commands/amounts';
import {
  type AccountRef,
  type CreateLedgerCommand,
  type LimitSpec,
  type OpenAccountCommand,
  type UpdateAccountCommand,
} from '../commands/commands';
import { freezeAfter, freezesSide } from '../commands/freezes';
import { isLedgerCode, NAME_MAX_BYTES } from '../commands/identifiers';
import { type GrantTerms, isSameGrant } from '../grants/grant-terms';
import { hasRoomFor, listGrant, storeGrant, termsOfGrant } from '../grants/stored-grants';
import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { checkSpendingScale, dropsSpendingLimit, isSameSpendingSetting } from '../spending/spending-limits';
import { ACCOUNT_WAS_FORCED } from '../tables/account-table';
import { type LedgerEntry } from '../tables/ledger-table';
import { type Tables } from '../tables/tables';
import { type ApplyContext } from './apply-context';
import { encodeLabels } from '../labels/labels-codec';
import { changedLabels, labelsOfAccount, storeLabels } from '../labels/stored-labels';
import { NoteKind, noteKey } from '../tables/note-table';
import { areLimitsLocked, isClosingLocked, isFreezeLocked, isLockedByChart, setLocks } from '../tables/locked-settings';
import {
  CLEANUP_VERSION,
  CONTROLS_VERSION,
  GRANT_FLOOR_VERSION,
  KEPT_GRANTS_VERSION,
  LOCKED_CLOSING_VERSION,
} from '../commands/versions';
import { zoneOfBooks } from '../accounting/accounting-table';

export const METADATA_MAX_BYTES = 1024;

/** An account's balance limits in minor units; undefined means no limit. */
interface Limits {
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
}

/**
 * Creates ledgers, and opens, updates and closes accounts. These commands have no ids, so a retry is recognised by the
 * ledger's code or the account's name.
 */
export class AccountRules {
  constructor(protected readonly tables: Tables) {}

  createLedger(command: CreateLedgerCommand, context: ApplyContext): void {
    const { code, scale, autoOpen, rounding, defaultMinBalance: min, defaultMaxBalance: max, timeZone } = command;
    const { ledgers, limits, accounting } = this.tables;
    if (!isLedgerCode(code) || scale > MAX_SCALE || rounding > 1 || !isValidLimit(min, -1n) || !isValidLimit(max, 1n)) {
      context.write(ResultCode.MALFORMED_RECORD, 0, 0, 0, undefined);
      return;
    }
    const halfUp = rounding === 1;
    const existing = ledgers.find(code);
    if (existing !== undefined) {
      // A program may create its ledgers at every start, also after an operator has changed the zone.
      const books = accounting.of(code);
      const hadZone = [undefined, zoneOfBooks(books, existing.createdAt), zoneOfBooks(books)].includes(timeZone);
      const sameOptions = existing.autoOpen === autoOpen && existing.halfUp === halfUp && hadZone;
      const { defaultLimits } = existing;
      const sameLimits = limits.minimum(defaultLimits) === min && limits.maximum(defaultLimits) === max;
      if (existing.scale !== scale) context.write(ResultCode.EXISTS_WITH_DIFFERENT_SCALE, 0, 0, 0, existing);
      else if (!sameOptions) context.write(ResultCode.EXISTS_WITH_DIFFERENT_OPTIONS, 0, 0, 0, existing);
      else if (!sameLimits) context.write(ResultCode.EXISTS_WITH_DIFFERENT_LIMITS, 0, 0, 0, existing);
      else {
        context.write(ResultCode.OK, OutcomeFlag.REPLAYED, 0, 0, existing);
        context.setOffsetAndTime(existing.offset, existing.createdAt);
      }
      return;
    }
    const defaultLimits = limits.add(min, max);
    const { time: createdAt, offset } = context;
    const addedLedger = ledgers.add({ code, scale, autoOpen, halfUp, defaultLimits, createdAt, offset });
    if (timeZone !== undefined) accounting.addZone(code, { name: timeZone, since: createdAt });
    context.write(ResultCode.OK, 0, 0, 0, addedLedger);
  }

  openAccount(command: OpenAccountCommand, context: ApplyContext): void {
    const { accounts, ledgers } = this.tables;
    const name = Buffer.from(command.name, 'utf8');
    if (!isValidOpening(command, name) || !mayOpenName(this.tables, name, 0, name.length)) {
      context.write(ResultCode.MALFORMED_RECORD, 0, 0, 0, undefined);
      return;
    }
    const ledger = ledgers.find(command.ledger);
    const handle = accounts.findName(name, 0, name.length);
    if (handle !== 0) {
      this.writeExistingAccountOutcome(handle, ledger, command, context);
      return;
    }
    if (ledger === undefined) {
      context.write(ResultCode.LEDGER_NOT_FOUND, 0, 0, 0, undefined);
      return;
    }
    if ((command.importedTime ?? 0) > context.time) {
      context.write(ResultCode.IMPORTED_TIME_IN_FUTURE, 0, 0, 0, ledger);
      return;
    }
    const policy = this.tables.accounting.openingPolicy(ledger, command.name);
    if (!policy.isAllowed) return context.write(ResultCode.ACCOUNT_NOT_IN_CHART, 0, 0, 0, ledger);
    // The chart's limits take the place of the ledger's defaults.
    const defaults = { ...ledger, defaultLimits: policy.limits };
    const limits = this.readLimits(command, defaults);
    if (typeof limits === 'number') {
      context.write(limits, 0, 0, 0, ledger);
      return;
    }
    const scaleResult = checkSpendingScale(command.spendingLimits, ledger.scale);
    if (scaleResult !== ResultCode.OK) return context.write(scaleResult, 0, 0, 0, ledger);
    const hasOwnLimits = command.spendingLimits !== undefined || !this.equalsRow(limits, policy.limits);
    if (hasOwnLimits && command.guard?.obeysLocks && isLockedByChart(this.tables, ledger.code, command.name))
      return context.write(ResultCode.SETTING_LOCKED, 0, 0, 0, ledger);
    if (this.dropsLimit(command, ledger, command.name))
      return context.write(ResultCode.SPENDING_LIMIT_DROPPED, 0, 0, 0, ledger);
    const ownLimits = this.hasZeroMinimum(command) ? { ...limits, min: 0n } : limits;
    const grantResult = command.grant
      ? this.checkGrant(command.name, command.grant, ledger, ownLimits, context.time)
      : ResultCode.OK;
    if (grantResult !== ResultCode.OK) return context.write(grantResult, 0, 0, 0, ledger);
    const opened = this.open(name, 0, name.length, ledger, this.limitRow(ownLimits, defaults), context, command);
    if (command.spendingLimits) this.tables.spendingPolicies.set(opened, command.spendingLimits);
    if (command.labels)
      this.tables.notes.add(NoteKind.FIRST_ACCOUNT_LABELS, noteKey(opened), encodeLabels(command.labels));
    if (command.grant) storeGrant(this.tables, opened, command.grant, context.time);
    context.write(ResultCode.OK, ownLimits.min === limits.min ? 0 : OutcomeFlag.ZERO_MINIMUM, 0, opened, ledger);
  }

  /** An empty list can only be meant to remove an account's own limits, so it is refused only for those of the chart. */
  private dropsLimit(
    command: OpenAccountCommand | UpdateAccountCommand,
    ledger: LedgerEntry,
    account: string | number,
  ): boolean {
    const { guard, spendingLimits: next = 'chart' } = command;
    if (!guard?.keepsLimits || next === 'chart') return false;
    const { accounts, spendingPolicies } = this.tables;
    const ofChart = spendingPolicies.ofName(ledger, typeof account === 'string' ? account : accounts.name(account));
    if (next.length === 0 && ofChart.limits.length === 0) return false;
    const { limits } = typeof account === 'string' ? ofChart : spendingPolicies.of(account);
    return dropsSpendingLimit(
      limits.map(({ limit }) => limit),
      next,
    );
  }

  /** A grant does not take the default minimum of its ledger or chart. */
  private hasZeroMinimum({ grant, min }: OpenAccountCommand): boolean {
    return grant !== undefined && min.kind === 'default' && this.tables.rulesVersion >= GRANT_FLOOR_VERSION;
  }

  private checkGrant(name: string, terms: GrantTerms, ledger: LedgerEntry, { min }: Limits, time: number): ResultCode {
    const { tables } = this;
    const { accounts } = tables;
    const owner = name.startsWith(`${terms.owner}:`) ? accounts.findText(terms.owner) : 0;
    if (owner === 0 || accounts.ledgerOf(owner) !== ledger.number || termsOfGrant(tables, owner))
      return ResultCode.GRANT_INVALID;
    if (min !== 0n && tables.rulesVersion >= GRANT_FLOOR_VERSION) return ResultCode.GRANT_INVALID;
    return hasRoomFor(tables, terms, time) ? ResultCode.OK : ResultCode.TOO_MANY_GRANTS;
  }

  /** A grant gets no other minimum than zero, and needs room among its owner's grants to be reopened. */
  private checkGrantUpdate(handle: number, command: UpdateAccountCommand, { min }: Limits, time: number): ResultCode {
    const { tables } = this;
    const { accounts, limits } = tables;
    const lowersMinimum = min !== 0n && min !== limits.minimum(accounts.limitsOf(handle));
    if (lowersMinimum && tables.rulesVersion >= GRANT_FLOOR_VERSION && termsOfGrant(tables, handle))
      return ResultCode.GRANT_INVALID;
    const reopened = this.reopenedGrant(handle, command);
    return reopened && !hasRoomFor(tables, reopened, time) ? ResultCode.TOO_MANY_GRANTS : ResultCode.OK;
  }

  private reopenedGrant(handle: number, { closed }: UpdateAccountCommand): GrantTerms | undefined {
    const { tables } = this;
    const reopens = closed === false && tables.accounts.isClosed(handle);
    return reopens && tables.rulesVersion >= KEPT_GRANTS_VERSION ? termsOfGrant(tables, handle) : undefined;
  }

  /**
   * Updates an account. The command contains the new values rather than differences, so a retry changes nothing and
   * succeeds again.
   */
  updateAccount(command: UpdateAccountCommand, context: ApplyContext): void {
    const { accounts, ledgers } = this.tables;
    if (!isValidUpdate(command)) {
      context.write(ResultCode.MALFORMED_RECORD, 0, 0, 0, undefined);
      return;
    }
    const handle = this.find(command.account);
    if (handle === 0) {
      context.write(ResultCode.ACCOUNT_NOT_FOUND, 0, 0, 0, undefined);
      return;
    }
    const ledger = ledgers.byNumber(accounts.ledgerOf(handle)) as LedgerEntry;
    if (accounts.isInTransit(handle)) {
      context.write(ResultCode.CREDIT_ACCOUNT_CLOSED, 0, 0, handle, ledger);
      return;
    }
    const { keptSide } = command;
    const isKeptFrozen = keptSide !== undefined && freezesSide(accounts.freezeOf(handle), keptSide);
    const whole = isKeptFrozen ? { ...command, frozen: freezeAfter(command, true) } : command;
    this.applyUpdate(handle, ledger, whole, isKeptFrozen ? OutcomeFlag.KEPT_SIDE_FROZEN : 0, context);
  }

  /** @param flags those of a successful outcome */
  private applyUpdate(
    handle: number,
    ledger: LedgerEntry,
    command: UpdateAccountCommand,
    flags: number,
    context: ApplyContext,
  ): void {
    const { accounts, limits } = this.tables;
    const currentLimits = accounts.limitsOf(handle);
    const requestedLimits = this.readLimits(command, ledger, currentLimits);
    if (typeof requestedLimits === 'number') {
      context.write(requestedLimits, 0, 0, handle, ledger);
      return;
    }
    const isChanged = !this.equalsRow(requestedLimits, currentLimits);
    if (command.guard?.obeysLocks && this.breaksLock(handle, ledger, command, isChanged))
      return context.write(ResultCode.SETTING_LOCKED, 0, 0, handle, ledger);
    if (this.locksLimitsOfChart(handle, ledger, command))
      return context.write(ResultCode.SETTING_LOCKED, 0, 0, handle, ledger);
    if (isChanged && !this.isWithinLimits(handle, requestedLimits)) {
      context.write(ResultCode.LIMIT_VIOLATED, 0, 0, handle, ledger);
      return;
    }
    const scaleResult = checkSpendingScale(command.spendingLimits, ledger.scale);
    if (scaleResult !== ResultCode.OK) return context.write(scaleResult, 0, 0, handle, ledger);
    if (this.dropsLimit(command, ledger, handle))
      return context.write(ResultCode.SPENDING_LIMIT_DROPPED, 0, 0, handle, ledger);
    const grantResult = this.checkGrantUpdate(handle, command, requestedLimits, context.time);
    if (grantResult !== ResultCode.OK) return context.write(grantResult, 0, 0, handle, ledger);
    // The update may be part of a delivery that has to be undone.
    this.tables.journal.saveRow(accounts.hot, handle);
    this.tables.journal.saveRow(limits.rows, currentLimits);
    const labelsBefore = labelsOfAccount(this.tables, handle);
    const labelsAfter = changedLabels(labelsBefore, command.labels ?? {});
    if (labelsAfter === undefined) return context.write(ResultCode.LABELS_TOO_LARGE, 0, 0, handle, ledger);
    const hasNewLabels = storeLabels(this.tables, NoteKind.ACCOUNT_LABELS, handle, labelsBefore, labelsAfter);
    const isRepeated =
      this.tables.rulesVersion >= CONTROLS_VERSION && !hasNewLabels && !isChanged && this.hasSettings(handle, command);
    if (command.labels) accounts.labelIndex.noteChange(handle);
    if (isChanged && this.tables.rulesVersion >= CLEANUP_VERSION)
      accounts.setLimits(handle, limits.replace(currentLimits, requestedLimits.min, requestedLimits.max));
    else if (isChanged) accounts.setLimits(handle, this.limitRow(requestedLimits, ledger));
    const reopened = this.reopenedGrant(handle, command);
    if (command.closed !== undefined) accounts.setClosed(handle, command.closed);
    if (reopened) listGrant(this.tables, handle, reopened, context.time);
    // A lock ends with its freeze, so that the owner can freeze the account again.
    const liftsFreeze = command.frozen === 'none' && accounts.freezeOf(handle) !== 'none';
    setLocks(this.tables, handle, command.freezeLocked ?? (liftsFreeze ? false : undefined), command.limitsLocked);
    if (command.frozen !== undefined) accounts.setFreeze(handle, command.frozen);
    if (command.spendingLimits) this.tables.spendingPolicies.set(handle, command.spendingLimits);
    this.tables.accountsChangedAt = Math.max(context.offset, this.tables.nextOffset) + 1;
    context.write(ResultCode.OK, isRepeated ? flags | OutcomeFlag.UNCHANGED : flags, 0, handle, ledger);
  }

  /** The account's lock cannot protect spending limits that others may change in the chart. */
  private locksLimitsOfChart(handle: number, ledger: LedgerEntry, command: UpdateAccountCommand): boolean {
    const { tables } = this;
    const { spendingLimits, limitsLocked = spendingLimits === 'chart' && areLimitsLocked(tables, handle) } = command;
    if (!limitsLocked || (spendingLimits ?? tables.spendingPolicies.settingOf(handle)) !== 'chart') return false;
    const name = tables.accounts.name(handle);
    return (
      tables.spendingPolicies.ofName(ledger, name).limits.length > 0 && !isLockedByChart(tables, ledger.code, name)
    );
  }

  private breaksLock(
    handle: number,
    ledger: LedgerEntry,
    { closed, frozen, spendingLimits }: UpdateAccountCommand,
    changesBalanceLimits: boolean,
  ): boolean {
    const { tables } = this;
    const closes = closed === true && !tables.accounts.isClosed(handle);
    if (closes && tables.rulesVersion >= LOCKED_CLOSING_VERSION && isClosingLocked(tables, ledger.code, handle))
      return true;
    if (isFreezeLocked(tables, handle) && !this.hasSettings(handle, { frozen })) return true;
    if (!changesBalanceLimits && this.hasSettings(handle, { spendingLimits })) return false;
    return areLimitsLocked(tables, handle) || isLockedByChart(tables, ledger.code, tables.accounts.name(handle));
  }

  private hasSettings(handle: number, settings: Partial<UpdateAccountCommand>): boolean {
    const { closed, frozen, spendingLimits, freezeLocked, limitsLocked } = settings;
    const { accounts, spendingPolicies } = this.tables;
    return (
      (freezeLocked === undefined || freezeLocked === isFreezeLocked(this.tables, handle)) &&
      (limitsLocked === undefined || limitsLocked === areLimitsLocked(this.tables, handle)) &&
      (closed === undefined || closed === accounts.isClosed(handle)) &&
      (frozen === undefined || frozen === accounts.freezeOf(handle)) &&
      (spendingLimits === undefined || isSameSpendingSetting(spendingLimits, spendingPolicies.settingOf(handle)))
    );
  }

  find(account: AccountRef): number {
    const { accounts } = this.tables;
    if ('name' in account) {
      const name = Buffer.from(account.name, 'utf8');
      return accounts.findName(name, 0, name.length);
    }
    return accounts.findHandle(account.handle, 0);
  }

  /**
   * Whether the balance is within the limits, and would still be if all holds were posted. A limit that a forced
   * transfer has broken may stay or be loosened.
   */
  private isWithinLimits(handle: number, { min, max }: Limits): boolean {
    const { accounts, limits } = this.tables;
    const posted = accounts.creditsPosted(handle) - accounts.debitsPosted(handle);
    const [lowest, highest] = [posted - accounts.debitsPending(handle), posted + accounts.creditsPending(handle)];
    const [wasForced, row] = [accounts.flags(handle, ACCOUNT_WAS_FORCED) !== 0, accounts.limitsOf(handle)];
    return (
      (min === undefined || min <= lowest || (wasForced && min <= (limits.minimum(row) ?? lowest))) &&
      (max === undefined || max >= highest || (wasForced && max >= (limits.maximum(row) ?? highest)))
    );
  }

  /**
   * Opens an account automatically for the first transfer that uses it (auto_open). The account gets the default limits
   * for its name.
   */
  openByTransfer(bytes: Uint8Array, start: number, length: number, ledger: LedgerEntry, context: ApplyContext): number {
    const name = Buffer.from(bytes.subarray(start, start + length)).toString('utf8');
    const { limits } = this.tables.accounting.openingPolicy(ledger, name);
    return this.open(bytes, start, length, ledger, limits, context, undefined);
  }

  private open(
    bytes: Uint8Array,
    start: number,
    length: number,
    ledger: LedgerEntry,
    limits: number,
    context: ApplyContext,
    command: OpenAccountCommand | undefined,
  ): number {
    const { accounts, arena } = this.tables;
    const name = arena.store(bytes, start, length);
    return accounts.open({
      ledger: ledger.number,
      limits,
      userDataLow: command === undefined ? 0 : Number(command.userData & 0xffff_ffffn),
      userDataHigh: command === undefined ? 0 : Number(command.userData >> 32n),
      openedAt: context.time,
      offset: context.offset,
      name,
      metadata: command === undefined || command.metadata.length === 0 ? 0 : arena.store(command.metadata),
      importedAt: command?.importedTime ?? 0,
    });
  }

  /**
   * Writes the outcome of an attempt to open an account that already exists. The fields are compared in a fixed order
   * (ledger, limits, user data, metadata, imported time, labels, grant), and the first difference determines the result.
   */
  private writeExistingAccountOutcome(
    handle: number,
    requestedLedger: LedgerEntry | undefined,
    command: OpenAccountCommand,
    context: ApplyContext,
  ): void {
    const { accounts, arena, ledgers, limits } = this.tables;
    const ledger = ledgers.byNumber(accounts.ledgerOf(handle)) as LedgerEntry;
    const metadata = accounts.metadataRef(handle);
    let result = ResultCode.OK;
    if (requestedLedger !== ledger) result = ResultCode.EXISTS_WITH_DIFFERENT_LEDGER;
    else {
      const row = accounts.limitsOf(handle);
      // Accept the ledger's default limits as well as the chart's, because the account may be older than the chart.
      const defaults = [ledger.defaultLimits, this.tables.accounting.openingPolicy(ledger, command.name).limits];
      const sameLimits = defaults.some((defaultLimits) => {
        const requestedLimits = this.readLimits(command, { ...ledger, defaultLimits });
        return (
          typeof requestedLimits !== 'number' &&
          (requestedLimits.min === limits.minimum(row) ||
            (this.hasZeroMinimum(command) && limits.minimum(row) === 0n)) &&
          requestedLimits.max === limits.maximum(row)
        );
      });
      const sameMetadata =
        metadata === 0
          ? command.metadata.length === 0
          : arena.equals(metadata, command.metadata, 0, command.metadata.length);
      // A program that opens its accounts at every start need not know the limits that they have been given since.
      const sameSpending =
        command.spendingLimits === undefined ||
        isSameSpendingSetting(command.spendingLimits, this.tables.spendingPolicies.settingOf(handle));
      if (!sameLimits || !sameSpending) result = ResultCode.EXISTS_WITH_DIFFERENT_LIMITS;
      else if (command.userData !== accounts.userData(handle)) result = ResultCode.EXISTS_WITH_DIFFERENT_USER_DATA;
      else if (!sameMetadata) result = ResultCode.EXISTS_WITH_DIFFERENT_METADATA;
      else if ((command.importedTime ?? 0) !== accounts.importedAt(handle)) {
        result = ResultCode.EXISTS_WITH_DIFFERENT_IMPORTED_TIME;
      } else if (!this.matchesOpeningLabels(handle, command)) result = ResultCode.EXISTS_WITH_DIFFERENT_LABELS;
      else if (!isSameGrant(command.grant, termsOfGrant(this.tables, handle)))
        result = ResultCode.EXISTS_WITH_DIFFERENT_GRANT;
    }
    context.write(result, result === ResultCode.OK ? OutcomeFlag.REPLAYED : 0, 0, handle, ledger);
    if (result === ResultCode.OK) context.setOffsetAndTime(accounts.offset(handle), accounts.openedAt(handle));
  }

  /**
   * Returns the limits that a command requests, or a result code if the limits do not fit the ledger's scale. Limits
   * are never rounded.
   * @param currentLimits row of the limit table that applies if the command does not specify a limit
   */
  private readLimits(
    { min, max }: Pick<UpdateAccountCommand, 'min' | 'max'>,
    ledger: LedgerEntry,
    currentLimits = ledger.defaultLimits,
  ): Limits | ResultCode {
    const { limits } = this.tables;
    const { defaultLimits, scale } = ledger;
    const lowerLimit = min
      ? readLimit(min, 'min', scale, limits.minimum(defaultLimits))
      : limits.minimum(currentLimits);
    const upperLimit = max
      ? readLimit(max, 'max', scale, limits.maximum(defaultLimits))
      : limits.maximum(currentLimits);
    if (typeof lowerLimit === 'number') return lowerLimit;
    return typeof upperLimit === 'number' ? upperLimit : { min: lowerLimit, max: upperLimit };
  }

  private matchesOpeningLabels(handle: number, { labels }: OpenAccountCommand): boolean {
    const firstLabels = this.tables.notes.find(NoteKind.FIRST_ACCOUNT_LABELS, noteKey(handle));
    return firstLabels === undefined ? labels === undefined : firstLabels.equals(encodeLabels(labels));
  }

  private limitRow(requested: Limits, { defaultLimits }: LedgerEntry): number {
    return this.equalsRow(requested, defaultLimits)
      ? defaultLimits
      : this.tables.limits.add(requested.min, requested.max);
  }

  private equalsRow({ min, max }: Limits, row: number): boolean {
    const { limits } = this.tables;
    return min === limits.minimum(row) && max === limits.maximum(row);
  }
}

/** Returns the limit in minor units, or a result code if it does not fit the ledger's scale. */
function readLimit(
  spec: LimitSpec,
  side: 'min' | 'max',
  scale: number,
  defaultLimit: bigint | undefined,
): bigint | undefined | ResultCode {
  if (spec.kind === 'default') return defaultLimit;
  if (spec.kind === 'none') return undefined;
  const minor = minorFromLimit(spec.text, side, scale);
  if (typeof minor === 'bigint') return minor;
  return minor === 'amount_too_large' ? ResultCode.AMOUNT_TOO_LARGE : ResultCode.AMOUNT_PRECISION;
}

function isValidLimitSpec(spec: LimitSpec, side: 'min' | 'max'): boolean {
  return spec.kind !== 'given' || normaliseLimit(spec.text, side) !== undefined;
}

function isValidLimit(limit: bigint | undefined, sign: bigint): boolean {
  return limit === undefined || (limit * sign >= 0n && limit * sign <= MAX_MINOR);
}

/**
 * The state machine's check of an account name: 1 to 128 bytes of UTF-8 without U+0000. The API also normalises names
 * (see `normaliseName`). That cannot happen here, because normalisation depends on the runtime's Unicode version and
 * the state machine's rules must never change.
 */
export function isAccountName(bytes: Uint8Array, start: number, length: number): boolean {
  if (length === 0 || length > NAME_MAX_BYTES) return false;
  for (let at = start; at < start + length; at++) if (bytes[at] === 0) return false;
  return isUtf8Range(bytes, start, start + length);
}

/** Whether a request may open an account with this name. Every rule that opens an account asks this first. */
export function mayOpenName({ rounds }: Tables, bytes: Uint8Array, start: number, length: number): boolean {
  return !rounds.reserves(bytes, start, length);
}

export function isValidOpening({ ledger, metadata, min, max }: OpenAccountCommand, name: Buffer): boolean {
  return (
    isAccountName(name, 0, name.length) &&
    isLedgerCode(ledger) &&
    metadata.length <= METADATA_MAX_BYTES &&
    isValidLimitSpec(min, 'min') &&
    isValidLimitSpec(max, 'max')
  );
}

export function isValidUpdate({ account, min, max }: UpdateAccountCommand): boolean {
  if ('name' in account) {
    const name = Buffer.from(account.name, 'utf8');
    if (!isAccountName(name, 0, name.length)) return false;
  }
  return (min === undefined || isValidLimitSpec(min, 'min')) && (max === undefined || isValidLimitSpec(max, 'max'));
}
