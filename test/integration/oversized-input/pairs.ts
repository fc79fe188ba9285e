import { accountNames, grpcPairs, httpPairs } from './pair-table';
import { ask, methodNamed, resultsIn, sendGrpc, sendHttp, whileAnotherPays } from './small-heap-node';

describe('pairs of sizes at and beyond their limits', () => {
  beforeAll(async () => {
    const accounts = accountNames(300).map((name) => ({ name, ledger: 'USD', no_min_balance: true }));
    await ask('root', 'OpenAccounts', { accounts });
  });

  test.each(grpcPairs())('$call with $title: $outcome', async ({ call, request, outcome }) => {
    const { responses, reason } = await whileAnotherPays(sendGrpc(call, request()));
    const results = responses.flatMap((bytes) => resultsIn(methodNamed(call).responseDeserialize(bytes)));
    expect(reason ?? [...new Set(results)].join()).toBe(outcome);
  });

  test.each(httpPairs())('POST $call with $title: $outcome', async ({ call, request, outcome }) => {
    const body = (): string => JSON.stringify(request());
    const { text } = await whileAnotherPays(sendHttp({ method: 'POST', url: `/api/v1/${call}`, body }));
    expect(/"(?:code|result)":"(\w+)"/.exec(text)?.[1]).toBe(outcome);
  });
});
