import { type LedgerMachine } from '../../group/ledger-machine';
import { type Command, decodeCommand } from '../../ledger/codecs/command-codec';
import { type CommittedRound, committedRound } from '../../ledger/records/committed-round';
import { decodeOutcomeRow, OUTCOME_ROW_BYTES, type OutcomeRow } from '../../ledger/records/outcome-row';
import { PACKED_ROW_BYTES } from '../../ledger/codecs/packed-rows';
import { ResultCode } from '../../ledger/commands/result-codes';
import { type DecidedEffect } from '../../ledger/commands/round-commands';
import { readSeenOffsets, type SeenOffset } from '../../ledger/codecs/seen-offsets';
import { type SplitCommand } from '../../ledger/commands/split-command';
import { decidedRecord } from '../../ledger/splits/leg-records';
import { UNHELD_POSTS_VERSION } from '../../ledger/commands/versions';
import { payerSideOf } from '../../ledger/records/payer-side';
import { decodeSwitchFacts } from '../../ledger/rules-versions';
import { isForLackOfHold, type OldRefusals } from '../../ledger/tables/old-refusals';
import { type BatchHeader, BatchKind, payloadOf, readHeader } from '../../log/batch';
import { type Chunk, chunksIfValid, RecordType } from '../../log/chunk';
import { transferAt } from '../../partitions/packed-rows';

export interface OldRecord {
  readonly type: number;
  readonly bytes: Buffer;
  readonly subject: string;
  /** The decoded command. Undefined for a produced value, and for a record that the ledger refused as malformed. */
  readonly command: Command | undefined;
  readonly outcome: OutcomeRow;
  /** If the record is the first leg of a send: all records of that send. */
  readonly send: readonly SplitCommand[] | undefined;
  /** Set if the record is part of a delivery. */
  readonly effect: DecidedEffect | undefined;
}

export interface OldRound extends CommittedRound {
  /** The records that the round was decided after. */
  readonly rulesVersion: number;
  readonly seen: readonly SeenOffset[];
}

/** A round is committed after its time, so partition 0 is read ahead to replay the round at that time. */
const READ_AHEAD_MICROS = 30_000_000;
const READ_AHEAD_BYTES = 8 << 20;
const READ_AHEAD_BATCHES = 4_096;

/**
 * One partition of the ledger in the backup. It applies its log batch by batch, and hands out the records one by one.
 */
export class OldPartition {
  /** The header of the batch that `next` belongs to; undefined at the end of the log. */
  header: BatchHeader | undefined;
  private records: readonly OldRecord[] = [];
  private takenRecordCount = 0;
  private readonly ahead: {
    readonly header: BatchHeader;
    readonly records: OldRecord[];
    readonly bytes: number;
    readonly rulesVersion: number;
  }[] = [];
  private bytesAhead = 0;
  /** The rules that decided the current batch. The machine may have read further. */
  rulesVersion = 0;
  /** Whether the first entry of the log activates a rules version. */
  beginsWithRules = false;
  /** The rounds that have been read and not replayed, in order. Only partition 0 has any. */
  readonly rounds: OldRound[] = [];

  constructor(
    readonly number: number,
    readonly machine: LedgerMachine,
    private readonly batches: AsyncIterator<Buffer> | Iterator<Buffer>,
    private readonly refusals: OldRefusals,
  ) {}

  /** The next record of the current batch, or undefined if all have been taken. */
  get next(): OldRecord | undefined {
    return this.records[this.takenRecordCount];
  }

  /** The offset of the first record that has not been taken. */
  get nextOffset(): number {
    const { header } = this;
    if (!header) return this.machine.nextOffset;
    return header.baseOffset + (header.kind === BatchKind.Records ? this.takenRecordCount : 0);
  }

  take(): void {
    this.takenRecordCount++;
  }

  /** Moves on to the next batch that has records, if the current batch has no records left. */
  async refill(): Promise<void> {
    const { ahead } = this;
    while (this.next === undefined) {
      while (this.needsBatch() && (await this.readBatch()));
      const batch = ahead.shift();
      this.header = batch?.header;
      if (!batch) return;
      this.bytesAhead -= batch.bytes;
      this.records = batch.records;
      this.rulesVersion = batch.rulesVersion;
      this.takenRecordCount = 0;
    }
  }

  private needsBatch(): boolean {
    const { ahead } = this;
    const [first, last] = [ahead[0], ahead.at(-1)];
    if (!first || !last) return true;
    if (this.number !== 0 || this.machine.reader.rounds.decisions().epoch === 0) return false;
    const isFull = this.bytesAhead >= READ_AHEAD_BYTES || ahead.length >= READ_AHEAD_BATCHES;
    return !isFull && last.header.time - first.header.time < READ_AHEAD_MICROS;
  }

  /** Applies the next batch. Resolves to false at the end of the log. */
  private async readBatch(): Promise<boolean> {
    const step = await this.batches.next();
    if (step.done === true) return false;
    const header = readHeader(step.value);
    this.beginsWithRules ||= header.index === 1 && header.kind === BatchKind.Version;
    await this.machine.prepare(step.value, header);
    const outcomes = this.machine.apply(step.value, header);
    const rulesVersion = this.machine.reader.rulesVersion();
    const hasRecords = header.kind === BatchKind.Records || header.kind === BatchKind.System;
    const records = hasRecords ? recordsOf(chunksIfValid(payloadOf(step.value)), outcomes) : [];
    if (header.kind === BatchKind.Version) {
      // The records below show the refusals, except in a log that `repartition` has written.
      const facts = decodeSwitchFacts(payloadOf(step.value));
      this.refusals.addFacts(this.beginsWithRules ? facts : { refusesUnheldPosts: facts.refusesUnheldPosts });
    }
    for (const { command, outcome, bytes } of records) {
      if (rulesVersion < UNHELD_POSTS_VERSION && isForLackOfHold(outcome.result))
        this.refusals.addRequest(command && payerSideOf(command), outcome.result);
      const round = committedRound(command, outcome);
      if (round) this.rounds.push({ ...round, rulesVersion, seen: readSeenOffsets(bytes) });
    }
    this.ahead.push({ header, records, rulesVersion, bytes: step.value.length });
    this.bytesAhead += step.value.length;
    return true;
  }
}

function recordsOf(chunks: readonly Chunk[], outcomes: Buffer): OldRecord[] {
  const records: OldRecord[] = [];
  let effects: DecidedEffect[] = [];
  for (const chunk of chunks) {
    const { type, subject, width } = chunk;
    for (let i = 0; i < chunk.count; i++) {
      const at = records.length * OUTCOME_ROW_BYTES;
      const bytes = decidedRecord(chunk, i, outcomes, at);
      const outcome = decodeOutcomeRow(outcomes, at);
      const isCommand = type === RecordType.Ledger && outcome.result !== ResultCode.MALFORMED_RECORD;
      const command = !isCommand ? undefined : width === PACKED_ROW_BYTES ? transferAt(bytes, 0) : decodeCommand(bytes);
      records.push({
        type,
        bytes,
        subject,
        command,
        outcome,
        send: outcome.leg && readSendCommands(chunk, i),
        effect: effects.pop(),
      });
      if (command?.kind === 'apply_round') effects = command.effects.toReversed();
    }
  }
  return records;
}

function readSendCommands(chunk: Chunk, at: number): readonly SplitCommand[] | undefined {
  const first = decodeCommand(chunk.record(at));
  if (first?.kind !== 'split' || first.request?.order.action !== 'send') return undefined;
  return Array.from({ length: first.size }, (_, i) => decodeCommand(chunk.record(at + i)) as SplitCommand);
}
