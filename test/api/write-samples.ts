/**
 * Finds the write methods of both APIs in their definitions, and offers requests for them. A method gets every sample
 * whose fields it has, so it needs a new sample only if it requires a field that no other method has.
 */
import { type MethodDefinition } from '@grpc/grpc-js';
import { isReadMethod } from '../../src/api/grpc/calls/served-method';
import { ROUTES } from '../../src/api/http/routes';
import { publishedPackage } from '../../src/proto/load';
import { type CallPermission, permissionOfMethod } from '../../src/security/permissions/call-permissions';

export interface WriteMethod {
  readonly name: string;
  readonly fields: readonly string[];
  /** Undefined for an HTTP route. */
  readonly grpc?: MethodDefinition<object, any>;
}

export interface Sample {
  /** The value of the parameters in an HTTP path, other than a ledger's code. */
  readonly target: string;
  readonly body: Record<string, unknown>;
}

/** These change a node, a lease or the membership, or only pretend to write. BatchCalls carries the other methods. */
const NOT_LOGGED =
  /\/(cluster|dev)\/|DryRun|BatchCalls|ImportTurn|Cluster\/(Audit|Backup|TakeSnapshot|TransferLeadership|\w+Member)$/;

function mayWrite(name: string, permission: CallPermission | undefined): boolean {
  const actions = permission && 'actions' in permission ? permission.actions : [];
  return actions.some((action) => action !== 'read' && action !== 'consume') && !NOT_LOGGED.test(name);
}

export const WRITE_METHODS: readonly WriteMethod[] = [
  ...Object.values(publishedPackage())
    .flatMap((service): any[] => ('format' in service ? [] : Object.values(service)))
    .filter(({ path }) => !isReadMethod(path) && mayWrite(path, permissionOfMethod(path.slice(1))))
    .map((grpc) => ({ name: grpc.path, fields: grpc.requestType.type.field.map(({ name }) => name), grpc })),
  ...ROUTES.filter(({ call, method, permission }) => method !== 'GET' && mayWrite(call, permission)).map(
    ({ call, body }) => {
      const schema: any = body?.schema;
      return { name: call, fields: Object.keys(schema?.shape ?? schema?.in?.shape ?? {}) };
    },
  ),
];

/** With four partitions, these accounts are in different ones. */
export const [PAYER, PAYEE] = ['a', 'b'];
export const WEBHOOK_URL = 'http://127.0.0.1:9/';

/**
 * Returns the samples that fit a method. Each run has its own names. Those that begin with `old`, `held` or `paid` stand
 * for objects that must exist.
 */
export function samplesFor({ name: call, fields, grpc }: WriteMethod, run: number): Sample[] {
  const [id, old] = [`new-${run}`, `old-${run}`];
  const earlier = ['held', 'paid', 'held-group', 'paid-group'].map((kind) => `${kind}-${run}`);
  const [ledger, amount, url] = ['USD', '1', `${WEBHOOK_URL}${run}`];
  const payment = { id, from: PAYER, to: PAYEE, amount, ledger };
  const transfer = { id, debit_account: PAYER, credit_account: PAYEE, amount, ledger };
  const [labels, chart] = [[{ key: 'run', value: id }], [{ pattern: id, type: grpc ? 'ASSET' : 'asset' }]];
  const before = 1_600_000_000_000 + run * 1_000;
  const bodies: Sample['body'][] = [
    ...(grpc ? [] : [payment]),
    { id, amount, ledger, from: [{ account: PAYER }], to: [{ account: PAYEE }] },
    { transfers: [transfer] },
    { transfers: [{ ...transfer, return_balances: true }] },
    { transfers: [payment] },
    { id, transfers: [{ from: PAYER, to: PAYEE, amount, ledger }] },
    ...earlier.flatMap((name) => [
      { id, transaction: name },
      { id: name, labels },
      { reservation: name, cost: amount },
    ]),
    { cost: amount },
    { id },
    { labels: { run: id } },
    { ledgers: [{ code: `L${run}`, scale: 2 }] },
    { code: `L${run}`, scale: 2 },
    { accounts: [{ name: id, ledger }] },
    { accounts: [{ account: old, labels }] },
    { name: id, ledger },
    { ledger, accounts: chart },
    { accounts: chart },
    { ledger, before: before * 1_000 },
    { before: new Date(before).toISOString() },
    { record: { value: Buffer.from(id) } },
    { records: [{ value: id }, { value: id }] },
    ...[id, old].flatMap((name) => [{ name, url }, { name }]),
    { url },
    { consumer: old, to: 'earliest' },
    { consumer: old },
    { consumer: old, max_age_ms: 0 },
    { max_age_ms: 0 },
    { to: 'earliest' },
    { policy: `p, ${id}, *, admin` },
    { replicas: 3 },
    { name: old, retention_ms: 86_400_000 },
    { retention_ms: 86_400_000 },
    { ledger, time_zone: 'UTC' },
    { time_zone: 'UTC' },
    {},
  ];
  const targets = /\{(?!code)/.test(call) ? [old, ...earlier] : [''];
  const balances = fields.includes('return_balances') ? { return_balances: true } : {};
  return bodies
    .filter((body) => Object.keys(body).every((field) => fields.includes(field)))
    .flatMap((body) => targets.map((target) => ({ target, body: { ...body, ...balances } })));
}
