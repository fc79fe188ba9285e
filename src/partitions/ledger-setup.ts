import { NodeError } from '../errors/node-error';
import { type AccountingCommand } from '../ledger/accounting/accounting-commands';
import { type GroupPort, type GroupPosition } from '../group/node-port';
import { type Command } from '../ledger/commands/commands';
import { encodeCommand } from '../ledger/codecs/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { ResultCode, resultName } from '../ledger/commands/result-codes';
import { type LedgerReader, type LedgerView } from '../ledger/reader';
import { encodeValues, RecordType } from '../log/chunk';
import { type Deadline } from '../platform/deadline';

const MAX_LEDGERS_PER_WRITE = 1_000;
const ROUNDING_NUMBERS = { reject: 0, half_up: 1 } as const;

/** Whether this kind of command is decided by partition 0 and then copied to the other partitions. */
export function isCopiedToPartitions(kind: Command['kind']): boolean {
  return kind === 'create_ledger' || kind === 'set_chart' || kind === 'close_period';
}

/** Returns the code of the ledger that a command names, or an empty text. */
export function ledgerNamedBy(command: Command): string {
  return (command.kind === 'split' ? command.request?.ledger : 'ledger' in command && command.ledger) || '';
}

/**
 * Whether partition 0 has a ledger, a chart or a closed period that the given partition lacks, as far as this node
 * knows.
 */
export function lacksLedgers(partitionZero: LedgerReader, partition: LedgerReader): boolean {
  return (
    partition.ledgers().length < partitionZero.ledgers().length ||
    missingAccountingCommands(partitionZero, partition).length > 0
  );
}

/** The ledger definitions that partition 0 has and another partition still lacks. */
export interface MissingSetup {
  readonly ledgers: readonly LedgerView[];
  readonly dedupAgeMs: number;
  readonly books: readonly AccountingCommand[];
}

export function missingSetup(partitionZero: LedgerReader, partition: LedgerReader): MissingSetup {
  return { ...missingLedgers(partitionZero, partition), books: missingAccountingCommands(partitionZero, partition) };
}

/** Like `missingSetup`, without the charts and closed periods. */
export function missingLedgers(partitionZero: LedgerReader, partition: LedgerReader): MissingSetup {
  const ledgers = partitionZero.ledgers().slice(partition.ledgers().length);
  return { ledgers, dedupAgeMs: partitionZero.dedupAgeMs(), books: [] };
}

/**
 * Copies the ledgers of partition 0 to another partition, with their charts and closed periods.
 * @returns the position to wait for, or undefined if there was nothing to copy
 */
export async function copyLedgers(
  missing: MissingSetup,
  to: Pick<GroupPort, 'submit'>,
  deadline: Deadline,
): Promise<Pick<GroupPosition, 'index'> | undefined> {
  let position: Pick<GroupPosition, 'index'> | undefined;
  for (let at = 0; at < missing.ledgers.length; at += MAX_LEDGERS_PER_WRITE) {
    const ledgers = missing.ledgers.slice(at, at + MAX_LEDGERS_PER_WRITE);
    position = await createLedgers({ ...missing, ledgers }, to, deadline);
  }
  // The commands are submitted one at a time, because a chart is large.
  for (const command of missing.books) {
    const chunk = encodeValues(RecordType.Ledger, [encodeCommand(command)]);
    const { index, outcomes } = await to.submit({ type: 1, kind: 'records', chunk, count: 1, subject: '' }, deadline);
    const { result } = decodeOutcomeRow(outcomes, 0);
    // The target partition's clock may be behind, or its leader may not have switched to the new rules yet.
    if (result !== ResultCode.OK) {
      const message = `Not every partition has taken the change yet (${resultName(result)}). Repeat the call.`;
      throw new NodeError('OUTCOME_UNKNOWN', message);
    }
    position = { index };
  }
  return position;
}

/**
 * Returns the commands that copy missing charts and closed periods to a partition. Periods are copied in order, so a
 * partition's periods are always a prefix of the periods in partition 0.
 */
function missingAccountingCommands(partitionZero: LedgerReader, partition: LedgerReader): AccountingCommand[] {
  return partitionZero.ledgers().flatMap(({ code: ledger }): AccountingCommand[] => {
    const [{ chart, periods }, copy] = [partitionZero.books(ledger), partition.books(ledger)];
    const periodCloseCommands = periods
      .slice(copy.periods.length)
      .map(({ before, salt }) => ({ kind: 'close_period', ledger, before, salt }) as const);
    if (!chart || chart.revision <= (copy.chart?.revision ?? 0)) return periodCloseCommands;
    return [
      { kind: 'set_chart', ledger, strict: chart.strict, entries: chart.entries, revision: chart.revision },
      ...periodCloseCommands,
    ];
  });
}

/**
 * Copies missing ledgers from partition 0 to another partition. Ledgers are never deleted and are always copied in the
 * order in which partition 0 created them. So each ledger gets the same number in all partitions, no matter which node
 * copies the ledger or how often.
 * @returns the position to wait for
 */
async function createLedgers(
  { ledgers: missing, dedupAgeMs: ageMs }: MissingSetup,
  to: Pick<GroupPort, 'submit'>,
  deadline: Deadline,
): Promise<Pick<GroupPosition, 'index'>> {
  const commands: Command[] = missing.map(creationOf);
  // Set the dedup age before the first ledger is created, so that it applies to every id.
  if (missing[0]?.number === 1 && ageMs > 0) commands.unshift({ kind: 'set_dedup_age', ageMs });
  const chunk = encodeValues(RecordType.Ledger, commands.map(encodeCommand));
  const request = { type: 1, kind: 'system', chunk, count: commands.length, subject: '' } as const;
  const { index, outcomes } = await to.submit(request, deadline);
  for (let at = 0; at < outcomes.length; at += OUTCOME_ROW_BYTES) {
    const { result } = decodeOutcomeRow(outcomes, at);
    if (result !== ResultCode.OK)
      throw new Error(`A ledger could not be copied to a partition: ${resultName(result)}.`);
  }
  return { index };
}

export function creationOf(ledger: LedgerView): Command {
  const { code, scale, autoOpen, defaultMinBalance, defaultMaxBalance } = ledger;
  const rounding = ROUNDING_NUMBERS[ledger.rounding];
  return { kind: 'create_ledger', code, scale, autoOpen, rounding, defaultMinBalance, defaultMaxBalance };
}
