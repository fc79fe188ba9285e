import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DiscardPolicy, type JetStreamManager, jetstreamManager, type StreamConfig } from '@nats-io/jetstream';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { parseBrokerAddress, RefusedMessage } from '../../../src/cli/ledger/relay/broker';
import { openNats } from '../../../src/cli/ledger/relay/nats';
import { type RelayedMessage } from '../../../src/cli/ledger/relay/relayed-message';
import { type BrokerProcess, natsServerWith, whyNoNats } from '../../support/brokers';
import { describeUnless } from '../../support/optional-tests';
import { relayedMessages } from '../../support/relayed-messages';

const USERS = `max_payload: 8192
authorization { users: [
  { user: admin, password: pw }
  { user: guest }
  { user: writer, password: pw, permissions: { publish: "open.>", subscribe: "_INBOX.>" } }
  { user: finder, password: pw, permissions: { publish: ["open.>", "$JS.API.STREAM.NAMES"], subscribe: "_INBOX.>" } }
  { user: deaf, password: pw, permissions: { publish: "open.>", subscribe: { deny: ">" } } }
] }`;

let folder: string;
let server: BrokerProcess;
let connection: NatsConnection;
let manager: JetStreamManager;

/** Opens a relay's connection, sends one batch and closes it. */
async function send(
  subject: string,
  messages: readonly RelayedMessage[],
  { login = 'admin:pw', group = 'g', address = server.address } = {},
): Promise<void> {
  const settings = { ...parseBrokerAddress(`nats://${login}@${address}`)!, sasl: 'plain' as const };
  const broker = await openNats(settings, { subject, group });
  try {
    await broker.send(messages);
  } finally {
    await broker.close();
  }
}

async function addStream(name: string, config: Partial<StreamConfig> = {}): Promise<void> {
  await manager.streams.add({ name, subjects: [`${name}.>`], ...config });
}

async function countsOf(stream: string): Promise<Record<string, number> | undefined> {
  return (await manager.streams.info(stream, { subjects_filter: '>' })).state.subjects;
}

describeUnless(whyNoNats(), 'the relay to NATS', () => {
  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'relay-nats-'));
    server = await natsServerWith(folder, USERS);
    await server.start();
    connection = await connect({ servers: server.address, user: 'admin', pass: 'pw' });
    manager = await jetstreamManager(connection);
    await addStream('open');
  });

  afterAll(async () => {
    await connection?.close();
    await server?.kill9();
    rmSync(folder, { recursive: true, force: true });
  });

  describe('message ids', messageIdTests);
  describe('refusals', refusalTests);
  describe('users', userTests);
});

function messageIdTests(): void {
  test('relays that share a stream lose nothing, and their repeats are dropped', async () => {
    await addStream('all');
    for (const [subject, group] of ['a g', 'b g', 'b h', 'a g', 'b h'].map((pair) => pair.split(' '))) {
      await send(`all.${subject}`, relayedMessages(3), { group: group! });
    }
    expect(await countsOf('all')).toEqual({ 'all.a': 3, 'all.b': 6 });
  });
}

function refusalTests(): void {
  test.each([
    ['max_msg_size', { max_msg_size: 1_024 }, 2_000],
    // The value alone would fit, but not together with the headers.
    ['max_payload', {}, 8_190],
  ])('a record beyond %s is refused permanently', async (limit, config, bytes) => {
    await addStream(limit, config);
    const sending = send(
      `${limit}.a`,
      relayedMessages(1, () => ({ value: 'x'.repeat(bytes) })),
    );
    await expect(sending).rejects.toThrow(RefusedMessage);
    await expect(sending).rejects.toThrow(new RegExp(`orders/0/0@\\d+ of ${bytes} bytes.*aise ${limit}`));
  });

  test('a sealed stream refuses permanently, and a full one temporarily', async () => {
    await addStream('sealed');
    await manager.streams.update('sealed', { sealed: true });
    await expect(send('sealed.a', relayedMessages(1))).rejects.toThrow(RefusedMessage);
    await addStream('full', { max_msgs: 1, discard: DiscardPolicy.New });
    await expect(send('full.a', relayedMessages(2))).rejects.toMatchObject({ name: 'JetStreamApiError' });
  });

  test("an ordinary subscriber's reply is no acknowledgement", async () => {
    const subscription = connection.subscribe('open.echo', { callback: (_, message) => void message.respond('{}') });
    await manager.streams.update('open', { no_ack: true });
    try {
      await expect(send('open.echo', relayedMessages(1))).rejects.toThrow('does not say that JetStream stored it');
    } finally {
      subscription.unsubscribe();
      await manager.streams.update('open', { no_ack: false });
    }
  });

  test('a subject without a stream is named', async () => {
    await expect(send('none', [])).rejects.toThrow('No NATS JetStream stream is bound to the subject "none"');
  });
}

function userTests(): void {
  test.each(['writer:pw', 'finder:pw', 'guest'])('%s can relay', async (login) => {
    const subject = `open.${login.split(':')[0]}`;
    await send(subject, relayedMessages(3), { login });
    expect(await countsOf('open')).toMatchObject({ [subject]: 3 });
  });

  test('a user who may only publish sends ahead to a single server', async () => {
    const settings = { ...parseBrokerAddress(`nats://writer:pw@${server.address}`)!, sasl: 'plain' as const };
    const broker = await openNats(settings, { subject: 'open.ahead', group: 'g' });
    // A deadline that has passed allows one round trip.
    await broker.send(relayedMessages(50), AbortSignal.abort()).finally(() => broker.close());
    expect(await countsOf('open')).toMatchObject({ 'open.ahead': 50 });
  });

  test('missing permissions and wrong passwords are named', async () => {
    const forbidden = send('other', relayedMessages(3), { login: 'writer:pw' });
    await expect(forbidden).rejects.toThrow(RefusedMessage);
    await expect(forbidden).rejects.toThrow('Allow this user to publish to "other"');
    await expect(send('open.a', relayedMessages(1), { login: 'deaf:pw' })).rejects.toThrow('subscribe to "_INBOX.>"');
    await expect(send('open.a', [], { login: 'admin:no' })).rejects.toThrow('refuses the user');
  });

  test('a user name without a password is treated as a token', async () => {
    const other = await natsServerWith(folder, 'authorization { token: "s3cret" }');
    await other.start();
    try {
      const { address } = other;
      const admin = await connect({ servers: address, token: 's3cret' });
      const { streams } = await jetstreamManager(admin);
      await streams.add({ name: 'T', subjects: ['t'] });
      await send('t', relayedMessages(2), { login: 's3cret', address });
      expect((await streams.info('T')).state.messages).toBe(2);
      await admin.close();
      await expect(send('t', [], { login: 'wrong', address })).rejects.toThrow('refuses the user');
    } finally {
      await other.kill9();
    }
  });
}
