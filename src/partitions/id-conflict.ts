/** Applies rule 2 of docs/rules-of-money.md to an id that a payer in another partition has used. */
import { type AccountRef, type ReferringCommand, type TransferCommand } from '../ledger/commands/commands';
import { formatId } from '../ledger/commands/identifiers';
import { ResultCode } from '../ledger/commands/result-codes';
import { TransferFlag } from '../ledger/commands/transfer-fields';
import { type TransferView } from '../ledger/reader';
import { kindOf } from '../ledger/tables/cross-transfer-table';

/**
 * Returns the first difference between a command and the existing transfer with its id, checking fields in the same
 * order as a single partition does. Partitions share no accounts, so if nothing else differs, an account does.
 * @param nameOf returns the name of an account, or undefined if it does not exist
 */
export function firstDifference(
  command: TransferCommand | ReferringCommand,
  first: TransferView,
  nameOf: (account: AccountRef) => string | undefined,
): ResultCode {
  const kind = kindOf(command);
  const isBalancing = command.kind === 'transfer' && (command.flags & TransferFlag.BALANCING) !== 0;
  if (withoutReference(kind) !== withoutReference(first.kind) || isBalancing !== first.balancing) {
    return ResultCode.EXISTS_WITH_DIFFERENT_FLAGS;
  }
  const refersTo = command.kind === 'refer' ? formatId(command.to) : undefined;
  if (refersTo !== first.refersTo) {
    return kind === 'post' || kind === 'void'
      ? ResultCode.EXISTS_WITH_DIFFERENT_PENDING_ID
      : ResultCode.EXISTS_WITH_DIFFERENT_REVERSES;
  }
  const isSamePayer = command.debit === undefined || nameOf(command.debit) === first.debitAccount;
  return isSamePayer ? ResultCode.EXISTS_WITH_DIFFERENT_CREDIT_ACCOUNT : ResultCode.EXISTS_WITH_DIFFERENT_DEBIT_ACCOUNT;
}

/** Treats a reversal as a plain transfer, from which it differs only by referring to another one. */
function withoutReference(kind: TransferView['kind']): TransferView['kind'] {
  return kind === 'reversal' ? 'plain' : kind;
}
