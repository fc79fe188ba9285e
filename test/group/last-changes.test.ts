/** The table of last changes in the state machine. integration/lagging-pages tests it for every kind of command. */
import { LedgerMachine } from '../../src/group/ledger-machine';
import { readHeader } from '../../src/log/batch';
import { History } from '../projection/history';
import { account, ledger } from '../projection/random-history';

const [ANN, BOB, CY] = [{ account: 1 }, { account: 2 }, { account: 3 }];

let log: History;
let machine: LedgerMachine;

const newMachine = (): LedgerMachine => new LedgerMachine({ write: () => undefined, sync: async () => undefined }, 1);

function apply(to: LedgerMachine, fromIndex: number, toIndex = log.lastIndex): void {
  for (const { batch } of log.batches.slice(fromIndex - 1, toIndex)) to.apply(batch, readHeader(batch));
}

/** Returns the index of the batch. */
function pay(from: string, to: string, labels = {}): number {
  const id = { kind: 'text', text: `p${log.lastIndex}` } as const;
  const rest = { ledger: '', code: 0, userData: 0n, metadata: Buffer.alloc(0), flags: 0, amount: { minor: 1n } };
  log.appendCommands({ kind: 'transfer', id, debit: { name: from }, credit: { name: to }, labels, ...rest });
  apply(machine, log.lastIndex);
  return log.lastIndex;
}

beforeEach(() => {
  [log, machine] = [new History(), newMachine()];
  log.switchRules();
  log.appendCommands(ledger('USD', 2, {}), ...['ann', 'bob', 'cy'].map((name) => account(name, 'USD', 'none')));
  apply(machine, 1);
});

test('a search for several labels depends on the one that was used longest ago', () => {
  machine.lastChange({ labels: { any: 'label' } });
  const first = pay('ann', 'bob', { order: '1', shop: 'a', note: '' });
  const second = pay('ann', 'bob', { order: '2', shop: 'a' });
  const searches = [{ order: '1', shop: 'a' }, { note: '' }, { shop: 'a' }, { a: 'shop' }];
  expect(searches.map((labels) => machine.lastChange({ labels }))).toEqual([first, first, second, 2]);
});

test('all that an installed snapshot covers counts as changed at its end', async () => {
  const follower = newMachine();
  apply(follower, 1);
  pay('ann', 'bob');
  const end = pay('bob', 'cy');
  const chunks = [...machine.snapshot()].map((chunk) => Buffer.from(chunk));
  await follower.restore(ReadableStream.from(chunks), { nextOffset: machine.nextOffset });
  expect(follower.lastChange(ANN)).toBe(Infinity);
  const next = pay('bob', 'cy');
  apply(follower, next);
  const subjects = [ANN, { labels: { order: '1' } }, BOB, CY];
  expect(subjects.map((subject) => follower.lastChange(subject))).toEqual([end, next, next, next]);
});

test('a transfer before the first search counts as having every label', () => {
  const index = pay('ann', 'bob', { order: '1' });
  expect([{ order: '1' }, { order: '2' }].map((labels) => machine.lastChange({ labels }))).toEqual([index, index]);
});

test('the record that removes finished steps touches nothing', () => {
  const index = pay('ann', 'bob');
  log.appendCommands({ kind: 'finish_crossings', starts: [0] });
  apply(machine, log.lastIndex);
  expect([machine.lastChange(ANN), machine.lastChange('records')]).toEqual([index, index]);
});

test('a malformed record counts as touching everything', () => {
  log.appendCommands(Buffer.from([0xff]));
  apply(machine, log.lastIndex);
  expect(machine.lastChange(ANN)).toBe(log.lastIndex);
});
