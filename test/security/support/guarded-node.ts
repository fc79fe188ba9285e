/** A complete node in this process with any combination of access settings, and calls to it with any credentials. */
import { createHash, randomBytes, X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { Agent, request as httpRequest, type IncomingMessage } from 'node:http';
import { type ClientHttp2Session, connect } from 'node:http2';
import { Agent as HttpsAgent, request as httpsRequest } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type MethodDefinition } from '@grpc/grpc-js';
import { LedgerClient } from '../../../src/client';
import { Rules } from '../../../src/ledger/rules-versions';
import { Authority, type KeyPair } from '../../../src/security/authority';
import { framed, RawCall, type RawStatus } from '../../api/grpc/raw-call';
import { NodesInProcess } from '../../node/node-in-process';
import { fullPolicy } from '../../support/policy-access';
import { until } from '../../support/until';
import { AUDIENCE, ISSUER, TokenIssuer } from './token-issuer';

export const POLICY = `${fullPolicy('root')}
p, app, *, transfer
p, till, *, transfer
p, oidc:u17, *, transfer
g, prometheus, builtin:monitor
`;

/** `keys` and `policy` are stored in the cluster, and the others are flags. */
export type Setting = 'insecure' | 'tls' | 'ca' | 'issuer' | 'proxy' | 'rescue' | 'file' | 'keys' | 'policy';

export interface Presented {
  readonly certificate?: KeyPair;
  readonly authorization?: string;
}

/** The authorities and files that all nodes of a test file share. */
export class Issuers {
  readonly rescueKey = randomBytes(32).toString('hex');

  private constructor(
    readonly tokens: TokenIssuer,
    readonly authority: Authority,
    private readonly server: KeyPair,
  ) {}

  static async create(): Promise<Issuers> {
    const authority = await Authority.create('clients', 30);
    const server = await authority.issue({ commonName: 'n1', uses: ['serverAuth'], hosts: ['localhost'], days: 10 });
    return new Issuers(await TokenIssuer.create(), authority, server);
  }

  certificate(commonName: string, from?: number): Promise<KeyPair> {
    return this.authority.issue({ commonName, uses: ['clientAuth'], days: 1, from });
  }

  boundToken(subject: string, { cert }: KeyPair): Promise<string> {
    const thumbprint = createHash('sha256').update(new X509Certificate(cert).raw).digest('base64url');
    return this.tokens.token(subject, 3_600, { cnf: { 'x5t#S256': thumbprint } });
  }

  flagsOf(settings: readonly Setting[]): Record<string, string | boolean> {
    const tls = {
      'server-tls-cert-file': this.file('server.crt', this.server.cert),
      'server-tls-key-file': this.file('server.key', this.server.key),
    };
    const flags = {
      insecure: { insecure: true },
      tls,
      ca: { ...tls, 'server-tls-ca-file': this.file('ca.crt', this.authority.pair.cert) },
      issuer: { 'oidc-issuer': ISSUER, 'oidc-audience': AUDIENCE, 'oidc-keys': this.tokens.keys },
      proxy: { 'oidc-proxy-checks-binding': true },
      rescue: { 'rescue-key-file': this.file('rescue.key', this.rescueKey) },
      file: { 'acl-policy-file': this.file('policy.csv', POLICY) },
    };
    return Object.assign({}, ...settings.map((setting) => flags[setting]));
  }

  private file(name: string, content: string): string {
    const path = join(this.tokens.folder, name);
    writeFileSync(path, content, { mode: 0o600 });
    return path;
  }
}

export class GuardedNode {
  /** The keys `root` and `app`, and `leaver`, which is revoked. Without the setting `keys`, the node knows none of them. */
  readonly keys = { root: unknownKey(), app: unknownKey(), leaver: unknownKey() };
  private readonly flags: Record<string, string | boolean> = {
    'http-addr': '127.0.0.1:0',
    'webhook-allow': '127.0.0.1',
  };
  private readonly connections = new Map<KeyPair | undefined, { agent: Agent; session: ClientHttp2Session }>();
  private readonly nodes = new NodesInProcess(this.flags);

  constructor(private readonly issuers: Issuers) {}

  /** Fills an open node, and restarts it with the flags. */
  async start(settings: readonly Setting[]): Promise<void> {
    await this.nodes.start('n1', new Rules(), { alone: true });
    const anonymous = await this.nodes.client('n1');
    await anonymous.openAccounts(['bank', 'shop'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
    if (settings.includes('keys')) await this.storeKeys(anonymous, settings.includes('policy'));
    await anonymous.close();
    await this.nodes.stop('n1');
    Object.assign(this.flags, this.issuers.flagsOf(settings));
    await this.nodes.start('n1', new Rules(), { alone: true });
    await until('the node to be ready', async () => (await this.http({}, 'GET /readyz')).status === 200);
  }

  async http({ certificate, authorization }: Presented, call: string, body?: object) {
    const [method, path] = call.split(' ');
    const options = {
      method,
      agent: this.connectionsOf(certificate).agent,
      headers: authorization ? { authorization } : {},
    };
    const url = `${this.scheme}://${this.nodes.node('n1').addresses.http}${path}`;
    const request = (this.scheme === 'https' ? httpsRequest : httpRequest)(url, options);
    const [response] = (await once(request.end(body && JSON.stringify(body)), 'response')) as [IncomingMessage];
    return { status: response.statusCode, text: await text(response) };
  }

  grpc(
    { certificate, authorization }: Presented,
    method: MethodDefinition<any, any>,
    request: object = {},
  ): Promise<RawStatus> {
    const call = new RawCall(
      this.connectionsOf(certificate).session,
      method.path,
      authorization ? { authorization } : {},
    );
    return call.finish(framed(method.requestSerialize(request)));
  }

  close(): Promise<void> {
    for (const { agent, session } of this.connections.values()) {
      agent.destroy();
      session.destroy();
    }
    return this.nodes.close();
  }

  private get scheme(): string {
    return 'server-tls-cert-file' in this.flags ? 'https' : 'http';
  }

  /** Connections are reused, because handshakes would take most of the time. */
  private connectionsOf(certificate: KeyPair | undefined) {
    if (!this.connections.has(certificate)) {
      const options = { ca: this.issuers.authority.pair.cert, servername: 'localhost', ...certificate };
      const agent = new (this.scheme === 'https' ? HttpsAgent : Agent)({ ...options, keepAlive: true });
      this.connections.set(certificate, {
        agent,
        session: connect(`${this.scheme}://${this.nodes.address('n1')}`, options),
      });
    }
    return this.connections.get(certificate)!;
  }

  private async storeKeys(anonymous: LedgerClient<'return'>, hasPolicy: boolean): Promise<void> {
    this.keys.root = await anonymous.createAccessKey('root');
    const options = { addresses: [this.nodes.address('n1')], accessToken: this.keys.root, timeoutMs: 60_000 };
    const root = await LedgerClient.connect({ ...options, refusals: 'return' });
    this.keys.app = await root.createAccessKey('app');
    this.keys.leaver = await root.createAccessKey('leaver');
    await root.revokeAccessKey('leaver');
    if (hasPolicy) await root.setAccessPolicy(POLICY);
    await root.close();
  }
}

function unknownKey(): string {
  return `lnkey_${randomBytes(32).toString('base64url')}`;
}
