/**
 * A fast path for applying the most common kind of send, since every node has to apply every send. The digest is
 * computed from the stored bytes, and the legs refer to the names in those bytes, so nothing is encoded again. Any
 * other request is handled by split-codec.ts and `legCommand`. This file must produce the same results as that general
 * code.
 */
import { ATTRIBUTE_INDEX } from '../commands/attribute-values';
import { normaliseId, type TransferId } from '../commands/identifiers';
import { copyOf } from '../commands/message-fields';
import {
  AmountForm,
  IdFields,
  idFieldsOf,
  IdKind,
  type IdSource,
  type TransferFields,
  TransferFlag,
} from '../commands/transfer-fields';
import { copy128, fromBigInt128, highWord, lowWord } from '../commands/words';
import { DECODED_MEMBERS } from '../rules/transaction-rules';
import { ByteRange, canonicalId, CanonicalReader, decodeTextRange } from '../commands/canonical-reader';
import { type Leg, maxLegsOf, type Send, type SplitRequest } from './split';
import { digestOf, Field, isAmount } from './split-codec';
import { PartyReader, StoredParty } from './stored-parties';

const MAX_CODE = 2 ** 32 - 1;
const NO_PARTY = new StoredParty();

class StoredOrder implements Send {
  readonly action = 'send';
  sources: readonly StoredParty[] = [];
  destinations: readonly StoredParty[] = [];
  isPending = false;
  timeoutMs = 0;
  private readonly sourceReader = new PartyReader('sources');
  private readonly destinationReader = new PartyReader('destinations');

  read(reader: CanonicalReader): boolean {
    const sources = this.sourceReader.read(reader, Field.SOURCES);
    const destinations = sources && this.destinationReader.read(reader, Field.DESTINATIONS);
    if (!sources || !destinations || !sources.every(isValidSource) || !destinations.every(isValidDestination))
      return false;
    this.sources = sources;
    this.destinations = destinations;
    this.isPending = reader.number(Field.PENDING, 1) === 1;
    this.timeoutMs = reader.number(Field.TIMEOUT_MS);
    return maxLegsOf(this) <= DECODED_MEMBERS;
  }
}

function isValidSource({ max }: StoredParty): boolean {
  return isAmount(max);
}

function isValidDestination({ amount, share }: StoredParty): boolean {
  return (amount ?? share) !== undefined && isAmount(amount);
}

/**
 * A send that qualifies for the fast path. It is canonically encoded, has few legs and only ASCII text, has no labels
 * or conditions, and involves no other partition. An instance is reused, because allocating the objects for each send
 * would take longer than reading the send.
 */
export class StoredSend implements SplitRequest {
  readonly order = new StoredOrder();
  amount: string | undefined = undefined;
  ledger = '';
  code = 0;
  userData = 0n;
  effectiveTime: number | undefined = undefined;
  readonly labels = undefined;
  readonly conditions = [];
  mayWait: boolean | undefined = undefined;
  listsRefusal: boolean | undefined = undefined;
  /** Positions in the buffer that the send was read from. `compared` contains the fields that the digest covers. */
  readonly ranges = {
    id: new ByteRange(),
    ledger: new ByteRange(),
    metadata: new ByteRange(),
    compared: new ByteRange(),
  };
  private readonly uuidKey: IdSource = { id: new IdFields(), source: new Uint8Array(0) };
  /** The send's id. */
  key = this.uuidKey;
  private readonly reader = new CanonicalReader();

  get id(): TransferId {
    return normaliseId(decodeTextRange(this.reader.bytes, this.ranges.id)) as TransferId;
  }

  get metadata(): Buffer {
    const { start, length } = this.ranges.metadata;
    return copyOf(this.reader.bytes, start, start + length);
  }

  /** Reads a send for the fast path. Returns false for any other request, whether valid or not. */
  read(bytes: Buffer, start: number, end: number): boolean {
    const { ranges, reader } = this;
    reader.reset(bytes, start, end);
    if (!reader.ascii(Field.ID, ranges.id)) return false;
    this.amount = reader.text(Field.AMOUNT);
    this.code = reader.number(Field.CODE, MAX_CODE);
    const userData = reader.number(Field.USER_DATA);
    this.userData = userData === 0 ? 0n : BigInt(userData);
    reader.range(Field.METADATA, ranges.metadata);
    this.effectiveTime = reader.number(Field.EFFECTIVE_TIME) || undefined;
    if (!this.order.read(reader)) return false;
    ranges.compared.start = start;
    ranges.compared.length = reader.at - start;
    this.ledger = reader.text(Field.LEDGER, ranges.ledger) ?? '';
    this.mayWait = reader.number(Field.MAY_WAIT) !== 0 || undefined;
    this.listsRefusal = reader.number(Field.LISTS_REFUSAL) !== 0 || undefined;
    return reader.isAtEnd && this.amount !== '0' && isAmount(this.amount) && this.readKey(bytes);
  }

  private readKey(bytes: Buffer): boolean {
    const id = canonicalId(bytes, this.ranges.id);
    if (id === undefined) return false;
    this.key = id.kind === 'text' ? idFieldsOf(id) : this.uuidKey;
    if (id.kind === 'uuid') readUuidFields(this.key.id, id.bytes, 0);
    return true;
  }
}

/** Sets an id to the UUID whose 16 bytes begin at `start`. */
export function readUuidFields(id: IdFields, bytes: Buffer, start: number): void {
  id.kind = IdKind.UUID;
  for (let i = 0; i < 4; i++) id.words[i] = bytes.readInt32LE(start + 4 * i);
}

/** Returns `requestDigest(send)` as Latin-1 text. `bytes` is the buffer that the send was read from. */
export function storedDigest({ ranges: { compared } }: StoredSend, bytes: Buffer): string {
  return digestOf(new Uint8Array(bytes.buffer, bytes.byteOffset + compared.start, compared.length));
}

/**
 * Fills in `fields` as if the leg's command had been decoded, except for the leg's id and its position in the
 * transaction.
 * @param fields must have been cleared, and `fields.source` must be the buffer that the send was read from
 */
export function setLegFields(fields: TransferFields, send: StoredSend, leg: Leg): void {
  const { order, ranges } = send;
  const transaction = send.key.id;
  const { name: debit, handle } = order.sources[leg.selector >>> 8] ?? NO_PARTY;
  const credit = (order.destinations[leg.selector % 256] ?? NO_PARTY).name;
  fields.debit.nameStart = debit.start;
  fields.debit.nameLength = debit.length;
  fields.debit.handleOfName = handle;
  fields.credit.nameStart = credit.start;
  fields.credit.nameLength = credit.length;
  fields.amountForm = AmountForm.MINOR;
  fromBigInt128(fields.amount, 0, leg.amount);
  fields.ledgerStart = ranges.ledger.start;
  fields.ledgerLength = ranges.ledger.length;
  fields.metadataStart = ranges.metadata.start;
  fields.metadataLength = ranges.metadata.length;
  fields.code = send.code;
  if (send.userData !== 0n) {
    fields.userDataLow = lowWord(Number(send.userData));
    fields.userDataHigh = highWord(Number(send.userData));
  }
  fields.flags = order.isPending ? TransferFlag.PENDING : 0;
  fields.timeoutLow = lowWord(order.timeoutMs);
  fields.timeoutHigh = highWord(order.timeoutMs);
  if (send.effectiveTime !== undefined) fields.attributes.set(ATTRIBUTE_INDEX.effectiveTime, send.effectiveTime);
  fields.group.kind = transaction.kind;
  copy128(fields.group.words, 0, transaction.words, 0);
  if (transaction.kind === IdKind.TEXT) {
    fields.group.textStart = ranges.id.start;
    fields.group.textLength = ranges.id.length;
  }
}
