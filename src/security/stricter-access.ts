/** Finds the callers whom release 0.7.0 accepted with the same settings, and whom this release denies. */
import { type Policy } from './permissions/policy';
import { CERTIFICATE_PREFIX, reservedPrefixOf, ROOT, TOKEN_PREFIX } from './subjects';

export interface AccessSetup {
  readonly policy: Pick<Policy, 'subjects' | 'roles' | 'tokenRoles'> | undefined;
  readonly keyNames: readonly string[];
  readonly acceptsCertificates: boolean;
  /** Whether the node admits callers without credentials. */
  readonly isOpen: boolean;
  /** Undefined without an identity provider. */
  readonly issuer:
    | {
        /** The value of `--oidc-subject-prefix`, if it is given. */
        readonly subjectPrefix: string | undefined;
        /** Whether callers may come through a proxy, and no flag says who checks the binding of tokens. */
        readonly hasUndeclaredProxy: boolean;
      }
    | undefined;
}

const MAX_LISTED_NAMES = 10;

/** Returns a description of each group of such callers, with the step that keeps their access. */
export function newDenials(setup: AccessSetup): string[] {
  const checks = [anonymousCallers, callersWithoutPolicy, tokenSubjects, boundTokens, reservedKeys, namesakesOfKeys];
  return checks.flatMap((check) => check(setup) ?? []);
}

function anonymousCallers({ policy, acceptsCertificates, issuer, isOpen, keyNames }: AccessSetup): string | undefined {
  if (policy || acceptsCertificates || issuer || isOpen) return undefined;
  return keyNames.length > 0
    ? 'Callers without credentials are denied, because the cluster has access keys. Give each of them a key, and set a policy.'
    : 'Callers without credentials are denied, because this node has TLS or a rescue key. Give each of them a key or a ' +
        'certificate, and set a policy. To keep a node with TLS open to everyone, add --insecure.';
}

function callersWithoutPolicy({ policy, acceptsCertificates, issuer, keyNames }: AccessSetup): string | undefined {
  if (policy) return undefined;
  const keys = keyNames.filter((name) => name !== ROOT);
  const callers = [
    ...(acceptsCertificates ? ['other certificates'] : []),
    ...(issuer ? [`the users of the identity provider (as ${issuer.subjectPrefix ?? TOKEN_PREFIX}SUB)`] : []),
    ...(keys.length > 0 ? [`the keys ${listOf(keys)}`] : []),
  ];
  if (callers.length === 0) return undefined;
  return (
    `There is no policy, so only the certificate or key "${ROOT}" may do more than read health and metrics. ` +
    `Set a policy for ${callers.join(' and for ')}.`
  );
}

function tokenSubjects({ policy, acceptsCertificates, issuer, keyNames }: AccessSetup): string | undefined {
  if (!policy || !issuer || issuer.subjectPrefix !== undefined) return undefined;
  const subjects = policy.subjects();
  const hasNewSubjects = [...subjects].some((name) => name.startsWith(TOKEN_PREFIX));
  // If the policy gives tokens nothing now, any of its names may have been meant for one.
  const explained = new Set(
    hasNewSubjects || policy.tokenRoles.size > 0
      ? [...keyNames, ...policy.roles(), ...(acceptsCertificates ? [ROOT] : [])]
      : [],
  );
  const names = [...subjects].filter(
    (name) => reservedPrefixOf(name) === undefined && !explained.has(name) && !subjects.has(TOKEN_PREFIX + name),
  );
  if (names.length === 0) return undefined;
  return (
    `The subject of a JWT is ${TOKEN_PREFIX}SUB, so the lines for ${listOf(names)} do not apply to tokens. ` +
    `For each NAME that is the "sub" of a token, add "g, ${TOKEN_PREFIX}NAME, NAME" to the policy.`
  );
}

function boundTokens({ issuer }: AccessSetup): string | undefined {
  if (!issuer?.hasUndeclaredProxy) return undefined;
  return (
    'A certificate-bound token is denied without its certificate, which a proxy that ends TLS cannot present. Add ' +
    '--oidc-proxy-checks-binding if your proxy checks the binding, and otherwise --oidc-check-certificate-binding.'
  );
}

function reservedKeys({ keyNames, issuer }: AccessSetup): string | undefined {
  const names = keyNames.filter((name) => reservedPrefixOf(name, issuer?.subjectPrefix) !== undefined);
  if (names.length === 0) return undefined;
  return `The keys ${listOf(names)} are denied, because their names begin with a reserved prefix. Replace and revoke them.`;
}

function namesakesOfKeys({ policy, acceptsCertificates, keyNames }: AccessSetup): string | undefined {
  if (!policy || !acceptsCertificates) return undefined;
  const subjects = policy.subjects();
  const names = keyNames.filter(
    (name) => name !== ROOT && subjects.has(name) && !subjects.has(CERTIFICATE_PREFIX + name),
  );
  if (names.length === 0) return undefined;
  return (
    `The lines for the keys ${listOf(names)} do not apply to certificates with the same names. ` +
    `If you have such a certificate, add "g, ${CERTIFICATE_PREFIX}NAME, NAME" to the policy.`
  );
}

function listOf(names: readonly string[]): string {
  const listed = names.slice(0, MAX_LISTED_NAMES).map((name) => JSON.stringify(name));
  return listed.join(', ') + (names.length > listed.length ? ` and ${names.length - listed.length} more` : '');
}
