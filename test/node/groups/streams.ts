import type { LedgerNode } from '../../../src/node/ledger-node';
import { NodeError } from '../../../src/errors/node-error';
import { type GroupPort } from '../../../src/group/node-port';
import { type Command, encodeCommand } from '../../../src/ledger/codecs/command-codec';
import { decodeOutcomeRow } from '../../../src/ledger/records/outcome-row';
import { ResultCode } from '../../../src/ledger/commands/result-codes';
import { encodeValues, RecordType } from '../../../src/log/chunk';
import { type Backend } from '../../../src/service/backend';
import { Deadline } from '../../../src/platform/deadline';

/** Generous, because a busy machine can be many times slower than an idle one. */
const TIMEOUT_MS = 100_000;

/** Returns the service that the node's API servers call. */
export function portOf(node: LedgerNode): Backend {
  return (node as unknown as { readonly backend: Backend }).backend;
}

/** Commits a catalog command, and waits until this node has applied it. */
export async function changeCatalog(port: Backend, command: Command): Promise<void> {
  const chunk = encodeValues(RecordType.Ledger, [encodeCommand(command)]);
  const { index, outcomes } = await port.ledger
    .partition(0)
    .submit({ type: 1, kind: 'system', chunk, count: 1, subject: '' }, new Deadline(performance, TIMEOUT_MS));
  expect(decodeOutcomeRow(outcomes, 0).result).toBe(ResultCode.OK);
  await port.ledger.barrier({ level: 'AT_LEAST', token: port.ledger.partition(0).tokenFor(index) }, TIMEOUT_MS);
}

export async function produce(group: GroupPort, ...values: string[]): Promise<number> {
  const chunk = encodeValues(
    0,
    values.map((value) => Buffer.from(value)),
  );
  const request = { type: 0, kind: 'records', chunk, count: values.length, subject: '' } as const;
  return (await group.submit(request, new Deadline(performance, TIMEOUT_MS))).baseOffset;
}

/** Writes a unique value exactly once. If an election leaves the outcome unknown, the log is checked for the value. */
export async function produceOnce(group: GroupPort, value: string): Promise<number> {
  for (;;) {
    try {
      return await produce(group, value);
    } catch (error) {
      if (!(error instanceof NodeError) || error.reason !== 'OUTCOME_UNKNOWN') throw error;
      const offset = (await valuesIn(group)).indexOf(value);
      if (offset >= 0) return offset;
    }
  }
}

export async function valuesIn(group: GroupPort): Promise<string[]> {
  const end = await group.leaderOffset(TIMEOUT_MS);
  const values: string[] = [];
  while (values.length < end) {
    const { records } = await group.readRecords(values.length, 1 << 20, TIMEOUT_MS);
    if (records.length === 0) throw new Error(`There is no record at offset ${values.length} of ${end}.`);
    values.push(...records.map(({ value }) => value.toString()));
  }
  return values;
}
