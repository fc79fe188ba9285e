/**
 * `ledger.v1.Ledger.SubmitBatches`, the bulk path: several batches in flight, answered in order. Packed rows go into
 * the log as the bytes that were received. A failed batch gets an error response, and the stream goes on.
 */
import { type ServerDuplexStream, type ServiceDefinition } from '@grpc/grpc-js';
import { FRESH_OK_WORD, OUTCOME_ROW_BYTES, OUTCOME_ROW_WORDS, OutcomeFlag } from '../../../ledger/records/outcome-row';
import {
  PACKED_ROW_BYTES,
  findRowWithoutTimestamp,
  validateRows,
  PACKED_FLAGS_AT,
} from '../../../ledger/codecs/packed-rows';
import { wordsOf } from '../../../ledger/codecs/words';
import { TransferFlag } from '../../../ledger/codecs/transfer-fields';
import {
  type RowAmount,
  type RowResult,
  type SubmitBatchRequest,
  type SubmitBatchResponse,
} from '../../../proto/generated/ledger-v1';
import { clientDefinition } from '../../../proto/load';
import { type Int64 } from '../../../proto/generated/log-v1';
import { type OversizedRequest } from '../../../proto/oversized';
import { type CallContext } from '../../../service/call-context';
import { failureOfCall } from '../../../service/call-failure';
import { remainingWorkMs, withoutDeadline } from '../../../service/deadline';
import { type ApiError, errorForResult, invalid, refusalInfo } from '../../../service/errors';
import { TransferTranscoder, TranscodedTransfers } from '../../../service/ledger/transcoded-transfers';
import { checkBytes } from '../../../service/ledger/submit-items';
import { transferBatch } from '../../../service/ledger/transfer-batch';
import { ledgerLanes } from '../write-lanes';
import { type GrpcApi } from '../grpc-api';
import { DuplexSession } from '../calls/duplex-session';
import { transferResult } from '../ledger-codec';
import { undecodedRequestError } from '../calls/undecoded-request';

type Response = SubmitBatchResponse<Int64>;
type Request = SubmitBatchRequest | TranscodedTransfers;
type Call = ServerDuplexStream<Request, Response>;

const decodeBatch = clientDefinition('ledger.v1.Ledger').SubmitBatches.requestDeserialize;

/**
 * Returns a copy of the ledger's service definition. The copy decodes a batch that has only plain transfers into a
 * `TranscodedTransfers` object.
 */
export function withTranscodedBatches(definition: ServiceDefinition): ServiceDefinition {
  const { SubmitBatches } = definition;
  if (!SubmitBatches) throw new Error('The .proto files define no SubmitBatches.');
  const reader = new TransferTranscoder({ transfers: 3, sequence: 1 });
  const requestDeserialize = (bytes: Buffer): unknown => {
    const transcoded = reader.read(bytes);
    return transcoded?.transaction === '' ? transcoded : SubmitBatches.requestDeserialize(bytes);
  };
  return { ...definition, SubmitBatches: { ...SubmitBatches, requestDeserialize } };
}

export function submitBatches(api: GrpcApi): (call: Call) => void {
  return (call) => new BatchSession(api, call, 'SubmitBatches').serve();
}

class BatchSession extends DuplexSession<Request, Response> {
  /** Responses to the batches in flight, in request order. These promises never reject. */
  private readonly responses: Promise<Response>[] = [];

  protected enqueue(request: Request): void {
    if (request instanceof TranscodedTransfers) this.enqueueTranscoded(request);
    else this.enqueueDecoded(request);
  }

  private enqueueTranscoded(transcoded: TranscodedTransfers): void {
    const { api, call } = this;
    const { count, request, sequence } = transcoded;
    const canUseFastPath =
      count <= api.limits.batchItems && api.batches.maySubmitTranscoded(transcoded, api.accessOf(call));
    if (!canUseFastPath) {
      this.enqueueDecoded(decodeBatch(request) as SubmitBatchRequest);
      return;
    }
    const submission = this.observe(transcoded, undefined, (context) =>
      api.batches.submitTranscoded([transcoded], context),
    );
    this.responses.push(
      submission.then(
        ({ outcomes, token, baseOffset, time }) => {
          const results = outcomes.map(transferResult);
          return { ...EMPTY_RESPONSE, sequence, count, base_offset: baseOffset, timestamp: time, results, token };
        },
        (error: unknown) => ({
          ...EMPTY_RESPONSE,
          sequence,
          count,
          error: batchError(api.apiError(error, 'SubmitBatches')),
        }),
      ),
    );
  }

  private enqueueDecoded(request: SubmitBatchRequest): void {
    const submission = this.observe(request, request.traceparents, (context) =>
      submitBatch(this.api, request, context),
    );
    this.responses.push(
      submission.catch((error: unknown) => errorResponse(request, this.api.apiError(error, 'SubmitBatches'))),
    );
  }

  protected override enqueueOversized(request: OversizedRequest): void {
    const partialRequest = request.decodeRest() as SubmitBatchRequest | undefined;
    const failure = undecodedRequestError(request);
    if (partialRequest === undefined) throw failure;
    const count = request.excess.field === 'transfers' ? request.excess.size : undefined;
    this.responses.push(
      Promise.resolve({ ...errorResponse(partialRequest, failure), ...(count !== undefined && { count }) }),
    );
  }

  /**
   * Submits a batch in its turn, with a timeline of its own.
   * @param parents a batch may combine transfers from several callers, so it can belong to several traces
   */
  private observe<T>(
    request: Request,
    parents: readonly string[] | undefined,
    submit: (context: CallContext) => Promise<T>,
  ): Promise<T> {
    const { api, call } = this;
    const timeline = api.observer?.begin(call.getPath().slice(1), parents);
    // A batch carries no deadline, and the next one would overtake it if it were refused. The stream pauses instead.
    const context = api.contextOf(call, withoutDeadline({ ...api.stepBudget(call), timeline }));
    const turn = this.takeTurn(() => ledgerLanes(api.node.ledger, request));
    const submission = submit({ ...context, turn })
      .catch((error: unknown) => {
        throw failureOfCall(error, context.budget);
      })
      .finally(() => turn.end());
    timeline?.endWith(submission);
    return submission;
  }

  protected isFull(): boolean {
    return this.responses.length >= this.api.limits.batchesInFlight;
  }

  protected async answerNext(): Promise<boolean> {
    const next = this.responses[0];
    if (next === undefined) return false;
    await this.write(await next);
    void this.responses.shift();
    this.resumeUnlessFull();
    return true;
  }
}

async function submitBatch(api: GrpcApi, request: SubmitBatchRequest, context: CallContext): Promise<Response> {
  if (request.rows.length > 0 && request.transfers.length > 0) {
    throw invalid('rows', 'BATCH_AMBIGUOUS', 'A batch has rows or transfers, not both.');
  }
  return request.transfers.length > 0 ? submitMessages(api, request, context) : submitRows(api, request, context);
}

async function submitMessages(api: GrpcApi, request: SubmitBatchRequest, context: CallContext): Promise<Response> {
  const { node, limits } = api;
  const count = request.transfers.length;
  if (count > limits.batchItems)
    throw invalid('transfers', 'BATCH_TOO_LARGE', tooManyItemsMessage(count, limits.batchItems));
  const { commands } = await node.ledger.lookUp(remainingWorkMs(context.budget), (reader) =>
    transferBatch(request.transfers, reader),
  );
  const { outcomes, committed, position } = await api.batches.submit(commands, 'transfers', context);
  return {
    ...EMPTY_RESPONSE,
    sequence: request.sequence,
    count,
    base_offset: committed?.baseOffset ?? -1,
    timestamp: committed?.time ?? 0,
    results: outcomes.map(transferResult),
    token: position.token,
  };
}

async function submitRows(api: GrpcApi, request: SubmitBatchRequest, context: CallContext): Promise<Response> {
  const { rows } = request;
  const count = rows.length / PACKED_ROW_BYTES;
  if (count > api.limits.batchItems)
    throw invalid('rows', 'BATCH_TOO_LARGE', tooManyItemsMessage(count, api.limits.batchItems));
  const dedupAgeMs = api.node.ledger.reader.dedupAgeMs();
  const failure = validateRows(rows) ?? (dedupAgeMs > 0 ? findRowWithoutTimestamp(rows) : undefined);
  if (failure !== undefined) {
    const info = refusalInfo(failure.error);
    const location = failure.row === undefined ? '' : `Row ${failure.row}: `;
    throw errorForResult(info, failure.row === undefined ? 'rows' : `rows[${failure.row}]`, location + info.message);
  }
  checkBytes(rows.length, api.limits, 'rows');
  const committed = await api.batches.submitRows(rows, context);
  return {
    ...EMPTY_RESPONSE,
    ...classifyRows(committed.outcomes),
    amounts: balancingTransferAmounts(rows, committed.outcomes),
    sequence: request.sequence,
    count,
    base_offset: committed.baseOffset,
    timestamp: committed.time,
    token: committed.token,
  };
}

const EMPTY_RESPONSE: Response = {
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

function errorResponse(request: SubmitBatchRequest, failure: ApiError): Response {
  const count = request.transfers.length + Math.floor(request.rows.length / PACKED_ROW_BYTES);
  return { ...EMPTY_RESPONSE, sequence: request.sequence, count, error: batchError(failure) };
}

function batchError({ grpcStatus, reason, message, retryAfterMs = 0 }: ApiError): Response['error'] {
  return { code: grpcStatus, reason, message, retry_after_ms: retryAfterMs };
}

function tooManyItemsMessage(count: number, limit: number): string {
  return `The batch has ${Math.floor(count)} items; at most ${limit} are allowed.`;
}

/**
 * Collects the refused and replayed rows. Nearly all rows are new and successful, and such a row is skipped after a
 * single comparison.
 */
function classifyRows(outcomes: Buffer): { refused: RowResult<Int64>[]; repeats: RowResult<Int64>[] } {
  const refused: RowResult<Int64>[] = [];
  const repeats: RowResult<Int64>[] = [];
  const words = wordsOf(outcomes, outcomes.length);
  for (let row = 0; row < words.length / OUTCOME_ROW_WORDS; row++) {
    if (words[row * OUTCOME_ROW_WORDS] === FRESH_OK_WORD) continue;
    const at = row * OUTCOME_ROW_BYTES;
    const result = outcomes.readUInt8(at);
    const replayed = (outcomes.readUInt16LE(at + 2) & OutcomeFlag.REPLAYED) !== 0;
    if (result === 0 && !replayed) continue;
    const offset = Number(outcomes.readBigInt64LE(at + 24));
    (result === 0 ? repeats : refused).push({ row, result, replayed, offset });
  }
  return { refused, repeats };
}

/** Returns the amounts that balancing rows actually moved. The caller knows only the upper bound that it requested. */
function balancingTransferAmounts(rows: Buffer, outcomes: Buffer): RowAmount[] {
  const amounts: RowAmount[] = [];
  for (let at = 0, row = 0; at < rows.length; at += PACKED_ROW_BYTES, row++) {
    if ((rows[at + PACKED_FLAGS_AT]! & TransferFlag.BALANCING) === 0) continue;
    const outcomeStart = OUTCOME_ROW_BYTES * row;
    if (outcomes.readUInt8(outcomeStart) !== 0) continue;
    amounts.push({ row, amount: Buffer.from(outcomes.subarray(outcomeStart + 32, outcomeStart + 48)) });
  }
  return amounts;
}
