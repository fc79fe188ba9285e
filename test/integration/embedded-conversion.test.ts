import { existsSync, mkdirSync, rmdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../src/bench/node-process';
import { LedgerClient } from '../../src/client';
import { EmbeddedUpgrade } from '../../src/node/embedded-upgrade';
import { EmbeddedFolder } from '../../src/projection/embedded/embedded-folder';
import { TIMEOUT_MS } from '../archive/restored-node';
import { runOffline } from '../offline/run-offline';
import { ClusterProcess } from '../support/cluster-process';
import { testUnless } from '../support/optional-tests';
import { buildRelease, missingCommit } from '../support/released-build';
import { eventually, until } from '../support/until';

/** The commit of 0.8.0, which is the last release with Postgres 18. */
const RELEASE = '61de437';
const ACCOUNTS = ['a', 'b', 'c', 'd'];

const folder = mkdtempSync(join(tmpdir(), 'ledger-conversion-'));
let cluster: ClusterProcess;
let client: LedgerClient<'return'>;

afterAll(async () => {
  await client?.close();
  await cluster?.close();
  rmSync(folder, { recursive: true });
});

test('a node that holds the rules of 0.8.0 gives a new folder the Postgres of that release', () => {
  const settingsAt = (maxRulesVersion?: number) =>
    new EmbeddedUpgrade(folder, { maxRulesVersion, segmentBytes: 1 }, undefined as never).settings;
  expect([9, 10, undefined].map(settingsAt)).toEqual([{ newVersion: '18' }, {}, {}]);
});

testUnless(
  missingCommit(RELEASE),
  'the embedded Postgres of 0.8.0 serves both releases, and is converted at the first start after the switch of rules',
  async () => {
    const released = buildRelease(RELEASE, folder);
    const flags = ['--partitions', '2'];
    cluster = await ClusterProcess.start({ nodes: 1, database: 'embedded', flags, program: released });
    client = await LedgerClient.connect({ addresses: cluster.addresses, timeoutMs: TIMEOUT_MS, refusals: 'return' });
    const node = cluster.node(0);
    const dir = join(node.dataDir, 'projection');
    const ids: string[] = [];
    const payAndList = async (round: string): Promise<void> => {
      for (const name of ACCOUNTS.slice(1)) {
        ids.push(`${round}-${name}`);
        await client.transfer({ id: ids.at(-1)!, debitAccount: 'a', creditAccount: name, amount: '1' });
      }
      const { transfers } = await eventually('the history', () => client.listTransfers(), TIMEOUT_MS);
      expect(transfers.map(({ id }) => id).sort()).toEqual(ids.toSorted());
    };
    const restart = async (program: string, ...newFlags: string[]): Promise<void> => {
      await cluster.stop(0);
      await EmbeddedFolder.waitForRelease(dir, TIMEOUT_MS);
      Object.assign(node, { program, flags: newFlags });
      await cluster.restart(0);
    };
    const expectVerified = async (): Promise<void> => {
      await cluster.stop(0);
      const ended = await runOffline(['verify', '--projection', '--data-dir', node.dataDir]);
      expect(ended).toMatchObject({ code: 0, stdout: expect.stringMatching(/ \d+ transfers, equal/) });
    };
    const state = () => [EmbeddedFolder.versionOf(dir), existsSync(join(dir, 'convert-at-next-start'))];

    await client.openAccounts(ACCOUNTS.map((name) => ({ name, ledger: 'USD', minBalance: null })));
    await payAndList('released');
    await restart(PROGRAM_PATH, '--max-rules-version=9');
    await payAndList('held');
    await restart(released);
    await payAndList('back');
    expect(state()).toEqual(['18', false]);

    await restart(PROGRAM_PATH);
    await payAndList('switched');
    await until('the plan', () => node.log().includes('will be converted at the next start'));
    await expectVerified();
    expect(state()).toEqual(['18', true]);

    mkdirSync(join(dir, 'before-conversion'));
    await cluster.restart(0);
    const causes = async () => (await client.health()).problems.map(({ cause }) => cause);
    await eventually(
      'the report of the failure',
      async () => (await causes()).includes('conversion_failed'),
      TIMEOUT_MS,
    );
    rmdirSync(join(dir, 'before-conversion'));

    await restart(PROGRAM_PATH);
    await until(
      'the end of the conversion',
      () => /Postgres was converted/.test(node.log()),
      () => node.log(),
      TIMEOUT_MS,
    );
    expect(node.log()).toContain('the embedded Postgres was converted');
    await payAndList('converted');
    await expectVerified();
    expect(state()).toEqual(['19', false]);
  },
  5 * TIMEOUT_MS,
);
