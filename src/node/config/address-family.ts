import { lookup } from 'node:dns/promises';
import { networkInterfaces } from 'node:os';
import { type Address } from '../../discovery/address';
import { type NodeConfig } from './node-config';

/** What a node can find out about the network of its machine. */
export interface MachineNetwork {
  /** The IPv4 addresses of the machine, apart from loopback. */
  ipv4Addresses(): readonly string[];
  /** Resolves to the IP version of each address of a host, or to none if the lookup fails. */
  familiesOf(host: string): Promise<readonly number[]>;
}

const systemNetwork: MachineNetwork = {
  ipv4Addresses: () =>
    Object.values(networkInterfaces())
      .flatMap((addresses) => addresses ?? [])
      .filter(({ family, internal }) => family === 'IPv4' && !internal)
      .map(({ address }) => address),
  familiesOf: (host) =>
    lookup(host, { all: true }).then(
      (addresses) => addresses.map(({ family }) => family),
      // A name that does not resolve says nothing about the network. The peers report it when they look it up.
      () => [],
    ),
};

const IPV4_WILDCARD = '0.0.0.0';
/** Some IPv6 clusters give each pod an address in this link-local range for outgoing connections. */
const LINK_LOCAL_PREFIX = '169.254.';

/**
 * Replaces `0.0.0.0` with `::` if others can reach this node only over IPv6, so that the same flags work on both kinds of
 * network. The advertised host must confirm that, because a machine that is booting may not have its IPv4 address yet.
 */
export async function withReachableWildcards(config: NodeConfig, network = systemNetwork): Promise<NodeConfig> {
  const { bindAddr, rpcAddr, httpAddr, advertiseAddr } = config;
  if (bindAddr.host !== IPV4_WILDCARD || !advertiseAddr) return config;
  if (network.ipv4Addresses().some((address) => !address.startsWith(LINK_LOCAL_PREFIX))) return config;
  const families = await network.familiesOf(advertiseAddr.host);
  if (families.length === 0 || families.includes(4)) return config;
  const overIpv6 = (address: Address): Address =>
    address.host === IPV4_WILDCARD ? { ...address, host: '::' } : address;
  return {
    ...config,
    bindAddr: overIpv6(bindAddr),
    rpcAddr: overIpv6(rpcAddr),
    httpAddr: httpAddr && overIpv6(httpAddr),
  };
}
