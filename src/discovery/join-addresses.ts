import { randomInt } from 'node:crypto';

/** The answer from a join address. */
export interface AddressAnswer {
  readonly address: string;
  /** Address that the answering node uses for itself. It can differ from `address`, for example if that is a host name. */
  readonly gossipAddr: string;
  /** The answering node's cluster id. Empty if it has no cluster yet. */
  readonly clusterId: string;
}

/** Lowest sequence number used here. SWIM's own probes have smaller numbers, so the two cannot collide. */
const MIN_SEQUENCE_NUMBER = 2 ** 49;
const SEQUENCE_NUMBER_RANGE = 2 ** 47;

/**
 * Determines which node and cluster is at each join address. The sender address in a datagram does not prove that, so
 * each address is pinged with a random sequence number, which only the node that received the ping can return.
 */
export class JoinAddresses {
  private readonly addressBySequenceNumber = new Map<number, string>();
  private readonly latest = new Map<string, AddressAnswer>();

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
    this.latest.set(address, { address, gossipAddr, clusterId });
    return true;
  }

  /** Returns the last answer from each address. Addresses that never answered are omitted. */
  answers(): readonly AddressAnswer[] {
    return [...this.latest.values()];
  }
}
