import fc from 'fast-check';
import { flowToWire } from '../../src/api/grpc/flow-calls';
import { SEND_METHOD } from '../../src/client/batching/send-codec';
import { flowOutcome } from '../../src/client/flows/flow-messages';
import { type Command, encodeCommands } from '../../src/ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../src/ledger/commands/outcome-row';
import { resultName } from '../../src/ledger/commands/result-codes';
import { MONEY_FLOWS_VERSION } from '../../src/ledger/tables/tables';
import { LedgerState } from '../../src/ledger/state';
import { encodeRecords, RecordType } from '../../src/log/chunk';
import { type SendRequest, type TransactionResponse } from '../../src/proto/ledger-v1';
import { serverDefinition } from '../../src/proto/load';
import { type Access } from '../../src/security/access';
import { ALL_GRANTS } from '../../src/security/permissions/permissions';
import { splitResult } from '../../src/service/flows/run-flow';
import { knownSend } from '../../src/service/flows/send';

const method = serverDefinition('ledger.v1.Ledger')['Send']!;
const access = { grants: ALL_GRANTS } as Access;
const PAYERS = ['bank', 'poor', 'n'.repeat(128)];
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
    ...[...PAYERS, 'a', 'b', 'Müller'].map((name): Command => ({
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

const request = fc.record({
  id: fc.oneof(fc.uuid(), fc.constantFrom('order-1', '注文')),
  amount: fc.constantFrom('0.01', '10'),
  from: fc.subarray(
    PAYERS.map((account) => ({ account })),
    { minLength: 1 },
  ),
  to: fc.constantFrom('b', 'Müller', 'unknown').map((account) => [
    { account: 'a', share: '90%' },
    { account, share: 'remaining' },
  ]),
  pending: fc.boolean(),
});

function compare(message: object): string {
  const decoded = method.requestDeserialize(method.requestSerialize(message)) as SendRequest;
  const { split, records } = knownSend(decoded, state.reader, access)!;
  const outcomes = apply(encodeCommands(records), records.length);
  const position = { token: 'token', offset: state.nextOffset - 1 };
  const result = splitResult(split, records, { outcomes, balances: [], position });
  const response = method.responseSerialize(flowToWire(result));
  const outcome = flowOutcome(method.responseDeserialize(response) as TransactionResponse);
  expect(SEND_METHOD.responseDeserialize(response)).toEqual({ outcome, offset: position.offset });
  return resultName((result.outcome as OutcomeRow).result);
}

test('the client reads the response to a send as the generated decoder does', () => {
  expect(fc.sample(request, { seed: 1, numRuns: 200 }).map(compare)).toEqual(
    expect.arrayContaining(['ok', 'insufficient_funds', 'credit_account_not_found', 'exists_with_different_transfers']),
  );
});
