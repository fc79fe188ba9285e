import { codeOf, isReason, reasonNames } from '../../src/errors/catalogue';
import { endingOfReason } from '../../src/errors/endings';
import { NodeError } from '../../src/errors/node-error';
import { settleWrites } from '../../src/errors/settle-writes';
import { ResultCode, resultInfo } from '../../src/ledger/commands/result-codes';
import { RefusedError } from '../../src/security/refused';
import { failureOfCall } from '../../src/service/call-failure';
import { type Budget } from '../../src/service/deadline';
import { errorForResult, notFound } from '../../src/service/errors';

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
  for (const reason of reasons.filter((one) => codeOf(one) === 'UNAVAILABLE'))
    expect(endingOf(new NodeError(reason, ''), { hasWritten: true, isShared: true })).not.toBe('not done');
});

test.each([
  ['an error before any write', new NodeError('STALE_READ', ''), { hasWritten: false }],
  ["the ledger's own result", errorForResult(resultInfo(ResultCode.PARTITION_UNAVAILABLE)), { hasWritten: true }],
  ['the denial of one of several combined calls', DENIAL, { ...APPLIED, isShared: true }],
])('%s stays a refusal', (_, error, progress) => {
  expect(endingOf(error, progress)).toBe('not done');
});

test("the refusal of one write does not hide another's doubt", async () => {
  const doubt = new NodeError('OUTCOME_UNKNOWN', '');
  await expect(settleWrites([Promise.reject(DENIAL), Promise.reject(doubt)])).rejects.toBe(doubt);
});
