/**
 * Records the fixtures of rules version 5. Until that version is released, record them again with
 * `RECORD_FORMATS=1 npm test -- test/ledger/format-compatibility`.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Command } from '../../../src/ledger/commands/commands';
import { FundedPartitions, pay } from '../../partitions/funded-partitions';
import { letRequestsAdvance } from '../../partitions/in-memory-partitions';
import { serviceOf } from '../../support/service-calls';
import { type SingleNodePort } from '../../support/single-node-port';
import { makeCardPayments } from '../controls/card-payments';
import { adjust, linked, pending, post, reversal } from '../ledger-under-test';

const RULES = 5;

export async function recordRounds(): Promise<void> {
  const partitions = await FundedPartitions.start(RULES);
  const call = (method: string, request: object) =>
    serviceOf(partitions.ledger, queueMicrotask)({ method, request }, 60_000);
  await makeCardPayments(partitions);
  for (const commands of [
    [pay('plain', 'a', 'c')],
    [pay('poor', 'a', 'c', '999')],
    [pending({ id: 'short', from: 'a', to: 'c', amount: '3', timeoutMs: 60_000 })],
    linked('order', pending({ id: 'hold', from: 'a', to: 'c', amount: '5' }), pay('fee', 'c', 'e')),
    [adjust({ id: 'more', to: 'hold', amount: '9' })],
    [{ ...post({ id: 'part', to: 'hold', amount: '2' }), keepRest: true } as Command],
    [reversal({ id: 'back', to: 'part', amount: '1' })],
  ])
    await partitions.submit(...commands);
  const labels = [{ key: 'order', value: 'zoë' }];
  const sides = { from: [{ account: 'a', max: '4' }, { account: 'g' }], to: [{ account: 'c' }], labels };
  await call('Send', { id: 'send', amount: '10', ...sides });
  await call('Send', { id: 'too much', amount: '999', ...sides });
  await call('Send', { id: 'local', amount: '1', from: [{ account: 'a' }], to: [{ account: 'e' }], labels });
  await call('ReverseTransaction', { id: 'refund', transaction: 'send', amount: '5' });
  await call('LabelTransfer', { id: 'plain', labels });
  await partitions.expireAfter(120_000);
  await partitions.untilIdle();
  // The snapshots have an open three-step transfer, locks, and a delivery that has not arrived.
  const [reservation, delivery] = [partitions.holdBack(3, 'reserve_crossing'), partitions.holdBack(2, 'apply_round')];
  const unfinished = [
    partitions.submit(pay('open', 'a', 'b')),
    partitions.submit(...linked('last', pay('late', 'c', 'e'))),
  ];
  await Promise.all([reservation.arrived, delivery.arrived]);
  await letRequestsAdvance();
  save('rounds-coordinator', partitions.groups[0]!);
  save('rounds-participant', partitions.groups[2]!);
  reservation.release();
  delivery.release();
  await Promise.all(unfinished);
  await partitions.finish();
}

function save(name: string, group: SingleNodePort): void {
  const state = group['state'];
  const batches = group.batches.map((batch) => ({
    ...batch,
    payload: batch.payload.toString('base64'),
    outcomes: batch.outcomes.toString('base64'),
  }));
  const snapshot = Buffer.concat(Array.from(state.snapshot(), (frame) => Buffer.from(frame))).toString('base64');
  writeFileSync(
    join(__dirname, `${name}.json`),
    `${JSON.stringify({ rules: RULES, batches, snapshot, hash: state.hash() }, null, 2)}\n`,
  );
}
