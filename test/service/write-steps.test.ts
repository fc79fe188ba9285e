/** The order of a write's steps, and when it is refused. write-sequence.test.ts changes the policy during its waits. */
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { type Ledger } from '../../src/partitions/ledger';
import { pause, systemTimeouts as time } from '../../src/platform/timers';
import { ANONYMOUS } from '../../src/security/caller';
import { type CallContext } from '../../src/service/call-context';
import { type CallTimeline } from '../../src/service/call-timeline';
import { callBudget, withoutDeadline } from '../../src/service/deadline';
import { type RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { type CountCall, runWrite, writeOptions } from '../../src/service/ledger/write-sequence';
import { ONLY_PARTITION, WriteQueue } from '../../src/service/write-queue';
import { transfer } from '../ledger/ledger-under-test';

const DEADLINE_MS = 100;
const REFUSALS = new Map();
const FORCED = { ...transfer({ id: 't', from: 'a', to: 'b', amount: '1' }), force: true };

interface Setting {
  readonly partitions?: number;
  readonly form?: { isEncoded?: boolean; isEmpty?: boolean; commandCount?: number };
  /** For each step, the milliseconds that its first runs take. */
  readonly waits?: Record<string, number[]>;
  readonly failing?: string;
  readonly isLongWork?: boolean;
  readonly hasWritten?: boolean;
  readonly hasNoQuota?: boolean;
  readonly hasNoTurn?: boolean;
  /** A write before this one on the connection ends after this time. */
  readonly predecessorMs?: number;
  readonly isPredecessorRefused?: boolean;
  readonly rulesVersion?: number;
}

type Step = (name: string) => Promise<void> | undefined;

function ledgerOf({ partitions = 1, rulesVersion = NEWEST_RULES_VERSION }: Setting, step: Step) {
  const leave = (hasWritten: boolean) => void step(hasWritten ? 'leave(written)' : 'leave');
  return {
    partitionCount: partitions,
    writeWindow: partitions > 1 ? { enter: () => step('enter')?.then(() => leave) ?? leave } : undefined,
    routeOf: () => 1,
    reader: { rulesVersion: () => rulesVersion },
    barrier: async () => {
      await step('rules');
      rulesVersion = NEWEST_RULES_VERSION;
    },
    checkLedgerCount: () => step('ledgers'),
    checkGrowth: () => step('memory')?.then(() => REFUSALS),
    admit: () => step('admit'),
    writeTimes: { add: jest.fn() },
  };
}

/** Runs a write to its end. The text lists its steps, and then the reason of its error. */
async function run(setting: Setting) {
  const steps: string[] = [];
  const step: Step = (name) => {
    const ms = setting.waits?.[name]?.[steps.filter((earlier) => earlier === name).length];
    steps.push(name);
    if (name === setting.failing) throw new Error('failed');
    return ms === undefined ? undefined : pause(time, ms);
  };
  const queue = new WriteQueue(() => void step('next'));
  if (setting.predecessorMs !== undefined) {
    const predecessor = queue.take(() => ONLY_PARTITION);
    time.after(setting.predecessorMs, () => {
      steps.push('turn');
      if (setting.isPredecessorRefused) predecessor.refuse();
      predecessor.end();
    });
  }
  const timeline = { record: jest.fn(), noteCommands: jest.fn() };
  const progress = { hasWritten: setting.hasWritten ?? false };
  const budget = {
    ...callBudget(time, { stepMs: DEADLINE_MS, graceMs: 10 }, timeline as unknown as CallTimeline),
    progress,
  };
  const context = {
    access: { confirm: () => step('confirm'), revalidate: () => step('revalidate') },
    budget: setting.isLongWork ? withoutDeadline(budget) : budget,
    turn: setting.hasNoTurn ? undefined : queue.take(() => ONLY_PARTITION),
    receivedAt: time.now() - 500,
  } as unknown as CallContext;
  const path = {
    commandCount: 1,
    ...setting.form,
    describe: () => [FORCED],
    commands: () => [FORCED],
    authorize: () => step('authorize'),
    submit: jest.fn(async (_refusals: unknown) => {
      await step('submit');
      if (setting.form?.isEncoded) writeOptions({ ...context, caller: ANONYMOUS }).onCommit!();
    }),
    respond: async (_: unknown, count: CountCall) => pause(time, 1).then(() => count(2)),
  };
  const quota = { admit: () => step('quota'), charge: (_: string, ids: number) => step(`charge(${ids})`) };
  const ledger = ledgerOf(setting, step);
  const given = setting.hasNoQuota ? undefined : (quota as unknown as RefusalQuota);
  runWrite(ledger as unknown as Ledger, path, context, given).catch((error) =>
    steps.push(error.reason ?? error.message),
  );
  await jest.runAllTimersAsync();
  return { text: steps.join(' '), progress, path, ledger, timeline };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

const CHECKS = 'quota confirm authorize ledgers memory';
const WRITE = 'submit next charge(2)';

test.each<[Setting, string]>([
  [{}, `${CHECKS} admit ${WRITE}`],
  [{ hasNoQuota: true, hasNoTurn: true }, 'confirm authorize ledgers memory admit submit'],
  [{ form: { isEncoded: true } }, `quota confirm authorize memory admit ${WRITE}`],
  [{ form: { isEmpty: true } }, `quota authorize ledgers memory ${WRITE}`],
  [{ rulesVersion: 1 }, `quota confirm authorize ledgers rules memory admit revalidate ${WRITE}`],
  [{ waits: { admit: [1, 1] } }, `${CHECKS} admit admit admit revalidate ${WRITE}`],
  [{ waits: { admit: [DEADLINE_MS] } }, `${CHECKS} admit OVERLOADED`],
  [{ waits: { confirm: [DEADLINE_MS - 1] } }, `${CHECKS} admit ${WRITE}`],
  [{ waits: { confirm: [DEADLINE_MS] } }, `${CHECKS} OVERLOADED`],
  [{ waits: { authorize: [DEADLINE_MS] } }, `${CHECKS} OVERLOADED`],
  [{ waits: { submit: [2 * DEADLINE_MS] } }, `${CHECKS} admit submit next OUTCOME_UNKNOWN`],
  [{ predecessorMs: 1 }, `${CHECKS} turn admit revalidate ${WRITE}`],
  [{ predecessorMs: 1, isPredecessorRefused: true }, `${CHECKS} turn OVERLOADED`],
  [{ predecessorMs: 2 * DEADLINE_MS }, `${CHECKS} OVERLOADED turn`],
  [{ predecessorMs: 2 * DEADLINE_MS, isLongWork: true }, `${CHECKS} turn revalidate ${WRITE}`],
])('the steps with one partition and %j', async (setting, expected) => {
  expect((await run(setting)).text).toBe(expected);
});

test.each<[Setting, string]>([
  [{}, `enter ${CHECKS} ${WRITE} leave`],
  [{ form: { isEncoded: true } }, `enter quota confirm authorize memory ${WRITE} leave(written)`],
  [{ waits: { enter: [1] } }, `enter revalidate ${CHECKS} ${WRITE} leave`],
  [{ waits: { enter: [1] }, failing: 'revalidate' }, 'enter revalidate leave failed'],
  [{ failing: 'quota' }, 'enter quota leave failed'],
  [{ failing: 'submit' }, `enter ${CHECKS} submit next leave failed`],
  [{ predecessorMs: 1, isPredecessorRefused: true }, `enter ${CHECKS} turn leave OVERLOADED`],
  [{ predecessorMs: 2 * DEADLINE_MS }, `enter ${CHECKS} leave NO_ANSWER turn`],
  [{ hasWritten: true }, `${CHECKS} ${WRITE}`],
  [{ isLongWork: true }, `${CHECKS} ${WRITE}`],
  [{ form: { commandCount: 0 } }, `${CHECKS} ${WRITE}`],
])('the steps with two partitions and %j', async (setting, expected) => {
  expect((await run({ ...setting, partitions: 2 })).text).toBe(expected);
});

test('a write gets the refusals of the memory check, and reports its commit and its times', async () => {
  const { path, progress, ledger, timeline } = await run({
    partitions: 2,
    form: { isEncoded: true },
    waits: { enter: [1], memory: [1] },
  });
  expect([path.submit.mock.calls, progress]).toEqual([[[REFUSALS]], { hasWritten: true, hasApplied: true }]);
  expect(ledger.writeTimes.add.mock.calls).toEqual([[0.503]]);
  expect(timeline.noteCommands.mock.calls[0][0]()).toEqual([FORCED]);
  expect(timeline.record.mock.calls.map(([wait]) => wait)).toEqual(['order', 'permissions', 'write']);
});
