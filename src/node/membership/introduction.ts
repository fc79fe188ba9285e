import { z } from 'zod';
import { decodeBody, decodeJson, PEER_IDENTITY_SCHEMA } from '../../group/peers/peer-calls';
import type { Configuration } from '../../raft/core';
import type { NodeConfig } from '../config/node-config';
import { BOOTSTRAP_PLAN_SCHEMA, type BootstrapPlan, isBootstrapMember } from './bootstrap-plan';

/** The node that asks another node to identify itself. */
export interface Requester {
  readonly name: string;
  readonly nodeId: string;
}

/** How a node bootstraps a cluster: `alone` for `--bootstrap`, or the number of nodes for `--bootstrap-expect`. */
export type BootstrapMode = 'alone' | number;

/** Returns undefined for a node that only joins. */
export function bootstrapMode({ bootstrap, bootstrapExpect }: NodeConfig): BootstrapMode | undefined {
  return bootstrap ? 'alone' : bootstrapExpect;
}

/** The response to `PEER_CALLS.identify`. */
export const INTRODUCTION_SCHEMA = PEER_IDENTITY_SCHEMA.extend({
  name: z.string(),
  /** Empty if the node has no cluster. */
  clusterId: z.string(),
  /** How the node may bootstrap a cluster. Set only by a node that has no cluster yet. */
  begins: z.literal('alone').or(z.int()).optional(),
  /** Whether the node is about to begin a cluster alone. See LoneBootstrap. */
  isBeginning: z.boolean().optional(),
  /** Whether the cluster has a member with the requester's name. */
  knowsAsker: z.boolean().optional(),
  /** The cluster's bootstrap plan, if the requester is one of its bootstrap members. */
  founding: BOOTSTRAP_PLAN_SCHEMA.optional(),
});

export type Introduction = Readonly<z.infer<typeof INTRODUCTION_SCHEMA>>;

/** Decodes the caller's identity. Only a node that looks for its cluster sends one. */
export function decodeRequester(body: Buffer): Requester | undefined {
  if (decodeJson(body)['name'] === undefined) return undefined;
  return decodeBody(z.object({ name: z.string(), nodeId: z.string() }), body);
}

/** The fields that a member adds to its introduction. `configuration` is undefined until the log is open. */
export function memberDetails(
  requester: Requester,
  configuration: Configuration | undefined,
  founding: BootstrapPlan | undefined,
): Pick<Introduction, 'knowsAsker' | 'founding'> {
  const names = configuration?.servers.map(({ name }) => name) ?? [];
  return {
    // A new learner with an empty log does not know the members yet.
    ...(names.length > 0 && { knowsAsker: names.includes(requester.name) }),
    ...(founding && isBootstrapMember(founding, requester.nodeId) && { founding }),
  };
}
