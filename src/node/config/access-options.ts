import { type IssuerOptions, isUrl } from '../../security/issuer-options';
import type { PolicyFileNames } from '../../security/permissions/policy-files';
import { OptionError } from './units';

const OIDC_FLAGS = ['oidc-issuer', 'oidc-audience', 'oidc-keys', 'oidc-roles-claim', 'oidc-subject-prefix'] as const;

type AccessFlags = Readonly<
  Partial<Record<'acl-model-file' | 'acl-policy-file' | (typeof OIDC_FLAGS)[number], string | undefined>>
>;

interface BindingSwitches {
  readonly oidcCheckCertificateBinding: boolean;
  readonly oidcProxyChecksBinding: boolean;
}

/** Returns the policy files, or undefined if no policy file is configured. */
export function policyFilesOf(flags: AccessFlags): PolicyFileNames | undefined {
  const [model, policy] = [flags['acl-model-file'], flags['acl-policy-file']];
  if (policy !== undefined) return { policy, model };
  if (model === undefined) return undefined;
  throw new OptionError('--acl-policy-file is missing: a model without a policy denies every request');
}

/**
 * Returns the settings of the identity provider whose access tokens are accepted, or undefined if no provider is
 * configured.
 */
export function issuerOf(flags: AccessFlags, switches: BindingSwitches): IssuerOptions | undefined {
  const bindingCheckedBy = bindingCheckerOf(switches);
  const [issuer, audience, keys] = [flags['oidc-issuer'], flags['oidc-audience'], flags['oidc-keys']];
  if (bindingCheckedBy === undefined && OIDC_FLAGS.every((name) => flags[name] === undefined)) return undefined;
  if (issuer === undefined || audience === undefined) {
    const missingOption = issuer === undefined ? 'issuer' : 'audience';
    throw new OptionError(`--oidc-${missingOption} is missing: tokens need an issuer and an audience`);
  }
  if (keys === undefined && !(isUrl(issuer) && URL.canParse(issuer))) {
    throw new OptionError(`--oidc-keys is missing: the issuer "${issuer}" is not a URL where they could be discovered`);
  }
  if (keys !== undefined && isUrl(keys) && !URL.canParse(keys)) {
    throw new OptionError(`--oidc-keys: "${keys}" is not a URL`);
  }
  return {
    issuer,
    audience,
    keys,
    rolesClaim: flags['oidc-roles-claim'],
    subjectPrefix: flags['oidc-subject-prefix'],
    bindingCheckedBy,
  };
}

function bindingCheckerOf(switches: BindingSwitches): IssuerOptions['bindingCheckedBy'] {
  if (!switches.oidcProxyChecksBinding) return switches.oidcCheckCertificateBinding ? 'node' : undefined;
  if (!switches.oidcCheckCertificateBinding) return 'proxy';
  throw new OptionError(
    '--oidc-proxy-checks-binding contradicts --oidc-check-certificate-binding: use only one of them',
  );
}
