import { SET_CHART_CODEC } from '../../ledger/accounting/accounting-codec';
import { type SetChartCommand } from '../../ledger/accounting/accounting-commands';
import { MAX_MINOR, MAX_SCALE, minorFromLimit, formatMinor } from '../../ledger/commands/amounts';
import {
  type CreateLedgerCommand,
  type LimitSpec,
  type OpenAccountCommand,
  type UpdateAccountCommand,
} from '../../ledger/codecs/command-codec';
import { formatAccountRef, isLedgerCode } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { freezeAfter } from '../../ledger/commands/freezes';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { type ChangedAccounts } from './changed-accounts';
import { type GroupTotals } from './group-totals';
import { type NameGroup } from './name-groups';
import { type CopyRows } from './copy-rows';
import { type AccountSettings, CachedAccount, type Limits } from './cached-account';
import { type AccountCache } from './account-cache';
import { type CachedLedger, type LedgerCache } from './ledger-cache';
import { type RecordContext } from './record-context';
import { type NewRows } from './table-rows';

/** The fields of a new account other than its limits and closed flag. */
type AccountExtras = Pick<OpenAccountCommand, 'userData' | 'metadata' | 'importedTime' | 'labels' | 'grant'>;

/**
 * Writes rows for ledgers, accounts and account changes. This class applies no ledger rules, and only records what the
 * outcomes say.
 */
export class AccountRows {
  constructor(
    private readonly rows: NewRows,
    private readonly ledgers: LedgerCache,
    private readonly accounts: AccountCache,
    private readonly changed: ChangedAccounts,
    private readonly groups: GroupTotals,
  ) {}

  /** Adds the row for a ledger that the record created. */
  addLedger(command: CreateLedgerCommand, number: number, { offset, time }: RecordContext): void {
    const { ledgers } = this.rows;
    const { code, scale, defaultMinBalance, defaultMaxBalance } = command;
    const halfUp = command.rounding === 1;
    this.ledgers.add({ number, code, scale, halfUp, defaultMinBalance, defaultMaxBalance });
    ledgers.row();
    ledgers.ascii(code);
    ledgers.int4(number);
    ledgers.int4(scale);
    ledgers.bool(command.autoOpen);
    ledgers.ascii(halfUp ? 'half_up' : 'reject');
    ledgers.numericOrNull(defaultMinBalance, scale);
    ledgers.numericOrNull(defaultMaxBalance, scale);
    ledgers.timestamptz(time);
    ledgers.int8(offset);
    if (command.timeZone !== undefined) this.addTimeZone(code, command.timeZone, { offset, time });
  }

  addTimeZone(code: string, name: string, { offset, time }: Pick<RecordContext, 'offset' | 'time'>): void {
    const { timeZones } = this.rows;
    timeZones.row();
    timeZones.int8(offset);
    timeZones.ascii(code);
    timeZones.ascii(name);
    timeZones.timestamptz(time);
  }

  /**
   * Handles a ledger creation in a system batch. System batches have no stored outcomes, so this repeats the state
   * machine's rule: the ledger is created if the command is valid and its code is not in use. Ledgers are numbered in
   * order of creation.
   */
  addSystemLedger(command: CreateLedgerCommand, context: RecordContext): void {
    const { code, scale, rounding, defaultMinBalance: min = 0n, defaultMaxBalance: max = 0n } = command;
    const isValid =
      isLedgerCode(code) &&
      scale <= MAX_SCALE &&
      rounding <= 1 &&
      min <= 0n &&
      min >= -MAX_MINOR &&
      max >= 0n &&
      max <= MAX_MINOR;
    if (isValid && !this.ledgers.find(code)) this.addLedger(command, this.ledgers.count + 1, context);
  }

  addChart(command: SetChartCommand, { offset }: RecordContext): void {
    this.ledgers.setChart(command);
    const { charts } = this.rows;
    charts.row();
    charts.int8(offset);
    charts.ascii(command.ledger);
    charts.bytes(SET_CHART_CODEC.encode(command));
  }

  /** Adds the row for an account that the record opened explicitly. */
  addOpenedAccount(command: OpenAccountCommand, outcome: OutcomeRow, context: RecordContext): void {
    const ledger = this.ledgers.get(outcome.ledgerNumber);
    const defaults = this.ledgers.withDefaultsFor(ledger, command.name);
    const min = outcome.hasZeroMinimum ? 0n : limitOf(command.min, 'min', defaults);
    const max = limitOf(command.max, 'max', defaults);
    this.add(outcome.creditHandle, command.name, ledger, { min, max, closed: false }, command, context);
    this.addControls(outcome.creditHandle, command, ledger, context);
  }

  /** Adds the row for an account that a transfer opened automatically, with the default limits for its name. */
  addAutoOpenedAccount(
    name: string,
    handle: number,
    ledger: CachedLedger,
    context: RecordContext,
    limits = this.defaultLimitsOf(name, ledger),
  ): void {
    this.add(handle, name, ledger, { ...limits, closed: false }, { userData: 0n, metadata: Buffer.alloc(0) }, context);
  }

  defaultLimitsOf(name: string, ledger: CachedLedger): Limits {
    const { defaultMinBalance: min, defaultMaxBalance: max } = this.ledgers.withDefaultsFor(ledger, name);
    return { min, max };
  }

  /**
   * Adds an in-transit account, which carries money between partitions. The account has no limits and is closed to
   * clients.
   */
  addInTransitAccount(name: string, handle: number, ledger: CachedLedger, context: RecordContext): void {
    const settings = { min: undefined, max: undefined, closed: true };
    this.add(handle, name, ledger, settings, { userData: 0n, metadata: Buffer.alloc(0) }, context);
  }

  /**
   * Adds the row for a successful or refused account update, with the account's settings before and after the update.
   */
  addAccountChange(command: UpdateAccountCommand, outcome: OutcomeRow, context: RecordContext): void {
    const account = outcome.creditHandle === 0 ? undefined : this.accounts.get(outcome.creditHandle);
    const previousSettings = account?.settings;
    if (account && outcome.result === ResultCode.OK) {
      account.settings = applyUpdate(account.settings, command, account.ledger);
      this.changed.markSettingsChanged(account);
      const frozen = freezeAfter(command, outcome.keptSideFrozen);
      this.addControls(account.handle, { ...command, frozen }, account.ledger, context);
    }
    const { changes } = this.rows;
    changes.row();
    changes.int4(context.group);
    changes.int8(context.offset);
    changes.timestamptz(context.time);
    changes.ascii(resultName(outcome.result));
    changes.int8OrNull(account?.handle);
    changes.textOrNull(account ? undefined : formatAccountRef(command.account));
    settings(changes, previousSettings, account?.ledger);
    settings(changes, account?.settings, account?.ledger);
  }

  private addControls(
    handle: number,
    { frozen, spendingLimits }: Pick<UpdateAccountCommand, 'frozen' | 'spendingLimits'>,
    { scale }: CachedLedger,
    { offset }: RecordContext,
  ): void {
    if (frozen === undefined && spendingLimits === undefined) return;
    const { controls } = this.rows;
    controls.row();
    controls.int8(offset);
    controls.int8(handle);
    controls.textOrNull(frozen);
    controls.jsonOrNull(
      spendingLimits === 'chart'
        ? null
        : spendingLimits?.map(({ amount, count, per, zone }) => ({
            amount: amount && formatMinor(minorFromLimit(amount, 'max', scale) as bigint, scale),
            count,
            per,
            time_zone: zone.name,
          })),
    );
  }

  private addNameGroup({ number, ledger, pattern }: NameGroup): void {
    const { nameGroups } = this.rows;
    nameGroups.row();
    nameGroups.int4(number);
    nameGroups.ascii(ledger);
    nameGroups.text(pattern);
  }

  private add(
    handle: number,
    name: string,
    ledger: CachedLedger,
    settings: AccountSettings,
    extras: AccountExtras,
    context: RecordContext,
  ): void {
    const { offset, time } = context;
    const nameGroup = this.ledgers.nameGroups.groupOf(ledger.code, name, (group) => this.addNameGroup(group));
    const account = new CachedAccount(handle, ledger, settings, nameGroup);
    this.groups.addOpened(account, context);
    this.accounts.add(account);
    this.accounts.noteName(name);
    this.changed.open(account);
    const { accounts } = this.rows;
    accounts.row();
    accounts.int8(handle);
    accounts.text(name);
    accounts.ascii(ledger.code);
    accounts.numericOrNull(settings.min, ledger.scale);
    accounts.numericOrNull(settings.max, ledger.scale);
    accounts.bool(settings.closed);
    accounts.numeric(extras.userData, 0);
    accounts.bytes(extras.metadata);
    accounts.timestamptz(time);
    accounts.int8(offset);
    accounts.timestamptzOrNull(extras.importedTime);
    accounts.jsonOrNull(extras.labels);
    if (extras.grant) this.addGrantTerms(handle, time, extras.grant);
  }

  private addGrantTerms(handle: number, openedAt: number, grant: NonNullable<AccountExtras['grant']>): void {
    const { grantTerms } = this.rows;
    grantTerms.row();
    grantTerms.int8(handle);
    grantTerms.timestamptz(openedAt);
    grantTerms.text(grant.owner);
    grantTerms.timestamptzOrNull(grant.expiresAt);
    grantTerms.int4(grant.priority);
  }
}

function applyUpdate(
  settings: AccountSettings,
  { min, max, closed }: UpdateAccountCommand,
  ledger: CachedLedger,
): AccountSettings {
  return {
    min: min === undefined ? settings.min : limitOf(min, 'min', ledger),
    max: max === undefined ? settings.max : limitOf(max, 'max', ledger),
    closed: closed ?? settings.closed,
  };
}

function settings(rows: CopyRows, values: AccountSettings | undefined, ledger: CachedLedger | undefined): void {
  rows.numericOrNull(values?.min, ledger?.scale ?? 0);
  rows.numericOrNull(values?.max, ledger?.scale ?? 0);
  if (values === undefined) rows.null();
  else rows.bool(values.closed);
}

function limitOf(spec: LimitSpec, side: 'min' | 'max', ledger: CachedLedger): bigint | undefined {
  if (spec.kind === 'none') return undefined;
  if (spec.kind === 'default') return side === 'min' ? ledger.defaultMinBalance : ledger.defaultMaxBalance;
  const limit = minorFromLimit(spec.text, side, ledger.scale);
  if (typeof limit !== 'bigint')
    throw new Error(`An account was given "${spec.text}" as its ${side} balance, which is not a valid limit.`);
  return limit;
}
