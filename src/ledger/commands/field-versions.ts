/**
 * The rules version that the optional fields of a command need, or 0. Older rules refuse the command as malformed.
 * definitions.ts gives each kind of command its function.
 */
import { type SetChartCommand } from '../accounting/accounting-commands';
import { MAX_GRANTS } from '../grants/grant-terms';
import { maxLegsOf } from '../splits/split';
import {
  type CreateLedgerCommand,
  type DecideCrossTransferCommand,
  type Guarded,
  type LabelTransferCommand,
  type OpenAccountCommand,
  type ReferringCommand,
  type ResolveCrossTransferCommand,
  type SettleCrossTransferCommand,
  type TransferCommand,
  type UpdateAccountCommand,
  type UpdateWebhookCommand,
} from './commands';
import { usesControls } from './controls';
import { type Send, type SplitCommand } from './split-command';
import {
  AMOUNT_LEDGER_VERSION,
  CONTROLS_VERSION,
  GRANT_FLOOR_VERSION,
  GRANTS_VERSION,
  KEPT_CONTROLS_VERSION,
  KEPT_GRANTS_VERSION,
  KEPT_LISTS_VERSION,
  LEDGER_ZONES_VERSION,
  LOCKED_SETTINGS_VERSION,
  MONEY_FLOWS_VERSION,
  NAMED_EXPIRY_VERSION,
  NET_AMOUNTS_VERSION,
  ORDERED_PAYEES_VERSION,
  PER_PAYEE_VERSION,
  POST_COUNTS_VERSION,
  RELEASING_REFUNDS_VERSION,
  SETTLEMENTS_VERSION,
  SINGLE_REFUNDS_VERSION,
  UNBORROWED_ALL_VERSION,
  UP_TO_VERSION,
  WIDE_SENDS_VERSION,
} from './versions';

export function versionOfTransfer(command: TransferCommand | ReferringCommand): number {
  if (command.kind === 'transfer' && command.isLeg) return NAMED_EXPIRY_VERSION;
  if (command.kind === 'refer' && command.isUnplanned) return SINGLE_REFUNDS_VERSION;
  return usesControls(command) ? CONTROLS_VERSION : versionOfFlowFields(command);
}

function versionOfFlowFields(command: TransferCommand | ReferringCommand): number {
  const changesHold = command.kind === 'refer' && (command.action === 'adjust' || command.keepRest === true);
  const hasLists = (command.labels ?? command.inheritedLabels ?? command.conditions) !== undefined;
  return changesHold || hasLists ? MONEY_FLOWS_VERSION : 0;
}

export function versionOfSplit(command: SplitCommand): number {
  const order = command.request?.order;
  if (order?.action === 'reverse' && order.isSingle) return SINGLE_REFUNDS_VERSION;
  if (order?.covers !== undefined) return GRANT_FLOOR_VERSION;
  if (order?.action === 'send') {
    if (order.settles) return SETTLEMENTS_VERSION;
    if (order.sources.some(({ grants }) => grants))
      return command.size > maxLegsOf(order, false) ? WIDE_SENDS_VERSION : versionOfGrantSend(order);
    if (order.destinations.some(({ upTo }) => upTo !== undefined)) return UP_TO_VERSION;
  } else if (order !== undefined) {
    if (order.isRecharge || order.targets.some(({ step }) => step !== undefined)) return ORDERED_PAYEES_VERSION;
    if (order.listedHolds?.some(({ debit }) => debit !== undefined)) return RELEASING_REFUNDS_VERSION;
    if (order.amountLedger !== undefined) return AMOUNT_LEDGER_VERSION;
    if (order.perPayee) return PER_PAYEE_VERSION;
    if ((order.share ?? order.inOrder) !== undefined) return NET_AMOUNTS_VERSION;
    if (order.listedHolds !== undefined) return POST_COUNTS_VERSION;
  }
  return usesControls(command) ? CONTROLS_VERSION : 0;
}

function versionOfGrantSend({ sources }: Send): number {
  if (sources.some(({ grants, keep }) => grants && keep !== undefined)) return UNBORROWED_ALL_VERSION;
  return sources.at(-1 - MAX_GRANTS)?.isListed ? KEPT_GRANTS_VERSION : GRANTS_VERSION;
}

export function versionOfLabelChange({ group, seen }: LabelTransferCommand): number {
  return (group ?? seen) === undefined ? 0 : CONTROLS_VERSION;
}

export function versionOfLedger({ timeZone }: CreateLedgerCommand): number {
  return timeZone === undefined ? 0 : LEDGER_ZONES_VERSION;
}

export function versionOfOpening({ grant, guard, spendingLimits, labels }: OpenAccountCommand): number {
  if (guard?.keepsLimits) return KEPT_CONTROLS_VERSION;
  if (grant !== undefined) return GRANTS_VERSION;
  if (spendingLimits !== undefined) return CONTROLS_VERSION;
  return labels === undefined ? 0 : MONEY_FLOWS_VERSION;
}

export function versionOfUpdate(command: UpdateAccountCommand): number {
  if (command.keptSide !== undefined || command.guard?.keepsLimits) return KEPT_CONTROLS_VERSION;
  if ((command.freezeLocked ?? command.limitsLocked) !== undefined) return LOCKED_SETTINGS_VERSION;
  if ((command.frozen ?? command.spendingLimits) !== undefined) return CONTROLS_VERSION;
  return command.labels === undefined ? 0 : MONEY_FLOWS_VERSION;
}

export function versionOfChart({ entries, guard }: SetChartCommand & Guarded): number {
  if (guard?.keepsLimits) return KEPT_CONTROLS_VERSION;
  if (entries.some(({ locked }) => locked)) return LOCKED_SETTINGS_VERSION;
  return entries.some(({ spendingLimits = [] }) => spendingLimits.length > 0) ? CONTROLS_VERSION : 0;
}

export function versionOfWebhookUpdate({ keptLists }: UpdateWebhookCommand): number {
  return keptLists === undefined ? 0 : KEPT_LISTS_VERSION;
}

/** No release has checked the controls of the step's transfer, and old logs must replay identically. */
export function versionOfResolution({ transfer }: ResolveCrossTransferCommand): number {
  return transfer === undefined ? 0 : versionOfFlowFields(transfer);
}

export function versionOfSettlement({ hold }: SettleCrossTransferCommand): number {
  return hold === undefined ? 0 : MONEY_FLOWS_VERSION;
}

export function versionOfDecision({ keepsIdFree, namesTransaction }: DecideCrossTransferCommand): number {
  return keepsIdFree === true || namesTransaction === true ? MONEY_FLOWS_VERSION : 0;
}
