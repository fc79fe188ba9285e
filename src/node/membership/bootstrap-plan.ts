import { z } from 'zod';
import { PeerBodyError } from '../../group/peers/peer-calls';
import {
  ConfigurationFormatError,
  decodeConfiguration,
  isMember,
  type Configuration,
  type NodeId,
  type Server,
} from '../../raft/core';
import { MAX_VOTERS } from '../../group/limits';

/** The initial state of a cluster, from which all bootstrap members start. */
export interface BootstrapPlan {
  readonly clusterId: string;
  readonly partitions: number;
  readonly configuration: Configuration;
}

const CLUSTER_ID = /^[0-9a-f]{32}$/;

export function isClusterId(text: string): boolean {
  return CLUSTER_ID.test(text);
}

/**
 * Returns the initial configuration. With the servers sorted by name, the first MAX_VOTERS are voters and the rest are
 * learners.
 */
export function firstConfiguration(servers: readonly Server[]): Configuration {
  const ids = [...servers].sort((a, b) => (a.name < b.name ? -1 : 1)).map(({ id }) => id);
  return { voters: ids.slice(0, MAX_VOTERS), votersOutgoing: [], learners: ids.slice(MAX_VOTERS), servers };
}

export function isBootstrapMember({ configuration }: BootstrapPlan, nodeId: NodeId): boolean {
  return isMember(configuration, nodeId);
}

/** Validates a plan from a peer or a file. */
export const BOOTSTRAP_PLAN_SCHEMA: z.ZodType<BootstrapPlan> = z.object({
  clusterId: z.string().regex(CLUSTER_ID),
  partitions: z.int(),
  configuration: z.unknown().transform((configuration) => {
    try {
      return decodeConfiguration(Buffer.from(JSON.stringify(configuration ?? {})));
    } catch (error) {
      if (!(error instanceof ConfigurationFormatError)) throw error;
      throw new PeerBodyError(`The members of a new cluster are invalid: ${error.message}`);
    }
  }),
});
