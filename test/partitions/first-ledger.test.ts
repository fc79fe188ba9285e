import { chunkOf } from '../../src/partitions/requests';
import { Deadline } from '../../src/platform/deadline';
import { createLedger, openAccount } from '../ledger/ledger-under-test';
import { InMemoryPartitions, nameOf } from './in-memory-partitions';
import { remoteNodeOf } from './remote-node';
import { submitCommands } from '../support/ledger-writes';

test('a write in a new cluster first copies the first ledger, which only partition 0 has so far', async () => {
  const partitions = new InMemoryPartitions(4);
  partitions.groups[0]!.createUsd();
  // Of four partitions, d is in 1, c in 2 and b in 3.
  const results = await partitions.results(...[...'dcb'].map((name) => openAccount(name)));
  await partitions.finish();
  expect(results).toEqual(['ok', 'ok', 'ok']);
});

test.each(['holds all partitions', 'holds only partition 0'])(
  'a node that %s copies a later ledger to the partitions of the requests that name it',
  async (kind) => {
    const partitions = new InMemoryPartitions(4);
    await partitions.submit(createLedger('USD'));
    const options = { subject: '', timeoutMs: 20_000 };
    const request = { type: 1, kind: 'records', chunk: chunkOf([createLedger('EUR')]), count: 1, subject: '' } as const;
    await partitions.groups[0]!.submit(request, new Deadline(performance, options.timeoutMs));
    const ledger = kind === 'holds all partitions' ? partitions.ledger : remoteNodeOf(partitions);
    const { outcomes } = await submitCommands(
      ledger,
      [openAccount('d', { ledger: 'EUR' }), openAccount('c', { ledger: 'GBP' })],
      options,
    );
    partitions.stop();
    expect(outcomes.map(nameOf)).toEqual(['ok', 'ledger_not_found']);
    expect(partitions.groups.map(({ reader }) => reader.ledgers().length)).toEqual([2, 2, 1, 1]);
  },
);
