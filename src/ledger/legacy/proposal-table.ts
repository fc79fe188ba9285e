import { type StartCrossTransferCommand } from '../commands/commands';
import { type ResultCode } from '../commands/result-codes';

export type ProposalFields = Pick<
  StartCrossTransferCommand,
  'payeeRefusal' | 'payeeLedger' | 'isOrdered' | 'isLocal' | 'isRetry' | 'isComputed'
>;

/**
 * The fields of a proposal, packed into the two amount fields of an open transfer. Those fields are free because a
 * proposal holds no money.
 */
interface PackedProposal {
  readonly amount: bigint;
  readonly moved: bigint;
}

const ProposalFlag = { ORDERED: 1, LOCAL: 2, RETRY: 4, COMPUTED: 8 } as const;
const RESULT_VALUES = 256;

export function packProposal(fields: ProposalFields): PackedProposal {
  const { payeeRefusal = 0, payeeLedger = 0, isOrdered, isLocal, isRetry, isComputed } = fields;
  const flags =
    (isOrdered === true ? ProposalFlag.ORDERED : 0) |
    (isLocal === true ? ProposalFlag.LOCAL : 0) |
    (isRetry === true ? ProposalFlag.RETRY : 0) |
    (isComputed === true ? ProposalFlag.COMPUTED : 0);
  return {
    amount: BigInt(payeeLedger * RESULT_VALUES + payeeRefusal),
    moved: BigInt(flags),
  };
}

export function unpackProposal({ amount, moved }: PackedProposal): ProposalFields {
  const [numbers, flags] = [Number(amount), Number(moved)];
  return {
    payeeRefusal: numbers % RESULT_VALUES || undefined,
    payeeLedger: Math.floor(numbers / RESULT_VALUES) || undefined,
    isOrdered: (flags & ProposalFlag.ORDERED) !== 0,
    isLocal: (flags & ProposalFlag.LOCAL) !== 0,
    isRetry: (flags & ProposalFlag.RETRY) !== 0,
    isComputed: (flags & ProposalFlag.COMPUTED) !== 0,
  };
}

/** The response of a payer's partition to the coordinator, for one transfer of a multi-payer transaction. */
export interface ProposalResponse {
  /** The coordinating partition, and the offset of the proposal's record in that partition. */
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
  private readonly responsesByPartition = new Map<number, Map<number, ProposalResponse>>();

  /** Returns the offset of the first record of the open transaction with this id. */
  firstOf(transactionId: string): number | undefined {
    return this.firstById.get(transactionId);
  }

  begin(transactionId: string, first: number): void {
    this.firstById.set(transactionId, first);
  }

  end(transactionId: string): void {
    this.firstById.delete(transactionId);
  }

  /** Yields the responses by partition, and then in log order. */
  *responses(): Generator<ProposalResponse> {
    const partitions = [...this.responsesByPartition.keys()].sort((a, b) => a - b);
    for (const partition of partitions) yield* this.responsesByPartition.get(partition)?.values() ?? [];
  }

  responseTo(partition: number, proposal: number): ProposalResponse | undefined {
    return this.responsesByPartition.get(partition)?.get(proposal);
  }

  putResponse(response: ProposalResponse): void {
    const responses = this.responsesByPartition.get(response.partition) ?? new Map<number, ProposalResponse>();
    this.responsesByPartition.set(response.partition, responses.set(response.proposal, response));
  }

  /** Discards the responses to all proposals that the partition made before offset `oldest`. */
  finishBefore(partition: number, oldest: number): void {
    const responses = this.responsesByPartition.get(partition);
    for (const proposal of responses?.keys() ?? []) if (proposal < oldest) responses?.delete(proposal);
  }

  /** Returns a function that restores the table to its current state. */
  checkpoint(): () => void {
    const transactions = [...this.firstById];
    const responses = [...this.responses()];
    return () => {
      this.firstById.clear();
      this.responsesByPartition.clear();
      for (const [transactionId, first] of transactions) this.begin(transactionId, first);
      for (const response of responses) this.putResponse(response);
    };
  }
}
