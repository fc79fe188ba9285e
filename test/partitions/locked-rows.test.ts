/** Packed rows keep their fast path beside unrelated locks, and get the results of the gate's full check. */
import { Use } from '../../src/ledger/commands/access-set';
import { type Command, type TransferCommand } from '../../src/ledger/commands/commands';
import { normaliseId } from '../../src/ledger/commands/identifiers';
import { resultName } from '../../src/ledger/commands/result-codes';
import { Gate } from '../../src/ledger/locks/gate';
import { EVERYTHING_KEY, accountLockKey, idLockKey } from '../../src/ledger/locks/lock-keys';
import { NO_EFFECT } from '../../src/partitions/coordinator/deliveries';
import { LedgerUnderTest, openAccount, packed, transfer, uuid } from '../ledger/ledger-under-test';
import { SeededRandom } from '../support/seeded-random';
import { testSeed } from '../support/test-seed';

const NAMES = [...'abcdef'];
const LOCKED_ID = idLockKey(normaliseId(uuid(1))!);

afterEach(() => jest.restoreAllMocks());

/** Each account has 1.00. */
function fundedLedger(): LedgerUnderTest {
  const ledger = LedgerUnderTest.withAccounts(...NAMES);
  ledger.do(...NAMES.map((to) => transfer({ id: `fund ${to}`, from: 'bank', to, amount: '1' })));
  return ledger;
}

function lock(ledger: LedgerUnderTest, keys: string[], uses = keys.map((): number => Use.EXCLUSIVE)): void {
  ledger.do({ kind: 'lock_rows', epoch: 1, sequence: ledger.offset, keys, uses: Buffer.from(uses) });
}

function pay(ledger: LedgerUnderTest, id: number, from: string, to: string, amount = 1n): string {
  return resultName(ledger.rows([packed(id, ledger.handle(from), ledger.handle(to), amount)])[0]!.result);
}

function startCrossing(id: string, from: string, amount: string): Command {
  const payment = transfer({ id, from, to: 'elsewhere', amount }) as TransferCommand;
  return { kind: 'start_crossing', transfer: payment, from: 0, to: 1, isThreeStep: true };
}

test.each([
  ['another account', accountLockKey('c'), 'ok'],
  ['another id', idLockKey(normaliseId(uuid(2))!), 'ok'],
  ['its payer', accountLockKey('a'), 'partition_unavailable'],
  ['its payee', accountLockKey('b'), 'partition_unavailable'],
  ['its id', LOCKED_ID, 'partition_unavailable'],
  ['everything', EVERYTHING_KEY, 'partition_unavailable'],
])('a row beside a lock on %s', (_, key, result) => {
  const ledger = fundedLedger();
  lock(ledger, [key]);
  const fullCheck = jest.spyOn(Gate.prototype, 'admitsTransfer');
  expect([pay(ledger, 1, 'a', 'b'), fullCheck.mock.calls.length]).toEqual([result, result === 'ok' ? 0 : 1]);
});

test('a lock covers an account that a delivery opens later', () => {
  const ledger = fundedLedger();
  lock(ledger, [accountLockKey('new')]);
  expect(pay(ledger, 1, 'a', 'b')).toBe('ok');
  const delivery = { number: 1, time: ledger.time, effects: [NO_EFFECT], movedIds: [], positions: [1] };
  expect(ledger.results({ kind: 'apply_round', ...delivery }, openAccount('new'))).toEqual(['ok', 'ok']);
  expect(pay(ledger, 2, 'a', 'new')).toBe('partition_unavailable');
});

test('while anything is locked, a retry waits for a transfer in flight that conflicts with it', () => {
  const ledger = fundedLedger();
  expect(pay(ledger, 1, 'a', 'b', 50n)).toBe('ok');
  expect(ledger.results(startCrossing('x', 'a', '0.30'))).toEqual(['transfer_under_way']);
  lock(ledger, [accountLockKey('c')]);
  expect(pay(ledger, 1, 'a', 'b', 50n)).toBe('partition_unavailable');
});

test('random rows and locks give the same outcomes and state if every lock turns off the fast path', () => {
  const seed = testSeed('LEDGER_SEED');
  const [random, ledger] = [new SeededRandom(seed), fundedLedger()];
  const rows = Array.from({ length: 600 }, (_, i) => {
    const from = random.below(NAMES.length);
    const to = (from + 1 + random.below(NAMES.length - 1)) % NAMES.length;
    return packed(i, ledger.handle(NAMES[from]!), ledger.handle(NAMES[to]!), BigInt(1 + random.below(40)));
  });
  for (let step = 0; step < rows.length - 10; step++) {
    const nearby = (): number => step + random.below(10);
    const keys = [accountLockKey(random.pick(NAMES)), idLockKey(normaliseId(uuid(nearby()))!)];
    if (random.chance(0.5)) lock(ledger, keys, [random.pick([Use.DEBIT, Use.CREDIT, Use.EXCLUSIVE]), Use.EXCLUSIVE]);
    if (random.chance(0.01)) ledger.do(startCrossing(`x${step}`, random.pick(NAMES), '0.10'));
    ledger.rows(Array.from({ length: 3 }, () => rows[nearby()]!));
  }
  jest.spyOn(Gate.prototype, 'mayLockRow').mockImplementation(function (this: Gate) {
    return this['hasLocks'];
  });
  expect([`LEDGER_SEED=${seed}`, ledger.replayed().hash()]).toEqual([`LEDGER_SEED=${seed}`, ledger.state.hash()]);
});
