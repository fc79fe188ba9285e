/** Requests in which two sizes multiply, with each size at or beyond its limit. */
import { randomUUID } from 'node:crypto';
import { type Label } from '../../../src/proto/generated/ledger-v1';

export interface PairRow {
  /** A gRPC method, or an HTTP path below `/api/v1/`. */
  readonly call: string;
  readonly title: string;
  readonly request: () => object;
  /** The result of the items, or the reason for which the call is refused. */
  readonly outcome: string;
}

type Sizes = readonly (readonly [first: number, second: number, outcome: string])[];

export const times = <T>(count: number, make: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => make(i));
export const accountNames = (count: number): string[] => times(count, (i) => `party-${i}`);
export const labelList = (count: number, valueBytes = 0): Label[] =>
  times(count, (i) => ({ key: i.toString(36), value: 'v'.repeat(valueBytes) }));
export const payments = (count: number, fields: object): object[] =>
  times(count, () => ({ id: randomUUID(), debit_account: 'bank', credit_account: 'shop', amount: '1', ...fields }));

const conditions = (count: number): object[] => times(count, () => ({ account: 'shop', posted_gte: '0' }));
const labelObject = (count: number, valueBytes = 0): object =>
  Object.fromEntries(labelList(count, valueBytes).map(({ key, value }) => [key, value]));
const httpPayments = (count: number, fields: object = {}): object[] =>
  times(count, () => ({ request_id: randomUUID(), from: 'bank', to: 'shop', amount: '1', ...fields }));
const transaction = (transfers: object[], fields: object): object => ({ id: randomUUID(), transfers, ...fields });

function send(sources: number, destinations: number): object {
  const from = accountNames(300)
    .slice(-sources)
    .map((account) => ({ account, max: '10' }));
  const to = accountNames(destinations).map((account) => ({ account, amount: '1' }));
  return { id: randomUUID(), amount: String(destinations), from, to };
}

/** @param names the names of the two sizes */
function pairs(
  call: string,
  names: readonly [string, string],
  sizes: Sizes,
  request: (first: number, second: number) => object,
): PairRow[] {
  return sizes.map(([first, second, outcome]) => ({
    call,
    title: `${first} ${names[0]} and ${second} ${names[1]}`,
    request: () => request(first, second),
    outcome,
  }));
}

const ITEMS_BY_LABELS: Sizes = [
  [8190, 3, 'ok'],
  [300, 32, 'ok'],
  [8190, 32, 'BATCH_TOO_LARGE'],
  [8191, 3, 'BATCH_TOO_LARGE'],
  [300, 33, 'labels_too_large'],
  [30, 8190, 'labels_too_large'],
  [30, 8191, 'FIELD_TOO_LARGE'],
];
const ITEMS_BY_CONDITIONS: Sizes = [
  [300, 32, 'ok'],
  [3000, 32, 'BATCH_TOO_LARGE'],
  [300, 33, 'condition_invalid'],
];
const TRANSFERS_BY_SHARED_LABELS: Sizes = [
  [8190, 3, 'ok'],
  [300, 32, 'ok'],
  [8190, 32, 'batch_too_large'],
  [8191, 32, 'batch_too_large'],
  [2, 33, 'labels_too_large'],
  [8190, 33, 'labels_too_large'],
  [8190, 10_000, 'labels_too_large'],
];
const TRANSFERS_BY_LABEL_BYTES: Sizes = [
  [400, 2047, 'ok'],
  [8190, 2047, 'batch_too_large'],
  [4000, 500_000, 'labels_too_large'],
];
const SOURCES_BY_DESTINATIONS: Sizes = [
  [32, 250, 'ok'],
  [33, 250, 'SEND_INVALID'],
  [32, 251, 'SEND_INVALID'],
  [300, 8190, 'SEND_INVALID'],
];

export function grpcPairs(): PairRow[] {
  return [
    ...['CreateTransfers', 'SubmitBatches'].flatMap((call) => [
      ...pairs(call, ['transfers', 'labels each'], ITEMS_BY_LABELS, (count, labels) => ({
        transfers: payments(count, { labels: labelList(labels) }),
      })),
      ...pairs(call, ['transfers', 'conditions each'], ITEMS_BY_CONDITIONS, (count, each) => ({
        transfers: payments(count, { conditions: conditions(each) }),
      })),
    ]),
    ...pairs('OpenAccounts', ['accounts', 'labels each'], ITEMS_BY_LABELS, (count, labels) => ({
      accounts: times(count, () => ({ name: randomUUID(), ledger: 'USD', labels: labelList(labels) })),
    })),
    ...pairs('Send', ['sources', 'destinations'], SOURCES_BY_DESTINATIONS, (sources, destinations) => ({
      ...send(sources, destinations),
      labels: labelList(32, 60),
    })),
    ...pairs('Send', ['destinations', 'labels'], [[250, 8190, 'LABELS_TOO_LARGE']], (destinations, labels) => ({
      ...send(32, destinations),
      labels: labelList(labels),
    })),
  ];
}

export function httpPairs(): PairRow[] {
  return [
    ...pairs('transactions', ['transfers', 'shared labels'], TRANSFERS_BY_SHARED_LABELS, (count, labels) =>
      transaction(httpPayments(count), { labels: labelObject(labels) }),
    ),
    ...pairs('transactions', ['transfers', 'bytes in a shared label'], TRANSFERS_BY_LABEL_BYTES, (count, bytes) =>
      transaction(httpPayments(count), { labels: labelObject(1, bytes), dry_run: true }),
    ),
    ...pairs('transactions', ['own', 'shared labels'], [[50_000, 50_000, 'labels_too_large']], (own, shared) =>
      transaction(httpPayments(1, { labels: labelObject(own) }), { labels: labelObject(shared) }),
    ),
    ...pairs('transactions', ['transfers', 'conditions'], [[4000, 8190, 'condition_invalid']], (count, shared) =>
      transaction(httpPayments(count), { if: conditions(shared) }),
    ),
    ...pairs('transactions', ['transfers', 'bytes of id'], [[4000, 500_000, 'group_invalid']], (count, bytes) =>
      transaction(httpPayments(count), { id: 'x'.repeat(bytes) }),
    ),
    ...pairs('transfer-batches', ['transfers', 'labels each'], [[3000, 33, 'labels_too_large']], (count, labels) => ({
      transfers: httpPayments(count, { labels: labelObject(labels) }),
    })),
  ];
}
