import { type CommitPositionsCommand, type DeleteConsumerCommand, type PartitionPosition } from '../commands/commands';
import { isStreamName } from '../commands/identifiers';
import { type ResultCode } from '../commands/result-codes';
import { type CatalogTable } from './catalog-table';
import { type PositionTable } from './position-table';
import { type ApplyContext } from '../rules/apply-context';
import { MetadataResult } from './metadata-result';

/** Maximum number of stored positions (one per consumer and partition), across all streams. */
export const MAX_POSITIONS = 100_000;
/**
 * Maximum number of partitions of the ledger, and thus of the default stream. The state does not store the actual
 * number.
 */
export const MAX_LEDGER_PARTITIONS = 64;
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
    if (!isStreamName(consumer)) return context.writeResult(MetadataResult.MALFORMED);
    if (partitions === undefined) return context.writeResult(MetadataResult.UNKNOWN_NAME);
    const isValid = ({ partition, epoch, nextOffset }: PartitionPosition): boolean =>
      partition < partitions && epoch <= MAX_EPOCH && Number.isSafeInteger(nextOffset);
    if (!positions.every(isValid)) return context.writeResult(MetadataResult.MALFORMED);
    const existing = this.table.find(consumer, stream);
    const addedPartitions = partitions - (existing?.epochs.length ?? 0);
    if (addedPartitions > 0 && this.table.partitions + addedPartitions > MAX_POSITIONS) {
      return context.writeResult(MetadataResult.TOO_MANY);
    }
    const { epochs, offsets } = existing
      ? this.table.extend(existing, partitions)
      : this.table.add(consumer, stream, partitions);
    let result: ResultCode = MetadataResult.OK;
    for (const { partition, epoch, nextOffset } of positions) {
      const current = epochs[partition] as number;
      if (epoch < current) result = MetadataResult.STALE_EPOCH;
      else if (epoch > current) epochs[partition] = epoch;
      else offsets[partition] = nextOffset;
    }
    context.writeResult(result);
  }

  delete({ consumer, stream }: DeleteConsumerCommand, context: ApplyContext): void {
    if (!this.table.find(consumer, stream)) return context.writeResult(MetadataResult.UNKNOWN_NAME);
    this.table.delete(consumer, stream);
    context.writeResult(MetadataResult.OK);
  }
}

/** Returns the smallest partition count that includes every partition in the command, capped at the maximum. */
function ledgerPartitions(positions: readonly PartitionPosition[]): number {
  const required = Math.max(0, ...positions.map(({ partition }) => partition)) + 1;
  return Math.min(required, MAX_LEDGER_PARTITIONS);
}
