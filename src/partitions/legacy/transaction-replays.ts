/**
 * Detects cross-partition transactions that look like retries but are not. The ledger remembers such a transaction only
 * by the ids of its transfers, so a subset of those transfers also looks like a retry. The log record that started the
 * first transfer shows which transaction that transfer really belonged to.
 */
import { type CrossTransferRequest } from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { commandOfRecordValue } from '../../ledger/records/record-value';
import { ResultCode, type ResultInfo } from '../../ledger/commands/result-codes';
import { type TransferView } from '../../ledger/reader';
import { isRoute, type Route } from './ledger-routes';

/** A transaction whose transfers were all executed before. */
export interface ReplayedTransaction {
  /** Index of its first command in the call. */
  readonly first: number;
  /** The first payer's partition. */
  readonly partition: number;
  readonly transfers: readonly CrossTransferRequest[];
}

/**
 * Finds the cross-partition transactions in which every transfer was reported as a duplicate.
 * @param outcomes one outcome per route
 */
export function findReplayedTransactions(
  routes: readonly (Route | ResultInfo)[],
  outcomes: readonly (OutcomeRow | ResultInfo)[],
): readonly ReplayedTransaction[] {
  return routes.flatMap((route, first) => {
    if (!isRoute(route) || route.command.kind !== 'start_crossing') return [];
    const { group } = route.command.transfer;
    if (group?.index !== 0) return [];
    const members = outcomes.slice(first, first + group.size);
    if (!members.every((row) => 'result' in row && row.result === ResultCode.OK && row.replayed)) return [];
    const transfers = routes.slice(first, first + group.size).flatMap((member) => {
      return isRoute(member) && member.command.kind === 'start_crossing' ? [member.command.transfer] : [];
    });
    return [{ first, partition: route.partition, transfers }];
  });
}

/**
 * Checks whether the transfers are a retry of the original transaction. If they are, returns an empty list. Otherwise
 * returns the refusals that a ledger with one partition would give.
 * @param stored the transfers as the first payer's partition has stored them
 * @param record the value of the record that started the first transfer. Set only if that transfer crossed partitions
 * and was stored without its transaction's id.
 */
export function refusalsOf(
  transfers: readonly CrossTransferRequest[],
  stored: readonly (TransferView | undefined)[],
  record: Buffer | undefined,
): readonly ResultCode[] {
  const [first] = stored;
  // The transfer or its record may have been deleted by now. In that case nothing contradicts the outcomes, so accept
  // them.
  if (first === undefined || (first.group === undefined && first.crossTransfer && record === undefined)) return [];
  const command = record && commandOfRecordValue(record);
  const start = command?.kind === 'start_crossing' ? command : undefined;
  const originalTransaction = start?.transfer.group;
  const id = transfers[0]?.group?.id;
  if (id === undefined || (first.group ?? (originalTransaction && formatId(originalTransaction.id))) !== formatId(id))
    return transfers.map((_, i) => (i === 0 ? ResultCode.EXISTS : ResultCode.LINKED_TRANSFER_FAILED));
  // In these cases, the payers' partitions have stored the transaction and have already compared the retry with the
  // original.
  if (originalTransaction === undefined || start?.multiPayer) return [];
  // The records of any other transaction have consecutive offsets.
  const isSame =
    originalTransaction.index === 0 &&
    originalTransaction.size === transfers.length &&
    stored.every((one, i) => one?.crossTransfer?.start === (first.crossTransfer?.start ?? 0) + i);
  return isSame ? [] : transfers.map(() => ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS);
}
