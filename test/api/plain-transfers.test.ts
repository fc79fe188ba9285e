/**
 * The direct path for plain transfers must write the same records as the general one, and decline what that refuses.
 */
import fc from 'fast-check';
import { encodeCommand } from '../../src/ledger/commands/command-codec';
import { encodeRecords, encodeValues, RecordType } from '../../src/log/chunk';
import { type CreateTransfersRequest, type TransferOut } from '../../src/proto/ledger-v1';
import { serverDefinition } from '../../src/proto/load';
import { ItemError } from '../../src/service/ledger/item-error';
import { PlainTransferReader } from '../../src/service/ledger/plain-transfers';
import { transferBatch } from '../../src/service/ledger/transfer-batch';
import { SingleNodePort } from '../support/single-node-port';

const method = serverDefinition('ledger.v1.Ledger')['CreateTransfers']!;
const reader = new PlainTransferReader({ transfers: 1, sequence: 0 });
const { reader: emptyState } = new SingleNodePort();
const UUID = '0190a1b2-C3D4-7e5f-8a6b-7c8d9e0f1a2b';

const mostly = <T>(usual: fc.Arbitrary<T>, ...odd: T[]): fc.Arbitrary<T> =>
  fc.oneof({ arbitrary: usual, weight: 30 }, { arbitrary: fc.constantFrom(...odd), weight: 1 });

const ODD_IDS = ['', ' x', 'é', 'x'.repeat(36), UUID.replaceAll('-', ''), `{${UUID}}`, UUID.replace(/\w/g, '0')];
const id = mostly(fc.oneof(fc.uuid(), fc.constantFrom(UUID, 'order-1', 'x'.repeat(31))), ...ODD_IDS);
const name = mostly(fc.stringMatching(/^[a-c!~]{1,3}$/), '', ' a', 'a b', 'ü', 'a\0', 'n'.repeat(128), 'n'.repeat(129));
const amount = mostly(fc.stringMatching(/^\d{1,3}(\.\d{1,3})?$/), '', '0', '0.00', '1.', '.5', '-1', '9'.repeat(39));
const extras = mostly<TransferOut>(
  fc.record(
    {
      ledger: mostly(fc.constant('USD'), 'U$D', 'L'.repeat(33)),
      code: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
      user_data: fc.bigInt(0n, 2n ** 64n - 1n).map(String),
      metadata: mostly(fc.nat(200), 1024, 1025).map((bytes) => Buffer.alloc(bytes, 0xff)),
    },
    { requiredKeys: [] },
  ),
  { kind: 1 },
  { debit_handle: '1' },
  { labels: [{ key: 'k', value: 'v' }] },
  { group: 'other' },
  { group: '' },
);
const transfer = fc.tuple(fc.record({ id, debit_account: name, credit_account: name, amount }), extras);
const request = fc
  .tuple(fc.option(id, { nil: '', freq: 2 }), fc.array(transfer, { minLength: 1, maxLength: 4 }))
  .map(([group, transfers]) =>
    method.requestSerialize({ transfers: transfers.map(([basic, extra]) => ({ group, ...basic, ...extra })) }),
  );

/** Returns whether the direct path accepted the request. */
function compare(bytes: Buffer): boolean {
  const plain = reader.read(bytes);
  if (plain === undefined) return false;
  const { transfers } = method.requestDeserialize(bytes) as CreateTransfersRequest;
  const { commands, groups } = transferBatch(transfers, emptyState);
  const records = commands.flatMap((command) => (command instanceof ItemError ? [] : [encodeCommand(command)]));
  expect(encodeRecords(RecordType.Ledger, [plain.records], plain.count)).toEqual(
    encodeValues(RecordType.Ledger, records),
  );
  expect(groups.map((group) => group.id)).toEqual(plain.transaction === '' ? [] : [plain.transaction]);
  expect(plain.places).toBe(Math.max(...transfers.map((one) => /\.(\d*[1-9])/.exec(one.amount)?.[1]?.length ?? 0)));
  return true;
}

test('a request that is accepted has the records of the general path', () => {
  const accepted = fc.sample(request, { seed: 1, numRuns: 2000 }).filter(compare);
  expect(accepted.length).toBeGreaterThan(800);
  expect(accepted.length).toBeLessThan(1800);
});

test('a damaged request is declined, or has the records of the general path', () => {
  const damaged = fc.tuple(request, fc.nat(), fc.nat(255), fc.boolean()).map(([bytes, at, value, isCut]) => {
    if (isCut) return bytes.subarray(0, at % bytes.length);
    bytes[at % bytes.length] = value;
    return bytes;
  });
  expect(fc.sample(damaged, { seed: 2, numRuns: 3000 }).filter(compare).length).toBeGreaterThan(100);
});
