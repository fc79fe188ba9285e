import { createSocket, type Socket } from 'node:dgram';
import { once } from 'node:events';
import { isIP, isIPv6 } from 'node:net';
import { formatAddress, parseAddress, type Address } from './address';
import { messageOf } from '../platform/error-text';
import { systemNames, systemNamesOfAllFamilies } from '../platform/name-lookup';
import { NameResolver } from './name-resolver';

/** A socket for gossip datagrams. Sending never throws; a datagram that cannot be sent is simply lost. */
export interface DatagramSocket {
  /** The bound address with its actual port. */
  readonly bound: Address;
  send(datagram: Buffer, to: string): void;
  /** Returns the `ip:port` to which `send` would send now, or undefined if the host name has no address yet. */
  resolve(to: string): string | undefined;
  /** Sets the handler for incoming datagrams, replacing the previous one. */
  onDatagram(handler: (datagram: Buffer, from: string) => void): void;
  close(): Promise<void>;
}

export type OpenSocket = (
  bind: Address,
  monotonicMs: () => number,
  onError: (to: string, error: unknown) => void,
) => Promise<DatagramSocket>;

/** Opens a UDP socket on exactly this address. Rejects if the system cannot bind it. */
export const openUdpSocket: OpenSocket = async (bind, monotonicMs, onError) => {
  const family = isIPv6(bind.host) ? 6 : 4;
  const socket = createSocket(family === 6 ? 'udp6' : 'udp4');
  const listening = once(socket, 'listening');
  socket.bind(bind.port, bind.host);
  try {
    await listening;
  } catch (error) {
    socket.close();
    throw new Error(
      `gossip cannot bind to ${formatAddress(bind)}: ${messageOf(error)}; ` +
        'choose a free UDP address of this machine with --bind-addr',
      { cause: error },
    );
  }
  socket.on('error', (error) => onError(formatAddress(bind), error));
  // A machine without IPv6 networking still has `::1`.
  const lookup = bind.host === '::1' ? systemNamesOfAllFamilies : systemNames;
  return new UdpSocket(socket, new NameResolver(family, monotonicMs, onError, lookup), onError);
};

class UdpSocket implements DatagramSocket {
  readonly bound: Address;
  private handler: (datagram: Buffer, from: string) => void = () => undefined;
  private closed = false;

  constructor(
    private readonly socket: Socket,
    private readonly names: NameResolver,
    private readonly onError: (to: string, error: unknown) => void,
  ) {
    const { address, port } = socket.address();
    this.bound = { host: address, port };
    socket.on('message', (datagram, from) =>
      this.handler(datagram, formatAddress({ host: from.address, port: from.port })),
    );
  }

  send(datagram: Buffer, to: string): void {
    if (this.closed) return;
    const address = parseAddress(to);
    if (!address || address.port === 0) {
      this.onError(to, new Error(`"${to}" is not an address that a datagram can be sent to`));
      return;
    }
    const host = this.ipOf(address);
    if (host === undefined) return;
    this.socket.send(datagram, address.port, host, (error) => {
      if (error && !this.closed) this.onError(to, error);
    });
  }

  resolve(to: string): string | undefined {
    const address = parseAddress(to);
    const host = address && this.ipOf(address);
    return address && host !== undefined ? formatAddress({ host, port: address.port }) : undefined;
  }

  /** An IPv6 socket reaches an IPv4 address only in IPv6 notation. */
  private ipOf({ host }: Address): string | undefined {
    if (isIP(host) === 4 && isIPv6(this.bound.host)) return `::ffff:${host}`;
    return isIP(host) === 0 ? this.names.resolve(host) : host;
  }

  onDatagram(handler: (datagram: Buffer, from: string) => void): void {
    this.handler = handler;
  }

  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    const closed = once(this.socket, 'close');
    this.socket.close();
    await closed;
  }
}
