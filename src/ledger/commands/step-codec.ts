/** The log format of the steps of cross-partition transfers. */
import { u128FromBytes, u128ToBytes } from './amounts';
import {
  type CrossTransferCommand,
  type CrossTransferRequest,
  type DecideCrossTransferCommand,
  type Encoded,
  type EncodedStep,
  type MultiPayerTransaction,
  type ReserveCrossTransferCommand,
  type ResolveCrossTransferCommand,
  type SettleCrossTransferCommand,
  type StartCrossTransferCommand,
} from './commands';
import { MAX_CONDITIONS, decodeConditions, encodeConditions } from './conditions';
import {
  MALFORMED,
  balanceLimit,
  blob,
  commandCodec,
  convertedField,
  decodeOffsets,
  encodeOffsets,
  safeUint,
  text,
} from './message-codec';
import { MessageFields } from './message-fields';
import { decodePlainReservation, decodePlainStart } from './plain-step-codec';
import { FIELD_ADDED_IN_RULES_4, LogRecordField } from './record-fields';
import { ResultCode, isResultCode } from './result-codes';
import {
  type Writable,
  decodeTransferCommand,
  decodeWithParties,
  writeMinor,
  writeTransfer,
} from './transfer-command-codec';
import { WireReader, WireType, WireWriter } from './wire';

/** Sharing these is safe, because decoding is synchronous and keeps no reference to them. */
const scratch = { reader: new WireReader(), step: new MessageFields() };

/** Field numbers of the options that make the transfers of a cross-partition transaction start in order. */
const OrderField = { TENTATIVE: 100, ALLOWANCE: 101, FOLLOWS: 102, CANCELLED: 103, ORDERED: 104 } as const;

const StartField = {
  LOCAL: 105,
  RETRY: 106,
  AVAILABLE: 107,
  PAYEE_LEDGER: 108,
  PAYEE_ALLOWANCE: 109,
  COMPUTED: 111,
} as const;

const DecideField = { KEEPS_ID_FREE: 100, NAMES_TRANSACTION: 101, FAILED_CONDITION: 102 } as const;

const START_TYPES = `${'bnnnbbbnnn'.padEnd(99, '-')}nbnnnnnbnb-n`;

const RESERVE_TYPES = `${'nnnnbbnbbnn'.padEnd(100, '-')}b`;

const DIGEST_BYTES = 32;

function writeMultiPayerTransaction(out: WireWriter, { digest, proposal }: MultiPayerTransaction): void {
  out.bytes(5, digest);
  if (proposal === undefined) return;
  const proposalMessage = new WireWriter();
  proposalMessage.uint(1, proposal.partition);
  proposalMessage.uint(2, proposal.start);
  proposalMessage.uint(3, proposal.oldest);
  proposalMessage.string(4, proposal.subject);
  out.message(6, proposalMessage.finish());
}

function writeNestedTransfer(out: WireWriter, field: number, transfer: CrossTransferRequest | Buffer): void {
  if (transfer instanceof Uint8Array) out.message(field, transfer);
  else out.nested(field, writeTransfer, transfer);
}

/** Start steps and reserve steps both have an allowance. */
type WithAllowance = Pick<ReserveCrossTransferCommand, 'allowance'>;

function writeAllowance(out: WireWriter, { allowance }: WithAllowance): void {
  if (allowance !== undefined) out.bytes(OrderField.ALLOWANCE, u128ToBytes(allowance));
}

/** Reads the allowance into `command`. Returns false if the field is malformed. */
function readAllowance(message: MessageFields, command: Writable<WithAllowance>): boolean {
  const allowance = message.bytes(OrderField.ALLOWANCE);
  if (allowance.length === 16) command.allowance = u128FromBytes(allowance);
  return allowance.length === 0 || allowance.length === 16;
}

export function writeCrossTransferCommand(
  out: WireWriter,
  command: Exclude<CrossTransferCommand, { kind: 'check_crossing' | 'finish_crossings' }> | EncodedStep,
): void {
  if (command.kind === 'start_crossing') {
    writeNestedTransfer(out, 1, command.transfer);
    out.uint(2, command.from);
    out.uint(3, command.to);
    out.uint(4, command.reversed ?? 0);
    if (command.multiPayer) writeMultiPayerTransaction(out, command.multiPayer);
    if (command.transactionDigest) out.bytes(7, command.transactionDigest);
    out.uint(8, command.payeeRefusal ?? 0);
    out.bool(9, command.isPlain === true);
    out.uint(10, command.start ?? 0);
    out.bool(OrderField.TENTATIVE, command.isTentative === true);
    writeAllowance(out, command);
    if (command.follows !== undefined) out.uint(OrderField.FOLLOWS, command.follows + 1);
    out.bool(OrderField.CANCELLED, command.isCancelled === true);
    out.bool(OrderField.ORDERED, command.isOrdered === true);
    out.bool(StartField.LOCAL, command.isLocal === true);
    out.bool(StartField.RETRY, command.isRetry === true);
    if (command.available !== undefined) out.bytes(StartField.AVAILABLE, u128ToBytes(command.available));
    out.uint(StartField.PAYEE_LEDGER, command.payeeLedger ?? 0);
    if (command.payeeAllowance !== undefined)
      out.bytes(StartField.PAYEE_ALLOWANCE, u128ToBytes(command.payeeAllowance));
    out.bool(StartField.COMPUTED, command.isComputed === true);
  } else if (command.kind === 'decide_crossing') {
    out.uint(1, command.start);
    out.uint(2, command.result);
    out.bool(3, command.finishes === true);
    out.bool(4, command.countsOnce === true);
    out.bool(DecideField.KEEPS_ID_FREE, command.keepsIdFree === true);
    out.bool(DecideField.NAMES_TRANSACTION, command.namesTransaction === true);
    out.uint(DecideField.FAILED_CONDITION, command.failedCondition ?? 0);
  } else {
    out.uint(1, command.from);
    out.uint(2, command.start);
    out.uint(3, command.oldest);
    if (command.kind === 'settle_crossing') {
      out.bool(4, command.posts);
      out.bool(5, command.countsOnce === true);
      if (command.hold !== undefined) out.uint(FIELD_ADDED_IN_RULES_4, command.hold + 1);
    } else if (command.kind === 'resolve_crossing') {
      out.uint(4, command.hold);
      out.bytes(5, u128ToBytes(command.amount));
      if (command.transfer) out.nested(6, writeTransfer, command.transfer);
      out.string(7, command.subject);
      out.uint(8, command.time ?? 0);
    } else {
      out.uint(4, command.to);
      writeNestedTransfer(out, 5, command.transfer);
      out.string(6, command.ledger);
      out.uint(7, command.scale);
      writeMinor(out, 8, command.amount);
      out.string(9, command.subject);
      out.bool(10, command.settles === true);
      out.uint(11, command.time ?? 0);
      writeAllowance(out, command);
    }
  }
}

function decodeOrigin(message: MessageFields): Pick<SettleCrossTransferCommand, 'from' | 'start' | 'oldest'> {
  return { from: message.number(1), start: message.number(2), oldest: message.number(3) };
}

/**
 * Decodes a `start_crossing` or `reserve_crossing` step, but leaves the step's transfer encoded. The transfer is not
 * checked. The transfer of a start is a copy, because the state keeps it; that of a reservation shares memory with
 * `bytes`. Returns undefined if any other field is malformed.
 */
export function decodeEncodedStep(
  field: number,
  bytes: Uint8Array,
  start: number,
  end: number,
): EncodedStep | undefined {
  const isStart = field === LogRecordField.START_CROSSING;
  const plainStep = isStart
    ? decodePlainStart(bytes, start, end)
    : Buffer.isBuffer(bytes) && decodePlainReservation(bytes, start, end);
  if (plainStep) return plainStep;
  const { step: message } = scratch;
  if (isStart) return message.read(bytes, start, end, START_TYPES) ? decodeStartCrossTransfer(message) : undefined;
  return message.read(bytes, start, end, RESERVE_TYPES) ? decodeReserveCrossTransfer(message) : undefined;
}

export function withDecodedTransfer(
  step: EncodedStep | undefined,
): StartCrossTransferCommand | ReserveCrossTransferCommand | undefined {
  const transfer = step && transferOfStep(step);
  if (!step || !transfer) return undefined;
  const command: Writable<StartCrossTransferCommand | ReserveCrossTransferCommand> = { ...step, transfer };
  // Protobuf omits a field whose value is 0, so a reversal without this field refers to offset 0.
  if (command.kind === 'start_crossing' && transfer.kind === 'refer' && transfer.action === 'reverse')
    command.reversed ??= 0;
  return command;
}

function transferOfStep(step: EncodedStep): CrossTransferRequest | undefined {
  const { transfer } = step;
  return step.kind === 'start_crossing' && step.isLocal === true
    ? decodeWithParties(transfer)
    : decodeCrossTransferRequest(transfer, 0, transfer.length);
}

function viewOf(bytes: Buffer, start: number, end: number): Buffer {
  return bytes.subarray(start, end);
}

function amountIn(bytes: Buffer, start: number, end: number): bigint | undefined {
  return end - start === 16 ? u128FromBytes(bytes, start) : undefined;
}

function decodeStartCrossTransfer(message: MessageFields): Encoded<StartCrossTransferCommand> | undefined {
  const transfer = message.bytes(1);
  const [from, to, reversed] = [message.number(2), message.number(3), message.number(4)];
  if (!message.areSafeIntegers(2, 3, 4, 10)) return undefined;
  const multiPayer = decodeMultiPayerTransaction(message.bytes(5), message.has(6) ? message.bytes(6) : undefined);
  const [transactionDigest, payeeRefusal] = [message.bytes(7), message.number(8)];
  const isDigestValid = transactionDigest.length === 0 || transactionDigest.length === DIGEST_BYTES;
  if (multiPayer === 'malformed' || !isDigestValid || !isResultCode(payeeRefusal)) return undefined;
  const command: Writable<Encoded<StartCrossTransferCommand>> = { kind: 'start_crossing', transfer, from, to };
  if (reversed !== 0) command.reversed = reversed;
  if (message.number(9) !== 0) command.isPlain = true;
  if (message.number(10) !== 0) command.start = message.number(10);
  if (multiPayer) command.multiPayer = multiPayer;
  if (transactionDigest.length > 0) command.transactionDigest = transactionDigest;
  if (payeeRefusal !== ResultCode.OK) command.payeeRefusal = payeeRefusal;
  return !message.hasFieldFrom(OrderField.TENTATIVE) || readOptionalStartFields(message, command) ? command : undefined;
}

/** Reads the fields that only a few transfers have. Returns false if they are malformed. */
function readOptionalStartFields(
  message: MessageFields,
  command: Writable<Encoded<StartCrossTransferCommand>>,
): boolean {
  const follows = message.number(OrderField.FOLLOWS) - 1;
  if (follows >= 0) command.follows = follows;
  if (message.number(OrderField.TENTATIVE) !== 0) command.isTentative = true;
  if (message.number(OrderField.CANCELLED) !== 0) command.isCancelled = true;
  if (message.number(OrderField.ORDERED) !== 0) command.isOrdered = true;
  if (message.number(StartField.LOCAL) !== 0) command.isLocal = true;
  if (message.number(StartField.RETRY) !== 0) command.isRetry = true;
  if (message.number(StartField.COMPUTED) !== 0) command.isComputed = true;
  const [available, payeeLedger] = [message.bytes(StartField.AVAILABLE), message.number(StartField.PAYEE_LEDGER)];
  if (available.length === 16) command.available = u128FromBytes(available);
  else if (available.length > 0) return false;
  if (payeeLedger !== 0) command.payeeLedger = payeeLedger;
  const payeeAllowance = message.bytes(StartField.PAYEE_ALLOWANCE);
  if (payeeAllowance.length === 16) command.payeeAllowance = u128FromBytes(payeeAllowance);
  else if (payeeAllowance.length > 0) return false;
  return Number.isSafeInteger(follows) && payeeLedger < 2 ** 32 && readAllowance(message, command);
}

function decodeMultiPayerTransaction(
  digest: Buffer,
  bytes: Buffer | undefined,
): MultiPayerTransaction | 'malformed' | undefined {
  if (digest.length === 0 && bytes === undefined) return undefined;
  if (digest.length !== DIGEST_BYTES) return 'malformed';
  if (bytes === undefined) return { digest };
  const proposalMessage = new MessageFields();
  const isValidProposal =
    proposalMessage.read(bytes, 0, bytes.length, 'nnnb') &&
    proposalMessage.areSafeIntegers(1, 2, 3) &&
    proposalMessage.isText(4);
  if (!isValidProposal) return 'malformed';
  const [partition, start, oldest] = [proposalMessage.number(1), proposalMessage.number(2), proposalMessage.number(3)];
  return { digest, proposal: { partition, start, oldest, subject: proposalMessage.text(4) } };
}

function decodeReserveCrossTransfer(message: MessageFields): Encoded<ReserveCrossTransferCommand> | undefined {
  const transfer = message.decode(5, viewOf);
  const amount = message.decode(8, amountIn);
  const settles = message.number(10) !== 0;
  if (!message.isText(6, 9) || !message.areSafeIntegers(1, 2, 3, 4, 7, 11) || amount === undefined) return undefined;
  const { from, start, oldest } = decodeOrigin(message);
  const command: Writable<Encoded<ReserveCrossTransferCommand>> = {
    kind: 'reserve_crossing',
    from,
    start,
    oldest,
    to: message.number(4),
    transfer,
    ledger: message.text(6),
    scale: message.number(7),
    amount,
    subject: message.text(9),
  };
  if (message.number(11) !== 0) command.time = message.number(11);
  if (settles) command.settles = settles;
  return readAllowance(message, command) ? command : undefined;
}

/** Decodes a `decide_crossing` step. Returns undefined if it is malformed. */
export function decodeDecision(bytes: Uint8Array, start: number, end: number): DecideCrossTransferCommand | undefined {
  const { reader } = scratch;
  const command: Writable<DecideCrossTransferCommand> = {
    kind: 'decide_crossing',
    // NaN makes V8 store these fields as doubles from the beginning. If that happened only after this function was
    // optimized, the function would keep creating commands with a deprecated hidden class, and V8 would convert each one.
    start: Number.NaN,
    result: Number.NaN,
    finishes: undefined,
    countsOnce: undefined,
  };
  command.start = 0;
  command.result = ResultCode.OK;
  reader.reset(bytes, start, end);
  while (reader.next()) {
    const { field, type, value } = reader;
    const flag = value !== 0 || undefined;
    if (type !== WireType.VARINT) return undefined;
    if (field === 1) command.start = value;
    else if (field === 2) command.result = value;
    else if (field === 3) command.finishes = flag;
    else if (field === 4) command.countsOnce = flag;
    else if (field === DecideField.KEEPS_ID_FREE) command.keepsIdFree = flag;
    else if (field === DecideField.NAMES_TRANSACTION) command.namesTransaction = flag;
    else if (field === DecideField.FAILED_CONDITION && value <= MAX_CONDITIONS) command.failedCondition = value;
    else return undefined;
  }
  return reader.malformed || !Number.isSafeInteger(command.start) ? undefined : command;
}

export function decodeSettleCrossTransfer(message: MessageFields): SettleCrossTransferCommand | undefined {
  if (!message.areSafeIntegers(1, 2, 3, FIELD_ADDED_IN_RULES_4)) return undefined;
  const hold = message.number(FIELD_ADDED_IN_RULES_4) - 1;
  return {
    kind: 'settle_crossing',
    ...decodeOrigin(message),
    posts: message.number(4) !== 0,
    ...(message.number(5) !== 0 && { countsOnce: true }),
    ...(hold >= 0 && { hold }),
  };
}

export function decodeResolveCrossTransfer(message: MessageFields): ResolveCrossTransferCommand | undefined {
  const [amount, bytes] = [message.bytes(5), message.bytes(6)];
  const transfer = bytes.length === 0 ? undefined : decodeCrossTransferRequest(bytes, 0, bytes.length);
  if (!message.isText(7) || !message.areSafeIntegers(1, 2, 3, 4, 8) || amount.length !== 16) return undefined;
  if (bytes.length > 0 && !transfer) return undefined;
  const [hold, subject] = [message.number(4), message.text(7)];
  return {
    kind: 'resolve_crossing',
    ...decodeOrigin(message),
    hold,
    amount: u128FromBytes(amount),
    transfer,
    subject,
    time: message.number(8) || undefined,
  };
}

function decodeCrossTransferRequest(bytes: Buffer, start: number, end: number): CrossTransferRequest | undefined {
  const command = decodeTransferCommand(bytes, start, end);
  if (command?.debit === undefined || command.credit === undefined) return undefined;
  return command as CrossTransferRequest;
}

export const FINISH_CROSSINGS_CODEC = commandCodec('finish_crossings', 34, {
  starts: convertedField(blob(1), encodeOffsets, (bytes) => decodeOffsets(bytes) ?? MALFORMED),
});

export const CHECK_CROSSING_CODEC = commandCodec('check_crossing', 37, {
  condition: convertedField(
    blob(1),
    (condition) => encodeConditions([condition]),
    (bytes) => {
      const [condition, ...others] = decodeConditions(bytes) ?? [];
      return condition && others.length === 0 ? condition : MALFORMED;
    },
  ),
  change: convertedField(
    balanceLimit(2),
    (change: bigint): bigint | undefined => change,
    (change) => change ?? MALFORMED,
  ),
  transaction: text(3),
  from: safeUint(4),
  start: safeUint(5),
  to: safeUint(6),
});
