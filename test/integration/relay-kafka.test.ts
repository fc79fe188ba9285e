import { readFileSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { ledger } from '../cli/ledger/run-command';
import { whyNoKafka } from '../support/kafka';
import { describeUnless, testUnless } from '../support/optional-tests';
import {
  admin,
  expectFailure,
  kafka,
  prepare,
  read,
  relayAll,
  relays,
  startRelay,
  useSecuredKafka,
} from './kafka-relays';
import { expectCompleteAndOrdered, numberedRecord, optionsOf } from './relays';

/** The partitions that the relay of 0.7.0 chose in a topic with seven. Consumers rely on them for the order of a key. */
const PARTITION_BY_KEY = {
  a: 5,
  ab: 0,
  abc: 4,
  abcd: 5,
  abcde: 4,
  'customer-1': 3,
  'customer-2': 0,
  'customer-3': 5,
  'shop:alice': 6,
  Zoë: 1,
  日本語: 6,
  '💶': 2,
  '\0': 0,
  ['k'.repeat(255)]: 1,
};

const numbered = (length: number) => Array.from({ length }, (_, i) => numberedRecord(i));

describeUnless(whyNoKafka(), 'Kafka', () => {
  useSecuredKafka();
  describe('messages', messageTests);
  describe('operation', operationTests);
  describe('users', userTests);

  // This test comes last, because it kills the broker that all tests share.
  test('nothing is lost, and each key keeps its order, while relays and brokers are killed', async () => {
    await admin('create', 'orders');
    const options = [...optionsOf('kafka', kafka.broker), '--topic', 'orders'];
    const count = await relays.relayThroughKills('orders', kafka.broker, options);
    expectCompleteAndOrdered(await read('orders'), count);
  });
});

function messageTests(): void {
  test('a key selects the partition, and a record without one follows its partition in the stream', async () => {
    const keyed = Object.keys(PARTITION_BY_KEY).map((key) => ({ key, value: 'keyed' }));
    await prepare('keys', keyed, { partitions: 7 }, 9);
    await relays.client.stream('keys').produce('', { partition: 3 });
    await relays.client.stream('keys').produce('empty key', { partition: 8, key: '' });
    await relayAll('keys', keyed.length + 2);
    const arrived = await read('keys');
    const withKey = arrived.filter(({ key }) => key !== null);
    expect(Object.fromEntries(withKey.map(({ key, partition }) => [key, partition]))).toEqual(PARTITION_BY_KEY);
    expect(arrived.filter(({ key }) => key === null)).toMatchObject([
      { value: 'empty key', partition: 1 },
      { value: '', partition: 3 },
    ]);
  });

  test('batches that are too large are split without repeating a record, and carry the time of sending', async () => {
    // The partition of one key gets a batch that is too large while the others still fit.
    const records = numbered(400).map(({ key, value }) => ({ key, value: value.padEnd(key === 'key-3' ? 15_000 : 0) }));
    await prepare('small', records, { settings: { 'max.message.bytes': 20_000 } });
    const start = Date.now();
    await relayAll('small', records.length);
    const arrived = await read('small');
    expect(arrived).toHaveLength(records.length);
    expectCompleteAndOrdered(arrived, records.length);
    expect(arrived.filter(({ sentAt, id, writtenAt }) => sentAt! < start || !id.endsWith(`@${writtenAt}`))).toEqual([]);
  });

  test('a single record that is too large is refused by its id', async () => {
    await prepare('tiny', ['x'.repeat(2_000), 'x'], { settings: { 'max.message.bytes': 1_024 } });
    await expectFailure('tiny', undefined, /tiny\/0\/0@\d+ of 2000 bytes as too large. Raise max.message.bytes/);
    expect(await read('tiny')).toEqual([]);
  });

  test('a compacted topic refuses a record without a key', async () => {
    await prepare('compacted', ['x'], { settings: { 'cleanup.policy': 'compact' } });
    await expectFailure('compacted', undefined, /a compacted topic takes only records with a key/);
  });

  test('a missing topic is named, although the broker would create it', async () => {
    await relays.client.createStream('missing', 1);
    // A process shows that nothing keeps a failed relay alive.
    const relay = startRelay('missing');
    expect([await relay.ended, relay.stderr]).toEqual([
      1,
      expect.stringMatching(/Kafka has no topic "missing". Create it first./),
    ]);
    expect(await relays.passed('missing')).toBe(0);
  });
}

function operationTests(): void {
  test('a replay sends the records again with the same ids', async () => {
    await prepare('replayed', numbered(200), {}, 2);
    await relayAll('replayed', 200);
    const reset = ['stream', 'reset-consumer', 'relay', '--stream', 'replayed', '--to', 'earliest'];
    expect(await ledger(['--addr', relays.addresses, ...reset])).toMatchObject({ exitCode: 0 });
    await relayAll('replayed', 200);
    const arrived = await read('replayed');
    expect(arrived).toHaveLength(400);
    expectCompleteAndOrdered(arrived, 200);
  });

  testUnless(process.platform === 'linux' ? undefined : 'there is no /proc', 'an idle relay rests', async () => {
    await prepare('idle', ['x']);
    const relay = startRelay('idle');
    await relays.untilPassed(relay, 'idle', 1);
    const wakeUps = () =>
      Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(readFileSync(`/proc/${relay.child.pid}/status`, 'utf8'))![1]);
    const [before, start] = [wakeUps(), performance.now()];
    await pause(1_000);
    // A client that polls wakes up every millisecond or two.
    expect(wakeUps() - before).toBeLessThan((performance.now() - start) / 10);
    expect(await relay.stop('SIGINT')).toBe(0);
  });
}

function userTests(): void {
  const loginOf = (user: { user?: string; password?: string }) => optionsOf('kafka', kafka.broker, user);

  beforeAll(async () => {
    await prepare('guarded', ['x']);
    await admin(
      'allow',
      ['reader', 'READ', 'guarded'],
      ['neighbour', 'READ', 'guarded'],
      ['neighbour', 'WRITE', 'other'],
      ['writer', 'WRITE', 'guarded'],
    );
  });

  test('the permission Write on the topic is enough', () =>
    relayAll('guarded', 1, loginOf({ user: 'writer' }), 'writer'));

  // Kafka refuses these users the topic's metadata, the producer's id and the records, respectively.
  test.each(['stranger', 'reader', 'neighbour'])('the relay of a %s ends and names the permission', (user) =>
    expectFailure('guarded', loginOf({ user }), /refused the relay to "guarded".*the permission Write on the topic/),
  );

  test('a wrong password and an unknown CA are named', async () => {
    await expectFailure('guarded', loginOf({ password: 'wrong' }), /Check the user, the password and --to-sasl/);
    await expectFailure('guarded', [...loginOf({}), '--to-ca', 'system'], /can't be reached.*certificate/);
  });

  test.each(['scram-sha-256', 'scram-sha-512'])('%s logs in', (mechanism) =>
    relayAll('guarded', 1, [...loginOf({}), '--to-sasl', mechanism], mechanism),
  );

  test('a client certificate logs in', async () => {
    const { ca, cert, key } = kafka.client;
    const login = ['--to', `kafka://${kafka.certificateAddress}`, '--to-ca', ca, '--to-cert', cert, '--to-key', key];
    await relayAll('guarded', 1, login, 'certificate');
  });
}
