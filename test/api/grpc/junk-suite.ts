/**
 * Fuzz test: no message, whatever its bytes, may crash the process or leave a call without a response.
 *
 * A failure prints its seed. To reproduce it: API_SEED=… npx jest test/api/grpc/ledger-calls
 */
import { connect as connectHttp2, constants, type ClientHttp2Session, type IncomingHttpHeaders } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { gzipSync } from 'node:zlib';
import { type Client, type ServiceError, status } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { call, GrpcTestServer } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { junkOf } from '../junk-bytes';

const { Produce } = clientDefinition('log.v1.Log');

let port: SingleNodePort;
let api: GrpcTestServer;
let log: Client;
let session: ClientHttp2Session;

/** Adds the gRPC length prefix to a message (gRPC over HTTP/2, Length-Prefixed-Message). */
function framed(message: Buffer, compressed = 0): Buffer {
  const head = Buffer.alloc(5);
  head[0] = compressed;
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

interface Answer {
  readonly status: number;
  readonly message: string;
  readonly http: number;
}

/** Makes a call from raw bytes and returns its status, or -1 if the stream was reset. */
function rawCall(path: string, body: Buffer, headers: Record<string, string> = {}): Promise<Answer> {
  return new Promise((resolve) => {
    const stream = session.request({
      [constants.HTTP2_HEADER_METHOD]: 'POST',
      [constants.HTTP2_HEADER_PATH]: path,
      [constants.HTTP2_HEADER_TE]: 'trailers',
      [constants.HTTP2_HEADER_CONTENT_TYPE]: 'application/grpc',
      ...headers,
    });
    let found: IncomingHttpHeaders = {};
    const keep = (received: IncomingHttpHeaders): void => {
      found = { ...found, ...received };
    };
    stream.on('response', keep);
    stream.on('trailers', keep);
    stream.on('error', () => undefined);
    stream.on('close', () =>
      resolve({
        status: Number(found['grpc-status'] ?? -1),
        message: [found['grpc-message'] ?? ''].flat().join(),
        http: Number(found[':status'] ?? 0),
      }),
    );
    stream.resume();
    stream.end(body);
  });
}

const METHODS = [
  '/log.v1.Log/Produce',
  '/log.v1.Log/Consume',
  '/log.v1.Log/ProduceStream',
  '/log.v1.Log/GetServers',
  '/ledger.v1.Ledger/CreateLedgers',
  '/ledger.v1.Ledger/OpenAccounts',
  '/ledger.v1.Ledger/CreateTransfers',
  '/ledger.v1.Ledger/GetAccount',
  '/ledger.v1.Ledger/GetBalance',
  '/ledger.v1.Ledger/GetBalances',
  '/ledger.v1.Ledger/GetTransfer',
  '/ledger.v1.Ledger/ListAccounts',
  '/ledger.v1.Ledger/SubmitBatches',
  '/cluster.v1.Cluster/Status',
  '/cluster.v1.Cluster/TransferLeadership',
  '/grpc.health.v1.Health/Check',
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
];

/** A few random messages happen to be valid, such as the empty one. */
const STATUSES_OF_VALID_MESSAGES: number[] = [status.OK, status.NOT_FOUND, status.OUT_OF_RANGE];

describe('junk', () => {
  beforeEach(async () => {
    port = new SingleNodePort();
    port.createUsd({ autoOpen: true, noMinimum: true });
    api = await new GrpcTestServer(port).listen();
    log = api.client('log.v1.Log');
    session = connectHttp2(`http://${api.address}`);
  });

  afterEach(async () => {
    // Whatever was sent, the server must still serve the next caller.
    const { response } = await call(log, Produce, { record: { value: Buffer.from('x') } });
    expect(Number(response.offset)).toBeGreaterThanOrEqual(0);
    session.destroy();
    await api.close();
    expect(api.unexpectedErrors.errors).toEqual([]);
  });

  describe('messages of random bytes', () => {
    test.each(METHODS)('%s answers each of them', async (path) => {
      const junk = junkOf(path);
      const answers = await Promise.all(
        Array.from({ length: 60 }, () => rawCall(path, framed(junk.bytes(junk.below(80))))),
      );
      // grpc-js decodes the requests of the standard services, and reports a failure as the gRPC specification says.
      const refusal: number = path.startsWith('/grpc.') ? status.INTERNAL : status.INVALID_ARGUMENT;
      const others = answers.filter((answer) => answer.status !== refusal);
      expect(others.filter((answer) => !STATUSES_OF_VALID_MESSAGES.includes(answer.status))).toEqual([]);
      expect(others.length).toBeLessThan(answers.length / 2);
    });

    test.each(METHODS)('%s responds to frames that are not valid messages', async (path) => {
      const junk = junkOf(path);
      const statusOf = async (body: Buffer) => (await rawCall(path, body, { 'grpc-encoding': 'gzip' })).status;
      // An incomplete frame is no message. A stream may end without one, but a unary call may not.
      const withoutMessage = /(Stream|Batches|Info)$/.test(path) ? status.OK : status.UNIMPLEMENTED;
      const cases: [Buffer, number][] = [
        [Buffer.alloc(0), withoutMessage],
        [Buffer.from([0]), withoutMessage],
        [framed(junk.bytes(30)).subarray(0, 5 + junk.below(30)), withoutMessage],
        [Buffer.from([9, 0, 0, 0, 0]), await statusOf(framed(Buffer.alloc(0)))],
        [Buffer.from([0, 255, 255, 255, 255]), status.RESOURCE_EXHAUSTED],
        [Buffer.concat([Buffer.from([0, 127]), junk.bytes(30)]), status.RESOURCE_EXHAUSTED],
        [framed(Buffer.alloc(0), 1), status.INTERNAL],
        [framed(Buffer.from('not gzip'), 1), status.INTERNAL],
      ];
      expect(await Promise.all(cases.map(([body]) => statusOf(body)))).toEqual(cases.map(([, expected]) => expected));
    });
  });

  describe('a client error', () => {
    test('of encoding is INVALID_ARGUMENT and says where', async () => {
      const answer = await rawCall('/log.v1.Log/Produce', framed(Buffer.from([0x0a, 0x04, 0x0a, 0x09, 1, 2])));
      expect(answer.status).toBe(status.INVALID_ARGUMENT);
      expect(decodeURI(answer.message)).toContain('record.value is cut off');
    });

    test('of text that is not UTF-8 is INVALID_ARGUMENT', async () => {
      const account = Buffer.from([0x0a, 0x02, 0x41, 0xff]);
      const answer = await rawCall('/ledger.v1.Ledger/GetBalance', framed(account));
      expect(answer).toMatchObject({
        status: status.INVALID_ARGUMENT,
        message: expect.stringContaining('UTF-8') as string,
      });
    });

    test('in the method is UNIMPLEMENTED, whatever its name', async () => {
      for (const path of [
        '/',
        '/x',
        '/log.v1.Log/',
        '/log.v1.Log/Nope',
        '/ledger.v1.Ledger/WatchNothing',
        '/%ff/%00',
        '/é/ü',
      ]) {
        expect((await rawCall(path, framed(Buffer.alloc(0)))).status).toBe(status.UNIMPLEMENTED);
      }
    });

    test('in the content type is HTTP 415', async () => {
      const answer = await rawCall('/log.v1.Log/Produce', framed(Buffer.alloc(0)), { 'content-type': 'text/plain' });
      expect(answer.http).toBe(415);
    });

    test.each(['', '5', 'S', '-1S', '99999999H', '1e3S', '0n', '5S5S'])(
      'in the timeout %j is answered',
      async (timeout) => {
        const answer = await rawCall('/log.v1.Log/GetServers', framed(Buffer.alloc(0)), { 'grpc-timeout': timeout });
        // grpc-js takes the first number with a unit that it finds, and that deadline may pass.
        expect(/\d[HSn]/.test(timeout) ? [status.OK, status.DEADLINE_EXCEEDED] : [status.INTERNAL]).toContain(
          answer.status,
        );
      },
    );

    test('in metadata is answered', async () => {
      const headers = {
        'x-bin': '!!!not base64!!!',
        'trace-bin': 'a,b,c',
        'x!y': '\u00e9',
        'grpc-accept-encoding': '\u00ff',
      };
      const answer = await rawCall('/log.v1.Log/GetServers', framed(Buffer.alloc(0)), headers);
      expect(answer.status).toBe(status.OK);
    });

    test('of a message that decompresses beyond the limit is RESOURCE_EXHAUSTED', async () => {
      const bomb = gzipSync(Buffer.alloc(64 * 1024 * 1024));
      const answer = await rawCall('/log.v1.Log/Produce', framed(bomb, 1), { 'grpc-encoding': 'gzip' });
      expect(answer.status).toBe(status.RESOURCE_EXHAUSTED);
    });

    test('of two messages in a unary call gets a response', async () => {
      const twice = Buffer.concat([framed(Buffer.alloc(0)), framed(Buffer.alloc(0))]);
      expect((await rawCall('/log.v1.Log/GetServers', twice)).status).toBe(status.UNIMPLEMENTED);
    });
  });

  describe('connections that do not speak HTTP/2', () => {
    /** A server that quickly closes connections that do not answer its pings. */
    let strict: GrpcTestServer;

    beforeEach(async () => {
      strict = await new GrpcTestServer(port, { keepaliveMs: 300 }).listen();
    });

    afterEach(async () => {
      while (!(await serves(strict)));
      await strict.close();
      expect(strict.unexpectedErrors.errors).toEqual([]);
    });

    /** Returns false if a slow machine missed a ping, in which case the caller must retry. */
    async function serves(one: GrpcTestServer): Promise<boolean> {
      try {
        await call(one.client('log.v1.Log'), Produce, { record: { value: Buffer.from('x') } });
        return true;
      } catch (error) {
        if ((error as ServiceError).code === status.UNAVAILABLE) return false;
        throw error;
      }
    }

    /** Resolves when the server has closed the connection. This side never closes it first. */
    function sendRaw(bytes: Buffer): Promise<void> {
      return new Promise((resolve) => {
        const socket: Socket = connect(strict.port, '127.0.0.1', () => socket.write(bytes));
        socket.on('error', () => undefined);
        socket.on('close', () => resolve());
        socket.resume();
      });
    }

    test('are closed', async () => {
      const junk = junkOf('connections');
      await Promise.all(Array.from({ length: 50 }, () => sendRaw(junk.bytes(1 + junk.below(200)))));
    });

    test('are also closed in the middle of a session', async () => {
      const junk = junkOf('frames');
      const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0', 'latin1');
      await Promise.all(
        Array.from({ length: 50 }, () => sendRaw(Buffer.concat([preface, junk.bytes(1 + junk.below(200))]))),
      );
    });

    test('are closed if they fall silent at any byte', async () => {
      const preface = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0', 'latin1');
      await Promise.all(Array.from({ length: preface.length }, (_, i) => sendRaw(preface.subarray(0, i))));
    });
  });
});
