/** Computes the expected rows of `ledger.account_controls`. */
import { freezeAfter } from '../../ledger/commands/freezes';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type SpendingLimit, type SpendingSetting } from '../../ledger/spending/spending-limits';
import { COLUMNS } from '../rows/table-rows';
import { type DecidedRecord } from './records';
import { comparedTable, type ExpectedRow } from './table';

export const CONTROL_TABLE = comparedTable('account_controls', 'change of controls', COLUMNS.account_controls);

export function controlRows(records: readonly DecidedRecord[]): ExpectedRow[] {
  return records.flatMap(({ command, offset, outcome: { creditHandle, result, scale, keptSideFrozen } }) => {
    if (result !== ResultCode.OK || (command?.kind !== 'open_account' && command?.kind !== 'update_account')) return [];
    const frozen = command.kind === 'update_account' ? freezeAfter(command, keptSideFrozen) : undefined;
    const limits = command.spendingLimits && settingText(command.spendingLimits, scale);
    return (frozen ?? limits) ? [{ offset, values: [String(creditHandle), frozen ?? null, limits ?? null] }] : [];
  });
}

function settingText(setting: SpendingSetting, scale: number): string {
  return setting === 'chart' ? 'null' : `[${setting.map((limit) => limitText(limit, scale)).join(', ')}]`;
}

/** Postgres prints the keys of `jsonb` in the order of their lengths. */
function limitText({ amount, count, per, zone }: SpendingLimit, scale: number): string {
  const [whole, fraction = ''] = amount?.split('.') ?? [];
  const padded = whole && scale > 0 ? `${whole}.${fraction.padEnd(scale, '0')}` : whole;
  return JSON.stringify({ per, count, amount: padded, time_zone: zone.name }).replace(/[:,]/g, '$& ');
}
