/**
 * Detects cross-partition transactions that look like retries but are not. The ledger remembers such a transaction only
 * by the ids of its transfers, so a subset of those transfers also looks like a retry. The log record that started the
 * first transfer shows which transaction that transfer really belonged to.
 */
import { type CrossTransferRequest } from '../../ledger/commands/commands';
import { formatId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/commands/outcome-row';
import { commandOfRecordValue } from '../../ledger/commands/record-value';
import { ResultCode, type ResultInfo } from '../../ledger/commands/result-codes';
import { isRoute, type Route } from '../ledger-routes';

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
 * Checks that replayed transfers are a retry of their original transaction. Returns an empty list if they are, and
 * otherwise the refusals that a ledger with one partition would give.
 * @param starts offsets of the records that started the transfers
 * @param record the value of the first of these records
 */
export function refusalsOf(
  transfers: readonly CrossTransferRequest[],
  starts: readonly (number | undefined)[],
  record: Buffer,
): readonly ResultCode[] {
  const startCommand = commandOfRecordValue(record);
  const original = startCommand?.kind === 'start_crossing' ? startCommand.transfer.group : undefined;
  const id = transfers[0]?.group?.id;
  if (original === undefined || id === undefined || formatId(original.id) !== formatId(id)) {
    return transfers.map((_, i) => (i === 0 ? ResultCode.EXISTS : ResultCode.LINKED_TRANSFER_FAILED));
  }
  // A multi-payer transaction needs no check here: the payers' partitions have already compared it with the original.
  if (startCommand?.kind === 'start_crossing' && startCommand.multiPayer) return [];
  // The records of any other transaction have consecutive offsets.
  const isSame =
    original.index === 0 &&
    original.size === transfers.length &&
    starts.every((start, i) => start === (starts[0] ?? 0) + i);
  return isSame ? [] : transfers.map(() => ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS);
}
