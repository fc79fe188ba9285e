/** Bare echo servers, which show the most that a Node.js server can answer over each protocol. */
import { runClosedLoop } from '../../src/bench/load/closed-loop';
import { ECHO } from '../ceilings/echo-methods';
import { startEchoServer } from '../ceilings/server-process';
import { grpcClient, unary } from '../load/grpc-calls';
import { httpBalanceCall, HttpClient, httpTransferCall } from '../load/http-calls';
import { VALUE_BYTES } from '../load/load';
import { type Peer } from './peer';

export const grpcEcho: Peer = {
  title: 'grpc-js echo server',
  async start({ signal }) {
    const server = await startEchoServer('grpc');
    const client = grpcClient(server.address);
    const request = Buffer.alloc(VALUE_BYTES, 'x');
    const call = async (): Promise<number> => {
      await unary(client, ECHO.unary, request);
      return 1;
    };
    return {
      async prepare({ inFlight }) {
        return (seconds) => runClosedLoop({ inFlight, seconds, signal, call });
      },
      async close() {
        client.close();
        server.stop();
      },
    };
  },
};

export const httpEcho: Peer = {
  title: 'node:http echo server',
  async start({ accounts, signal }) {
    const server = await startEchoServer('http');
    const client = new HttpClient(server.address);
    const names = Array.from({ length: accounts }, (_, i) => `bench:0123456789abcdef:${i}`);
    return {
      async prepare({ operation, inFlight }) {
        const call = (operation === 'post' ? httpTransferCall : httpBalanceCall)(client, names);
        return (seconds) => runClosedLoop({ inFlight, seconds, signal, call }).finally(() => client.disconnect());
      },
      close: async () => server.stop(),
    };
  },
};
