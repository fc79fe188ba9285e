/** The write path of a ledger with several partitions. docs/internals/cross-partition.md describes its protocols. */
import { decodeCommands, encodeCommands } from '../ledger/codecs/command-codec';
import { type Command } from '../ledger/commands/commands';
import { ResultCode } from '../ledger/commands/result-codes';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { coordinate, storeAnswers } from './coordinated-write';
import { writeDirectly, writeEncoded } from './direct-write';
import { globalOutcomeOfLocalTransfer } from './global-outcomes';
import {
  type CommandResults,
  type Destination,
  type Outcome,
  type PackedResult,
  type RecordResults,
  type WriteOptions,
} from './ledger';
import { isCopiedToPartitions, ledgerNamedBy } from './ledger-setup';
import { adoptStoredIds, reopenWithStoredIds } from './legacy/older-requests';
import { asRow } from './packed-rows';
import { writePackedRows } from './packed-write';
import { RoutedWriter } from './routed-writer';
import { refusalsOfRequest } from './routing';
import { WriteRequest, isUnfinished, mayHaveOtherIds, outcomesOf, unfinishedOf } from './write-request';

type CombinedResults = (CommandResults | Promise<CommandResults>)[];

/** One call that writes to the ledger. Any step after a commit can fail; see `WriteOptions.onCommit`. */
export class RoutedWrite {
  constructor(private readonly writer: RoutedWriter) {}

  async submit(commands: readonly Command[]): Promise<CommandResults> {
    const mayBeDirect = commands.every(
      (command) => command.kind === 'transfer' && command.id.kind === 'uuid' && !command.group,
    );
    return mayBeDirect
      ? this.submitEncoded(encodeCommands(commands), commands.length, () => commands)
      : this.submitCommands(commands, false);
  }

  async submitRecords(records: readonly Buffer[], count: number): Promise<RecordResults> {
    const body = records.length === 1 ? (records[0] as Buffer) : Buffer.concat(records);
    const { outcomes, token, baseOffset, time } = await this.submitEncoded(body, count, () => decodeCommands(body));
    return { outcomes: outcomes.map(asRow), token, baseOffset, time };
  }

  async submitRows(rows: Buffer): Promise<PackedResult> {
    const outcomes = await writePackedRows(rows, this.writer, async (commands, isPostponed) => {
      const requests = WriteRequest.allOf(commands);
      await this.write(requests, isPostponed);
      return outcomesOf(requests);
    });
    return { outcomes, ...this.writer.summary() };
  }

  submitCombined(calls: readonly (readonly Command[])[], destination: Destination): Promise<CombinedResults> {
    return typeof destination === 'number' ? this.submitLocal(destination, calls) : this.submitCrossing(calls);
  }

  /** Commits calls that are local to the partition as one chunk. */
  private async submitLocal(partition: number, calls: readonly (readonly Command[])[]): Promise<CombinedResults> {
    const { writer } = this;
    if (!(await this.areCurrent(calls.map((commands) => new WriteRequest(0, commands)))))
      return calls.map((commands, call) => this.submitAlone(commands, call, false));
    const all = ([] as Command[]).concat(...calls);
    const onCommit = (rows: Buffer): void => {
      let row = 0;
      // A call whose records were all postponed has done nothing yet.
      for (const [call, commands] of calls.entries())
        for (const end = row + commands.length; row < end; row++)
          if (rows[row * OUTCOME_ROW_BYTES] !== ResultCode.PARTITION_UNAVAILABLE) writer.options.onCommit?.(call);
    };
    const chunk = writer.encode(all);
    const copying = writer.provideLedgers(partition, new Set(all.map(ledgerNamedBy)));
    if (copying) await copying;
    const { outcomes: rows, baseOffset, time } = await writer.commit(partition, chunk, all.length, onCommit);
    const { token } = writer.summary();
    let end = 0;
    return calls.map((commands, call) => {
      const start = end;
      const outcomes = commands.map(() =>
        globalOutcomeOfLocalTransfer(partition, decodeOutcomeRow(rows, end++ * OUTCOME_ROW_BYTES)),
      );
      const isPostponed = outcomes.some(isUnfinished);
      if (!isPostponed && !outcomes.some(mayHaveOtherIds)) {
        writer.routing.pathCounts.local++;
        return { outcomes, token, offset: baseOffset + end - 1, baseOffset: baseOffset + start, time };
      }
      return this.submitAlone(commands, call, isPostponed);
    });
  }

  /** Hands calls that cross the same partitions to the coordinator as one. */
  private async submitCrossing(calls: readonly (readonly Command[])[]): Promise<CombinedResults> {
    const { writer } = this;
    const requests = calls.map((commands) => new WriteRequest(0, commands));
    if (!(await this.areCurrent(requests)))
      return calls.map((commands, call) => this.submitAlone(commands, call, false));
    const all = ([] as Command[]).concat(...calls);
    const rows = await writer.coordinate(writer.encode(all), all.length);
    storeAnswers(requests, rows, writer);
    const summary = writer.summary();
    return requests.map((request, call) => {
      const { outcomes } = request;
      if (outcomes.some((outcome) => isUnfinished(outcome) || mayHaveOtherIds(outcome)))
        return new RoutedWrite(writer.fork(this.optionsOf(call))).finishAlone(request);
      writer.routing.pathCounts.coordinated++;
      return { outcomes, offset: lastOffsetOf(outcomes), ...summary };
    });
  }

  /** Whether combined calls can be written as they are. Otherwise each takes the ordinary path. */
  private async areCurrent(requests: readonly WriteRequest[]): Promise<boolean> {
    await this.writer.prepare();
    await adoptStoredIds(requests, this.writer);
    return requests.every(({ commands, given }) => commands === given);
  }

  private optionsOf(call: number): WriteOptions {
    const { options, deadline } = this.writer;
    return { ...options, deadline, onCommit: () => options.onCommit?.(call) };
  }

  private submitAlone(commands: readonly Command[], call: number, isPostponed: boolean): Promise<CommandResults> {
    const writer = new RoutedWriter(this.writer.routing, this.optionsOf(call));
    return new RoutedWrite(writer).submitCommands(commands, isPostponed);
  }

  /** Goes on with a request that a shared call of the coordinator has not settled. */
  private async finishAlone(request: WriteRequest): Promise<CommandResults> {
    this.writer.noteOffset(0, lastOffsetOf(request.outcomes));
    await coordinate([request], this.writer);
    return this.resultsAfterRetries([request]);
  }

  /** Transfers stay encoded unless one of them needs a claim or the coordinator. */
  private async submitEncoded(
    records: Buffer,
    count: number,
    decode: () => readonly Command[],
  ): Promise<CommandResults> {
    const { writer } = this;
    const outcomes = await writeEncoded(records, count, writer);
    if (!outcomes) return this.submitCommands(decode(), false);
    if (!outcomes.some(isUnfinished) || !writer.hasTime) return this.resultsOf(outcomes);
    const requests = WriteRequest.allOf(decode(), outcomes);
    await coordinate(requests, writer);
    return this.resultsOf(outcomesOf(requests));
  }

  private async submitCommands(commands: readonly Command[], isPostponed: boolean): Promise<CommandResults> {
    const { writer } = this;
    const { partitions } = writer;
    const requests = WriteRequest.allOf(commands);
    if (commands.some(({ kind }) => kind === 'close_period')) await partitions.catchUp(writer.remainingMs());
    await this.write(requests, isPostponed);
    if (commands.some(({ kind }) => kind === 'update_account')) partitions.recentAccounts.clear();
    if (commands.some(({ kind }) => isCopiedToPartitions(kind))) await writer.copyLedgers();
    return this.resultsAfterRetries(requests);
  }

  /** Repeats the refused requests whose first attempt is stored with other ids, and resolves to the results of all. */
  private async resultsAfterRetries(requests: readonly WriteRequest[]): Promise<CommandResults> {
    const { writer } = this;
    const results = this.resultsOf(outcomesOf(requests));
    if (!results.outcomes.some(mayHaveOtherIds)) return results;
    const retries = await reopenWithStoredIds(requests, writer);
    if (retries.length > 0) await this.write(retries, false);
    return { ...results, outcomes: outcomesOf(requests), token: writer.summary().token };
  }

  /**
   * Gives each request its outcomes: by a refusal, by its partition, or else by the coordinator.
   * @param isPostponed whether a partition has already postponed these requests
   */
  private async write(requests: readonly WriteRequest[], isPostponed: boolean): Promise<void> {
    const { writer } = this;
    await writer.prepare(requests.some(({ commands }) => commands.some((command) => 'id' in command)));
    await adoptStoredIds(requests, writer);
    for (const request of requests) {
      // The placement of accounts is unknown until the first ledger exists.
      if (request.commands[0]?.kind === 'create_ledger') continue;
      request.outcomes = refusalsOfRequest(request, writer.partitions.combinedReader.placement) ?? request.outcomes;
    }
    if (!isPostponed) await writeDirectly(unfinishedOf(requests), writer);
    await coordinate(requests, writer);
  }

  private resultsOf(outcomes: readonly Outcome[]): CommandResults {
    return { outcomes, offset: this.writer.lastOffset, ...this.writer.summary() };
  }
}

function lastOffsetOf(outcomes: readonly Outcome[]): number {
  return outcomes.reduce((last, outcome) => ('result' in outcome && outcome.offset >= 0 ? outcome.offset : last), -1);
}
