import { type ByteRange } from './canonical-reader';
import { isStorableRange, textOf } from './message-fields';
import { writeTextIdKey } from '../commands/text-id-key';
import { formatUuid, parseUuid, TEXT_ID_MAX_BYTES, type TransferId } from '../commands/identifiers';
import { joinWords, toBigInt64 } from './words';
import { ATTRIBUTE_INDEX, AttributeValues } from './attribute-values';

export const IdKind = { NONE: 0, UUID: 1, TEXT: 2 } as const;
export const AmountForm = { NONE: 0, MINOR: 1, TEXT: 2 } as const;

/**
 * Flags of a transfer, in packed rows and in messages (docs/rules-of-money.md). A transfer without flags moves its
 * amount immediately.
 */
export const TransferFlag = {
  /** Puts the amount on hold, to be posted or voided later. */
  PENDING: 1,
  /** Posts a hold. */
  POST: 2,
  /** Releases a hold. */
  VOID: 4,
  /** Moves (or holds) what is available, at most the amount. */
  BALANCING: 8,
  /** Changes the amount or the timeout of a hold. */
  ADJUST: 16,
  /** With POST or VOID: takes only the amount from the hold, and leaves the rest on hold. */
  KEEP_REST: 32,
} as const;
/** The flags that determine a transfer's kind. At most one of them may be set. */
export const KIND_FLAGS = TransferFlag.PENDING | TransferFlag.POST | TransferFlag.VOID | TransferFlag.ADJUST;
/** The flags of the transfer kinds that refer to a hold. */
export const RESOLVING_FLAGS = TransferFlag.POST | TransferFlag.VOID | TransferFlag.ADJUST;
export const KNOWN_FLAGS = KIND_FLAGS | TransferFlag.BALANCING | TransferFlag.KEEP_REST;
/** The flags that require rules version 4. */
export const HOLD_CHANGE_FLAGS = TransferFlag.ADJUST | TransferFlag.KEEP_REST;

/** An account reference in a command: either a name (a byte range of `source`) or a 64-bit handle. */
export class AccountFields {
  nameStart = 0;
  nameLength = 0;
  handleLow = 0;
  handleHigh = 0;
  /**
   * The handle of the named account if the name has already been looked up, otherwise 0. This field is not part of the
   * command.
   */
  handleOfName = 0;

  clear(): void {
    this.nameStart = this.nameLength = this.handleLow = this.handleHigh = this.handleOfName = 0;
  }

  get hasName(): boolean {
    return this.nameLength > 0;
  }

  get hasHandle(): boolean {
    return (this.handleLow | this.handleHigh) !== 0;
  }

  get isGiven(): boolean {
    return this.hasName || this.hasHandle;
  }

  get handle(): bigint {
    return toBigInt64(this.handleLow, this.handleHigh);
  }
}

/** An id in a command: the transfer's own id, the id of another transfer, or a transaction id. */
export class IdFields {
  kind: number = IdKind.NONE;
  /** Four words: the bytes of a UUID, or the hash of a text id (see text-id-key.ts). */
  readonly words = new Uint32Array(4);
  /** The byte range of the id's text in `source`. Used only if the kind is TEXT. */
  textStart = 0;
  textLength = 0;

  clear(): void {
    this.kind = IdKind.NONE;
    this.words[0] = this.words[1] = this.words[2] = this.words[3] = 0;
    this.textStart = this.textLength = 0;
  }

  get isGiven(): boolean {
    return this.kind !== IdKind.NONE;
  }

  /** Sets the id to the UUID whose 16 bytes begin at `start`. */
  setUuid(bytes: Uint8Array, start = 0): void {
    this.kind = IdKind.UUID;
    this.textStart = this.textLength = 0;
    for (let i = 0, at = start; i < 4; i++, at += 4)
      this.words[i] = bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);
  }

  /** Sets the id to one that was read from `range` of the source. The words of a text id are left to `computeKey`. */
  set(id: TransferId, range: ByteRange): void {
    if (id.kind === 'uuid') return this.setUuid(id.bytes);
    this.kind = IdKind.TEXT;
    this.textStart = range.start;
    this.textLength = range.length;
  }

  /** Computes the words of a text id. */
  computeKey(source: Uint8Array): void {
    if (this.kind === IdKind.TEXT) writeTextIdKey(source, this.textStart, this.textLength, this.words);
  }

  /** The nil and the max UUID are not valid ids. */
  isReserved(): boolean {
    const first = this.words[0] as number;
    return (first === 0 || first === 0xffff_ffff) && this.words.every((part) => part === first);
  }
}

/**
 * A transfer command, decoded in place into numbers and byte ranges of the source buffer. The state machine reuses one
 * instance for all records, so that decoding a transfer allocates nothing.
 */
export class TransferFields {
  source: Uint8Array = new Uint8Array(0);
  readonly id = new IdFields();
  readonly debit = new AccountFields();
  readonly credit = new AccountFields();
  amountForm: number = AmountForm.NONE;
  /** Minor units, if `amountForm` is MINOR. */
  readonly amount = new Uint32Array(4);
  amountStart = 0;
  amountLength = 0;
  ledgerStart = 0;
  ledgerLength = 0;
  code = 0;
  userDataLow = 0;
  userDataHigh = 0;
  metadataStart = 0;
  metadataLength = 0;
  flags = 0;
  /** Id of the pending transfer whose hold is posted or voided. */
  readonly pending = new IdFields();
  /** Id of the transfer that is reversed. */
  readonly reverses = new IdFields();
  /**
   * Id of the transaction, the transfer's index in the transaction, and the transaction's size. The size is 0 outside a
   * transaction.
   */
  readonly group = new IdFields();
  transactionIndex = 0;
  transactionSize = 0;
  /** Timeout in milliseconds; 0 if there is none. */
  timeoutLow = 0;
  timeoutHigh = 0;
  readonly attributes = new AttributeValues();
  /** An encoded `ledger.v1.Labels` and `ledger.v1.Conditions`; empty if the command has none. */
  labels: Uint8Array = EMPTY;
  conditions: Uint8Array = EMPTY;
  /** See TransferControls. */
  isForced = false;
  returnsBalances = false;
  /** Whether a split has computed this transfer. */
  isLeg = false;
  /** Whether the record itself says so of a payment, which older rules refuse as an unknown flag. */
  hasPaymentLegFlag = false;
  /** See `ReferringCommand.isUnplanned`. */
  isUnplanned = false;
  ownerUse: OwnerUse = OwnerUse.NONE;
  unforcedSides = 0;

  clear(source: Uint8Array): void {
    this.source = source;
    this.id.clear();
    this.debit.clear();
    this.credit.clear();
    this.amountForm = AmountForm.NONE;
    // `fill` is a call into C++, which takes longer than the rest of this method.
    this.amount[0] = this.amount[1] = this.amount[2] = this.amount[3] = 0;
    this.amountStart = this.amountLength = 0;
    this.ledgerStart = this.ledgerLength = this.metadataStart = this.metadataLength = 0;
    this.code = this.userDataLow = this.userDataHigh = this.flags = 0;
    if (this.pending.isGiven) this.pending.clear();
    if (this.reverses.isGiven) this.reverses.clear();
    if (this.group.isGiven) this.group.clear();
    this.transactionIndex = this.transactionSize = this.timeoutLow = this.timeoutHigh = 0;
    this.attributes.clear();
    this.labels = this.conditions = EMPTY;
    this.isForced = this.returnsBalances = this.isLeg = this.hasPaymentLegFlag = this.isUnplanned = false;
    this.unforcedSides = this.ownerUse = 0;
  }

  /** Reads a packed row, given as words. */
  readRow(words: Uint32Array, at: number): void {
    this.clear(EMPTY);
    this.id.kind = IdKind.UUID;
    this.amountForm = AmountForm.MINOR;
    for (let i = 0; i < 4; i++) {
      this.id.words[i] = words[at + i] as number;
      this.amount[i] = words[at + 8 + i] as number;
    }
    this.debit.handleLow = words[at + 4] as number;
    this.debit.handleHigh = words[at + 5] as number;
    this.credit.handleLow = words[at + 6] as number;
    this.credit.handleHigh = words[at + 7] as number;
    this.userDataLow = words[at + 12] as number;
    this.userDataHigh = words[at + 13] as number;
    this.code = words[at + 14] as number;
    this.flags = words[at + 15] as number;
  }

  /**
   * Whether this transfer posts, voids or reverses another transfer. If so, this transfer may inherit the accounts and
   * the amount of the other transfer.
   */
  get hasReference(): boolean {
    return (this.flags & RESOLVING_FLAGS) !== 0 || this.reverses.isGiven;
  }

  /** Id of the transfer that this one posts, voids or reverses. */
  get reference(): IdFields {
    return this.reverses.isGiven ? this.reverses : this.pending;
  }

  /** The canonical id of the transfer's transaction, or an empty string if it has none. */
  get transactionId(): string {
    return this.canonical(this.group);
  }

  /** Returns one of the ids in canonical form, or an empty string if it is absent. */
  canonical({ kind, textStart, textLength, words }: IdFields): string {
    if (kind === IdKind.TEXT) return this.text(textStart, textLength);
    return kind === IdKind.UUID ? formatUuid(new Uint8Array(words.buffer, words.byteOffset, 16)) : '';
  }

  /** Whether the command has fields that rules before version 4 cannot decode. */
  get hasLabelsOrConditions(): boolean {
    return this.labels.length + this.conditions.length > 0;
  }

  /** Microseconds since the Unix epoch; 0 if the transfer is not imported. */
  get importedTime(): number {
    return this.attributes.isEmpty ? 0 : this.attributes.at(ATTRIBUTE_INDEX.importedTime);
  }

  get timeout(): number {
    return joinWords(this.timeoutLow, this.timeoutHigh);
  }

  /** Whether the id is valid or absent. As a side effect, computes `id.words` for a text id. */
  isIdValid(id: IdFields): boolean {
    if (id.kind === IdKind.NONE) return true;
    if (id.kind === IdKind.UUID) return !id.isReserved();
    const { textStart: start, textLength: length } = id;
    if (length > TEXT_ID_MAX_BYTES) return false;
    if (!isStorableRange(this.source, start, start + length)) return false;
    // UUIDs are always stored as bytes. If a UUID were also accepted as text, the same UUID would count as two
    // different ids.
    if (length >= 32 && parseUuid(this.text(start, length)) !== undefined) return false;
    id.computeKey(this.source);
    return true;
  }

  text(start: number, length: number): string {
    return textOf(this.source, start, start + length);
  }
}

const EMPTY = new Uint8Array(0);

/** An id in the form in which tables look it up. */
export interface IdSource {
  readonly id: IdFields;
  /** Contains the text of a text id. */
  readonly source: Uint8Array;
}

export function idFieldsOf(value: TransferId): IdSource {
  const id = new IdFields();
  if (value.kind === 'uuid') {
    id.setUuid(value.bytes);
    return { id, source: EMPTY };
  }
  const source = Buffer.from(value.text, 'utf8');
  id.kind = IdKind.TEXT;
  id.textLength = source.length;
  id.computeKey(source);
  return { id, source };
}

/** The sides of a transfer in a bit mask. */
export const SideBit = { debit: 1, credit: 2 } as const;

/** What a grant's debit means for the spending limits of its owner. A forced debit is counted, but not checked. */
export const OwnerUse = { NONE: 0, COUNTED: 1, CHECKED: 2 } as const;
export type OwnerUse = (typeof OwnerUse)[keyof typeof OwnerUse];
