import { type Command, encodeCommand } from '../../src/ledger/codecs/command-codec';
import { resultName } from '../../src/ledger/commands/result-codes';
import { consumerOfWebhook, MAX_WEBHOOKS } from '../../src/ledger/metadata/webhook-rules';
import { LedgerState } from '../../src/ledger/state';
import { Tables } from '../../src/ledger/tables/tables';
import { encodeValues } from '../../src/log/chunk';
import { LedgerUnderTest } from './ledger-under-test';

const SHOP = {
  kind: 'create_webhook',
  name: 'shop',
  url: 'https://shop.example/in',
  secret: Buffer.alloc(32, 1),
  filter: Buffer.of(8, 1),
  from: undefined,
  createdBy: 'root',
} as const;
const REMOVE: Command = { kind: 'delete_webhook', name: 'shop' };
const report = (state: number, reason = ''): Command => ({ kind: 'report_webhook', name: 'shop', state, reason });

/** Applies the commands as one system batch and returns the result names. */
function results(ledger: LedgerUnderTest, ...commands: Command[]): string[] {
  const rows = ledger.apply(encodeValues(1, commands.map(encodeCommand)), 'system');
  return rows.map(({ result }) => resultName(result));
}

function positionOf(ledger: LedgerUnderTest): number | undefined {
  return ledger.state.reader.catalog.consumer(consumerOfWebhook('shop'), '')?.offsets[0];
}

test('a webhook starts at the next record, or at a given offset', () => {
  const ledger = new LedgerUnderTest();
  ledger.apply(encodeValues(0, [Buffer.from('a'), Buffer.from('b')]));
  expect(results(ledger, SHOP)).toEqual(['ok']);
  expect(positionOf(ledger)).toBe(2);
  expect(results(ledger, REMOVE, { ...SHOP, from: 1 })).toEqual(['ok', 'ok']);
  expect(positionOf(ledger)).toBe(1);
  expect(results(ledger, REMOVE)).toEqual(['ok']);
  expect(positionOf(ledger)).toBeUndefined();
});

test('it starts at a given offset in each ledger partition, and has a position for each', () => {
  const ledger = new LedgerUnderTest();
  const positions = () => ledger.state.reader.catalog.consumer(consumerOfWebhook('shop'), '');
  expect(results(ledger, { ...SHOP, others: [7, 0] })).toEqual(['ok']);
  expect([...positions()!.offsets]).toEqual([0, 7, 0]);
  const [epoch = 0] = positions()!.epochs;
  const commit = (partition: number, nextOffset: number): Command => ({
    kind: 'commit_positions',
    consumer: consumerOfWebhook('shop'),
    stream: '',
    positions: [{ partition, epoch, nextOffset }],
  });
  expect(results(ledger, commit(2, 5))).toEqual(['ok']);
  expect([...positions()!.offsets]).toEqual([0, 7, 5]);
  expect(results(ledger, commit(64, 5))).toEqual(['malformed_record']);
  expect(results(ledger, { ...SHOP, name: 'other', others: Array<number>(64).fill(0) })).toEqual(['malformed_record']);
});

test.each([
  [9, ['webhook.shop']],
  [10, []],
])('under rules %i, a late sender for a deleted webhook leaves the consumers %j', (version, left) => {
  const ledger = new LedgerUnderTest(new Tables(0), version);
  const name = { consumer: consumerOfWebhook('shop'), stream: '' };
  const filter = { events: true, eventTypes: [], accounts: [], ledgers: [] };
  results(ledger, SHOP, REMOVE, { kind: 'commit_positions', ...name, positions: [] });
  results(ledger, {
    kind: 'update_consumer',
    ...name,
    filter,
    isAdoption: true,
    replacesMaxAge: false,
    maxAgeMs: undefined,
  });
  expect(ledger.state.reader.catalog.consumers('').map(({ consumer }) => consumer)).toEqual(left);
});

test('a late sender for a deleted webhook cannot move the position of its successor', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, { ...SHOP, from: 0 });
  const epoch = ledger.state.reader.catalog.consumer(consumerOfWebhook('shop'), '')?.epochs[0] ?? 0;
  const positions = [{ partition: 0, epoch, nextOffset: 7 }];
  const commit: Command = { kind: 'commit_positions', consumer: consumerOfWebhook('shop'), stream: '', positions };
  expect(results(ledger, commit)).toEqual(['ok']);
  ledger.time += 2_000_000;
  expect(results(ledger, REMOVE, { ...SHOP, from: 0 }, commit)).toEqual(['ok', 'ok', 'exists']);
  expect(positionOf(ledger)).toBe(0);
});

test('names are unique, and repeating a command changes nothing', () => {
  const ledger = new LedgerUnderTest();
  expect(results(ledger, SHOP, SHOP, { ...SHOP, secret: Buffer.alloc(32, 2) })).toEqual(['ok', 'ok', 'exists']);
  expect(results(ledger, REMOVE, REMOVE, report(1))).toEqual(['ok', 'account_not_found', 'account_not_found']);
});

test('a status is stored with its reason and start time', () => {
  const ledger = new LedgerUnderTest();
  results(ledger, SHOP);
  results(ledger, report(1, 'down'));
  const since = ledger.time;
  results(ledger, report(1, 'still down'));
  expect(ledger.state.reader.catalog.webhook('shop')).toMatchObject({ state: 1, reason: 'still down', since });
  expect(results(ledger, report(3), report(2, 'x'.repeat(501)))).toEqual(['malformed_record', 'malformed_record']);
});

test('there are limits', () => {
  const ledger = new LedgerUnderTest();
  const many = Array.from({ length: MAX_WEBHOOKS + 1 }, (_, n): Command => ({ ...SHOP, name: `shop-${n}` }));
  expect(results(ledger, ...many).slice(-2)).toEqual(['ok', 'limit_violated']);
  const odd = [{ name: 'a b' }, { name: 'x'.repeat(101) }, { url: '' }, { secret: Buffer.alloc(31) }];
  for (const fields of odd) expect(results(ledger, { ...SHOP, ...fields })).toEqual(['malformed_record']);
});

test('webhooks are in snapshots and in the hash, which is unchanged without them', () => {
  const ledger = new LedgerUnderTest();
  const before = ledger.state.hash();
  results(ledger, SHOP, report(2, 'naïve'));
  const restored = LedgerState.restore(ledger.state.snapshot());
  expect(restored.reader.catalog.webhooks()).toEqual(ledger.state.reader.catalog.webhooks());
  expect(restored.hash()).toBe(ledger.state.hash());
  expect(ledger.state.hash()).not.toBe(before);
});

test('the hash does not tell whether a state was restored', () => {
  const ledger = new LedgerUnderTest();
  const position = { partition: 0, epoch: 1, nextOffset: 0 };
  const commit: Command = { kind: 'commit_positions', consumer: 'billing', stream: 'orders', positions: [position] };
  expect(
    results(ledger, { kind: 'create_stream', name: 'orders', partitions: 1 }, SHOP, commit, REMOVE).slice(1),
  ).toEqual(['ok', 'ok', 'ok']);
  const restored = LedgerState.restore(ledger.state.snapshot());
  const batch = encodeValues(1, [encodeCommand(SHOP)]);
  for (const state of [ledger.state, restored])
    state.apply({ time: ledger.time + 1, baseOffset: 0, kind: 'system' }, batch);
  expect(restored.hash()).toBe(ledger.state.hash());
});

test('older rules do not support webhooks', () => {
  const ledger = new LedgerUnderTest(new Tables(0), 2);
  expect(results(ledger, SHOP)).toEqual(['malformed_record']);
});

const rotate = (byte: number, overlapMs: number): Command => ({
  kind: 'rotate_webhook_secret',
  name: 'shop',
  secret: Buffer.alloc(32, byte),
  overlapMs,
});

test('old secrets stay until the shortest overlap since their rotation ends', () => {
  const ledger = new LedgerUnderTest();
  const old = () =>
    ledger.state.reader.catalog
      .webhook('shop')!
      .oldSecrets.map(({ secret, expiresAt }) => [secret[0], expiresAt - ledger.time]);
  expect(results(ledger, rotate(2, 0), SHOP, rotate(2, 2 ** 40))).toEqual([
    'account_not_found',
    'ok',
    'malformed_record',
  ]);
  results(ledger, rotate(2, 50), rotate(3, 70), rotate(3, 0));
  expect(old()).toEqual([
    [2, 70_000],
    [1, 50_000],
  ]);
  results(ledger, ...Array.from({ length: 20 }, (_, i) => rotate(10 + i, 70)));
  expect(old()).toHaveLength(10);
  results(ledger, rotate(4, 0));
  expect(old()).toEqual([]);
});

test('rules 3 know neither rotation nor the deletion of consumers', () => {
  const remove: Command = { kind: 'delete_consumer', consumer: consumerOfWebhook('shop'), stream: '' };
  const ledger = new LedgerUnderTest(new Tables(0), 3);
  expect(results(ledger, SHOP, rotate(2, 0), remove)).toEqual(['ok', 'malformed_record', 'malformed_record']);
});

describe('an update', () => {
  const update = (change: object): Command => ({
    kind: 'update_webhook',
    name: 'shop',
    replacesFilter: false,
    filter: Buffer.alloc(0),
    ...change,
  });

  test('changes only what it gives, and keeps the position and the secret', () => {
    const ledger = new LedgerUnderTest();
    const stored = () => ledger.state.reader.catalog.webhook('shop')!;
    expect(results(ledger, update({ batchSize: 5 }), SHOP)).toEqual(['account_not_found', 'ok']);
    ledger.apply(encodeValues(0, [Buffer.from('waiting')]));
    results(ledger, update({ concurrency: 3 }), update({ batchSize: 5 }), update({ url: 'https://new.example/' }));
    expect(stored()).toMatchObject({ url: 'https://new.example/', secret: SHOP.secret });
    expect(stored().filter.toString('hex')).toBe('0801a00105a80103');
    results(ledger, update({ replacesFilter: true }));
    expect(stored().filter.toString('hex')).toBe('a00105a80103');
    expect(positionOf(ledger)).toBe(0);
    expect(results(ledger, update({ batchSize: 1_001 }))).toEqual(['malformed_record']);
  });

  test('ends a failure if it changes something, but never a pause', () => {
    const ledger = new LedgerUnderTest();
    const stateAfter = (...commands: Command[]) => (
      results(ledger, ...commands),
      ledger.state.reader.catalog.webhook('shop')!.state
    );
    expect(stateAfter(SHOP, report(1, 'down'), update({ url: SHOP.url }))).toBe(1);
    expect(stateAfter(update({ batchSize: 2 }))).toBe(0);
    expect(stateAfter(report(2), update({ batchSize: 3 }))).toBe(2);
  });

  test('is malformed under rules version 6', () => {
    expect(results(new LedgerUnderTest(undefined, 6), SHOP, update({ batchSize: 2 }))).toEqual([
      'ok',
      'malformed_record',
    ]);
  });
});
