import { type ResultCode } from '../commands/result-codes';

/** The response of a payer's partition to the coordinator, for one transfer of a multi-payer transaction. */
export interface ProposalAnswer {
  /** The coordinating partition, and the offset in it of the record that proposed the transfer. */
  readonly partition: number;
  readonly proposal: number;
  /** Offset of the record that started the transfer in this partition; -1 if the transfer was refused. */
  readonly start: number;
  /** The reason if the transfer was refused, and otherwise OK. */
  readonly result: ResultCode;
}

/**
 * State of multi-payer transactions. Messages between partitions can be late or duplicated, so each response is stored
 * until its transaction has finished.
 */
export class ProposalTable {
  /** In the coordinating partition: the offset of each open transaction's first record, by transaction id. */
  private readonly firstById = new Map<string, number>();
  /** In a payer's partition: the responses by coordinating partition, and then by proposal offset. */
  private readonly answersTo = new Map<number, Map<number, ProposalAnswer>>();

  /** Returns the offset of the first record of the open transaction with this id. */
  firstOf(group: string): number | undefined {
    return this.firstById.get(group);
  }

  begin(group: string, first: number): void {
    this.firstById.set(group, first);
  }

  end(group: string): void {
    this.firstById.delete(group);
  }

  /** Yields the responses by partition, and then in log order. */
  *answers(): Generator<ProposalAnswer> {
    const partitions = [...this.answersTo.keys()].sort((a, b) => a - b);
    for (const partition of partitions) yield* this.answersTo.get(partition)?.values() ?? [];
  }

  answerTo(partition: number, proposal: number): ProposalAnswer | undefined {
    return this.answersTo.get(partition)?.get(proposal);
  }

  putAnswer(answer: ProposalAnswer): void {
    const answers = this.answersTo.get(answer.partition) ?? new Map<number, ProposalAnswer>();
    this.answersTo.set(answer.partition, answers.set(answer.proposal, answer));
  }

  /** Discards the responses to all proposals that the partition made before offset `oldest`. */
  finishBefore(partition: number, oldest: number): void {
    const answers = this.answersTo.get(partition);
    for (const proposal of answers?.keys() ?? []) if (proposal < oldest) answers?.delete(proposal);
  }

  /** Returns a function that restores the table to its current state. */
  keep(): () => void {
    const groups = [...this.firstById];
    const answers = [...this.answers()];
    return () => {
      this.firstById.clear();
      this.answersTo.clear();
      for (const [group, first] of groups) this.begin(group, first);
      for (const answer of answers) this.putAnswer(answer);
    };
  }
}
