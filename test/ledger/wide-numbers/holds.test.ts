/** The cases of holds that random histories rarely reach between two leaps. */
import type { Command } from '../../../src/ledger/commands/commands';
import { encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { resultName } from '../../../src/ledger/commands/result-codes';
import { holdLockKey, holdOfLockKey } from '../../../src/ledger/locks/lock-keys';
import { RULES_VERSIONS } from '../../../src/ledger/rules-versions';
import { encodeValues } from '../../../src/log/chunk';
import { EvictingState } from '../evicting-state';
import { adjust, createLedger, decodeRows, linked, openAccount, pending, post, transfer } from '../ledger-under-test';

const BOUNDARY = 300 * 2 ** 32;
const IDS = Array.from({ length: 24 }, (_, i) => `hold-${i}`);

let state: EvictingState;
let time: number;

function apply(...commands: Command[]): ReturnType<typeof decodeRows> {
  const batch = { time: ++time, baseOffset: state.nextOffset, kind: 'records' } as const;
  return decodeRows(state.apply(batch, encodeValues(1, commands.map(encodeCommand))));
}

const hold = (id: string): Command => pending({ id, from: 'bank', to: 'shop', amount: '5' });
const viewOf = (id: string) => state.reader.transferById({ kind: 'text', text: id })?.hold;

beforeEach(() => {
  [state, time] = [new EvictingState(true), 0];
  state.switchRules(RULES_VERSIONS.length);
  apply(createLedger('USD'), openAccount('bank', { min: 'none' }), openAccount('shop'));
});

test('holds that have moved to disk still name their transfers', () => {
  state.leapBefore(BOUNDARY);
  apply(...IDS.map(hold));
  apply(...IDS.map((id) => adjust({ id: `raise-${id}`, to: id, amount: '6' })));
  apply(...IDS.map((id) => post({ id: `post-${id}`, to: id })));
  state = state.restarted();
  expect(state.ownTables.holds.rows.rows).toBe(0);
  expect(IDS.map(viewOf)).toMatchObject(
    IDS.map((id, i) => ({
      number: BOUNDARY - 7 + i,
      transferId: id,
      changedBy: [`raise-${id}`],
      resolvedBy: `post-${id}`,
    })),
  );
});

test('an early hold is unchanged by a late transaction that fails, and can then be posted', () => {
  apply(hold('early'));
  state.leapBefore(BOUNDARY);
  const before = viewOf('early');
  const refused = apply(
    ...linked(
      'fails',
      adjust({ id: 'raise', to: 'early', amount: '6' }),
      post({ id: 'undone', to: 'early' }),
      transfer({ id: 'too-much', from: 'shop', to: 'bank', amount: '99' }),
    ),
  );
  expect(resultName(refused[2]!.result)).toBe('insufficient_funds');
  expect(viewOf('early')).toEqual(before);
  expect(apply(post({ id: 'late', to: 'early' }))).toMatchObject([{ effect: 'posted', hold: 1, amount: 500n }]);
  expect(viewOf('early')).toMatchObject({ status: 'posted', resolvedBy: 'late' });
});

test('the key that locks a hold has its whole number', () => {
  expect(holdOfLockKey(holdLockKey(BOUNDARY + 1))).toBe(BOUNDARY + 1);
});
