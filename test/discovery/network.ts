import { formatAddress } from '../../src/discovery/address';
import { openUdpSocket, type DatagramSocket, type OpenSocket } from '../../src/discovery/udp-socket';

export interface Carried {
  readonly datagram: Buffer;
  readonly from: string;
  readonly to: string;
}

/** Real UDP on loopback with fault injection: it can partition nodes, drop datagrams and observe the traffic. */
export class Network {
  /** Decides which arriving datagrams are dropped. */
  loses: (carried: Carried) => boolean = () => false;
  /** Called for every arriving datagram, whether it is dropped or not. */
  watches: (carried: Carried) => void = () => undefined;

  readonly open: OpenSocket = async (...options) => {
    const socket = await openUdpSocket(...options);
    const to = formatAddress(socket.bound);
    const wrapped: DatagramSocket = {
      bound: socket.bound,
      send: (datagram, host) => socket.send(datagram, host),
      close: () => socket.close(),
      onDatagram: (handler) => {
        socket.onDatagram((datagram, from) => {
          this.watches({ datagram, from, to });
          if (!this.loses({ datagram, from, to })) handler(datagram, from);
        });
      },
    };
    return wrapped;
  };

  /** Partitions the given nodes from all other nodes. */
  cutOff(...group: string[]): void {
    this.loses = ({ from, to }) => group.includes(from) !== group.includes(to);
  }

  heal(): void {
    this.loses = () => false;
  }
}
