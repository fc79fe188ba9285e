/** The direct path for plain sends must write the same records and responses as the general one. */
import fc from 'fast-check';
import { flowToWire } from '../../src/api/grpc/flow-calls';
import { encodeSendResponse } from '../../src/api/grpc/groups/send-response';
import { SEND_METHOD } from '../../src/client/batching/send-codec';
import { flowOutcome } from '../../src/client/flows/flow-messages';
import { type Command, encodeCommands } from '../../src/ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../src/ledger/commands/outcome-row';
import { resultName } from '../../src/ledger/commands/result-codes';
import { MONEY_FLOWS_VERSION } from '../../src/ledger/tables/tables';
import { LedgerState } from '../../src/ledger/state';
import { encodeRecords, RecordType } from '../../src/log/chunk';
import { type SendRequest, type SendRequestOut, type TransactionResponse } from '../../src/proto/ledger-v1';
import { serverDefinition } from '../../src/proto/load';
import { type Access } from '../../src/security/access';
import { ALL_GRANTS } from '../../src/security/permissions/permissions';
import { PlainSendReader } from '../../src/service/flows/plain-send';
import { splitRecords, splitResult } from '../../src/service/flows/run-flow';
import { knownSend } from '../../src/service/flows/send';

const method = serverDefinition('ledger.v1.Ledger')['Send']!;
const access = { grants: ALL_GRANTS } as Access;
const UUID = '0190a1b2-c3d4-7e5f-8a6b-7c8d9e0f1a2b';
const PAYERS = ['bank', 'other-bank', 'poor', 'n'.repeat(128)];
const reader = new PlainSendReader();
const state = new LedgerState();
let time = 1.7e15;

function apply(records: Buffer, count: number): OutcomeRow[] {
  const batch = { time: ++time, baseOffset: state.nextOffset, kind: 'records' } as const;
  const rows = state.apply(batch, encodeRecords(RecordType.Ledger, [records], count));
  return Array.from({ length: count }, (_, i) => decodeOutcomeRow(rows, i * OUTCOME_ROW_BYTES));
}

beforeAll(() => {
  state.switchRules(MONEY_FLOWS_VERSION);
  const commands: Command[] = [
    {
      kind: 'create_ledger',
      code: 'USD',
      scale: 2,
      autoOpen: false,
      rounding: 0,
      defaultMinBalance: 0n,
      defaultMaxBalance: undefined,
    },
    ...[...PAYERS, 'a', 'b', '!~'].map((name): Command => ({
      kind: 'open_account',
      name,
      ledger: 'USD',
      min: { kind: name === 'poor' ? 'default' : 'none' },
      max: { kind: 'default' },
      userData: 0n,
      metadata: Buffer.alloc(0),
    })),
  ];
  apply(encodeCommands(commands), commands.length);
});

const mostly = <T>(usual: fc.Arbitrary<T>, ...odd: T[]): fc.Arbitrary<T> =>
  fc.oneof({ arbitrary: usual, weight: 20 }, { arbitrary: fc.constantFrom(...odd), weight: 1 });

const ODD_IDS = ['', ' x', 'é', 'a\0', 'x'.repeat(36), 'x'.repeat(65), UUID.toUpperCase(), UUID.replace(/\w/g, '0')];
const id = mostly(fc.oneof(fc.uuid(), fc.constantFrom(UUID, 'order-1')), ...ODD_IDS, UUID.replaceAll('-', ''));
const ODD_NAMES = ['', ' a', 'a b', 'ü', 'a\0', 'n'.repeat(129), 'missing', 'bank'];
const amount = mostly(fc.stringMatching(/^\d{1,3}(\.\d\d?0?)?$/), '', '0', '0.001', '1.', 'all', '9'.repeat(37));
const source = fc.record(
  { account: mostly(fc.constantFrom(...PAYERS), ...ODD_NAMES), max: amount },
  { requiredKeys: ['account'] },
);
const portions = mostly<object[]>(
  fc.constantFrom(
    [{}],
    [{ share: '100%' }],
    [{ share: '90%' }, { share: '2/60' }, { share: 'remaining' }],
    [{ amount: '0.50' }, { share: 'remaining' }],
    [{ amount: '1' }, { amount: '2' }],
  ),
  [],
  [{}, {}],
  [{ share: '' }],
  [{ share: 'half' }],
  [{ share: '50%' }, { share: '49%' }],
  [{ share: 'remaining' }, { share: 'remaining' }],
  [{ amount: '1', share: '100%' }],
  [{ amount: '0.001' }, { share: 'remaining' }],
);
const payees = fc.array(mostly(fc.constantFrom('a', 'b', '!~', 'unknown'), ...ODD_NAMES), { minLength: 3 });
const to = fc.tuple(portions, payees).map(([list, names]) => list.map((part, i) => ({ account: names[i], ...part })));
const hold = mostly<SendRequestOut>(
  fc.constantFrom({}, { pending: true }, { pending: true, timeout_ms: '5000000000' }),
  { timeout_ms: '1' },
  { pending: true, timeout_ms: '9000000000000' },
);
const extras = mostly<SendRequestOut>(
  fc.record(
    {
      ledger: mostly(fc.constant('USD'), 'U$D', 'EUR'),
      code: fc.integer({ min: 0, max: 2 ** 32 - 1 }),
      user_data: mostly(fc.maxSafeNat().map(String), String(2n ** 53n + 1n)),
      metadata: mostly(fc.nat(200), 1024, 1025).map((bytes) => Buffer.alloc(bytes, 0xff)),
      effective_time: mostly(fc.constant('1600000000000000'), '1600000000'),
    },
    { requiredKeys: [] },
  ),
  { dry_run: true },
  { labels: [{ key: 'k', value: 'v' }] },
  { conditions: [{ account: 'a', posted_gte: '1' }] },
);
const request = fc
  .tuple(
    fc.record({ id, amount, from: mostly(fc.array(source, { minLength: 1, maxLength: 2 }), []), to }),
    hold,
    extras,
  )
  .map((parts) => method.requestSerialize(Object.assign({}, ...parts)));

/** Returns the result of the send, or nothing if the direct path declines it. */
function compare(bytes: Buffer): string[] {
  const plain = reader.read(bytes, state.reader);
  if (plain === undefined) return [];
  const decoded = method.requestDeserialize(bytes) as SendRequest;
  expect(decoded.dry_run).toBe(false);
  const split = knownSend(decoded, state.reader, access)!;
  const commands = splitRecords(split);
  expect(plain.records.toString('hex')).toBe(encodeCommands(commands).toString('hex'));
  const outcomes = apply(plain.records, plain.count);
  const position = { token: 'token', offset: state.nextOffset - 1 };
  const result = splitResult(split, commands, { outcomes, balances: [], position });
  const response = method.responseSerialize(flowToWire(result));
  expect(encodeSendResponse(plain, outcomes, position).toString('hex')).toBe(response.toString('hex'));
  const outcome = flowOutcome(method.responseDeserialize(response) as TransactionResponse);
  expect(SEND_METHOD.responseDeserialize(response)).toEqual({ outcome, offset: position.offset });
  return [resultName((result.outcome as OutcomeRow).result)];
}

test('a request that is accepted has the records and the response of the general path', () => {
  const results = fc.sample(request, { seed: 1, numRuns: 2000 }).flatMap(compare);
  expect(results.length).toBeGreaterThan(800);
  expect(results.length).toBeLessThan(1800);
  expect(results).toEqual(
    expect.arrayContaining(['ok', 'insufficient_funds', 'credit_account_not_found', 'exists_with_different_transfers']),
  );
});

test('a damaged request is declined, or has the records and the response of the general path', () => {
  const damaged = fc.tuple(request, fc.nat(), fc.nat(255), fc.boolean()).map(([bytes, at, value, isCut]) => {
    if (isCut) return bytes.subarray(0, at % bytes.length);
    bytes[at % bytes.length] = value;
    return bytes;
  });
  expect(fc.sample(damaged, { seed: 2, numRuns: 3000 }).flatMap(compare).length).toBeGreaterThan(100);
});
