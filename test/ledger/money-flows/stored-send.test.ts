import fc from 'fast-check';
import { CommandRange, encodeCommand } from '../../../src/ledger/commands/command-codec';
import { normaliseId } from '../../../src/ledger/commands/identifiers';
import { decodeTransfer } from '../../../src/ledger/commands/transfer-codec';
import { idFieldsOf, TransferFields } from '../../../src/ledger/commands/transfer-fields';
import { WireReader } from '../../../src/ledger/commands/wire';
import { DecimalBytes } from '../../../src/ledger/commands/decimal-bytes';
import { TransactionContent } from '../../../src/ledger/rules/transaction-content';
import { legCommand, sendLegSelector, type Send, type SplitRequest } from '../../../src/ledger/splits/split';
import { readRequest, requestDigest } from '../../../src/ledger/splits/split-codec';
import { setLegFields, storedDigest, StoredSend } from '../../../src/ledger/splits/stored-send';
import { check } from '../random-runs';
import { recordsOf } from './flow-drawer';

const FILE = 'money-flows/stored-send';
const UUID = '0190a8c2-7b3e-7c1d-9f00-5e1f2a3b4c5d';

/** All tests share it, so that a field that is left over from an earlier send would be noticed. */
const send = new StoredSend();

const account = fc.constantFrom('a', 'fees', 'x'.repeat(128));
const decimal = fc.constantFrom('1', '0.25');
const destination = fc.oneof(
  fc.record({ account, amount: decimal, share: fc.constant(undefined) }),
  fc.record({ account, amount: fc.constant(undefined), share: fc.constantFrom('1/3', 'remaining') }),
);
const sends: fc.Arbitrary<SplitRequest> = fc.record({
  id: fc.constantFrom(UUID, 'order-1').map((text) => normaliseId(text)!),
  order: fc.record({
    action: fc.constant('send' as const),
    sources: fc.array(fc.record({ account, max: fc.option(decimal, { nil: undefined }) }), {
      minLength: 1,
      maxLength: 3,
    }),
    destinations: fc.array(destination, { minLength: 1, maxLength: 4 }),
    isPending: fc.boolean(),
    timeoutMs: fc.constantFrom(0, 1_000, 2 ** 32 + 1),
  }),
  amount: fc.option(decimal, { nil: undefined }),
  ledger: fc.constantFrom('', 'USD'),
  code: fc.constantFrom(0, 7, 2 ** 32 - 1),
  userData: fc.constantFrom(0n, 9n, 2n ** 53n - 1n),
  metadata: fc.uint8Array({ maxLength: 5 }).map((bytes) => Buffer.from(bytes)),
  effectiveTime: fc.constantFrom(undefined, 1.7e15),
  labels: fc.constant(undefined),
  conditions: fc.constant([]),
  mayWait: fc.boolean(),
  listsRefusal: fc.boolean(),
});

/** Returns the `ledger.v1.SplitRequest`, which is the last field of a split's first record. */
function encoded(request: SplitRequest): Buffer {
  const record = encodeCommand(recordsOf(request)[0]!);
  const [range, reader] = [new CommandRange(), new WireReader()];
  range.find(record, 0, record.length);
  reader.reset(record, range.start, range.end);
  while (reader.next());
  return record.subarray(reader.start, reader.start + reader.length);
}

function contentOf(fields: TransferFields): unknown {
  const content = new TransactionContent(new DecimalBytes());
  content.begin();
  content.add(fields);
  return [[...content.digest()], fields.transactionId, fields.isIdValid(fields.group), [...fields.group.words]];
}

/** Lists the fields, because a stored send has getters for some of them. */
function fieldsOf(request: SplitRequest): unknown[] {
  const { id, amount, ledger, code, userData, metadata, effectiveTime, labels, conditions, partitions } = request;
  const { action, sources, destinations, isPending, timeoutMs } = request.order as Send;
  return [
    { id, amount, ledger, code, userData, metadata, effectiveTime, labels, conditions, partitions },
    { action, isPending, timeoutMs, mayWait: request.mayWait, listsRefusal: request.listsRefusal },
    sources.map(({ account, max }) => [account, max]),
    destinations.map((to) => [to.account, to.amount, to.share]),
  ];
}

/** Returns whether the fast path has accepted the bytes. */
function agreesWithCodec(bytes: Buffer): boolean {
  if (!send.read(bytes, 0, bytes.length)) return false;
  const request = readRequest(bytes, 0, bytes.length)!;
  expect(fieldsOf(send)).toEqual(fieldsOf(request));
  expect(send.key).toEqual(idFieldsOf(request.id));
  expect(storedDigest(send, bytes)).toBe(requestDigest(request).toString('latin1'));
  return true;
}

test('a stored send has the same fields and digest as a decoded one, even if a byte is changed', () => {
  const property = fc.property(sends, fc.nat(), fc.nat(255), (request, at, byte) => {
    const bytes = encoded(request);
    expect(agreesWithCodec(bytes)).toBe(true);
    bytes[at % bytes.length] = byte;
    agreesWithCodec(bytes);
  });
  check(FILE, 500, property);
});

test.each<[string, string, boolean]>([
  ['is canonical', '0a0169 42030a0161 4a060a0162120131', true],
  ['has a padded length', '0a810069 42030a0161 4a060a0162120131', false],
  ['has a padded tag', '8a000169 42030a0161 4a060a0162120131', false],
  ['has a default value', '0a0169 2000 42030a0161 4a060a0162120131', false],
  ['repeats a field', '0a0169 0a0169 42030a0161 4a060a0162120131', false],
  ['has its fields in another order', '0a0169 4a060a0162120131 42030a0161', false],
  ['has 2 for true', '0a0169 42030a0161 4a060a0162120131 5002', false],
  [
    'has an upper-case UUID',
    `0a24${Buffer.from(UUID.toUpperCase()).toString('hex')} 42030a0161 4a060a0162120131`,
    false,
  ],
])('the stored bytes are hashed only if encoding would give them again: a valid send that %s', (_, hex, isAccepted) => {
  const bytes = Buffer.from(hex.replaceAll(' ', ''), 'hex');
  expect(readRequest(bytes, 0, bytes.length)).toBeDefined();
  expect(agreesWithCodec(bytes)).toBe(isAccepted);
});

test('the leg of a stored send has the same content as its encoded command', () => {
  const property = fc.property(sends, fc.bigInt(1n, 10n ** 38n - 1n), (request, amount) => {
    const bytes = encoded(request);
    expect(send.read(bytes, 0, bytes.length)).toBe(true);
    const leg = {
      selector: sendLegSelector(send.order.sources.length - 1, send.order.destinations.length - 1),
      amount,
    };
    const record = encodeCommand(legCommand(request, leg, { id: normaliseId(UUID)!, index: 0, size: 1 }));
    const [range, decoded, computed] = [new CommandRange(), new TransferFields(), new TransferFields()];
    range.find(record, 0, record.length);
    decodeTransfer(new WireReader(), decoded, record, range.start, range.end);
    decoded.id.clear();
    computed.clear(bytes);
    setLegFields(computed, send, leg);
    expect(contentOf(computed)).toEqual(contentOf(decoded));
  });
  check(FILE, 200, property);
});
