/** Identifies the caller from the credentials of a call. Every credential that the call presents must be valid. */
import { type AccessKeys } from './access-keys';
import { type Caller, ANONYMOUS } from './caller';
import { type ConnectionCaller } from './connection-caller';
import { type IssuerTokens, type TokenHolder } from './issuer-tokens';
import { RefusedError } from './refused';
import { CERTIFICATE_PREFIX, reservedPrefixOf, ROLE_PREFIX, ROOT } from './subjects';
import { type TokenSession } from './token-sessions';

export interface Credentials {
  /** The caller according to the connection's client certificate. */
  readonly connection: ConnectionCaller;
  /** The `Authorization` header, if there is one. */
  readonly authorization: string | undefined;
  /** The client's session, if the call names one. */
  readonly session?: TokenSession | undefined;
}

export interface AuthenticatedCaller {
  readonly caller: Caller;
  /** Throws a RefusedError once the credentials are no longer valid. */
  readonly revalidate: () => unknown;
}

export interface AuthenticationOptions {
  readonly tokens?: IssuerTokens | undefined;
  readonly keys?: AccessKeys | undefined;
  /** Whether this server accepts only TLS connections. */
  readonly tls: boolean;
  /** Whether this server has an authority for client certificates. */
  readonly acceptsCertificates?: boolean;
  /** Whether a call needs credentials. */
  readonly isRequired: () => boolean;
}

const BEARER_PATTERN = /^Bearer +([\w.~+/-]+=*) *$/i;
/** A JWT consists of three base64url parts. */
const JWT_PATTERN = /^[\w-]+\.[\w-]+\.[\w-]*$/;
/** At this limit, the names of the certificates in use are forgotten, and collected again from the next calls. */
const MAX_CERTIFICATE_NAMES = 10_000;

export class Authentication {
  private readonly certificateNames = new Set<string>();

  constructor(private readonly options: AuthenticationOptions) {}

  get isRequired(): boolean {
    return this.options.isRequired();
  }

  /** Whether callers can authenticate with something other than an access key. */
  get hasOutsideAuthority(): boolean {
    return this.options.acceptsCertificates === true || this.options.tokens !== undefined;
  }

  /** Throws a RefusedError for an unencrypted connection to a server that requires TLS. */
  checkConnection({ encrypted }: ConnectionCaller): void {
    if (encrypted || !this.options.tls) return;
    const message =
      'This server requires TLS. Give the client the CA certificate: ledger --ca FILE, or https and curl --cacert FILE.';
    throw new RefusedError('TLS_REQUIRED', message);
  }

  /**
   * Identifies the caller. A bearer token takes precedence over the certificate, so that a proxy with its own
   * certificate can forward the caller's identity.
   */
  authenticate(credentials: Credentials): AuthenticatedCaller | Promise<AuthenticatedCaller> {
    const { authorization, connection } = credentials;
    if (authorization === undefined) return this.authenticateConnection(connection);
    const token = BEARER_PATTERN.exec(authorization)?.[1];
    if (token === undefined) {
      const message =
        'The header "Authorization" must be "Bearer" and a token. If it is meant for a proxy, have the proxy remove it.';
      throw new RefusedError('CREDENTIALS_INVALID', message);
    }
    const { tokens } = this.options;
    if (tokens && JWT_PATTERN.test(token)) {
      const cached = tokens.findCached(token);
      if (cached) return acceptJwt(cached, credentials);
      return tokens.verify(token).then((holder) => acceptJwt(holder, credentials));
    }
    requireTrustedCertificate(connection);
    const revalidate = (): Caller => this.holderOfKey(token);
    return { caller: revalidate(), revalidate };
  }

  /** Returns the prefix for which an access key or a certificate may not have this name. */
  reservedPrefixOf(name: string): string | undefined {
    return reservedPrefixOf(name, this.options.tokens?.subjectPrefix);
  }

  /**
   * Whether some credential could have this subject or role of a policy on this node.
   * @param keyNames the names of the access keys
   */
  canAuthenticate(name: string, keyNames: readonly string[]): boolean {
    const { tokens, acceptsCertificates = false } = this.options;
    const prefix = this.reservedPrefixOf(name);
    if (prefix === undefined)
      return keyNames.includes(name) || (acceptsCertificates && this.subjectOfCertificate(name) === name);
    if (prefix === CERTIFICATE_PREFIX) return acceptsCertificates;
    return tokens !== undefined && (prefix === ROLE_PREFIX || name.startsWith(tokens.subjectPrefix));
  }

  /** Whether a certificate with this name has called since this node started. */
  hasSeenCertificate(name: string): boolean {
    return this.certificateNames.has(name);
  }

  private holderOfKey(key: string): Caller {
    const caller = this.options.keys?.find(key);
    if (!caller) throw new RefusedError('CREDENTIALS_INVALID', 'The token is unknown here, or was revoked.');
    const prefix = this.reservedPrefixOf(caller.subject);
    if (prefix === undefined) return caller;
    const message = `The access key is not accepted: its name begins with the reserved "${prefix}". Create one with another name.`;
    throw new RefusedError('CREDENTIALS_INVALID', message);
  }

  private authenticateConnection(connection: ConnectionCaller): AuthenticatedCaller {
    const { by, subject: name, certificateError } = connection;
    if (certificateError !== undefined) throw certificateRefused(certificateError);
    if (by === 'none') {
      this.admitAnonymous();
      return { caller: ANONYMOUS, revalidate: () => this.admitAnonymous() };
    }
    const prefix = this.reservedPrefixOf(name);
    if (prefix !== undefined) throw certificateRefused(`its name begins with the reserved "${prefix}"`);
    if (this.certificateNames.size >= MAX_CERTIFICATE_NAMES) this.certificateNames.clear();
    this.certificateNames.add(name);
    const subject = this.subjectOfCertificate(name);
    const revalidate = (): void => {
      if (this.subjectOfCertificate(name) === subject) return;
      throw new RefusedError('POLICY_CHANGED', `The access key "${name}" changed during the call. Ask again.`);
    };
    return { caller: { by, subject }, revalidate };
  }

  /** The cluster chooses the names of its keys, but perhaps not those of certificates, so a key owns its name. */
  subjectOfCertificate(name: string): string {
    return name !== ROOT && this.options.keys?.hasName(name) === true ? CERTIFICATE_PREFIX + name : name;
  }

  private admitAnonymous(): void {
    if (!this.isRequired) return;
    const message = this.options.tls
      ? 'This server needs a certificate or a token from its clients: ledger --cert FILE --key FILE, or --access-token-file FILE.'
      : 'This server needs a token from its clients: ledger --access-token-file FILE, or the header "Authorization: Bearer".';
    throw new RefusedError('CREDENTIALS_REQUIRED', message);
  }
}

function certificateRefused(reason: string): RefusedError {
  return new RefusedError('CERTIFICATE_REFUSED', `The certificate of the client is refused: ${reason}.`);
}

/** A certificate that only accompanies a token needs no usable name, but it must be valid. */
function requireTrustedCertificate({ certificateError, isUntrusted }: ConnectionCaller): void {
  if (isUntrusted && certificateError !== undefined) throw certificateRefused(certificateError);
}

function acceptJwt(holder: TokenHolder, { connection, session }: Credentials): AuthenticatedCaller {
  // The issuer vouches for the certificate that it binds a token to, which may be self-signed (RFC 8705, 2.2).
  if (holder.thumbprint === undefined) requireTrustedCertificate(connection);
  else if (holder.thumbprint !== connection.thumbprint) {
    const message =
      'The token is not accepted: it is bound to a client certificate that this connection did not present.';
    throw new RefusedError('CREDENTIALS_INVALID', message);
  }
  const validity = session?.accept(holder) ?? holder;
  const revalidate = (): void => {
    if (Date.now() >= validity.expiresAt)
      throw new RefusedError('CREDENTIALS_INVALID', 'The token is not accepted: it has expired.');
    if (validity.isWithdrawn())
      throw new RefusedError('CREDENTIALS_INVALID', 'The token is not accepted: its issuer has withdrawn its key.');
  };
  return { caller: holder.caller, revalidate };
}
