import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { testUnless } from '../../support/optional-tests';
import { buildRelease, missingCommit } from '../../support/released-build';
import { ServingCluster } from './serving-cluster';

const RELEASE = '7baa989';
/** Each caller prepares one of these under the old rules, and makes the calls under the new rules. */
const LATER_CALLS = [
  ['adjust', 'label', 'post'],
  ['post', 'void'],
  ['label', 'reversal', 'reversal'],
  ['capture', 'refund', 'release'],
  ['refund', 'refund'],
  ['release', 'capture'],
  ['capture', 'capture', 'refund'],
];

let folder: string | undefined;
let serving: ServingCluster;

afterAll(async () => {
  await serving?.close();
  if (folder) rmSync(folder, { recursive: true });
});

testUnless(
  missingCommit(RELEASE),
  'a rolling upgrade loses and repeats none of the cross-partition requests in flight',
  async () => {
    folder = mkdtempSync(join(tmpdir(), 'ledger-release-'));
    serving = await ServingCluster.start({ program: buildRelease(RELEASE, folder) });
    await serving.serveDuring(LATER_CALLS, async () => {
      await serving.restartEach(PROGRAM_PATH, 4);
      await serving.untilRules(RULES_VERSIONS.length);
    });
  },
);
