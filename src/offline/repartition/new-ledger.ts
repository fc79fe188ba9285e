import { encodeCommand } from '../../ledger/codecs/command-codec';
import { type Command, type LabelTransferCommand, type UpdateAccountCommand } from '../../ledger/commands/commands';
import { formatId, normaliseId, type TransferId } from '../../ledger/commands/identifiers';
import { decodeOutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode, resultName } from '../../ledger/commands/result-codes';
import { invariant } from '../../ledger/invariant';
import { BatchKind } from '../../log/batch';
import { RecordType } from '../../log/chunk';
import { type Outcome } from '../../partitions/ledger';
import { PartitionedReader } from '../../partitions/ledger-reader';
import { type WantedId } from '../../partitions/id-claims';
import { chunkOf, idKey } from '../../partitions/requests';
import { type NewPartition } from './new-partition';
import { type NewRequest, NewRounds } from './new-rounds';
import { splitNoteRecords } from './split-note-records';
import { NO_PARTS } from '../../ledger/transfer-parts';
import { NewClaims } from './new-claims';
import { ON_ALL_NODES } from '../../ledger/metadata/replication';

/** Flush threshold per partition. It is far below the entry size limit, even if a transfer becomes several records. */
const MAX_BUFFERED_BYTES = 512 << 10;

const MAX_QUEUED_REQUESTS = 1_000;

/**
 * The partitions of the new ledger. Records are buffered and written in large entries. Requests that need a round are
 * queued behind them.
 */
export class NewLedger {
  readonly reader: PartitionedReader;
  readonly claims: NewClaims;
  private readonly rounds: NewRounds;
  private queue: NewRequest[] = [];
  /** These wait until their transactions are written, because only then is their partition known. */
  private splitNotes: { readonly id: TransferId; readonly note: Buffer }[] = [];
  private kind: number = BatchKind.Records;
  /** The records so far that label a whole transaction. */
  private readonly labelled: LabelTransferCommand[] = [];
  /** The timestamp of the current batch of the old log. */
  oldTime = 0;
  /** The latest of those timestamps so far. */
  time = 0;

  /** @param clusterId the id of the new cluster, provided that it gets the claims of all its ids */
  constructor(
    readonly partitions: readonly NewPartition[],
    readonly clusterId: string,
  ) {
    this.reader = new PartitionedReader({
      partitionCount: partitions.length,
      reader: (number) => this.at(number).reader,
    });
    this.claims = new NewClaims(partitions, this.reader);
    this.rounds = new NewRounds(partitions, this.reader);
  }

  at(number: number): NewPartition {
    return this.partitions[number] as NewPartition;
  }

  partitionOf(account: string): NewPartition {
    return this.at(this.reader.partitionOf(account));
  }

  /** Makes the new ledger place accounts and ids by their keys. Call this before the first ledger is created. */
  usePlacementKeys(): void {
    if (this.reader.hasPlacementKeys()) return;
    add(this.at(0), { kind: 'use_placement_keys', placesIds: true }, '');
    add(this.at(0), { kind: 'set_replication', replicas: ON_ALL_NODES, clusterId: this.clusterId }, '');
    this.at(0).write(BatchKind.System, this.time);
  }

  /**
   * Sets the batch kind and the timestamp for the next records. Both values come from the records' batch in the old
   * log.
   */
  beginBatch(kind: number, time: number): void {
    this.flush();
    this.kind = kind;
    this.oldTime = time;
    this.time = Math.max(time, this.time);
  }

  /** Newer rules could refuse a payment of the old log, so they take effect only where they did in that log. */
  followRules(version: number): void {
    if (version <= this.at(0).reader.rulesVersion()) return;
    this.flush();
    for (const partition of this.partitions) partition.switchRules(version, this.partitions.length > 1);
  }

  flush(): void {
    const { queue, splitNotes } = this;
    this.queue = [];
    this.splitNotes = [];
    this.writeBuffers();
    if (queue[0]) this.rounds.run(queue, queue[0].time);
    for (const { id, note } of splitNotes) {
      const owner = this.partitions.find(({ reader }) => typeof reader.rounds.transaction(id).stored === 'object');
      for (const record of splitNoteRecords(id, note)) owner?.add(RecordType.Ledger, encodeCommand(record));
    }
    this.writeBuffers();
    if (this.claims.isFull) this.claims.write(this.time);
  }

  private writeBuffers(): void {
    for (const partition of this.partitions) partition.write(this.kind, this.time);
  }

  /** Call this before a record is buffered, so that it does not overtake a queued request. */
  flushQueue(): void {
    if (this.queue.length > 0) this.flush();
  }

  /**
   * Writes the buffered records if the buffer is full. Call this only between transactions, because a transaction's
   * records must be in one entry.
   */
  flushIfFull(): void {
    if (
      this.queue.length >= MAX_QUEUED_REQUESTS ||
      this.partitions.some(({ bufferedBytes }) => bufferedBytes > MAX_BUFFERED_BYTES)
    )
      this.flush();
  }

  /** Whether a record that is buffered now keeps its place in the order, and gets exactly this time. */
  canBuffer(partition: NewPartition, time: number): boolean {
    return this.queue.length === 0 && time > this.rounds.latestTime && partition.nextTime(this.time) === time;
  }

  /** @param home the partition that is to decide the request alone. Without it, several partitions use a round. */
  submit(request: NewRequest, home = this.partitions.length === 1 ? this.at(0) : undefined): void {
    const { commands, subject, time, check } = request;
    if (home || this.queue[0]?.time !== time) this.flushQueue();
    this.claims.add(commands);
    if (!home) return void this.queue.push(request);
    for (const [i, command] of commands.entries())
      home.add(RecordType.Ledger, encodeCommand(command), subject, (outcome) => check(outcome, i));
  }

  updateAccount(name: string, update: UpdateAccountCommand, subject: string): void {
    const home = this.partitionOf(name);
    this.submit(
      { commands: [{ ...update, account: { name } }], subject, time: this.time, check: assertSucceeded },
      update.max && home.mayAwaitExpiries ? undefined : home,
    );
  }

  /** Writes a request although other partitions have used its ids. An id that its own partition has used stays taken. */
  submitWithReusedIds(request: NewRequest, ids: readonly WantedId[]): void {
    this.flush();
    this.claims.areComplete = false;
    const free = ids.filter(
      ({ id, isTransaction, partition }) => !this.at(partition).reader.inFlight.isUsed(id, isTransaction),
    );
    this.rounds.run([request], request.time, new Set(free.map(({ id, isTransaction }) => idKey(id, isTransaction))));
  }

  /** Returns the outcomes that a request would have, without writing it. */
  tryOut(commands: readonly Command[], time: number): readonly Outcome[] {
    this.flush();
    return this.rounds.tryOut(commands, this.partitions.length === 1 ? this.time : time);
  }

  /** Lets the transaction with this id answer retries of the split that it came from, if the transaction is stored. */
  keepSplitNote(id: TransferId, note: Buffer): void {
    this.splitNotes.push({ id, note });
  }

  /**
   * Releases an expired hold. Holds can only be released in the order in which they expire, so any hold that expires
   * earlier is released too.
   */
  expire(payer: string, transferId: string): void {
    this.flush();
    const partition = this.partitionOf(payer);
    const id = normaliseId(transferId);
    invariant(id !== undefined, 'The id of a stored transfer is valid.');
    while (partition.reader.transferById(id, NO_PARTS)?.hold?.status === 'pending') {
      const start = partition.nextOffset;
      this.writeNow(partition, { kind: 'expire_hold' }, Math.max(this.time, partition.reader.nextExpiry() ?? 0));
      const crossTransfer = partition.reader.crossTransfer(start);
      if (!crossTransfer) continue;
      const { to, holdStart: hold, time } = crossTransfer;
      const origin = { from: partition.number, start, oldest: start };
      this.writeNow(
        this.at(to),
        { kind: 'resolve_crossing', ...origin, hold, amount: 0n, transfer: undefined, subject: '', time },
        time,
      );
      this.writeNow(partition, { kind: 'finish_crossings', starts: [start] }, this.time);
    }
  }

  /** Changes the labels of a transfer. A cross-partition transfer is changed in both partitions. */
  label({ id, change, group, seen, guard }: LabelTransferCommand, subject: string): void {
    this.flush();
    const [number] = this.reader.partitionsWith(id);
    const transfer = number === undefined ? undefined : this.reader.transferIn(number, id);
    if (number === undefined || !transfer) throw new Error(`The new partitions do not have transfer ${formatId(id)}.`);
    if (
      this.labelled.push({ kind: 'label_transfer', id, change, group, seen, guard, offset: transfer.offset }) <
      (group?.size ?? 1)
    )
      return;
    const commands = this.labelled.splice(0);
    this.submit(
      { commands, subject, time: this.time, check: assertSucceeded },
      transfer.crossTransfer || group ? undefined : this.at(number),
    );
  }

  private writeNow(partition: NewPartition, command: Command, time: number): void {
    assertSucceeded(decodeOutcomeRow(partition.writeChunk(chunkOf([command]), time)));
  }
}

/** Buffers a command that must succeed. */
export function add(partition: NewPartition, command: Command, subject: string): void {
  partition.add(RecordType.Ledger, encodeCommand(command), subject, assertSucceeded);
}

function assertSucceeded(outcome: Outcome): void {
  if ('result' in outcome && outcome.result === ResultCode.OK) return;
  const name = 'result' in outcome ? resultName(outcome.result) : outcome.name;
  throw new Error(`A command that succeeded in the old ledger is refused in the new partitions: ${name}.`);
}
