/** The echo server for measuring the upper limits of gRPC. It runs in its own process, as a node does. */
import { createServer, type AddressInfo } from 'node:net';
import {
  Server,
  ServerCredentials,
  type sendUnaryData,
  type ServerDuplexStream,
  type ServerUnaryCall,
} from '@grpc/grpc-js';
import { ECHO } from './echo-methods';

const server = new Server({ 'grpc-node.flow_control_window': 16 * 1024 * 1024, 'grpc.enable_channelz': 0 });
server.addService(ECHO, {
  unary: (call: ServerUnaryCall<Buffer, Buffer>, callback: sendUnaryData<Buffer>) => callback(null, call.request),
  // Send a short response to each long message, as a node does for a batch of rows.
  stream: (call: ServerDuplexStream<Buffer, Buffer>) => {
    call.on('data', (message: Buffer) => call.write(message.subarray(0, 64)));
    call.on('end', () => call.end());
  },
});
const injector = server.createConnectionInjector(ServerCredentials.createInsecure());
const listener = createServer((socket) => injector.injectConnection(socket));
listener.listen(0, '127.0.0.1', () => process.send?.((listener.address() as AddressInfo).port));

// Exit when the benchmark process exits.
process.on('disconnect', () => process.exit(0));
