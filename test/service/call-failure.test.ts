import { isReason, reasonNames } from '../../src/errors/catalogue';
import { endingOfReason } from '../../src/errors/endings';
import { NodeError } from '../../src/errors/node-error';
import { settleWrites } from '../../src/errors/settle-writes';
import { ResultCode, resultInfo } from '../../src/ledger/commands/result-codes';
import { RefusedError } from '../../src/security/refused';
import { failureOfCall, failureOfJob } from '../../src/service/call-failure';
import { type Budget } from '../../src/service/deadline';
import { errorForResult, notFound, shuttingDownError } from '../../src/service/errors';

const APPLIED = { hasWritten: true, hasApplied: true };
const DENIAL = new RefusedError('NOT_PERMITTED', '');

function endingOf(error: Error, progress: Budget['progress']): string {
  const { reason, code } = failureOfCall(error, { stepMs: 1, graceMs: 1, progress }) as NodeError;
  return endingOfReason(reason, code);
}

test('no error says "not done" after a write has been applied', () => {
  const reasons = reasonNames().filter(isReason);
  const errors = [DENIAL, notFound('ACCOUNT_NOT_FOUND', ''), ...reasons.map((reason) => new NodeError(reason, ''))];
  expect(errors.filter((error) => endingOf(error, APPLIED) === 'not done')).toEqual([]);
  for (const reason of reasons) expect(endingOf(new NodeError(reason, ''), { hasWritten: true })).not.toBe('not done');
});

test.each([
  ['an error before any write', new NodeError('STALE_READ', ''), { hasWritten: false }],
  ["the ledger's own result", errorForResult(resultInfo(ResultCode.PARTITION_UNAVAILABLE)), { hasWritten: true }],
  ['the denial of one of several combined calls', DENIAL, { ...APPLIED, refusals: new Set([DENIAL]) }],
])('%s stays a refusal', (_, error, progress) => {
  expect(endingOf(error, progress)).toBe('not done');
});

const NO_PARTITION = errorForResult(resultInfo(ResultCode.PARTITION_UNAVAILABLE));

test.each([
  ['a shutdown before any write', new Error('aborted'), shuttingDownError(), { hasWritten: false }, 'SHUTTING_DOWN'],
  ['a shutdown after a write', new Error('aborted'), shuttingDownError(), APPLIED, 'OUTCOME_UNKNOWN'],
  ['a lost permission after a write', new Error('aborted'), DENIAL, APPLIED, 'OUTCOME_UNKNOWN'],
  [
    'a shutdown during a write',
    new NodeError('OUTCOME_UNKNOWN', ''),
    shuttingDownError(),
    undefined,
    'OUTCOME_UNKNOWN',
  ],
  ['the refusal of its first write', NO_PARTITION, undefined, { hasWritten: true }, 'PARTITION_UNAVAILABLE'],
  ['the refusal of a later write', NO_PARTITION, undefined, APPLIED, 'OUTCOME_UNKNOWN'],
])('a job that ends with %s says so', (_, error, abortCause, progress, reason) => {
  expect(failureOfJob(error, abortCause, { stepMs: 1, graceMs: 1, progress })).toMatchObject({ reason });
});

test("the refusal of one write does not hide another's doubt", async () => {
  const doubt = new NodeError('OUTCOME_UNKNOWN', '');
  await expect(settleWrites([Promise.reject(DENIAL), Promise.reject(doubt)])).rejects.toBe(doubt);
});
