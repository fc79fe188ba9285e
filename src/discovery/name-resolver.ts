import { lookup } from 'node:dns/promises';

const CACHE_TTL_MS = 30_000;
const RETRY_MS = 2_000;
const MAX_NAMES = 256;

interface CacheEntry {
  /** The most recently resolved address; undefined until a lookup has succeeded. */
  address: string | undefined;
  refreshAt: number;
}

type Lookup = (name: string, family: 4 | 6) => Promise<string>;

const systemLookup: Lookup = async (name, family) => (await lookup(name, { family })).address;

/**
 * Resolves and caches host names. A lookup blocks a thread of the small pool that file writes also use. If a name
 * server is down, the thread is blocked for several seconds. Therefore only one lookup runs at a time, and the cached
 * address is used until the lookup completes.
 */
export class NameResolver {
  private readonly names = new Map<string, CacheEntry>();
  private busy = false;

  /**
   * Creates a resolver with an empty cache.
   * @param now milliseconds on the monotonic clock
   */
  constructor(
    private readonly family: 4 | 6,
    private readonly now: () => number,
    private readonly onFailure: (name: string, error: unknown) => void,
    private readonly lookupAddress: Lookup = systemLookup,
  ) {}

  /**
   * Returns the cached address and refreshes it in the background if it is stale. If the result is undefined, the
   * caller can drop the datagram, because gossip is retransmitted anyway.
   */
  resolve(name: string): string | undefined {
    const entry = this.names.get(name) ?? this.add(name);
    if (!this.busy && this.now() >= entry.refreshAt) {
      this.busy = true;
      void this.refresh(name, entry);
    }
    return entry.address;
  }

  private async refresh(name: string, entry: CacheEntry): Promise<void> {
    try {
      entry.address = await this.lookupAddress(name, this.family);
      entry.refreshAt = this.now() + CACHE_TTL_MS;
    } catch (error) {
      entry.refreshAt = this.now() + RETRY_MS;
      this.onFailure(name, error);
    } finally {
      this.busy = false;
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
