/** Dry runs, either in a single call or streamed in parts against a copy of one node's state. */
import { type ClientDuplexStream, type ServiceError, status } from '@grpc/grpc-js';
import { clientDefinition } from '../proto/load';
import { type BatchError, type DryRunRequestOut, type DryRunResponse } from '../proto/generated/ledger-v1';
import { dryRunInput } from './arguments';
import { type Caller } from './transport/caller';
import { type ServerConnection } from './environment';
import { ClientReason, type ErrorCode, fromServiceError, LedgerError } from './errors';
import { type SeenPosition } from './seen-position';
import { checked } from './shape';
import { uuidV7 } from './ids/uuid-v7';
import {
  accountSpecToWire,
  balanceView,
  consistencyToWire,
  itemOutcome,
  positionOf,
  transferToWire,
} from './wire-views';
import {
  type BalanceView,
  type DryRunInput,
  type DryRunOutcome,
  type ReadOptions,
  type ReadPosition,
  type Timed,
} from './types';
import { type LedgerZones } from './ledger-zones';

const LEDGER_SERVICE = clientDefinition('ledger.v1.Ledger');

/**
 * A dry run that is sent in parts. Each `send` sees the effects of the earlier ones, and `balances` ends the dry run.
 *
 * The node keeps a copy of its state for the dry run, and serves only one dry run at a time. It ends a dry run after
 * one idle minute, or after ten minutes in total, so cancel any dry run that you don't finish.
 */
export class DryRunStream {
  private call: DryRunCall | undefined;
  private basePosition: ReadPosition | undefined;
  /** Settles when the previous part has its response. */
  private previousPart: Promise<unknown> = Promise.resolve();

  /**
   * Creates the dry run.
   * @param signal cancels the dry run; it is also aborted when the client is closed
   */
  constructor(
    private readonly caller: Caller,
    private readonly seen: SeenPosition,
    private readonly zones: LedgerZones,
    private readonly options: Timed<ReadOptions>,
    private readonly signal: AbortSignal,
  ) {}

  /**
   * The log position of the state that the dry run is based on. Undefined until the first response.
   *
   * @example
   * await trial.send({ transfers });
   * console.log(trial.position?.offset);
   */
  get position(): ReadPosition | undefined {
    return this.basePosition;
  }

  /**
   * Evaluates 1 to 8,190 items, accounts first. A `transaction` cannot span several parts. Rejects with a LedgerError.
   * After INVALID_ARGUMENT the dry run continues without this part; any other error ends it.
   *
   * @example
   * const { transfers } = await trial.send({
   *   transfers: [{ debitAccount: 'Alice', creditAccount: 'Bob', amount: '3' }],
   * });
   * console.log(transfers[0].result);
   */
  async send(items: DryRunInput): Promise<Pick<DryRunOutcome, 'accounts' | 'transfers'>> {
    const prepared = this.zones.forDryRun(checked(dryRunInput, items, 'items'), this.options).then(dryRunRequest);
    const pendingOutcomes = Promise.allSettled([this.previousPart, prepared]).then(async () => {
      const preparedDryRun = await prepared;
      return this.caller.ifSupported(this.options, items, () => this.sendNow(preparedDryRun));
    });
    this.previousPart = pendingOutcomes.catch(() => undefined);
    return pendingOutcomes;
  }

  private async sendNow({ request, ids }: PreparedDryRun): Promise<Pick<DryRunOutcome, 'accounts' | 'transfers'>> {
    const response = this.call ? await this.call.exchange(request) : await this.open(request);
    this.recordPosition(response);
    if (response.error) throw toLedgerError(response.error);
    return dryRunOutcomes(response, ids);
  }

  /**
   * Ends the dry run and yields, in pages, the resulting balances of all accounts that it referred to.
   *
   * @example
   * for await (const page of trial.balances()) {
   *   for (const { account, posted } of page) console.log(account, posted);
   * }
   */
  async *balances(): AsyncGenerator<readonly BalanceView[], void, undefined> {
    await this.previousPart;
    const { call } = this;
    if (!call) return;
    try {
      call.finish();
      for (let page = await call.next(); page; page = await call.next()) yield page.balances.map(balanceView);
    } finally {
      call.cancel();
    }
  }

  /**
   * Ends the dry run, so that the node can release its copy of the state.
   *
   * @example
   * try {
   *   await trial.send({ transfers });
   * } finally {
   *   trial.cancel();
   * }
   */
  cancel(): void {
    this.call?.cancel();
  }

  /**
   * Opens the dry run on the first server that accepts it. The first response may be slow, because the server copies
   * its state first.
   */
  private open(request: DryRunRequestOut): Promise<DryRunResponse> {
    const { consistency, timeoutMs } = this.options;
    const firstRequest = { ...request, consistency: consistencyToWire(consistency, this.seen.token) };
    return this.caller.call(
      { target: 'follower', kind: 'read', timeoutMs, signal: this.signal },
      async (server, time) => {
        await server.untilReady(time);
        const call = new DryRunCall(server, this.signal);
        try {
          const response = await call.exchange(firstRequest);
          this.call = call;
          return response;
        } catch (error) {
          call.cancel();
          throw error;
        }
      },
    );
  }

  private recordPosition({ position }: DryRunResponse): void {
    this.basePosition = positionOf(position);
    this.seen.observe(this.basePosition.token, this.basePosition.offset);
  }
}

/** One DryRunStream call to one server. */
class DryRunCall {
  private readonly stream: ClientDuplexStream<DryRunRequestOut, DryRunResponse>;
  private readonly responses: AsyncIterator<DryRunResponse, undefined>;
  private readonly onAbort = (): void => this.cancel();

  constructor(
    private readonly server: ServerConnection,
    private readonly signal: AbortSignal,
  ) {
    this.stream = server.openTypedDuplex(LEDGER_SERVICE.DryRunStream);
    this.responses = this.stream[Symbol.asyncIterator]() as AsyncIterator<DryRunResponse, undefined>;
    signal.addEventListener('abort', this.onAbort, { once: true });
  }

  async exchange(request: DryRunRequestOut): Promise<DryRunResponse> {
    this.stream.write(request);
    const reply = await this.next();
    if (reply) return reply;
    const { address } = this.server;
    const message = `${address}: the server ended the dry run. Nothing was done.`;
    throw new LedgerError('UNAVAILABLE', ClientReason.CONNECTION_LOST, message, { address });
  }

  /** Returns the next response, or undefined at the end of the stream. */
  async next(): Promise<DryRunResponse | undefined> {
    try {
      const reply = await this.responses.next();
      return reply.done === true ? undefined : reply.value;
    } catch (error) {
      throw fromServiceError(error as ServiceError, this.server.address);
    }
  }

  finish(): void {
    this.stream.end();
  }

  cancel(): void {
    this.signal.removeEventListener('abort', this.onAbort);
    this.stream.cancel();
  }
}

function toLedgerError({ code, reason, message, retry_after_ms: retryAfterMs }: BatchError): LedgerError {
  return new LedgerError((status[code] ?? 'UNKNOWN') as ErrorCode, reason, message, { retryAfterMs });
}

interface PreparedDryRun {
  readonly request: DryRunRequestOut;
  /** The ids of the transfers, in order. */
  readonly ids: readonly string[];
}

export function dryRunRequest({ accounts = [], transfers = [] }: DryRunInput): PreparedDryRun {
  const ids = transfers.map((transfer) => transfer.id ?? uuidV7());
  const request = {
    accounts: accounts.map(accountSpecToWire),
    transfers: transfers.map((transfer, i) => transferToWire(ids[i] ?? '', transfer, transfer.transaction ?? '')),
  };
  return { request, ids };
}

export function dryRunOutcomes(
  response: DryRunResponse,
  ids: readonly string[],
): Pick<DryRunOutcome, 'accounts' | 'transfers'> {
  return {
    accounts: response.accounts.map(({ result }) => itemOutcome(result)),
    transfers: response.transfers.map(({ result, amount_moved, amount_held }, i) => ({
      id: ids[i] ?? '',
      ...itemOutcome(result),
      amountMoved: amount_moved,
      amountHeld: amount_held,
    })),
  };
}

/**
 * Runs a whole dry run through DryRunStream, as a single part.
 * @param refusal the error that says why a single call was not possible. This error is thrown if the caller may not use
 *   a stream
 */
export async function dryRunOnCopy(
  stream: DryRunStream,
  items: DryRunInput,
  refusal: LedgerError,
): Promise<DryRunOutcome> {
  try {
    const outcomes = await stream.send(items);
    const balances: BalanceView[] = [];
    for await (const page of stream.balances()) balances.push(...page);
    const { position } = stream;
    if (!position)
      throw new LedgerError('INTERNAL', 'MALFORMED_ANSWER', 'The response of the dry run has no position.');
    return { ...outcomes, balances, position };
  } catch (error) {
    throw error instanceof LedgerError && error.code === 'PERMISSION_DENIED' ? refusal : error;
  } finally {
    stream.cancel();
  }
}
