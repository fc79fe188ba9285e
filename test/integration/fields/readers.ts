/** Reads an account or a transfer through each interface, and converts the results to a form that can be compared. */
import { HoldStatus, TransferKind } from '../../../src/proto/generated/ledger-v1';
import { csvFields } from '../../../src/books/import-files/formats/csv-fields';
import { type Fields } from './examples';
import { type NodeUnderTest } from './node-under-test';
import { enumName, labelsByKey } from './writers';

type Read = (node: NodeUnderTest, key: string) => Promise<Fields | undefined>;

interface Reader {
  readonly account: Read;
  readonly transfer: Read;
  /** The interface's names for fields of ledger.proto, if they differ in more than their case. */
  readonly names?: Readonly<Record<string, string>>;
}

const CLIENT_NAMES = { account: 'name', group: 'transaction', 'spending_limits.limits': 'spending_limits' };
const VIEW_NAMES = { ...CLIENT_NAMES, grant_expired: 'grant.expired' };
const JSON_NAMES = { ...CLIENT_NAMES, debit_account: 'from', credit_account: 'to' };

const GRANT_COLUMNS = Object.fromEntries(
  ['of', 'expires_at', 'priority'].map((name) => [`grant.${name}`, `grant_${name}`]),
);

async function sqlRow({ client }: NodeUnderTest, query: string, key: string): Promise<Fields> {
  return JSON.parse(String((await client.sql(query, { parameters: [key] })).rows[0]![0]));
}

async function newestEvents(node: NodeUnderTest): Promise<Fields[]> {
  const { events } = await node.http('GET', 'events?page_size=1000');
  return events.flatMap(({ data }: Fields) => data.transfers ?? data).reverse();
}

const exported = (node: NodeUnderTest, ...args: string[]) => node.command([...args, '--output', 'csv']);

function csvRows(text: string): Fields[] {
  const [header, ...rows] = text
    .trim()
    .split(/\r?\n/)
    .map((line) => csvFields(line, ',') as string[]);
  const valueOf = (cell: string) => (/^[[{]/.test(cell) ? JSON.parse(cell) : cell);
  return rows.map((cells) => Object.fromEntries(cells.map((cell, i) => [header![i], valueOf(cell)])));
}

export const READERS = {
  gRPC: {
    account: async (node, name) => (await node.grpc('GetAccount', { name })).account,
    transfer: async (node, id) => (await node.grpc('GetTransfer', { id })).transfer,
    names: { account: 'name' },
  },
  HTTP: {
    account: (node, name) => node.http('GET', `accounts/${name}`),
    transfer: (node, id) => node.http('GET', `transfers/${id}`),
    names: JSON_NAMES,
  },
  client: {
    account: async ({ client }, name) => (await client.account(name)).account,
    transfer: ({ client }, id) => client.getTransfer(id),
    names: VIEW_NAMES,
  },
  lists: {
    account: async ({ client }, prefix) =>
      (await client.listAccounts({ prefix })).accounts.find(({ account }) => account.name === prefix)?.account,
    transfer: async ({ client }, id) => (await client.listTransfers({ ids: [id] })).transfers[0],
    names: VIEW_NAMES,
  },
  SQL: {
    account: (node, name) =>
      sqlRow(
        node,
        `SELECT (coalesce(to_jsonb(g), '{}') || to_jsonb(a) || to_jsonb(b))::text
         FROM ledger.accounts a JOIN ledger.account_balances b USING (handle)
         LEFT JOIN ledger.grant_balances g USING (handle) WHERE a.name = $1`,
        name,
      ),
    transfer: (node, id) => sqlRow(node, 'SELECT to_jsonb(t)::text FROM ledger.transfer_history t WHERE id = $1', id),
    names: {
      ...CLIENT_NAMES,
      ...GRANT_COLUMNS,
      group: 'group_id',
      offset: 'log_offset',
      timestamp: 'time',
      pending_id: 'refers_to',
      reverses: 'refers_to',
      'hold.number': 'hold',
      'hold.amount': 'amount_held',
      'hold.status': 'hold_status',
      'hold.expires_at': 'expires_at',
    },
  },
  events: {
    account: async (node, name) => (await newestEvents(node)).find((data) => data.name === name),
    transfer: async (node, id) => (await newestEvents(node)).find((data) => data.id === id),
    names: JSON_NAMES,
  },
  export: {
    async account(node, name) {
      const row = csvRows(await exported(node, 'account', 'list')).find(({ account }) => account === name)!;
      return {
        ...row,
        name,
        freeze_locked: /all|freeze/.test(row.locked),
        limits_locked: /all|limits/.test(row.locked),
      };
    },
    async transfer(node, id) {
      const row = csvRows(await exported(node, 'transfers')).find((each) => each.id === id)!;
      return { ...row, balancing: row.balancing_limit !== '' };
    },
    names: { ...JSON_NAMES, ...GRANT_COLUMNS, timestamp: 'time', amount_moved: 'amount' },
  },
} satisfies Record<string, Reader>;

export function renamed(path: string, { names = {} }: Reader): string {
  const prefix = Object.keys(names).find((name) => `${path}.`.startsWith(`${name}.`));
  return prefix === undefined ? path : path.replace(prefix, names[prefix]!);
}

/** Returns the values at a path as text, which is empty if all of them are absent or protobuf's defaults. */
export function valueAt(value: any, path: string): string {
  if (Array.isArray(value))
    return value
      .map((item) => valueAt(item, path))
      .filter(Boolean)
      .join();
  if (!value) return '';
  if (path === '') return textOf(value);
  const [name = '', ...rest] = path.split('.');
  const field = value[name] ?? value[name.replace(/_(.)/g, (_, letter) => letter.toUpperCase())];
  if (name === 'labels') return Object.entries(Array.isArray(field) ? labelsByKey(field) : field || {}).join();
  const enumeration = { kind: TransferKind, status: HoldStatus }[name];
  return enumeration && field > 0 ? enumName(enumeration, field) : valueAt(field, rest.join('.'));
}

function textOf(value: any): string {
  if (Buffer.isBuffer(value)) return value.toString('base64');
  const text = String(value);
  if (text.startsWith('\\x')) return Buffer.from(text.slice(2), 'hex').toString('base64');
  const time = /^(\d{4}-\d\d-\d\dT[\d:]+)\.?(\d*)(.+)$/.exec(text);
  if (time) return String(Date.parse(time[1]! + time[3]) * 1000 + Number(time[2]!.padEnd(6, '0')));
  return /^-?[\d.]+$/.test(text) ? String(Number(text) || '') : text;
}
