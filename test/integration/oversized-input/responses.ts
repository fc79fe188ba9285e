import { status } from '@grpc/grpc-js';
import { type BatchCallsResponse, TransferKind } from '../../../src/proto/generated/ledger-v1';
import { decodeRpcStatus } from '../../../src/proto/rpc-status';
import { labelList, payments, times } from './pair-table';
import { ask, methodNamed, resultsIn, sendGrpc, sendHttp, whileAnotherPays } from './small-heap-node';

describe('many small requests with large responses', () => {
  let offset: string;

  beforeAll(async () => {
    const labels = labelList(32, 60);
    const posts = times(3000, (i) => ({
      id: `post-${i}-`.padEnd(64, '0'),
      kind: TransferKind.POST,
      pending_id: 'hold',
      amount: '0.01',
      keep_rest: true,
    }));
    const hold = payments(1, { id: 'hold', kind: TransferKind.PENDING, amount: '1000' });
    for (const transfers of [hold, posts, payments(400, { group: 'large', labels }), payments(1000, { group: 'long' })])
      expect(new Set(resultsIn(await ask('root', 'CreateTransfers', { transfers })))).toEqual(new Set(['ok']));
    const accounts = times(400, (i) => ({ name: `labelled-${i}`, ledger: 'USD', labels }));
    await ask('root', 'OpenAccounts', { accounts });
    ({ offset } = (await ask('root', 'Produce', { record: { value: Buffer.alloc(1_000_000) } })) as { offset: string });
  });

  /** A call may be refused for lack of space or time. */
  function expectAnswersOrRefusals(outcomes: readonly string[]): void {
    expect(outcomes).toContain('ok');
    expect(outcomes.filter((outcome) => !/^(ok|BUFFER_FULL|NO_ANSWER)$/i.test(outcome))).toEqual([]);
  }

  test.each([
    ['GetTransfer', 8190, () => ({ id: 'hold' })],
    ['GetBalances', 200, () => ({ accounts: times(1000, () => 'bank') })],
    ['Consume', 8190, () => ({ offset })],
  ])('%s %i times in one BatchCalls message', async (name, count, requestOf) => {
    const method = methodNamed(name);
    const request = method.requestSerialize(requestOf());
    // Only the first call must succeed. The short timeout of the others keeps the test short.
    const calls = times(count, (id) => ({ id, method: method.path, request, timeout_ms: id === 0 ? 60_000 : 1500 }));
    const { responses } = await whileAnotherPays(sendGrpc('BatchCalls', { calls }));
    const results = responses.flatMap(
      (bytes) => (methodNamed('BatchCalls').responseDeserialize(bytes) as BatchCallsResponse).results,
    );
    expect(results).toHaveLength(count);
    const statuses = results.map((result) => decodeRpcStatus(result.status));
    const inTime = statuses.filter((ending) => status[ending?.code ?? 0] !== 'UNAVAILABLE');
    expectAnswersOrRefusals(inTime.map((ending) => ending?.errorInfo?.reason ?? 'ok'));
  });

  test.each([
    ['GetTransaction', 20, { id: 'large' }],
    ['ListAccounts', 20, { page_size: 400, name_prefix: 'labelled' }],
    ['ReverseTransaction', 1000, { id: 'refund', transaction: 'long' }],
  ])('%s %i times at once', async (name, count, request) => {
    const outcomes = times(count, async () => (await sendGrpc(name, request)).reason ?? 'ok');
    expectAnswersOrRefusals(await whileAnotherPays(Promise.all(outcomes)));
  });

  test.each(['transactions/large', 'accounts?page_size=400&prefix=labelled'])(
    'GET %s 10 times at once',
    async (path) => {
      const outcomes = times(10, async () => {
        const reply = await sendHttp({ method: 'GET', url: `/api/v1/${path}`, body: () => '' });
        return reply.status === 200 ? 'ok' : (/"code":"(\w+)"/.exec(reply.text)?.[1] ?? reply.text);
      });
      expectAnswersOrRefusals(await whileAnotherPays(Promise.all(outcomes)));
    },
  );
});
