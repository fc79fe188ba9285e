import { LedgerClient } from '../../src/client';
import { ClusterProcess, STEADY } from '../support/cluster-process';
import { LoadThrottle } from '../support/load-throttle';

const PRODUCERS = 16;
/** Number of values that must be written to show that the producer is making progress. */
const GOES_ON = 300;
const STOPS = 3;

/**
 * A value has no id, so the client sends it only once, and reports an error if the outcome is unknown. A clean stop
 * must never cause that: the node transfers leadership, responds to the requests in flight, and only then shuts down.
 */
describe('values are produced while leaders are stopped by SIGTERM', () => {
  let cluster: ClusterProcess;
  let client: LedgerClient;

  beforeAll(async () => {
    cluster = await ClusterProcess.start({ nodes: 3, flags: STEADY });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: 60_000 });
  });

  afterAll(async () => {
    await client?.close();
    await cluster?.close();
  });

  test('no value is unknown, lost or duplicated, and the processes exit cleanly', async () => {
    const offsets = new Map<number, string>();
    let stopped = false;
    let failure: unknown;
    let next = 0;
    const throttle = new LoadThrottle();
    const produce = async (): Promise<void> => {
      while (!stopped) {
        const value = `value ${next++}`;
        offsets.set(await client.produce(value), value);
        await throttle.pace();
      }
    };
    const producers = Promise.all(Array.from({ length: PRODUCERS }, produce)).catch((error: unknown) => {
      stopped = true;
      failure = error;
    });
    for (let stop = 0; stop < STOPS && !stopped; stop += 1) {
      const leader = await cluster.leader();
      const enough = offsets.size + GOES_ON;
      await cluster.node(leader).until('more values', 60_000, async () => stopped || offsets.size >= enough);
      expect(await cluster.stop(leader)).toEqual({ code: 0, signal: null });
      await throttle.during(cluster.restart(leader));
    }
    stopped = true;
    await producers;
    expect(failure).toBeUndefined();
    const { nextOffset } = await client.logRange();
    const read: [number, string][] = [];
    for await (const { offset, type, value } of client.consumeStream(0)) {
      if (type === 0) read.push([offset, value.toString()]);
      if (offset === nextOffset - 1) break;
    }
    expect(read).toHaveLength(next);
    expect(new Map(read)).toEqual(offsets);
  });
});
