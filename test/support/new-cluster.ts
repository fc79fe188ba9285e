/** How the harnesses without a real node begin. test/node/new-cluster.test.ts compares them with `--bootstrap`. */
import { firstSettings } from '../../src/group/first-ledger';
import { type SubmitRequest } from '../../src/group/node-port';
import { definitionOf } from '../../src/ledger/commands/definitions';
import { chunkOf } from '../../src/partitions/requests';
import { PLACED_IDS_VERSION } from '../../src/ledger/commands/versions';

const EARLIER_CLUSTER_ID = 'f'.repeat(32);

export interface ClusterShape {
  readonly partitions: number;
  /** Whether the cluster has `--placement-keys`. */
  readonly hasKeys?: boolean | undefined;
  /** A restored cluster has the settings of another one, so it cannot rely on the claims of ids. */
  readonly isRestored?: boolean | undefined;
}

/** Returns the settings that `--bootstrap` writes to partition 0 before the first ledger, if there are any. */
export function settingsOf(shape: ClusterShape, clusterId: string, rulesVersion: number): SubmitRequest | undefined {
  const options = {
    partitions: shape.partitions,
    placementKeys: shape.hasKeys === true,
    clusterId: shape.isRestored ? EARLIER_CLUSTER_ID : clusterId,
  };
  const commands = firstSettings(options)
    .filter(({ kind }) => definitionOf(kind).since <= rulesVersion)
    .map((one) =>
      one.kind === 'use_placement_keys' ? { ...one, placesIds: rulesVersion >= PLACED_IDS_VERSION } : one,
    );
  if (commands.length === 0) return undefined;
  return { type: 1, kind: 'system', chunk: chunkOf(commands), count: commands.length, subject: '' };
}

/** Lets a random test draw both kinds of cluster. Consecutive seeds get different kinds. */
export function clusterOfSeed(partitions: number, seed: number): ClusterShape {
  return { partitions, isRestored: seed % 2 === 1 };
}
