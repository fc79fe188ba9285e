/** Callers without a client. They make one attempt on any node, and report its answer as it is. */
import { readFileSync } from 'node:fs';
import { Client, credentials, Metadata } from '@grpc/grpc-js';
import { clientDefinition } from '../../../src/proto/load';
import { statusOf } from '../../../src/proto/rpc-status';
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import type { Answer, Driver, Request } from '../../languages/driver';

type Attempt = (request: Request, authorization: string, timeoutMs: number) => Promise<Answer>;

const NO_RESPONSE = { error: 'CONNECTION_LOST' };
const decided = ({ result }: { result: string }): Answer => (result === 'ok' ? {} : { refused: result });
const legsOf = ({ from, to, fee, amount }: Request) => [
  { from, to, amount },
  { from, to: fee, amount: '1' },
];
const sendOf = ({ from, to, fee, amount }: Request) => ({
  amount,
  from: [{ account: from }],
  to: [
    { account: to, share: '90%' },
    { account: fee, share: 'remaining' },
  ],
});

function plainDriver(name: string, attempt: Attempt, stop?: () => void): Driver {
  const settings = new Map<string, [string, number]>();
  return {
    name,
    async call(request) {
      if (request.call !== 'connect') return attempt(request, ...settings.get(request.client)!);
      settings.set(request.client, [`Bearer ${readFileSync(request.tokenFile, 'utf8')}`, request.timeoutMs]);
      return {};
    },
    stop: async () => stop?.(),
  };
}

function httpRequest(r: Request): [method: string, path: string, body: object] {
  const { call, id, from, to, amount, ledger, labels } = r;
  const kind = r.pending && 'pending';
  const resource = call.endsWith('Transaction') ? 'transactions' : 'transfers';
  if (call.startsWith('label')) return ['PATCH', `${resource}/${id}`, { labels }];
  const transfers = r.orders?.map((one: Request) => ({ id: one.id, from: one.from, to: one.to, amount, ledger }));
  const requests: Record<string, [string, string, object]> = {
    transfer: ['POST', 'transfers', { id, from, to, amount, kind, ledger }],
    transaction: ['POST', 'transactions', { id, transfers: legsOf(r), return_balances: true }],
    send: ['POST', 'transactions', { id, kind, send: sendOf(r) }],
    batch: ['POST', 'transfer-batches', { transfers }],
    open: ['POST', 'accounts', { name: to, ledger }],
    update: ['PATCH', `accounts/${to}`, { frozen: r.frozen }],
    produce: ['POST', `streams/${r.stream}/records`, { records: [{ value: r.value }] }],
  };
  return requests[call] ?? ['POST', `${resource}/${r.of}/${call.replace('Transaction', '')}`, { id, amount }];
}

export function httpDriver(addresses: readonly string[]): Driver {
  let turn = 0;
  return plainDriver('http', async (request, authorization, timeoutMs) => {
    const [method, path, body] = httpRequest(request);
    // An HTTP request has no deadline, so the caller has to outwait the node's own limit to see its errors.
    const options = {
      method,
      headers: { authorization },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(timeoutMs + 5_000),
    };
    const response = await fetch(`http://${addresses[turn++ % addresses.length]}/api/v1/${path}`, options).catch(
      () => undefined,
    );
    const json: any = await response?.json().catch(() => undefined);
    if (!response || !json) return NO_RESPONSE;
    if (!response.ok) return { error: json.code.toUpperCase(), message: json.message };
    return request.orders ? { items: json.results.map(decided) } : {};
  });
}

function grpcRequest(r: Request): [method: string, request: object] {
  const { call, id, from, to, amount, of } = r;
  const single = (fields: object): [string, object] => ['CreateTransfers', { transfers: [{ id, amount, ...fields }] }];
  const transfers = (r.orders ?? [r]).flatMap((one: Request) =>
    legsOf(one).map((leg, i) => ({
      id: `${one.id}.${i}`,
      group: one.id,
      debit_account: leg.from,
      credit_account: leg.to,
      amount: leg.amount,
    })),
  );
  const labels = Object.entries(r.labels ?? {}).map(([key, value]) => ({ key, value }));
  const requests: Record<string, [string, object]> = {
    transfer: single({
      debit_account: from,
      credit_account: to,
      kind: r.pending ? TransferKind.PENDING : TransferKind.PLAIN,
    }),
    post: single({ kind: TransferKind.POST, pending_id: of }),
    void: single({ kind: TransferKind.VOID, pending_id: of }),
    adjust: single({ kind: TransferKind.ADJUST, pending_id: of }),
    reverse: single({ reverses: of }),
    transaction: ['CreateTransfers', { transfers }],
    batch: ['CreateTransfers', { transfers }],
    send: ['Send', { id, pending: r.pending, ...sendOf(r) }],
    label: ['LabelTransfer', { id, labels }],
    labelTransaction: ['LabelTransaction', { id, labels }],
    open: ['OpenAccounts', { accounts: [{ name: to, ledger: r.ledger }] }],
    update: ['UpdateAccounts', { accounts: [{ account: to, frozen: r.frozen }] }],
    produce: ['Produce', { stream: r.stream, record: { value: Buffer.from(r.value) } }],
  };
  return requests[call] ?? [call[0]!.toUpperCase() + call.slice(1), { transaction: of, id, amount }];
}

function grpcAnswer(request: Request, response: any): Answer {
  if (request.orders) return { items: response.groups.map(({ result }: any) => decided(result)) };
  const { result = 'ok' } = response.groups?.[0] ?? response.results?.[0] ?? response;
  return decided(typeof result === 'string' ? { result } : result);
}

export function grpcDriver(addresses: readonly string[]): Driver {
  const methods: any = { ...clientDefinition('ledger.v1.Ledger'), ...clientDefinition('log.v1.Log') };
  const channels = addresses.map(
    (address) => new Client(address, credentials.createInsecure(), { 'grpc.max_reconnect_backoff_ms': 1_000 }),
  );
  let turn = 0;
  const attempt: Attempt = (request, authorization, timeoutMs) =>
    new Promise((resolve) => {
      const [name, message] = grpcRequest(request);
      const { path, requestSerialize, responseDeserialize } = methods[name];
      const metadata = Metadata.fromHttp2Headers({ authorization });
      const deadline = Date.now() + timeoutMs;
      channels[turn++ % channels.length]!.makeUnaryRequest(
        path,
        requestSerialize,
        responseDeserialize,
        message,
        metadata,
        { deadline },
        (error, response) => {
          if (error)
            resolve({ error: statusOf(error)?.errorInfo?.reason ?? NO_RESPONSE.error, message: error.details });
          else resolve(grpcAnswer(request, response));
        },
      );
    });
  return plainDriver('grpc', attempt, () => channels.forEach((channel) => channel.close()));
}
