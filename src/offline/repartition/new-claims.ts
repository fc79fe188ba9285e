import { encodeCommand } from '../../ledger/codecs/command-codec';
import { type Command } from '../../ledger/commands/commands';
import { accessOf } from '../../ledger/commands/definitions';
import { homeOfId } from '../../ledger/commands/id-placement';
import { type TransferId } from '../../ledger/commands/identifiers';
import { type OutcomeRow } from '../../ledger/records/outcome-row';
import { ResultCode } from '../../ledger/commands/result-codes';
import { invariant } from '../../ledger/invariant';
import { BatchKind } from '../../log/batch';
import { RecordType } from '../../log/chunk';
import { type PartitionedReader } from '../../partitions/ledger-reader';
import { type NewPartition } from './new-partition';

const MAX_CLAIMS_PER_ENTRY = 4_096;

/** Claims the ids that a ledger with placed ids has used outside their homes, as its nodes would have done. */
export class NewClaims {
  /** False once two partitions may have used the same id, which no claim can express. */
  areComplete = true;
  private readonly ids: { readonly id: TransferId; readonly isTransaction: boolean }[] = [];

  constructor(
    private readonly partitions: readonly NewPartition[],
    private readonly reader: PartitionedReader,
  ) {}

  get isFull(): boolean {
    return this.ids.length >= MAX_CLAIMS_PER_ENTRY;
  }

  /** Notes the ids of a request that is about to be written. */
  add(commands: readonly Command[]): void {
    if (this.partitions.length === 1 || !this.reader.placesIds()) return;
    const { ids, transaction } = accessOf(commands);
    for (const id of ids) this.ids.push({ id, isTransaction: false });
    if (transaction) this.ids.push({ id: transaction, isTransaction: true });
  }

  /** Writes the claims. All noted requests must have been written. */
  write(time: number): void {
    while (this.ids.length > 0) {
      for (const { id, isTransaction } of this.ids.splice(0, MAX_CLAIMS_PER_ENTRY)) {
        const [from, [to = from]] = [
          homeOfId(id, this.reader.placement),
          this.reader.partitionsWith(id, isTransaction),
        ];
        if (to === from) continue;
        const claim = encodeCommand({ kind: 'claim_id', id, isTransaction, from, to, generation: 0 });
        this.partitions[from]?.add(RecordType.Ledger, claim, '', assertUnusable);
      }
      for (const partition of this.partitions) partition.write(BatchKind.System, time);
    }
  }
}

/** A round claims its ids itself, and an expired id needs no claim. */
function assertUnusable({ result }: OutcomeRow): void {
  invariant(
    result === ResultCode.OK || result === ResultCode.EXISTS || result === ResultCode.ID_EXPIRED,
    'The home of a used id must not be able to use it again.',
  );
}
