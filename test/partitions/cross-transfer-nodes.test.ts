import { type Committed, type GroupPort } from '../../src/group/node-port';
import { type Command, encodeCommand, type TransferCommand } from '../../src/ledger/codecs/command-codec';
import { ResultCode } from '../../src/ledger/commands/result-codes';
import { Rules } from '../../src/ledger/rules-versions';
import { encodeValues } from '../../src/log/chunk';
import { CrossTransferDriver } from '../../src/partitions/cross/cross-transfer-driver';
import { LegacyRuns } from '../../src/partitions/legacy/legacy-runs';
import { partitionOf } from '../../src/partitions/cross/cross-transfer-ports';
import { systemTimeouts } from '../../src/platform/timers';
import { createLedger, decodeRows, openAccount, transfer } from '../ledger/ledger-under-test';
import { changeCatalog, portOf } from '../node/groups/streams';
import { NodesInProcess } from '../node/node-in-process';
import { recordedEvents } from '../node/recorded-events';
import { eventually } from '../support/until';
import { Deadline } from '../../src/platform/deadline';

const NAMES = ['a', 'b', 'c'];
const PARTITIONS = [0, 1];
const PAYERS = 8;
const TIMEOUT_MS = 2_000;

const nodes = new NodesInProcess();
/** One driver for each partition on each running node. Only the leader's driver is active. */
const drivers = new Map<string, readonly CrossTransferDriver[]>();

function groupOf(name: string, partition: number): GroupPort {
  return portOf(nodes.node(name)).streams.group(partition);
}

function leads(name: string, partition: number): boolean {
  const { groups } = portOf(nodes.node(name)).cluster.status({ allGroups: true });
  return groups.some(({ group, role }) => group === partition && role === 'leader');
}

function drive(name: string): void {
  const made = PARTITIONS.map(
    (partition) =>
      new CrossTransferDriver({
        partition,
        olderSteps: LegacyRuns,
        ledger: () => groupOf(name, partition).reader,
        partitionAt: (other) => partitionOf(groupOf(name, other)),
        isLeader: () => leads(name, partition),
        time: systemTimeouts,
        events: recordedEvents(),
      }),
  );
  for (const driver of made) driver.start();
  drivers.set(name, made);
}

async function stop(name: string): Promise<void> {
  for (const driver of drivers.get(name) ?? []) driver.stop();
  drivers.delete(name);
  await nodes.stop(name);
}

function write(name: string, partition: number, ...commands: Command[]): Promise<Committed> {
  const chunk = encodeValues(1, commands.map(encodeCommand));
  return groupOf(name, partition).submit(
    { type: 1, kind: 'records', chunk, count: commands.length, subject: '' },
    new Deadline(performance, TIMEOUT_MS),
  );
}

/** Retries a transfer through the current leader until its result is final. */
async function pay(from: number, n: number): Promise<ResultCode> {
  const to = 1 - from;
  const payment = transfer({
    id: `t${n}`,
    from: `payer ${from}`,
    to: `payee ${to}`,
    amount: '0.01',
  }) as TransferCommand;
  const row = await eventually(
    `transfer ${n}`,
    async () => {
      const leader = [...drivers.keys()].find((name) => leads(name, from));
      if (leader === undefined) return undefined;
      const begun = await write(leader, from, {
        kind: 'start_crossing',
        transfer: payment,
        from,
        to,
        isThreeStep: true,
      });
      const answer = await drivers.get(leader)?.[from]?.complete(begun, TIMEOUT_MS);
      const [row] = decodeRows(answer?.outcomes ?? Buffer.alloc(0));
      return row === undefined || row.result >= ResultCode.TRANSFER_UNDER_WAY ? undefined : row;
    },
    60_000,
  );
  return row.result;
}

function posted(partition: number, account: string): bigint {
  const { reader: ledger } = groupOf('a', partition);
  return ledger.balance(ledger.account(account)?.handle ?? 0)?.posted ?? 0n;
}

beforeAll(async () => {
  for (const name of NAMES) await nodes.start(name, new Rules());
  await nodes.untilVoters('a', NAMES.length);
  await nodes.untilAll('the newest rules', ({ rulesVersion }) => rulesVersion === new Rules().newest);
  const members = NAMES.map((name) => portOf(nodes.node(name)).cluster.info.nodeId);
  await changeCatalog(portOf(nodes.node('a')), { kind: 'place_group', group: 1, members });
  await eventually('partition 1', () => write('a', 1, createLedger('USD')));
  await eventually(
    'the newest rules in partition 1',
    () => groupOf('a', 1).reader.rulesVersion() === new Rules().newest,
  );
  for (const partition of PARTITIONS) {
    const accounts = [openAccount(`payer ${partition}`, { min: 'none' }), openAccount(`payee ${partition}`)];
    const { outcomes } = await eventually(`accounts of partition ${partition}`, () =>
      write('a', partition, ...accounts),
    );
    expect(decodeRows(outcomes).map(({ result }) => result)).toEqual([0, 0]);
  }
  NAMES.forEach(drive);
}, 240_000);

afterAll(async () => {
  for (const name of [...drivers.keys()]) await stop(name);
  await nodes.close();
}, 120_000);

test('payments between two partitions continue while each node restarts', async () => {
  const paid = PARTITIONS.map(() => 0);
  let isRestarted = false;
  let next = 0;
  const payAgain = async (from: number): Promise<void> => {
    while (!isRestarted) {
      expect(await pay(from, next++)).toBe(ResultCode.OK);
      paid[from] = (paid[from] as number) + 1;
    }
  };
  const payers = Array.from({ length: PAYERS }, (_, n) => payAgain(n % PARTITIONS.length));
  for (const name of ['b', 'c', 'a']) {
    await stop(name);
    await nodes.start(name, new Rules());
    drive(name);
    const before = next;
    await eventually(`payments after ${name} has started`, () => next > before + 2 * PAYERS, 60_000);
  }
  isRestarted = true;
  await Promise.all(payers);
  for (const from of PARTITIONS) {
    const amount = BigInt(paid[from] as number);
    const holds = (partition: number, account: string, balance: bigint): Promise<true> =>
      eventually(`${account} of partition ${partition}`, () => posted(partition, account) === balance);
    await holds(from, `payer ${from}`, -amount);
    await holds(1 - from, `payee ${1 - from}`, amount);
    await eventually('the end of all', () => groupOf('a', from).reader.crossTransferStarts().length === 0);
  }
  // Each in-transit account has sent what the other partition's payers paid, and received what its own partition's
  // payers paid.
  const [there, back] = PARTITIONS.map((own) => posted(own, `in-transit:${own}:${1 - own}:USD`)) as [bigint, bigint];
  expect(there + back).toBe(0n);
}, 600_000);
