/** Tests certificates in the form that Vault, cert-manager and SPIFFE issue, in real handshakes. */
import { webcrypto } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { connect as connectTls, type TLSSocket } from 'node:tls';
import 'reflect-metadata';
import * as x509 from '@peculiar/x509';
import { callerOfCertificate } from '../../src/security/connection-caller';
import { LiveCertificates } from '../../src/security/live-certificates';
import { admitPeer, securePeer } from '../../src/security/peer-tls';
import { TlsAcceptor } from '../../src/security/tls-acceptor';

const DAY_MS = 86_400_000;
const EC = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;

interface Issued {
  readonly certificate: x509.X509Certificate;
  readonly key: webcrypto.CryptoKey;
}

interface Request {
  readonly name?: string;
  readonly uris?: readonly string[];
  readonly isAuthority?: boolean;
  readonly usages?: x509.ExtendedKeyUsage[];
  readonly days?: number;
}

async function issue(request: Request, issuer?: Issued): Promise<Issued> {
  const { name, uris = [], isAuthority = false, days = 90 } = request;
  const usages = request.usages ?? (isAuthority ? [] : [serverAuth, clientAuth]);
  const { publicKey, privateKey } = await webcrypto.subtle.generateKey(EC, true, ['sign', 'verify']);
  const subject = name === undefined ? 'O=SPIRE' : `CN=${name}`;
  const names = uris.map((value) => ({ type: 'url', value }) as const);
  const extensions: x509.Extension[] = [new x509.BasicConstraintsExtension(isAuthority, undefined, true)];
  if (usages.length > 0) extensions.push(new x509.ExtendedKeyUsageExtension(usages));
  if (names.length > 0) extensions.push(new x509.SubjectAlternativeNameExtension(names));
  const certificate = await x509.X509CertificateGenerator.create(
    {
      subject,
      issuer: issuer?.certificate.subjectName ?? subject,
      notBefore: new Date(Date.now() - 10 * DAY_MS),
      notAfter: new Date(Date.now() + days * DAY_MS),
      signingAlgorithm: EC,
      publicKey,
      signingKey: issuer?.key ?? privateKey,
      extensions,
    },
    webcrypto,
  );
  return { certificate, key: privateKey };
}

const pemOf = (chain: readonly Issued[]): string => chain.map((one) => `${one.certificate.toString('pem')}\n`).join('');

let daysAhead = 0;
let folder: string;
let root: Issued;
let issuing: Issued;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'authorities-'));
  root = await issue({ name: 'root', isAuthority: true });
  issuing = await issue({ name: 'issuing', isAuthority: true }, root);
});

afterAll(() => rmSync(folder, { recursive: true }));

/**
 * Opens the files as a node does at startup. Without a node name, they are opened as the server certificates for
 * clients.
 */
async function open(chain: readonly Issued[], ca: readonly Issued[], nodeName = '') {
  const own = mkdtempSync(join(folder, 'node-'));
  const files = { cert: join(own, 'cert'), key: join(own, 'key'), ca: join(own, 'ca') };
  writeFileSync(files.cert, pemOf(chain));
  writeFileSync(files.ca, pemOf(ca));
  const der = await webcrypto.subtle.exportKey('pkcs8', chain[0]!.key);
  writeFileSync(files.key, x509.PemConverter.encode(der, 'PRIVATE KEY'));
  const events = { info: () => undefined, warn: () => undefined };
  return LiveCertificates.open({
    use: nodeName === '' ? 'server' : 'peer',
    files,
    nodeName,
    events,
    now: () => Date.now() + daysAhead * DAY_MS,
  }).then((certificates) => Object.assign(certificates, { caFile: files.ca }));
}

/** Connects the two, and returns what `inspect` finds on the accepting side. */
async function handshake<T>(
  acceptor: LiveCertificates,
  dialer: LiveCertificates,
  inspect: (accepted: Socket, dialed: Duplex) => T | Promise<T>,
): Promise<T> {
  let onConnection: (socket: Socket) => void = () => undefined;
  const accepted = new Promise<Socket>((resolve) => (onConnection = resolve));
  const tls = new TlsAcceptor({ certificates: acceptor, onConnection });
  const server = createServer((socket) => tls.accept(socket));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  try {
    const dialed = await securePeer(socket, dialer);
    return await inspect(
      (await accepted).on('error', () => undefined),
      dialed,
    );
  } finally {
    socket.destroy();
    server.close();
  }
}

/** Returns the caller that a server with these authorities identifies. */
async function callerOf(chain: readonly Issued[], ca: readonly Issued[] = [issuing]): Promise<object> {
  const server = await open([await issue({ name: 'server' }, issuing), issuing], ca);
  return handshake(server, await open(chain, [issuing]), callerOfCertificate);
}

describe('an open connection', () => {
  afterEach(() => (daysAhead = 0));

  /** Returns whether each end has closed the connection after each change of the authorities of both. */
  async function closedAfter(ca: Issued[], changes: (Issued[] | number)[], days = 90): Promise<boolean[][]> {
    const ends = [];
    for (const name of ['one', 'two']) ends.push(await open([await issue({ name, days }, issuing), issuing], ca));
    return handshake(ends[0], ends[1], async (...sockets) => {
      const closed = [];
      for (const change of changes) {
        if (typeof change === 'number') daysAhead = change;
        else for (const { caFile } of ends) writeFileSync(caFile, pemOf(change));
        for (const end of ends) await end.refresh();
        closed.push(sockets.map(({ destroyed }) => destroyed));
      }
      return closed;
    });
  }
  const [OPEN, CLOSED] = [
    [false, false],
    [true, true],
  ];

  test('ends when its own authority is removed, and not another', async () => {
    const other = await issue({ name: 'other', isAuthority: true });
    const changes = [[root], [root, other], [root], [issuing, other], [other]];
    expect(await closedAfter([root], changes)).toEqual([OPEN, OPEN, OPEN, OPEN, CLOSED]);
  });

  test('ends when its certificate or its authority expires', async () => {
    expect(await closedAfter([root], [1, 3], 2)).toEqual([OPEN, CLOSED]);
    daysAhead = 0;
    expect(await closedAfter([root], [89, 91], 200)).toEqual([OPEN, CLOSED]);
  });

  test('stays open with a resumed session, which lacks the intermediate certificate', async () => {
    const certificates = await open([await issue({ name: 'server' }, root)], [root]);
    const { material } = await open([await issue({ name: 'shop' }, issuing), issuing], [root]);
    const accepted: TLSSocket[] = [];
    const tls = new TlsAcceptor({ certificates, onConnection: (one) => accepted.push(one.end('x') as TLSSocket) });
    const server = createServer({ allowHalfOpen: true }, (socket) => tls.accept(socket));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const { port } = server.address() as AddressInfo;
    const options = { ...material, port, host: '127.0.0.1', checkServerIdentity: () => undefined, allowHalfOpen: true };
    const first = connectTls(options);
    const [session] = await once(first, 'session');
    const second = connectTls({ ...options, session });
    await once(second, 'data');
    await certificates.refresh();
    const found = [accepted[1].isSessionReused(), accepted[1].destroyed];
    for (const socket of [first, second, ...accepted]) socket.destroy();
    server.close();
    expect(found).toEqual([true, false]);
  });
});

describe('an intermediate certificate as the authority', () => {
  test('is trusted by peers in both directions', async () => {
    const one = await open([await issue({ name: 'one' }, issuing), issuing], [issuing], 'one');
    const two = await open([await issue({ name: 'two' }, issuing)], [issuing], 'two');
    expect(await handshake(one, two, (socket) => admitPeer('two', socket))).toEqual({ ok: true });
    expect(await handshake(two, one, (socket) => admitPeer('one', socket))).toEqual({ ok: true });
  });

  test('does not make its root or its siblings trusted', async () => {
    expect(await callerOf([await issue({ name: 'shop' }, issuing)])).toMatchObject({ subject: 'shop' });
    const sibling = await issue({ name: 'sibling', isAuthority: true }, root);
    const refused = { by: 'none', certificateError: expect.stringContaining('another authority') };
    expect(await callerOf([await issue({ name: 'shop' }, sibling), sibling, root])).toMatchObject(refused);
    expect(await callerOf([await issue({ name: 'shop' }, root), root])).toMatchObject(refused);
  });

  test('is trusted only while it is valid, and only for its own usages', async () => {
    const expired = await issue({ name: 'expired', isAuthority: true, days: -1 }, root);
    const forServers = await issue({ name: 'servers', isAuthority: true, usages: [serverAuth] }, root);
    for (const authority of [expired, forServers]) {
      const client = await issue({ name: 'shop' }, authority);
      expect(await callerOf([client], [issuing, authority])).toMatchObject({ by: 'none' });
    }
  });

  test('is no longer trusted when it expires while the node runs', async () => {
    const ending = await issue({ name: 'ending', isAuthority: true, days: 1 }, root);
    const server = await open([await issue({ name: 'server' }, issuing)], [issuing, ending]);
    const client = await open([await issue({ name: 'shop' }, ending)], [issuing]);
    expect(await handshake(server, client, callerOfCertificate)).toMatchObject({ subject: 'shop' });
    const clock = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 2 * DAY_MS);
    try {
      await server.refresh();
      expect(await handshake(server, client, callerOfCertificate)).toMatchObject({ by: 'none' });
    } finally {
      clock.mockRestore();
    }
  });
});

test('chains that cannot work are explained', async () => {
  const leaf = await issue({ name: 'one' }, issuing);
  await expect(open([leaf], [leaf])).rejects.toThrow('it contains no authority');
  await expect(open([leaf], [root], 'one')).rejects.toThrow('append its certificate to this file');
  const expired = await issue({ name: 'expired', isAuthority: true, days: -1 }, root);
  const below = await issue({ name: 'one' }, expired);
  await expect(open([below, expired], [root], 'one')).rejects.toThrow('an authority in its chain has expired');
  const certificateError = expect.stringContaining('intermediate certificate was not sent');
  const server = await open([leaf, issuing], [root]);
  expect(await handshake(server, await open([leaf], [root]), callerOfCertificate)).toMatchObject({ certificateError });
});

describe('URIs as subject alternative names', () => {
  const SHOP = 'spiffe://example.org/shop';

  test.each([
    [{ uris: [SHOP] }, SHOP],
    [{ uris: [`${SHOP},a`] }, `${SHOP},a`],
    [{ name: 'till', uris: [SHOP] }, 'till'],
    [{ uris: [SHOP, `${SHOP}2`] }, ''],
    [{ uris: ['root'] }, ''],
    [{ uris: [`x://a, URI:${SHOP}`] }, ''],
    [{ uris: [SHOP.padEnd(256, 'p')] }, ''],
    [{}, ''],
  ])('a client with %j is %j', async (request, subject) => {
    expect(await callerOf([await issue(request, issuing)])).toMatchObject({ subject });
  });

  test('nodes are those whose URIs differ only in the name', async () => {
    const node = async (name: string, path = 'ledger'): Promise<LiveCertificates> =>
      open([await issue({ uris: [`spiffe://example.org/${path}/${name}`] }, issuing)], [issuing], name);
    const one = await node('one');
    const admit = (dialer: LiveCertificates, name: string): Promise<object> =>
      handshake(one, dialer, (socket) => admitPeer(name, socket));
    expect(await admit(await node('two'), 'two')).toEqual({ ok: true });
    expect(await admit(await node('two'), 'three')).toMatchObject({ ok: false });
    expect(await admit(await node('two', 'shop'), 'two')).toMatchObject({ reason: expect.stringContaining('/shop/') });
  });
});
