import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { commandOfFields, encodeTransfer } from '../../../src/ledger/codecs/transfer-command-codec';
import { idFieldsOf, TransferFields } from '../../../src/ledger/codecs/transfer-fields';
import { encodeCommands } from '../../../src/ledger/codecs/command-codec';
import { conditionsOfMember } from '../../../src/ledger/commands/conditions';
import { WireWriter } from '../../../src/ledger/codecs/wire';
import { type Labels } from '../../../src/ledger/labels/labels';
import { canonicalOwnLabels, decodeLabels, encodeLabels } from '../../../src/ledger/labels/labels-codec';
import { loadLeg } from '../../../src/ledger/splits/leg-fields';
import { readSplitRecord, requestDigest } from '../../../src/ledger/splits/split-codec';
import { splitRecordsAt } from '../../../src/ledger/splits/split-rules';
import { recordsOf } from './flow-drawer';
import { legTransfer, type SplitRequest } from '../../../src/ledger/splits/split';
import { check } from '../random-runs';

const FILE = 'money-flows/leg-fields';
const UUID = '0190a8c2-7b3e-7c1d-9f00-5e1f2a3b4c5d';

const id = fc.constantFrom(UUID, 'order-1', '注文-1').map((text) => normaliseId(text)!);
const account = fc.constantFrom('a', 'Müller', '💶', 'x'.repeat(128));
const two = <T>(item: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(item, { minLength: 2, maxLength: 2 });
const requests: fc.Arbitrary<SplitRequest> = fc.record({
  id,
  order: fc.oneof(
    fc.record({
      action: fc.constant('send' as const),
      sources: two(fc.record({ account, max: fc.constant(undefined) })),
      destinations: two(fc.record({ account, amount: fc.constant(undefined), share: fc.constant('1/2') })),
      isPending: fc.boolean(),
      timeoutMs: fc.constantFrom(0, 1_000, 2 ** 32 + 1),
    }),
    fc.record({
      action: fc.constantFrom('post', 'void', 'reverse'),
      transaction: id,
      targets: two(fc.record({ id, leg: fc.nat(1), debit: account, credit: account })),
      keepRest: fc.boolean(),
    }),
  ),
  amount: fc.constantFrom(undefined, '1'),
  ledger: fc.constantFrom('', 'USD'),
  code: fc.constantFrom(0, 7, 2 ** 32 - 1),
  userData: fc.constantFrom(0n, 9n, 2n ** 64n - 2n),
  metadata: fc.constantFrom(0, 5, 1024).map((length) => Buffer.alloc(length, length + 1)),
  effectiveTime: fc.constantFrom(undefined, 1.7e15),
  labels: fc.constantFrom(undefined, { order: '1', città: 'Forlì' }),
  conditions: fc.constantFrom([], [{ account: 'a', test: 'posted_gte', value: '1', number: 1 } as const]),
});

test('the rules get every field of a leg that readers of the log see', async () => {
  // All runs share this, so that a field that is left over from an earlier leg would be noticed.
  const fields = new TransferFields();
  const legs = two(fc.record({ selector: fc.constantFrom(0, 1, 2, 3, 256), amount: fc.bigInt(1n, 10n ** 38n - 1n) }));
  const property = fc.property(requests, legs, fc.nat(1), (request, legs, index) => {
    const records = splitRecordsAt(encodeCommands(recordsOf(request)), 0, 3)!;
    if (request.order.action === 'send') legs[index]!.selector &= ~2;
    loadLeg(records[0]!.request!, legs, records[index]!, fields);
    const position = { id: records[index]!.id, index, size: 2 };
    const leg = legTransfer(request, legs[index]!, position, conditionsOfMember(request.conditions, index, 2));
    const marked = { ...leg, isLeg: true };
    expect(encodeTransfer(commandOfFields(fields)!).toString('hex')).toBe(encodeTransfer(marked).toString('hex'));
    expect(requestDigest(records[0]!.request!)).toEqual(requestDigest(request));
  });
  await check(FILE, 300, property);
});

test.each<[string, string]>([
  ['is canonical', '0a0169 42030a0161 4a060a0162120131'],
  ['has a padded length', '0a810069 42030a0161 4a060a0162120131'],
  ['has a padded tag', '8a000169 42030a0161 4a060a0162120131'],
  ['has a default value', '0a0169 2000 42030a0161 4a060a0162120131'],
  ['has a default value in a source', '0a0169 42050a01611200 4a060a0162120131'],
  ['has a share that is not UTF-8', '0a0169 42030a0161 4a060a01621a01ff'],
  ['repeats a field', '0a0169 0a0169 42030a0161 4a060a0162120131'],
  ['has its fields in another order', '0a0169 4a060a0162120131 42030a0161'],
  ['has 2 for true', '0a0169 42030a0161 4a060a0162120131 5002'],
  ['has a field of a post', '0a0169 42030a0161 4a060a0162120131 6801'],
  ['has an upper-case UUID', `0a24${Buffer.from(UUID.toUpperCase()).toString('hex')} 42030a0161 4a060a0162120131`],
])('the digest does not depend on the encoding: a send that %s', (_, hex) => {
  const out = new WireWriter();
  out.bytes(1, Buffer.alloc(16, 1));
  out.uint(3, 1);
  out.bytes(4, Buffer.from(hex.replaceAll(' ', ''), 'hex'));
  const request = readSplitRecord(out.finish(), 0, out.length)!.request!;
  expect(requestDigest(request)).toEqual(requestDigest(request.copy()));
});

test('labels are stored in one encoding or refused, even if a byte is changed', () => {
  const sets: Labels[] = [
    { a: '', b: 'é', c: '1' },
    { __proto_x: '1' },
    { ['k'.repeat(65)]: '' },
    { a: 'x'.repeat(2048) },
  ];
  sets.push(Object.fromEntries(Array.from({ length: 33 }, (_, i) => [i, ''])));
  const inputs = sets.flatMap((labels) =>
    Array.from({ length: 22 * 256 }, (_, i) => Object.assign(encodeLabels(labels), { [i >>> 8]: i % 256 })),
  );
  const isWrong = (bytes: Buffer): boolean => {
    const labels = decodeLabels(bytes);
    return canonicalOwnLabels(bytes, 0, bytes.length)?.toString() !== (labels && encodeLabels(labels.own).toString());
  };
  expect(inputs.filter(isWrong)).toEqual([]);
});

test('the key of a text id is its hash, whichever ids came before it', () => {
  const texts = Array.from({ length: 5_000 }, (_, i) => `${'é'.repeat(i % 31)}${i}`);
  const isWrong = (text: string): boolean => {
    const digest = createHash('sha256').update(`ledger-node/transfer-text-id/v1\0${text}`).digest();
    return idFieldsOf({ kind: 'text', text }).id.words.some((word, i) => word !== digest.readUInt32BE(4 * i));
  };
  expect([...texts, ...texts.toReversed()].filter(isWrong)).toEqual([]);
});
