import { CLUSTER_NAME_RULE, isClusterName, type ClusterIdentity } from '../../platform/cluster-identity';
import { isNodeId } from '../core/membership/configuration';
import { WireFormatError } from './wire-format-error';
import { BodyReader } from './body-reader';
import { truncateText, BodyWriter } from './body-writer';

/** Version of the peer protocol. A peer with another version is refused, with a message that names both versions. */
const PROTOCOL_VERSION = 1;

/**
 * Raft messages and calls use separate connections (channels), so that heartbeats never wait behind bulk data.  In
 * logs, the channel is called `lane`.
 */
export type Channel = 'raft' | 'bulk';

export interface Identity extends ClusterIdentity {
  /** The node's id, as 16 hex digits. A new data directory gets a new node id. */
  readonly nodeId: string;
  readonly nodeName: string;
}

export interface Hello extends Identity {
  readonly channel: Channel;
}

const MAGIC = 0x31504e4c; // "LNP1"
const CHANNELS: readonly Channel[] = ['raft', 'bulk'];
const MAX_CLUSTER_ID_BYTES = 32;
const MAX_NODE_NAME_BYTES = 255;
const MAX_REASON_BYTES = 1024;
const CLUSTER_ID_PATTERN = /^([0-9a-f]{32})?$/;
/**
 * Separates the node name from the cluster name. A node of a named cluster sends its name as `node-1@prod`. Older
 * versions, which have no cluster names, use the name only for logging. They therefore still accept such a node during
 * a rolling upgrade.
 */
const NAME_SEPARATOR = '@';

/** Maximum frame length during the handshake. */
export const MAX_HANDSHAKE_FRAME_BYTES = 2048;

/** Throws RangeError for an identity that every peer would refuse. */
export function assertIdentity(identity: Identity): void {
  const { nodeId } = identity;
  if (!isNodeId(nodeId))
    throw new RangeError(`A node id must be 16 lower-case hex digits, but it is "${String(nodeId)}".`);
  if (!CLUSTER_ID_PATTERN.test(identity.clusterId)) {
    throw new RangeError(`A cluster id must be 32 lower-case hex digits or empty, but it is "${identity.clusterId}".`);
  }
  const nameBytes = Buffer.byteLength(nameOnWire(identity));
  if (identity.nodeName === '' || nameBytes > MAX_NODE_NAME_BYTES) {
    throw new RangeError(`A node name must have 1 to ${MAX_NODE_NAME_BYTES} bytes, but it has ${nameBytes}.`);
  }
  const { clusterName = '' } = identity;
  if (clusterName !== '' && !isClusterName(clusterName))
    throw new RangeError(`"${clusterName}" is not a valid cluster name: ${CLUSTER_NAME_RULE}.`);
}

function nameOnWire({ nodeName, clusterName = '' }: Identity): string {
  return clusterName === '' ? nodeName : `${nodeName}${NAME_SEPARATOR}${clusterName}`;
}

function parseWireName(onWire: string): Pick<Identity, 'nodeName' | 'clusterName'> {
  const at = onWire.lastIndexOf(NAME_SEPARATOR);
  return at < 0 ? { nodeName: onWire } : { nodeName: onWire.slice(0, at), clusterName: onWire.slice(at + 1) };
}

/** Encodes the body of HELLO and HELLO_OK. */
export function encodeHello(hello: Hello): Buffer {
  return new BodyWriter()
    .u32(MAGIC)
    .u16(PROTOCOL_VERSION)
    .u16(CHANNELS.indexOf(hello.channel))
    .text(hello.clusterId, MAX_CLUSTER_ID_BYTES, 'The cluster id')
    .text(hello.nodeId, 16, 'The node id')
    .text(nameOnWire(hello), MAX_NODE_NAME_BYTES, 'The node name')
    .finish();
}

/**
 * Throws WireFormatError if the body is invalid. The error's `fault` is `unexpected` if the peer has another protocol
 * version.
 */
export function decodeHello(body: Buffer): Hello {
  const reader = new BodyReader(body);
  if (reader.u32('magic') !== MAGIC) throw new WireFormatError('malformed', 'this is not a hello frame from a peer');
  const version = reader.u16('protocol version');
  if (version !== PROTOCOL_VERSION) {
    throw new WireFormatError(
      'unexpected',
      `the peer speaks version ${version} of the protocol, this node version ${PROTOCOL_VERSION}`,
    );
  }
  const channel = CHANNELS[reader.u16('lane')];
  if (channel === undefined) throw new WireFormatError('malformed', 'the channel is unknown');
  const hello: Hello = {
    channel,
    clusterId: reader.text(MAX_CLUSTER_ID_BYTES, 'cluster id'),
    nodeId: reader.text(16, 'node id'),
    ...parseWireName(reader.text(MAX_NODE_NAME_BYTES, 'node name')),
  };
  reader.end('a hello');
  try {
    assertIdentity(hello);
  } catch (error) {
    throw new WireFormatError('malformed', (error as Error).message);
  }
  return hello;
}

/** Encodes the body of REFUSED. A reason that is too long is truncated. */
export function encodeRefusal(reason: string): Buffer {
  return new BodyWriter()
    .text(truncateText(reason, MAX_REASON_BYTES), MAX_REASON_BYTES, 'The reason of a refusal')
    .finish();
}

export function decodeRefusal(body: Buffer): string {
  const reader = new BodyReader(body);
  const reason = reader.text(MAX_REASON_BYTES, 'reason');
  reader.end('a refusal');
  return reason;
}
