import { decodePositions, encodePositions, type GroupPosition } from '../placement/consistency-token';

/**
 * Merges two consistency tokens into a single token that covers both. Returns undefined if the tokens are invalid or
 * come from different clusters.
 */
export function mergedToken(one: string, other: string): string | undefined {
  const cluster = clusterPrefixOf(one);
  const tokenPositions = [one, other].map((token) => decodePositions(cluster, token));
  const newest = new Map<number, GroupPosition>();
  for (const positions of tokenPositions) {
    if (typeof positions === 'string') return undefined;
    for (const position of positions) {
      if (position.index >= (newest.get(position.group)?.index ?? 0)) newest.set(position.group, position);
    }
  }
  return encodePositions(cluster, [...newest.values()]);
}

/** Extracts the cluster id prefix from a token. */
function clusterPrefixOf(token: string): string {
  const bytes = Buffer.from(token, 'base64url');
  return bytes[0] === 1 ? bytes.toString('hex', 12, 20) : bytes.toString('hex', 1, 9);
}
