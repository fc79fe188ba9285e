import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { freePorts } from '../../src/bench/free-ports';
import { errorMessage, int32, message, Messages, typeOf } from './wire';
import { until } from '../support/until';

/** A connection pooler in transaction mode, in front of a test's own server. */
export interface Pooler {
  /** The `postgres://…` URL of the same database, through the pooler. */
  readonly url: string;
  close(): Promise<void>;
}

/** Number of server sessions that all clients share. */
export const POOLED_SESSIONS = 4;

/** Each kind of pooler, with the reason to skip it if this machine cannot run it. */
export const POOLERS = [
  { kind: 'own', missing: undefined },
  { kind: 'PgBouncer', missing: pgBouncer() === undefined ? 'there is no program "pgbouncer" on PATH' : undefined },
];

export function startPooler(kind: string, url: string): Promise<Pooler> {
  return kind === 'own' ? TransactionPooler.start(url) : startPgBouncer(url);
}

const VERSION = 196_608;
/** The startup parameters that PgBouncer accepts. It refuses all others. */
const TRACKED = ['user', 'database', 'application_name', 'client_encoding', 'DateStyle', 'TimeZone'];

interface ServerSession {
  readonly socket: Socket;
  client: Socket | undefined;
}

/** Imitates PgBouncer with `pool_mode = transaction`: a client keeps a session until its transaction ends. */
class TransactionPooler implements Pooler {
  private readonly idle: ServerSession[] = [];
  private readonly waiting: ((session: ServerSession) => void)[] = [];
  private readonly sockets = new Set<Socket>();
  private opened = 0;

  private constructor(
    private readonly server: Server,
    private readonly target: URL,
  ) {}

  static async start(url: string): Promise<TransactionPooler> {
    const server = createServer();
    const pooler = new TransactionPooler(server, new URL(url));
    server.on('connection', (socket) => pooler.serve(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return pooler;
  }

  get url(): string {
    const url = new URL(this.target);
    url.port = String((this.server.address() as AddressInfo).port);
    return url.href;
  }

  async close(): Promise<void> {
    for (const socket of this.sockets) socket.destroy();
    await new Promise((resolve) => this.server.close(resolve));
  }

  private serve(client: Socket): void {
    this.track(client);
    const messages = new Messages(false);
    let isStarted = false;
    let session: Promise<ServerSession> | undefined;
    client.on('data', (piece) => {
      for (const whole of messages.add(piece)) {
        if (!isStarted) {
          isStarted = this.greet(client, whole);
          if (isStarted) messages.beginWithTypes();
        } else if (typeOf(whole) !== 'X') {
          session = this.sessionOf(client, session);
          void session.then(({ socket }) => socket.write(whole));
        }
      }
    });
    // A session that is left in the middle of a transaction cannot be reused by another client.
    client.on('close', () => void session?.then((held) => held.client === client && held.socket.destroy()));
  }

  /** @returns true if the client was accepted; false if it was refused or only asked for encryption */
  private greet(client: Socket, startup: Buffer): boolean {
    if (startup.readInt32BE(4) !== VERSION) {
      client.write('N');
      return false;
    }
    const words = startup.toString('utf8', 8).split('\0');
    const unknown = words.filter((word, i) => i % 2 === 0 && word !== '').find((name) => !TRACKED.includes(name));
    if (unknown !== undefined) {
      client.end(errorMessage('FATAL', '08P01', `unsupported startup parameter: ${unknown}`));
      return false;
    }
    client.write(
      Buffer.concat([
        message('R', int32(0)),
        message('S', 'client_encoding', 'UTF8'),
        message('K', int32(-1), int32(1)),
        message('Z', Buffer.from('I')),
      ]),
    );
    return true;
  }

  private async sessionOf(client: Socket, last: Promise<ServerSession> | undefined): Promise<ServerSession> {
    const held = await last;
    if (held?.client === client) return held;
    const session = await this.free();
    session.client = client;
    return session;
  }

  /** Returns the most recently used free session, as PgBouncer does. */
  private free(): Promise<ServerSession> {
    const idle = this.idle.pop();
    if (idle) return Promise.resolve(idle);
    if (this.opened < POOLED_SESSIONS) return this.open();
    return new Promise((resolve) => this.waiting.push(resolve));
  }

  private open(): Promise<ServerSession> {
    this.opened++;
    const socket = connect(Number(this.target.port), this.target.hostname);
    this.track(socket);
    const session: ServerSession = { socket, client: undefined };
    const words = ['user', this.target.username, 'database', this.target.pathname.slice(1), ''];
    const body = Buffer.concat([int32(VERSION), ...words.map((word) => Buffer.from(`${word}\0`))]);
    socket.write(Buffer.concat([int32(4 + body.length), body]));
    socket.on('close', () => {
      this.opened--;
      session.client?.destroy();
    });
    const messages = new Messages(true);
    return new Promise((resolve) => {
      socket.on('data', (piece) => {
        for (const whole of messages.add(piece)) {
          const { client } = session;
          const isOver = typeOf(whole) === 'Z' && whole[5] === 'I'.charCodeAt(0);
          if (isOver) session.client = undefined;
          client?.write(whole);
          if (isOver && client) this.release(session);
          else if (isOver) resolve(session);
        }
      });
    });
  }

  private release(session: ServerSession): void {
    const next = this.waiting.shift();
    if (next) next(session);
    else this.idle.push(session);
  }

  private track(socket: Socket): void {
    this.sockets.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.sockets.delete(socket));
  }
}

function pgBouncer(): string | undefined {
  const folders = [...(process.env['PATH'] ?? '').split(delimiter), '/usr/sbin'];
  return folders.map((folder) => join(folder, 'pgbouncer')).find((path) => existsSync(path));
}

async function startPgBouncer(url: string): Promise<Pooler> {
  const target = new URL(url);
  const folder = mkdtempSync(join(tmpdir(), 'ledger-pgbouncer-'));
  const port = (await freePorts(1))[0]!;
  writeFileSync(join(folder, 'users'), `"${target.username}" ""\n`);
  writeFileSync(
    join(folder, 'pgbouncer.ini'),
    `[databases]
* = host=${target.hostname} port=${target.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir =
auth_type = trust
auth_file = ${join(folder, 'users')}
pool_mode = transaction
default_pool_size = ${POOLED_SESSIONS}
`,
  );
  // Like Postgres, PgBouncer refuses to run as root.
  const runAs = process.getuid?.() === 0 ? nobody() : undefined;
  if (runAs) for (const name of ['', 'users', 'pgbouncer.ini']) chownSync(join(folder, name), runAs.uid, runAs.gid);
  const child = spawn(pgBouncer() ?? '', [join(folder, 'pgbouncer.ini')], { ...runAs, stdio: 'ignore' });
  await until('PgBouncer listens', () => listens(port));
  target.port = String(port);
  return {
    url: target.href,
    close: async () => {
      child.kill('SIGKILL');
      if (child.exitCode === null && child.signalCode === null) await once(child, 'exit');
      rmSync(folder, { recursive: true });
    },
  };
}

function nobody(): { uid: number; gid: number } {
  const entry = /^nobody:[^:]*:(\d+):(\d+):/m.exec(readFileSync('/etc/passwd', 'utf8'));
  return { uid: Number(entry?.[1]), gid: Number(entry?.[2]) };
}

function listens(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => resolve(true));
    socket.once('error', () => resolve(false));
    socket.once('close', () => socket.destroy());
    socket.once('connect', () => socket.end());
  });
}
