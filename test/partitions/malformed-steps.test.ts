/** A partition refuses a step that no correct node would send. Each test changes one field of a real step. */
import { uuidForPartition } from '../../src/client';
import { decodeCommands } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { TransferFlag } from '../../src/ledger/codecs/transfer-fields';
import { iterateChunks } from '../../src/log/chunk';
import { chunkOf } from '../../src/partitions/requests';
import { decodeRows, linked, pending, post } from '../ledger/ledger-under-test';
import { FundedPartitions, pay } from './funded-partitions';
import { nameOf } from './in-memory-partitions';
import { Deadline } from '../../src/platform/deadline';

const PLAIN = [pay(uuidForPartition(1), 'd', 'c')];
const ORDER = linked('order', pay('x', 'd', 'c'));
const POST = [post({ id: 'x', to: 'hold' })];

test.each<[string, Command['kind'], Command[], object, object]>([
  ['a credit of nothing', 'reserve_crossing', PLAIN, { amount: 0n }, {}],
  ['a plain credit that is balancing', 'reserve_crossing', PLAIN, {}, { flags: TransferFlag.BALANCING }],
  ['an arrival that voids no hold', 'apply_round', ORDER, {}, { flags: TransferFlag.VOID }],
  ['a post without its transfer', 'apply_round', POST, { transfer: undefined }, {}],
])('%s is malformed and moves no money', async (_, kind, request, stepFields, transferFields) => {
  const partitions = await FundedPartitions.start();
  await partitions.submit(pending({ id: 'hold', from: 'd', to: 'c', amount: '5' }));
  await partitions.untilIdle();
  const payee = partitions.groups[2]!;
  const held = partitions.holdBack(2, kind);
  const answered = Promise.allSettled([partitions.submit(...request)]);
  await held.arrived;
  const write = payee.submitted.at(-1)!;
  const commands = iterateChunks(write.chunk).flatMap(({ body }) => decodeCommands(body));
  const at = commands.findIndex((command) => 'transfer' in command);
  const step = commands[at] as Command & { transfer: object };
  const changed = { ...step, transfer: { ...step.transfer, ...transferFields }, ...stepFields } as Command;
  const { outcomes } = await payee.submit(
    { ...write, chunk: chunkOf(commands.with(at, changed)) },
    new Deadline(performance, 60_000),
  );
  const balance = payee.reader.balance(payee.reader.account('c')!.handle);
  const { refusedDelivery } = payee.reader.rounds.status();
  held.release();
  await answered;
  await partitions.finish();
  // A delivery is refused as a whole, and readers of the log skip its records.
  const expected = kind === 'apply_round' ? ['record_unused again', true] : ['malformed_record', false];
  expect([nameOf(decodeRows(outcomes)[at]!), Boolean(refusedDelivery)]).toEqual(expected);
  expect(balance).toMatchObject({ posted: 10_000n, creditsPending: 500n });
});
