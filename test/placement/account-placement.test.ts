import { encodeCommand } from '../../src/ledger/codecs/command-codec';
import { type Command } from '../../src/ledger/commands/commands';
import { LedgerState } from '../../src/ledger/state';
import { encodeValues, RecordType } from '../../src/log/chunk';
import { placementKeyOf } from '../../src/placement/account-placement';
import { partitionOfKey } from '../../src/placement/key-partition';
import { PartitionedReader } from '../../src/partitions/ledger-reader';
import { createLedger } from '../ledger/ledger-under-test';

const USE_KEYS: Command = { kind: 'use_placement_keys' };
const NAME = '{shop-7}:cash';

function stateAfter(
  commands: readonly Command[],
  { rules = 4, kind = 'system' }: { rules?: number; kind?: 'system' | 'records' } = {},
): LedgerState {
  const state = new LedgerState();
  state.switchRules(rules);
  state.apply({ kind, time: 1, baseOffset: 0 }, encodeValues(RecordType.Ledger, commands.map(encodeCommand)));
  return state;
}

test.each([
  ['{shop-7}:cash', 'shop-7'],
  ['a:{b}:{c}', 'b'],
  ['{{a}}', '{a'],
  ['{}{a}', '{}{a}'],
  ['}a{', '}a{'],
  ['Alice', 'Alice'],
])('the placement key of %s is %s', (name, key) => {
  expect(placementKeyOf(name)).toBe(key);
});

test('placement keys survive a snapshot, and are part of the state hash', () => {
  const state = stateAfter([USE_KEYS, createLedger('USD')]);
  const restored = LedgerState.restore(state.snapshot());
  expect([restored.reader.hasPlacementKeys(), restored.hash()]).toEqual([true, state.hash()]);
  expect(stateAfter([createLedger('USD'), USE_KEYS]).hash()).not.toBe(state.hash());
});

test('placement keys cannot be turned on after the first ledger, by an ordinary record, or under older rules', () => {
  const states = [
    stateAfter([createLedger('USD'), USE_KEYS]),
    stateAfter([USE_KEYS], { kind: 'records' }),
    stateAfter([USE_KEYS], { rules: 3 }),
  ];
  expect(states.map(({ reader }) => reader.hasPlacementKeys())).toEqual([false, false, false]);
});

test('a node that is behind places no account until it knows the rule', () => {
  let state = new LedgerState();
  const onUnknownPlacement = (): never => {
    throw new Error('not ready');
  };
  const reader = new PartitionedReader({ partitionCount: 64, reader: () => state.reader, onUnknownPlacement });
  expect(() => reader.partitionOf(NAME)).toThrow('not ready');
  state = stateAfter([USE_KEYS, createLedger('USD')]);
  expect(reader.partitionOf(NAME)).toBe(partitionOfKey('shop-7', 64));
  expect(partitionOfKey(NAME, 64)).not.toBe(partitionOfKey('shop-7', 64));
});

describe('the number of nodes for each partition', () => {
  const replicas = (count: number): Command => ({ kind: 'set_replication', replicas: count });

  test('keeps its stored form, survives a snapshot, and is part of the state hash', () => {
    expect(encodeCommand(replicas(3)).toString('hex')).toBe('f206020803');
    const state = stateAfter([createLedger('USD'), replicas(3)]);
    const restored = LedgerState.restore(state.snapshot());
    expect([restored.reader.replication(), restored.hash()]).toEqual([
      { replicas: 3, isFromStart: false },
      state.hash(),
    ]);
    expect(stateAfter([createLedger('USD'), replicas(2)]).hash()).not.toBe(state.hash());
  });

  test('is not set by an ordinary record, under older rules, or to an unknown number', () => {
    const states = [
      stateAfter([replicas(3)], { kind: 'records' }),
      stateAfter([replicas(3)], { rules: 3 }),
      stateAfter([replicas(2)]),
    ];
    expect(states.map(({ reader }) => reader.replication())).toEqual([undefined, undefined, undefined]);
  });

  test('keeps accounts out of partition 0 only if it is older than the first ledger, whatever follows', () => {
    const partitionsIn = (...commands: Command[]): number[] => {
      const { reader } = stateAfter(commands);
      const combined = new PartitionedReader({ partitionCount: 3, reader: () => reader });
      return [...new Set([...'abcdefgh'].map((name) => combined.partitionOf(name)))].sort();
    };
    expect(partitionsIn(replicas(3), createLedger('USD'), replicas(0))).toEqual([1, 2]);
    expect(partitionsIn(createLedger('USD'), replicas(3))).toEqual([0, 1, 2]);
  });
});
