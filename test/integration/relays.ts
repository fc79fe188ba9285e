/** A node, with relays and brokers as processes around it. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type JetStreamManager, jetstreamManager } from '@nats-io/jetstream';
import { connect, type NatsConnection, type NodeConnectionOptions as ConnectionOptions } from '@nats-io/transport-node';
import { LedgerClient } from '../../src/client';
import { BROKER_USER, type BrokerProcess } from '../support/brokers';
import { ClusterInProcess } from '../support/cluster-process';
import { testSize } from '../support/test-size';
import { until } from '../support/until';

const PROGRAM = join(__dirname, '../../dist/cli/ledger.js');
const KEYS = 100;
const LOAD_INTERVAL_MS = testSize(100, 50);

export interface Arrived {
  readonly id: string;
  readonly key: string | null;
  readonly value: string;
  /** Of Kafka. */
  readonly partition?: number;
  readonly sentAt?: number;
  readonly writtenAt?: number;
}

/** The record with this number, as `expectCompleteAndOrdered` expects it. */
export function numberedRecord(number: number): { key: string; value: string } {
  return { key: `key-${number % KEYS}`, value: `${number}` };
}

/** Duplicates of a record are ignored. */
export function expectCompleteAndOrdered(messages: readonly Arrived[], count: number): void {
  const first = [...Map.groupBy(messages, ({ id }) => id).values()].map((copies) => copies[0]!);
  expect(first.length).toBe(count);
  const byKey = Map.groupBy(first, ({ key }) => key);
  for (const [key, records] of Map.groupBy(
    Array.from({ length: count }, (_, i) => numberedRecord(i)),
    (one) => one.key,
  )) {
    const arrived = byKey.get(key)!;
    expect(new Set(arrived.map(({ partition }) => partition)).size).toBe(1);
    expect(arrived.map(({ value }) => value.trim())).toEqual(records.map(({ value }) => value));
  }
}

export class RelayProcess {
  stderr = '';
  /** Resolves to the exit status. */
  readonly ended: Promise<number | null>;

  constructor(readonly child: ChildProcess) {
    child.stderr!.on('data', (part) => (this.stderr += part));
    this.ended = once(child, 'close').then(([status]) => status);
  }

  stop(signal: NodeJS.Signals = 'SIGKILL'): Promise<number | null> {
    this.child.kill(signal);
    return this.ended;
  }
}

export class Relays {
  private readonly relays: RelayProcess[] = [];
  private readonly brokers: BrokerProcess[] = [];

  private constructor(
    private readonly cluster: ClusterInProcess,
    readonly client: LedgerClient<'return'>,
  ) {}

  static async open(): Promise<Relays> {
    const cluster = await ClusterInProcess.start({ nodes: 1 });
    return new Relays(
      cluster,
      await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000, refusals: 'return' }),
    );
  }

  get folder(): string {
    return this.cluster.folder;
  }

  get addresses(): string {
    return this.cluster.addresses.join(',');
  }

  async close(): Promise<void> {
    for (const relay of this.relays) await relay.stop();
    for (const broker of this.brokers) await broker.kill9();
    await this.client.close();
    await this.cluster.close();
  }

  async startBrokers(brokers: readonly BrokerProcess[]): Promise<void> {
    this.brokers.push(...brokers);
    await Promise.all(brokers.map((broker) => broker.start()));
  }

  start(args: readonly string[]): RelayProcess {
    const all = [PROGRAM, '--addr', this.addresses, 'relay', ...args];
    const relay = new RelayProcess(spawn(process.execPath, all, { stdio: ['ignore', 'ignore', 'pipe'] }));
    this.relays.push(relay);
    return relay;
  }

  /** Returns how many records of the stream the consumer has passed. */
  async passed(stream: string, group = 'relay'): Promise<number> {
    const { positions } = await this.client.describeStream(stream);
    return positions.filter(({ consumer }) => consumer === group).reduce((sum, { nextOffset }) => sum + nextOffset, 0);
  }

  async untilPassed(relay: RelayProcess, stream: string, count: number, group = 'relay'): Promise<void> {
    const hasPassed = async (): Promise<boolean> => {
      if (relay.child.exitCode !== null) throw new Error(`The relay has ended: ${relay.stderr}`);
      return (await this.passed(stream, group)) >= count;
    };
    await until(`${count} records of ${stream} to be relayed`, hasPassed, () => relay.stderr);
  }

  /**
   * Appends numbered records at a steady rate while `disturb` runs, and until there are at least `minCount`.
   * @param disturb gets a function that returns the number of records so far
   * @returns the number of records
   */
  async underLoad(
    stream: string,
    { minCount, perSecond }: { minCount: number; perSecond: number },
    disturb: (produced: () => number) => Promise<void>,
  ): Promise<number> {
    let [count, isDisturbed] = [0, true];
    async function* records() {
      while (isDisturbed || count < minCount) {
        for (let i = 0; i < (perSecond * LOAD_INTERVAL_MS) / 1_000; i++) yield numberedRecord(count++);
        await pause(LOAD_INTERVAL_MS);
      }
    }
    const produce = async (): Promise<void> => {
      for await (const _ of this.client.stream(stream).produceAll(records()));
    };
    await Promise.all([produce(), disturb(() => count).finally(() => (isDisturbed = false))]);
    return count;
  }

  /** Relays a new stream while the broker and then the relay are killed. Returns the number of records. */
  async relayThroughKills(stream: string, broker: BrokerProcess, options: readonly string[]): Promise<number> {
    await this.client.createStream(stream, 3);
    const start = (): RelayProcess => this.start([...options, '--stream', stream, '--group', 'relay']);
    let relay = start();
    const count = await this.underLoad(stream, { minCount: testSize(600, 2_000), perSecond: 200 }, async (produced) => {
      await this.untilPassed(relay, stream, 200);
      await broker.kill9();
      await broker.start();
      await this.untilPassed(relay, stream, produced());
      await relay.stop();
      relay = start();
    });
    await this.untilPassed(relay, stream, count);
    await relay.stop();
    return count;
  }
}

/** The options with which a relay logs in to a broker that requires TLS and a password. */
export function optionsOf(
  kind: string,
  { address, ca }: BrokerProcess,
  { user = BROKER_USER.user, password = BROKER_USER.password }: { user?: string; password?: string } = {},
): readonly string[] {
  return ['--to', `${kind}://${user}:${encodeURIComponent(password)}@${address}`, '--to-ca', ca];
}

export async function withNats<T>(
  login: ConnectionOptions,
  use: (manager: JetStreamManager, connection: NatsConnection) => Promise<T>,
): Promise<T> {
  const connection = await connect(login);
  try {
    return await use(await jetstreamManager(connection), connection);
  } finally {
    await connection.close();
  }
}

export function readNatsStream(login: ConnectionOptions, stream: string): Promise<Arrived[]> {
  return withNats(login, async ({ streams }) => {
    const { first_seq: first, last_seq: last } = (await streams.info(stream)).state;
    const arrived: Arrived[] = [];
    while (first + arrived.length <= last) {
      const from = first + arrived.length;
      const length = Math.min(200, last - from + 1);
      const page = await Promise.all(Array.from({ length }, (_, i) => streams.getMessage(stream, { seq: from + i })));
      for (const message of page) {
        const { header, data } = message!;
        const key = Buffer.from(header.get('ledger-key'), 'base64').toString();
        arrived.push({ id: header.get('Nats-Msg-Id'), key, value: Buffer.from(data).toString() });
      }
    }
    return arrived;
  });
}
