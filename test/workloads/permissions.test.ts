/** Options only add to what a request needs, so no option can turn a forbidden request into a permitted one. */
import { Policy } from '../../src/security/permissions/policy';
import { RefusedError } from '../../src/security/refused';
import { checkBooks, newPartitions } from '../partitions/races/race';
import { FIRST_TIME } from '../partitions/races/race-plan';
import { World } from '../partitions/races/world';
import { accessUnder } from '../support/policy-access';
import { type Call, hasSucceeded, serviceOf } from '../support/service-calls';
import { testSize } from '../support/test-size';
import { Fixture, type Limit, LIMITS } from './fixture';
import { type Permission, REQUEST_KINDS } from './request-kinds';
import { callOf, optionsOf, titleOf, type Variant, variantsOf } from './variants';

const ALL_PERMISSIONS = ['debit', 'credit', 'read', 'open', 'force']
  .flatMap((action) => ['payer', 'payee', 'bank', 'unopened'].map((role) => `${action} ${role}` as Permission))
  .concat('open ledger', 'admin');

/** The rules of docs/permissions.md. */
function needsOf({ kind, options }: Variant, limit: Limit): Permission[] {
  const { needs } = REQUEST_KINDS[kind]!;
  const [debited, credited] = needs.map((need) => need.split(' ')[1]);
  const limited = { minimum: debited, spending: debited, maximum: credited, none: undefined }[limit];
  const added: string[] = [];
  if (options.some((name) => name.endsWith('conditions'))) added.push('read payer');
  if (options.includes('locked')) added.push('admin');
  if (options.includes('dry_run')) added.push(...needs.map((need) => `read ${need.split(' ')[1]}`));
  if (options.includes('force') && (limited === 'payer' || limited === 'payee')) added.push(`force ${limited}`);
  if (options.includes('force') && (kind === 'post' || kind === 'capture')) added.push('force payer');
  // A grant has a minimum balance, and its name matches the payer's pattern.
  if (options.includes('force') && kind.endsWith('grants')) added.push('force payer');
  return [...new Set([...needs, ...(added as Permission[])])];
}

function lineOf(permission: Permission): string {
  const [action, role] = permission.split(' ');
  if (action === 'admin') return 'p, shop, *, admin';
  if (role === 'ledger') return 'p, shop, ledger/*, open';
  const isTransfer = action === 'debit' || action === 'credit';
  return `p, shop, ${isTransfer ? action : 'account'}/SHOP/${role}:*, ${isTransfer ? 'transfer' : action}`;
}

const policies = new Map<string, Policy>();

/** A caller who may force no account at all cannot set the flag, so every policy names an unrelated one. */
async function policyOf(permissions: readonly Permission[]): Promise<Policy> {
  const text = [...permissions.map(lineOf), 'p, shop, account/SHOP/unrelated, force'].join('\n');
  if (!policies.has(text)) policies.set(text, await Policy.read(text));
  return policies.get(text)!;
}

/** Only forced requests depend on the limits. They are combined with every other option too. */
function casesOf(kind: string): [Variant, Limit][] {
  const unforced = variantsOf(kind).filter(({ options }) => !options.includes('force'));
  const cases = unforced.map((variant): [Variant, Limit] => [variant, 'minimum']);
  if (!optionsOf(kind).includes('force')) return cases;
  for (const limit of [...LIMITS, 'none'] as const) cases.push([{ kind, options: ['force'] }, limit]);
  for (const { options } of unforced.slice(1)) cases.push([{ kind, options: ['force', ...options] }, 'minimum']);
  return cases;
}

/** The permissions of these kinds depend on what several partitions have stored. */
const LOOKING_UP =
  /^(payment|opening payment|post|reversal|waterfall from grants|capture|refund|\w+ labels|new grant)$/;

function kindsOn(partitions: number): string[] {
  // `serviceOf` closes a period below the layer that authorizes it.
  const kinds = Object.keys(REQUEST_KINDS).filter((kind) => kind !== 'close');
  return partitions > testSize(1, 4) ? kinds.filter((kind) => LOOKING_UP.test(kind)) : kinds;
}

describe.each([1, 4])('with %i partitions, exactly the documented permissions are needed', (partitions) => {
  test.each(kindsOn(partitions))('for the kind "%s" with each option', async (kind) => {
    const world = new World(newPartitions({ partitions }), FIRST_TIME);
    const service = serviceOf(world.ledger, queueMicrotask);
    const logSizes = (): string => world.partitions.map(({ log }) => log.length).join();
    const attempt = async (call: Call, permissions: readonly Permission[]) => {
      const access = accessUnder(await policyOf(permissions), 'shop');
      return world.run(service(call, 8_000, access)).catch((error: unknown) => {
        if (error instanceof RefusedError) return { error: 'NOT_PERMITTED' };
        throw error;
      });
    };
    const problems: string[] = [];
    for (const [number, [variant, limit]] of casesOf(kind).entries()) {
      const fixture = new Fixture(number, limit, 'SHOP');
      const [call, needs] = [callOf(variant, fixture), needsOf(variant, limit)];
      const title = `${titleOf(variant)} (limit: ${limit})`;
      await world.run(world.answers(fixture.setup));
      await world.settle();
      for (const lacking of needs) {
        const [before, others] = [logSizes(), ALL_PERMISSIONS.filter((one) => one !== lacking)];
        if (hasSucceeded(await attempt(call, others)) || logSizes() !== before)
          problems.push(`${title} is accepted without "${lacking}"`);
      }
      // A change of labels returns the transfer, so the caller must also be able to read one of its accounts.
      const answer = await attempt(call, call.method.startsWith('Label') ? [...needs, 'read payee'] : needs);
      if (answer.error === 'NOT_PERMITTED' || (number === 0 && !hasSucceeded(answer)))
        problems.push(`${title} is refused with ${needs.join(', ')}`);
      if (!needs.some((need) => need.startsWith('read')) && JSON.stringify(answer).includes('"available"'))
        problems.push(`${title} shows a balance without "read"`);
    }
    expect(problems).toEqual([]);
    await checkBooks(world);
  });
});
