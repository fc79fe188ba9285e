import { formatAddress } from '../../src/discovery/address';
import { openUdpSocket, type DatagramSocket, type OpenSocket } from '../../src/discovery/udp-socket';

export interface CapturedDatagram {
  readonly datagram: Buffer;
  readonly from: string;
  readonly to: string;
}

/** Real UDP on loopback with fault injection: it can partition nodes, drop datagrams and observe the traffic. */
export class Network {
  /** Decides which arriving datagrams are dropped. */
  shouldDrop: (carried: CapturedDatagram) => boolean = () => false;
  /** Called for every arriving datagram, whether it is dropped or not. */
  onArrival: (carried: CapturedDatagram) => void = () => undefined;

  readonly open: OpenSocket = async (...options) => {
    const socket = await openUdpSocket(...options);
    const to = formatAddress(socket.bound);
    const wrapped: DatagramSocket = {
      bound: socket.bound,
      send: (datagram, host) => socket.send(datagram, host),
      resolve: (host) => socket.resolve(host),
      close: () => socket.close(),
      onDatagram: (handler) => {
        socket.onDatagram((datagram, from) => {
          this.onArrival({ datagram, from, to });
          if (!this.shouldDrop({ datagram, from, to })) handler(datagram, from);
        });
      },
    };
    return wrapped;
  };

  /** Partitions the given nodes from all other nodes. */
  cutOff(...group: string[]): void {
    this.shouldDrop = ({ from, to }) => group.includes(from) !== group.includes(to);
  }

  heal(): void {
    this.shouldDrop = () => false;
  }
}
