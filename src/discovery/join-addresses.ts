import { randomInt } from 'node:crypto';

/** The answer from a join address. */
export interface AddressAnswer {
  readonly address: string;
  /**
   * Address that the answering node uses for itself. This can differ from `address`, for example if `address` is a host
   * name.
   */
  readonly gossipAddr: string;
  /** The answering node's cluster id. Empty if it has no cluster yet. */
  readonly clusterId: string;
}

/**
 * The lowest sequence number for pings to join addresses. SWIM's own probes use smaller numbers, so the two kinds of
 * ping never share a number.
 */
const MIN_SEQUENCE_NUMBER = 2 ** 49;
const SEQUENCE_NUMBER_RANGE = 2 ** 47;

/** Whether a ping with this number asks who is at a join address. */
export function isJoinPing(number: number): boolean {
  return number >= MIN_SEQUENCE_NUMBER;
}

/** Names the usual reasons why join addresses do not answer. Returns undefined if there are no such addresses. */
export function silentAddressesText(addresses: readonly string[]): string | undefined {
  if (addresses.length === 0) return undefined;
  return (
    `no gossip comes from ${addresses.join(', ')}. --start-join-addrs takes a node's gossip address (its --bind-addr, ` +
    'with port 8301 by default), not its gRPC or HTTP port. Gossip needs UDP in both directions, and the same ' +
    '--cluster-name and --encrypt-key-file on all nodes'
  );
}

/**
 * Determines which node and cluster is at each join address. The sender address in a datagram does not prove who is at
 * a join address. So each address is pinged with a random sequence number, and only the node that received the ping can
 * return that number.
 */
export class JoinAddresses {
  private readonly addressBySequenceNumber = new Map<number, string>();
  private readonly latestAnswers = new Map<string, AddressAnswer>();

  constructor(
    addresses: readonly string[],
    private readonly ping: (number: number, address: string) => void,
  ) {
    for (const address of new Set(addresses))
      this.addressBySequenceNumber.set(MIN_SEQUENCE_NUMBER + randomInt(SEQUENCE_NUMBER_RANGE), address);
  }

  pingAll(): void {
    for (const [number, address] of this.addressBySequenceNumber) this.ping(number, address);
  }

  /**
   * Records an ack.
   * @returns false if the number belongs to one of SWIM's own probes
   */
  handleAck(number: number, gossipAddr: string, clusterId: string): boolean {
    const address = this.addressBySequenceNumber.get(number);
    if (address === undefined) return false;
    this.latestAnswers.set(address, { address, gossipAddr, clusterId });
    return true;
  }

  /** Returns the addresses that have never answered. */
  silent(): string[] {
    return [...this.addressBySequenceNumber.values()].filter((address) => !this.latestAnswers.has(address));
  }

  /** Returns the last answer from each address. Addresses that never answered are omitted. */
  answers(): readonly AddressAnswer[] {
    return [...this.latestAnswers.values()];
  }
}
