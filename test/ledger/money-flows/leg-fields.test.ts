import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { commandOfFields, encodeTransfer } from '../../../src/ledger/commands/transfer-command-codec';
import { idFieldsOf, TransferFields } from '../../../src/ledger/commands/transfer-fields';
import { TransferLoader } from '../../../src/ledger/commands/transfer-loader';
import { encodeLabels } from '../../../src/ledger/labels/labels';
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

test('the rules get every field of a leg that readers of the log see', () => {
  // All runs share these, so that a field that is left over from an earlier leg would be noticed.
  const members = [new TransferFields(), new TransferFields()];
  const property = fc.property(requests, fc.bigInt(1n, 10n ** 38n - 1n), (request, amount) => {
    const loader = new TransferLoader();
    loader.begin(request.labels, encodeLabels(request.labels));
    const legs = members.map((_, index) =>
      legTransfer(request, { selector: index, amount }, { id: normaliseId(UUID)!, index, size: 2 }, request.conditions),
    );
    legs.forEach((leg, i) => loader.load(leg, members[i]!));
    expect(members.map((fields) => encodeTransfer(commandOfFields(fields)!).toString('hex'))).toEqual(
      legs.map((leg) => encodeTransfer(leg).toString('hex')),
    );
  });
  check(FILE, 300, property);
});

test('the key of a text id is its hash, whichever ids came before it', () => {
  const texts = Array.from({ length: 5_000 }, (_, i) => `${'é'.repeat(i % 31)}${i}`);
  const isWrong = (text: string): boolean => {
    const digest = createHash('sha256').update(`ledger-node/transfer-text-id/v1\0${text}`).digest();
    return idFieldsOf({ kind: 'text', text }).id.words.some((word, i) => word !== digest.readUInt32BE(4 * i));
  };
  expect([...texts, ...texts.toReversed()].filter(isWrong)).toEqual([]);
});
