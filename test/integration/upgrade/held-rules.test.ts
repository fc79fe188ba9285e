import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { ledger } from '../../cli/ledger/run-command';
import { testUnless } from '../../support/optional-tests';
import { start, type TestPostgres } from '../../support/postgres';
import { buildRelease, missingCommit } from '../../support/released-build';
import { NODES, ServingCluster } from './serving-cluster';

const RELEASE = '3779823';
const HOLD = ['--max-rules-version=7'];
const NEWEST = RULES_VERSIONS.length;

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
  const { exitCode, stdout, stderr } = await run('audit');
  expect([exitCode, exitCode === 0 ? '' : stdout + stderr]).toEqual([0, '']);
}

testUnless(
  missingCommit(RELEASE),
  'a cluster goes back while its rules are held, and switches once they are not',
  async () => {
    const released = buildRelease(RELEASE, join(folder, 'release'));
    mkdirSync(join(folder, 'archive'));
    postgres = await start();
    const flags = ['--archive-url', join(folder, 'archive'), '--archive-interval', '1s'];
    serving = await ServingCluster.start({ program: released, database: postgres.url, flags });
    await serving.serveDuring([['adjust', 'post'], ['capture', 'refund', 'release'], ['reversal']], async () => {
      await serving.restartEach(PROGRAM_PATH, 7, HOLD);
      await serving.untilRules(7);
      expect((await run('status')).stdout.split(`7 of ${NEWEST}, held at 7`)).toHaveLength(NODES.length + 1);
      await expectCleanAudit();
      // The earlier release must then begin with a snapshot that this one has written.
      for (const i of NODES)
        expect(await serving.nodes.answer({ method: 'TakeSnapshot', request: {} }, i)).not.toHaveProperty('error');
      await serving.restartEach(released, 7, []);
      await expectCleanAudit();
      await serving.restartEach(PROGRAM_PATH, 7, HOLD);
      await serving.restartEach(PROGRAM_PATH, 7, [`--max-rules-version=${NEWEST}`]);
      await serving.untilRules(NEWEST);
      await expectCleanAudit();
    });
  },
);
