/** Makes a call of ledger.proto through the routes of the HTTP API, without a socket. */
import { type GrpcApi } from '../../src/api/grpc/grpc-api';
import { idFieldOf, withIdempotencyKey } from '../../src/api/http/idempotency-key';
import { Router } from '../../src/api/http/router';
import { ROUTES } from '../../src/api/http/routes';
import { TransferKind } from '../../src/proto/generated/ledger-v1';
import { type CallContext } from '../../src/service/call-context';
import { type Call } from '../support/service-calls';
import { itemOf } from './variants';

export type HttpCall = readonly [method: string, path: string, body: any];

const ROUTER = new Router(ROUTES);

const labelsOf = (_: unknown, { labels = [], delete_labels = [] }: any) => ({
  labels: Object.fromEntries([
    ...labels.map(({ key, value }) => [key, value]),
    ...delete_labels.map((key) => [key, null]),
  ]),
});
const timeOf = (micros: number): string =>
  new Date(Math.floor(micros / 1000)).toISOString().replace('Z', `${String(micros).slice(-3)}Z`);

/** Any other field keeps its name and its value. */
const CONVERSIONS: Record<string, (value: any, item: any) => object> = {
  before: (micros) => ({ before: timeOf(micros) }),
  conditions: (conditions) => ({ if: conditions }),
  credit_account: (to) => ({ to }),
  debit_account: (from) => ({ from }),
  delete_labels: labelsOf,
  grant: (terms) => ({ grant: { ...terms, expires_at: timeOf(terms.expires_at) } }),
  group: (group) => (group ? { group } : {}),
  kind: (kind) => ({
    kind: Object.entries(TransferKind)
      .find(([, value]) => value === kind)![0]
      .toLowerCase(),
  }),
  labels: labelsOf,
  max_change: () => ({}),
  metadata: (bytes) => ({ metadata: bytes.toString('base64') }),
  min_change: () => ({}),
  pending: (isPending) => ({ kind: isPending ? 'pending' : 'plain' }),
  rounding: (number) => ({ rounding: ['reject', 'half_up'][number] }),
  spending_limits: ({ limits }) => ({ spending_limits: limits }),
  user_data: (number) => ({ user_data: String(number) }),
};

export function jsonOf(item: object): any {
  return Object.assign(
    {},
    ...Object.entries(item).map(([name, value]) => CONVERSIONS[name]?.(value, item) ?? { [name]: value }),
  );
}

export function httpCallOf(call: Call): HttpCall {
  const body = jsonOf(itemOf(call));
  /** Moves a field of the body into the path. */
  const to = (method: string, path: string): HttpCall => {
    const [, field = ''] = /\{(\w+)}/.exec(path) ?? [];
    return [method, path.replace(`{${field}}`, encodeURIComponent(body[field])), { ...body, [field]: undefined }];
  };
  switch (call.method) {
    case 'CreateLedgers':
      return to('POST', 'ledgers');
    case 'OpenAccounts':
      return to('POST', 'accounts');
    case 'UpdateAccounts':
      return to('PATCH', 'accounts/{account}');
    case 'LabelTransfer':
      return to('PATCH', 'transfers/{id}');
    case 'LabelTransaction':
      return to('PATCH', 'transactions/{id}');
    case 'SetTimeZone':
      return to('PATCH', 'ledgers/{ledger}');
    case 'SetChart':
      return to('POST', 'ledgers/{ledger}/chart');
    case 'ClosePeriod':
      return to('POST', 'ledgers/{ledger}/close');
    case 'CreateTransfers': {
      if (!body.group) return to('POST', 'transfers');
      const transfers = call.request.transfers.map((leg) => ({
        ...jsonOf(leg),
        group: undefined,
        group_conditions: undefined,
      }));
      return ['POST', 'transactions', { id: body.group, if: body.group_conditions, transfers }];
    }
    case 'Send': {
      const { amount, from, to: destinations, ledger, ...rest } = body;
      return ['POST', 'transactions', { ...rest, send: { amount, from, to: destinations, ledger } }];
    }
    case 'Settle':
      return to('POST', 'transactions/{reservation}/settle');
    default:
      return to('POST', `transactions/{transaction}/${call.method.replace('Transaction', '').toLowerCase()}`);
  }
}

/** Resolves to the route's reply. */
export async function callRoute(api: GrpcApi, [method, path, sent]: HttpCall, context: CallContext): Promise<any> {
  const { route, params, query } = ROUTER.match(method, `/api/v1/${path}`);
  const file = Buffer.from(JSON.stringify(sent));
  let json = JSON.parse(file.toString());
  const field = route.idempotencyKey;
  if (field && field !== 'idempotency_key')
    json = withIdempotencyKey(json, idFieldOf(json, field), context.idempotencyKey);
  route.authorize?.(context.access, params);
  const request: any = {
    ...context,
    params,
    query,
    json,
    file,
    body: route.body?.parse(json),
    lease: { claim: () => undefined },
  };
  const services: any = { node: api.node, limits: api.limits, transfers: api.transfers };
  return route.handle(request, services);
}
