/**
 * Routes the most common transfers without decoding them into commands, which is much cheaper. Such a transfer is not
 * part of a transaction, gives its accounts by name, and has a UUID whose home is the payer's partition. A call that
 * contains only such transfers can be written in one round, without claiming ids, unless a cross-partition transfer
 * shares an account with another transfer. Those have to keep their order; see `directRequests`.
 */
import { CommandRange, writeEncodedStart } from '../ledger/codecs/command-codec';
import { type TransferCommand } from '../ledger/commands/commands';
import { textOf } from '../ledger/codecs/message-fields';
import { decodeTransfer } from '../ledger/codecs/transfer-codec';
import { type AccountFields, IdKind, TransferFields } from '../ledger/codecs/transfer-fields';
import { WireReader, WireWriter } from '../ledger/codecs/wire';
import { word } from '../ledger/codecs/words';
import { isThreeStepTransfer } from '../ledger/participant/three-step-transfers';
import { RECORD_LENGTH_BYTES } from '../log/chunk';
import { partitionOfEncodedName, type Placement } from '../placement/account-placement';
import { type WantedId } from './id-claims';
import { HOME_PARTITION_BYTE_AT } from '../ledger/commands/id-placement';

const UUID_BYTES = 16;
/** The id is the first field of an encoded transfer, so only its tag and length precede it. */
const ID_AT = 2;

/** The transfers of a call that go to the same partition. */
export interface DirectPart {
  readonly partition: number;
  /** The index of each transfer in the call. */
  readonly callIndexes: number[];
  /** The log records, each preceded by its length. */
  readonly records: WireWriter;
  readonly crossTransfers: DirectCrossTransfer[];
  /** The codes of the ledgers that the records name. */
  readonly ledgers: Set<string>;
}

export function newDirectPart(partition: number, bytes = 256): DirectPart {
  const records = new WireWriter(Math.ceil(bytes));
  return { partition, callIndexes: [], records, crossTransfers: [], ledgers: new Set() };
}

/** The accounts of a transfer, and the ledger if the transfer names a ledger. */
export type Parties = Pick<TransferCommand, 'debit' | 'credit' | 'ledger' | 'group'>;

export interface DirectCrossTransfer extends Parties {
  /** The index of the transfer in its part. */
  readonly index: number;
}

const scratch = { range: new CommandRange(), reader: new WireReader(), fields: new TransferFields() };

export class DirectRoutes {
  private readonly partsByPartition: (DirectPart | undefined)[] = [];
  /** The position of each transfer's id in `records`. */
  private readonly idPositions: number[] = [];
  /**
   * Fingerprints (a few bytes of the id) of the cross-partition transfers added so far. A later transfer with the same
   * fingerprint may be reusing the id, and would then have to wait until the earlier transfer has ended.
   */
  private readonly fingerprints = new Set<number>();
  /** The accounts of the cross-partition transfers. */
  private readonly crossingNames = new Set<string>();
  /** The start and the length of each account name in the local transfers. */
  private readonly localNames: number[] = [];
  /** Consecutive local transfers of one partition that are not copied yet, because one copy for all is much cheaper. */
  private readonly uncopied = { partition: -1, start: 0, end: 0 };

  private constructor(
    private readonly records: Buffer,
    private readonly placement: Placement,
  ) {}

  /**
   * Divides the transfers among their payers' partitions. Returns undefined if any transfer has no direct route.
   * @param records encoded transfers, each preceded by its length
   */
  static of(records: Buffer, placement: Placement): DirectRoutes | undefined {
    const routes = new DirectRoutes(records, placement);
    for (let at = 0; at < records.length;) {
      const end = at + RECORD_LENGTH_BYTES + records.readUInt32LE(at);
      if (!routes.add(at, end)) return undefined;
      at = end;
    }
    routes.copyLocalTransfers();
    return routes.sharesLocalAccount() ? undefined : routes;
  }

  get parts(): readonly DirectPart[] {
    return this.partsByPartition.filter((part) => part !== undefined);
  }

  ids(): WantedId[] {
    return this.idPositions.map((at) => ({
      id: { kind: 'uuid', bytes: this.records.subarray(at, at + UUID_BYTES) },
      isTransaction: false,
      partition: this.homeOfIdAt(at),
    }));
  }

  /** Adds the record whose length prefix is at `at`. Returns false if the record has no direct route. */
  private add(at: number, end: number): boolean {
    const { records, uncopied } = this;
    const { range, reader, fields } = scratch;
    range.find(records, at + RECORD_LENGTH_BYTES, end);
    if (!decodeTransfer(reader, fields, records, range.start, range.end) || !isSimple(fields)) return false;
    const [from, to] = [this.partitionOf(fields.debit), this.partitionOf(fields.credit)];
    // The upper bits are dropped, because a Set is faster with small integers.
    const fingerprint = (word(fields.id.words, 3) & 0x3fff_ffff) ^ (word(fields.id.words, 2) >>> 2);
    if (from !== this.homeOfIdAt(range.start + ID_AT) || to < 0 || this.fingerprints.has(fingerprint)) return false;
    const part = (this.partsByPartition[from] ??= newDirectPart(
      from,
      (2 * records.length) / this.placement.partitions,
    ));
    if (from !== to || from !== uncopied.partition) this.copyLocalTransfers();
    uncopied.partition = from;
    uncopied.end = end;
    if (from !== to) {
      uncopied.start = end;
      this.fingerprints.add(fingerprint);
      writeEncodedStart(part.records, records.subarray(range.start, range.end), from, to);
      part.crossTransfers.push(crossTransferOf(fields, part.callIndexes.length));
    }
    if (!this.addAccount(fields.debit, from === to) || !this.addAccount(fields.credit, from === to)) return false;
    if (fields.ledgerLength > 0) part.ledgers.add(fields.text(fields.ledgerStart, fields.ledgerLength));
    part.callIndexes.push(this.idPositions.push(range.start + ID_AT) - 1);
    return true;
  }

  /** Returns false if two cross-partition transfers have the account. */
  private addAccount({ nameStart, nameLength }: AccountFields, isLocal: boolean): boolean {
    if (isLocal) return this.localNames.push(nameStart, nameLength) > 0;
    const { size } = this.crossingNames;
    return this.crossingNames.add(this.nameAt(nameStart, nameLength)).size > size;
  }

  private sharesLocalAccount(): boolean {
    const { crossingNames, localNames } = this;
    for (let i = 0; crossingNames.size > 0 && i < localNames.length; i += 2)
      if (crossingNames.has(this.nameAt(localNames[i] as number, localNames[i + 1] as number))) return true;
    return false;
  }

  private nameAt(start: number, length: number): string {
    return textOf(this.records, start, start + length);
  }

  private copyLocalTransfers(): void {
    const { partition, start, end } = this.uncopied;
    if (end > start) this.partsByPartition[partition]?.records.rawRange(this.records, start, end - start);
    this.uncopied.start = end;
  }

  private partitionOf({ nameStart, nameLength }: AccountFields): number {
    return partitionOfEncodedName(this.records, nameStart, nameStart + nameLength, this.placement);
  }

  private homeOfIdAt(at: number): number {
    return (this.records[at + HOME_PARTITION_BYTE_AT] as number) % this.placement.partitions;
  }
}

function isSimple(fields: TransferFields): boolean {
  return fields.id.kind === IdKind.UUID && isThreeStepTransfer(fields);
}

function crossTransferOf(fields: TransferFields, index: number): DirectCrossTransfer {
  const { debit, credit, ledgerStart, ledgerLength } = fields;
  return {
    index,
    debit: { name: fields.text(debit.nameStart, debit.nameLength) },
    credit: { name: fields.text(credit.nameStart, credit.nameLength) },
    ledger: fields.text(ledgerStart, ledgerLength),
  };
}
