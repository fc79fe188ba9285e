/** A node and a Kafka broker that checks permissions, shared by the tests of a file. */
import { type StreamValue } from '../../src/client/types';
import { type CommandResult, ledger } from '../cli/ledger/run-command';
import { KafkaAdmin, type SecuredKafka, securedKafka } from '../support/kafka';
import { until } from '../support/until';
import { type Arrived, optionsOf, Relays } from './relays';

export let relays: Relays;
export let kafka: SecuredKafka;
let kafkaAdmin: KafkaAdmin;

export const admin = (command: string, ...args: unknown[]) => kafkaAdmin.run(command, ...args);
export const read = (topic: string): Promise<Arrived[]> => admin('read', topic);

/** Creates a stream with these records, and a topic of the same name. */
export async function prepare(
  name: string,
  records: readonly (StreamValue | string)[],
  topic = {},
  partitions = 1,
): Promise<void> {
  await admin('create', name, topic);
  await relays.client.createStream(name, partitions);
  for await (const _ of relays.client.stream(name).produceAll(records));
}

function relayArguments(name: string, login = optionsOf('kafka', kafka.broker), group = 'relay'): string[] {
  return [...login, '--stream', name, '--topic', name, '--group', group];
}

export function startRelay(name: string) {
  return relays.start(relayArguments(name));
}

/** Each process would load the Kafka client again, which costs more than most tests. */
function relayInProcess(args: readonly string[], signal?: AbortSignal): Promise<CommandResult> {
  return ledger(['--addr', relays.addresses, 'relay', ...args], { signal });
}

export async function relayAll(name: string, count: number, login?: readonly string[], group?: string): Promise<void> {
  const stop = new AbortController();
  let hasEnded = false;
  const relay = relayInProcess(relayArguments(name, login, group), stop.signal).finally(() => (hasEnded = true));
  const isDone = async () => hasEnded || (await relays.passed(name, group)) >= count;
  await until(`${count} records of ${name} to be relayed`, isDone).finally(() => stop.abort());
  expect({ ...(await relay), passed: await relays.passed(name, group) }).toMatchObject({ exitCode: 0, passed: count });
}

export async function expectFailure(name: string, login: readonly string[] | undefined, says: RegExp): Promise<void> {
  const { exitCode, stderr } = await relayInProcess(relayArguments(name, login));
  expect([exitCode, stderr]).toEqual([1, expect.stringMatching(says)]);
  expect(await relays.passed(name)).toBe(0);
}

export function useSecuredKafka(): void {
  beforeAll(async () => {
    relays = await Relays.open();
    kafka = await securedKafka(relays.folder);
    await relays.startBrokers([kafka.broker]);
    kafkaAdmin = new KafkaAdmin([kafka.openAddress]);
  });

  afterAll(() => Promise.all([kafkaAdmin?.close(), relays?.close()]));
}
