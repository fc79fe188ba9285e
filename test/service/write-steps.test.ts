/** The order of a write's steps, and when it is refused. write-sequence.test.ts changes the policy during its waits. */
import { NEWEST_RULES_VERSION } from '../../src/ledger/rules-versions';
import { type Ledger, type Write, type WriteOptions } from '../../src/partitions/ledger';
import { pause, systemTimeouts as time } from '../../src/platform/timers';
import { ANONYMOUS } from '../../src/security/caller';
import { type CallContext } from '../../src/service/call-context';
import { type CallTimeline } from '../../src/service/call-timeline';
import { callBudget, withoutDeadline } from '../../src/service/deadline';
import { type RefusalQuota } from '../../src/service/ledger/refusal-quota';
import { itemError } from '../../src/service/ledger/item-error';
import { ItemsWrite, type CallWrite } from '../../src/service/encode';
import { DEFAULT_LIMITS } from '../../src/group/limits';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { ONLY_PARTITION, Turn } from '../../src/partitions/admission';
import { commandsWrite } from '../../src/partitions/outbox';
import * as authorization from '../../src/security/permissions/write-authorization';
import * as foreignResults from '../../src/service/ledger/foreign-results';
import { write } from '../../src/service/write';
import { transfer } from '../ledger/ledger-under-test';

const DEADLINE_MS = 100;
const REFUSED = { result: ResultCode.INSUFFICIENT_FUNDS, replayed: false };
const MEMORY_FULL = { name: 'memory_full' };
const FORCED = { ...transfer({ id: 't', from: 'a', to: 'b', amount: '1' }), force: true };

interface Setting {
  readonly partitions?: number;
  /** By default, the write has two items, and both are refused by the rules. */
  readonly form?: 'records' | 'values' | 'invalid';
  readonly commits?: boolean;
  readonly isMemoryShort?: boolean;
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

function ledgerOf(
  { partitions = 1, commits, isMemoryShort, rulesVersion = NEWEST_RULES_VERSION }: Setting,
  step: Step,
) {
  const leave = (hasWritten: boolean) => void step(hasWritten ? 'leave(written)' : 'leave');
  return {
    partitionCount: partitions,
    outbox: {
      window: partitions > 1 ? { enter: () => step('enter')?.then(() => leave) ?? leave } : undefined,
      admit: () => (partitions > 1 ? undefined : step('admit')),
      submit: jest.fn(async (_writes: readonly Write[], { onCommit }: WriteOptions) => {
        await step('submit');
        if (commits) onCommit!();
        return [{ outcomes: [REFUSED, REFUSED] }];
      }),
    },
    position: () => ({ token: '' }),
    routeOf: () => 1,
    reader: { rulesVersion: () => rulesVersion },
    barrier: async () => {
      await step('rules');
      rulesVersion = NEWEST_RULES_VERSION;
    },
    checkLedgerCount: () => step('ledgers'),
    checkGrowth: () =>
      step('memory')?.then(() => (isMemoryShort ? { byCommand: [MEMORY_FULL, undefined] } : undefined)),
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
  const newest = new Map<string, Turn>();
  jest.spyOn(newest, 'delete').mockImplementation(() => step('next') === undefined);
  if (setting.predecessorMs !== undefined) {
    const predecessor = new Turn(newest, '', () => ONLY_PARTITION);
    time.after(setting.predecessorMs, () => {
      steps.push('turn');
      if (setting.isPredecessorRefused) predecessor.refuse();
      predecessor.end();
    });
  }
  const timeline = { record: jest.fn(), noteCommands: jest.fn(), noteOutcomes: jest.fn() };
  const progress = { hasWritten: setting.hasWritten ?? false };
  const budget = {
    ...callBudget(time, { stepMs: DEADLINE_MS, graceMs: 10 }, timeline as unknown as CallTimeline),
    progress,
  };
  const context = {
    caller: ANONYMOUS,
    access: { confirm: () => step('confirm'), revalidate: () => step('revalidate') },
    budget: setting.isLongWork ? withoutDeadline(budget) : budget,
    turn: setting.hasNoTurn ? undefined : new Turn(newest, '', () => ONLY_PARTITION),
    receivedAt: time.now() - 500,
  } as unknown as CallContext;
  jest.spyOn(foreignResults, 'concealOutcomes').mockReturnValue(undefined);
  jest.spyOn(authorization, 'authorizeWrites').mockImplementation(async (_, { commands }) => {
    await step('authorize');
    return commands;
  });
  const items = setting.form === 'invalid' ? [itemError('id_invalid', 'id')] : [FORCED, FORCED];
  const call: CallWrite =
    setting.form === 'records' || setting.form === 'values'
      ? {
          ...commandsWrite([FORCED, FORCED]),
          form: setting.form,
          authorize: () => step('authorize'),
          produced: setting.form === 'values' ? ({} as never) : undefined,
        }
      : new ItemsWrite(items, 'transfers', DEFAULT_LIMITS);
  const quota = { admit: () => step('quota'), charge: (_: string, ids: number) => step(`charge(${ids})`) };
  const ledger = ledgerOf(setting, step);
  const given = setting.hasNoQuota ? undefined : (quota as unknown as RefusalQuota);
  write({ ledger: ledger as unknown as Ledger, quota: given }, [call], context).catch((error) =>
    steps.push(error.reason ?? error.message),
  );
  await jest.runAllTimersAsync();
  return { text: steps.join(' '), progress, ledger, timeline };
}

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers().restoreAllMocks());

const CHECKS = 'quota confirm authorize ledgers memory';
const WRITE = 'submit next charge(2)';

test.each<[Setting, string]>([
  [{}, `${CHECKS} admit ${WRITE}`],
  [{ hasNoQuota: true, hasNoTurn: true }, 'confirm authorize ledgers memory admit submit'],
  [{ form: 'records' }, `quota confirm authorize memory admit ${WRITE}`],
  [{ form: 'values', hasNoQuota: true, predecessorMs: 1 }, 'confirm authorize turn revalidate submit next'],
  [{ form: 'invalid' }, 'quota authorize ledgers memory next charge(0)'],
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
  [{ commits: true }, `enter ${CHECKS} ${WRITE} leave(written)`],
  [{ form: 'records' }, `quota confirm authorize memory ${WRITE}`],
  [{ waits: { enter: [1] } }, `enter revalidate ${CHECKS} ${WRITE} leave`],
  [{ waits: { enter: [1] }, failing: 'revalidate' }, 'enter revalidate leave failed'],
  [{ failing: 'quota' }, 'enter quota leave failed'],
  [{ failing: 'submit' }, `enter ${CHECKS} submit next leave failed`],
  [{ predecessorMs: 1, isPredecessorRefused: true }, `enter ${CHECKS} turn leave OVERLOADED`],
  [{ predecessorMs: 2 * DEADLINE_MS }, `enter ${CHECKS} leave NO_ANSWER turn`],
  [{ hasWritten: true }, `${CHECKS} ${WRITE}`],
  [{ isLongWork: true }, `${CHECKS} ${WRITE}`],
  [{ form: 'invalid' }, 'quota authorize ledgers memory next charge(0)'],
])('the steps with two partitions and %j', async (setting, expected) => {
  expect((await run({ ...setting, partitions: 2 })).text).toBe(expected);
});

test('a write loses the commands that the memory check refuses, and reports its commit and its times', async () => {
  const waits = { enter: [1], memory: [1] };
  const { progress, ledger, timeline } = await run({ partitions: 2, commits: true, isMemoryShort: true, waits });
  expect(ledger.outbox.submit.mock.calls.map(([[one]]) => one!.commands())).toEqual([[FORCED]]);
  expect(progress).toEqual({ hasWritten: true, hasApplied: false });
  expect(ledger.writeTimes.add.mock.calls).toEqual([[0.502]]);
  expect(timeline.noteCommands.mock.calls[0][0]()).toEqual([FORCED, FORCED]);
  expect(timeline.record.mock.calls.map(([wait]) => wait)).toEqual(['order', 'permissions', 'write']);
});

test('the commit of an encoded write may have had an effect', async () => {
  expect((await run({ form: 'records', commits: true })).progress).toEqual({ hasWritten: true, hasApplied: true });
});
