import { type CommitPositionsCommand, type DeleteConsumerCommand, type PartitionPosition } from '../commands/commands';
import { isStreamName } from '../commands/identifiers';
import { ResultCode } from '../commands/result-codes';
import { type CatalogTable } from '../tables/catalog-table';
import { type PositionTable } from '../tables/position-table';
import { type ApplyContext } from './apply-context';

/** Maximum number of stored positions (one per consumer and partition), across all streams. */
export const MOST_POSITIONS = 100_000;
/**
 * Maximum number of partitions of the ledger, and thus of the default stream. The state does not store the actual
 * number.
 */
export const MOST_LEDGER_PARTITIONS = 64;
const MAX_EPOCH = 0xffff_ffff;

/**
 * Applies the commands for consumer positions. Result codes are reused as in CatalogRules. EXISTS means that another
 * member has taken over one of the partitions: that position is unchanged, but the command's other positions are
 * stored.
 */
export class PositionRules {
  constructor(
    private readonly catalog: CatalogTable,
    private readonly table: PositionTable,
  ) {}

  commit({ consumer, stream, positions }: CommitPositionsCommand, context: ApplyContext): void {
    const partitions = stream === '' ? ledgerPartitions(positions) : this.catalog.partitionsOf(stream);
    if (!isStreamName(consumer)) return answer(context, ResultCode.MALFORMED_RECORD);
    if (partitions === undefined) return answer(context, ResultCode.ACCOUNT_NOT_FOUND);
    const isValid = ({ partition, epoch, nextOffset }: PartitionPosition): boolean =>
      partition < partitions && epoch <= MAX_EPOCH && Number.isSafeInteger(nextOffset);
    if (!positions.every(isValid)) return answer(context, ResultCode.MALFORMED_RECORD);
    const known = this.table.find(consumer, stream);
    const more = partitions - (known?.epochs.length ?? 0);
    if (more > 0 && this.table.partitions + more > MOST_POSITIONS) {
      return answer(context, ResultCode.LIMIT_VIOLATED);
    }
    const { epochs, offsets } = known
      ? this.table.widen(known, partitions)
      : this.table.add(consumer, stream, partitions);
    let result = ResultCode.OK;
    for (const { partition, epoch, nextOffset } of positions) {
      const current = epochs[partition] as number;
      if (epoch < current) result = ResultCode.EXISTS;
      else if (epoch > current) epochs[partition] = epoch;
      else offsets[partition] = nextOffset;
    }
    answer(context, result);
  }

  delete({ consumer, stream }: DeleteConsumerCommand, context: ApplyContext): void {
    if (!this.table.find(consumer, stream)) return answer(context, ResultCode.ACCOUNT_NOT_FOUND);
    this.table.delete(consumer, stream);
    answer(context, ResultCode.OK);
  }
}

/** Returns the smallest partition count that includes every partition in the command, capped at the maximum. */
function ledgerPartitions(positions: readonly PartitionPosition[]): number {
  const named = Math.max(0, ...positions.map(({ partition }) => partition)) + 1;
  return Math.min(named, MOST_LEDGER_PARTITIONS);
}

function answer(context: ApplyContext, result: ResultCode): void {
  context.write(result, 0, 0, 0, undefined);
}
