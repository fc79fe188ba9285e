import fc from 'fast-check';
import { type MessageTypeDefinition } from '@grpc/proto-loader';
import {
  appendTransfer,
  beginTransferBatch,
  decodeBatchResponse,
  encodeRowsBatch,
} from '../../src/client/batching/batch-codec';
import { ProtobufWriter } from '../../src/proto/codec/protobuf-writer';
import { u128ToBytes } from '../../src/ledger/commands/amounts';
import { publishedPackage } from '../../src/proto/load';
import { isPlausibleMicros } from '../../src/ledger/commands/time-numbers';
import { testSeed } from '../support/test-seed';

const SEED = testSeed('CODEC_SEED');
const CHECK = { seed: SEED, numRuns: 300 };
const REPEAT = `repeat with: CODEC_SEED=${SEED} npx jest test/client/batch-codec`;

type Message = Record<string, unknown>;
const definition = (name: string): MessageTypeDefinition<object, object> =>
  publishedPackage()[`ledger.v1.${name}`] as unknown as MessageTypeDefinition<object, object>;
const requestOf = (bytes: Buffer): Message => definition('SubmitBatchRequest').deserialize(bytes) as Message;
const answerBytes = (message: Message): Buffer => definition('SubmitBatchResponse').serialize(message);

function encode(
  sequence: number,
  transfers: readonly (Parameters<typeof appendTransfer>[2] & { id: string })[],
): Buffer {
  const writer = new ProtobufWriter(16);
  beginTransferBatch(writer, sequence);
  for (const transfer of transfers) appendTransfer(writer, transfer.id, transfer);
  return writer.copy();
}

const u64 = fc.bigInt({ min: 0n, max: 2n ** 64n - 1n });
const text = fc.string({ unit: 'binary', maxLength: 150 });
const moment = fc.maxSafeNat().filter(isPlausibleMicros);
const transfer = fc.record({
  id: text,
  debitAccount: text,
  creditAccount: text,
  amount: fc.oneof(fc.constant('0.50'), text),
  ledger: text,
  code: fc.nat({ max: 0xffff_ffff }),
  userData: u64,
  metadata: fc.uint8Array({ maxLength: 1024 }),
  debitHandle: u64,
  creditHandle: u64,
  kind: fc.constantFrom('plain', 'pending', 'post', 'void'),
  pendingId: text,
  timeoutMs: fc.maxSafeNat(),
  balancing: fc.boolean(),
  reverses: text,
  effectiveTime: moment,
  importedTime: moment,
  labels: fc.dictionary(text, text, { maxKeys: 3 }),
  if: fc.array(fc.record({ account: text, version: fc.nat({ max: 2 }), postedLte: fc.constant('-1.5') }), {
    maxLength: 2,
  }),
  keepRest: fc.boolean(),
  force: fc.boolean(),
  returnBalances: fc.boolean(),
});

describe('the request of a batch of transfers', () => {
  test(`matches the published proto (${REPEAT})`, async () => {
    await fc.assert(
      fc.property(fc.nat(), fc.array(transfer, { minLength: 1, maxLength: 20 }), (sequence, transfers) => {
        const decoded = requestOf(encode(sequence, transfers));
        expect(decoded['sequence']).toBe(String(sequence));
        expect(decoded['transfers']).toEqual(
          transfers.map((one) => ({
            id: one.id,
            debit_account: one.debitAccount,
            credit_account: one.creditAccount,
            amount: one.kind === 'void' && one.reverses === '' && !one.keepRest ? undefined : one.amount || undefined,
            ledger: one.ledger,
            code: one.code,
            user_data: String(one.userData),
            metadata: Buffer.from(one.metadata),
            debit_handle: String(one.debitHandle),
            credit_handle: String(one.creditHandle),
            kind: ['plain', 'pending', 'post', 'void'].indexOf(one.kind),
            pending_id: one.pendingId,
            timeout_ms: String(one.timeoutMs),
            balancing: one.balancing,
            reverses: one.reverses,
            effective_time: String(one.effectiveTime),
            imported_time: String(one.importedTime),
            labels: Object.entries(one.labels).map(([key, value]) => ({ key, value })),
            conditions: one.if.map(({ account, version, postedLte }): unknown =>
              expect.objectContaining({ account, version: String(version), posted_lte: postedLte }),
            ),
            keep_rest: one.keepRest,
            force: one.force,
            return_balances: one.returnBalances,
            // Transactions are sent in a separate call, so transfers in a batch never belong to one.
            group: '',
            group_conditions: [],
          })),
        );
      }),
      CHECK,
    );
  });

  test('of packed rows carries the bytes as they are', () => {
    const rows = Buffer.alloc(128, 7);
    expect(requestOf(encodeRowsBatch(2 ** 40, rows))).toMatchObject({ sequence: String(2 ** 40), rows, transfers: [] });
  });
});

const offset = fc.integer({ min: -1, max: Number.MAX_SAFE_INTEGER });
const time = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const ascii = fc.string({ unit: 'grapheme-ascii', maxLength: 40 });
const row = fc.record({ row: fc.nat({ max: 8189 }), result: fc.nat({ max: 25 }), replayed: fc.boolean(), offset });
const item = fc.record({
  result: fc.oneof(fc.constant('ok'), ascii),
  message: text,
  offset,
  timestamp: time,
  replayed: fc.boolean(),
  amountMoved: ascii,
  amountHeld: ascii,
});
const amount = fc.record({ row: fc.nat({ max: 8189 }), amountMinor: fc.bigInt({ min: 0n, max: 2n ** 128n - 1n }) });

const wireError = ({ retryAfterMs, ...rest }: { retryAfterMs: number }): Message => ({
  ...rest,
  retry_after_ms: retryAfterMs,
});

describe('the answer to a batch', () => {
  test(`is read as the published proto says (${REPEAT})`, async () => {
    const answer = fc.record({
      sequence: time,
      count: fc.nat(),
      baseOffset: offset,
      timestamp: time,
      token: ascii,
      refused: fc.array(row, { maxLength: 5 }),
      repeats: fc.array(row, { maxLength: 5 }),
      items: fc.array(item, { maxLength: 20 }),
      amounts: fc.array(amount, { maxLength: 5 }),
      error: fc.option(fc.record({ code: fc.nat({ max: 16 }), reason: ascii, message: text, retryAfterMs: fc.nat() }), {
        nil: undefined,
      }),
    });
    await fc.assert(
      fc.property(answer, (expected) => {
        const { sequence, count, timestamp, token, refused, repeats, items, error, baseOffset } = expected;
        const results = items.map(({ amountMoved, amountHeld, ...result }) => ({
          result,
          amount_moved: amountMoved,
          amount_held: amountHeld,
        }));
        const amounts = expected.amounts.map((one) => ({ row: one.row, amount: u128ToBytes(one.amountMinor) }));
        const message = {
          sequence,
          count,
          timestamp,
          token,
          refused,
          repeats,
          results,
          amounts,
          base_offset: baseOffset,
        };
        expect(decodeBatchResponse(answerBytes(error ? { ...message, error: wireError(error) } : message))).toEqual(
          expected,
        );
      }),
      CHECK,
    );
  });

  test('skips unknown fields', () => {
    const unknown = Buffer.from([
      0xf8,
      0x01,
      0x05, // field 31, a number
      0xf9,
      0x01,
      1,
      2,
      3,
      4,
      5,
      6,
      7,
      8, // field 31, eight bytes
      0xfa,
      0x01,
      0x02,
      1,
      2, // field 31, a text
      0xfd,
      0x01,
      1,
      2,
      3,
      4, // field 31, four bytes
    ]);
    expect(decodeBatchResponse(Buffer.concat([unknown, answerBytes({ count: 3 }), unknown])).count).toBe(3);
  });

  test(`never reads beyond its bytes, whatever they are (${REPEAT})`, async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          decodeBatchResponse(Buffer.from(bytes));
        } catch (error) {
          expect((error as Error).name).toBe('ProtobufFormatError');
        }
      }),
      { ...CHECK, numRuns: 2_000 },
    );
  });
});
