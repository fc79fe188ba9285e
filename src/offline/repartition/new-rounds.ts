import { encodeCommand } from '../../ledger/codecs/command-codec';
import { type Command } from '../../ledger/commands/commands';
import { withSeenOffsets } from '../../ledger/codecs/seen-offsets';
import { encodeValues, RecordType } from '../../log/chunk';
import { type Deliveries } from '../../partitions/coordinator/deliveries';
import { type DryRunPartition } from '../../partitions/dry-run-partition';
import { type Outcome } from '../../partitions/ledger';
import { dryRunCommands } from '../../partitions/ledger-dry-run';
import { type PartitionedReader } from '../../partitions/ledger-reader';
import { type NewPartition } from './new-partition';

export interface NewRequest {
  readonly commands: readonly Command[];
  readonly subject: string;
  /** The timestamp in microseconds. */
  readonly time: number;
  /** Throws if the outcome of a command is not the expected one. */
  readonly check: (outcome: Outcome, index: number) => void;
}

/** Takes the place of the coordinator in the new ledger, and writes the same records apart from the locks. */
export class NewRounds {
  private latestRequestTime = 0;
  /** The latest time that a round has got. */
  latestTime = 0;

  constructor(
    private readonly partitions: readonly NewPartition[],
    private readonly reader: PartitionedReader,
  ) {}

  /** Decides requests that have one time. No partition may have buffered records. */
  run(requests: readonly NewRequest[], time: number, reusedIds?: ReadonlySet<string>): void {
    const commands = requests.flatMap((request) => request.commands);
    const subjects = requests.flatMap((request) => request.commands.map(() => request.subject));
    const partitions = this.partitions.map((partition) => ({
      reader: partition.reader,
      apply: (chunk: Buffer): Buffer => partition.writeChunk(chunk, time),
    }));
    const commit = (deliveries: Deliveries): Map<number, Buffer> => this.commit(deliveries, this.unusedTime(time));
    const outcomes = dryRunCommands(commands, partitions, this.reader, { time, subjects, commit, reusedIds });
    let next = 0;
    for (const request of requests) request.commands.forEach((_, i) => request.check(outcomes[next++] as Outcome, i));
  }

  /** Returns the outcomes that a request would have, without writing it. */
  tryOut(commands: readonly Command[], time: number, begun: readonly DryRunPartition[] = []): readonly Outcome[] {
    const partition = this.partitions[begun.length];
    if (!partition) return dryRunCommands(commands, begun, this.reader, { time });
    return partition.dryRun(time, (apply) =>
      this.tryOut(commands, time, [...begun, { reader: partition.reader, apply }]),
    );
  }

  /** Lists order the requests of one time by their positions in one round, so a further round is a microsecond later. */
  private unusedTime(time: number): number {
    if (time < this.latestRequestTime) return time;
    this.latestRequestTime = time;
    return (this.latestTime = Math.max(time, this.latestTime + 1));
  }

  private commit(round: Deliveries, time: number): Map<number, Buffer> {
    const at = (number: number): NewPartition => this.partitions[number] as NewPartition;
    const deliveries = round.partitions.map((partition) => {
      const number = at(partition).reader.rounds.status().applied + 1;
      return { partition, number, mayOpenAccounts: true, chunks: round.encode(partition, number, time) };
    });
    if (deliveries.length === 0) return new Map();
    const seen = this.partitions.map(({ number, nextOffset }) => ({ partition: number, nextOffset }));
    const record = withSeenOffsets(encodeCommand({ kind: 'commit_round', epoch: 0, deliveries }), seen);
    // The deliveries list no dependencies, so only their times keep them after the commit in a restore.
    const committedAt = Math.max(...this.partitions.map((partition) => partition.nextTime(time)));
    at(0).writeChunk(encodeValues(RecordType.Ledger, [record]), committedAt);
    return new Map(
      deliveries.map(({ partition, chunks }) => [
        partition,
        Buffer.from(at(partition).writeChunk(chunks, committedAt)),
      ]),
    );
  }
}
