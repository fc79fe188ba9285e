import { isIP } from 'node:net';
import { setRecent } from '../platform/values';
import { formatAddress, parseAddress } from './address';

/** Longer than caches of names usually lag. After that, the address may well belong to another machine. */
const LIFETIME_MS = 120_000;
/** Each of the 256 members has a gossip address and an RPC address. */
const MAX_ENTRIES = 512;

/**
 * Remembers from which IP address each peer that advertises a host name was last heard. A peer that has moved is reached
 * there while caches of names still have its old address. An observed address proves nothing about who is there, so it
 * is only ever used in addition to the name.
 */
export class ObservedAddresses {
  private readonly entries = new Map<string, { readonly observed: string; readonly at: number }>();
  private readonly listeners: ((advertised: string) => void)[] = [];

  /** @param now returns milliseconds on the monotonic clock */
  constructor(private readonly now: () => number) {}

  /** Records that the peer which advertises this `host:port` was heard from `ip`. Does nothing unless the host is a name. */
  observe(advertised: string, ip: string): void {
    const address = parseAddress(advertised);
    if (!address || isIP(address.host) !== 0 || isIP(ip) === 0) return;
    // A socket that listens on both IP versions reports IPv4 peers in IPv6 notation.
    const observed = formatAddress({ host: ip.replace(/^::ffff:(?=.*\.)/i, ''), port: address.port });
    const isNew = this.get(advertised) !== observed;
    setRecent(this.entries, advertised, { observed, at: this.now() }, MAX_ENTRIES);
    if (isNew) for (const listener of this.listeners) listener(advertised);
  }

  /** Returns the observed IP address with the advertised port, or undefined if the peer was not heard from recently. */
  get(advertised: string): string | undefined {
    const entry = this.entries.get(advertised);
    return entry && this.now() - entry.at < LIFETIME_MS ? entry.observed : undefined;
  }

  /** Calls `listener` whenever a peer is heard from a new IP address. */
  onChange(listener: (advertised: string) => void): void {
    this.listeners.push(listener);
  }

  /** Returns the IP addresses of the recently heard peers, sorted by advertised address. */
  toRecord(): Record<string, string> {
    return Object.fromEntries(
      [...this.entries.keys()].sort().flatMap((advertised) => {
        const ip = parseAddress(this.get(advertised) ?? '')?.host;
        return ip === undefined ? [] : [[advertised, ip]];
      }),
    );
  }
}
