/** The shortcuts and caches of a policy never change what casbin decides, whatever the model. */
import { newEnforcer, newModelFromString, StringAdapter } from 'casbin';
import { MAX_PAGES } from '../../../src/security/permissions/account-decision-cache';
import { ACCOUNT_OPERATIONS, accountObject, actionOf } from '../../../src/security/permissions/objects';
import { ALL_GRANTS, NO_GRANTS, Permissions } from '../../../src/security/permissions/permissions';
import { BUILT_IN_MODEL, MAX_LINES, Policy, type SubjectPolicy } from '../../../src/security/permissions/policy';
import { SeededRandom } from '../../support/seeded-random';
import { testSeed } from '../../support/test-seed';
import { testSize } from '../../support/test-size';

const SEED = testSeed('LEDGER_SEED');
const ACCOUNTS = ['USD/x', 'USD/xy', 'USD/z', 'EUR/x'];
const PATTERNS = ['*', 'acc*', 'acc', 'other*', 'account/USD/*', 'account/USD/x', 'account/USD/x*', 'account/EUR/x'];
const [ALLOW, DENY] = ['some(where (p.eft == allow))', '!some(where (p.eft == deny))'];
const PLAIN_MATCHERS = ['g(r.sub, p.sub)', 'r.sub == p.sub'].flatMap((subject) =>
  ['keyMatch(r.obj, p.obj)', 'r.obj == p.obj'].map((object) => `${subject} && ${object} && r.act == p.act`),
);
const OTHER_MATCHERS = [
  ...PLAIN_MATCHERS.flatMap((plain) => [`${plain} || r.sub == "a"`, `${plain} && r.sub == "b"`]),
  'keyMatch(r.obj, p.obj) && r.act == p.act',
  'keyMatch(r.obj, p.obj) && r.act == p.act && r.sub == "a"',
  'r.sub == p.sub && keyMatch(r.obj, p.obj) && r.act == "read"',
  'r.sub == p.sub && keyMatch(p.obj, r.obj) && r.act == p.act',
  '(r.act == p.act && r.sub == p.sub && r.obj == p.obj) == false',
];

function expectSummaries(grants: SubjectPolicy, allowed: readonly string[], isPlain: boolean): void {
  for (const prefix of ['', 'USD/', 'USD/x', 'EUR/']) {
    const decisions = ACCOUNTS.filter((one) => one.startsWith(prefix)).map((one) => allowed.includes(one));
    const [some, all] = [
      grants.allowsAnyWithPrefix('read', `account/${prefix}`),
      grants.allowsPrefix('read', `account/${prefix}`),
    ];
    if (decisions.includes(true)) expect([some, grants.allowsAny('read')]).toEqual([true, true]);
    if (decisions.includes(false)) expect(all).toBe(false);
    if (isPlain && prefix === 'EUR/') expect(some).toBe(decisions.includes(true));
    if (isPlain && prefix === 'USD/') expect(all).toBe(!decisions.includes(false));
  }
  const scope = grants.readScope();
  expect(scope !== undefined).toBe(isPlain);
  if (!scope || grants.allowsAll('read')) return;
  const listed = ACCOUNTS.filter(
    (one) => scope.exact.includes(one) || scope.prefixes.some((start) => one.startsWith(start)),
  );
  expect(listed).toEqual(allowed);
}

describe(`LEDGER_SEED=${SEED} npm test -- test/security/permissions/policy-models`, () => {
  test.each([...PLAIN_MATCHERS, ...OTHER_MATCHERS])('%s decides as casbin does', async (matcher) => {
    const random = new SeededRandom(SEED + matcher.length);
    for (let round = 0; round < testSize(16, 200); round++) {
      const effect = [undefined, ALLOW, undefined, `${ALLOW} && ${DENY}`, undefined, DENY][round % 6];
      const model = BUILT_IN_MODEL.replace(/m = .*/, `m = ${matcher}`)
        .replace(ALLOW, effect ?? ALLOW)
        .replace(/p = .*/, effect ? '$&, eft' : '$&');
      const columns = [['a', 'b', 'role'], PATTERNS, ['read', 'read', 'open'], ...(effect ? [['allow', 'deny']] : [])];
      const lines = Array.from({ length: 4 }, () => `p, ${columns.map((values) => random.pick(values)).join(', ')}`);
      const text = [...lines, 'g, b, role'].join('\n');
      const casbin = await newEnforcer(newModelFromString(model), new StringAdapter(text));
      const policy = await Policy.read(text, model);
      for (const subject of ['a', 'b']) {
        const grants = policy.grantsOf(subject);
        const hasAll = (effect ?? ALLOW) === ALLOW && casbin.enforceSync(subject, '*', 'read');
        const allowed = ACCOUNTS.filter((one) => hasAll || casbin.enforceSync(subject, `account/${one}`, 'read'));
        const actual = ACCOUNTS.filter((one) => grants.allows('read', `account/${one}`));
        expect([text, subject, actual, grants.allowsAll('read')]).toEqual([text, subject, allowed, hasAll]);
        expectSummaries(grants, allowed, !effect && PLAIN_MATCHERS.includes(matcher));
      }
    }
  });

  test('the cache returns exactly the decisions that were made', () => {
    const random = new SeededRandom(SEED);
    const policy = Policy.parse(
      'p, a, debit/USD/1*, transfer\np, a, account/USD/4*, read\np, a, account/USD/4096, open',
    );
    const [grants, made] = [new Permissions(policy).of('a'), new Map<string, boolean>()];
    for (let i = 0; i < 150; i++) {
      const [operation, handle] = [random.pick(ACCOUNT_OPERATIONS), random.pick([1, 2, 4095, 4096, 4097, 2 ** 40 + 1])];
      const expected = policy.grantsOf('a').allows(actionOf(operation), accountObject(operation, 'USD', `${handle}`));
      expect(grants.cachedDecision(operation, handle)).toBe(made.get(operation + handle));
      expect(grants.allowsAccount(operation, { handle, name: `${handle}`, ledger: { code: 'USD' } })).toBe(expected);
      made.set(operation + handle, expected);
    }
  });
});

test.each(['pages', 'subjects'])('the cache is emptied only when it is full of %s, every time', (kind) => {
  const permissions = new Permissions(Policy.parse('p, a, *, read'));
  const emptiedAt: number[] = [];
  for (let i = 0; i <= 2 * MAX_PAGES; i++) {
    const grants = permissions.of('a');
    if (kind === 'subjects') permissions.of(`subject ${i}`);
    else grants.allowsAccount('read', { handle: i * 2 ** 20, name: 'x', ledger: { code: 'USD' } });
    if (permissions.of('a') !== grants) emptiedAt.push(i);
  }
  expect(emptiedAt).toEqual(kind === 'pages' ? [MAX_PAGES, 2 * MAX_PAGES] : [4095, 8190]);
});

test.each([
  [true, ALL_GRANTS],
  [false, NO_GRANTS],
])('fixed grants answer %s to every question', (answer, grants) => {
  const questions = Object.entries(grants).filter(([name]) => name !== 'readScope');
  for (const [name, ask] of questions) expect([name, ask()]).toEqual([name, answer]);
});

test.each(['r', 'p'])('a model is refused if its definition of %s has other fields', async (section) => {
  for (const fields of ['sub, obj', 'obj, sub, act', 'dom, sub, obj, act', 'sub, obj, act, dom']) {
    const model = BUILT_IN_MODEL.replace(`${section} = sub, obj, act`, `${section} = ${fields}`);
    await expect(Policy.read('', model)).rejects.toThrow(`must be "${section} = sub, obj, act"`);
  }
});

test('a policy may have exactly as many lines as the limit', () => {
  expect(Policy.parse(`${'\n'.repeat(MAX_LINES - 2)}p, b, *, read\np, a, *, admin`).admins()).toEqual(['a']);
});
