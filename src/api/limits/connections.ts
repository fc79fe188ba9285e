/**
 * Counts the connections of clients. A connection belongs to the caller of its first authenticated call, because an address alone
 * does not tell an operator from the caller who has exhausted the limit. Until then it is unclaimed: it may use any free slot, and
 * is closed when a newer connection needs that slot.
 */
import { type Socket } from 'node:net';
import { OPERATOR_RESERVE, type Quotas } from './quotas';
import { type Usage } from './usage';

/** Unclaimed connections beyond all limits. They serve health checks, and tell other callers why they are refused. */
export const SPARE_CONNECTIONS = 256;

export interface Connection {
  /** The client's IP address. */
  readonly address: string;
  readonly socket: Socket;
  /** The usages that count it; undefined while it is unclaimed. */
  owners: readonly Usage[] | undefined;
}

export class Connections {
  private total = 0;
  /** The least recently used one comes first, also in the sets of each address. */
  private readonly unclaimed = new Set<Connection>();
  private readonly unclaimedByAddress = new Map<string, Set<Connection>>();

  constructor(
    private readonly quotas: Quotas,
    private readonly onDropped: (connection: Connection) => void,
  ) {}

  add(socket: Socket): Connection {
    const address = socket.remoteAddress?.replace(/^::ffff:/, '') ?? 'unknown';
    const connection: Connection = { address, socket, owners: undefined };
    // A socket that is closed already may never report it.
    if (socket.destroyed) return connection;
    this.makeSpace(address);
    this.total++;
    this.list(connection);
    socket.once('close', () => this.remove(connection));
    return connection;
  }

  /** The caller has checked that `owners` have a free slot. */
  claim(connection: Connection, owners: readonly Usage[]): void {
    if (!this.unlist(connection)) return;
    connection.owners = owners;
    for (const usage of owners) usage.connections++;
  }

  /** Makes an unclaimed connection the last one to be dropped. */
  touch(connection: Connection): void {
    if (this.unlist(connection)) this.list(connection);
  }

  private makeSpace(address: string): void {
    const { caller, node } = this.quotas;
    const neighbours = this.unclaimedByAddress.get(address);
    const isAddressFull = neighbours !== undefined && neighbours.size >= caller.connections + SPARE_CONNECTIONS;
    const isNodeFull = this.total >= Math.ceil(node.connections * (1 + OPERATOR_RESERVE)) + SPARE_CONNECTIONS;
    if (!isAddressFull && !isNodeFull) return;
    const [oldest] = isAddressFull ? neighbours : this.unclaimed;
    if (oldest === undefined) return;
    this.remove(oldest);
    oldest.socket.destroy();
    this.onDropped(oldest);
  }

  private remove(connection: Connection): void {
    if (this.unlist(connection) || connection.owners) this.total--;
    for (const usage of connection.owners ?? []) usage.connections--;
    connection.owners = undefined;
  }

  private list(connection: Connection): void {
    this.unclaimed.add(connection);
    const neighbours = this.unclaimedByAddress.get(connection.address) ?? new Set();
    this.unclaimedByAddress.set(connection.address, neighbours.add(connection));
  }

  /** @returns whether it was unclaimed and open */
  private unlist(connection: Connection): boolean {
    if (!this.unclaimed.delete(connection)) return false;
    const neighbours = this.unclaimedByAddress.get(connection.address);
    neighbours?.delete(connection);
    if (neighbours?.size === 0) this.unclaimedByAddress.delete(connection.address);
    return true;
  }
}
