import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { checkServerIdentity, createSecureContext } from 'node:tls';
import { type ChannelCredentials, credentials, InterceptingCall, type Interceptor } from '@grpc/grpc-js';
import { redactSecrets } from '../../platform/redact';
import { IMPORT_TURN_METADATA_KEY, SESSION_METADATA_KEY } from '../../proto/metadata-keys';
import { insecureKeyMode } from '../../platform/key-file-mode';
import { withTrustAnchors } from '../../platform/trust-anchors';
import { invalidArgument, type LedgerError } from '../errors';
import { type CredentialOptions } from '../types';
import { messageOf } from '../../platform/error-text';

const SYSTEM_CA = 'system';
/** Sent as the TLS server name (SNI) when the host is an IP address, because SNI does not allow IP addresses. */
const FALLBACK_SERVER_NAME = 'ledger-node';
/** Interval at which the access token file is reread, because an identity provider may replace it. */
const TOKEN_RELOAD_INTERVAL_MS = 1_000;

interface TlsMaterial {
  /** The CA certificates, or null to use those that Node.js trusts by default. */
  readonly ca: Buffer | null;
  readonly cert?: Buffer;
  readonly key?: Buffer;
}

export interface ChannelSecurity {
  readonly credentials: ChannelCredentials;
  readonly options: { readonly 'grpc.ssl_target_name_override'?: string; readonly interceptors?: Interceptor[] };
}

/** The credentials of one client. */
export class ClientCredentials {
  private tls: TlsMaterial | undefined;
  private token: string | undefined;
  private tokenReadAt = 0;
  private hasTokenChanged = false;
  private readonly sessionId = randomUUID();

  /**
   * Throws a LedgerError (INVALID_ARGUMENT) if options conflict or a file cannot be used.
   * @param importTurn the key of the turn without which the client's writes are refused
   */
  constructor(
    private readonly options: CredentialOptions,
    private readonly importTurn?: string,
  ) {
    const { accessToken, accessTokenFile, caFile, certFile, keyFile } = options;
    if ((certFile === undefined) !== (keyFile === undefined)) {
      throw invalidArgument('A certificate and its key belong together: give certFile and keyFile (--cert and --key).');
    }
    if (certFile !== undefined && caFile === undefined) {
      throw invalidArgument(`TLS needs the authority of the servers: give caFile (--ca), a file or "${SYSTEM_CA}".`);
    }
    if (accessToken !== undefined && accessTokenFile !== undefined) {
      throw invalidArgument('There are two access tokens: give either accessToken or accessTokenFile.');
    }
    if (caFile !== undefined) this.tls = readTlsMaterial(options);
    this.token = accessToken ?? (accessTokenFile === undefined ? undefined : readToken(accessTokenFile));
    if (this.token !== undefined) checkToken(this.token);
    this.tokenReadAt = performance.now();
  }

  /** Returns the gRPC credentials and channel options for a new connection. */
  channel(address: string): ChannelSecurity {
    const interceptors = (this.token ?? this.importTurn) === undefined ? {} : { interceptors: [this.interceptor] };
    if (this.tls === undefined) return { credentials: credentials.createInsecure(), options: interceptors };
    const { ca, cert, key } = this.reloadTls(this.tls);
    const host = address.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
    return {
      credentials: credentials.createSsl(ca, key ?? null, cert ?? null, {
        checkServerIdentity: (_name, certificate) => checkServerIdentity(host, certificate),
      }),
      options: { ...interceptors, ...(isIP(host) !== 0 && { 'grpc.ssl_target_name_override': FALLBACK_SERVER_NAME }) },
    };
  }

  /**
   * Rereads the TLS files. While the files are being replaced, they may not match each other. In that case `previous`
   * is returned.
   */
  private reloadTls(previous: TlsMaterial): TlsMaterial {
    try {
      this.tls = readTlsMaterial(this.options);
    } catch {
      this.tls = previous;
    }
    return this.tls;
  }

  private readonly interceptor: Interceptor = (options, nextCall) =>
    new InterceptingCall(nextCall(options), {
      start: (metadata, listener, next) => {
        if (this.importTurn !== undefined) metadata.set(IMPORT_TURN_METADATA_KEY, this.importTurn);
        if (this.token !== undefined) metadata.set('authorization', `Bearer ${this.currentToken()}`);
        if (this.options.accessTokenFile !== undefined) metadata.set(SESSION_METADATA_KEY, this.sessionId);
        next(metadata, listener);
      },
    });

  /**
   * Calls `present` whenever the file has a new access token, and repeats the call until it resolves to true.
   * @returns a function that stops watching the file
   */
  watchToken(present: () => Promise<boolean>): () => void {
    if (this.options.accessTokenFile === undefined) return () => undefined;
    let presentedToken = this.currentToken();
    const check = async (): Promise<void> => {
      const token = this.currentToken();
      if (token !== presentedToken && (await present())) presentedToken = token;
    };
    const timer = setInterval(() => void check(), TOKEN_RELOAD_INTERVAL_MS).unref();
    return () => clearInterval(timer);
  }

  /** Whether `error` may concern an access token that the file has since replaced, so that one retry can help. */
  hasNewTokenAfter(error: LedgerError): boolean {
    if (error.reason !== 'CREDENTIALS_INVALID') return false;
    this.reloadToken();
    return this.hasTokenChanged;
  }

  private currentToken(): string {
    if (performance.now() - this.tokenReadAt >= TOKEN_RELOAD_INTERVAL_MS) this.reloadToken();
    return this.token ?? '';
  }

  private reloadToken(): void {
    const { accessTokenFile } = this.options;
    if (accessTokenFile === undefined) return;
    this.tokenReadAt = performance.now();
    try {
      const token = readToken(accessTokenFile);
      checkToken(token);
      this.hasTokenChanged ||= token !== this.token;
      this.token = token;
    } catch {
      // The file may be missing or empty briefly while it is replaced. Keep the old access token; the server rejects it
      // if it has expired.
    }
  }
}

function readTlsMaterial({ caFile = '', certFile, keyFile }: CredentialOptions): TlsMaterial {
  const ca = caFile === SYSTEM_CA ? null : readAuthority(caFile);
  if (certFile === undefined || keyFile === undefined) return { ca };
  const pair = { cert: read('The certificate', certFile), key: read('The key', keyFile) };
  requirePrivateKeyMode(keyFile);
  try {
    createSecureContext(pair);
  } catch (error) {
    throw invalidArgument(`${certFile} cannot be used: ${messageOf(error)}. Certificate and key must belong together.`);
  }
  return { ca, ...pair };
}

function readAuthority(file: string): Buffer {
  const pem = read('The authority', file);
  if (!pem.includes('-----BEGIN CERTIFICATE-----')) {
    throw invalidArgument(`The authority has no certificate in PEM format: ${file}.`);
  }
  try {
    return withTrustAnchors(pem);
  } catch (error) {
    throw invalidArgument(`The authority has a damaged certificate: ${file} (${messageOf(error)}).`);
  }
}

function read(label: string, file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    // Redact the message, because the caller may have passed the key or access token itself instead of a file name.
    throw invalidArgument(`${label} cannot be read: ${redactSecrets((error as Error).message)}.`);
  }
}

function requirePrivateKeyMode(file: string): void {
  const mode = insecureKeyMode(file);
  if (mode === undefined) return;
  throw invalidArgument(`Others can read the private key ${file} (its mode is ${mode}). Run: chmod 600 ${file}`);
}

function readToken(file: string): string {
  return read('The access token', file).toString('utf8').trim();
}

/** Checks that the access token can be sent in a header. The error message must not include the token. */
function checkToken(token: string): void {
  if (/^[!-~]+$/.test(token)) return;
  throw invalidArgument('The access token is empty, or contains invalid characters, such as spaces.');
}
