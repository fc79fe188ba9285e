/** Computes the expected rows of `ledger.account_changes`: an account's settings before and after each change. */
import { Chart, withChartDefaults } from '../../ledger/accounting/chart';
import { minorFromLimit } from '../../ledger/commands/amounts';
import { type LimitSpec, type OpenAccountCommand, type UpdateAccountCommand } from '../../ledger/codecs/command-codec';
import { formatAccountRef } from '../../ledger/commands/identifiers';
import { type AccountView, type LedgerReader, type LedgerView } from '../../ledger/reader';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { COLUMNS } from '../rows/table-rows';
import { type DecidedRecord, isMalformed, type LogRecord } from './records';
import { comparedTable, type ExpectedRow } from './table';
import { type ExpectedValue, minorOrNull, numberOrNull } from './text';
import { type RecordContext } from './transfer-row';

export const CHANGE_TABLE = comparedTable('account_changes', 'change of an account', COLUMNS.account_changes);

const DEFAULT_LIMITS = { min: { kind: 'default' }, max: { kind: 'default' } } as const;

interface AccountSettings {
  readonly ledger: LedgerView;
  readonly min: bigint | undefined;
  readonly max: bigint | undefined;
  readonly closed: boolean;
}

/** Tracks the account changes within one batch. */
export class AccountChanges {
  private readonly settings = new Map<number, AccountSettings>();
  private readonly hasChanges: boolean;
  /** The chart of each ledger, as of the record that is being processed. */
  private readonly charts = new Map<string, Chart | undefined>();

  /** @param before the ledger state before the batch */
  constructor(records: readonly LogRecord[], before: LedgerReader) {
    const changes = records.flatMap(({ command }) => (command?.kind === 'update_account' ? [command] : []));
    this.hasChanges = changes.length > 0;
    if (this.hasChanges) for (const { code } of before.ledgers()) this.charts.set(code, before.books(code).chart);
    for (const { account: accountRef } of changes) {
      const view = 'name' in accountRef ? before.account(accountRef.name) : before.accountByHandle(accountRef.handle);
      if (view) this.settings.set(view.handle, settingsOf(view));
    }
  }

  /** @param reader the ledger state after the batch */
  rows(records: readonly DecidedRecord[], reader: LedgerReader, context: RecordContext): ExpectedRow[] {
    if (!this.hasChanges) return [];
    return records.flatMap((record) => {
      if (isMalformed(record)) return [];
      if (record.command?.kind === 'update_account') return [this.changeRow(record, record.command, context)];
      this.trackOpenedAccounts(record, reader);
      return [];
    });
  }

  private changeRow(
    { offset, outcome }: DecidedRecord,
    command: UpdateAccountCommand,
    context: RecordContext,
  ): ExpectedRow {
    const { creditHandle: handle, result } = outcome;
    const before = this.settings.get(handle);
    const after = before && result === ResultCode.OK ? applyUpdate(before, command) : before;
    if (after) this.settings.set(handle, after);
    const { account: accountRef } = command;
    const unknownAccountText = handle !== 0 ? null : formatAccountRef(accountRef);
    const values = [
      String(context.group),
      context.timeOf(outcome),
      resultName(result),
      numberOrNull(handle),
      unknownAccountText,
      ...columnsOf(before),
      ...columnsOf(after),
    ];
    return { offset, values };
  }

  /**
   * Records the settings of accounts that this batch opens, because those accounts are missing from the state before
   * the batch.
   */
  private trackOpenedAccounts({ command, outcome }: DecidedRecord, reader: LedgerReader): void {
    const ledger = reader.ledgerByNumber(outcome.ledgerNumber);
    if (!ledger) return;
    const isNewSuccess = outcome.result === ResultCode.OK && !outcome.replayed;
    if (command?.kind === 'set_chart' && isNewSuccess) this.charts.set(ledger.code, new Chart(command));
    const track = (handle: number, { min, max }: Pick<OpenAccountCommand, 'min' | 'max'>): void => {
      const defaults = withChartDefaults(
        ledger,
        this.charts.get(ledger.code),
        reader.accountByHandle(handle)?.name ?? '',
      );
      this.settings.set(handle, {
        ledger,
        min: limitOf(min, 'min', defaults),
        max: limitOf(max, 'max', defaults),
        closed: false,
      });
    };
    if (outcome.openedDebit) track(outcome.debitHandle, DEFAULT_LIMITS);
    if (outcome.openedCredit) track(outcome.creditHandle, DEFAULT_LIMITS);
    if (command?.kind === 'open_account' && isNewSuccess) track(outcome.creditHandle, command);
  }
}

function settingsOf({ closed, ledger, maxBalance, minBalance }: AccountView): AccountSettings {
  return { ledger, min: minBalance, max: maxBalance, closed };
}

function applyUpdate(settings: AccountSettings, { closed, max, min }: UpdateAccountCommand): AccountSettings {
  const { ledger } = settings;
  return {
    ledger,
    min: min === undefined ? settings.min : limitOf(min, 'min', ledger),
    max: max === undefined ? settings.max : limitOf(max, 'max', ledger),
    closed: closed ?? settings.closed,
  };
}

function limitOf(spec: LimitSpec, side: 'min' | 'max', ledger: LedgerView): bigint | undefined {
  if (spec.kind === 'none') return undefined;
  if (spec.kind === 'default') return side === 'min' ? ledger.defaultMinBalance : ledger.defaultMaxBalance;
  const minor = minorFromLimit(spec.text, side, ledger.scale);
  if (typeof minor !== 'bigint') throw new Error(`The replay accepted "${spec.text}" as a limit (${side}): ${minor}.`);
  return minor;
}

function columnsOf(settings: AccountSettings | undefined): ExpectedValue[] {
  if (settings === undefined) return [null, null, null];
  const { closed, ledger, max, min } = settings;
  return [minorOrNull(min, ledger.scale), minorOrNull(max, ledger.scale), closed ? 't' : 'f'];
}
