import { type CreateStreamCommand, type DeleteStreamCommand, type PlaceGroupCommand } from '../commands/commands';
import { isStreamName } from '../commands/identifiers';
import { OutcomeFlag } from '../commands/outcome-row';
import { type CatalogTable, FIRST_STREAM_GROUP } from './catalog-table';
import { type PositionTable } from './position-table';
import { type ApplyContext } from '../rules/apply-context';
import { MetadataResult } from './metadata-result';

export const MAX_STREAMS = 10_000;
export const MAX_STREAM_PARTITIONS = 1_024;
/** Maximum number of Raft groups in the catalog, counting the partitions of all streams and of the ledger. */
export const MAX_GROUPS = 16_384;
export const MAX_GROUP_MEMBERS = 16;
const NODE_ID_MAX_BYTES = 128;

/** Applies the catalog commands. */
export class CatalogRules {
  constructor(
    private readonly catalog: CatalogTable,
    private readonly positions: PositionTable,
  ) {}

  /** Creates a stream. The command is idempotent, so it can be retried if its outcome is unknown. */
  createStream({ name, partitions }: CreateStreamCommand, context: ApplyContext): void {
    const { catalog } = this;
    if (!isStreamName(name) || !(partitions >= 1 && partitions <= MAX_STREAM_PARTITIONS)) {
      return context.writeResult(MetadataResult.MALFORMED);
    }
    const existing = catalog.stream(name);
    if (existing?.partitions.length === partitions) return context.writeResult(MetadataResult.OK, OutcomeFlag.REPLAYED);
    if (existing) return context.writeResult(MetadataResult.NAME_TAKEN);
    if (catalog.streamCount >= MAX_STREAMS || catalog.groupCount + partitions > MAX_GROUPS) {
      return context.writeResult(MetadataResult.TOO_MANY);
    }
    catalog.create(name, partitions, context.time);
    context.writeResult(MetadataResult.OK);
  }

  deleteStream({ name }: DeleteStreamCommand, context: ApplyContext): void {
    if (!this.catalog.stream(name)) return context.writeResult(MetadataResult.UNKNOWN_NAME);
    this.catalog.delete(name);
    this.positions.deleteStream(name);
    context.writeResult(MetadataResult.OK);
  }

  /**
   * Assigns a Raft group to nodes. A ledger partition is added to the catalog by its first placement, whereas a
   * stream's partition must already be in the catalog.
   */
  placeGroup({ group, members }: PlaceGroupCommand, context: ApplyContext): void {
    const { catalog } = this;
    const sorted = [...new Set(members)].sort();
    const areValid = sorted.every((id) => id !== '' && Buffer.byteLength(id) <= NODE_ID_MAX_BYTES);
    if (group < 1 || sorted.length === 0 || sorted.length > MAX_GROUP_MEMBERS || !areValid) {
      return context.writeResult(MetadataResult.MALFORMED);
    }
    const existing = catalog.group(group);
    if (!existing && group >= FIRST_STREAM_GROUP) return context.writeResult(MetadataResult.UNKNOWN_NAME);
    if (!existing && catalog.groupCount >= MAX_GROUPS) return context.writeResult(MetadataResult.TOO_MANY);
    const placement = existing ?? { group, stream: '', partition: group, members: [] };
    if (areEqualLists(placement.members, sorted)) return context.writeResult(MetadataResult.OK, OutcomeFlag.REPLAYED);
    catalog.setGroup({ ...placement, members: sorted, isBootstrap: placement.members.length === 0 });
    context.writeResult(MetadataResult.OK);
  }
}

function areEqualLists(left: readonly string[], right: readonly string[]): boolean {
  return left.length === right.length && left.every((text, i) => text === right[i]);
}
