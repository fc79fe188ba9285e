/** Sends oversized input to every gRPC call. The table comes from the .proto files, so it covers new fields too. */
import { gzipSync } from 'node:zlib';
import { status } from '@grpc/grpc-js';
import { type BatchCallsResponse } from '../../../src/proto/generated/ledger-v1';
import { decodeRpcStatus } from '../../../src/proto/rpc-status';
import { framed, prefix, RawCall, type RawStatus } from '../../api/grpc/raw-call';
import { eventually } from '../../support/until';
import { delimited, type GrpcRow, grpcRowsOf, type Method, METHODS, VALID_ITEMS } from './grpc-table';
import {
  ask,
  credentials,
  MAX_RESPONSE_BYTES,
  methodNamed,
  mistakesOf,
  resultsIn,
  sessions,
  whileAnotherPays,
} from './small-heap-node';

const PUBLIC_CALLS = [
  '/grpc.health.v1.Health/Check',
  '/grpc.health.v1.Health/Watch',
  '/grpc.reflection.v1.ServerReflection/ServerReflectionInfo',
  '/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo',
];

const REFUSALS = {
  item: /^\w+_(invalid|too_large)$/,
  call: /^\w+_TOO_(LARGE|LONG)$/,
  malformed: /^MALFORMED_REQUEST$/,
};

/** Describes the mismatch, or returns undefined if the request was refused as the row expects. */
function mistakeIn(method: Method, row: GrpcRow, responses: Buffer[], failure?: RawStatus): string | undefined {
  const outcome = failure?.reason ?? responses.flatMap((bytes) => resultsIn(method.responseDeserialize(bytes))).join();
  if (!REFUSALS[row.refused].test(outcome)) return `${row.title}: ${outcome} ${failure?.message}`;
  const bytes = Buffer.concat(responses).length + (failure?.message.length ?? 0);
  return bytes > MAX_RESPONSE_BYTES ? `${row.title}: a response of ${bytes} bytes` : undefined;
}

async function grpcMistakes(method: Method): Promise<string[]> {
  const begin = (): RawCall => new RawCall(sessions.root, method.path, { ...credentials.root, 'grpc-timeout': '100S' });
  if (!method.path.endsWith('/DryRunStream')) {
    return mistakesOf(grpcRowsOf(method), async (row) => {
      const call = begin();
      const ending = await call.finish(framed(row.request()));
      return mistakeIn(method, row, call.messages, ending);
    });
  }
  // Each of these streams starts a thread, so all rows share one stream. It refuses each request separately and stays
  // open.
  const call = begin().read();
  const exchange = async (request: Buffer): Promise<Buffer[]> => {
    const before = call.messages.length;
    call.stream.write(framed(request));
    await eventually('a response', () => call.messages.length > before || call.stream.closed);
    return call.messages.slice(before);
  };
  const mistakes = await mistakesOf(grpcRowsOf(method), async (row) =>
    mistakeIn(method, row, await exchange(row.request())),
  );
  expect(await call.finish(Buffer.alloc(0))).toMatchObject({ code: status.OK });
  return mistakes;
}

describe('gRPC', () => {
  test('the items that the table starts from are valid', async () => {
    const calls = [
      ['CreateTransfers', { transfers: [VALID_ITEMS['Transfer']] }],
      ['OpenAccounts', { accounts: [VALID_ITEMS['AccountSpec']] }],
      ['UpdateAccounts', { accounts: [VALID_ITEMS['AccountUpdate']] }],
      ['CreateLedgers', { ledgers: [VALID_ITEMS['LedgerSpec']] }],
    ] as const;
    for (const [name, request] of calls) expect(resultsIn(await ask('root', name, request))).toEqual(['ok']);
    expect(METHODS.flatMap(grpcRowsOf).length).toBeGreaterThan(300);
  });

  test.each(METHODS.map((method) => [method.path, method] as const))('%s', async (path, method) => {
    expect(await grpcMistakes(method)).toEqual([]);
    const metadata = new RawCall(sessions.root, path, { ...credentials.root, 'x-large': 'x'.repeat(20_000) });
    expect(await metadata.finish(prefix(0))).toMatchObject({ reason: 'HEADERS_TOO_LARGE' });
    // These two calls are refused although only the length of their messages was sent.
    const anonymous = new RawCall(sessions.anonymous, path);
    anonymous.stream.write(prefix(4_000_000));
    expect(await anonymous.status).toMatchObject({ code: status.UNAUTHENTICATED });
    const tooLarge = new RawCall(sessions.root, path, credentials.root).read();
    tooLarge.stream.write(prefix(path.endsWith('/Reconcile') ? 17_000_000 : 5_000_000));
    expect(await tooLarge.status).toMatchObject({ code: status.RESOURCE_EXHAUSTED });
  });

  test.each(['Produce', 'CreateTransfers', 'GetBalances'])('%s inside BatchCalls', async (name) => {
    const [method, batch] = [methodNamed(name), methodNamed('BatchCalls')];
    const mistakes = await mistakesOf(grpcRowsOf(method), async (row) => {
      const call = new RawCall(sessions.root, batch.path, { ...credentials.root, 'grpc-timeout': '100S' });
      await call.finish(framed(batch.requestSerialize({ calls: [{ method: method.path, request: row.request() }] })));
      const [result] = (batch.responseDeserialize(call.messages[0]!) as BatchCallsResponse).results;
      if (result!.status.length === 0) return mistakeIn(method, row, [result!.response]);
      const { code, message, errorInfo } = decodeRpcStatus(result!.status)!;
      return mistakeIn(method, row, [], { code, message, reason: errorInfo?.reason } as RawStatus);
    });
    expect(mistakes).toEqual([]);
  });

  test.each(PUBLIC_CALLS)('%s accepts only small requests, compressed or not', async (path) => {
    const message = delimited({ number: 1 }, Buffer.alloc(1_000_000, 'x'));
    const headers = { 'grpc-encoding': 'gzip', ...(path.includes('reflection') && credentials.root) };
    const endings = await whileAnotherPays(
      Promise.all(
        [framed(message), framed(gzipSync(message), true)].map((bytes) =>
          new RawCall(sessions.anonymous, path, headers).finish(bytes),
        ),
      ),
    );
    expect(endings.map(({ code }) => code)).toEqual([status.RESOURCE_EXHAUSTED, status.RESOURCE_EXHAUSTED]);
  });
});
