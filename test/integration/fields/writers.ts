/** Sends a request of ledger.proto through each interface. A field that is not named here keeps its name and its value. */
import { isObject } from '../../../src/platform/values';
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { type Fields, type Request } from './examples';
import { type NodeUnderTest } from './node-under-test';

export type Writer = (node: NodeUnderTest, request: Request) => Promise<any>;
type Conversions = Record<string, (value: any, message: Fields) => Fields>;

export const labelsByKey = (labels: Fields[]): Fields =>
  Object.fromEntries(labels.map(({ key, value }) => [key, value]));
export const enumName = (values: Fields, value: number): string =>
  Object.keys(values)
    .find((name) => values[name] === value)!
    .toLowerCase();

const COMMON: Conversions = {
  labels: (labels, { delete_labels = [] }) => ({
    labels: labelsByKey([...labels, ...delete_labels.map((key: string) => ({ key, value: null }))]),
  }),
  delete_labels: () => ({}),
  min_change: () => ({}),
  max_change: () => ({}),
  kind: (kind) => ({ kind: enumName(TransferKind, kind) }),
  conditions: (conditions) => ({ if: conditions }),
  version: (version) => ({ version: Number(version) }),
  spending_limits: ({ from_chart, limits }) => ({ spending_limits: from_chart ? 'default' : limits }),
};
const HTTP: Conversions = {
  ...COMMON,
  debit_account: (from) => ({ from }),
  credit_account: (to) => ({ to }),
  metadata: (bytes) => ({ metadata: bytes.toString('base64') }),
  pending: () => ({ kind: 'pending' }),
};
const IMPORT: Conversions = {
  ...HTTP,
  account: (name) => ({ name }),
  group: (transaction) => ({ transaction }),
  locked: () => ({ locked: 'all' }),
  no_min_balance: () => ({ min_balance: 'none' }),
};
const CLIENT: Conversions = {
  ...COMMON,
  no_min_balance: () => ({ min_balance: null }),
  ...Object.fromEntries(
    ['user_data', 'handle', 'debit_handle', 'credit_handle'].map((name) => [
      name,
      (text: string) => ({ [name]: BigInt(text) }),
    ]),
  ),
};

function convert(value: any, conversions: Conversions, rename = (name: string) => name): any {
  if (Array.isArray(value)) return value.map((item) => convert(item, conversions, rename));
  if (!isObject(value) || Buffer.isBuffer(value)) return value;
  return Object.fromEntries(
    Object.entries(value)
      .flatMap(([name, field]) => Object.entries(conversions[name]?.(field, value) ?? { [name]: field }))
      .map(([name, field]) => [rename(name), convert(field, conversions, rename)]),
  );
}

export const writeWithGrpc: Writer = (node, [message, fields]) => {
  if (message === 'AccountSpec') return node.grpc('OpenAccounts', { accounts: [fields] });
  if (message === 'AccountUpdate') return node.grpc('UpdateAccounts', { accounts: [fields] });
  if (message === 'Transfer') return node.grpc('CreateTransfers', { transfers: [fields].flat() });
  return node.grpc(message === 'SendRequest' ? 'Send' : 'PostTransaction', fields);
};

/** These interfaces must write the same records as gRPC. */
export const WRITERS = {
  HTTP(node, [message, fields]) {
    const { account, transaction, group, group_conditions, ...body } = convert(fields, HTTP);
    if (message === 'AccountSpec') return node.http('POST', 'accounts', body);
    if (message === 'AccountUpdate') return node.http('PATCH', `accounts/${account}`, body);
    if (message === 'FollowUpRequest') return node.http('POST', `transactions/${transaction}/post`, body);
    if (group) return node.http('POST', 'transactions', { id: group, if: group_conditions, transfers: [body] });
    if (message === 'Transfer') return node.http('POST', 'transfers', body);
    const { amount, from, to, ledger, ...rest } = body;
    return node.http('POST', 'transactions', { ...rest, send: { amount, from, to, ledger } });
  },
  client({ client }, [message, fields]) {
    const camelCase = (name: string) => name.replace(/_(.)/g, (_, letter) => letter.toUpperCase());
    const { transaction, group, groupConditions, ...input } = convert(fields, CLIENT, camelCase);
    if (message === 'AccountSpec') return client.openAccounts([input]);
    if (message === 'AccountUpdate') return client.updateAccounts([input]);
    if (message === 'FollowUpRequest') return client.postTransaction(transaction, input);
    if (group) return client.transaction({ id: group, if: groupConditions ?? [], transfers: [input] });
    return message === 'Transfer' ? client.transfer(input) : client.send(input);
  },
  import: (node, [message, fields]) =>
    node.import(`${JSON.stringify(convert(fields, IMPORT))}\n`, ...(message === 'AccountUpdate' ? ['--controls'] : [])),
} satisfies Record<string, Writer>;
