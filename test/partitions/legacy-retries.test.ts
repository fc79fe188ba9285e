/** Retries and repeated steps under rules version 4, which a cluster runs until its upgrade ends. */
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { OUTCOME_ROW_BYTES, OutcomeFlag } from '../../src/ledger/records/outcome-row';
import { RoutedWriter } from '../../src/partitions/routed-writer';
import { uniformAnswer, Verdict } from '../../src/partitions/coordinator/answers';
import * as directWrite from '../../src/partitions/direct-write';
import { LegacyWrite } from '../../src/partitions/legacy/legacy-write';
import { resultsOf } from '../../src/partitions/legacy/multi-payer-results';
import { FundedPartitions, pay } from './funded-partitions';

const { INSUFFICIENT_FUNDS, LINKED_TRANSFER_FAILED, PARTITION_UNAVAILABLE, TRANSFER_UNDER_WAY } = ResultCode;
let four: FundedPartitions;

beforeAll(async () => void (four = await FundedPartitions.start(4)));
afterEach(() => jest.restoreAllMocks());
afterAll(() => four.finish());

test.each([0, 1, 2])('a retry fails at transfer %i again, whatever the others answer now', (failed) => {
  const outcome = Buffer.alloc(OUTCOME_ROW_BYTES).fill(INSUFFICIENT_FUNDS, 0, 1);
  outcome.writeUInt16LE(OutcomeFlag.ROW_IS_SET | OutcomeFlag.REFUSED_BEFORE, 2);
  const begun = [0, 1, 2].map((at) => (at === failed ? { outcome } : undefined));
  expect(resultsOf(begun, undefined, [])).toEqual(
    begun.map((one) => (one ? INSUFFICIENT_FUNDS : LINKED_TRANSFER_FAILED)),
  );
});

test('the pauses between the attempts of a postponed write double up to a limit', async () => {
  const pauses = jest.spyOn(RoutedWriter.prototype, 'pauseBetweenRounds').mockResolvedValue(true);
  const group = four.groups[0]!;
  const submit = group.submit.bind(group);
  jest.spyOn(group, 'submit').mockImplementation(async (...write) => {
    const committed = await submit(...write);
    if (pauses.mock.calls.length < 9) committed.outcomes[0] = PARTITION_UNAVAILABLE;
    return committed;
  });
  await four.submit(pay('postponed', 'a', 'e'));
  expect(pauses.mock.calls.flat()).toEqual([2, 4, 8, 16, 32, 64, 128, 250, 250]);
});

test.each(['LEGACY_RETRY', 'AMBIGUOUS_ID', 'TOO_LARGE'] as const)(
  'a transfer in flight does not read as refused after the verdict %s',
  async (verdict) => {
    const current = await FundedPartitions.start();
    const coordinate = jest.spyOn(RoutedWriter.prototype, 'coordinate');
    coordinate.mockResolvedValueOnce(uniformAnswer(TRANSFER_UNDER_WAY, 1, 1));
    coordinate.mockResolvedValueOnce(uniformAnswer(Verdict[verdict], 1));
    // The direct route and the older rules get no decision, and the time is up after the second answer.
    jest.spyOn(directWrite, 'writeDirectly').mockResolvedValue();
    jest.spyOn(LegacyWrite.prototype, 'write').mockResolvedValue();
    jest.spyOn(RoutedWriter.prototype, 'pauseBetweenRounds').mockResolvedValueOnce(true).mockResolvedValue(false);
    const { outcomes } = await current.ledger.submit([pay('slow', 'a', 'b')], { subject: '', timeoutMs: 60_000 });
    jest.restoreAllMocks();
    await current.finish();
    expect(outcomes).toMatchObject([{ result: TRANSFER_UNDER_WAY }]);
  },
);
