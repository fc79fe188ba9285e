import { type Caller } from '../../../src/security/caller';
import { BUILT_IN_MODEL, Policy } from '../../../src/security/permissions/policy';
import { Permissions } from '../../../src/security/permissions/permissions';

const LINES = `
p, root, *, admin
p, alice, stream/own, produce
p, till, credit/USD/*, transfer
p, oidc-role:auditors, *, read
g, oidc-role:cashiers, till
`;

const token = (subject: string, ...roles: string[]): Caller => ({ subject, by: 'jwt', roles });

function permissionsOf(permissions: Permissions, caller: Caller): string[] {
  const grants = permissions.ofCaller(caller);
  const asked = [
    ['admin', '*'],
    ['produce', 'stream/own'],
    ['transfer', 'credit/USD/Bob'],
    ['read', 'account/USD/Bob'],
  ] as const;
  return asked.filter(([action, object]) => grants.allows(action, object)).map(([action]) => action);
}

describe.each([
  ['the built-in model', undefined],
  ['a model that casbin evaluates', BUILT_IN_MODEL.replace('keyMatch(', 'keyMatch(r.obj, r.obj) && keyMatch(')],
])('with %s', (_, model) => {
  test.each([
    [token('alice', 'auditors', 'cashiers', 'unknown'), ['produce', 'transfer', 'read']],
    [token('bob', 'cashiers'), ['transfer']],
    [token('bob', 'root', 'till', 'alice', 'oidc-role:auditors'), []],
  ])('%j may %j', async (caller, permissions) => {
    expect(permissionsOf(new Permissions(await Policy.read(LINES, model)), caller)).toEqual(permissions);
  });
});

test('roles stay with their token, and follow a change of the policy', () => {
  const permissions = new Permissions(Policy.parse(LINES));
  const auditor = token('bob', 'auditors');
  const account = { handle: 1, name: 'Bob', ledger: { code: 'USD' } };
  expect(permissions.ofCaller(auditor).allowsAccount('read', account)).toBe(true);
  expect(permissions.ofCaller(token('bob')).allowsAccount('read', account)).toBe(false);
  permissions.change(Policy.parse('p, oidc-role:auditors, *, admin'));
  expect(permissionsOf(permissions, auditor)).toEqual(['admin']);
  expect(permissions.policy.admins()).toEqual(['oidc-role:auditors']);
});

test('a model that can deny is refused together with roles', async () => {
  const model = BUILT_IN_MODEL.replace('p = sub, obj, act', 'p = sub, obj, act, eft').replace(
    /^e = .*/m,
    'e = some(where (p.eft == allow)) && !some(where (p.eft == deny))',
  );
  await expect(Policy.read('p, oidc-role:a, *, read, allow', model)).rejects.toThrow('needs a model that only allows');
});
