/** The properties of a method that the server needs to admit its calls and track their memory. */
import { type MethodDefinition } from '@grpc/grpc-js';
import { type Limits } from '../../../group/limits';
import { SMALL_MESSAGE_BYTES } from '../../../service/limits/lease';
import { type CallClass, classOfCall } from '../../../service/limits/limiter';

/** Streams that keep each request in memory until its response is sent. Other streams consume a request immediately. */
const RESPONSE_PER_REQUEST_PATTERN = /\/(SubmitBatches|ProduceStream|DryRunStream|ServerReflectionInfo)$/;
const READ_METHOD_PATTERN = /\/(Get\w+|List\w+|Describe\w+|Consume|DryRun|Sql)$/;
/** The method whose request contains a whole file. */
const UPLOAD_METHOD = 'ledger.v1.Accounting/Reconcile';
const UPLOAD_MESSAGE_BYTES = 16 * 1024 * 1024;

export interface ServedMethod {
  /** The name as it appears in the table of required permissions, such as `log.v1.Log/Produce`. */
  readonly name: string;
  readonly callClass: CallClass;
  readonly requestStream: boolean;
  readonly responseStream: boolean;
  /** Whether one request opens a stream of responses. */
  readonly isSubscription: boolean;
  readonly answersEachRequest: boolean;
  /** Whether requests carry calls that are answered in any order, so that only the handler knows which are in flight. */
  readonly carriesCalls: boolean;
  /**
   * Whether the method is unary and changes nothing. The server may still refuse such a call after the handler has run.
   */
  readonly isUnaryRead: boolean;
  readonly maxRequestBytes: number;
  readonly decode: (bytes: Buffer) => unknown;
  readonly encode: (response: unknown) => Buffer;
}

/** Whether the unary method with this path changes nothing. */
export function isReadMethod(path: string): boolean {
  return READ_METHOD_PATTERN.test(path);
}

export function servedMethod(definition: MethodDefinition<unknown, unknown>, limits: Limits): ServedMethod {
  const { path, requestStream, responseStream } = definition;
  const name = path.slice(1);
  const callClass = classOfCall(name);
  const isStandardService = callClass === 'health' || callClass === 'public';
  return {
    name,
    callClass,
    requestStream,
    responseStream,
    isSubscription: responseStream && !requestStream,
    answersEachRequest: RESPONSE_PER_REQUEST_PATTERN.test(path),
    carriesCalls: name === 'ledger.v1.Ledger/BatchCalls',
    isUnaryRead: !responseStream && isReadMethod(path),
    // Health and reflection requests contain only a name, so a small limit is enough.
    maxRequestBytes: isStandardService
      ? SMALL_MESSAGE_BYTES
      : name === UPLOAD_METHOD
        ? UPLOAD_MESSAGE_BYTES
        : limits.messageBytes,
    decode: definition.requestDeserialize,
    encode: definition.responseSerialize,
  };
}
