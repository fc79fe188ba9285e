/**
 * The names by which a policy and the log refer to callers. Each kind of credential has its own names, so that no
 * credential gains the permissions of another by having its name.
 */

/** The certificate or access key that may do everything while there is no policy. */
export const ROOT = 'root';
/** The default prefix of the `sub` claim of a JWT. */
export const TOKEN_PREFIX = 'oidc:';
/** A policy refers to the token role `admins` as `oidc-role:admins`. */
export const ROLE_PREFIX = 'oidc-role:';
/** `cert:shop` is always the certificate `shop`, whereas `shop` is the access key of that name if there is one. */
export const CERTIFICATE_PREFIX = 'cert:';
const BUILT_IN_PREFIX = 'builtin:';
/**
 * Members of this role see the names of consumers and webhooks in the metrics. It is a role rather than an action, because
 * a node of an earlier release cannot use a policy with an action that it does not know.
 */
export const MONITOR_ROLE = `${BUILT_IN_PREFIX}monitor`;

/** Returns the prefix that makes a name a role or a certificate in a policy, and so unfit for any credential. */
export function policyPrefixOf(name: string): string | undefined {
  return [ROLE_PREFIX, CERTIFICATE_PREFIX, BUILT_IN_PREFIX].find((prefix) => name.startsWith(prefix));
}

/**
 * Returns the prefix for which an access key or a certificate may not have this name.
 * @param tokenPrefix the prefix that this node gives to the subjects of JWTs
 */
export function reservedPrefixOf(name: string, tokenPrefix = TOKEN_PREFIX): string | undefined {
  return policyPrefixOf(name) ?? [TOKEN_PREFIX, tokenPrefix].find((prefix) => name.startsWith(prefix));
}
