'use strict';

/**
 * Runs in the network namespace of the bridge, opens sockets there, and hands them to its parent. A socket stays in the
 * namespace where it was opened, so the test reaches the private network without a link to this machine's own.
 */
const { createSocket } = require('node:dgram');
const { connect, createServer, isIPv6 } = require('node:net');

/** Each function opens a socket, and calls `ready` when it can be handed over. */
const OPENERS = {
  connection: (host, port, ready) => connect({ host, port, noDelay: true }, ready),
  listener: (host, port, ready) => createServer().listen(port, host, ready),
  datagrams: (host, port, ready) => createSocket(isIPv6(host) ? 'udp6' : 'udp4').bind(port, host, ready),
};

/** @param {{ id: number, kind: keyof typeof OPENERS, address: string, port: number }} request */
function open({ id, kind, address, port }) {
  const socket = OPENERS[kind](address, port, () =>
    // Node.js closes its own copy only of a connection. Any other copy would take a share of the traffic.
    process.send({ id }, socket, () => kind === 'connection' || socket.close()),
  );
  socket.on('error', (error) => process.send({ id, error: error.message }));
}

process.on('message', open);
process.on('disconnect', () => process.exit());
process.send({ id: 0 });
