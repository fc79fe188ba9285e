/** Verifies access tokens of an OpenID Connect issuer: JWTs that are checked against its published keys. */
import { createHash } from 'node:crypto';
import { errors, type JWTHeaderParameters, type JWTPayload, jwtVerify, type JWTVerifyOptions } from 'jose';
import { SUBJECT_MAX_BYTES } from '../log/chunk';
import { type EventLog } from '../platform/environment';
import { type Caller } from './caller';
import { FileKeys, type IssuerKeys, type KeySet, RemoteKeys } from './issuer-keys';
import { type IssuerOptions, isUrl } from './issuer-options';
import { RefusedError } from './refused';
import { policyPrefixOf, TOKEN_PREFIX } from './subjects';

export interface TokenHolder {
  readonly caller: Caller;
  /** Milliseconds since the Unix epoch. */
  readonly expiresAt: number;
  /** The hash of the client certificate without which the token is not valid, if there is one. */
  readonly thumbprint?: string;
  /** Whether the issuer is known to have withdrawn the key that signed the token. A call also starts the next check. */
  readonly isWithdrawn: () => boolean;
}

interface VerifiedToken {
  readonly protectedHeader: JWTHeaderParameters;
  readonly payload: JWTPayload;
  readonly keys: KeySet;
}

interface CachedToken {
  readonly holder: TokenHolder;
  readonly keys: KeySet;
  readonly validUntil: number;
}

/**
 * The accepted signature algorithms. All are asymmetric, so that the key that verifies tokens cannot be used to forge a
 * token.
 */
const ALGORITHMS = [
  'RS256',
  'RS384',
  'RS512',
  'PS256',
  'PS384',
  'PS512',
  'ES256',
  'ES384',
  'ES512',
  'EdDSA',
  'Ed25519',
];
/** Allowed difference between the clocks of the issuer and this node. */
const CLOCK_TOLERANCE_SECONDS = 10;
/**
 * How long a verified token is cached. The cache saves the 0.2 ms that verifying a signature takes. Entries expire
 * because the issuer may have withdrawn its key.
 */
const CACHE_TTL_MS = 60_000;
/** How often the token of an open call is compared with the issuer's current keys. */
const KEY_CHECK_MS = 1_000;
const MAX_CACHED_TOKENS = 4096;
const MAX_ROLES = 1_000;
/** The types of logout tokens (OpenID Connect Back-Channel Logout), other security events (RFC 8417) and DPoP proofs. */
const OTHER_TOKEN_TYPES = /^(application\/)?(logout|secevent|dpop)\+jwt$/i;
const LOGOUT_EVENT = 'http://schemas.openid.net/event/backchannel-logout';
const CERTIFICATE_BINDING = 'x5t#S256';
/** The members of the claim `cnf` that name a key (RFC 9449 for DPoP, and RFC 7800). */
const KEY_BINDINGS = ['jkt', 'jwk', 'jwe', 'jku', 'kid'];

export class IssuerTokens {
  readonly subjectPrefix: string;
  private readonly known = new Map<string, CachedToken>();
  private readonly keys: IssuerKeys;
  private readonly requirements: JWTVerifyOptions;

  /** @param now a monotonic clock for the age of the keys, in milliseconds */
  constructor(
    private readonly options: IssuerOptions,
    log?: Pick<EventLog, 'info' | 'warn'>,
    now = (): number => performance.now(),
  ) {
    const { issuer, keys } = options;
    this.subjectPrefix = options.subjectPrefix ?? TOKEN_PREFIX;
    const isFile = keys !== undefined && !isUrl(keys);
    this.keys = isFile ? new FileKeys(keys) : new RemoteKeys({ issuer, url: keys, log, now });
    const requiredClaims = ['exp', 'sub'];
    this.requirements = {
      issuer,
      algorithms: ALGORITHMS,
      clockTolerance: CLOCK_TOLERANCE_SECONDS,
      requiredClaims,
    };
  }

  /**
   * Checks the keys at startup. Rejects if the keys come from a file and that file is unusable. Remote keys are fetched
   * in the background.
   */
  async check(): Promise<void> {
    if (this.keys instanceof FileKeys) await this.keys.current();
    // A failure is logged, and the first token triggers another attempt.
    else void this.keys.current().catch(() => undefined);
  }

  /** Returns the cached result of verifying this token, if that result is still valid. */
  findCached(token: string): TokenHolder | undefined {
    const known = this.known.get(digestOf(token));
    return known && known.validUntil > Date.now() && known.keys === this.keys.cached ? known.holder : undefined;
  }

  /** Verifies a token and caches the result. Rejects with a RefusedError. */
  async verify(token: string): Promise<TokenHolder> {
    const { protectedHeader, payload, keys } = await this.verifyWithNewestKeys(token).catch((error: unknown) => {
      throw refusalOf(error);
    });
    if (!audiencesOf(payload).includes(this.options.audience))
      throw invalidTokenError('its claim "aud" is not what this node expects');
    // The issuer signs these with the same keys and for the same audience. A logout token need not have a type.
    if (
      OTHER_TOKEN_TYPES.test(String(protectedHeader.typ)) ||
      claimByPath(payload['events'], LOGOUT_EVENT) !== undefined
    )
      throw invalidTokenError('it is a logout token or another message, and not an access token');
    const expiresAt = ((payload.exp ?? 0) + CLOCK_TOLERANCE_SECONDS) * 1000;
    const isWithdrawn = this.watchKeyOf(token, keys);
    const holder = { caller: this.callerOf(payload), expiresAt, isWithdrawn, ...bindingOf(payload, this.options) };
    if (this.known.size >= MAX_CACHED_TOKENS) this.known.clear();
    this.known.set(digestOf(token), {
      holder,
      keys,
      validUntil: Math.min(holder.expiresAt, Date.now() + CACHE_TTL_MS),
    });
    return holder;
  }

  /** The check runs in the background, because a stream revalidates its credentials synchronously. */
  private watchKeyOf(token: string, signedWith: KeySet): () => boolean {
    let [verifiedWith, nextCheck, isWithdrawn] = [signedWith, Date.now() + KEY_CHECK_MS, false];
    const check = async (): Promise<void> => {
      const keys = await this.keys.current();
      if (keys !== verifiedWith) await this.verifyWithKeySet(keys, token);
      verifiedWith = keys;
    };
    return () => {
      if (isWithdrawn || Date.now() < nextCheck) return isWithdrawn;
      nextCheck = Date.now() + KEY_CHECK_MS;
      // Keys that cannot be read withdraw nothing, and new calls report them. The expiry has its own check.
      check().catch((error: unknown) => {
        isWithdrawn ||=
          error instanceof errors.JWKSNoMatchingKey || error instanceof errors.JWSSignatureVerificationFailed;
      });
      return false;
    };
  }

  private callerOf(payload: JWTPayload): Caller {
    const { sub } = payload;
    if (typeof sub !== 'string' || sub === '') throw invalidTokenError('it names no subject');
    const subject = this.subjectPrefix + sub;
    if (Buffer.byteLength(subject) > SUBJECT_MAX_BYTES)
      throw invalidTokenError(`with its prefix, its subject is longer than ${SUBJECT_MAX_BYTES} bytes`);
    // A configured prefix such as "oidc-" can be the beginning of another.
    const reserved = policyPrefixOf(subject);
    if (reserved !== undefined) throw invalidTokenError(`its subject begins with the reserved "${reserved}"`);
    const { rolesClaim } = this.options;
    const caller = { subject, by: 'jwt' } as const;
    return rolesClaim === undefined ? caller : { ...caller, roles: rolesFromClaim(payload, rolesClaim) };
  }

  private async verifyWithNewestKeys(token: string): Promise<VerifiedToken> {
    const keys = await this.keys.current();
    try {
      return await this.verifyWithKeySet(keys, token);
    } catch (error) {
      // Reload the keys after either error, because a rotated key may have a new id, the id of the old key, or no id.
      const isUnknownKey = error instanceof errors.JWKSNoMatchingKey;
      if (!isUnknownKey && !(error instanceof errors.JWSSignatureVerificationFailed)) throw error;
      const newestKeys = await this.keys.reload().catch((outage: unknown) => {
        throw isUnknownKey ? outage : error;
      });
      if (newestKeys === keys) throw error;
      return this.verifyWithKeySet(newestKeys, token);
    }
  }

  private async verifyWithKeySet(keys: KeySet, token: string): Promise<VerifiedToken> {
    try {
      return { ...(await jwtVerify(token, keys, this.requirements)), keys };
    } catch (error) {
      if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
      // A token without a key id can belong to any of the published keys during a rotation, so try each of them.
      for await (const key of error) {
        try {
          return { ...(await jwtVerify(token, key, this.requirements)), keys };
        } catch (failure) {
          if (!(failure instanceof errors.JWSSignatureVerificationFailed)) throw failure;
        }
      }
      throw new errors.JWSSignatureVerificationFailed();
    }
  }
}

/** An access token of Amazon Cognito usually has no `aud`, and names the app client in `client_id` instead. */
function audiencesOf(payload: JWTPayload): readonly unknown[] {
  if (payload.aud !== undefined) return [payload.aud].flat();
  return payload['token_use'] === 'access' ? [payload['client_id']] : [];
}

/**
 * A token with the claim `cnf` is valid only with proof that the caller has a key (RFC 7800). The only proof that a node
 * can check is the TLS handshake with a client certificate (RFC 8705).
 */
function bindingOf({ cnf }: JWTPayload, options: IssuerOptions): Pick<TokenHolder, 'thumbprint'> {
  const member = (name: string): unknown => claimByPath(cnf, name) ?? undefined;
  if (KEY_BINDINGS.some((name) => member(name) !== undefined))
    throw invalidTokenError('it is bound to a key, as with DPoP, and this node needs a bearer token');
  const thumbprint = member(CERTIFICATE_BINDING);
  if (options.bindingCheckedBy === 'proxy' || thumbprint === undefined) return {};
  if (typeof thumbprint !== 'string') throw invalidTokenError('its claim "cnf" is not what this node expects');
  return { thumbprint };
}

function rolesFromClaim(payload: JWTPayload, claim: string): readonly string[] {
  const value = claimByPath(payload, claim) ?? [];
  // Only scopes are separated by spaces (RFC 8693, section 4.2). In other claims, a single role name may contain
  // spaces.
  const roles = typeof value !== 'string' ? value : claim === 'scope' || claim === 'scp' ? value.split(' ') : [value];
  if (!Array.isArray(roles) || !roles.every((role): role is string => typeof role === 'string')) {
    throw invalidTokenError(`its claim "${claim}" is neither a string nor a list of strings`);
  }
  if (roles.length > MAX_ROLES) throw invalidTokenError(`its claim "${claim}" has more than ${MAX_ROLES} roles`);
  return roles;
}

/**
 * Looks up a claim. A dot can select a nested field, as in `realm_access.roles`, or be part of a name, as in
 * `https://example.com/roles`.
 */
function claimByPath(claims: unknown, path: string): unknown {
  if (typeof claims !== 'object' || claims === null) return undefined;
  const entries: [string, unknown][] = Object.entries(claims);
  const exactMatch = entries.find(([name]) => name === path);
  if (exactMatch) return exactMatch[1];
  return entries
    .filter(([name]) => path.startsWith(`${name}.`))
    .map(([name, value]) => claimByPath(value, path.slice(name.length + 1)))
    .find((value) => value !== undefined);
}

function digestOf(token: string): string {
  return createHash('sha256').update(token).digest('base64');
}

function refusalOf(error: unknown): RefusedError {
  if (error instanceof errors.JWTExpired) return invalidTokenError('it has expired', error);
  if (error instanceof errors.JWTClaimValidationFailed) {
    return invalidTokenError(`its claim "${error.claim}" is not what this node expects`, error);
  }
  if (error instanceof errors.JWKSNoMatchingKey)
    return invalidTokenError('it is not signed with any key of the issuer', error);
  const isTokenError =
    error instanceof errors.JWTInvalid ||
    error instanceof errors.JWSInvalid ||
    error instanceof errors.JWSSignatureVerificationFailed ||
    error instanceof errors.JOSEAlgNotAllowed ||
    error instanceof errors.JOSENotSupported;
  if (isTokenError) return invalidTokenError('it is not a valid JWT of the issuer', error);
  const message = 'The keys of the issuer cannot be read now, so the token cannot be checked.';
  return new RefusedError('ISSUER_KEYS_UNAVAILABLE', message, { cause: error });
}

function invalidTokenError(reason: string, cause?: unknown): RefusedError {
  return new RefusedError('CREDENTIALS_INVALID', `The token is not accepted: ${reason}.`, { cause });
}
