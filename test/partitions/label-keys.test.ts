/** The idempotency key of a label change counts for one object, and a retry shows what is stored. */
import { LABEL_KEY_SCOPES_VERSION } from '../../src/ledger/commands/versions';
import { createLedger, linked, openAccount, transfer } from '../ledger/ledger-under-test';
import { contextOf, serviceOf } from '../support/service-calls';
import { InMemoryPartitions } from './in-memory-partitions';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { fullAccess } from '../../src/security/access';
import { withChangeKey } from '../../src/service/ledger/repeated-changes';

let partitions: InMemoryPartitions;

const call = (method: string, request: object, idempotencyKey?: string) =>
  serviceOf(partitions.ledger, setImmediate)({ method, request, idempotencyKey }, 60_000);

async function label(id: string, value: string, key: string): Promise<string | undefined> {
  const method = id === 'order' ? 'LabelTransaction' : 'LabelTransfer';
  return (await call(method, { id, labels: [{ key: 'state', value }] }, key)).error;
}

async function states(): Promise<string[]> {
  const responses = await Promise.all(['one', 'two'].map((id) => call('GetTransfer', { id })));
  return responses.map(({ transfer: { labels } }) => labels[0]?.value);
}

async function start(count: number, rulesVersion: number): Promise<void> {
  partitions = new InMemoryPartitions(count, rulesVersion);
  await partitions.submit(createLedger('USD', { min: undefined }));
  await partitions.submit(...[...'abcd'].map((name) => openAccount(name)));
  const legs = [
    { id: 'one', from: 'c', to: 'a' },
    { id: 'two', from: 'b', to: 'd' },
  ].map((leg) => transfer({ ...leg, amount: '1', ledger: '' }));
  expect(await partitions.results(...linked('order', ...legs))).toEqual(['ok', 'ok']);
}

afterEach(() => partitions.finish());

describe.each([1, 4])('with %i partitions', (count) => {
  test.each([[['one']], [['one', 'two']]])('a key that %j have used still labels the transaction', async (ids) => {
    await start(count, LABEL_KEY_SCOPES_VERSION);
    for (const id of ids)
      expect([await label(id, 'yes', 'first'), await label(id, 'no', 'second')]).toEqual([undefined, undefined]);
    expect(await label('order', 'yes', 'first')).toBeUndefined();
    expect(await states()).toEqual(['yes', 'yes']);
    expect(await label('order', 'other', 'first')).toBe('EXISTS_WITH_DIFFERENT_CHANGE');
  });

  test('a key of the transaction still labels one of its transfers', async () => {
    await start(count, LABEL_KEY_SCOPES_VERSION);
    await label('order', 'yes', 'first');
    expect(await label('two', 'no', 'first')).toBeUndefined();
    await label('order', 'yes', 'first');
    expect(await states()).toEqual(['yes', 'no']);
  });

  test.each(['order', 'two'])('a late retry for %s from before the upgrade changes nothing', async (id) => {
    await start(count, LABEL_KEY_SCOPES_VERSION - 1);
    const context = contextOf(60_000, fullAccess(), 'first');
    // The keys of rules version 6 name only the transfer.
    const changes = (id === 'order' ? ['one', 'two'] : [id]).map((text, index) => {
      const target = normaliseId(text)!;
      const { offset } = partitions.ledger.reader.transferById(target)!;
      const group = id === 'order' ? { id: normaliseId(id)!, index, size: 2 } : undefined;
      return withChangeKey(context, { kind: 'label_transfer', id: target, offset, change: { state: 'old' }, group });
    });
    expect(new Set(await partitions.results(...changes))).toEqual(new Set(['ok']));
    for (const group of partitions.groups) group.switchRules(LABEL_KEY_SCOPES_VERSION);
    await label('order', 'new', 'second');
    expect(await label(id, 'old', 'first')).toBeUndefined();
    expect(await states()).toEqual(['new', 'new']);
  });
});
