/**
 * Looks up host names so that a slow or dead name delays no other. The system's resolver blocks a thread of libuv's
 * pool until the name server answers, a lookup cannot be cancelled, and libuv gives lookups only half of its threads.
 * Connection attempts that each start their own lookup therefore build a queue in which all other names wait.
 */
import { ADDRCONFIG, lookup, type LookupAddress } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { threadPoolSize } from './tuning/thread-pool';
import { setRecent } from './values';
import { waitAtMost } from './waiting';

/** A lookup that takes longer than this is slow, and its callers get the name's previous result. */
const SLOW_LOOKUP_MS = 500;
/** How long addresses are used while the name server fails. RFC 8767 suggests one to three days. */
const MAX_STALE_MS = 24 * 3_600_000;
const MAX_NAMES = 4_096;

/**
 * How long a socket waits for one address of a name before it tries the next. Node.js abandons the attempt after
 * 250 ms, so a distant host is unreachable if its last address has no route (nodejs/node#54359). This time also covers
 * one lost packet, and leaves the next address some of the shortest connection timeout, which is 2 seconds.
 */
export const ADDRESS_ATTEMPT_MS = 1_500;

type Addresses = readonly LookupAddress[];
/** Returns the addresses that a socket may use. It throws rather than return none. */
export type AddressFilter = (name: string, addresses: Addresses) => Addresses;
type Result = { readonly addresses: Addresses } | { readonly error: Error };

export interface SocketOptions {
  readonly lookup: LookupFunction;
  readonly autoSelectFamilyAttemptTimeout: number;
}

interface NameState {
  lastGood?: { readonly addresses: Addresses; readonly at: number } | undefined;
  /** The result of the last lookup, if that lookup was slow. */
  slowResult?: Result | undefined;
  pending?: { readonly result: Promise<Result>; readonly since: number } | undefined;
}

export interface NameLookupOptions {
  /** Resolves to at least one address, or rejects with an error of `dns.lookup`. */
  readonly lookUp: (name: string) => Promise<Addresses>;
  /** Milliseconds on a monotonic clock. */
  readonly now: () => number;
  /** How many names that were slow last time may be looked up at once. */
  readonly maxSlowLookups: () => number;
}

/** Runs at most one lookup per name. It is no cache: a name server that answers promptly is always believed. */
export class NameLookup {
  private readonly names = new Map<string, NameState>();
  private slowLookups = 0;
  private readonly waitingSlowLookups: (() => void)[] = [];

  constructor(private readonly options: NameLookupOptions) {}

  /**
   * Resolves to the addresses of a name. While the name server is slow or fails, these are the last good addresses.
   * Rejects with the lookup's error if there are none, or if the name server says that the name does not exist.
   */
  async addressesOf(name: string): Promise<Addresses> {
    const state = this.names.get(name) ?? {};
    setRecent(this.names, name, state, MAX_NAMES);
    const pending = (state.pending ??= { result: this.refresh(name, state), since: this.options.now() });
    const previous = this.lastGood(state) ?? (state.slowResult && 'error' in state.slowResult && state.slowResult);
    const patienceMs = pending.since + SLOW_LOOKUP_MS - this.options.now();
    const result = previous ? ((await waitAtMost(pending.result, patienceMs)) ?? previous) : await pending.result;
    if ('error' in result) throw result.error;
    return result.addresses;
  }

  /** The options of `net.connect` for every outbound connection. */
  readonly socketOptions = this.socketOptionsFor((_, addresses) => addresses);

  /** Like `socketOptions`, but sockets get only the addresses that pass the filter. */
  socketOptionsFor(filter: AddressFilter): SocketOptions {
    return { lookup: this.lookupFunction(filter), autoSelectFamilyAttemptTimeout: ADDRESS_ATTEMPT_MS };
  }

  private lookupFunction(select: AddressFilter): LookupFunction {
    return (name, { all }, callback) => {
      this.addressesOf(name)
        .then((addresses) => select(name, addresses))
        .then(
          (addresses) => {
            const { address, family } = addresses[0]!;
            if (all === true) callback(null, [...addresses]);
            else callback(null, address, family);
          },
          // Sockets add their own details to the error, which other callers share.
          (error: Error) => callback(Object.assign(new Error(error.message), error), '', 0),
        );
    };
  }

  private lastGood({ lastGood }: NameState): Result | undefined {
    return lastGood && this.options.now() - lastGood.at < MAX_STALE_MS ? lastGood : undefined;
  }

  private async refresh(name: string, state: NameState): Promise<Result> {
    const { lookUp, now } = this.options;
    const wasSlow = state.slowResult !== undefined;
    if (wasSlow) await this.takeSlowSlot();
    const startedAt = now();
    const result = await lookUp(name).then(
      (addresses): Result => ({ addresses }),
      (error: Error): Result => ({ error }),
    );
    if (wasSlow) this.releaseSlowSlot();
    state.pending = undefined;
    state.slowResult = now() - startedAt > SLOW_LOOKUP_MS ? result : undefined;
    if ('addresses' in result) state.lastGood = { addresses: result.addresses, at: now() };
    // The address of a deleted name may already belong to someone else.
    else if ((result.error as NodeJS.ErrnoException).code === 'ENOTFOUND') state.lastGood = undefined;
    return this.lastGood(state) ?? result;
  }

  private async takeSlowSlot(): Promise<void> {
    if (this.slowLookups < this.options.maxSlowLookups()) this.slowLookups += 1;
    else await new Promise<void>((resolve) => this.waitingSlowLookups.push(resolve));
  }

  private releaseSlowSlot(): void {
    const next = this.waitingSlowLookups.shift();
    if (next) next();
    else this.slowLookups -= 1;
  }
}

function systemLookup(hints: number): NameLookup {
  return new NameLookup({
    lookUp: (name) =>
      new Promise((resolve, reject) =>
        lookup(name, { all: true, hints }, (error, addresses) => (error ? reject(error) : resolve(addresses))),
      ),
    now: () => performance.now(),
    // Half of the threads that may look up names stay free for the names that answer.
    maxSlowLookups: () => Math.max(1, Math.floor(threadPoolSize() / 4)),
  });
}

/** Like `net.connect`, this omits the IP version for which the machine has only a loopback address. */
export const systemNames = systemLookup(ADDRCONFIG);

/** Returns the addresses of both IP versions, as gRPC's own resolver does. */
export const systemNamesOfAllFamilies = systemLookup(0);
