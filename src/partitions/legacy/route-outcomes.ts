import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type LedgerReader } from '../../ledger/reader';
import { legCommand } from '../../ledger/splits/split';
import { globalOutcomeOfCrossTransfer, globalOutcomeOfLocalTransfer } from '../global-outcomes';
import { type Route } from './ledger-routes';

/**
 * Converts the partition-local handles in an outcome row to global handles.
 * @param row may be changed in place, because copying it would be the most expensive step
 * @param reader the combined view of all partitions
 */
export function globalOutcomeOfRoute(
  { partition, command: routed, split }: Route,
  row: OutcomeRow,
  reader: LedgerReader,
): OutcomeRow {
  const command =
    split && row.leg ? legCommand(split, row.leg, { id: split.id, index: 0, size: row.leg.size }) : routed;
  if (command.kind === 'start_crossing')
    return globalOutcomeOfCrossTransfer(command.from, command.transfer, row, reader);
  return globalOutcomeOfLocalTransfer(partition, row);
}

/** The current rules postpone a local record whose transaction id is used across partitions. Version 4 refused it. */
export function asLegacyOutcome({ command }: Route, row: OutcomeRow): OutcomeRow {
  const isRefusal = row.result === ResultCode.PARTITION_UNAVAILABLE && command.kind !== 'start_crossing';
  return isRefusal ? { ...row, result: ResultCode.EXISTS_WITH_DIFFERENT_TRANSFERS, replayed: false } : row;
}
