/**
 * Sends every field of accounts, transfers and sends through every interface of a real node. If a test lists a field,
 * give the field a value in examples.ts, and then either carry it in that interface or add it to omissions.ts.
 */
import { isDeepStrictEqual } from 'node:util';
import { publishedCodec } from '../../ledger/published-codec';
import { pathsOf } from '../../support/proto-fields';
import { accountExamples, type Fields, type Request, sendExamples, transferExamples } from './examples';
import { type NodeUnderTest, startNode, TIMEOUT_MS } from './node-under-test';
import { NOT_IN_EVENTS, NOT_READ, NOT_WRITTEN, type Omissions, type Subject } from './omissions';
import { READERS, renamed, valueAt } from './readers';
import { type Writer, WRITERS, writeWithGrpc } from './writers';

jest.setTimeout(TIMEOUT_MS);

const SUBJECTS = {
  account: { examples: accountExamples, requests: ['AccountSpec', 'AccountUpdate'], views: ['Account'] },
  transfer: { examples: transferExamples, requests: ['Transfer'], views: ['TransferView'] },
  send: { examples: sendExamples, requests: ['SendRequest', 'FollowUpRequest'], views: [] },
};
const SUBJECT_NAMES = Object.keys(SUBJECTS) as Subject[];
const UUID = /[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}/g;

interface Run {
  readonly request: Request;
  /** The name of the account, or the id of the first transfer. */
  readonly key: string;
  readonly records: unknown;
}

let node: NodeUnderTest;
let runCount = 0;
/** The run of each example with gRPC. */
const runs: Record<Subject, Run[]> = { account: [], transfer: [], send: [] };

/** Returns the commands from an offset on, without the names, handles and derived ids in which runs differ. */
async function recordsFrom(offset: number, id: string): Promise<unknown> {
  const records: Fields[] = [];
  for (const { nextOffset } = await node.client.logRange(); offset < nextOffset; offset++) {
    const { outcome, ...command }: Fields = publishedCodec.decode((await node.client.consume(offset)).value);
    records.push({ ...command, result: outcome.result });
  }
  const text = JSON.stringify(records, (name, value) =>
    name === 'guard' ? undefined : /handle$|^(pending_)?id$/.test(name) || value,
  );
  return JSON.parse(text.replaceAll(id, 'run'));
}

async function run(subject: Subject, index: number, write: Writer): Promise<Run> {
  const id = `run-${++runCount}`;
  const [payer, payee] = [`${id}-payer`, `${id}-payee`];
  const accounts = await node.client.openAccounts(
    [payer, payee, `${id}-third`].map((name) => ({ name, ledger: 'USD', minBalance: '-100' })),
  );
  const handles = accounts.map(({ handle }) => String(handle));
  const { before = [], request, after = [] } = SUBJECTS[subject].examples({ id, payer, payee, handles })[index]!;
  for (const other of before) await writeWithGrpc(node, other);
  const { nextOffset } = await node.client.logRange();
  const response = await write(node, request);
  const records = await recordsFrom(nextOffset, id);
  for (const other of after) await writeWithGrpc(node, other);
  const name = request[0] === 'AccountUpdate' ? payer : request[1].name;
  return { request, records, key: name ?? response?.transfers?.[0]?.id ?? id };
}

const usedPaths = ([message, fields]: readonly [string, Fields]) =>
  pathsOf(message).filter((path) => valueAt(fields, path) !== '');
const entriesOf = (omissions: Omissions, subject: Subject) => Object.values(omissions[subject] ?? {}).flat();
const covers = (entry: string, field: string) =>
  [field, field.replace(/^\w+\./, '')].some((name) => `${name}.`.startsWith(`${entry}.`));

/** @param carried fields with the names of their messages */
function expectComplete(messages: string[], carried: string[], omittedByAll: string[], omitted: string[]): void {
  const fields = messages.flatMap((message) => pathsOf(message).map((path) => `${message}.${path}`));
  const missing = fields.filter((field) => !carried.includes(field));
  expect({
    forgotten: missing.filter((field) => ![...omittedByAll, ...omitted].some((entry) => covers(entry, field))),
    outdatedOmissions: omitted.filter((entry) => !missing.some((field) => covers(entry, field))),
  }).toEqual({ forgotten: [], outdatedOmissions: [] });
}

/** Compares what an interface returns with the requests, and with the views that gRPC returns. */
async function expectReturned(
  subject: Subject,
  name: keyof typeof NOT_READ,
  reader: (typeof READERS)[keyof typeof READERS],
  rename = (text: string) => text,
) {
  const { requests, views } = SUBJECTS[subject];
  const method = subject === 'account' ? 'account' : 'transfer';
  const carried: string[] = [];
  for (const { key, request } of runs[subject].filter(({ request }) => !request[1].dry_run)) {
    const [view, actual] = [await READERS.gRPC[method](node, key), await reader[method](node, rename(key))];
    for (const [message, fields] of [request, ...views.map((type) => [type, view] as const)]) {
      const isReturned = (path: string) => valueAt(actual, renamed(path, reader)) === rename(valueAt(fields, path));
      carried.push(
        ...usedPaths([message, fields])
          .filter(isReturned)
          .map((path) => `${message}.${path}`),
      );
    }
  }
  expectComplete(
    [...requests, ...views],
    carried,
    entriesOf(NOT_READ.all, subject),
    entriesOf(NOT_READ[name], subject),
  );
}

function without(value: any, [name = '', ...rest]: string[]): any {
  if (Array.isArray(value)) return value.map((item) => without(item, [name, ...rest]));
  return { ...value, [name]: rest.length > 0 ? without(value[name], rest) : undefined };
}

beforeAll(async () => {
  node = await startNode();
  await node.client.createLedgers([{ code: 'points', scale: 0, autoOpen: true, defaultMinBalance: null }]);
  for (const subject of SUBJECT_NAMES)
    for (const index of SUBJECTS[subject].examples({ id: '', payer: '', payee: '', handles: [] }).keys())
      runs[subject].push(await run(subject, index, writeWithGrpc));
  // The other calls have no deadline that allows for the creation of the database.
  await node.client.listTransfers();
});

afterAll(() => node?.close());

describe.each(SUBJECT_NAMES)('every field of the %s', (subject) => {
  test.each(Object.keys(READERS) as (keyof typeof READERS)[])('is returned by %s', (name) =>
    expectReturned(subject, name, READERS[name]),
  );
});

test('the node sets every field of the events of accounts and transfers', async () => {
  const { events } = await node.grpc('ListEvents', { page_size: 1000 });
  const carried = usedPaths(['Event', events]).map((path) => `Event.${path}`);
  const legs = carried.map((field) => field.replace('transaction.transfers', 'transfer'));
  expectComplete(['Event'], [...carried, ...legs], [], Object.values(NOT_IN_EVENTS).flat());
});

describe('an export that is imported under other names', () => {
  const rename = (text: string) => text.replaceAll('run-', 'copy-').replace(UUID, 'copy-$&');

  beforeAll(async () => {
    const accounts = rename(await node.command(['account', 'list', '--output', 'csv']));
    const transfers = rename(await node.command(['transfers', '--output', 'csv']));
    await node.import(accounts);
    await node.import(transfers);
    await node.import(accounts, '--controls');
  });

  test.each(SUBJECT_NAMES)('has every field of the %s', (subject) =>
    expectReturned(subject, 'copy', READERS.gRPC, rename),
  );
});

describe.each(SUBJECT_NAMES)('every field of the %s', (subject) => {
  const omittedByAll = entriesOf(NOT_WRITTEN.all, subject);

  test('changes the records that gRPC writes', async () => {
    const carried: string[] = [];
    for (const [index, { request, records }] of runs[subject].entries()) {
      expect((await run(subject, index, writeWithGrpc)).records).toEqual(records);
      for (const path of usedPaths(request).filter((each) => !carried.includes(`${request[0]}.${each}`))) {
        // A request that lacks a required field is refused, and writes no records.
        const write: Writer = (_, [message, fields]) =>
          writeWithGrpc(node, [message, without(fields, path.split('.'))]).catch((error) =>
            expect(error.message).toMatch('INVALID_ARGUMENT'),
          );
        if (!isDeepStrictEqual((await run(subject, index, write)).records, records))
          carried.push(`${request[0]}.${path}`);
      }
    }
    expectComplete(SUBJECTS[subject].requests, carried, [], omittedByAll);
  });

  test.each(Object.keys(WRITERS) as (keyof typeof WRITERS)[])('is written by %s as by gRPC', async (name) => {
    const omitted = entriesOf(NOT_WRITTEN[name], subject);
    const carried: string[] = [];
    for (const [index, { request, records }] of runs[subject].entries()) {
      const fields = usedPaths(request).map((path) => `${request[0]}.${path}`);
      if (fields.some((field) => omitted.some((entry) => covers(entry, field)))) continue;
      expect((await run(subject, index, WRITERS[name])).records).toEqual(records);
      carried.push(...fields);
    }
    expectComplete(SUBJECTS[subject].requests, carried, omittedByAll, omitted);
  });
});
