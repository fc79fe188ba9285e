/**
 * The fast path for the most common sends. It rewrites the bytes of a request directly into log records, without
 * creating a message object or a string for any name. An unusual or invalid request is declined here and handled by
 * send.ts instead. A test with random requests checks that both paths produce the same records.
 */
import { amountErrorAt, normaliseAmount } from '../../ledger/commands/amounts';
import { LogRecordField } from '../../ledger/commands/command-codec';
import { writeDerivedId } from '../../ledger/commands/derived-id';
import { timeOfIdMs } from '../../ledger/commands/id-time';
import { NAME_MAX_BYTES, type TransferId } from '../../ledger/commands/identifiers';
import { isPlausibleMicros } from '../../ledger/commands/time-numbers';
import { WireWriter } from '../../ledger/commands/wire';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { METADATA_MAX_BYTES } from '../../ledger/rules/account-rules';
import { MAX_TIMEOUT_MS } from '../../ledger/rules/transfer-validator';
import { ByteRange, canonicalId, CanonicalReader } from '../../ledger/commands/canonical-reader';
import { parseShare, REMAINING, weightsOf } from '../../ledger/splits/shares';
import { Field, writeSplitPosition } from '../../ledger/splits/split-codec';
import { PartyReader, type StoredParty } from '../../ledger/splits/stored-parties';
import { sameBytes } from '../../ledger/tables/byte-arena';

/** The numbers of the fields of `ledger.v1.SendRequest` that a plain send may have. */
const RequestField = {
  ID: 1,
  AMOUNT: 2,
  FROM: 3,
  TO: 4,
  PENDING: 5,
  TIMEOUT_MS: 6,
  LEDGER: 7,
  CODE: 10,
  USER_DATA: 11,
  METADATA: 12,
  EFFECTIVE_TIME: 13,
} as const;
/** The field of `ledger.v1.Split` that contains the request. */
const SPLIT_REQUEST_FIELD = 4;
/**
 * Byte offset of the id within an encoded `ledger.v1.Split`. The id is the first field, so only its tag and length
 * precede it.
 */
const LEG_ID_OFFSET = 2;
const UUID_BYTES = 16;
const MAX_CODE = 2 ** 32 - 1;
/** Estimated number of bytes that each record needs in addition to the bytes copied from the request. */
const RECORD_OVERHEAD_BYTES = 48;

type Parties = readonly StoredParty[];

/**
 * A valid send. It is made of as few objects as possible, because the objects stay in memory until the send is
 * committed.
 */
export class PlainSend {
  /**
   * @param records the log records, each preceded by its length
   * @param ranges pairs of start and length in `request`: first for the id, then for each source and destination
   * @param legIds the start of each record's id in `records`
   */
  constructor(
    readonly request: Buffer,
    readonly records: Buffer,
    readonly sourceCount: number,
    readonly ranges: readonly number[],
    readonly legIds: readonly number[],
  ) {}

  get count(): number {
    return this.legIds.length;
  }
}

export class PlainSendReader {
  private readonly reader = new CanonicalReader();
  private readonly sourceReader = new PartyReader('sources');
  private readonly destinationReader = new PartyReader('destinations');
  private readonly legId = { kind: 'uuid', bytes: Buffer.alloc(UUID_BYTES) } as const;
  /** The fields of the current request. */
  private readonly id = new ByteRange();
  private amount = '';
  private sources: Parties = [];
  private destinations: Parties = [];
  private isPending = false;
  private timeoutMs = 0;
  private ledgerCode: string | undefined = undefined;
  private code = 0;
  private userData = 0;
  private readonly metadata = new ByteRange();
  private effectiveTime = 0;

  /**
   * Converts a request to a `PlainSend`. Returns undefined if the request is invalid or not plain, or if its ledger is
   * unknown.
   * @param request must come from a caller that may make any transfer
   * @param state must contain all accounts
   */
  read(request: Buffer, state: LedgerReader): PlainSend | undefined {
    if (!this.readFields(request)) return undefined;
    const { destinations, ledgerCode, sources } = this;
    if (!haveValidNames(sources, destinations) || !normaliseShares(destinations)) return undefined;
    const ledger = ledgerCode === undefined ? state.account(sources[0]!.account)?.ledger : state.ledger(ledgerCode);
    const amount = ledger && storedAmount(this.amount, ledger);
    if (!ledger || !amount || !normaliseAmounts(sources, ledger) || !normaliseAmounts(destinations, ledger))
      return undefined;
    this.amount = amount;
    const id = canonicalId(request, this.id);
    const timeMs = id && timeOfIdMs(id);
    if (id === undefined || (timeMs === undefined && state.dedupAgeMs() > 0)) return undefined;
    return this.encode(request, id, timeMs, ledger);
  }

  private readFields(request: Buffer): boolean {
    const { reader } = this;
    reader.reset(request, 0, request.length);
    reader.ascii(RequestField.ID, this.id);
    this.amount = reader.text(RequestField.AMOUNT) ?? '';
    const sources = this.sourceReader.read(reader, RequestField.FROM);
    const destinations = sources && this.destinationReader.read(reader, RequestField.TO);
    if (!sources || !destinations) return false;
    this.sources = sources;
    this.destinations = destinations;
    this.isPending = reader.number(RequestField.PENDING, 1) === 1;
    this.timeoutMs = reader.number(RequestField.TIMEOUT_MS, this.isPending ? MAX_TIMEOUT_MS : 0);
    this.ledgerCode = reader.text(RequestField.LEDGER);
    this.code = reader.number(RequestField.CODE, MAX_CODE);
    this.userData = reader.number(RequestField.USER_DATA);
    reader.range(RequestField.METADATA, this.metadata);
    this.effectiveTime = reader.number(RequestField.EFFECTIVE_TIME);
    return reader.isAtEnd && this.metadata.length <= METADATA_MAX_BYTES && isPlausibleMicros(this.effectiveTime);
  }

  private encode(request: Buffer, id: TransferId, timeMs: number | undefined, ledger: LedgerView): PlainSend {
    const legCount = this.sources.length + this.destinations.length - 1;
    const legIds = new Array<number>(legCount);
    const out = new WireWriter(request.length + legCount * RECORD_OVERHEAD_BYTES);
    for (let index = 0; index < legCount; index++) {
      writeDerivedId(id, timeMs, index, this.legId.bytes);
      const record = out.beginRecord();
      const split = out.beginNested(LogRecordField.SPLIT);
      const splitStart = out.length;
      writeSplitPosition(out, this.legId, index, legCount);
      if (index === 0) this.writeRequest(out, request, ledger);
      const splitBytes = out.length - splitStart;
      // `endNested` moves the message if the message's length needs more than one byte.
      out.endNested(split);
      legIds[index] = out.length - splitBytes + LEG_ID_OFFSET;
      out.endRecord(record);
    }
    return new PlainSend(request, out.finish(), this.sources.length, this.ranges(), legIds);
  }

  private writeRequest(out: WireWriter, request: Buffer, ledger: LedgerView): void {
    const start = out.beginNested(SPLIT_REQUEST_FIELD);
    out.range(Field.ID, request, this.id.start, this.id.length);
    out.string(Field.AMOUNT, this.amount);
    out.uint(Field.CODE, this.code);
    out.uint(Field.USER_DATA, this.userData);
    out.range(Field.METADATA, request, this.metadata.start, this.metadata.length);
    out.uint(Field.EFFECTIVE_TIME, this.effectiveTime);
    for (const source of this.sources) out.nested(Field.SOURCES, writeParty, source);
    for (const destination of this.destinations) out.nested(Field.DESTINATIONS, writeParty, destination);
    out.bool(Field.PENDING, this.isPending);
    out.uint(Field.TIMEOUT_MS, this.timeoutMs);
    out.string(Field.LEDGER, ledger.code);
    out.bool(Field.LISTS_REFUSAL, true);
    out.endNested(start);
  }

  private ranges(): number[] {
    const { destinations, id, sources } = this;
    const ranges = new Array<number>(2 * (1 + sources.length + destinations.length));
    for (let i = 0; 2 * i < ranges.length; i++) {
      const range = i === 0 ? id : (i <= sources.length ? sources[i - 1] : destinations[i - 1 - sources.length])!.name;
      ranges[2 * i] = range.start;
      ranges[2 * i + 1] = range.length;
    }
    return ranges;
  }
}

/** Whether all names are plain, and no source appears a second time. */
function haveValidNames(sources: Parties, destinations: Parties): boolean {
  for (const source of sources) {
    for (const other of sources) if (other !== source && haveSameName(source, other)) return false;
    for (const other of destinations) if (haveSameName(source, other)) return false;
  }
  return sources.every(hasPlainName) && destinations.every(hasPlainName);
}

/** Whether the name has no blanks or control characters, so that it needs no normalising. */
function hasPlainName({ bytes, name: { start, length } }: StoredParty): boolean {
  for (let at = start; at < start + length; at++) if (bytes[at]! <= 0x20 || bytes[at]! >= 0x7f) return false;
  return length <= NAME_MAX_BYTES;
}

function haveSameName({ bytes, name: a }: StoredParty, { name: b }: StoredParty): boolean {
  return a.length === b.length && sameBytes(bytes, a.start, bytes, b.start, a.length);
}

/**
 * Converts the shares to their stored form. Returns false if a share is invalid or missing, or if the shares do not sum
 * to 1.
 */
function normaliseShares(destinations: Parties): boolean {
  const shares: string[] = [];
  for (const destination of destinations) {
    if (destination.amount !== undefined) continue;
    const requestedShare = destination.share ?? (destinations.length === 1 ? REMAINING : '');
    destination.share = requestedShare === REMAINING ? requestedShare : parseShare(requestedShare)?.text;
    if (destination.share === undefined) return false;
    shares.push(destination.share);
  }
  return shares.length === 0 || weightsOf(shares) !== undefined;
}

/** Converts the amounts to their stored form. Returns false if any amount is not plain. */
function normaliseAmounts(parties: Parties, ledger: LedgerView): boolean {
  for (const party of parties) {
    if (party.amount === undefined) continue;
    party.amount = storedAmount(party.amount, ledger);
    if (party.amount === undefined) return false;
  }
  return true;
}

/** Normalises an amount. Returns undefined unless it is a positive decimal that fits the ledger. */
function storedAmount(text: string, { scale, rounding }: LedgerView): string | undefined {
  const amount = normaliseAmount(text);
  return 'text' in amount && amountErrorAt(amount.text, scale, rounding) === undefined ? amount.text : undefined;
}

function writeParty(out: WireWriter, { bytes, name, amount = '', share = '' }: StoredParty): void {
  out.range(1, bytes, name.start, name.length);
  out.string(2, amount);
  out.string(3, share);
}
