import { randomUUID } from 'node:crypto';
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Level } from 'level';
import { freePorts } from '../../src/bench/free-ports';
import { ROOT } from '../docs/documents';
import { ClusterInProcess } from '../support/cluster-process';
import { SeededRandom } from '../support/seeded-random';
import { KilledPrograms } from './killed-programs';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const EXAMPLE = join(ROOT, 'examples', 'distributed-payment');
const SECONDS = Number(process.env['PAYMENT_SECONDS'] ?? testSize(4, 8));
const SEED = testSeed('PAYMENT_SEED');
const REPEAT = `PAYMENT_SEED=${SEED} PAYMENT_SECONDS=${SECONDS} npm test -- test/examples/distributed-payment`;
/** The first node begins as the leader. */
const KILLED_NODES = [0, 1, 2].slice(0, testSize(1, 3));
/** Callers at full speed would use both processors for as long as the kills last. */
const PAUSE_MS = testSize(50, 0);
const PARTITIONS = [0, 1];
const ORIGINAL = { request_id: 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', from: 'Alice', amount: '0.50', to: 'Bob' };
/**
 * The timeout is long because the server and a majority of the cluster may be down when a request starts, repeatedly so
 * on a slow machine.
 */
const REQUEST_TIMEOUT_MS = 300_000;

describe('the distributed payment', () => {
  const folder = mkdtempSync(join(tmpdir(), 'distributed-payment-'));
  let cluster, programs, url;

  beforeAll(async () => {
    cluster = await ClusterInProcess.start({ nodes: 3, processes: KILLED_NODES });
    const [port] = await freePorts(1);
    url = `http://localhost:${port}/api/v1/transfers`;
    const data = `-data=${folder}`;
    const workers = ['paymentd', 'accountantd'].flatMap((name) =>
      PARTITIONS.map((at) => [`${name} ${at}`, [join(EXAMPLE, name), `-partition=${at}`, data]]),
    );
    programs = new KilledPrograms(
      { server: [join(EXAMPLE, 'transfer-server'), `-port=${port}`, data], ...Object.fromEntries(workers) },
      { LEDGER_ADDR: cluster.addresses.join(',') },
    );
  });
  afterAll(async () => {
    await programs?.stop();
    await cluster?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const post = (body) => fetch(url, { method: 'POST', body: typeof body === 'string' ? body : JSON.stringify(body) });

  /** Retries a request until it gets a response. */
  async function send(request) {
    for (const end = performance.now() + REQUEST_TIMEOUT_MS; ; await pause(50)) {
      // Restart the server if it has exited because it could not reach the cluster in time.
      programs.keep('server');
      const response = await post(request).catch(() => undefined);
      if (response && response.status < 500) return response;
      if (performance.now() > end)
        throw new Error(`No answer within ${REQUEST_TIMEOUT_MS} ms, the last one was ${response?.status}.`);
    }
  }

  test.each([
    ['{', 400, '{"message":"problems parsing JSON"}'],
    [{ from: 'Alice', to: 'Bob', amount: 0.5, request_id: randomUUID() }, 400, '{"message":"problems parsing JSON"}'],
    [{}, 400, '{"message":"transfer request ID must be valid UUID","code":"request_id_invalid"}'],
    [{ request_id: randomUUID() }, 400, '{"message":"transfer sender account is required","code":"from_required"}'],
    [
      { request_id: randomUUID(), from: 'Alice', amount: '0.009' },
      400,
      '{"message":"ensure this value is greater than 0.01","code":"amount_lt_min"}',
    ],
    [
      { request_id: randomUUID(), from: 'Alice', amount: '1' },
      400,
      '{"message":"transfer recipient account is required","code":"to_required"}',
    ],
  ])('answers %j with %d', async (body, status, text) => {
    const response = await send(body);
    expect([response.status, await response.text()]).toEqual([status, `${text}\n`]);
  });

  test("answers with the original's 96 bytes, of which the last is a newline", async () => {
    const response = await send(ORIGINAL);
    expect([response.status, response.headers.get('content-length')]).toEqual([201, '96']);
    expect(await response.text()).toBe(`${JSON.stringify(ORIGINAL)}\n`);
  });

  test('makes and loses no money while any of its processes, or of the cluster, is killed', async () => {
    try {
      const random = new SeededRandom(SEED);
      const [over, answered] = [new AbortController(), new AbortController()];
      const supervised = programs.superviseUntil(answered.signal);
      const paying = Promise.all([0, 1, 2, 3].map((payer) => pay(payer, over.signal)));
      for (const end = performance.now() + SECONDS * 1_000; performance.now() < end; await pause(random.below(600))) {
        const victim = random.below(programs.names.length + 1);
        if (victim < programs.names.length) await programs.kill9(programs.names[victim]);
        else await cluster.kill9(random.below(KILLED_NODES.length)).then(() => restartAll());
      }
      over.abort();
      // The last requests may need a server that was killed a moment ago.
      const accepted = (await paying).flat();
      answered.abort();
      await supervised;
      await programs.stop();
      for (const program of ['paymentd', 'accountantd'])
        for (const at of PARTITIONS)
          await programs.finish(join(EXAMPLE, program), [`-partition=${at}`, '-until-end', `-data=${folder}`]);
      expect(accepted.length).toBeGreaterThan(0);
      expect(await balances()).toEqual(expected([ORIGINAL, ...accepted]));
    } catch (error) {
      throw new Error(`${error.message}\nTo repeat: ${REPEAT}`, { cause: error });
    }
  });

  async function restartAll() {
    for (const [i, node] of cluster.nodes.entries()) if (!node.isRunning) await cluster.restart(i);
  }

  /** Makes payments in a loop. Some requests are sent twice, and some are repeated with a different payee. */
  async function pay(payer, signal) {
    const accepted = [];
    for (let n = 1; !signal.aborted || accepted.length === 0; n++) {
      const request = { from: `payer ${payer}`, to: `payee ${n % 5}`, amount: `${n}.25`, request_id: randomUUID() };
      expect((await send(request)).status).toBe(201);
      accepted.push(request);
      if (n % 3 === 0) expect((await send(request)).headers.get('idempotency-replayed')).toBe('true');
      if (n % 4 === 0) expect((await send({ ...request, to: 'Mallory' })).status).toBe(409);
      await pause(PAUSE_MS);
    }
    return accepted;
  }

  async function balances() {
    const found = {};
    const [clusterId] = readdirSync(join(folder, 'accountantd'));
    for (const at of PARTITIONS) {
      const state = new Level(join(folder, 'accountantd', clusterId, `wallet.payment-${at}`), {
        valueEncoding: 'json',
      });
      for await (const [key, value] of state.iterator({ gt: 'balance/', lt: 'balance0' }))
        found[key.slice('balance/'.length)] = String(value);
      await state.close();
    }
    return found;
  }

  function expected(accepted) {
    const sums = {};
    for (const { from, to, amount } of accepted) {
      const cents = BigInt(amount.replace('.', ''));
      sums[from] = (sums[from] ?? 0n) - cents;
      sums[to] = (sums[to] ?? 0n) + cents;
    }
    return Object.fromEntries(Object.entries(sums).map(([name, sum]) => [name, String(sum)]));
  }
});
