import { type SubmitRequest } from '../../src/group/node-port';
import { ON_ALL_NODES } from '../../src/ledger/metadata/replication';
import { chunkOf } from '../../src/partitions/requests';

/** The settings that `--placement-keys` writes to partition 0 before the first ledger. */
export function keyedPlacement(clusterId: string, placesIds = true): SubmitRequest {
  const chunk = chunkOf([
    { kind: 'use_placement_keys', placesIds },
    { kind: 'set_replication', replicas: ON_ALL_NODES, clusterId },
  ]);
  return { type: 1, kind: 'system', chunk, count: 2, subject: '' };
}
