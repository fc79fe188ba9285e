import type { NameLookup } from '../platform/name-lookup';

const CACHE_TTL_MS = 30_000;
const RETRY_MS = 2_000;
const MAX_NAMES = 256;

interface CacheEntry {
  /** The most recently resolved address; undefined until a lookup has succeeded. */
  address: string | undefined;
  refreshAt: number;
}

/** Gives datagrams the address of a host name without making them wait for a lookup. */
export class NameResolver {
  private readonly names = new Map<string, CacheEntry>();

  /**
   * Creates a resolver with an empty cache.
   * @param now milliseconds on the monotonic clock
   */
  constructor(
    private readonly family: 4 | 6,
    private readonly now: () => number,
    private readonly onFailure: (name: string, error: unknown) => void,
    private readonly lookup: Pick<NameLookup, 'addressesOf'>,
  ) {}

  /**
   * Returns the cached address and refreshes it in the background if it is stale. If the result is undefined, the
   * caller can drop the datagram, because gossip is retransmitted anyway.
   */
  resolve(name: string): string | undefined {
    const entry = this.names.get(name) ?? this.add(name);
    if (this.now() >= entry.refreshAt) void this.refresh(name, entry);
    return entry.address;
  }

  private async refresh(name: string, entry: CacheEntry): Promise<void> {
    entry.refreshAt = Infinity;
    try {
      const found = (await this.lookup.addressesOf(name)).find(({ family }) => family === this.family);
      if (!found) throw new Error(`${name} has no IPv${this.family} address, which --bind-addr requires`);
      entry.address = found.address;
      entry.refreshAt = this.now() + CACHE_TTL_MS;
    } catch (error) {
      entry.refreshAt = this.now() + RETRY_MS;
      this.onFailure(name, error);
    }
  }

  private add(name: string): CacheEntry {
    const [oldest] = this.names.keys();
    if (this.names.size >= MAX_NAMES && oldest !== undefined) this.names.delete(oldest);
    const entry: CacheEntry = { address: undefined, refreshAt: -Infinity };
    this.names.set(name, entry);
    return entry;
  }
}
