/** The log format of the commands that open and update accounts. */
import { decodeLabelChange, decodeLabels, encodeLabelChange, encodeLabels, hasLabels } from '../labels/labels';
import { decodeSpendingSetting, encodeSpendingSetting } from '../spending/spending-codec';
import { type AccountRef, type LimitSpec, type OpenAccountCommand, type UpdateAccountCommand } from './commands';
import { FREEZES } from './freezes';
import { type MessageFields } from './message-fields';
import { FIELD_ADDED_IN_RULES_4 } from './record-fields';
import { WireWriter } from './wire';

const LIMIT_KINDS = ['default', 'none', 'given'] as const;

/**
 * Limit kinds in UpdateAccount, indexed by wire value. Unlike OpenAccount, UpdateAccount can leave a limit unchanged.
 */
const CHANGE_KINDS = ['keep', 'none', 'given', 'default'] as const;

/** The new state of a lock, indexed by wire value. */
const LOCK_CHANGES = [undefined, true, false];

const CLOSE_ACCOUNT = 1;

const REOPEN_ACCOUNT = 2;

export function encodeOpenAccount(command: OpenAccountCommand): Buffer {
  const out = new WireWriter();
  out.string(1, command.name);
  out.string(2, command.ledger);
  out.uint(3, LIMIT_KINDS.indexOf(command.min.kind));
  out.uint(4, LIMIT_KINDS.indexOf(command.max.kind));
  if (command.min.kind === 'given') out.string(5, command.min.text);
  if (command.max.kind === 'given') out.string(6, command.max.text);
  out.uint(7, command.userData);
  out.bytes(8, command.metadata);
  out.uint(9, command.importedTime ?? 0);
  if (command.spendingLimits) out.message(10, encodeSpendingSetting(command.spendingLimits));
  if (command.labels !== undefined) out.bytes(FIELD_ADDED_IN_RULES_4, encodeLabels(command.labels));
  return out.finish();
}

export function encodeUpdateAccount({
  account,
  min,
  max,
  closed,
  frozen,
  spendingLimits,
  freezeLocked,
  limitsLocked,
  labels,
}: UpdateAccountCommand): Buffer {
  const out = new WireWriter();
  if ('name' in account) out.string(1, account.name);
  else out.uint(2, account.handle);
  out.uint(3, CHANGE_KINDS.indexOf(min?.kind ?? 'keep'));
  out.uint(4, CHANGE_KINDS.indexOf(max?.kind ?? 'keep'));
  if (min?.kind === 'given') out.string(5, min.text);
  if (max?.kind === 'given') out.string(6, max.text);
  if (closed !== undefined) out.uint(7, closed ? CLOSE_ACCOUNT : REOPEN_ACCOUNT);
  if (frozen !== undefined) out.uint(8, FREEZES.indexOf(frozen) + 1);
  if (spendingLimits) out.message(9, encodeSpendingSetting(spendingLimits));
  out.uint(10, LOCK_CHANGES.indexOf(freezeLocked));
  out.uint(11, LOCK_CHANGES.indexOf(limitsLocked));
  if (labels !== undefined) out.bytes(FIELD_ADDED_IN_RULES_4, encodeLabelChange(labels));
  return out.finish();
}

export function decodeOpenAccount(message: MessageFields): OpenAccountCommand | undefined {
  const min = limitSpec(LIMIT_KINDS[message.number(3)], message.text(5));
  const max = limitSpec(LIMIT_KINDS[message.number(4)], message.text(6));
  const importedTime = message.number(9);
  if (!message.isText(1, 2, 5, 6) || min === undefined || max === undefined) return undefined;
  if (min.kind === 'keep' || max.kind === 'keep' || !Number.isSafeInteger(importedTime)) return undefined;
  const labels = decodeLabels(message.bytes(FIELD_ADDED_IN_RULES_4))?.own;
  const spendingLimits = message.has(10) && decodeSpendingSetting(message.bytes(10));
  if (labels === undefined || spendingLimits === undefined || spendingLimits === 'chart') return undefined;
  return {
    kind: 'open_account',
    name: message.text(1),
    ledger: message.text(2),
    min,
    max,
    userData: message.long(7),
    metadata: message.bytes(8),
    ...(spendingLimits && { spendingLimits }),
    ...(hasLabels(labels) && { labels }),
    ...(importedTime === 0 ? {} : { importedTime }),
  };
}

export function decodeUpdateAccount(message: MessageFields): UpdateAccountCommand | undefined {
  const min = limitSpec(CHANGE_KINDS[message.number(3)], message.text(5));
  const max = limitSpec(CHANGE_KINDS[message.number(4)], message.text(6));
  const closeAction = message.number(7);
  const frozen = FREEZES[message.number(8) - 1];
  const spendingLimits = message.has(9) && decodeSpendingSetting(message.bytes(9));
  if ((message.has(8) && frozen === undefined) || spendingLimits === undefined) return undefined;
  const [freezeLocked, limitsLocked] = [LOCK_CHANGES[message.number(10)], LOCK_CHANGES[message.number(11)]];
  if ((message.has(10) && freezeLocked === undefined) || (message.has(11) && limitsLocked === undefined))
    return undefined;
  const [name, handle] = [message.text(1), message.number(2)];
  if (!message.isText(1, 5, 6) || min === undefined || max === undefined || closeAction > REOPEN_ACCOUNT)
    return undefined;
  const labels = decodeLabelChange(message.bytes(FIELD_ADDED_IN_RULES_4));
  if ((name === '') === (handle === 0) || labels === undefined) return undefined;
  const account: AccountRef = name === '' ? { handle } : { name };
  return {
    kind: 'update_account',
    account,
    min: min.kind === 'keep' ? undefined : min,
    max: max.kind === 'keep' ? undefined : max,
    closed: closeAction === 0 ? undefined : closeAction === CLOSE_ACCOUNT,
    ...(frozen && { frozen }),
    ...(freezeLocked !== undefined && { freezeLocked }),
    ...(limitsLocked !== undefined && { limitsLocked }),
    ...(spendingLimits && { spendingLimits }),
    ...(hasLabels(labels) && { labels }),
  };
}

function limitSpec(
  kind: LimitSpec['kind'] | 'keep' | undefined,
  text: string,
): LimitSpec | { readonly kind: 'keep' } | undefined {
  if (kind === undefined || (kind === 'given') !== (text !== '')) return undefined;
  return kind === 'given' ? { kind, text } : { kind };
}
