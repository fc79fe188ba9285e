import { lookup } from 'node:dns/promises';

const FRESH_MS = 30_000;
const RETRY_MS = 2_000;
const MAX_NAMES = 256;

interface Name {
  /** The most recently resolved address; undefined until a lookup has succeeded. */
  address: string | undefined;
  askAgainAt: number;
}

type Lookup = (name: string, family: 4 | 6) => Promise<string>;

const systemLookup: Lookup = async (name, family) => (await lookup(name, { family })).address;

/**
 * Resolves and caches host names. A lookup blocks a thread of the small pool that file writes also use, for several
 * seconds if a name server is down. Therefore only one lookup runs at a time, and the cached address is used until it
 * completes.
 */
export class NameResolver {
  private readonly names = new Map<string, Name>();
  private busy = false;

  /** @param now milliseconds on the monotonic clock */
  constructor(
    private readonly family: 4 | 6,
    private readonly now: () => number,
    private readonly onFailure: (name: string, error: unknown) => void,
    private readonly ask: Lookup = systemLookup,
  ) {}

  /**
   * Returns the cached address and refreshes it in the background if it is stale. If the result is undefined, the
   * caller can drop the datagram, because gossip is retransmitted anyway.
   */
  resolve(name: string): string | undefined {
    const known = this.names.get(name) ?? this.add(name);
    if (!this.busy && this.now() >= known.askAgainAt) {
      this.busy = true;
      void this.refresh(name, known);
    }
    return known.address;
  }

  private async refresh(name: string, known: Name): Promise<void> {
    try {
      known.address = await this.ask(name, this.family);
      known.askAgainAt = this.now() + FRESH_MS;
    } catch (error) {
      known.askAgainAt = this.now() + RETRY_MS;
      this.onFailure(name, error);
    } finally {
      this.busy = false;
    }
  }

  private add(name: string): Name {
    const [oldest] = this.names.keys();
    if (this.names.size >= MAX_NAMES && oldest !== undefined) this.names.delete(oldest);
    const fresh: Name = { address: undefined, askAgainAt: -Infinity };
    this.names.set(name, fresh);
    return fresh;
  }
}
