/** The write path of a ledger with several partitions. docs/internals/cross-partition.md describes its protocols. */
import { decodeCommands, encodeCommands } from '../ledger/codecs/command-codec';
import { type Command } from '../ledger/commands/commands';
import { ResultCode } from '../ledger/commands/result-codes';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES } from '../ledger/records/outcome-row';
import { coordinate } from './coordinated-write';
import { writeDirectly, writeEncoded } from './direct-write';
import { globalOutcomeOfLocalTransfer } from './global-outcomes';
import { type CommandResults, type Outcome, type PackedResult, type RecordResults, type WriteOptions } from './ledger';
import { isCopiedToPartitions, ledgerNamedBy } from './ledger-setup';
import { passToOlderRules } from './legacy/older-requests';
import { asRow } from './packed-rows';
import { writePackedRows } from './packed-write';
import { RoutedWriter, type Routing } from './routed-writer';
import { refusalsOfRequest } from './routing';
import { WriteRequest, isUnfinished, mayHaveOtherIds, outcomesOf, unfinishedOf } from './write-request';

type LocalResults = (CommandResults | Promise<CommandResults>)[];

/** One call that writes to the ledger. Any step after a commit can fail; see `WriteOptions.onCommit`. */
export class RoutedWrite {
  private readonly writer: RoutedWriter;

  constructor(routing: Routing, options: WriteOptions) {
    this.writer = new RoutedWriter(routing, options);
  }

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

  /** See `Ledger.submitLocal`. */
  async submitLocal(partition: number, calls: readonly (readonly Command[])[]): Promise<LocalResults> {
    const { writer } = this;
    const requests = calls.map((commands) => new WriteRequest(0, commands));
    const version = await writer.prepare();
    const current = await passToOlderRules(requests, { stage: 'new', writer, version, isPostponed: false });
    if (current.length < calls.length || current.some(({ commands, given }) => commands !== given))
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

  private submitAlone(commands: readonly Command[], call: number, isPostponed: boolean): Promise<CommandResults> {
    const { routing, options, deadline } = this.writer;
    const alone = new RoutedWrite(routing, { ...options, deadline, onCommit: () => options.onCommit?.(call) });
    return alone.submitCommands(commands, isPostponed);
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
    const results = this.resultsOf(outcomesOf(requests));
    if (!results.outcomes.some(mayHaveOtherIds)) return results;
    const retries = await passToOlderRules(requests, { stage: 'decided', writer });
    if (retries.length > 0) await this.write(retries, false);
    return { ...results, outcomes: outcomesOf(requests), token: writer.summary().token };
  }

  /**
   * Gives each request its outcomes: by older rules, by a refusal, by its partition, or else by the coordinator.
   * @param isPostponed whether a partition has already postponed these requests
   */
  private async write(requests: readonly WriteRequest[], isPostponed: boolean): Promise<void> {
    const { writer } = this;
    const version = await writer.prepare(requests.some(({ commands }) => commands.some((command) => 'id' in command)));
    const current = await passToOlderRules(requests, { stage: 'new', writer, version, isPostponed });
    if (current.length === 0) return;
    for (const request of current) {
      // The placement of accounts is unknown until the first ledger exists.
      if (request.commands[0]?.kind === 'create_ledger') continue;
      request.outcomes = refusalsOfRequest(request, writer.partitions.combinedReader.placement) ?? request.outcomes;
    }
    if (!isPostponed) await writeDirectly(unfinishedOf(current), writer);
    await coordinate(current, writer);
  }

  private resultsOf(outcomes: readonly Outcome[]): CommandResults {
    return { outcomes, offset: this.writer.lastOffset, ...this.writer.summary() };
  }
}
