/** Interprets the results and errors of @platformatic/kafka. */
import type { ProduceResult } from '@platformatic/kafka' with { 'resolution-mode': 'import' };
import { messageOf } from '../../../platform/error-text';

/** MESSAGE_TOO_LARGE and RECORD_LIST_TOO_LARGE: a batch exceeds the topic's `max.message.bytes` or `segment.bytes`. */
const TOO_LARGE_CODES: ReadonlySet<number> = new Set([10, 18]);

const PERMISSION_ADVICE = 'Give the user the permission Write on the topic.';
/** Kafka protocol errors for which a retry would fail in the same way, each with advice for the user. */
const PERMANENT_ERRORS: ReadonlyMap<string, string> = new Map([
  ['TOPIC_AUTHORIZATION_FAILED', PERMISSION_ADVICE],
  // A user who may write to no topic at all gets this error when the producer asks for its id.
  [
    'CLUSTER_AUTHORIZATION_FAILED',
    `${PERMISSION_ADVICE} Before Kafka 2.8, it also needs IdempotentWrite on the cluster.`,
  ],
  ['SASL_AUTHENTICATION_FAILED', 'Check the user, the password and --to-sasl.'],
  ['UNSUPPORTED_SASL_MECHANISM', 'Give a --to-sasl that the brokers have enabled.'],
  ['INVALID_RECORD', "Check the topic's settings. For example, a compacted topic takes only records with a key."],
  ['INVALID_TOPIC_EXCEPTION', 'Check --topic.'],
  ['UNSUPPORTED_FOR_MESSAGE_FORMAT', 'Use a topic with the message format of Kafka 0.11 or later.'],
]);

/** The properties that the client's errors may have. */
interface ClientError {
  /** The failures of single brokers, attempts or partitions. */
  readonly errors?: readonly unknown[];
  readonly cause?: unknown;
  /** The name of an error of Kafka's protocol. */
  readonly apiId?: string;
  readonly serverErrorMessage?: string | null;
  readonly hasStaleMetadata?: boolean;
  /** The result from the brokers that reported no error. */
  readonly produced?: ProduceResult;
  /** The whole response of a broker that reported an error. */
  readonly response?: {
    readonly responses?: readonly {
      readonly partitionResponses: readonly { readonly index: number; readonly errorCode: number }[];
    }[];
  };
}

/** What the brokers said about the partitions of one request. A partition in neither set must be sent again. */
export interface PartitionResults {
  readonly acknowledged: ReadonlySet<number>;
  readonly tooLarge: ReadonlySet<number>;
  /** Why some partitions may not be acknowledged. */
  readonly error?: unknown;
}

/**
 * Waits for a `send` of the client, and collects the brokers' answers for each partition. Whether the promise resolves
 * decides nothing: only a broker's answer without an error code counts as an acknowledgement.
 */
export async function partitionResultsOf(sending: Promise<ProduceResult>): Promise<PartitionResults> {
  const partitionsOf = (result?: ProduceResult): number[] => result?.offsets?.map(({ partition }) => partition) ?? [];
  try {
    return { acknowledged: new Set(partitionsOf(await sending)), tooLarge: new Set() };
  } catch (error) {
    const parts = partsOf(error);
    const acknowledged = new Set(parts.flatMap(({ produced }) => partitionsOf(produced)));
    const tooLarge = new Set<number>();
    for (const { partitionResponses } of parts.flatMap(({ response }) => response?.responses ?? [])) {
      for (const { index, errorCode } of partitionResponses) {
        if (errorCode === 0) acknowledged.add(index);
        else if (TOO_LARGE_CODES.has(errorCode)) tooLarge.add(index);
      }
    }
    return { acknowledged, tooLarge, error };
  }
}

/** Returns advice for a permanent error, or undefined if the error may be temporary. */
export function adviceFor(error: unknown): string | undefined {
  return partsOf(error).flatMap(({ apiId = '' }) => PERMANENT_ERRORS.get(apiId) ?? [])[0];
}

/** Returns true if a broker answered that a partition has no leader at the moment, or another one. */
export function isLeaderChange(error: unknown): boolean {
  return partsOf(error).some(({ hasStaleMetadata }) => hasStaleMetadata);
}

/** Returns the distinct reasons of an error. Its own message often says only how many attempts failed. */
export function reasonsOf(error: unknown): string {
  const reasons = partsOf(error)
    .filter(({ errors }) => errors === undefined)
    .map((part) => (part.serverErrorMessage || messageOf(part)).replace(/\.$/, ''));
  return [...new Set(reasons)].join('; ');
}

/** Lists an error and all the errors that it wraps. */
function partsOf(error: unknown): ClientError[] {
  if (typeof error !== 'object' || error === null) return [];
  const { errors = [], cause } = error as ClientError;
  return [error, ...[...errors, cause].flatMap(partsOf)];
}
