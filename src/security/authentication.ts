/** Identifies the caller from the credentials of a call. */
import { type AccessKeys } from './access-keys';
import { type Caller, ANONYMOUS } from './caller';
import { type ConnectionCaller } from './connection-caller';
import { type IssuerTokens } from './issuer-tokens';
import { RefusedError } from './refused';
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
  /** Whether a call needs credentials. If not, unknown access keys are ignored. */
  readonly isRequired: () => boolean;
}

const BEARER_PATTERN = /^Bearer +([\w.~+/-]+=*) *$/i;
/** A JWT consists of three base64url parts. */
const JWT_PATTERN = /^[\w-]+\.[\w-]+\.[\w-]*$/;

export class Authentication {
  constructor(private readonly options: AuthenticationOptions) {}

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
  authenticate({
    authorization,
    connection,
    session,
  }: Credentials): AuthenticatedCaller | Promise<AuthenticatedCaller> {
    const token = authorization === undefined ? undefined : BEARER_PATTERN.exec(authorization)?.[1];
    // Authorization schemes other than Bearer are ignored, because they are meant for an intermediate proxy.
    if (token === undefined) {
      const { by, subject } = connection;
      const revalidate = (): void => this.requireCredentials(connection);
      revalidate();
      return { caller: { by, subject }, revalidate };
    }
    const { tokens, keys, isRequired } = this.options;
    if (tokens && JWT_PATTERN.test(token)) return authenticateJwt(tokens, token, connection, session);
    const findKeyCaller = (): Caller => {
      const caller = keys?.find(token);
      if (caller) return caller;
      throw new RefusedError('CREDENTIALS_INVALID', 'The token is unknown here, or was revoked.');
    };
    if (!isRequired() && !keys?.find(token))
      return { caller: ANONYMOUS, revalidate: () => isRequired() && findKeyCaller() };
    return { caller: findKeyCaller(), revalidate: findKeyCaller };
  }

  private requireCredentials({ by, certificateError }: ConnectionCaller): void {
    if (by !== 'none' || !this.options.isRequired()) return;
    if (certificateError !== undefined) {
      const message = `The certificate of the client is refused: ${certificateError}.`;
      throw new RefusedError('CERTIFICATE_REFUSED', message);
    }
    const message = this.options.tls
      ? 'This server needs a certificate or a token from its clients: ledger --cert FILE --key FILE, or --access-token-file FILE.'
      : 'This server needs a token from its clients: ledger --access-token-file FILE, or the header "Authorization: Bearer".';
    throw new RefusedError('CREDENTIALS_REQUIRED', message);
  }
}

function authenticateJwt(
  tokens: IssuerTokens,
  token: string,
  connection: ConnectionCaller,
  session: TokenSession | undefined,
): AuthenticatedCaller | Promise<AuthenticatedCaller> {
  const toAuthenticated = (holder: Awaited<ReturnType<IssuerTokens['verify']>>): AuthenticatedCaller => {
    if (holder.thumbprint !== undefined && holder.thumbprint !== connection.thumbprint) {
      const message =
        'The token is not accepted: it is bound to a client certificate that this connection did not present.';
      throw new RefusedError('CREDENTIALS_INVALID', message);
    }
    const validity = session?.accept(holder) ?? holder;
    const revalidate = (): void => {
      if (Date.now() < validity.expiresAt) return;
      throw new RefusedError('CREDENTIALS_INVALID', 'The token is not accepted: it has expired.');
    };
    return { caller: holder.caller, revalidate };
  };
  const cached = tokens.findCached(token);
  return cached ? toAuthenticated(cached) : tokens.verify(token).then(toAuthenticated);
}
