import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { NEWEST_RULES_VERSION } from '../../../src/ledger/rules-versions';
import { ledger } from '../../cli/ledger/run-command';
import { testUnless } from '../../support/optional-tests';
import { start, type TestPostgres } from '../../support/postgres';
import { buildRelease, missingCommit } from '../../support/released-build';
import { testSize } from '../../support/test-size';
import { NODES, ServingCluster } from './serving-cluster';

/** The commit of 0.8.0, which is the oldest release from which a cluster can be upgraded while it serves. */
const RELEASE = '61de4370';
const RELEASED_RULES = 9;
/** These nodes hold the rules, and go back. By day, one is enough for both. */
const GOING_BACK = [1, 0, 2].slice(0, testSize(1, 3));

const folder = mkdtempSync(join(tmpdir(), 'ledger-release-'));
let postgres: TestPostgres;
let serving: ServingCluster;

afterAll(async () => {
  await serving?.close();
  await postgres?.stop();
  rmSync(folder, { recursive: true });
});

const run = (...words: string[]) => ledger(['--addr', serving.cluster.addresses.join(), '--timeout', '120s', ...words]);

async function expectCleanAudit(): Promise<void> {
  serving.allowScenes(1);
  const { exitCode, stdout, stderr } = await run('audit');
  expect([exitCode, exitCode === 0 ? '' : stdout + stderr]).toEqual([0, '']);
}

testUnless(
  missingCommit(RELEASE),
  'a cluster is upgraded while it serves, goes back while its rules are held, and then activates the newest rules',
  async () => {
    const released = buildRelease(RELEASE, join(folder, 'release'));
    mkdirSync(join(folder, 'archive'));
    postgres = await start();
    const flags = ['--archive-url', join(folder, 'archive'), '--archive-interval', '3s'];
    // Each partition of each node with a database costs a process at every start.
    const databases = NODES.map((i) => (GOING_BACK.includes(i) ? postgres.url : 'off'));
    serving = await ServingCluster.start({ program: released, databases, flags });
    await serving.serveDuring([['adjust', 'post'], ['capture', 'refund', 'release'], ['reversal']], async () => {
      await serving.restartEach(PROGRAM_PATH, RELEASED_RULES, GOING_BACK, NODES);
      await expectCleanAudit();
      // The earlier release must then begin with a snapshot that this one has written.
      for (const i of NODES)
        expect(await serving.nodes.answer({ method: 'TakeSnapshot', request: {} }, i)).not.toHaveProperty('error');
      await serving.restartEach(released, RELEASED_RULES, [], GOING_BACK);
      await expectCleanAudit();
      await serving.restartEach(PROGRAM_PATH, RELEASED_RULES, [], GOING_BACK);
      await serving.untilRules(NEWEST_RULES_VERSION);
      await expectCleanAudit();
    });
  },
);
