/**
 * Detects false replays of cross-partition transactions. The ledger remembers such a transaction only by the ids of its
 * transfers, so a subset of them also looks like a retry. The log record that started the first transfer shows which
 * transaction it really belonged to.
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

/** @param outcomes one outcome per route */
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
 * Returns the refusals that a single partition would give if the transfers are not a retry of the original transaction.
 * Returns none if they are.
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
  // The payers' partitions remember a multi-payer transaction, and have compared it already.
  if (startCommand?.kind === 'start_crossing' && startCommand.multiPayer) return [];
  // The records of any other transaction have consecutive offsets.
  const isSame =
    original.index === 0 &&
    original.size === transfers.length &&
    starts.every((start, i) => start === (starts[0] ?? 0) + i);
  return isSame ? [] : transfers.map(() => ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS);
}
