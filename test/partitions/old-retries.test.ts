/** Data of rules versions 3 and 4 is opened, and requests are repeated. Each must get the answer that 0.7.0 gives it. */
import '../support/small-tables';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { RoutedWriter } from '../../src/partitions/routed-writer';
import { uniformAnswer, Verdict } from '../../src/partitions/coordinator/answers';
import * as routing from '../../src/partitions/routing';
import * as olderRequests from '../../src/partitions/legacy/older-requests';
import { linked, pending } from '../ledger/ledger-under-test';
import { oldHistories, oldLog, upgraded } from '../old-data/old-data';
import { type Answer } from '../support/service-calls';
import { FundedPartitions, pay } from './funded-partitions';
import { letRequestsAdvance } from './in-memory-partitions';
import { answersAfter, expectRetry } from './old-answers';

/** Another request with the id of one that was refused for this handle gets that refusal; see `failsAlike`. */
const UNKNOWN_HANDLE = '"credit_handle":99';
const histories = oldHistories();

/** Returns the result that stands for the whole request. */
function verdictOf({ error, groups, result, results, transfers }: Answer): { result: string; replayed?: boolean } {
  if (error) return { result: error };
  const whole = result ?? (groups[0] ?? (results ?? transfers)[0]).result;
  return { result: whole.result, replayed: whole.replayed };
}

afterEach(() => jest.restoreAllMocks());

describe.each(histories)('$title of rules version $rules', (history) => {
  test('answers retries, their dry runs and other requests with their ids', async () => {
    const { repeats } = history;
    const answers = await answersAfter(history, history.entries.length, repeats);
    // The retries come first, then their dry runs, the balances, the other requests, and the balances again.
    const retries = repeats.findIndex(({ call }) => call.method === 'GetBalances') / 2;
    for (const [i, repeat] of repeats.entries()) {
      const { call, answer } = repeat;
      if (i < retries || call.method === 'GetBalances') expectRetry(history, repeat, answers[i]);
      else if (i < 2 * retries) {
        // In 0.7.0, the dry run of a retry with several payers said `transfer_under_way`.
        const expected = verdictOf(answer).result === 'transfer_under_way' ? answers[i - retries] : answer;
        expect([call, verdictOf(answers[i])]).toEqual([call, verdictOf(expected)]);
      } else if (!JSON.stringify(call).includes(UNKNOWN_HANDLE)) {
        const kindOf = (one: Answer): string => verdictOf(one).result.replace(/^exists.*/, 'exists');
        expect([call, kindOf(answers[i])]).toEqual([call, kindOf(answer)]);
      }
    }
  });
});

test.each([
  ['post of an unsettled hold', '9800/0/0', '10200/0/0'],
  ['adjustment to 2 and post', '9800/0/0', '10200/0/0'],
  ['extension and partial post', '9800/300/0', '10200/0/300'],
])('overlapping changes end alike on both sides: %s', async (name, ...balances) => {
  const partitions = new FundedPartitions(...upgraded(oldLog(name)));
  await partitions.untilIdle();
  expect(await partitions.balances('a', 'c')).toEqual(balances);
  await partitions.finish();
});

describe('the retry of an old transaction', () => {
  const hold = pending({ id: 'hold', from: 'a', to: 'c', amount: '5', timeoutMs: 3_600_000 });

  test('is not answered before the payee has been settled', async () => {
    const partitions = new FundedPartitions(...upgraded(oldLog('post of an unsettled hold')));
    const settlement = partitions.holdBack(2, 'settle_crossing');
    await settlement.arrived;
    let isAnswered = false;
    const retry = partitions.results(...linked('order', hold)).finally(() => (isAnswered = true));
    await letRequestsAdvance();
    expect(isAnswered).toBe(false);
    settlement.release();
    expect([await retry, await partitions.balances('c')]).toEqual([['ok again'], ['10200/0/0']]);
    await partitions.finish();
  });
});

test.each(['LEGACY_RETRY', 'AMBIGUOUS_ID', 'TOO_LARGE'] as const)(
  'a transfer in flight does not read as refused after the verdict %s',
  async (verdict) => {
    const partitions = await FundedPartitions.start();
    const coordinate = jest.spyOn(RoutedWriter.prototype, 'coordinate');
    coordinate.mockResolvedValueOnce(uniformAnswer(ResultCode.TRANSFER_UNDER_WAY, 1, 1));
    coordinate.mockResolvedValueOnce(uniformAnswer(Verdict[verdict], 1));
    // The direct route and the stored rows give no decision, and the time is up after the second answer.
    jest.spyOn(routing, 'directRequests').mockReturnValue([]);
    jest.spyOn(olderRequests, 'answerFromStoredRows').mockResolvedValue();
    jest.spyOn(RoutedWriter.prototype, 'pauseBetweenRounds').mockResolvedValueOnce(true).mockResolvedValue(false);
    const [outcome] = await partitions.submit(pay('slow', 'a', 'b'));
    jest.restoreAllMocks();
    await partitions.finish();
    expect((outcome as OutcomeRow).result).toBe(ResultCode.TRANSFER_UNDER_WAY);
  },
);
