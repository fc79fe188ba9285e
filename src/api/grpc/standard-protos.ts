/**
 * Definitions of two standard protocols: grpc.health.v1, and the google.rpc messages in our errors. Tools that rely on
 * reflection need these definitions to decode the messages. The optional health method `List` is not served.
 *
 * Source: the gRPC health checking protocol.
 */
import { type ServiceDefinition } from '@grpc/grpc-js';
import { fromJSON } from '@grpc/proto-loader';
import { fileDescriptors } from '../../proto/file-descriptors';
import { ERROR_DETAILS_PROTO } from '../../proto/rpc-status';

const HEALTH_PROTO = {
  HealthCheckRequest: { fields: { service: { type: 'string', id: 1 } } },
  HealthCheckResponse: {
    fields: { status: { type: 'ServingStatus', id: 1 } },
    nested: { ServingStatus: { values: { UNKNOWN: 0, SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 } } },
  },
  Health: {
    methods: {
      Check: {
        requestType: 'HealthCheckRequest',
        responseType: 'HealthCheckResponse',
        comment: 'Returns the current status.',
      },
      Watch: {
        requestType: 'HealthCheckRequest',
        responseType: 'HealthCheckResponse',
        responseStream: true,
        comment: 'Streams the current status and every change.',
      },
    },
  },
};

const HEALTH_SCHEMA = { nested: { grpc: { nested: { health: { nested: { v1: { nested: HEALTH_PROTO } } } } } } };

const { ErrorInfo, RetryInfo } = ERROR_DETAILS_PROTO;
/** Tools print a map and a duration in their usual JSON forms only if the descriptors declare them as such. */
const GOOGLE_PROTO = {
  protobuf: { nested: { Duration: RetryInfo.nested.Delay } },
  rpc: {
    nested: {
      ...ERROR_DETAILS_PROTO,
      ErrorInfo: {
        fields: ErrorInfo.fields,
        nested: { MetadataEntry: { ...ErrorInfo.nested.MetadataEntry, options: { map_entry: true } } },
      },
      RetryInfo: { fields: { retry_delay: { ...RetryInfo.fields.retry_delay, type: 'google.protobuf.Duration' } } },
    },
  },
};
const DURATION_FILE = 'google/protobuf/duration.proto';

/** Returns the encoded file descriptors of both protocols, for reflection. */
export function standardDescriptors(): Buffer[] {
  return fileDescriptors({ nested: { ...HEALTH_SCHEMA.nested, google: { nested: GOOGLE_PROTO } } }, [
    {
      name: 'grpc/health/v1/health.proto',
      package: 'grpc.health.v1',
      imports: [],
      declares: Object.keys(HEALTH_PROTO),
    },
    { name: DURATION_FILE, package: 'google.protobuf', imports: [], declares: ['Duration'] },
    // This file has only some of the standard details, so it must not take the name of the standard file.
    {
      name: 'google_rpc.proto',
      package: 'google.rpc',
      imports: [DURATION_FILE],
      declares: Object.keys(ERROR_DETAILS_PROTO),
    },
  ]);
}

export function healthDefinition(): ServiceDefinition {
  return fromJSON(HEALTH_SCHEMA, { keepCase: true, longs: String, defaults: true })[
    'grpc.health.v1.Health'
  ] as ServiceDefinition;
}
