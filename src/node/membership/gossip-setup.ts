import { Keyring, KeyringError } from '../../discovery/keyring';
import type { Tags } from '../../discovery/member';
import { type OpenSocket, openUdpSocket } from '../../discovery/udp-socket';
import type { NodeConfig } from '../config/node-config';
import { OptionError } from '../config/units';

export interface TagSource {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly partitions: number;
}

/**
 * Returns the tags that this node gossips.
 * @param rulesVersion the newest rules version that this program supports. This value is for information only, because
 *   the leader checks the version over RPC.
 */
export function gossipTags(config: NodeConfig, source: TagSource, rpcAddr: string, rulesVersion: number): Tags {
  return {
    clusterId: source.clusterId,
    nodeId: source.nodeId,
    name: config.nodeName,
    rpcAddr,
    role: source.clusterId === '' ? 'joining' : 'member',
    nonVoter: config.nonVoter,
    formatVersion: rulesVersion,
    partitions: source.partitions,
  };
}

/** Opens a socket that neither sends nor receives while the node is isolated. */
export function isolatingSocket(isIsolated: () => boolean): OpenSocket {
  return async (...parameters) => {
    const socket = await openUdpSocket(...parameters);
    return {
      bound: socket.bound,
      send: (datagram, to) => (isIsolated() ? undefined : socket.send(datagram, to)),
      resolve: (to) => socket.resolve(to),
      onDatagram: (handler) =>
        socket.onDatagram((datagram, from) => (isIsolated() ? undefined : handler(datagram, from))),
      close: () => socket.close(),
    };
  };
}

export async function loadKeyring(config: NodeConfig): Promise<Keyring | undefined> {
  if (config.encryptKeyFile === undefined) return undefined;
  try {
    return await Keyring.fromFile(config.encryptKeyFile);
  } catch (error) {
    if (error instanceof KeyringError) throw new OptionError(`--encrypt-key-file: ${error.message}`);
    throw error;
  }
}
