/**
 * Generates ids for those transfers of a transaction that have none. The ids are derived from the transaction's id, so
 * the transaction can be resent with only its own id, even after a restart.
 */
import { idDeriver } from '../../ledger/commands/derived-id';
import { formatId, normaliseId } from '../../ledger/commands/identifiers';
import { type DryRunTransfer, type TransactionInput, type TransferInput } from '../types';
import * as args from '../arguments';
import { fieldsOf } from '../shape';

/**
 * Returns the id of each transfer, and derives any missing id from the id of the transaction.
 * @param transaction the id of the transaction
 * @param home see `idDeriver`
 */
export function transferIdsOf(transaction: string, transfers: readonly TransferInput[], home?: number): string[] {
  if (transfers.every(({ id }) => typeof id === 'string')) return transfers.map(({ id }) => id!);
  // Different spellings of the same transaction id must produce the same transfer ids.
  const derive = idDeriver(normaliseId(transaction) ?? { kind: 'text', text: transaction }, home);
  return transfers.map(({ id }, i) => id ?? formatId(derive(i)));
}

/** Returns the transfers of a transaction with the transaction's labels, conditions and controls attached. */
export function membersOf({
  transfers,
  labels,
  if: conditions,
  force,
  returnBalances,
}: TransactionInput): readonly DryRunTransfer[] {
  if (labels === undefined && conditions === undefined && !force && !returnBalances) return transfers;
  return transfers.map((transfer, i) => {
    // Properties that follow a spread would take longer than the rest of the call.
    const member: { -readonly [Name in keyof DryRunTransfer]: DryRunTransfer[Name] } = fieldsOf(
      args.transfer,
      transfer,
    );
    member.labels = labels && !transfer.labels ? labels : { ...labels, ...transfer.labels };
    if (force) member.force = force;
    if (returnBalances) member.returnBalances = returnBalances;
    if (i === 0 && conditions) member.transactionIf = conditions;
    return member;
  });
}
