/** Every kind of reader, through every event that could make it miss a record. It gets all of them, or an error. */
import { setMaxListeners } from 'node:events';
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, type NatsConnection } from '@nats-io/transport-node';
import { freePorts } from '../../src/bench/free-ports';
import { type LedgerClient } from '../../src/client';
import { type Driver, goDriver, pythonDriver } from '../languages/driver';
import { MISSING_GO, MISSING_PYTHON } from '../languages/toolchains';
import { typescriptDriver } from '../languages/typescript-driver';
import { runOffline } from '../offline/run-offline';
import { Links } from '../soak/links';
import { CLIENT, TcpProxy } from '../soak/tcp-proxy';
import { type BrokerProcess, natsServerWith, whyNoNats } from '../support/brokers';
import { ClusterInProcess } from '../support/cluster-process';
import { describeUnless } from '../support/optional-tests';
import { pinnedClient } from '../support/pinned-client';
import { until } from '../support/until';
import { COMMANDS, PLAIN_READERS, type ReaderKind, readersOfClient, relayTo, WEBHOOK } from './reader-kinds';

const FLAGS =
  '--election-timeout 1s-2s --webhook-allow 127.0.0.1 --segment-bytes 1MiB --snapshot-bytes 1MiB --retention-bytes 1MiB';
const FILLER = 'x'.repeat(128 << 10);

jest.setTimeout(400_000);

interface Reader {
  readonly kind: ReaderKind;
  /** Without the repeats that a named consumer may get. */
  readonly numbers: Set<number>;
  readonly interruptions: string[];
  error?: string;
}

interface Run {
  readonly subject: string;
  readonly readers: readonly Reader[];
  /** The nodes, beginning with the follower of the plain readers and ending with the leader. */
  readonly order: readonly number[];
  /** Writes the next step. */
  readonly write: (client?: LedgerClient<'return'>) => Promise<void>;
  /** Waits until each reader has the last step or has failed. */
  readonly settle: () => Promise<void>;
}

const links = new Links();
const folder = mkdtempSync(join(tmpdir(), 'ledger-readers-'));
let cluster: ClusterInProcess;
let proxies: TcpProxy[];
let ports: number[];
let admin: LedgerClient<'return'>;
let drivers: Driver[];
let broker: BrokerProcess;
let nats: NatsConnection;
let isAway = false;

const portOf = (address: string) => Number(address.split(':')[1]);
const nameOf = (node: number) => `node-${node + 1}`;

function cut(one: string, others: readonly string[]): void {
  for (const other of others) for (const link of [links.between(one, other), links.between(other, one)]) link.cut();
}

const cutOff = (node: number) => cut(nameOf(node), [0, 1, 2].filter((other) => other !== node).map(nameOf));

/** Runs `work` with a direct connection, while no reader can reach a node. */
async function whileAway(work: () => Promise<void>): Promise<void> {
  isAway = true;
  cut(CLIENT, [0, 1, 2].map(nameOf));
  for (const node of [0, 1, 2]) links.reset(CLIENT, nameOf(node));
  await work();
  links.repair();
  isAway = false;
}

async function withNode(node: number, work: (client: LedgerClient<'return'>) => Promise<void>): Promise<void> {
  const client = await pinnedClient(cluster.node(node).addresses.rpc);
  await work(client).finally(() => client.close());
}

interface Fault {
  readonly title: string;
  readonly cause: (run: Run) => Promise<void>;
  /** How long the clients look for a node. They search that long for their old cluster. */
  readonly timeoutMs?: number;
  /** The error with which a kind of reader must end. With `?`, it may also get everything. Any other kind gets everything. */
  readonly errors: Partial<Record<ReaderKind['follows'] | `${ReaderKind['follows']}?`, RegExp>>;
}

const FAULTS: readonly Fault[] = [
  {
    title: 'a follower is cut off',
    errors: {},
    async cause({ order, readers, write, settle }) {
      // The clients choose their follower themselves, so each is cut off in turn.
      for (const follower of order.slice(0, 2)) {
        cutOff(follower);
        await write();
        await settle();
        links.repair();
        await cluster.node(follower).untilReady(60_000);
      }
      for (const { kind, interruptions } of readers.filter((reader) => reader.kind.isPlain))
        expect([kind.title, interruptions[0]]).toEqual([kind.title, 'NO_LEADER']);
    },
  },
  {
    title: 'the leader is replaced',
    errors: {},
    async cause({ order, readers, write, settle }) {
      cutOff(order[2]!);
      await withNode(order[0]!, async (client) => {
        const isReplaced = async () => (await client.members()).some((m) => m.isLeader && m.name !== nameOf(order[2]!));
        await until('a new leader', isReplaced);
        await write(client);
      });
      await settle();
      links.repair();
      await cluster.node(order[2]!).untilReady(60_000);
      expect(readers.flatMap(({ interruptions }) => interruptions)).toEqual([]);
    },
  },
  {
    title: 'the stream is created again',
    errors: { offsets: /STREAM_NOT_FOUND|EVENT_ID_INVALID.*deleted stream/i, 'consumer?': /STREAM_NOT_FOUND/i },
    cause: ({ subject, write }) =>
      whileAway(async () => {
        await admin.deleteStream(subject);
        await admin.createStream(subject, 1);
        await write();
        await write();
      }),
  },
  {
    title: 'retention deletes unread records',
    errors: {
      offsets: /OFFSET_NOT_RETAINED.*now begins at offset/i,
      consumer: /reset-consumer/,
      events: /OFFSET_NOT_RETAINED.*Omit/i,
      // A node may still have the events in memory.
      'event consumer?': /reset-consumer/,
    },
    cause: ({ subject, write }) =>
      whileAway(async () => {
        await write();
        const ends = [await admin.logRange(), await admin.stream(subject).range()];
        await until('the deletion on every node', async () => {
          for (let i = 0; i < 4; i++) await Promise.all([admin.produce(FILLER), admin.stream(subject).produce(FILLER)]);
          let isDeleted = true;
          for (const node of [0, 1, 2]) {
            await withNode(node, async (client) => {
              const ranges = [await client.logRange(), await client.stream(subject).range()];
              isDeleted &&= ranges.every(({ firstOffset }, i) => firstOffset >= ends[i]!.nextOffset);
            });
          }
          return isDeleted;
        });
        await write();
      }),
  },
  {
    title: 'a backup is restored',
    // On a slow machine, a client may give up before it has reached the restored node.
    timeoutMs: 30_000,
    errors: {
      offsets: /(CLUSTER_REPLACED|EVENT_ID_INVALID).*restore|belongs to cluster|NOT_CONNECTED|NO_CLUSTER/i,
      events: /restore|belongs to cluster|NOT_CONNECTED|NO_CLUSTER/i,
      'consumer?': /belongs to cluster|NOT_CONNECTED|NO_CLUSTER/i,
      'balance?': /cluster|NOT_CONNECTED/i,
      'event consumer?': /paused.*restore|belongs to cluster|NOT_CONNECTED|NO_CLUSTER/i,
    },
    async cause({ subject, readers, write }) {
      const [file, { dataDir, addresses }] = [join(folder, 'backup'), cluster.node(0)];
      expect(await runOffline(['backup', '--addr', addresses.rpc, '--to', file])).toMatchObject({ code: 0 });
      const restored = `${dataDir}-restored`;
      const restore = ['restore', '--from', file, '--data-dir', restored, '--node-name', nameOf(0)];
      expect(await runOffline(restore)).toMatchObject({ code: 0 });
      // The restored cluster uses the offset of this record for the next step.
      await admin.stream(subject).produce('0');
      const ofStream = readers.filter(({ kind }) => kind.follows === 'offsets' || kind.follows === 'consumer');
      await until('the record that gets lost', () => ofStream.every(({ numbers }) => numbers.has(0)));
      await whileAway(async () => {
        await Promise.all(cluster.nodes.map((node) => node.discard()));
        rmSync(dataDir, { recursive: true });
        renameSync(restored, dataDir);
        await cluster.restart(0);
        await admin.close();
        admin = await pinnedClient(addresses.rpc);
        await write();
        await write();
      });
    },
  },
];

function expectOutcome({ kind, numbers, error }: Reader, { errors }: Fault, steps: number): void {
  const [required, allowed] = [errors[kind.follows], errors[`${kind.follows}?`]];
  const seen = [...numbers].filter((number) => number > 0);
  const count = error === undefined ? steps : seen.length;
  // A watch reports only the newest balance.
  if (kind.follows === 'balance' && error === undefined) expect([kind.title, seen.at(-1)]).toEqual([kind.title, steps]);
  else expect([kind.title, seen]).toEqual([kind.title, Array.from({ length: count }, (_, i) => i + 1)]);
  const pattern = required ?? (error === undefined ? undefined : allowed);
  expect([kind.title, error]).toEqual([kind.title, pattern && expect.stringMatching(pattern)]);
}

describeUnless(MISSING_GO ?? MISSING_PYTHON ?? whyNoNats(), 'every reader', () => {
  beforeAll(async () => {
    ports = await freePorts(6);
    proxies = [];
    const listening: Promise<void>[] = [];
    const proxy = (node: number, port: number, target: string) => {
      proxies.push(new TcpProxy(nameOf(node), port, portOf(target), links));
      listening.push(proxies.at(-1)!.listen());
      return `127.0.0.1:${port}`;
    };
    const flagsOf = (node: number, rpc: string) => ['--advertise-rpc-addr', proxy(node, ports[node]!, rpc)];
    cluster = await ClusterInProcess.start({ nodes: 3, flags: FLAGS.split(' '), flagsOf });
    cluster.nodes.forEach(({ addresses }, node) => proxy(node, ports[3 + node]!, addresses.http));
    await Promise.all(listening);
    drivers = [typescriptDriver(), await pythonDriver('asyncio'), goDriver()];
    broker = await natsServerWith(folder, '');
    await broker.start();
    nats = await connect({ servers: broker.address });
  });

  afterAll(async () => {
    links.repair();
    await Promise.all([...drivers.map((driver) => driver.stop()), nats.close()]);
    await Promise.all([broker.kill9(), cluster.close()]);
    for (const proxy of proxies) proxy.refuse();
    rmSync(folder, { recursive: true, force: true });
  });

  test.each(FAULTS.map((fault, i) => [fault.title, fault, `s${i}`] as const))(
    'gets all records in order, or an error that says what to do, if %s',
    async (_title, fault, subject) => {
      const leader = await cluster.leader();
      const order = [...[0, 1, 2].filter((node) => node !== leader), leader];
      admin = await pinnedClient(cluster.node(fault === FAULTS.at(-1) ? 0 : leader).addresses.rpc);
      await admin.createStream(subject, 1);
      await admin.openAccounts([subject, 'bank'].map((name) => ({ name, ledger: 'USD', minBalance: null })));
      let steps = 0;
      const write = async (client = admin) => {
        const id = `${subject}-${++steps}`;
        await client.stream(subject).produce(String(steps), { idempotencyKey: id });
        await client.transaction({ id, transfers: [{ debitAccount: 'bank', creditAccount: subject, amount: '1' }] });
      };
      await write();
      const stop = new AbortController();
      setMaxListeners(0, stop.signal);
      const kinds = [...PLAIN_READERS, ...drivers.flatMap(readersOfClient), ...COMMANDS, WEBHOOK, relayTo(nats)];
      const readers: Reader[] = kinds.map((kind) => ({ kind, numbers: new Set(), interruptions: [] }));
      const [rpc, http] = [0, 3].map((base) => order.map((node) => `127.0.0.1:${ports[base + node]}`));
      const reads = readers.map(async (reader, i) => {
        const see = (text: string) => {
          const number = /^(?:s\d-)?(\d+)/.exec(text)?.[1];
          if (number !== undefined) reader.numbers.add(Number(number));
        };
        const interrupt = (reason: string) => void reader.interruptions.push(reason);
        const reading = {
          subject,
          name: `${subject}-${i}`,
          admin: () => admin,
          timeoutMs: fault.timeoutMs ?? 120_000,
          isAway: () => isAway,
          signal: stop.signal,
        };
        reader.error = await reader.kind.read({ ...reading, rpc: rpc!, http: http!, see, interrupt });
      });
      const waiting = () => readers.filter(({ numbers, error }) => !numbers.has(steps) && error === undefined);
      const explain = () =>
        waiting()
          .map(({ kind, interruptions }) => `${kind.title} (${interruptions.at(-1)})`)
          .join();
      const settle = () => until(`step ${steps} or an error`, () => waiting().length === 0, explain);
      try {
        await settle();
        expect(readers.filter(({ error }) => error !== undefined)).toEqual([]);
        await until('the stored positions', async () => {
          const { positions } = await admin.describeStream(subject);
          const members = kinds.filter(({ follows }) => follows === 'consumer');
          return positions.filter(({ nextOffset }) => nextOffset === 1).length === members.length;
        });
        await fault.cause({ subject, readers, order, write, settle });
        await settle();
        for (const reader of readers) expectOutcome(reader, fault, steps);
      } finally {
        links.repair();
        isAway = false;
        stop.abort();
        await Promise.all(reads);
        await admin.close();
      }
    },
  );
});
