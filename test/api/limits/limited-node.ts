/**
 * A gRPC and an HTTP server that share a limiter. Each caller's access token is its name, and only `root` is an
 * operator.
 */
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { type MethodDefinition } from '@grpc/grpc-js';
import { Limiter, type LimiterOptions } from '../../../src/service/limits/limiter';
import { systemClock } from '../../../src/platform/environment';
import { Admission } from '../../../src/security/admission';
import { Authentication } from '../../../src/security/authentication';
import { ACTIONS } from '../../../src/security/permissions/objects';
import { Policy } from '../../../src/security/permissions/policy';
import { NO_POLICY } from '../../../src/security/permissions/policy-source';
import { Permissions } from '../../../src/security/permissions/permissions';
import { GrpcTestServer, HttpTestServer, withoutAccessControl } from '../../support/api-servers';
import { SingleNodePort } from '../../support/single-node-port';
import { framed, RawCall, type RawStatus } from '../grpc/raw-call';
import { eventually } from '../../support/until';

type Method<Request> = Pick<MethodDefinition<Request, unknown>, 'path' | 'requestSerialize'>;

/** By default the client resets its own streams while it has 10 MB to send. */
const SESSION_OPTIONS = { maxSessionMemory: 1000 };

export class LimitedNode {
  readonly port = new SingleNodePort();
  readonly limiter: Limiter;
  /** Callers whose access token is valid. */
  readonly callers = new Set(['a', 'b', 'c', 'root']);
  private grpc!: GrpcTestServer;
  private http!: HttpTestServer;
  private readonly sessions = new Map<string, ClientHttp2Session>();
  private readonly sockets: Socket[] = [];

  constructor(options: LimiterOptions) {
    this.limiter = new Limiter(options);
    this.port.createUsd({ autoOpen: true, noMinimum: true });
  }

  async listen(credentials: 'required' | 'none' = 'required'): Promise<this> {
    const admission = credentials === 'none' ? withoutAccessControl() : this.admission();
    const { port, limiter } = this;
    this.grpc = await new GrpcTestServer(port, { admission, limiter, limits: { timeoutMs: 60_000 } }).listen();
    this.http = await new HttpTestServer(port, { admission, limiter }).listen();
    return this;
  }

  private admission(): Admission {
    const lines = [...this.callers].flatMap((name) =>
      ACTIONS.filter((action) => action !== 'admin' || name === 'root').map((action) => `p, ${name}, *, ${action}`),
    );
    const granted = new Permissions(Policy.parse(lines.join('\n')));
    const find = (subject: string) => (this.callers.has(subject) ? ({ subject, by: 'key' } as const) : undefined);
    return new Admission({
      authentication: new Authentication({
        tls: false,
        isRequired: () => true,
        keys: { find, hasName: (name) => this.callers.has(name) },
      }),
      policy: { ...NO_POLICY, permissions: () => granted },
      clock: systemClock,
      log: { warn: () => undefined },
    });
  }

  /**
   * Starts a call.
   * @param who the caller, optionally with a connection name, as in `a` or `a/2`; `-` has no access token
   */
  begin(who: string, path: string, headers: Readonly<Record<string, string>> = {}): RawCall {
    let session = this.sessions.get(who);
    if (!session) this.sessions.set(who, (session = connectHttp2(`http://${this.grpc.address}`, SESSION_OPTIONS)));
    return new RawCall(session, path, { ...tokenOf(who), ...headers });
  }

  /** Sends one request, and leaves the response unread. */
  send<Request>(who: string, method: Method<Request>, request: Request): RawCall {
    const call = this.begin(who, method.path);
    call.stream.end(framed(method.requestSerialize(request)));
    return call;
  }

  ask<Request>(who: string, method: Method<Request>, request: Request): Promise<RawStatus> {
    return this.send(who, method, request).read().status;
  }

  disconnect(who: string): void {
    this.sessions.get(who)?.destroy();
    this.sessions.delete(who);
  }

  /** Opens a connection and sends `text`. Nothing is read until `received` is called. */
  socket(
    text: string,
    server: 'grpc' | 'http' = 'http',
  ): { socket: Socket; received: (part: RegExp) => Promise<string> } {
    const socket = connect(this[server].port, '127.0.0.1').on('error', () => undefined);
    socket.write(text);
    this.sockets.push(socket);
    let read: string | undefined;
    const received = async (part: RegExp): Promise<string> => {
      if (read === undefined) socket.on('data', (data: Buffer) => (read += data.toString()));
      read ??= '';
      await eventually(`a response like ${part}`, () => part.test(read ?? ''));
      return read;
    };
    return { socket, received };
  }

  /** Resolves to the head of the response, and leaves the connection open. */
  get(who: string, path: string): Promise<string> {
    return this.socket(head(who, `GET ${path}`)).received(/\r\n\r\n/);
  }

  /** Checks that all quotas are released once the callers have disconnected. */
  async close(): Promise<void> {
    for (const one of [...this.sessions.values(), ...this.sockets]) one.destroy();
    const { node } = this.limiter;
    await eventually('all quotas to be returned', () =>
      [node.connections, node.calls, node.streams, node.bufferBytes, node.waiting].every((used) => used === 0),
    );
    await Promise.all([this.grpc.close(), this.http.close()]);
    expect([...this.grpc.unexpectedErrors.errors, ...this.http.unexpectedErrors.errors]).toEqual([]);
  }
}

function tokenOf(who: string): Record<string, string> {
  return who.startsWith('-') ? {} : { authorization: `Bearer ${who.split('/')[0]}` };
}

/** Builds the request line and headers of an HTTP request. */
export function head(who: string, line: string, headers: Readonly<Record<string, string | number>> = {}): string {
  const lines = Object.entries({ host: 'localhost', ...tokenOf(who), ...headers }).map((pair) => pair.join(': '));
  return `${line} HTTP/1.1\r\n${lines.join('\r\n')}\r\n\r\n`;
}
