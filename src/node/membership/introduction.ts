import { decodeJson, encodeJson, numberField, rulesVersionField, textField } from '../../group/peers/peer-calls';
import type { Configuration } from '../../raft/core';
import { decodeBootstrapPlan, isBootstrapMember, type BootstrapPlan } from './bootstrap-plan';

/** The node that requests an introduction. */
export interface Requester {
  readonly name: string;
  readonly nodeId: string;
}

/** `alone` for `--bootstrap`; the number of nodes for `--bootstrap-expect`. */
export type BootstrapMode = 'alone' | number;

/** The response to `PEER_CALLS.identify`. Version 0.1.0 omits the optional fields. */
export interface Introduction {
  readonly nodeId: string;
  readonly name: string;
  /** Empty if the node has no cluster. */
  readonly clusterId: string;
  /** The newest rules version that the node supports. */
  readonly rulesVersion: number;
  /** The URL of the node's console. PageUrls reads it. */
  readonly pageUrl?: string | undefined;
  /** How the node may bootstrap a cluster. Set only by a node that has no cluster yet. */
  readonly begins?: BootstrapMode | undefined;
  /** Whether the cluster has a member with the requester's name. */
  readonly knowsAsker?: boolean | undefined;
  /** The cluster's bootstrap plan, if the requester is one of its bootstrap members. */
  readonly founding?: BootstrapPlan | undefined;
}

export function encodeRequester(requester: Requester): Buffer {
  return encodeJson(requester);
}

/** Returns undefined for callers running version 0.1.0, which do not identify themselves. */
export function decodeRequester(body: Buffer): Requester | undefined {
  const fields = decodeJson(body);
  if (fields['name'] === undefined) return undefined;
  return { name: textField(fields, 'name'), nodeId: textField(fields, 'nodeId') };
}

export function encodeIntroduction(introduction: Introduction): Buffer {
  return encodeJson(introduction);
}

/** Throws PeerBodyError for an invalid introduction. */
export function decodeIntroduction(body: Buffer): Introduction {
  const fields = decodeJson(body);
  const { begins, knowsAsker, founding } = fields;
  return {
    nodeId: textField(fields, 'nodeId'),
    name: textField(fields, 'name'),
    clusterId: textField(fields, 'clusterId'),
    rulesVersion: rulesVersionField(fields),
    begins: begins === undefined || begins === 'alone' ? begins : numberField(fields, 'begins'),
    knowsAsker: typeof knowsAsker === 'boolean' ? knowsAsker : undefined,
    founding: founding === undefined ? undefined : decodeBootstrapPlan(founding),
  };
}

/** The fields that a member adds to its introduction. `configuration` is undefined until the log is open. */
export function memberDetails(
  requester: Requester,
  configuration: Configuration | undefined,
  founding: BootstrapPlan | undefined,
): Pick<Introduction, 'knowsAsker' | 'founding'> {
  return {
    // A new learner with an empty log does not know the members yet.
    ...(configuration && configuration.servers.length > 0 && { knowsAsker: hasServer(configuration, requester.name) }),
    ...(founding && isBootstrapMember(founding, requester.nodeId) && { founding }),
  };
}

function hasServer(configuration: Configuration, name: string): boolean {
  return configuration.servers.some((server) => server.name === name);
}
