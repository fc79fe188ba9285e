/**
 * How many nodes hold each partition of the ledger. Only partition 0 stores this setting, and that partition is always
 * on all nodes.
 */
import { type SetReplicationCommand } from '../commands/commands';
import { noteKey, NoteKind } from '../tables/note-table';
import { type Tables } from '../tables/tables';
import { type MetadataDecision, MetadataResult } from './metadata-result';

/**
 * The number of replicas per partition. More replicas would make writes slower without tolerating many more failures.
 */
export const REPLICAS = 3;
export const ON_ALL_NODES = 0;

export interface Replication {
  /** REPLICAS or ON_ALL_NODES. */
  readonly replicas: number;
  /**
   * Whether the setting was made before the first ledger was created, with REPLICAS. In that case partition 0 has no
   * accounts. The value never changes.
   */
  readonly isFromStart: boolean;
}

/** Returns the replication setting, or undefined if every node has always had every partition. */
export function replicationOf({ notes }: Tables): Replication | undefined {
  const value = notes.find(NoteKind.REPLICATION, noteKey(0));
  return value && { replicas: value.readUInt8(0), isFromStart: value.readUInt8(1) === 1 };
}

/**
 * Whether every id that is used outside its home partition has a claim. This is known if the replication was set before
 * the first ledger was created, because the rules that have this setting have claims too. It holds only in the cluster
 * that made the setting. A restored cluster, which has another id, may have kept a transfer and lost its claim, because
 * the two are in different logs.
 */
export function hasOnlyClaimedIds({ notes }: Tables, clusterId: string): boolean {
  return notes.find(NoteKind.ONLY_CLAIMED_IDS, noteKey(0))?.toString() === clusterId;
}

export function setReplication({ replicas, clusterId = '' }: SetReplicationCommand, tables: Tables): MetadataDecision {
  if (replicas !== REPLICAS && replicas !== ON_ALL_NODES) return MetadataResult.MALFORMED;
  const previous = replicationOf(tables);
  const isNewCluster = tables.ledgers.count === 0 && !tables.notes.find(NoteKind.ONLY_CLAIMED_IDS, noteKey(0));
  if (isNewCluster && (replicas === ON_ALL_NODES || clusterId !== ''))
    tables.notes.add(NoteKind.ONLY_CLAIMED_IDS, noteKey(0), Buffer.from(clusterId));
  if (replicas !== (previous?.replicas ?? ON_ALL_NODES)) {
    const isFromStart = previous?.isFromStart ?? tables.ledgers.count === 0;
    tables.notes.add(NoteKind.REPLICATION, noteKey(0), Uint8Array.of(replicas, isFromStart ? 1 : 0));
  }
  return MetadataResult.OK;
}
