/** A node can stop serving between the commit of a write and its answer. The call must then know of the commit. */
import { NodeError } from '../../src/errors/node-error';
import { encodeCommands } from '../../src/ledger/codecs/command-codec';
import { PACKED_ROW_BYTES, writePackedRow } from '../../src/ledger/codecs/packed-rows';
import { CrossTransferDriver } from '../../src/partitions/cross/cross-transfer-driver';
import { commandsWrite } from '../../src/partitions/outbox';
import { FundedPartitions, pay } from './funded-partitions';
import { submitCommands, submitRecords, submitRows, submitWrite } from '../support/ledger-writes';

const onCommit = jest.fn();
const OPTIONS = { subject: '', timeoutMs: 60_000, onCommit };
/** The last byte places the id in partition 1, with the accounts d and h. */
const ID = 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a01';
const STOPPING = new NodeError('STOPPING', 'This node is stopping.');

let partitions: FundedPartitions;

beforeEach(async () => {
  onCommit.mockClear();
  partitions = await FundedPartitions.start();
  await partitions.untilIdle();
});
afterEach(async () => {
  jest.restoreAllMocks();
  await partitions.finish();
});

function packedPayment(): Buffer {
  const [debitHandle, creditHandle] = ['d', 'h'].map((name) => partitions.ledger.reader.account(name)!.handle);
  const rows = Buffer.alloc(PACKED_ROW_BYTES);
  const fields = { id: Buffer.from(ID.replaceAll('-', ''), 'hex'), amount: 100n, userData: 0n, code: 0, flags: 0 };
  writePackedRow(rows, 0, { debitHandle: debitHandle!, creditHandle: creditHandle!, ...fields });
  return rows;
}

const WRITES: [string, () => Promise<unknown>][] = [
  ['commands', () => submitCommands(partitions.ledger, [pay(ID, 'd', 'h')], OPTIONS)],
  ['local calls', () => submitWrite(partitions.ledger, commandsWrite([pay(ID, 'd', 'h')], 1), OPTIONS)],
  ['records', () => submitRecords(partitions.ledger, [encodeCommands([pay(ID, 'd', 'h')])], 1, OPTIONS)],
  ['packed rows', () => submitRows(partitions.ledger, packedPayment(), OPTIONS)],
];

/** Like a node that has stopped serving, it refuses the ports of all partitions but the first. */
function stopServing(): void {
  const source = partitions['source'];
  const port = source.port.bind(source);
  jest.spyOn(source, 'port').mockImplementation((number) => {
    if (number > 0) throw STOPPING;
    return port(number);
  });
}

test.each(WRITES)('%s report their commit if the node stops during it', async (_, write) => {
  const group = partitions.groups[1]!;
  group.beforeCommit = () => void stopServing();
  await expect(write()).rejects.toBe(STOPPING);
  expect(onCommit).toHaveBeenCalled();
  jest.restoreAllMocks();
  group.beforeCommit = () => undefined;
  expect(await partitions.balances('h')).toEqual(['10100/0/0']);
});

test.each(WRITES)('%s are refused if the node has stopped before', async (_, write) => {
  stopServing();
  await expect(write()).rejects.toBe(STOPPING);
  expect(onCommit).not.toHaveBeenCalled();
  jest.restoreAllMocks();
  expect(await partitions.balances('h')).toEqual(['10000/0/0']);
});

test('a transfer to another partition is in doubt if its leader fails after starting it', async () => {
  jest.spyOn(CrossTransferDriver.prototype, 'complete').mockRejectedValueOnce(STOPPING);
  await expect(partitions.submit(pay(ID, 'd', 'c'))).rejects.toMatchObject({ reason: 'OUTCOME_UNKNOWN' });
  await partitions.untilIdle();
  expect(await partitions.balances('c')).toEqual(['10100/0/0']);
});
