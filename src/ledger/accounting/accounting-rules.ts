import { OutcomeFlag } from '../records/outcome-row';
import { ResultCode } from '../commands/result-codes';
import { LOCKED_CHART_LIMITS_VERSION } from '../commands/versions';
import { type ApplyContext } from '../rules/apply-context';
import { checkSpendingScale } from '../spending/spending-limits';
import { type LedgerEntry } from '../tables/ledger-table';
import { chartLimitsOf, changesLockedLimits } from '../tables/locked-settings';
import { type Tables } from '../tables/tables';
import { SET_CHART_CODEC } from './accounting-codec';
import {
  type AccountingCommand,
  type ClosePeriodCommand,
  type SealPeriodCommand,
  type SetChartCommand,
  type SetTimeZoneCommand,
} from './accounting-commands';
import { type ClosedPeriod, StoredChart } from './accounting-table';
import { ACCOUNT_TYPES, Chart, dropsChartLimit, isValidChart } from './chart';
import { type Guarded } from '../commands/commands';

export const MAX_CLOSED_PERIODS = 10_000;
export const SALT_BYTES = 32;
const ROOT_BYTES = 32;

/** The result of an accounting command. `replayed` means that the command would change nothing, as for a retry. */
type Decision = ResultCode | 'replayed';

/** Applies the commands for charts, closed periods and time zones. They have no ids, so a retry is recognised by its content. */
export class AccountingRules {
  constructor(private readonly tables: Tables) {}

  apply(command: AccountingCommand, context: ApplyContext): void {
    const ledger = this.tables.ledgers.find(command.ledger);
    const decision = ledger ? this.decide(command, ledger, context) : ResultCode.LEDGER_NOT_FOUND;
    if (decision === 'replayed') context.write(ResultCode.OK, OutcomeFlag.REPLAYED, 0, 0, ledger);
    else context.write(decision, 0, 0, 0, ledger);
  }

  private decide(command: AccountingCommand, ledger: LedgerEntry, context: ApplyContext): Decision {
    if (command.kind === 'set_chart') return this.setChart(command, ledger, context.time);
    if (command.kind === 'set_time_zone') return this.setTimeZone(command, context.time);
    return command.kind === 'close_period' ? this.close(command, context) : this.seal(command);
  }

  private setTimeZone({ ledger, timeZone }: SetTimeZoneCommand, time: number): Decision {
    const { accounting } = this.tables;
    if (accounting.of(ledger).zones.at(-1)?.name === timeZone) return 'replayed';
    // The records before this one in its batch have the same time, and were read in the earlier zone.
    accounting.addZone(ledger, { name: timeZone, since: time + 1 });
    return ResultCode.OK;
  }

  private setChart(command: SetChartCommand & Guarded, ledger: LedgerEntry, time: number): Decision {
    if (!isValidChart(command)) return ResultCode.MALFORMED_RECORD;
    const scaleResult = checkSpendingScale(
      command.entries.flatMap(({ spendingLimits = [] }) => spendingLimits),
      ledger.scale,
    );
    if (scaleResult !== ResultCode.OK) return scaleResult;
    const { accounting, limits } = this.tables;
    const { chart } = accounting.of(ledger.code);
    const isCopy = command.revision !== 0;
    if (chart && (isCopy ? command.revision <= chart.revision : isSameChart(command, chart))) return 'replayed';
    if (command.guard?.obeysLocks && this.breaksLock(command, chart)) return ResultCode.SETTING_LOCKED;
    if (chart && !isCopy && command.guard?.keepsLimits && dropsChartLimit(chart, new Chart(command)))
      return ResultCode.SPENDING_LIMIT_DROPPED;
    // Rows of the limit table are never freed, so reuse them where possible. A new entry reuses a row with equal limits
    // from the ledger's defaults or from the previous chart.
    const rows = new Set([ledger.defaultLimits, ...(chart?.limitRows ?? [])]);
    const distinctLimits = new Map([...rows].map((row) => [`${limits.minimum(row)} ${limits.maximum(row)}`, row]));
    const limitRows = command.entries.map(({ defaultMinBalance: min, defaultMaxBalance: max }) => {
      const row = distinctLimits.get(`${min} ${max}`) ?? limits.add(min, max);
      distinctLimits.set(`${min} ${max}`, row);
      return row;
    });
    const revision = isCopy ? command.revision : Math.max(time, (chart?.revision ?? 0) + 1);
    accounting.update(ledger.code, { chart: new StoredChart(command, revision, limitRows) });
    return ResultCode.OK;
  }

  /** The coordinator has checked the accounts of the other partitions. */
  private breaksLock({ ledger, entries }: SetChartCommand, chart: StoredChart | undefined): boolean {
    const { tables } = this;
    // Any change counts, because a new entry could take accounts away from a locked one.
    if ([...entries, ...(chart?.entries ?? [])].some(({ locked }) => locked)) return true;
    return (
      tables.rulesVersion >= LOCKED_CHART_LIMITS_VERSION && changesLockedLimits(tables, ledger, chartLimitsOf(entries))
    );
  }

  private close({ ledger, before, salt }: ClosePeriodCommand, { offset, time }: ApplyContext): Decision {
    if (before === 0 || salt.length !== SALT_BYTES) return ResultCode.MALFORMED_RECORD;
    const { chart, periods } = this.tables.accounting.of(ledger);
    const decision = decideClose(periods, before, time);
    if (decision !== ResultCode.OK) return decision;
    const closedPeriod = { before, closedAt: time, offset, salt, chart, seal: undefined };
    this.tables.accounting.update(ledger, { periods: [...periods, closedPeriod] });
    return ResultCode.OK;
  }

  /**
   * Stores the seal of a closed period. An existing seal is never replaced. The state machine has no history to check
   * the seal against, so `ledger-node verify` does that.
   */
  private seal({ ledger, before, root, accounts, totals }: SealPeriodCommand): Decision {
    const { periods } = this.tables.accounting.of(ledger);
    const period = periods.find((period) => period.before === before);
    if (!period || root.length !== ROOT_BYTES || totals.length !== ACCOUNT_TYPES.length + 1) {
      return ResultCode.MALFORMED_RECORD;
    }
    if (period.seal) return 'replayed';
    const sealedPeriod = { ...period, seal: { root, accounts, totals } };
    this.tables.accounting.update(ledger, {
      periods: periods.map((existing) => (existing === period ? sealedPeriod : existing)),
    });
    return ResultCode.OK;
  }
}

/** Decides a close at `time` without applying it. */
export function decideClose(periods: readonly ClosedPeriod[], before: number, time: number): Decision {
  if (periods.some((period) => period.before === before)) return 'replayed';
  if (before < (periods.at(-1)?.before ?? 0)) return ResultCode.PERIOD_CLOSED;
  // Refusing future times also ensures that a transfer without an effective time never falls into a closed period.
  if (before > time) return ResultCode.CLOSE_TIME_IN_FUTURE;
  if (periods.length >= MAX_CLOSED_PERIODS) return ResultCode.TOO_MANY_CLOSED_PERIODS;
  return ResultCode.OK;
}

export function isSameChart(command: SetChartCommand, { strict, entries }: StoredChart): boolean {
  return SET_CHART_CODEC.encode(command).equals(SET_CHART_CODEC.encode({ ...command, strict, entries }));
}
