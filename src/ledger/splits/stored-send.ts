/**
 * A fast path for the usual send, which every node has to apply. Its digest is computed from the stored bytes, and its
 * legs refer to the names in those bytes, so nothing is encoded again. Any other request is left to split-codec.ts and
 * `legCommand`, which define the results that this file must reproduce.
 */
import { ATTRIBUTE_INDEX } from '../commands/attribute-values';
import { normaliseId, type TransferId } from '../commands/identifiers';
import { copyOf } from '../commands/message-fields';
import {
  AmountForm,
  idFieldsOf,
  IdKind,
  type IdSource,
  type TransferFields,
  TransferFlag,
} from '../commands/transfer-fields';
import { copy128, fromBigInt128, highWord, lowWord } from '../commands/words';
import { DECODED_MEMBERS } from '../rules/transaction-rules';
import { type AccountTable } from '../tables/account-table';
import { type ByteRange, canonicalId, CanonicalReader, NO_RANGE, textIn } from './canonical-reader';
import { type Destination, type Leg, maxLegsOf, type Send, type Source, type SplitRequest } from './split';
import { digestOf, Field, isAmount } from './split-codec';

const MAX_CODE = 2 ** 32 - 1;
const NO_CONDITIONS = [] as const;

/** A source or a destination. Its name is decoded only if it is needed, which it is not in a successful send. */
export class StoredParty implements Source, Destination {
  /** The result of `findIn`, which saves each leg another search. */
  handle = 0;

  constructor(
    private readonly bytes: Buffer,
    readonly name: ByteRange,
    readonly max: string | undefined,
    readonly amount: string | undefined,
    readonly share: string | undefined,
  ) {}

  get account(): string {
    return textIn(this.bytes, this.name);
  }

  /** Returns the account's handle, or 0 if it does not exist. */
  findIn(accounts: AccountTable): number {
    this.handle = accounts.findName(this.bytes, this.name.start, this.name.length);
    return this.handle;
  }
}

interface StoredOrder extends Send {
  readonly sources: readonly StoredParty[];
  readonly destinations: readonly StoredParty[];
}

/** A canonically encoded send with few legs and only ASCII text, and without labels, conditions or other partitions. */
export class StoredSend implements SplitRequest {
  readonly labels = undefined;
  readonly conditions = NO_CONDITIONS;

  /**
   * @param ranges positions in `bytes`; `compared` contains the fields that the digest covers
   * @param key the send's id
   */
  constructor(
    private readonly bytes: Buffer,
    readonly ranges: Readonly<Record<'id' | 'ledger' | 'metadata' | 'compared', ByteRange>>,
    readonly key: IdSource,
    readonly order: StoredOrder,
    readonly amount: string | undefined,
    readonly ledger: string,
    readonly code: number,
    readonly userData: bigint,
    readonly effectiveTime: number | undefined,
    readonly mayWait: boolean | undefined,
    readonly listsRefusal: boolean | undefined,
  ) {}

  get id(): TransferId {
    return normaliseId(textIn(this.bytes, this.ranges.id)) as TransferId;
  }

  get metadata(): Buffer {
    const { start, length } = this.ranges.metadata;
    return copyOf(this.bytes, start, start + length);
  }
}

/** Reads a send for the fast path. Returns undefined for any other request, whether valid or not. */
export function readStoredSend(bytes: Buffer, start: number, end: number): StoredSend | undefined {
  const reader = new CanonicalReader(bytes, start, end);
  const idRange = reader.ascii(Field.ID);
  const amount = reader.text(Field.AMOUNT);
  const code = reader.number(Field.CODE, MAX_CODE);
  const userData = reader.number(Field.USER_DATA);
  const metadata = reader.range(Field.METADATA);
  const effectiveTime = reader.number(Field.EFFECTIVE_TIME);
  const order = readOrder(reader, bytes);
  const compared = { start, length: reader.at - start };
  const ledger = reader.text(Field.LEDGER) ?? '';
  const ledgerRange = ledger === '' ? NO_RANGE : { start: reader.at - ledger.length, length: ledger.length };
  const mayWait = reader.number(Field.MAY_WAIT) !== 0;
  const listsRefusal = reader.number(Field.LISTS_REFUSAL) !== 0;
  if (order === undefined || !reader.isAtEnd || maxLegsOf(order) > DECODED_MEMBERS) return undefined;
  const id = canonicalId(bytes, idRange);
  if (id === undefined || amount === '0' || !isAmount(amount)) return undefined;
  return new StoredSend(
    bytes,
    { id: idRange, ledger: ledgerRange, metadata, compared },
    idFieldsOf(id),
    order,
    amount,
    ledger,
    code,
    userData === 0 ? 0n : BigInt(userData),
    effectiveTime || undefined,
    mayWait || undefined,
    listsRefusal || undefined,
  );
}

function readOrder(reader: CanonicalReader, bytes: Buffer): StoredOrder | undefined {
  const sources: StoredParty[] = [];
  for (let item = reader.message(Field.SOURCES); item; item = reader.message(Field.SOURCES)) {
    const name = item.ascii(1);
    const max = item.text(2);
    if (name.length === 0 || !item.isAtEnd || !isAmount(max)) return undefined;
    sources.push(new StoredParty(bytes, name, max, undefined, undefined));
  }
  const destinations: StoredParty[] = [];
  for (let item = reader.message(Field.DESTINATIONS); item; item = reader.message(Field.DESTINATIONS)) {
    const name = item.ascii(1);
    const amount = item.text(2);
    const share = amount === undefined ? item.text(3) : undefined;
    if (name.length === 0 || (amount ?? share) === undefined || !item.isAtEnd || !isAmount(amount)) return undefined;
    destinations.push(new StoredParty(bytes, name, undefined, amount, share));
  }
  if (sources.length === 0 || destinations.length === 0) return undefined;
  const isPending = reader.number(Field.PENDING, 1) === 1;
  return { action: 'send', sources, destinations, isPending, timeoutMs: reader.number(Field.TIMEOUT_MS) };
}

/** Returns `requestDigest(send)` as Latin-1 text. `bytes` is the buffer that the send was read from. */
export function storedDigest({ ranges: { compared } }: StoredSend, bytes: Buffer): string {
  return digestOf(new Uint8Array(bytes.buffer, bytes.byteOffset + compared.start, compared.length));
}

/**
 * Fills in `fields` as if the leg's command had been decoded, except for the leg's id and its position in the
 * transaction.
 * @param fields must have been cleared, with the buffer that the send was read from as their source
 */
export function setLegFields(fields: TransferFields, send: StoredSend, leg: Leg): void {
  const { order, ranges } = send;
  const transaction = send.key.id;
  const source = order.sources[leg.selector >>> 8];
  const debit = source?.name ?? NO_RANGE;
  const credit = order.destinations[leg.selector % 256]?.name ?? NO_RANGE;
  fields.debit.nameStart = debit.start;
  fields.debit.nameLength = debit.length;
  fields.debit.handleOfName = source?.handle ?? 0;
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
