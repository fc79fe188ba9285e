import { type LimitSpec, type OpenAccountCommand, type UpdateAccountCommand } from '../../ledger/commands/commands';
import { freezeAfter } from '../../ledger/commands/freezes';
import { withChange } from '../../ledger/labels/labels';
import { type SpendingSetting } from '../../ledger/spending/spending-limits';
import { definedFields } from '../../platform/values';
import { type Int64, type SpendingLimits } from '../../proto/generated/ledger-v1';
import { labelList } from '../ledger/label-items';
import { type EventContent, atScale, labelChangeMessage } from './event-content';
import { type DecodedRecord } from './nearby-records';

/** The state keeps no history of an account's settings, so the event has only those that the request has given. */
export function accountEvent(
  command: OpenAccountCommand | UpdateAccountCommand,
  { outcome, subject }: DecodedRecord,
): EventContent {
  const { scale, ledger, creditAccount: name = '' } = outcome;
  const limitText = (limit: LimitSpec | undefined): string | undefined =>
    limit?.kind === 'given' ? atScale(limit.text, scale) : limit?.kind === 'none' ? '' : undefined;
  const common = {
    name,
    ledger,
    subject,
    labels: labelList(withChange({}, command.labels ?? {})),
    spending_limits: command.spendingLimits ? spendingMessage(command.spendingLimits, scale) : null,
    ...definedFields({ min_balance: limitText(command.min), max_balance: limitText(command.max) }),
  };
  if (command.kind === 'open_account') {
    const { userData, metadata, importedTime, grant: terms } = command;
    const grant = terms && { of: terms.owner, expires_at: terms.expiresAt ?? 0, priority: terms.priority };
    const stored = definedFields({ user_data: userData.toString(), metadata, imported_time: importedTime, grant });
    return { type: 'account.opened', account: { ...common, ...stored, label_change: null } };
  }
  const { closed, freezeLocked, limitsLocked, labels } = command;
  const frozen = freezeAfter(command, outcome.keptSideFrozen);
  return {
    type: 'account.updated',
    account: {
      ...common,
      ...definedFields({ closed, frozen, freeze_locked: freezeLocked, limits_locked: limitsLocked }),
      label_change: labels ? labelChangeMessage(labels) : null,
    },
  };
}

/** Returns the event of an account that the record's transfer has opened, as if a request without settings had done so. */
export function automaticOpening(record: DecodedRecord, side: 'debit' | 'credit'): EventContent | undefined {
  const { command, outcome } = record;
  if (outcome.replayed || !(side === 'debit' ? outcome.openedDebit : outcome.openedCredit)) return undefined;
  return {
    type: 'account.opened',
    account: {
      name: outcome[`${side}Account`] ?? '',
      ledger: outcome.ledger,
      subject: command.kind === 'reserve_crossing' ? command.subject : record.subject,
      labels: [],
      label_change: null,
      spending_limits: null,
      user_data: '0',
      metadata: Buffer.alloc(0),
    },
  };
}

function spendingMessage(setting: SpendingSetting, scale: number): SpendingLimits<Int64> {
  if (setting === 'chart') return { from_chart: true, limits: [] };
  const limits = setting.map(({ amount, count, per, zone }) => ({
    per,
    time_zone: zone.name,
    ...definedFields({ amount: amount && atScale(amount, scale), count }),
  }));
  return { from_chart: false, limits };
}
