import { decodeCommand } from '../../ledger/codecs/command-codec';
import { OutcomeFlag } from '../../ledger/records/outcome-row';
import { ResultCode, burnsId } from '../../ledger/commands/result-codes';
import { type AccountNameLookup } from '../../ledger/records/record-value';
import { payeesOf, payersOf } from '../../ledger/splits/split';
import { type Chunk, RecordType } from '../../log/chunk';

/** Places in an outcome row; see ledger/records/outcome-row.ts. */
const At = { FLAGS: 2, DEBIT: 8, CREDIT: 16 } as const;
const HANDLE_BYTES = 6;

/**
 * Rules out the stored records that cannot have an event of some accounts, without converting them. A record is kept if
 * it may stand for transfers in other records.
 */
export class AccountRecords {
  private readonly wantedHandles = new Map<number, boolean>([[0, false]]);

  constructor(
    private readonly isWanted: (name: string) => boolean,
    private readonly nameOf: AccountNameLookup,
  ) {}

  /** @param outcomes contains the record's outcome row at `row` */
  mayConcern(chunk: Chunk, ordinal: number, outcomes: Buffer, row: number): boolean {
    if (chunk.type !== RecordType.Ledger) return false;
    const result: ResultCode = outcomes.readUInt8(row);
    const flags = outcomes.readUInt16LE(row + At.FLAGS);
    // Reading a record without an outcome repairs it.
    if ((flags & OutcomeFlag.ROW_IS_SET) === 0) return true;
    if ((flags & OutcomeFlag.REPLAYED) !== 0) return false;
    if (this.hasWantedHandle(outcomes, row + At.DEBIT) || this.hasWantedHandle(outcomes, row + At.CREDIT)) return true;
    if (result !== ResultCode.OK) return burnsId(result);
    if (chunk.width !== 0) return false;
    const command = decodeCommand(chunk.record(ordinal));
    switch (command?.kind) {
      case 'split': {
        const order = command.request?.order;
        return order !== undefined && (payersOf(order).some(this.isWanted) || payeesOf(order).some(this.isWanted));
      }
      case 'transfer':
      case 'refer':
        return command.group?.index === 0;
      case 'open_account':
      case 'update_account':
      case 'reserve_crossing':
        return false;
      default:
        return true;
    }
  }

  private hasWantedHandle(outcomes: Buffer, at: number): boolean {
    const handle = outcomes.readUIntLE(at, HANDLE_BYTES);
    let isWanted = this.wantedHandles.get(handle);
    if (isWanted === undefined) this.wantedHandles.set(handle, (isWanted = this.isWanted(this.nameOf(handle) ?? '')));
    return isWanted;
  }
}
