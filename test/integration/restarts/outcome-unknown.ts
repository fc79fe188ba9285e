/** Checks what the client reports for writes without a response against the ledger. */
import { setTimeout as pause } from 'node:timers/promises';
import { LedgerClient } from '../../../src/client';
import { testSize } from '../../support/test-size';
import { client, cluster, openPair } from './three-processes';

const TEST_TIMEOUT = 600_000;
const ENOUGH = 20;
const AT_ONCE = 100;
const MIN_ROUNDS = testSize(1, 2);
/** The writers of all kinds write at the same moments, so that they queue up although the load is light. */
const PACE_MS = 200;

/** Writes of one kind with short timeouts, grouped by what the client reported for each. */
class Writes {
  done = [];
  inDoubt = [];
  notDone = [];
  next = 0;

  constructor(kind, write) {
    this.kind = kind;
    this.write = write;
  }

  async one() {
    const id = `${this.kind}-${this.next++}`;
    // Timeouts range from 2 ms to 4 s: from too short to send the write, to long enough for a response on a slow
    // machine.
    const timeoutMs = 2 * 2 ** (this.next % 12);
    try {
      await this.write(id, { timeoutMs });
      this.done.push(id);
    } catch (error) {
      if (error.outcomeUnknown === undefined) throw error;
      (error.outcomeUnknown ? this.inDoubt : this.notDone).push(id);
    }
  }

  get isEnough() {
    return this.inDoubt.length >= ENOUGH && this.notDone.length >= ENOUGH && this.done.length >= ENOUGH;
  }
}

test(
  'writes reported as certainly not applied are not in the ledger, although leaders are killed throughout',
  async () => {
    await openPair('source', 'target');
    const pay = { debitAccount: 'source', creditAccount: 'target', amount: '0.01' };
    const impatient = await LedgerClient.connect({
      addresses: cluster.addresses,
      transferBatchesInFlight: 1,
      timeoutMs: 60_000,
      refusals: 'return',
    });
    const transfers = new Writes('transfer', (id, options) => impatient.transfer({ ...pay, id }, options));
    const groups = new Writes('group', (id, options) => {
      return impatient.transaction({ id, transfers: [{ ...pay, id: `${id}-a` }, pay] }, options);
    });
    const values = new Writes('value', (id, options) => impatient.produce(id, options));
    const all = [transfers, groups, values];
    const deadline = Date.now() + TEST_TIMEOUT / 2;
    let isKilling = true;
    const writing = all.flatMap((writes) =>
      Array.from({ length: 8 }, async () => {
        for (; isKilling; await pause(PACE_MS - (Date.now() % PACE_MS))) await writes.one();
      }),
    );
    const isEnough = () => all.every((writes) => writes.isEnough);
    for (let round = 0; round < MIN_ROUNDS || (!isEnough() && Date.now() < deadline); round++) {
      const leader = await cluster.leader();
      const follower = (leader + 1) % 3;
      await cluster.kill9(leader);
      // Sometimes the cluster also loses its majority.
      await cluster.kill9(follower);
      await cluster.restart(follower);
      await cluster.restart(leader);
    }
    isKilling = false;
    await Promise.all(writing);
    await impatient.close();
    const counts = all.map(({ kind, done, inDoubt, notDone }) => [kind, done.length, inDoubt.length, notDone.length]);
    expect([counts, isEnough()]).toEqual([counts, true]);
    await expectInLedger(all);
  },
  TEST_TIMEOUT,
);

async function expectInLedger([transfers, groups, values]) {
  const { nextOffset } = await client.logRange();
  const found = new Set();
  for await (const { type, value } of client.consumeStream(0, { until: nextOffset })) {
    if (type === 0) found.add(value.toString());
  }
  const isThere = (id) =>
    client.getTransfer(id).then(
      () => true,
      (error) => {
        if (error.code !== 'NOT_FOUND') throw error;
        return false;
      },
    );
  const those = async (ids, look) => {
    const seen = [];
    // Limit the concurrency, because a slow machine would time out on thousands of simultaneous requests.
    for (let from = 0; from < ids.length; from += AT_ONCE) {
      const some = ids.slice(from, from + AT_ONCE);
      const there = await Promise.all(some.map(look));
      seen.push(...some.filter((_, i) => there[i]));
    }
    return seen;
  };
  expect(await those(transfers.notDone, isThere)).toEqual([]);
  expect(await those(groups.notDone, (id) => isThere(`${id}-a`))).toEqual([]);
  expect(values.notDone.filter((value) => found.has(value))).toEqual([]);
  expect(await those(transfers.done, isThere)).toEqual(transfers.done);
  expect(await those(groups.done, (id) => isThere(`${id}-a`))).toEqual(groups.done);
  expect(values.done.filter((value) => !found.has(value))).toEqual([]);
}
