/**
 * The public keys of an OpenID Connect issuer. The keys are read from a file, from a URL, or from the URL in the
 * issuer's discovery document.
 */
import { once } from 'node:events';
import { readFile, stat } from 'node:fs/promises';
import { get as httpGet, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { setTimeout as pause } from 'node:timers/promises';
import { createLocalJWKSet, type JSONWebKeySet } from 'jose';
import { type EventLog } from '../platform/environment';
import { errorText } from '../platform/error-text';
import { OutboundAgent } from '../platform/outbound-agent';
import { programVersion } from '../platform/program-version';
import { isUrl } from './issuer-options';

export type KeySet = ReturnType<typeof createLocalJWKSet>;

/**
 * A source of issuer keys. It returns the same KeySet object as long as the keys are unchanged. The methods reject if
 * the keys cannot be read.
 */
export interface IssuerKeys {
  /** The most recently read keys. */
  readonly cached: KeySet | undefined;
  /** Returns the keys with which to verify a token. */
  current(): Promise<KeySet>;
  /** Reads the keys from the source again. Used when none of the current keys verifies a token. */
  reload(): Promise<KeySet>;
}

const FETCH_TIMEOUT_MS = 5_000;
const MAX_DOCUMENT_BYTES = 1 << 20;
/** After this time the keys are fetched again, because the issuer may have withdrawn a key. */
const MAX_KEYS_AGE_MS = 300_000;
/** Minimum interval between fetches. Without it, any caller could trigger many fetches with forged tokens. */
const MIN_FETCH_INTERVAL_MS = 1_000;

/** Keys from a file, which is read again when it has changed. */
export class FileKeys implements IssuerKeys {
  cached: KeySet | undefined;
  private changedAt = NaN;

  constructor(private readonly file: string) {}

  async current(): Promise<KeySet> {
    const changedAt = (await stat(this.file)).mtimeMs;
    if (this.cached && this.changedAt === changedAt) return this.cached;
    this.cached = createLocalJWKSet(JSON.parse(await readFile(this.file, 'utf8')) as JSONWebKeySet);
    this.changedAt = changedAt;
    return this.cached;
  }

  reload(): Promise<KeySet> {
    return this.current();
  }
}

export interface RemoteKeysOptions {
  readonly issuer: string;
  /** The URL of the key set. If undefined, it is taken from the issuer's discovery document. */
  readonly url: string | undefined;
  readonly log: Pick<EventLog, 'info' | 'warn'> | undefined;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/** Keys fetched over HTTP. The last keys stay in use for as long as the issuer is unreachable. */
export class RemoteKeys implements IssuerKeys {
  cached: KeySet | undefined;
  private text = '';
  private discoveryResult: { readonly url: string; readonly at: number } | undefined;
  private fetchedAt = -Infinity;
  private attemptedAt = -Infinity;
  private pendingFetch: Promise<KeySet> | undefined;
  private isFailing = false;

  constructor(private readonly options: RemoteKeysOptions) {}

  async current(): Promise<KeySet> {
    const { cached } = this;
    if (cached === undefined) return this.reload();
    if (this.options.now() - this.fetchedAt < MAX_KEYS_AGE_MS) return cached;
    // The failure is logged. Once the issuer is known to be down, calls no longer wait for it.
    const refreshedKeys = this.reload().catch(() => cached);
    return this.isFailing ? cached : refreshedKeys;
  }

  reload(): Promise<KeySet> {
    return (this.pendingFetch ??= this.fetchAndLog().finally(() => (this.pendingFetch = undefined)));
  }

  private async fetchAndLog(): Promise<KeySet> {
    const { issuer, log, now } = this.options;
    const waitMs = this.attemptedAt + MIN_FETCH_INTERVAL_MS - now();
    if (waitMs > 0) await pause(waitMs);
    try {
      const keys = await this.fetchKeys();
      if (this.isFailing) log?.info({ issuer }, 'the keys of the issuer can be fetched again');
      this.isFailing = false;
      return keys;
    } catch (error) {
      const effectText = this.cached ? 'the last ones stay in use' : 'tokens cannot be checked';
      const message = `the keys of the issuer cannot be fetched, so ${effectText}: ${errorText(error)}`;
      if (!this.isFailing) log?.warn({ issuer }, message);
      this.isFailing = true;
      throw error;
    } finally {
      this.attemptedAt = now();
    }
  }

  private async fetchKeys(): Promise<KeySet> {
    const text = await fetchText(this.options.url ?? (await this.discoveredUrl()));
    if (this.cached === undefined || text !== this.text) {
      this.cached = createLocalJWKSet(JSON.parse(text) as JSONWebKeySet);
      this.text = text;
    }
    this.fetchedAt = this.options.now();
    return this.cached;
  }

  private async discoveredUrl(): Promise<string> {
    const { issuer, now } = this.options;
    if (!this.discoveryResult || this.isFailing || now() - this.discoveryResult.at >= MAX_KEYS_AGE_MS) {
      this.discoveryResult = { url: await discoverKeysUrl(issuer), at: now() };
    }
    return this.discoveryResult.url;
  }
}

/** Finds the URL of the key set, as specified in OpenID Connect Discovery 1.0, section 4. */
async function discoverKeysUrl(issuer: string): Promise<string> {
  const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const { issuer: named, jwks_uri: keys } = (JSON.parse(await fetchText(url)) ?? {}) as Record<string, unknown>;
  if (named !== issuer) {
    throw new Error(`${url} names the issuer ${JSON.stringify(named)}; --oidc-issuer must be exactly the same`);
  }
  if (typeof keys !== 'string' || !isUrl(keys)) throw new Error(`${url} has no "jwks_uri"; give --oidc-keys`);
  if (/^https:/i.test(issuer) && !/^https:/i.test(keys)) throw new Error(`${url} names keys without TLS: ${keys}`);
  return keys;
}

async function fetchText(url: string): Promise<string> {
  const { origin, pathname, protocol } = new URL(url);
  const isSecure = protocol === 'https:';
  const agent = new OutboundAgent(isSecure ? 'https:' : 'http:');
  const signal = AbortSignal.timeout(FETCH_TIMEOUT_MS);
  try {
    // Some firewalls, such as the core rules of AWS WAF, block requests without a User-Agent.
    const headers = {
      accept: 'application/json, application/jwk-set+json',
      'user-agent': `ledger-node/${programVersion()}`,
    };
    const request = (isSecure ? httpsGet : httpGet)(url, { agent, headers, signal });
    // `once` reports an error before the response, and a later one also ends the body.
    request.on('error', () => undefined);
    const [response] = (await once(request, 'response', { signal })) as [IncomingMessage];
    return await bodyOf(response);
  } catch (error) {
    const reason = signal.aborted ? `no complete answer within ${FETCH_TIMEOUT_MS} ms` : errorText(error);
    throw new Error(`${origin}${pathname}: ${reason}`, { cause: error });
  } finally {
    agent.destroy();
  }
}

async function bodyOf(response: IncomingMessage): Promise<string> {
  if (response.statusCode !== 200) throw new Error(`the answer has status ${response.statusCode}`);
  const parts: Buffer[] = [];
  let bytes = 0;
  for await (const part of response as AsyncIterable<Buffer>) {
    bytes += part.length;
    if (bytes > MAX_DOCUMENT_BYTES) throw new Error('the answer is larger than 1 MiB');
    parts.push(part);
  }
  return new TextDecoder().decode(Buffer.concat(parts));
}
