/** Combines each kind of request with each optional field that ledger.proto gives it. */
import { LimitChange } from '../../src/proto/generated/ledger-v1';
import { clientDefinition, publishedPackage } from '../../src/proto/load';
import { type Call } from '../support/service-calls';
import { AMOUNT, Fixture } from './fixture';
import { LONG_AGO, REQUEST_KINDS } from './request-kinds';

export interface Variant {
  readonly kind: string;
  /** The names of the optional fields that are set. */
  readonly options: readonly string[];
}

interface Field {
  readonly name: string;
  readonly type: string;
  readonly typeName: string;
}

/** These fields select the kind of request or its accounts, or only go together with another field. */
const NOT_OPTIONS =
  /^(kind|pending_id|whole_transaction|grant|reverses|(debit|credit)_account|(debit_|credit_)?handle|m(in|ax)_change)$/;

/** A condition that holds until the payer has paid once. */
const conditionsOf = ({ payer }: Fixture) => [{ account: payer, posted_gte: '-1' }];

/** A boolean field needs no entry, unless it requires another field. */
const EXAMPLES: Readonly<Record<string, (fixture: Fixture, item: object) => object>> = {
  amount: () => ({ amount: String(AMOUNT - 1) }),
  code: () => ({ code: 7 }),
  conditions: (f) => ({ conditions: conditionsOf(f) }),
  default_max_balance: () => ({ default_max_balance: '5' }),
  default_min_balance: () => ({ default_min_balance: '-5' }),
  delete_labels: () => ({ delete_labels: ['order'] }),
  divide: () => ({ divide: 'in_order', amount: String(AMOUNT - 1) }),
  effective_time: () => ({ effective_time: LONG_AGO }),
  frozen: () => ({ frozen: 'all' }),
  group: (f) => ({ group: f.transactionId() }),
  group_conditions: (f) => ({ group: f.transactionId(), group_conditions: conditionsOf(f) }),
  imported_time: () => ({ imported_time: LONG_AGO }),
  keep_rest: () => ({ keep_rest: true, amount: String(AMOUNT - 1) }),
  labels: () => ({ labels: [{ key: 'shop', value: '1' }] }),
  ledger: ({ ledger }, item) => ({ ledger, ...('transaction' in item && { amount: String(AMOUNT - 1) }) }),
  max_balance: () => ({ max_change: LimitChange.SET, max_balance: '10' }),
  metadata: () => ({ metadata: Buffer.from('note') }),
  min_balance: () => ({ min_change: LimitChange.SET, min_balance: '-10' }),
  rounding: () => ({ rounding: 1 }),
  share: () => ({ share: '90%' }),
  spending_limits: () => ({ spending_limits: { limits: [{ per: 'transaction', amount: '10' }] } }),
  time_zone: () => ({ time_zone: 'Asia/Tokyo' }),
  timeout_ms: () => ({ timeout_ms: 2 ** 40 }),
  unfreeze: () => ({ unfreeze: 'debits' }),
  user_data: () => ({ user_data: 9 }),
  // This is no field, but the form of id that a packed row needs.
  uuid: (f) => ({ id: f.transferUuid() }),
};

/** For each field of a send's sources and destinations, a list that uses it. */
export const SEND_EXAMPLES: Readonly<Record<string, (fixture: Fixture) => object>> = {
  'SendSource.account': (f) => ({ from: [{ account: f.payer }] }),
  'SendSource.max': (f) => ({ from: [{ account: f.payer, max: String(AMOUNT) }] }),
  'SendSource.keep': (f) => ({ from: [{ account: f.payer, keep: String(-AMOUNT) }] }),
  'SendSource.grants': (f) => ({ from: [f.payerWithGrants()] }),
  'SendDestination.up_to': (f) => ({ amount: 'all', to: [{ account: f.payee, up_to: '1' }] }),
  'SendDestination.account': (f) => ({ to: [{ account: f.payee }] }),
  'SendDestination.amount': (f) => ({ to: [{ account: f.payee, amount: String(AMOUNT) }] }),
  'SendDestination.share': (f) => ({ to: [{ account: f.payee, share: '100%' }] }),
  'SendDestination.max': (f) => ({
    to: [
      { account: f.payee, max: '1' },
      { account: f.bank, share: 'remaining' },
    ],
  }),
};

/** Returns the fields of a request. If it is only a list, returns the name of that list and the fields of an item. */
export function shapeOf(method: string): { list?: string; fields: readonly Field[] } {
  const fields: Field[] = (clientDefinition('ledger.v1.Ledger') as any)[method]?.requestType.type.field ?? [];
  if (fields.length !== 1) return { fields };
  const item: any = publishedPackage()[`ledger.v1.${fields[0]!.typeName.split('.').at(-1)}`];
  return { list: fields[0]!.name, fields: item.type.field };
}

export function optionsOf(kind: string): string[] {
  const { method, fields } = REQUEST_KINDS[kind]!;
  const given = fields(new Fixture(0, 'none'));
  const optional = shapeOf(method).fields.filter(({ name }) => !(name in given) && !NOT_OPTIONS.test(name));
  const unknown = optional.find(({ name, type }) => type !== 'TYPE_BOOL' && !(name in EXAMPLES));
  if (unknown)
    throw new Error(`${method} has a new field ${unknown.name}. Add it to EXAMPLES in test/workloads/variants.ts.`);
  return optional.map(({ name }) => name);
}

/** Returns the kind without options, and with each one. The API refuses some of these variants as invalid. */
export function variantsOf(kind: string): Variant[] {
  return [{ kind, options: [] }, ...optionsOf(kind).map((option) => ({ kind, options: [option] }))];
}

export function exampleOf(option: string, fixture: Fixture, item: object): object {
  return EXAMPLES[option]?.(fixture, item) ?? { [option]: true };
}

export function callOf({ kind, options }: Variant, fixture: Fixture): Call {
  const { method, fields } = REQUEST_KINDS[kind]!;
  const item = fields(fixture);
  Object.assign(item, ...options.map((name) => exampleOf(name, fixture, item)));
  const { list } = shapeOf(method);
  return { method, request: list ? { [list]: [item] } : item, mayBeInvalid: options.length > 0 };
}

/** Returns the request, or its first item if the method takes a list. */
export function itemOf({ method, request }: Call): any {
  const { list } = shapeOf(method);
  return list ? request[list][0] : request;
}

/** Makes the only transfer of a call the first leg of a transaction. */
export function addLeg({ request }: Call, fixture: Fixture): void {
  const group = (request.transfers[0].group ??= fixture.transactionId());
  request.transfers.push({ ...fixture.payment('bank', 'payer'), amount: '1', group });
}

export function titleOf({ kind, options }: Variant): string {
  return options.length > 0 ? `${kind} with ${options.join(' and ')}` : kind;
}
