import { setImmediate as nextIteration } from 'node:timers/promises';
import { type Ledger } from '../../src/partitions/ledger';
import { Access } from '../../src/security/access';
import { Permissions } from '../../src/security/permissions/permissions';
import { Policy } from '../../src/security/permissions/policy';
import { RefusedError } from '../../src/security/refused';
import { budgetOf, callBudget } from '../../src/service/deadline';
import { ONLY_PARTITION, Turn } from '../../src/partitions/admission';
import { commandsWrite } from '../../src/partitions/outbox';
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { write } from '../../src/service/write';
import { createLedger } from '../ledger/ledger-under-test';

const HOUR = 3_600_000;
const CALLER = { subject: 'shop', by: 'key' } as const;
const WAITS = ['the window', 'the policy', 'the memory check', 'its turn', 'room'] as const;

const grantsUnder = (policy: string) => new Permissions(Policy.parse(policy)).ofCaller(CALLER);

/** Starts a write that waits in exactly one place, so that the checks after another wait cannot hide a missing one. */
async function writeWaitingFor(place: (typeof WAITS)[number]) {
  const caller = { grants: grantsUnder('p, shop, *, admin'), isRevoked: false };
  let release: (() => void) | undefined;
  const waitFor = (name: typeof place): Promise<undefined> | undefined =>
    name === place && !release ? new Promise((resolve) => (release = () => resolve(undefined))) : undefined;
  const access: Access = new Access(CALLER, {
    grants: () => caller.grants,
    policy: () => caller.grants,
    confirm: () => waitFor('the policy'),
    revalidate: () => {
      if (caller.isRevoked) throw new RefusedError('POLICY_CHANGED', 'revoked');
    },
    onRefused: () => undefined,
    forCall: () => access,
    hasObjects: true,
    isRead: false,
  });
  const window = waitFor('the window');
  const submit = jest.fn(async () => [{ outcomes: [], token: 'written' }]);
  const ledger = {
    partitionCount: window ? 4 : 1,
    outbox: { window: window && { enter: () => window.then(() => jest.fn()) }, admit: () => waitFor('room'), submit },
    reader: { rulesVersion: () => NEWEST_RULES_VERSION },
    routeOf: () => 1,
    checkLedgerCount: () => undefined,
    checkGrowth: () => waitFor('the memory check'),
  } as unknown as Ledger;
  const newest = new Map<string, Turn>();
  if (place === 'its turn') {
    const predecessor = new Turn(newest, '', () => ONLY_PARTITION);
    release = () => predecessor.end();
  }
  const authorize = (): undefined => {
    if (!access.grants.allows('admin', '*')) throw new Error('denied');
  };
  const budget = callBudget({ now: () => 0 }, budgetOf(Infinity, HOUR), undefined);
  const turn = new Turn(newest, '', () => ONLY_PARTITION);
  const context = { caller: CALLER, access, budget, turn, quotaOwner: '', receivedAt: 0 };
  const result = write({ ledger }, [{ ...commandsWrite([createLedger('USD')]), authorize }], context);
  await nextIteration();
  expect(submit).not.toHaveBeenCalled();
  return { caller, result, submit, release: release! };
}

describe.each(WAITS)('a write that waits for %s', (place) => {
  test('is refused if the policy withdraws its permission meanwhile', async () => {
    const { caller, result, submit, release } = await writeWaitingFor(place);
    caller.grants = grantsUnder('p, other, *, admin');
    release();
    await expect(result).rejects.toThrow('denied');
    expect(submit).not.toHaveBeenCalled();
  });

  test('is refused if its key is revoked meanwhile', async () => {
    const { caller, result, submit, release } = await writeWaitingFor(place);
    caller.isRevoked = true;
    release();
    await expect(result).rejects.toThrow('revoked');
    expect(submit).not.toHaveBeenCalled();
  });

  test('is submitted once if a new policy still permits it', async () => {
    const { caller, result, submit, release } = await writeWaitingFor(place);
    caller.grants = grantsUnder('p, shop, *, admin\np, other, *, admin');
    release();
    expect(await result).toMatchObject([{ position: { token: 'written' } }]);
    expect(submit).toHaveBeenCalledTimes(1);
  });
});
