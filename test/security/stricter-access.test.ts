import { Policy } from '../../src/security/permissions/policy';
import { newDenials } from '../../src/security/stricter-access';

const issuer = { subjectPrefix: undefined, hasUndeclaredProxy: false };
const ROOT = 'p, root, *, admin\n';
const SHOP = `${ROOT}p, shop, *, transfer\n`;

test.each<[string, object, string, string[]]>([
  ['an open node', { isOpen: true }, '', []],
  ['TLS alone', {}, '', ['add --insecure']],
  ['only the key root', { keyNames: ['root'] }, '', ['because the cluster has access keys']],
  ['keys', { keyNames: ['root', 'shop'] }, '', ['without credentials', 'Set a policy for the keys "shop"']],
  ['certificates', { acceptsCertificates: true }, '', ['Set a policy for other certificates']],
  ['tokens', { issuer }, '', ['as oidc:SUB']],
  ['keys and a policy', { keyNames: ['root', 'shop'] }, SHOP, []],
  ['certificates and a policy', { acceptsCertificates: true, keyNames: ['root'] }, SHOP, []],
  ['a policy with old subjects of tokens', { issuer, keyNames: ['root'] }, SHOP, ['"root", "shop" do not apply']],
  ['a policy with the new subjects', { issuer, keyNames: ['root'] }, `${SHOP}g, oidc:shop, shop`, []],
  ['a policy with some new subjects', { issuer, keyNames: ['root'] }, `${SHOP}g, oidc:u1, root`, ['for "shop" do']],
  [
    'new subjects beside certificates',
    { issuer, acceptsCertificates: true },
    `${SHOP}p, oidc:u1, *, read`,
    ['for "shop" do'],
  ],
  ['all new subjects beside certificates', { issuer, acceptsCertificates: true }, `${SHOP}g, oidc:shop, shop`, []],
  ['only roles of tokens', { issuer, keyNames: ['root'] }, `${SHOP}g, oidc-role:cashiers, shop`, []],
  ['a prefix for tokens', { issuer: { ...issuer, subjectPrefix: 'sso:' } }, SHOP, []],
  ['a proxy', { issuer: { subjectPrefix: 'sso:', hasUndeclaredProxy: true } }, SHOP, ['--oidc-proxy-checks-binding']],
  ['a key with a reserved name', { keyNames: ['root', 'oidc:x'] }, ROOT, ['"oidc:x" are denied']],
  ['keys beside certificates', { acceptsCertificates: true, keyNames: ['root', 'shop'] }, SHOP, ['"shop" do not']],
  ['a name for both', { acceptsCertificates: true, keyNames: ['shop'] }, `${SHOP}g, cert:shop, shop`, []],
])('%s', (_, settings, lines, parts) => {
  const defaults = { keyNames: [], acceptsCertificates: false, isOpen: false, issuer: undefined };
  const denials = newDenials({ ...defaults, ...settings, policy: lines === '' ? undefined : Policy.parse(lines) });
  expect(denials).toEqual(parts.map((part) => expect.stringContaining(part)));
});
