/** A send across partitions that was refused for good is not decided again, whatever has happened to its accounts. */
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { createLedger, openAccount, transfer, update } from '../ledger/ledger-under-test';
import { recordsOf } from '../ledger/money-flows/flow-drawer';
import { InMemoryPartitions } from './in-memory-partitions';

let partitions: InMemoryPartitions;

/** Of four partitions, a and e are in 0, d is in 1, and c is in 2. */
beforeEach(async () => {
  partitions = new InMemoryPartitions(4);
  await partitions.submit(createLedger('USD'));
  await partitions.submit(openAccount('bank', { min: 'none' }), ...[...'acde'].map((name) => openAccount(name)));
  await partitions.submit(...[...'ae'].map((to) => transfer({ id: to, from: 'bank', to, amount: '100', ledger: '' })));
});

afterEach(() => partitions.finish());

/** Account a pays 10 to d, and account e pays 20 to c. */
function send(): Promise<string[]> {
  const sources = [
    { account: 'a', max: '10' },
    { account: 'e', max: undefined },
  ];
  const destinations = [
    { account: 'd', amount: '10', share: undefined },
    { account: 'c', amount: '20', share: undefined },
  ];
  const order = { action: 'send', sources, destinations, isPending: false, timeoutMs: 0 } as const;
  const rest = { ledger: '', code: 0, userData: 0n, metadata: Buffer.alloc(0), labels: undefined, conditions: [] };
  return partitions.results(
    ...recordsOf({ id: normaliseId('send')!, order, amount: '30', effectiveTime: undefined, ...rest }),
  );
}

test.each([
  ['c', 'credit_account_closed'],
  ['e', 'debit_account_closed'],
])(
  'a refusal because %s is closed is repeated after an earlier leg has become impossible too',
  async (closed, result) => {
    await partitions.submit(update(closed, { closed: true }));
    expect((await send()).slice(0, 2)).toEqual(['linked_transfer_failed', result]);
    await partitions.submit(update(closed, { closed: false }), update('a', { closed: true }));
    expect((await send()).slice(0, 2)).toEqual(['linked_transfer_failed again', `${result} again`]);
  },
);
