/** Forms a cluster, types the README from the top, and uses the log and the ledger while leaders fail. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { Client } from 'pg';
import { type LedgerClient } from '../../../src/client';
import { commandBlocks } from '../../docs/command-blocks';
import { type Example, examples } from '../../docs/documents';
import { expectOutput } from '../../docs/example-runners';
import { Terminal } from '../../docs/terminal';
import { missingProgram, testUnless } from '../../support/optional-tests';
import { testSize } from '../../support/test-size';
import { eventually } from '../../support/until';
import { CLIENTS_SCRIPT, MISSING_PYTHON, ROOT } from '../toolchains';
import { installServer } from './install-server';

const RECORDS = testSize(2_400, 100_000);
const IN_FLIGHT = testSize(400, 1_000);
const SIGNALS = (['SIGTERM', 'SIGKILL', 'SIGTERM', 'SIGKILL'] as const).slice(0, testSize(2, 4));
const PAYMENT_PAUSE_MS = testSize(200, 0);
const WAIT_MS = 300_000;
const README = 'README.md#A log and a ledger on three nodes';
const BY_HAND = 'docs/members.md#Three nodes by hand';
const PYTHON = `"${CLIENTS_SCRIPT}" python`;

const blocks = commandBlocks();
let terminal: Terminal;
let client: LedgerClient<'return'>;

afterAll(async () => {
  await client?.close();
  await terminal?.close();
});

async function follow({ block, output }: Example): Promise<void> {
  expectOutput(await terminal.type(block.text), output);
}

/** Waits for three ready voters, and returns the leader's position among the nodes. */
async function findLeader(): Promise<number> {
  const look = async () => {
    for (const at of [0, 1, 2])
      if (!(await fetch(terminal.localize(`http://localhost:80${at}0/readyz`))).ok) return undefined;
    const voters = (await client.members()).filter(({ suffrage }) => suffrage === 'voter');
    return voters.length === 3 ? voters.find(({ isLeader }) => isLeader) : undefined;
  };
  return Number((await eventually('three voters', look, WAIT_MS)).name.at(-1)) - 1;
}

/** Returns the offsets of the records. A leader fails after each equal part of them, while the window is full. */
async function produceThroughFailures(): Promise<number[]> {
  const calls: Promise<any>[] = [];
  const produceUpTo = async (end: number) => {
    for (let sequence = calls.length; sequence < end; sequence++) {
      const earlier = await calls[sequence - IN_FLIGHT];
      if (typeof earlier === 'object') throw earlier;
      calls.push(client.produce(String(sequence), { producer: { id: 7n, sequence } }).catch((error) => error));
    }
  };
  const part = RECORDS / (SIGNALS.length + 1);
  for (const [i, signal] of SIGNALS.entries()) {
    const leader = terminal.nodes[await findLeader()]!;
    await produceUpTo((i + 1) * part);
    await Promise.all([
      terminal.stop(leader, signal).then(() => terminal.start(leader)),
      produceUpTo((i + 1.25) * part),
    ]);
  }
  await produceUpTo(RECORDS);
  return Promise.all(calls);
}

async function payWhile(isRunning: () => boolean): Promise<number> {
  const payment = { debitAccount: 'card-payments', creditAccount: 'shops:5', ledger: 'CAD', amount: '1' };
  let count = 0;
  while (isRunning()) {
    expect(await client.transfer({ ...payment, id: `pay-${count++}` })).toMatchObject({ result: 'ok' });
    await pause(PAYMENT_PAUSE_MS);
  }
  return count;
}

async function checkBalances(at: number, payments: number): Promise<void> {
  const database = new Client(terminal.nodes[at]!.postgres!.url);
  await database.connect();
  const look = async () => {
    const { rows } = await database.query('SELECT account, posted::numeric(20, 2) FROM ledger.account_balances');
    expect(rows).toContainEqual({ account: 'shops:5', posted: `${payments}.00` });
    return rows;
  };
  const rows = await eventually('Postgres to have every payment', look, WAIT_MS).finally(() => database.end());
  expect(rows).toHaveLength(6);
  for (const row of rows) {
    const call = `grpcurl -plaintext -d '{"account": "${row.account}"}' localhost:83${at}0 ledger.v1.Ledger/GetBalance`;
    expect(JSON.parse(await terminal.type(call)).balance).toMatchObject(row);
  }
}

async function runJob(): Promise<void> {
  terminal = await Terminal.open();
  terminal.hasPostgres = true;
  // By day, installed-package.test.ts tests the installation.
  const folder = testSize(0, 1) ? await installServer(terminal) : ROOT;
  await follow(blocks.get(BY_HAND)!);
  const installed = createRequire(__filename)(folder);
  client = await installed.LedgerClient.connect({
    addresses: [terminal.localize('localhost:8300')],
    timeoutMs: WAIT_MS,
    refusals: 'return',
  });
  await findLeader();
  const steps = [
    ...examples('README.md'),
    ...[...blocks].flatMap(([name, one]) => (name.startsWith(README) ? one : [])),
  ];
  for (const step of steps.sort((a, b) => a.block.line - b.block.line)) await follow(step);

  let isProducing = true;
  const producing = produceThroughFailures().finally(() => (isProducing = false));
  const [offsets, payments] = await Promise.all([producing, payWhile(() => isProducing)]);
  const end = await client.produce('end', { idempotencyKey: 'end' });

  await terminal.type(`mkdir stubs
    ${PYTHON} -m grpc_tools.protoc -I "${folder}/proto" --python_out=stubs --grpc_python_out=stubs log/v1/log.proto`);
  const leader = await findLeader();
  for (const at of [0, 1, 2].filter((one) => one !== leader)) {
    const consumed = await terminal.type(
      `${PYTHON} "${join(__dirname, 'consume.py')}" localhost:83${at}0 ${offsets[0]} ${end}`,
    );
    const lines = consumed.trim().split('\n');
    expect(lines.find((line, sequence) => line !== `${offsets[sequence]} ${sequence}`)).toBeUndefined();
    expect(lines.length).toBe(RECORDS);
    await checkBalances(at, payments);
  }
}

testUnless(
  missingProgram('grpcurl') ?? MISSING_PYTHON,
  `followers have ${RECORDS} records once and in order, and the balances of Postgres`,
  runJob,
  4 * WAIT_MS,
);
