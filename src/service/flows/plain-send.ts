/**
 * Rewrites the most common sends directly from the bytes of a request into log records, without creating a message or
 * a string for any name. It declines anything unusual or invalid, which send.ts then handles. A test with random requests
 * checks that both produce the same records.
 */
import { amountErrorAt, normaliseAmount } from '../../ledger/commands/amounts';
import { LogRecordField } from '../../ledger/commands/command-codec';
import { idDeriver } from '../../ledger/commands/derived-id';
import { hasTimestamp } from '../../ledger/commands/id-time';
import { NAME_MAX_BYTES } from '../../ledger/commands/identifiers';
import { isPlausibleMicros } from '../../ledger/commands/time-numbers';
import { WireWriter } from '../../ledger/commands/wire';
import { type LedgerReader, type LedgerView } from '../../ledger/reader';
import { METADATA_MAX_BYTES } from '../../ledger/rules/account-rules';
import { MAX_TIMEOUT_MS } from '../../ledger/rules/transfer-validator';
import { type ByteRange, canonicalId, CanonicalReader, textIn } from '../../ledger/splits/canonical-reader';
import { parseShare, REMAINING, weightsOf } from '../../ledger/splits/shares';
import { MAX_DESTINATIONS, MAX_SOURCES } from '../../ledger/splits/split';
import { Field, writeSplitPosition } from '../../ledger/splits/split-codec';
import { sameBytes } from '../../ledger/tables/byte-arena';

/** The numbers of the fields of `ledger.v1.SendRequest` that a plain send may have. */
const Request = {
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
const SPLIT_REQUEST = 4;
const MAX_CODE = 2 ** 32 - 1;
/** An estimate of the bytes that each record needs beyond those of the request. */
const RECORD_OVERHEAD_BYTES = 48;

/** A source or a destination. Requests and records use the same field numbers for them. */
interface Party {
  readonly name: ByteRange;
  /** The maximum of a source, or the fixed amount of a destination. */
  readonly amount: string | undefined;
  /** A destination's share, in its stored form. */
  readonly share: string | undefined;
}

/** A valid send. All ranges refer to `request`. */
export class PlainSend {
  constructor(
    readonly request: Buffer,
    readonly id: ByteRange,
    readonly sources: readonly Party[],
    readonly destinations: readonly Party[],
    readonly legIds: readonly Buffer[],
    /** The log records, each preceded by its length. */
    readonly records: Buffer,
  ) {}

  get count(): number {
    return this.legIds.length;
  }
}

/**
 * Reads a send directly from the bytes of its request. Returns undefined unless the request is valid and plain, and its
 * ledger is known.
 * @param request from a caller that may make any transfer
 * @param state must contain all accounts
 */
export function readPlainSend(request: Buffer, state: LedgerReader): PlainSend | undefined {
  const reader = new CanonicalReader(request, 0, request.length);
  const idRange = reader.ascii(Request.ID);
  const amount = reader.text(Request.AMOUNT);
  const sources = readParties(reader, request, Request.FROM, MAX_SOURCES);
  const destinations = sources && readParties(reader, request, Request.TO, MAX_DESTINATIONS);
  if (amount === undefined || !sources || !destinations || !fitTogether(request, sources, destinations))
    return undefined;
  const isPending = reader.number(Request.PENDING, 1) === 1;
  const timeoutMs = reader.number(Request.TIMEOUT_MS, isPending ? MAX_TIMEOUT_MS : 0);
  const ledgerCode = reader.text(Request.LEDGER);
  const code = reader.number(Request.CODE, MAX_CODE);
  const userData = reader.number(Request.USER_DATA);
  const metadata = reader.range(Request.METADATA);
  const effectiveTime = reader.number(Request.EFFECTIVE_TIME);
  if (!reader.isAtEnd || metadata.length > METADATA_MAX_BYTES || !isPlausibleMicros(effectiveTime)) return undefined;
  const ledger =
    ledgerCode === undefined ? state.account(textIn(request, sources[0]!.name))?.ledger : state.ledger(ledgerCode);
  const total = ledger && storedAmount(amount, ledger);
  const id = canonicalId(request, idRange);
  if (!ledger || total === undefined || !id || (state.dedupAgeMs() > 0 && !hasTimestamp(id))) return undefined;

  const size = sources.length + destinations.length - 1;
  const derive = idDeriver(id);
  const legIds: Buffer[] = [];
  const out = new WireWriter(request.length + size * RECORD_OVERHEAD_BYTES);
  for (let index = 0; index < size; index++) {
    const legId = derive(index);
    legIds.push(legId.bytes);
    const record = out.beginRecord();
    const split = out.beginNested(LogRecordField.SPLIT);
    writeSplitPosition(out, legId, index, size);
    if (index === 0) {
      const nested = out.beginNested(SPLIT_REQUEST);
      out.range(Field.ID, request, idRange.start, idRange.length);
      out.string(Field.AMOUNT, total);
      out.uint(Field.CODE, code);
      out.uint(Field.USER_DATA, userData);
      out.range(Field.METADATA, request, metadata.start, metadata.length);
      out.uint(Field.EFFECTIVE_TIME, effectiveTime);
      if (!writeParties(out, Field.SOURCES, request, sources, ledger)) return undefined;
      if (!writeParties(out, Field.DESTINATIONS, request, destinations, ledger)) return undefined;
      out.bool(Field.PENDING, isPending);
      out.uint(Field.TIMEOUT_MS, timeoutMs);
      out.string(Field.LEDGER, ledger.code);
      out.bool(Field.LISTS_REFUSAL, true);
      out.endNested(nested);
    }
    out.endNested(split);
    out.endRecord(record);
  }
  return new PlainSend(request, idRange, sources, destinations, legIds, out.finish());
}

/** Reads the sources or destinations of a send. Returns undefined unless there are 1 to `limit` and all are plain. */
function readParties(reader: CanonicalReader, request: Buffer, field: number, limit: number): Party[] | undefined {
  const parties: Party[] = [];
  for (let item = reader.message(field); item; item = reader.message(field)) {
    const name = item.range(1);
    const amount = item.text(2);
    const given = field === Request.TO && amount === undefined ? item.text(3) : undefined;
    const share = given === undefined || given === REMAINING ? given : parseShare(given)?.text;
    if (!item.isAtEnd || !isPlainName(request, name) || (given !== undefined && share === undefined)) return undefined;
    parties.push({ name, amount, share });
  }
  if (parties.length === 0 || parties.length > limit) return undefined;
  const { name, amount, share } = parties[0]!;
  const isOnlyDestination = field === Request.TO && parties.length === 1;
  return isOnlyDestination && (amount ?? share) === undefined ? [{ name, amount, share: REMAINING }] : parties;
}

/** Whether the name is ASCII without blanks or control characters, which needs no normalising. */
function isPlainName(request: Buffer, { start, length }: ByteRange): boolean {
  for (let at = start; at < start + length; at++) if (request[at]! <= 0x20 || request[at]! >= 0x7f) return false;
  return length > 0 && length <= NAME_MAX_BYTES;
}

/** Whether no source appears twice, every destination has an amount or a share, and the shares sum to 1. */
function fitTogether(request: Buffer, sources: readonly Party[], destinations: readonly Party[]): boolean {
  for (const source of sources) {
    for (const other of sources) if (other !== source && haveSameName(request, source, other)) return false;
    for (const other of destinations) if (haveSameName(request, source, other)) return false;
  }
  const shares: string[] = [];
  for (const { amount, share } of destinations) {
    if (share !== undefined) shares.push(share);
    else if (amount === undefined) return false;
  }
  return shares.length === 0 || weightsOf(shares) !== undefined;
}

function haveSameName(request: Buffer, { name: a }: Party, { name: b }: Party): boolean {
  return a.length === b.length && sameBytes(request, a.start, request, b.start, a.length);
}

/** Normalises an amount. Returns undefined unless it is a positive decimal that fits the ledger. */
function storedAmount(text: string, { scale, rounding }: LedgerView): string | undefined {
  const amount = normaliseAmount(text);
  return 'text' in amount && amountErrorAt(amount.text, scale, rounding) === undefined ? amount.text : undefined;
}

/** Writes the sources or destinations of a send. Returns false if an amount is not plain. */
function writeParties(
  out: WireWriter,
  field: number,
  request: Buffer,
  parties: readonly Party[],
  ledger: LedgerView,
): boolean {
  for (const { name, amount, share = '' } of parties) {
    const stored = amount === undefined ? '' : storedAmount(amount, ledger);
    if (stored === undefined) return false;
    const start = out.beginNested(field);
    out.range(1, request, name.start, name.length);
    out.string(2, stored);
    out.string(3, share);
    out.endNested(start);
  }
  return true;
}
