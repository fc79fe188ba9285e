/** Decides whether the steps of cross-partition transfers are well-formed. */
import { MAX_MINOR } from '../commands/amounts';
import { type EncodedStep } from '../commands/commands';
import { hasDeferredCondition, PARTITION_LIMIT } from '../commands/conditions';
import { isValidOrigin } from '../commands/origin-key';
import { MAX_CROSS_TRANSFERS_PER_TRANSACTION } from '../commands/round-commands';
import { AmountForm, HOLD_CHANGE_FLAGS, type TransferFields, TransferFlag } from '../codecs/transfer-fields';
import { MONEY_FLOWS_VERSION } from '../commands/versions';

/**
 * Whether a start or reserve step is well-formed.
 * @param fields the step's transfer
 */
export function isValidStep(step: EncodedStep, fields: TransferFields, rulesVersion: number): boolean {
  const { from, to } = step;
  if ((step.kind === 'start_crossing' ? (step.isThreeStep ?? step.start) : step.time) !== undefined) return false;
  // Both accounts must be given by name, because handles are local to a partition.
  const hasNames = fields.debit.hasName && fields.credit.hasName;
  const isLocal = step.kind === 'start_crossing' && step.isLocal === true;
  const isComplete =
    (isLocal ? from === to : hasNames) &&
    (fields.hasReference ? fields.reference.isGiven : fields.amountForm !== AmountForm.NONE);
  if (!isComplete || from >= PARTITION_LIMIT || to >= PARTITION_LIMIT) return false;
  if (fields.transactionSize > MAX_CROSS_TRANSFERS_PER_TRANSACTION) return false;
  const isAllowed =
    rulesVersion >= MONEY_FLOWS_VERSION
      ? isAllowedKind(step, fields)
      : isAllowedKindInVersion3(step, fields) && !usesOrderingFields(step);
  if ((step.allowance ?? 0n) > MAX_MINOR) return false;
  return isAllowed && (step.kind === 'reserve_crossing' || hasValidMultiPayerFields(step, fields));
}

/**
 * In a transaction, transfers within the payer's partition also use the cross-partition protocol, and so do the
 * transfers that refer to them. Only these transfers, and transfers with a foreseen refusal or a deferred condition,
 * may have `from` equal to `to`.
 */
function isAllowedKind(step: EncodedStep, fields: TransferFields): boolean {
  if (fields.transactionSize > 0 || hasDeferredCondition(fields.conditions)) return true;
  return step.from !== step.to || fields.hasReference || (step.kind === 'start_crossing' && step.isLocal === true);
}

/** Like `isAllowedKind`, but under rules version 3. */
function isAllowedKindInVersion3({ from, to }: EncodedStep, fields: TransferFields): boolean {
  if (fields.hasLabelsOrConditions || (fields.hasReference && (fields.flags & HOLD_CHANGE_FLAGS) !== 0)) return false;
  if (fields.transactionSize === 0) return from !== to || fields.reverses.isGiven;
  return !fields.hasReference && (fields.flags & TransferFlag.PENDING) === 0;
}

/** Whether the step uses any of the fields that make the transfers of a transaction start in order. */
function usesOrderingFields(step: EncodedStep): boolean {
  if (step.allowance !== undefined) return true;
  return (
    step.kind === 'start_crossing' &&
    (step.isTentative ??
      step.follows ??
      step.isCancelled ??
      step.isOrdered ??
      step.isRetry ??
      step.available ??
      step.payeeAllowance ??
      step.isComputed) !== undefined
  );
}

/** Checks the multi-payer fields, which are allowed only on a transfer that belongs to a transaction. */
function hasValidMultiPayerFields(
  step: Extract<EncodedStep, { kind: 'start_crossing' }>,
  fields: TransferFields,
): boolean {
  const { multiPayer } = step;
  if (multiPayer === undefined) return !usesOrderingFields(step);
  const { proposal } = multiPayer;
  if (step.available !== undefined && (step.available > MAX_MINOR || !fields.hasReference)) return false;
  if ((step.payeeAllowance ?? 0n) > MAX_MINOR) return false;
  return fields.transactionSize > 0 && (!proposal || isValidOrigin({ ...proposal, from: proposal.partition }));
}
