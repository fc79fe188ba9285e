import { type GroupPort, type GroupPosition } from '../group/node-port';
import { type Command } from '../ledger/commands/commands';
import { encodeCommand } from '../ledger/commands/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/commands/outcome-row';
import { ResultCode, resultName } from '../ledger/commands/result-codes';
import { type LedgerReader, type LedgerView } from '../ledger/reader';
import { encodeValues, RecordType } from '../log/chunk';

const MAX_LEDGERS_PER_WRITE = 1_000;
const ROUNDING_NUMBERS = { reject: 0, half_up: 1 } as const;

/** Whether partition 0 has a ledger that the given partition lacks, as far as this node knows. */
export function lacksLedgers(partitionZero: LedgerReader, partition: LedgerReader): boolean {
  return partition.ledgers().length < partitionZero.ledgers().length;
}

/**
 * Copies the ledgers of partition 0 to another partition. Ledgers are never deleted and are always copied in the order
 * of partition 0. So they get the same numbers in all partitions, no matter which node copies them or how often.
 * @returns the position to wait for, or undefined if there was nothing to copy
 */
export async function copyLedgers(
  partitionZero: LedgerReader,
  to: Pick<GroupPort, 'submit' | 'reader'>,
  deadlineMs: number,
): Promise<Pick<GroupPosition, 'index'> | undefined> {
  const missing = partitionZero.ledgers().slice(to.reader.ledgers().length).slice(0, MAX_LEDGERS_PER_WRITE);
  if (missing.length === 0) return undefined;
  const commands: Command[] = missing.map(creationOf);
  const ageMs = partitionZero.dedupAgeMs();
  // Set the dedup age before the first ledger is created, so that no id is used without it.
  if (missing[0]?.number === 1 && ageMs > 0) commands.unshift({ kind: 'set_dedup_age', ageMs });
  const chunk = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
  const request = { type: 1, kind: 'system', chunk, count: commands.length, subject: '' } as const;
  const { index, outcomes } = await to.submit(request, deadlineMs);
  for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES) {
    const { result } = decodeOutcomeRow(outcomes, at);
    if (result !== ResultCode.OK)
      throw new Error(`A ledger could not be copied to a partition: ${resultName(result)}.`);
  }
  return { index };
}

function creationOf(ledger: LedgerView): Command {
  const { code, scale, autoOpen, defaultMinBalance, defaultMaxBalance } = ledger;
  const rounding = ROUNDING_NUMBERS[ledger.rounding];
  return { kind: 'create_ledger', code, scale, autoOpen, rounding, defaultMinBalance, defaultMaxBalance };
}
