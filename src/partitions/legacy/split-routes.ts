/** Routes splits; see src/ledger/splits/split.ts. */
import { type ResultInfo, VALIDATION_ERRORS, ResultCode, resultInfo } from '../../ledger/commands/result-codes';
import { payeesOf, payersOf, type SplitRequest } from '../../ledger/splits/split';
import { isReservedName } from '../../placement/account-placement';
import { canCheckAtStart } from './condition-routes';
import { type PartitionedReader } from '../ledger-reader';

/** The service computes the legs of such a split itself, so it only gets here if its id has been used for something else. */
const NEEDS_SEVERAL_PARTITIONS = resultInfo(ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS);

/** A split, together with the partitions of its legs and the partition that decides the split. */
export interface RoutedSplit {
  readonly partition: number;
  readonly request: SplitRequest;
}

export function routeSplit(request: SplitRequest, reader: PartitionedReader): RoutedSplit | ResultInfo {
  const { order, conditions } = request;
  const payers = payersOf(order);
  const payees = payeesOf(order);
  if (payers.some(isReservedName)) return VALIDATION_ERRORS.debit_account_invalid;
  if (payees.some(isReservedName)) return VALIDATION_ERRORS.credit_account_invalid;
  const [from = 0, ...otherPartitions] = payers.map((name) => reader.partitionOf(name));
  const isComputed = request.resultWithoutLegs !== undefined;
  if (otherPartitions.some((partition) => partition !== from))
    return isComputed ? { partition: from, request: { ...request, mayWait: true } } : NEEDS_SEVERAL_PARTITIONS;
  const to = payees.map((name) => reader.partitionOf(name));
  // In a cross-partition transaction, even transfers within one partition were executed as cross-partition transfers.
  const crosses =
    order.action === 'send'
      ? to.some((partition) => partition !== from)
      : order.targets.some(({ id }) => reader.transferIn(from, id)?.crossTransfer);
  const canCheck = conditions.every((condition) => canCheckAtStart(condition, [from], crosses ? payees : [], reader));
  if (!canCheck && !isComputed) return NEEDS_SEVERAL_PARTITIONS;
  return { partition: from, request: { ...request, partitions: crosses ? { from, to } : undefined, mayWait: true } };
}
