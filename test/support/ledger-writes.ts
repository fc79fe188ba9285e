/** Hands one write to the outbox of a ledger, without the checks of the service. */
import { decodeCommands } from '../../src/ledger/codecs/command-codec';
import { PACKED_ROW_BYTES } from '../../src/ledger/codecs/packed-rows';
import { type Command } from '../../src/ledger/commands/commands';
import { type OutcomeRow } from '../../src/ledger/records/outcome-row';
import { type Ledger, type Write, type WriteOptions, type Written } from '../../src/partitions/ledger';
import { commandsWrite } from '../../src/partitions/outbox';
import { transferAt } from '../../src/partitions/packed-rows';
import { onlyAnswer } from '../../src/platform/answer';

export function submitWrite(ledger: Ledger, write: Write, options: WriteOptions): Promise<Written> {
  return ledger.outbox.submit([write], options).then(onlyAnswer);
}

export function submitCommands(ledger: Ledger, commands: readonly Command[], options: WriteOptions): Promise<Written> {
  return submitWrite(ledger, commandsWrite(commands), options);
}

export function submitRecords(ledger: Ledger, parts: readonly Buffer[], count: number, options: WriteOptions) {
  const records = Buffer.concat(parts);
  const write = { count, destination: undefined, bytes: () => records, commands: () => decodeCommands(records) };
  return submitWrite(ledger, { form: 'records', ...write }, options) as Promise<Written & { outcomes: OutcomeRow[] }>;
}

/** The outcomes are rows. */
export async function submitRows(ledger: Ledger, rows: Buffer, options: WriteOptions) {
  const count = rows.length / PACKED_ROW_BYTES;
  const commands = (): Command[] => Array.from({ length: count }, (_, i) => transferAt(rows, i));
  const write = { form: 'rows', count, destination: undefined, bytes: () => rows, commands } as const;
  const written = await submitWrite(ledger, write, options);
  return { ...written, outcomes: written.rows! };
}
