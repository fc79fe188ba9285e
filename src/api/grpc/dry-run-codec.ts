/**
 * Converts dry runs to and from the messages of ledger.proto. For streams, this runs on the dry run's worker thread.
 */
import { type MethodDefinition, type ServiceDefinition } from '@grpc/grpc-js';
import { serverDefinition } from '../../proto/load';
import { type DryRunRequest, type DryRunResponse, type ReadPosition } from '../../proto/generated/ledger-v1';
import { type Int64 } from '../../proto/generated/log-v1';
import { OversizedRequest } from '../../proto/oversized';
import { type DryRunResult } from '../../service/ledger/dry-run-batch';
import { type ApiError } from '../../service/errors';
import { balanceToWire, transactionResult, openAccountResult, transferResult } from './ledger-codec';
import { requireDecoded } from './grpc-api';

export function dryRunToWire(answer: DryRunResult): DryRunResponse<Int64> {
  const { accounts, transfers, groups, balances, position } = answer;
  return {
    accounts: accounts.map(openAccountResult),
    transfers: transfers.map(transferResult),
    groups: groups.map((group) => transactionResult(group, transfers)),
    balances: balances.map(balanceToWire),
    position,
    error: null,
  };
}

/** The response to a request that was refused as a whole. */
export function dryRunRefusal(apiError: ApiError, position: ReadPosition<Int64>): DryRunResponse<Int64> {
  const { grpcStatus: code, reason, message, retryAfterMs = 0 } = apiError;
  const error = { code, reason, message, retry_after_ms: retryAfterMs };
  return { accounts: [], transfers: [], groups: [], balances: [], position, error };
}

type DryRunMethod = MethodDefinition<DryRunRequest, DryRunResponse<Int64>>;

/** Throws an ApiError if the bytes are not a DryRunRequest. */
export function decodeDryRun(bytes: Buffer): DryRunRequest {
  return requireDecoded(dryRunMethod().requestDeserialize(bytes));
}

/**
 * Returns the consistency level of a request, even if the request has too many items. Such a request is refused, but
 * its stream stays open. For any other invalid request, this function throws like `decodeDryRun`.
 */
export function consistencyOfDryRun(bytes: Buffer): DryRunRequest['consistency'] {
  const request = dryRunMethod().requestDeserialize(bytes);
  const rest =
    request instanceof OversizedRequest && request.excess.unit === 'items' ? request.decodeRest() : undefined;
  return requireDecoded((rest as DryRunRequest | undefined) ?? request).consistency;
}

export function encodeDryRun(response: DryRunResponse<Int64>): Buffer {
  return dryRunMethod().responseSerialize(response);
}

let cachedMethod: DryRunMethod | undefined;

function dryRunMethod(): DryRunMethod {
  cachedMethod ??= serverDefinition('ledger.v1.Ledger')['DryRun'] as DryRunMethod;
  return cachedMethod;
}

/**
 * Leaves the messages of DryRunStream as bytes, because decoding 8,190 transfers would create megabytes of objects on
 * the main thread.
 */
export function withDryRunsAsBytes(definition: ServiceDefinition): ServiceDefinition {
  const { DryRunStream } = definition;
  if (!DryRunStream) throw new Error('The .proto files define no DryRunStream.');
  const passThrough = (bytes: Buffer): Buffer => bytes;
  return {
    ...definition,
    DryRunStream: { ...DryRunStream, requestDeserialize: passThrough, responseSerialize: passThrough },
  };
}
