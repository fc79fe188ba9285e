/** How well a node is connected to the others, and how two nodes compare. */
import { z } from 'zod';
import type { NodeId } from '../../raft/core';

/** The minimum and the median of recent measurements, in milliseconds. */
const LATENCY_SCHEMA = z.object({ least: z.number(), usual: z.number() });
export type Latency = z.infer<typeof LATENCY_SCHEMA>;

export const CONNECTIVITY_SCHEMA = z.object({
  /** The node itself and the members to which it is connected in both directions. */
  reached: z.array(z.string()),
  /** Those of the reached nodes that lead a partition of the ledger. */
  leaders: z.array(z.string()),
  /** The round trip to the nearest majority of the cluster's voters. */
  majority: LATENCY_SCHEMA.optional(),
  sync: LATENCY_SCHEMA.optional(),
});
export type Connectivity = z.infer<typeof CONNECTIVITY_SCHEMA>;

/** How much slower than another node a node must be for the difference to count. */
interface Margin {
  readonly factor: number;
  readonly extraMs: number;
}

/** The gap between these margins keeps a group from moving back and forth. */
export const GIVE_WAY_MARGIN: Margin = { factor: 2, extraMs: 30 };
export const TAKE_BACK_MARGIN: Margin = { factor: 1.5, extraMs: 15 };

/**
 * Whether `node` would commit writes more slowly than `other`. Its best measurements are compared with the other node's
 * usual ones, because load delays some measurements of every node, whereas distance delays all measurements of one.
 */
export function isSlower(node: Connectivity, other: Connectivity, { factor, extraMs }: Margin): boolean {
  if (!node.majority || !other.majority) return false;
  const [syncMs, otherSyncMs] = node.sync && other.sync ? [node.sync.least, other.sync.usual] : [0, 0];
  return node.majority.least + syncMs > factor * (other.majority.usual + otherSyncMs) + extraMs;
}

/**
 * Returns a negative number if `a` is better connected than `b`. Links to the ledger's leaders count first, because
 * cross-partition requests stop while two leaders cannot reach each other.
 */
export function compareReach(a: Connectivity, b: Connectivity, leaders: ReadonlySet<NodeId>): number {
  const reachedLeaders = ({ reached }: Connectivity): number => reached.filter((id) => leaders.has(id)).length;
  return reachedLeaders(b) - reachedLeaders(a) || b.reached.length - a.reached.length;
}
