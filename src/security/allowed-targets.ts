import { BlockList, isIP } from 'node:net';

/** The operator's rules for where this node may send requests on behalf of a caller. */
export interface TargetRules {
  /**
   * Lower-case host names that are allowed whatever address they resolve to. `*.example.com` matches every subdomain
   * that has a public address.
   */
  readonly names: readonly string[];
  readonly networks: readonly { readonly address: string; readonly prefix: number }[];
  /** Whether every host with a public address is allowed. */
  readonly isPublicAllowed: boolean;
}

export const NO_TARGETS: TargetRules = { names: [], networks: [], isPublicAllowed: false };

/** IPv4 networks that are not reached over the internet (RFC 6890), and multicast. */
const nonPublicNetworks = networkList([
  '0.0.0.0/8',
  '10.0.0.0/8',
  '100.64.0.0/10',
  '127.0.0.0/8',
  '169.254.0.0/16',
  '172.16.0.0/12',
  '192.0.0.0/24',
  '192.168.0.0/16',
  '198.18.0.0/15',
  '224.0.0.0/3',
]);
/** IPv6 networks whose addresses contain an IPv4 address. */
const tunnelNetworks = networkList(['2001::/32', '2002::/16']);
const globalUnicast = networkList(['2000::/3']);

function networkList(networks: readonly string[]): BlockList {
  const list = new BlockList();
  for (const [address = '', prefix] of networks.map((network) => network.split('/'))) {
    list.addSubnet(address, Number(prefix), familyOf(address));
  }
  return list;
}

/**
 * Guards against server-side request forgery: requests to targets that the operator did not allow, such as internal
 * services.
 */
export class AllowedTargets {
  private readonly networks = new BlockList();

  constructor(private readonly rules: TargetRules) {
    for (const { address, prefix } of rules.networks) this.networks.addSubnet(address, prefix, familyOf(address));
  }

  /** A preliminary check by host name alone. The final decision is made by `allows`, once the address is resolved. */
  mayAllow(host: string): boolean {
    const { names, networks, isPublicAllowed } = this.rules;
    if (isIP(host) !== 0) return this.allows(host, host);
    return isPublicAllowed || networks.length > 0 || names.includes(host) || this.matchesWildcard(host);
  }

  /**
   * Whether a request to this host and address is allowed.
   * @param host a lower-case host name, or an address without brackets
   * @param address the resolved address that the request would go to
   */
  allows(host: string, address: string): boolean {
    const { names, isPublicAllowed } = this.rules;
    if (names.includes(host) || this.networks.check(address, familyOf(address))) return true;
    return (isPublicAllowed || this.matchesWildcard(host)) && isPublic(address);
  }

  /** Whether the operator allowed this lower-case host name whatever address it resolves to. */
  allowsEveryAddressOf(host: string): boolean {
    return this.rules.names.includes(host);
  }

  private matchesWildcard(host: string): boolean {
    return this.rules.names.some((name) => name.startsWith('*.') && host.endsWith(name.slice(1)));
  }
}

function isPublic(address: string): boolean {
  if (isIP(address) === 4) return !nonPublicNetworks.check(address, 'ipv4');
  return globalUnicast.check(address, 'ipv6') && !tunnelNetworks.check(address, 'ipv6');
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4';
}
