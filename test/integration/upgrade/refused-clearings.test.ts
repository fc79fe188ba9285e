/** Version 0.3 refused some forced posts, and programs then paid by a forced transfer. No later version may pay again. */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PROGRAM_PATH } from '../../../src/bench/node-process';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { TransferKind } from '../../../src/proto/generated/ledger-v1';
import { ClusterProcess } from '../../support/cluster-process';
import { testUnless } from '../../support/optional-tests';
import { buildRelease, missingCommit } from '../../support/released-build';
import { resultsOf } from '../../support/service-calls';
import { until } from '../../support/until';
import { GrpcNodes } from './grpc-nodes';

const [RULES_5, RULES_6] = ['ebdb59c', '46b5804'];
const CARDS = [...'abcdefghijklmnop'];
const REFUSED = CARDS.flatMap(() => ['pending_transfer_not_found', 'pending_transfer_already_voided']);

const folder = mkdtempSync(join(tmpdir(), 'ledger-release-'));
const programs: Record<string, string> = {};
const programOf = (commit: string): string => (programs[commit] ??= buildRelease(commit, join(folder, commit)));
let cluster: ClusterProcess;
let nodes: GrpcNodes;

afterEach(async () => {
  nodes?.close();
  await cluster?.close();
});
afterAll(() => rmSync(folder, { recursive: true }));

async function pay(transfers: readonly object[]): Promise<string[]> {
  return resultsOf(await nodes.answer({ method: 'CreateTransfers', request: { transfers } })).map((one) => one.result);
}

const payment = (card: string) => ({ debit_account: card, credit_account: 'scheme', amount: '50' });
const post = (card: string, hold: string) => ({
  ...payment(card),
  id: `clear ${hold} ${card}`,
  pending_id: `${hold} ${card}`,
  kind: TransferKind.POST,
  force: true,
});
const deliverClearings = () => pay(CARDS.flatMap((card) => [post(card, 'unknown'), post(card, 'voided')]));

/** These posts name no accounts, and their holds arrive after the upgrade. */
const deliverEarlyClearings = () =>
  pay(CARDS.map((card) => ({ ...post(card, 'late'), debit_account: undefined, credit_account: undefined })));

async function holdAndVoid(hold: string): Promise<void> {
  await pay(CARDS.map((card) => ({ ...payment(card), id: `${hold} ${card}`, kind: TransferKind.PENDING })));
  await pay(
    CARDS.map((card) => ({ id: `void ${hold} ${card}`, pending_id: `${hold} ${card}`, kind: TransferKind.VOID })),
  );
}

async function startOldRelease(partitions: number): Promise<void> {
  const flags = ['--partitions', `${partitions}`];
  cluster = await ClusterProcess.start({ nodes: 1, program: programOf(RULES_5), flags });
  nodes = new GrpcNodes(cluster.addresses);
  const accounts = [...CARDS, 'scheme'].map((name) => ({ name, ledger: 'L', no_min_balance: true }));
  await nodes.answer({ method: 'CreateLedgers', request: { ledgers: [{ code: 'L', scale: 0 }] } });
  await nodes.answer({ method: 'OpenAccounts', request: { accounts } });
}

async function restartWith(program: string, version: number): Promise<void> {
  if (cluster.node(0).isRunning) await cluster.stop(0);
  cluster.node(0).program = program;
  await cluster.restart(0);
  await until(`rules version ${version} is active`, async () => {
    const { groups } = await nodes.answer({ method: 'Status', request: {} });
    return groups.every((group: { rules_version: number }) => group.rules_version === version);
  });
}

async function expectOnlyNewClearingsToPay(hold: string): Promise<void> {
  await restartWith(PROGRAM_PATH, RULES_VERSIONS.length);
  await until('new posts without a hold pay', async () =>
    (await pay(CARDS.map((card) => post(card, hold)))).every((result) => result === 'ok'),
  );
  expect(await deliverClearings()).toEqual(REFUSED);
  await holdAndVoid('late');
  expect(await deliverEarlyClearings()).toEqual(CARDS.map(() => 'pending_transfer_already_voided'));
}

async function repartition(count: number): Promise<void> {
  const { dataDir, name } = cluster.node(0);
  const run = (...words: string[]) => execFileSync(process.execPath, [PROGRAM_PATH, ...words], { stdio: 'pipe' });
  run('backup', '--addr', cluster.addresses[0]!, '--to', `${dataDir}.backup`);
  await cluster.stop(0);
  renameSync(dataDir, `${dataDir}.old`);
  run(
    'repartition',
    '--from',
    `${dataDir}.backup`,
    '--partitions',
    `${count}`,
    '--data-dir',
    dataDir,
    '--node-name',
    name,
  );
}

describe.each([
  [1, false],
  [4, false],
  [4, true],
])('with %i partitions, and version 0.4 in between: %s', (partitions, isStepwise) => {
  testUnless(
    missingCommit(RULES_5),
    'a refused clearing stays refused after an upgrade and a repartition',
    async () => {
      await startOldRelease(partitions);
      await holdAndVoid('voided');
      expect(await deliverEarlyClearings()).toEqual(CARDS.map(() => 'pending_transfer_not_found'));
      expect(await deliverClearings()).toEqual(REFUSED);

      if (isStepwise) await restartWith(programOf(RULES_6), 6);
      await expectOnlyNewClearingsToPay('after the upgrade');
      await repartition(3);
      await expectOnlyNewClearingsToPay('after the repartition');
    },
  );
});
