/** The write path of a ledger with one partition: the records of a call are one chunk, and its leader decides them. */
import { decodeCommands } from '../ledger/codecs/command-codec';
import { PACKED_ROW_BYTES } from '../ledger/codecs/packed-rows';
import { type Command } from '../ledger/commands/commands';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../ledger/records/outcome-row';
import { encodeRows } from '../log/chunk';
import { CallWriter } from './call-writer';
import { type CommandResults, type Outcome, type PackedResult, type RecordResults, type WriteOptions } from './ledger';
import { reopenWithStoredIds } from './legacy/older-requests';
import { asRow } from './packed-rows';
import { type PartitionSet } from './partition-set';
import { WriteRequest, mayHaveOtherIds, outcomesOf } from './write-request';

/** One call that writes to the ledger. Any step after a commit can fail; see `WriteOptions.onCommit`. */
export class SinglePartitionWrite {
  private readonly writer: CallWriter;

  constructor(partitions: PartitionSet, options: WriteOptions) {
    this.writer = new CallWriter(partitions, options);
  }

  async submit(commands: readonly Command[]): Promise<CommandResults> {
    const { writer } = this;
    const outcomes = decodeOutcomes(await this.commit(writer.encode(commands), commands.length));
    const summary = writer.summary();
    const results = { outcomes, offset: summary.baseOffset + commands.length - 1, ...summary };
    if (!outcomes.some(mayHaveOtherIds)) return results;
    return { ...results, outcomes: await this.repeatOldRetries(commands, outcomes), token: writer.summary().token };
  }

  async submitCombined(calls: readonly (readonly Command[])[]): Promise<CommandResults[]> {
    const { outcomes, token, baseOffset, time } = await this.submit(([] as Command[]).concat(...calls));
    let end = 0;
    return calls.map((commands) => {
      const start = end;
      end += commands.length;
      const offset = baseOffset + end - 1;
      return { outcomes: outcomes.slice(start, end), token, offset, baseOffset: baseOffset + start, time };
    });
  }

  async submitRecords(records: readonly Buffer[], count: number): Promise<RecordResults> {
    const { writer } = this;
    const outcomes = decodeOutcomes(await this.commit(writer.toChunk(records, count), count));
    const results = { outcomes, ...writer.summary() };
    if (!outcomes.some(mayHaveOtherIds)) return results;
    const repeated = await this.repeatOldRetries(records.flatMap(decodeCommands), outcomes);
    return { ...results, outcomes: repeated.map(asRow), token: writer.summary().token };
  }

  /** The caller's rows and the leader's outcomes are passed on unchanged. */
  async submitRows(rows: Buffer): Promise<PackedResult> {
    const outcomes = await this.commit(encodeRows(rows), rows.length / PACKED_ROW_BYTES);
    return { outcomes, ...this.writer.summary() };
  }

  /** Resolves to the outcome rows. */
  private async commit(chunk: Buffer, count: number): Promise<Buffer> {
    const { writer } = this;
    // The batches of streams are never held back, so they would take all the room if they counted.
    const endWrite = writer.options.deadline && writer.partitions.backlog.add(chunk.length);
    return (await writer.commit(0, chunk, count).finally(endWrite)).outcomes;
  }

  /** Repeats the refused requests whose first attempt is stored with other ids, and resolves to all outcomes. */
  private async repeatOldRetries(commands: readonly Command[], outcomes: readonly Outcome[]): Promise<Outcome[]> {
    const { writer } = this;
    const requests = WriteRequest.allOf(commands, outcomes);
    const retries = await reopenWithStoredIds(requests, writer);
    if (retries.length > 0) {
      const repeated = retries.flatMap((request) => request.commands);
      const rows = decodeOutcomes(await this.commit(writer.encode(repeated), repeated.length));
      let next = 0;
      for (const request of retries) request.outcomes = rows.slice(next, (next += request.commands.length));
    }
    return outcomesOf(requests);
  }
}

function decodeOutcomes(rows: Buffer): OutcomeRow[] {
  const outcomes: OutcomeRow[] = [];
  for (let at = 0; at < rows.length; at += OUTCOME_ROW_BYTES) outcomes.push(decodeOutcomeRow(rows, at));
  return outcomes;
}
