/** The log format of the steps of cross-partition transfers. */
import {
  CheckCrossingField,
  DecideCrossingField as Decide,
  LogRecordField,
  ProposalField,
  ReserveCrossingField as Reserve,
  ResolveCrossingField,
  StartCrossingField as Start,
  WIRE_TYPES,
} from '../../proto/generated/fields-v1';
import { u128FromBytes, u128ToBytes } from '../commands/amounts';
import {
  type CrossTransferRequest,
  type DecideCrossTransferCommand,
  type Encoded,
  type EncodedStep,
  type MultiPayerTransaction,
  type ProposalRef,
  type ReserveCrossTransferCommand,
  type StartCrossTransferCommand,
} from '../commands/commands';
import { MAX_CONDITIONS, decodeConditions, encodeConditions } from '../commands/conditions';
import {
  MALFORMED,
  balanceLimit,
  blob,
  bool,
  commandCodec,
  convertedField,
  decodeOffsets,
  encodeOffsets,
  optional,
  optionalBytes,
  plusOne,
  recordCodec,
  safeUint,
  storedIn,
  text,
} from './message-codec';
import { MessageFields } from './message-fields';
import { decodeThreeStepReservation, decodeThreeStepStart } from './three-step-codec';
import { ResultCode, isResultCode } from '../commands/result-codes';
import {
  type Writable,
  decodeTransferCommand,
  decodeWithParties,
  encodeTransfer,
  writeMinor,
  writeTransfer,
} from './transfer-command-codec';
import { WireReader, WireType, type WireWriter } from './wire';

/** Sharing these is safe, because decoding is synchronous and keeps no reference to them. */
const scratch = { reader: new WireReader(), step: new MessageFields() };

const DIGEST_BYTES = 32;

const PROPOSAL_CODEC = recordCodec<ProposalRef>(ProposalField, {
  partition: safeUint,
  start: safeUint,
  oldest: safeUint,
  subject: text,
});

function writeNestedTransfer(out: WireWriter, field: number, transfer: CrossTransferRequest | Buffer): void {
  if (transfer instanceof Uint8Array) out.message(field, transfer);
  else out.nested(field, writeTransfer, transfer);
}

/** Start steps and reserve steps both have an allowance, with the same field number. */
type WithAllowance = Pick<ReserveCrossTransferCommand, 'allowance'>;

function writeAllowance(out: WireWriter, { allowance }: WithAllowance): void {
  if (allowance !== undefined) out.bytes(Start.ALLOWANCE_MINOR, u128ToBytes(allowance));
}

/** Reads the allowance into `command`. Returns false if the field is malformed. */
function readAllowance(message: MessageFields, command: Writable<WithAllowance>): boolean {
  const allowance = message.bytes(Start.ALLOWANCE_MINOR);
  if (allowance.length === 16) command.allowance = u128FromBytes(allowance);
  return allowance.length === 0 || allowance.length === 16;
}

export function writeCrossTransferCommand(
  out: WireWriter,
  command: StartCrossTransferCommand | ReserveCrossTransferCommand | DecideCrossTransferCommand | EncodedStep,
): void {
  if (command.kind === 'start_crossing') {
    writeNestedTransfer(out, Start.TRANSFER, command.transfer);
    out.uint(Start.FROM, command.from);
    out.uint(Start.TO, command.to);
    out.uint(Start.REVERSED, command.reversed ?? 0);
    if (command.multiPayer) out.bytes(Start.GROUP_DIGEST, command.multiPayer.digest);
    if (command.multiPayer?.proposal) out.message(Start.PROPOSAL, PROPOSAL_CODEC.encode(command.multiPayer.proposal));
    if (command.transactionDigest) out.bytes(Start.TRANSACTION_DIGEST, command.transactionDigest);
    out.uint(Start.PAYEE_REFUSAL, command.payeeRefusal ?? 0);
    out.bool(Start.PLAIN, command.isThreeStep === true);
    out.uint(Start.START, command.start ?? 0);
    out.bool(Start.IS_TENTATIVE, command.isTentative === true);
    writeAllowance(out, command);
    if (command.follows !== undefined) out.uint(Start.FOLLOWS, command.follows + 1);
    out.bool(Start.IS_CANCELLED, command.isCancelled === true);
    out.bool(Start.IS_ORDERED, command.isOrdered === true);
    out.bool(Start.IS_LOCAL, command.isLocal === true);
    out.bool(Start.IS_RETRY, command.isRetry === true);
    if (command.available !== undefined) out.bytes(Start.AVAILABLE_MINOR, u128ToBytes(command.available));
    out.uint(Start.PAYEE_LEDGER, command.payeeLedger ?? 0);
    if (command.payeeAllowance !== undefined)
      out.bytes(Start.PAYEE_ALLOWANCE_MINOR, u128ToBytes(command.payeeAllowance));
    out.bool(Start.IS_COMPUTED, command.isComputed === true);
  } else if (command.kind === 'decide_crossing') {
    out.uint(Decide.START, command.start);
    out.uint(Decide.RESULT, command.result);
    out.bool(Decide.FINISHES, command.finishes === true);
    out.bool(Decide.COUNTS_ONCE, command.countsOnce === true);
    out.bool(Decide.KEEPS_ID_FREE, command.keepsIdFree === true);
    out.bool(Decide.NAMES_TRANSACTION, command.namesTransaction === true);
    out.uint(Decide.FAILED_CONDITION, command.failedCondition ?? 0);
  } else {
    out.uint(Reserve.FROM, command.from);
    out.uint(Reserve.START, command.start);
    out.uint(Reserve.OLDEST, command.oldest);
    out.uint(Reserve.TO, command.to);
    writeNestedTransfer(out, Reserve.TRANSFER, command.transfer);
    out.string(Reserve.LEDGER, command.ledger);
    out.uint(Reserve.SCALE, command.scale);
    writeMinor(out, Reserve.AMOUNT_MINOR, command.amount);
    out.string(Reserve.SUBJECT, command.subject);
    out.bool(Reserve.SETTLES, command.settles === true);
    out.uint(Reserve.TIME, command.time ?? 0);
    writeAllowance(out, command);
  }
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
  const decodedStep = isStart
    ? decodeThreeStepStart(bytes, start, end)
    : Buffer.isBuffer(bytes) && decodeThreeStepReservation(bytes, start, end);
  if (decodedStep) return decodedStep;
  const { step: message } = scratch;
  if (isStart)
    return message.read(bytes, start, end, WIRE_TYPES.StartCrossing) ? decodeStartCrossTransfer(message) : undefined;
  return message.read(bytes, start, end, WIRE_TYPES.ReserveCrossing) ? decodeReserveCrossTransfer(message) : undefined;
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
  const transfer = message.bytes(Start.TRANSFER);
  const [from, to, reversed] = [message.number(Start.FROM), message.number(Start.TO), message.number(Start.REVERSED)];
  if (!message.areSafeIntegers(Start.FROM, Start.TO, Start.REVERSED, Start.START)) return undefined;
  const multiPayer = decodeMultiPayerTransaction(
    message.bytes(Start.GROUP_DIGEST),
    message.has(Start.PROPOSAL) ? message.bytes(Start.PROPOSAL) : undefined,
  );
  const [transactionDigest, payeeRefusal] = [
    message.bytes(Start.TRANSACTION_DIGEST),
    message.number(Start.PAYEE_REFUSAL),
  ];
  const isDigestValid = transactionDigest.length === 0 || transactionDigest.length === DIGEST_BYTES;
  if (multiPayer === 'malformed' || !isDigestValid || !isResultCode(payeeRefusal)) return undefined;
  const command: Writable<Encoded<StartCrossTransferCommand>> = { kind: 'start_crossing', transfer, from, to };
  if (reversed !== 0) command.reversed = reversed;
  if (message.number(Start.PLAIN) !== 0) command.isThreeStep = true;
  if (message.number(Start.START) !== 0) command.start = message.number(Start.START);
  if (multiPayer) command.multiPayer = multiPayer;
  if (transactionDigest.length > 0) command.transactionDigest = transactionDigest;
  if (payeeRefusal !== ResultCode.OK) command.payeeRefusal = payeeRefusal;
  return !message.hasFieldFrom(Start.IS_TENTATIVE) || readOptionalStartFields(message, command) ? command : undefined;
}

/** Reads the fields that only a few transfers have. Returns false if they are malformed. */
function readOptionalStartFields(
  message: MessageFields,
  command: Writable<Encoded<StartCrossTransferCommand>>,
): boolean {
  const follows = message.number(Start.FOLLOWS) - 1;
  if (follows >= 0) command.follows = follows;
  if (message.number(Start.IS_TENTATIVE) !== 0) command.isTentative = true;
  if (message.number(Start.IS_CANCELLED) !== 0) command.isCancelled = true;
  if (message.number(Start.IS_ORDERED) !== 0) command.isOrdered = true;
  if (message.number(Start.IS_LOCAL) !== 0) command.isLocal = true;
  if (message.number(Start.IS_RETRY) !== 0) command.isRetry = true;
  if (message.number(Start.IS_COMPUTED) !== 0) command.isComputed = true;
  const [available, payeeLedger] = [message.bytes(Start.AVAILABLE_MINOR), message.number(Start.PAYEE_LEDGER)];
  if (available.length === 16) command.available = u128FromBytes(available);
  else if (available.length > 0) return false;
  if (payeeLedger !== 0) command.payeeLedger = payeeLedger;
  const payeeAllowance = message.bytes(Start.PAYEE_ALLOWANCE_MINOR);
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
  const proposal = PROPOSAL_CODEC.decode(bytes);
  return proposal ? { digest, proposal } : 'malformed';
}

function decodeReserveCrossTransfer(message: MessageFields): Encoded<ReserveCrossTransferCommand> | undefined {
  const transfer = message.decode(Reserve.TRANSFER, viewOf);
  const amount = message.decode(Reserve.AMOUNT_MINOR, amountIn);
  const settles = message.number(Reserve.SETTLES) !== 0;
  if (
    !message.isText(Reserve.LEDGER, Reserve.SUBJECT) ||
    !message.areSafeIntegers(Reserve.FROM, Reserve.START, Reserve.OLDEST, Reserve.TO, Reserve.SCALE, Reserve.TIME) ||
    amount === undefined
  )
    return undefined;
  const command: Writable<Encoded<ReserveCrossTransferCommand>> = {
    kind: 'reserve_crossing',
    from: message.number(Reserve.FROM),
    start: message.number(Reserve.START),
    oldest: message.number(Reserve.OLDEST),
    to: message.number(Reserve.TO),
    transfer,
    ledger: message.text(Reserve.LEDGER),
    scale: message.number(Reserve.SCALE),
    amount,
    subject: message.text(Reserve.SUBJECT),
  };
  if (message.number(Reserve.TIME) !== 0) command.time = message.number(Reserve.TIME);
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
    if (field === Decide.START) command.start = value;
    else if (field === Decide.RESULT) command.result = value;
    else if (field === Decide.FINISHES) command.finishes = flag;
    else if (field === Decide.COUNTS_ONCE) command.countsOnce = flag;
    else if (field === Decide.KEEPS_ID_FREE) command.keepsIdFree = flag;
    else if (field === Decide.NAMES_TRANSACTION) command.namesTransaction = flag;
    else if (field === Decide.FAILED_CONDITION && value <= MAX_CONDITIONS) command.failedCondition = value;
    else return undefined;
  }
  return reader.malformed || !Number.isSafeInteger(command.start) ? undefined : command;
}

function decodeCrossTransferRequest(bytes: Buffer, start: number, end: number): CrossTransferRequest | undefined {
  const command = decodeTransferCommand(bytes, start, end);
  if (command?.debit === undefined || command.credit === undefined) return undefined;
  return command as CrossTransferRequest;
}

const ORIGIN_FIELDS = { from: safeUint, start: safeUint, oldest: safeUint };
const unsignedAmount = convertedField(blob, u128ToBytes, (bytes) => amountIn(bytes, 0, bytes.length) ?? MALFORMED);
const signedAmount = convertedField(
  balanceLimit,
  (change: bigint): bigint | undefined => change,
  (change) => change ?? MALFORMED,
);

export const SETTLE_CROSSING_CODEC = commandCodec('settle_crossing', {
  ...ORIGIN_FIELDS,
  posts: bool,
  countsOnce: optional(bool, false),
  hold: plusOne(safeUint),
});

export const RESOLVE_CROSSING_CODEC = commandCodec('resolve_crossing', {
  ...ORIGIN_FIELDS,
  hold: safeUint,
  amount: storedIn(ResolveCrossingField.AMOUNT_MINOR, unsignedAmount),
  transfer: optionalBytes(encodeTransfer, (bytes) => decodeCrossTransferRequest(bytes, 0, bytes.length) ?? MALFORMED),
  subject: text,
  time: optional(safeUint, 0),
});

export const FINISH_CROSSINGS_CODEC = commandCodec('finish_crossings', {
  starts: convertedField(blob, encodeOffsets, (bytes) => decodeOffsets(bytes) ?? MALFORMED),
});

export const CHECK_CROSSING_CODEC = commandCodec('check_crossing', {
  condition: convertedField(
    blob,
    (condition) => encodeConditions([condition]),
    (bytes) => {
      const [condition, ...others] = decodeConditions(bytes) ?? [];
      return condition && others.length === 0 ? condition : MALFORMED;
    },
  ),
  change: storedIn(CheckCrossingField.CHANGE_MINOR, signedAmount),
  transaction: text,
  from: safeUint,
  start: safeUint,
  to: safeUint,
});
