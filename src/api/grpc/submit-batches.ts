/**
 * `ledger.v1.Ledger.SubmitBatches`, the bulk path: several batches in flight, answered in order. Packed rows go into the log as
 * the bytes that were received. A failed batch gets an error response, and the stream goes on.
 */
import { type ServerDuplexStream } from '@grpc/grpc-js';
import { DONE_WORD, OUTCOME_ROW_BYTES, OUTCOME_ROW_WORDS, OutcomeFlag } from '../../ledger/commands/outcome-row';
import { PACKED_ROW_BYTES, rowWithoutTime, validateRows } from '../../ledger/commands/packed-rows';
import { wordsOf } from '../../ledger/commands/words';
import { TransferFlag } from '../../ledger/commands/transfer-fields';
import {
  type RowAmount,
  type RowResult,
  type SubmitBatchRequest,
  type SubmitBatchResponse,
} from '../../proto/ledger-v1';
import { type Int64 } from '../../proto/log-v1';
import { type Oversized } from '../../proto/oversized';
import { type CallContext } from '../call-context';
import { type CallTrace, type CallTracer, traced } from '../call-trace';
import { type Fault, faultOfResult, invalid, refusalInfo } from '../errors';
import { checkBytes } from '../submit-items';
import { transferBatch } from '../transfer-batch';
import { type Door } from './door';
import { DuplexSession } from './duplex-session';
import { transferResult } from './ledger-codec';
import { faultOfUndecoded } from './undecoded-request';

/** Byte offset of the flags in a packed row. */
const FLAGS_AT = 60;

type Response = SubmitBatchResponse<Int64>;
type Call = ServerDuplexStream<SubmitBatchRequest, Response>;

export function submitBatches(door: Door): (call: Call) => void {
  return (call) => new BatchSession(door, call, 'SubmitBatches').serve();
}

class BatchSession extends DuplexSession<SubmitBatchRequest, Response> {
  /** Responses to the batches in flight, in request order. These promises never reject. */
  private readonly answers: Promise<Response>[] = [];

  protected take(request: SubmitBatchRequest): void {
    const trace = this.door.tracer && this.traceOf(this.door.tracer, request);
    const context = this.door.contextOf(this.call, this.door.stepBudget(this.call), trace);
    const submitted = trace
      ? traced(trace, () => submitBatch(this.door, request, context))
      : submitBatch(this.door, request, context);
    this.answers.push(submitted.catch((error: unknown) => failed(request, this.door.fault(error, 'SubmitBatches'))));
  }

  protected override takeOversized(request: Oversized): void {
    const rest = request.rest() as SubmitBatchRequest | undefined;
    const fault = faultOfUndecoded(request);
    if (rest === undefined) throw fault;
    const count = request.excess.field === 'transfers' ? request.excess.size : undefined;
    this.answers.push(Promise.resolve({ ...failed(rest, fault), ...(count !== undefined && { count }) }));
  }

  /** A batch may combine transfers from several callers, so it can have several trace parents. */
  private traceOf(tracer: CallTracer, { traceparents }: SubmitBatchRequest): CallTrace | undefined {
    if (traceparents.length === 0) return undefined;
    return tracer.begin(this.call.getPath().slice(1), traceparents);
  }

  protected isFull(): boolean {
    return this.answers.length >= this.door.limits.batchesInFlight;
  }

  protected async answerNext(): Promise<boolean> {
    const next = this.answers[0];
    if (next === undefined) return false;
    await this.write(await next);
    void this.answers.shift();
    this.resumeUnlessFull();
    return true;
  }
}

async function submitBatch(door: Door, request: SubmitBatchRequest, context: CallContext): Promise<Response> {
  if (request.rows.length > 0 && request.transfers.length > 0) {
    throw invalid('rows', 'BATCH_AMBIGUOUS', 'A batch has rows or transfers, not both.');
  }
  return request.transfers.length > 0 ? submitMessages(door, request, context) : submitRows(door, request, context);
}

async function submitMessages(door: Door, request: SubmitBatchRequest, context: CallContext): Promise<Response> {
  const { port, limits } = door;
  const count = request.transfers.length;
  if (count > limits.batchItems) throw invalid('transfers', 'BATCH_TOO_LARGE', tooMany(count, limits.batchItems));
  const { commands } = transferBatch(request.transfers, port.ledger);
  const { outcomes, committed, position } = await door.transfers.submit(commands, 'transfers', context);
  return {
    sequence: request.sequence,
    count,
    base_offset: committed?.baseOffset ?? -1,
    timestamp: committed?.time ?? 0,
    results: outcomes.map(transferResult),
    token: position.token,
    error: null,
    refused: [],
    repeats: [],
    amounts: [],
  };
}

async function submitRows(door: Door, request: SubmitBatchRequest, context: CallContext): Promise<Response> {
  const { rows } = request;
  const count = rows.length / PACKED_ROW_BYTES;
  if (count > door.limits.batchItems) throw invalid('rows', 'BATCH_TOO_LARGE', tooMany(count, door.limits.batchItems));
  const fault = validateRows(rows) ?? (door.port.ledger.dedupAgeMs() > 0 ? rowWithoutTime(rows) : undefined);
  if (fault !== undefined) {
    const info = refusalInfo(fault.error);
    const where = fault.row === undefined ? '' : `Row ${fault.row}: `;
    throw faultOfResult(info, fault.row === undefined ? 'rows' : `rows[${fault.row}]`, where + info.message);
  }
  checkBytes(rows.length, door.limits, 'rows');
  const committed = await door.transfers.submitRows(rows, count, context);
  return {
    ...EMPTY,
    ...sortRows(committed.outcomes),
    amounts: balancedAmounts(rows, committed.outcomes),
    sequence: request.sequence,
    count,
    base_offset: committed.baseOffset,
    timestamp: committed.time,
    token: committed.token,
  };
}

const EMPTY: Response = {
  sequence: 0,
  refused: [],
  count: 0,
  base_offset: -1,
  timestamp: 0,
  results: [],
  token: '',
  error: null,
  repeats: [],
  amounts: [],
};

function failed(request: SubmitBatchRequest, fault: Fault): Response {
  const error = {
    code: fault.grpcStatus,
    reason: fault.reason,
    message: fault.message,
    retry_after_ms: fault.retryAfterMs ?? 0,
  };
  const count = request.transfers.length + Math.floor(request.rows.length / PACKED_ROW_BYTES);
  return { ...EMPTY, sequence: request.sequence, count, error };
}

function tooMany(count: number, limit: number): string {
  return `The batch has ${Math.floor(count)} items; at most ${limit} are allowed.`;
}

/** Collects the refused and replayed rows. New successful rows, the vast majority, cost one comparison each. */
function sortRows(outcomes: Buffer): { refused: RowResult<Int64>[]; repeats: RowResult<Int64>[] } {
  const refused: RowResult<Int64>[] = [];
  const repeats: RowResult<Int64>[] = [];
  const words = wordsOf(outcomes, outcomes.length);
  for (let row = 0; row < words.length / OUTCOME_ROW_WORDS; row++) {
    if (words[row * OUTCOME_ROW_WORDS] === DONE_WORD) continue;
    const at = row * OUTCOME_ROW_BYTES;
    const result = outcomes.readUInt8(at);
    const replayed = (outcomes.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0;
    if (result === 0 && !replayed) continue;
    const offset = Number(outcomes.readBigInt64LE(at + 24));
    (result === 0 ? repeats : refused).push({ row, result, replayed, offset });
  }
  return { refused, repeats };
}

/** The amounts that balancing rows moved; the caller only knows the upper bound it asked for. */
function balancedAmounts(rows: Buffer, outcomes: Buffer): RowAmount[] {
  const amounts: RowAmount[] = [];
  for (let at = 0, row = 0; at < rows.length; at += PACKED_ROW_BYTES, row++) {
    if ((rows[at + FLAGS_AT]! & TransferFlag.BALANCING) === 0) continue;
    const outcome = OUTCOME_ROW_BYTES * row;
    if (outcomes.readUInt8(outcome) !== 0) continue;
    amounts.push({ row, amount: Buffer.from(outcomes.subarray(outcome + 32, outcome + 48)) });
  }
  return amounts;
}
