/**
 * A consistency token identifies the state that a response reflects. It is 20 bytes in base64url: u8 version, the group
 * in 3 bytes (the high byte, then the low u16), u64 Raft index, and the first 8 bytes of the cluster id. It is not
 * secret and grants no permissions.
 *
 * A response from several ledger partitions has a log position in each partition. The token of such a response starts
 * with version 2 and the first 8 bytes of the cluster id, followed by a big-endian u16 partition and u48 index for each
 * position, in ascending order of partition.
 */
import { NodeError } from '../errors/node-error';

/** The index up to which a group's log must be applied for a write to be visible. */
export interface GroupPosition {
  readonly group: number;
  readonly index: number;
}

const TOKEN_BYTES = 20;
const TOKEN_VERSION = 1;
const CLUSTER_ID_AT = 12;

const MULTI_POSITION_VERSION = 2;
const MULTI_POSITION_HEADER_BYTES = 9;
const POSITION_BYTES = 8;
/** Maximum number of positions in a token. */
export const MAX_TOKEN_POSITIONS = 64;
/** Maximum length of a token as text. */
export const MAX_TOKEN_LENGTH = Math.ceil(
  ((MULTI_POSITION_HEADER_BYTES + MAX_TOKEN_POSITIONS * POSITION_BYTES) * 4) / 3,
);

/**
 * Caches the most recent token, because all calls that are answered from the same batch or state get the same token.
 */
let lastEncodedToken = { clusterId: '', group: -1, index: -1, token: '' };

export function encodeToken(clusterId: string, { group, index }: GroupPosition): string {
  if (lastEncodedToken.index === index && lastEncodedToken.group === group && lastEncodedToken.clusterId === clusterId)
    return lastEncodedToken.token;
  const bytes = Buffer.alloc(TOKEN_BYTES);
  bytes.writeUInt8(TOKEN_VERSION, 0);
  bytes.writeUInt8(group >>> 16, 1);
  bytes.writeUInt16LE(group & 0xffff, 2);
  bytes.writeBigUInt64LE(BigInt(index), 4);
  bytes.write(clusterId.slice(0, 16), CLUSTER_ID_AT, 'hex');
  lastEncodedToken = { clusterId, group, index, token: bytes.toString('base64url') };
  return lastEncodedToken.token;
}

/**
 * Decodes a token. Returns its position, or a message that says why this node can't use the token. The projection's SQL
 * views use the same messages.
 */
export function decodeToken(clusterId: string, token: string): GroupPosition | string {
  if (!/^[A-Za-z0-9_-]{27}$/.test(token)) return 'the token is not one that a node of this software gave';
  const bytes = Buffer.from(token, 'base64url');
  if (bytes.length !== TOKEN_BYTES || bytes.readUInt8(0) !== TOKEN_VERSION) {
    return 'the token has a version that this node does not know';
  }
  if (bytes.toString('hex', CLUSTER_ID_AT, TOKEN_BYTES) !== clusterId.slice(0, 16)) {
    return 'the token was given by another cluster';
  }
  const index = bytes.readBigUInt64LE(4);
  if (index > BigInt(Number.MAX_SAFE_INTEGER)) return 'the token names an index that no log reaches';
  return { group: (bytes.readUInt8(1) << 16) | bytes.readUInt16LE(2), index: Number(index) };
}

/**
 * Encodes a token that covers several partitions.
 * @param positions at least one position, and at most one per partition
 */
export function encodePositions(clusterId: string, positions: readonly GroupPosition[]): string {
  const [first] = positions;
  if (first === undefined || positions.length > MAX_TOKEN_POSITIONS) {
    throw new Error(`A token has 1 to ${MAX_TOKEN_POSITIONS} positions, not ${positions.length}.`);
  }
  if (positions.length === 1) return encodeToken(clusterId, first);
  const bytes = Buffer.alloc(MULTI_POSITION_HEADER_BYTES + positions.length * POSITION_BYTES);
  bytes.writeUInt8(MULTI_POSITION_VERSION, 0);
  bytes.write(clusterId.slice(0, 16), 1, 'hex');
  const sorted = [...positions].sort((a, b) => a.group - b.group);
  for (const [i, { group, index }] of sorted.entries()) {
    const at = MULTI_POSITION_HEADER_BYTES + i * POSITION_BYTES;
    bytes.writeUInt16BE(group, at);
    bytes.writeUIntBE(index, at + 2, 6);
  }
  return bytes.toString('base64url');
}

/** Like `decodeToken`, but also accepts a token with several positions. */
export function decodePositions(clusterId: string, token: string): readonly GroupPosition[] | string {
  const isBase64Url = /^[A-Za-z0-9_-]+$/.test(token) && token.length <= MAX_TOKEN_LENGTH;
  const bytes = Buffer.from(isBase64Url ? token : '', 'base64url');
  const isMultiPosition =
    bytes[0] === MULTI_POSITION_VERSION && (bytes.length - MULTI_POSITION_HEADER_BYTES) % POSITION_BYTES === 0;
  if (!isMultiPosition || bytes.length <= MULTI_POSITION_HEADER_BYTES) {
    const position = decodeToken(clusterId, token);
    return typeof position === 'string' ? position : [position];
  }
  if (bytes.toString('hex', 1, MULTI_POSITION_HEADER_BYTES) !== clusterId.slice(0, 16))
    return 'the token was given by another cluster';
  return Array.from({ length: (bytes.length - MULTI_POSITION_HEADER_BYTES) / POSITION_BYTES }, (_, i) => {
    const at = MULTI_POSITION_HEADER_BYTES + i * POSITION_BYTES;
    return { group: bytes.readUInt16BE(at), index: bytes.readUIntBE(at + 2, 6) };
  });
}

/**
 * Builds the error for an invalid consistency token.
 * @param field path of the token in the request
 */
export function invalidTokenError(field: string, message: string): NodeError {
  return new NodeError('TOKEN_INVALID', message, { field });
}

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
