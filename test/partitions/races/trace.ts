/** Describes calls and log entries for a person. */
import { inspect } from 'node:util';
import { decodeCommand } from '../../../src/ledger/codecs/command-codec';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../../../src/ledger/records/outcome-row';
import { resultName } from '../../../src/ledger/commands/result-codes';
import { iterateChunks } from '../../../src/log/chunk';
import { type Entry } from './partition';

/** Prints a value on one line, without its empty fields. */
export function show(value: unknown): string {
  return inspect(value, { depth: 8, breakLength: Infinity, compact: true })
    .replace(/ \w+: (undefined|null|false|''|\[\]|<Buffer >),?/g, '')
    .replace(/<Buffer (.{23})[^>]+>/g, '<$1…>');
}

export function showEntry({ batch, payload, outcomes }: Entry): string {
  const commands = [...iterateChunks(payload)].flatMap((chunk) =>
    Array.from({ length: chunk.count }, (_, i) => (chunk.width === 0 ? decodeCommand(chunk.record(i)) : 'packed row')),
  );
  const resultAt = (i: number): string => resultName(decodeOutcomeRow(outcomes, i * OUTCOME_ROW_BYTES).result);
  return commands.map((command, i) => `\n      @${batch.baseOffset + i} ${resultAt(i)} ${show(command)}`).join('');
}
