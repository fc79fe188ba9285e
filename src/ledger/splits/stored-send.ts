/**
 * A fast path for the usual send, which every node has to apply. Its digest is computed from the stored bytes, and its
 * legs refer to the names in those bytes, so nothing is encoded again. Any other request is left to split-codec.ts and
 * `legCommand`, which define the results that this file must reproduce.
 */
import { ATTRIBUTE_INDEX } from '../commands/attribute-values';
import { normaliseId, type TransferId } from '../commands/identifiers';
import { copyOf } from '../commands/message-fields';
import { AmountForm, type IdFields, type TransferFields, TransferFlag } from '../commands/transfer-fields';
import { copy128, fromBigInt128, highWord, lowWord } from '../commands/words';
import { DECODED_MEMBERS } from '../rules/transaction-rules';
import { type ByteRange, CanonicalReader, NO_RANGE } from './canonical-reader';
import { type Destination, type Leg, maxLegsOf, type Send, type Source, type SplitRequest } from './split';
import { digestOf, Field, isAmount } from './split-codec';

const UUID_TEXT_LENGTH = 36;
const MAX_CODE = 2 ** 32 - 1;
/**
 * Maximum size of a request on the fast path. It is limited because a cached share may keep the whole text of its
 * request in memory.
 */
const MAX_REQUEST_BYTES = 2_048;

/** A source or destination, with the position of its account's name. */
type Stored<Party> = Party & { readonly name: ByteRange };

interface StoredOrder extends Send {
  readonly sources: readonly Stored<Source>[];
  readonly destinations: readonly Stored<Destination>[];
}

/** A canonically encoded send with few legs and only ASCII text, and without labels, conditions or other partitions. */
export interface StoredSend extends SplitRequest {
  readonly order: StoredOrder;
  /** Positions in the buffer that the send was read from. `compared` contains the fields that the digest covers. */
  readonly ranges: Readonly<Record<'id' | 'ledger' | 'metadata' | 'compared', ByteRange>>;
}

/** Returns the text of a range, or undefined if it is empty. */
type TextOf = (range: ByteRange) => string | undefined;

export function isStoredSend(request: SplitRequest): request is StoredSend {
  return 'ranges' in request;
}

/** Reads a send for the fast path. Returns undefined for any other request, whether valid or not. */
export function readStoredSend(bytes: Buffer, start: number, end: number): StoredSend | undefined {
  if (end - start > MAX_REQUEST_BYTES) return undefined;
  // Slicing one string is much cheaper than a call into C++ for each field.
  const text = bytes.toString('latin1', start, end);
  const textOf: TextOf = ({ start: at, length }) =>
    length === 0 ? undefined : text.slice(at - start, at - start + length);
  const reader = new CanonicalReader(bytes, start, end);
  const idRange = reader.ascii(Field.ID);
  const amount = textOf(reader.ascii(Field.AMOUNT));
  const code = reader.number(Field.CODE, MAX_CODE);
  const userData = reader.number(Field.USER_DATA);
  const metadata = reader.range(Field.METADATA);
  const effectiveTime = reader.number(Field.EFFECTIVE_TIME);
  const order = readOrder(reader, textOf);
  const compared = { start, length: reader.at - start };
  const ledger = reader.ascii(Field.LEDGER);
  const mayWait = reader.number(Field.MAY_WAIT) !== 0;
  const listsRefusal = reader.number(Field.LISTS_REFUSAL) !== 0;
  if (order === undefined || !reader.isAtEnd || maxLegsOf(order) > DECODED_MEMBERS) return undefined;
  const id = canonicalId(textOf(idRange) ?? '');
  if (id === undefined || amount === '0' || !isAmount(amount)) return undefined;
  return {
    id,
    order,
    amount,
    code,
    ledger: textOf(ledger) ?? '',
    userData: userData === 0 ? 0n : BigInt(userData),
    metadata: copyOf(bytes, metadata.start, metadata.start + metadata.length),
    effectiveTime: effectiveTime || undefined,
    labels: undefined,
    conditions: [],
    mayWait: mayWait || undefined,
    listsRefusal: listsRefusal || undefined,
    ranges: { id: idRange, ledger, metadata, compared },
  };
}

/** Parses an id. Returns undefined unless the text is already in the canonical form that `formatId` returns. */
function canonicalId(text: string): TransferId | undefined {
  const id = normaliseId(text);
  return id?.kind !== 'uuid' || (text.length === UUID_TEXT_LENGTH && text === text.toLowerCase()) ? id : undefined;
}

function readOrder(reader: CanonicalReader, textOf: TextOf): StoredOrder | undefined {
  const sources: Stored<Source>[] = [];
  for (let item = reader.message(Field.SOURCES); item; item = reader.message(Field.SOURCES)) {
    const name = item.ascii(1);
    const account = textOf(name);
    const max = textOf(item.ascii(2));
    if (account === undefined || !item.isAtEnd || !isAmount(max)) return undefined;
    sources.push({ account, max, name });
  }
  const destinations: Stored<Destination>[] = [];
  for (let item = reader.message(Field.DESTINATIONS); item; item = reader.message(Field.DESTINATIONS)) {
    const name = item.ascii(1);
    const account = textOf(name);
    const amount = textOf(item.ascii(2));
    const share = amount === undefined ? textOf(item.ascii(3)) : undefined;
    if (account === undefined || (amount ?? share) === undefined || !item.isAtEnd || !isAmount(amount))
      return undefined;
    destinations.push({ account, amount, share, name });
  }
  if (sources.length === 0 || destinations.length === 0) return undefined;
  const isPending = reader.number(Field.PENDING, 1) === 1;
  return { action: 'send', sources, destinations, isPending, timeoutMs: reader.number(Field.TIMEOUT_MS) };
}

/** Returns the same digest as `requestDigest(send)`. `bytes` is the buffer that the send was read from. */
export function storedDigest({ ranges: { compared } }: StoredSend, bytes: Buffer): Buffer {
  return digestOf(new Uint8Array(bytes.buffer, bytes.byteOffset + compared.start, compared.length));
}

/**
 * Fills in `fields` as if the leg's command had been decoded, except for the leg's id and its position in the
 * transaction.
 * @param fields must have been cleared, with the buffer that the send was read from as their source
 * @param transaction the send's id
 */
export function setLegFields(fields: TransferFields, send: StoredSend, transaction: IdFields, leg: Leg): void {
  const { order, ranges } = send;
  const debit = order.sources[leg.selector >>> 8]?.name ?? NO_RANGE;
  const credit = order.destinations[leg.selector % 256]?.name ?? NO_RANGE;
  fields.debit.nameStart = debit.start;
  fields.debit.nameLength = debit.length;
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
  if (send.id.kind === 'text') {
    fields.group.textStart = ranges.id.start;
    fields.group.textLength = ranges.id.length;
  }
}
