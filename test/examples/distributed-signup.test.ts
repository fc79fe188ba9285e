import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import pg from 'pg';
import { freePorts } from '../../src/bench/free-ports';
import { fences, read, ROOT } from '../docs/documents';
import { ClusterInProcess } from '../support/cluster-process';
import { start as startPostgres } from '../support/postgres';
import { SeededRandom } from '../support/seeded-random';
import { KilledPrograms } from './killed-programs';
import { testSeed } from '../support/test-seed';
import { testSize } from '../support/test-size';

const EXAMPLE = join(ROOT, 'examples', 'distributed-signup');
const SECONDS = Number(process.env['SIGNUP_SECONDS'] ?? testSize(4, 8));
const SEED = testSeed('SIGNUP_SEED');
const REPEAT = `SIGNUP_SEED=${SEED} SIGNUP_SECONDS=${SECONDS} npm test -- test/examples/distributed-signup`;
/** The first node begins as the leader. */
const KILLED_NODES = [0, 1, 2].slice(0, testSize(1, 3));
/** Callers at full speed would use both processors for as long as the kills last. */
const PAUSE_MS = testSize(50, 0);
const PARTITIONS = [0, 1, 2];

test('prints what its README says', async () => {
  const ports = await freePorts(3);
  const [, output] = fences(read('examples/distributed-signup/README.md'));
  const printed = execFileSync(join(EXAMPLE, 'run'), [`-pgports=${ports.join(',')}`], { encoding: 'utf8' });
  // Replace the request ids first, because one of them may happen to contain a port number.
  const requests = printed.replace(/ \w{27} /g, ' … ');
  const usual = ports.reduce((text, port, at) => text.replaceAll(`${port}`, `${5433 + at}`), requests);
  expect(usual.trim()).toBe(output.text);
});

describe('while servers and nodes are killed', () => {
  let cluster, databases, servers;

  beforeAll(async () => {
    cluster = await ClusterInProcess.start({ nodes: 3, processes: KILLED_NODES });
    databases = await Promise.all(PARTITIONS.map(() => startPostgres()));
    const ports = databases.map(({ url }) => `-pgport=${new URL(url).port}`);
    for (const port of ports) execFileSync(join(EXAMPLE, 'schema'), [port]);
    const programs = PARTITIONS.map((at) => [
      `server ${at}`,
      [join(EXAMPLE, 'signup-server'), `-partition=${at}`, ports[at]],
    ]);
    servers = new KilledPrograms(Object.fromEntries(programs), { LEDGER_ADDR: cluster.addresses.join(',') });
  });
  afterAll(async () => {
    await servers?.stop();
    await Promise.all((databases ?? []).map((database) => database.stop()));
    await cluster?.close();
  });

  /** Requests names one after another until `signal` is aborted, and returns the responses by name. */
  async function ask(person, signal) {
    const environment = { ...process.env, LEDGER_ADDR: cluster.addresses.join(','), EXAMPLE_TIMEOUT_MS: '120000' };
    const child = spawn(join(EXAMPLE, 'signup-ctl'), { env: environment, stdio: ['pipe', 'pipe', 'inherit'] });
    const answers = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
    const won = [];
    for (let n = 0; n === 0 || !signal.aborted; n++) {
      child.stdin.write(`name ${n}\n`);
      const { value } = await answers.next();
      expect(value).toMatch(new RegExp(`^\\d:\\d+ \\w{27} name ${n} (✅|❌)$`));
      if (value.endsWith('✅')) won.push(`name ${n}`);
      await pause(PAUSE_MS);
    }
    child.stdin.end();
    const [status] = child.exitCode === null ? await once(child, 'exit') : [child.exitCode];
    expect([person, status]).toEqual([person, 0]);
    return won;
  }

  test('every request is answered, and no name is given twice', async () => {
    try {
      const random = new SeededRandom(SEED);
      const [over, answered] = [new AbortController(), new AbortController()];
      const supervised = servers.superviseUntil(answered.signal);
      const asking = Promise.all(['one', 'two', 'three'].map((person) => ask(person, over.signal)));
      for (const end = performance.now() + SECONDS * 1_000; performance.now() < end; await pause(random.below(800))) {
        const victim = random.below(servers.names.length + 1);
        if (victim < servers.names.length) await servers.kill9(servers.names[victim]);
        else {
          const node = random.below(KILLED_NODES.length);
          await cluster.kill9(node);
          await cluster.restart(node);
        }
      }
      over.abort();
      const won = (await asking).flat().sort();
      answered.abort();
      await supervised;
      expect(won).toEqual([...new Set(won)]);
      expect(await accounts()).toEqual(won);
    } catch (error) {
      throw new Error(`${error.message}\nTo repeat: ${REPEAT}`, { cause: error });
    }
  });

  async function accounts() {
    const names = [];
    for (const { url } of databases) {
      const database = new pg.Client(url.replace(/postgres$/, 'account'));
      await database.connect();
      names.push(...(await database.query('SELECT username FROM accounts')).rows.map(({ username }) => username));
      await database.end();
    }
    return names.sort();
  }
});
