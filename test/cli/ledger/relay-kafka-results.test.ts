import { partitionResultsOf } from '../../../src/cli/ledger/relay/kafka-results';

const [NOT_LEADER, TOO_LARGE] = [6, 10];

const offsets = (...partitions: number[]) => partitions.map((partition) => ({ topic: 't', partition, offset: 0n }));

/** The client's error for a broker's response, which has an error code for each partition. */
function responseError(codes: Record<number, number>): Error {
  const partitionResponses = Object.entries(codes).map(([index, errorCode]) => ({ index: Number(index), errorCode }));
  return Object.assign(new AggregateError([]), { response: { responses: [{ partitionResponses }] } });
}

test('a send that resolves acknowledges only the partitions that its result names', async () => {
  expect((await partitionResultsOf(Promise.resolve({ offsets: offsets(0, 2) }))).acknowledged).toEqual(new Set([0, 2]));
  expect((await partitionResultsOf(Promise.resolve({}))).acknowledged).toEqual(new Set());
});

test('a send that fails keeps the acknowledgements of every broker and attempt', async () => {
  const attempts = new AggregateError([responseError({ 1: 0, 2: NOT_LEADER }), new Error('Connection closed')]);
  const brokers = new AggregateError([attempts, responseError({ 3: TOO_LARGE, 4: 0 }), new Error('Request timed out')]);
  const error = Object.assign(brokers, { produced: { offsets: offsets(0) } });
  expect(await partitionResultsOf(Promise.reject(error))).toEqual({
    acknowledged: new Set([0, 1, 4]),
    tooLarge: new Set([3]),
    error,
  });
});
