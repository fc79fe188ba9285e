import { setTimeout as pause } from 'node:timers/promises';
import { testSize } from '../../support/test-size';
import { until } from '../../support/until';
import { client, cluster, openPair } from './three-processes';

const PRODUCERS = 16;
const PAYERS = 8;
/** The number of writes before each stop. */
const GOES_ON = 300;
const ROUNDS = testSize(1, 3);
/** The pause between a caller's writes while a node starts. */
const PAUSE_MS = 500;

/**
 * A value has no id, so the client sends it only once, and reports an error if the outcome is unknown. A clean stop
 * must never cause that: the node transfers leadership, responds to the requests in flight, and only then shuts down.
 */
describe('a rolling restart with SIGTERM under load', () => {
  const offsets = new Map<number, string>();
  let [produced, paid] = [0, 0];
  let [isOver, isStarting] = [false, false];

  async function produce(): Promise<void> {
    const value = `value ${produced++}`;
    offsets.set(await client.produce(value), value);
  }

  async function pay(): Promise<void> {
    const { result } = await client.transfer({ debitAccount: 'employer', creditAccount: 'Bob', amount: '0.01' });
    expect(result).toBe('ok');
    paid += 1;
  }

  async function repeat(write: () => Promise<void>): Promise<void> {
    while (!isOver) {
      await write();
      if (isStarting) await pause(PAUSE_MS);
    }
  }

  /** Restarts the leader, the node that then follows, and the new leader. */
  async function restartAll(): Promise<void> {
    const waiting = new Set([0, 1, 2]);
    for (const wantsLeader of [true, false, true]) {
      const leader = await cluster.leader();
      const node = [...waiting].find((i) => (i === leader) === wantsLeader) ?? [...waiting][0]!;
      waiting.delete(node);
      const enough = offsets.size + paid + GOES_ON;
      await until('more writes', () => isOver || offsets.size + paid >= enough);
      expect(await cluster.stop(node)).toEqual({ code: 0, signal: null });
      isStarting = true;
      await cluster.restart(node);
      isStarting = false;
    }
  }

  test('no value or payment is unknown, lost or duplicated, and the processes exit cleanly', async () => {
    await openPair('employer', 'Bob');
    const { nextOffset: from } = await client.logRange();
    const restarts = async (): Promise<void> => {
      for (let round = 0; round < ROUNDS; round++) await restartAll();
    };
    const writes = [...Array(PRODUCERS).fill(produce), ...Array(PAYERS).fill(pay)];
    const work = [restarts(), ...writes.map(repeat)].map((one) => one.finally(() => (isOver = true)));
    expect((await Promise.allSettled(work)).filter(({ status }) => status === 'rejected')).toEqual([]);

    await cluster.untilVoters(3);
    expect(await client.members()).toHaveLength(3);
    expect((await client.balance('Bob')).posted).toBe((paid / 100).toFixed(2));
    const { nextOffset } = await client.logRange();
    const read: [number, string][] = [];
    for await (const { offset, type, value } of client.consumeStream(from, { until: nextOffset }))
      if (type === 0) read.push([offset, value.toString()]);
    expect(read).toHaveLength(produced);
    expect(new Map(read)).toEqual(offsets);
  });
});
