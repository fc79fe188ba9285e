/**
 * Counts client connections. A connection is charged to the caller that makes the first authenticated call on it. The
 * address is not enough for this, because an operator may share an address with a caller that has exhausted its limit.
 * Before that first call, the connection is unclaimed. An unclaimed connection may use any free slot, and is closed
 * when a newer connection needs the slot.
 */
import { type Socket } from 'node:net';
import { descriptorBudget } from '../../platform/descriptor-budget';
import { OPERATOR_RESERVE, type Quotas } from './quotas';
import { type Usage } from './usage';

/**
 * Number of unclaimed connections that are allowed beyond the limits. They let the node answer health checks and tell
 * callers why they are refused.
 */
export const SPARE_CONNECTIONS = Math.min(256, descriptorBudget().pendingSockets);

export interface Connection {
  /** The client's IP address. */
  readonly address: string;
  readonly socket: Socket;
  /** The usage counters that this connection is charged to. Undefined until a caller has claimed the connection. */
  owners: readonly Usage[] | undefined;
}

export class Connections {
  private connectionCount = 0;
  /** Unclaimed connections, least recently used first. The per-address sets have the same order. */
  private readonly unclaimedConnections = new Set<Connection>();
  private readonly unclaimedByAddress = new Map<string, Set<Connection>>();

  constructor(
    private readonly quotas: Quotas,
    private readonly onDropped: (connection: Connection) => void,
  ) {}

  add(socket: Socket): Connection {
    const address = socket.remoteAddress?.replace(/^::ffff:/, '') ?? 'unknown';
    const connection: Connection = { address, socket, owners: undefined };
    // A socket that is already destroyed may never emit `close`.
    if (socket.destroyed) return connection;
    this.makeSpace(address);
    this.connectionCount++;
    this.addUnclaimed(connection);
    socket.once('close', () => this.remove(connection));
    return connection;
  }

  /** Assigns an unclaimed connection to `owners`, which must each have a free slot. */
  claim(connection: Connection, owners: readonly Usage[]): void {
    if (!this.removeUnclaimed(connection)) return;
    connection.owners = owners;
    for (const usage of owners) usage.connections++;
  }

  /** Marks an unclaimed connection as recently used, so that it is the last one to be dropped. */
  touch(connection: Connection): void {
    if (this.removeUnclaimed(connection)) this.addUnclaimed(connection);
  }

  private makeSpace(address: string): void {
    const { caller, node } = this.quotas;
    const sameAddress = this.unclaimedByAddress.get(address);
    const isAddressFull = sameAddress !== undefined && sameAddress.size >= caller.connections + SPARE_CONNECTIONS;
    const isNodeFull = this.connectionCount >= Math.ceil(node.connections * (1 + OPERATOR_RESERVE)) + SPARE_CONNECTIONS;
    if (!isAddressFull && !isNodeFull) return;
    const [oldest] = isAddressFull ? sameAddress : this.unclaimedConnections;
    if (oldest === undefined) return;
    this.remove(oldest);
    oldest.socket.destroy();
    this.onDropped(oldest);
  }

  private remove(connection: Connection): void {
    if (this.removeUnclaimed(connection) || connection.owners) this.connectionCount--;
    for (const usage of connection.owners ?? []) usage.connections--;
    connection.owners = undefined;
  }

  private addUnclaimed(connection: Connection): void {
    this.unclaimedConnections.add(connection);
    const sameAddress = this.unclaimedByAddress.get(connection.address) ?? new Set();
    this.unclaimedByAddress.set(connection.address, sameAddress.add(connection));
  }

  /**
   * Removes a connection from the set of unclaimed connections.
   * @returns whether the connection was open and unclaimed
   */
  private removeUnclaimed(connection: Connection): boolean {
    if (!this.unclaimedConnections.delete(connection)) return false;
    const sameAddress = this.unclaimedByAddress.get(connection.address);
    sameAddress?.delete(connection);
    if (sameAddress?.size === 0) this.unclaimedByAddress.delete(connection.address);
    return true;
  }
}
