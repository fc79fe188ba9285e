import { BatchKind, payloadOf, readHeader } from '../../../src/log/batch';
import { iterateChunks, RecordType, type Chunk } from '../../../src/log/chunk';
import { type Command, decodeCommand } from '../../../src/ledger/codecs/command-codec';
import { PACKED_ROW_BYTES, readPackedRow } from '../../../src/ledger/codecs/packed-rows';
import { type LedgerReader } from '../../../src/ledger/reader';
import { expectEqual, expectFacts, outcomeAt } from '../long-history/agreement';
import { expectBooks } from './books-agreement';
import { type ModelOutcome } from './facts';
import { Model } from './model';

/** Feeds log entries to the model, and compares a node's outcomes with the model's. */
export class ModelOfLog {
  private readonly model = new Model();

  /**
   * Throws an Error with the record and both outcomes if they differ.
   * @param outcomes empty if the node provides none, as for system records
   * @param time the time at which the records were applied
   * @returns the commands of the entry, with undefined for each record that a producer wrote
   */
  take(
    batch: Buffer,
    outcomes: Buffer,
    time = readHeader(batch).time,
    rulesVersion = Infinity,
  ): readonly (Command | undefined)[] {
    this.model.rulesVersion = rulesVersion;
    const { index, kind, baseOffset } = readHeader(batch);
    const isSystem = kind === BatchKind.System;
    if (kind !== BatchKind.Records && !isSystem) return [];
    const commands: (Command | undefined)[] = [];
    const expected: (ModelOutcome | undefined)[] = [];
    for (const chunk of iterateChunks(payloadOf(batch))) {
      const own = chunk.type === RecordType.Ledger ? commandsOf(chunk) : undefined;
      const base = isSystem ? -1 : baseOffset + commands.length;
      const nothing = Array.from({ length: chunk.count }, () => undefined);
      expected.push(...(own && !own.some(isCatalogCommand) ? this.model.applyAll(own, base, time) : nothing));
      commands.push(...(own ?? nothing));
    }
    if (outcomes.length === 0) return commands;
    for (const [i, outcome] of expected.entries()) {
      if (!outcome) continue;
      const found = outcomeAt(outcomes, i);
      // System records have no offsets.
      const offset = isSystem ? found.offset : outcome.offset;
      expectEqual(found, { ...outcome, offset }, `the outcome of record ${i} of entry ${index}`);
    }
    return commands;
  }

  /** Throws an Error if a balance, a hold, a chart or a closed period differs from the model. */
  expectState(reader: LedgerReader): void {
    expectFacts(reader, this.model.facts);
    expectBooks(reader, this.model.facts);
  }
}

/** Catalog commands move no money, and are never in the same batch as commands that do. */
function isCatalogCommand({ kind }: Command): boolean {
  return ['create_stream', 'delete_stream', 'place_group', 'commit_positions'].includes(kind);
}

function commandsOf(chunk: Chunk): Command[] {
  return Array.from({ length: chunk.count }, (_, i) => {
    const record = chunk.record(i);
    if (chunk.width === PACKED_ROW_BYTES) return packedCommand(record);
    const command = decodeCommand(record);
    if (command === undefined) throw new Error('A record cannot be decoded.');
    return command;
  });
}

function packedCommand(row: Buffer): Command {
  const { id, debitHandle, creditHandle, amount, userData, code, flags } = readPackedRow(row);
  const parties = { debit: { handle: debitHandle }, credit: { handle: creditHandle } };
  const rest = { userData, code, flags, ledger: '', metadata: Buffer.alloc(0) };
  return {
    kind: 'transfer',
    id: { kind: 'uuid', bytes: Buffer.from(id) },
    ...parties,
    amount: { minor: amount },
    ...rest,
  };
}
