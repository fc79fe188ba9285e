/**
 * Definitions of two standard protocols: grpc.health.v1, and the google.rpc messages in our errors. Tools that rely on
 * reflection need these definitions to decode the messages. The optional health method `List` is left out, because its
 * map field confuses the loader's reflection support.
 *
 * Source: the gRPC health checking protocol.
 */
import { type ServiceDefinition } from '@grpc/grpc-js';
import { fromJSON, type PackageDefinition } from '@grpc/proto-loader';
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

/** Returns the definitions of both protocols, for reflection. */
export function standardPackage(): PackageDefinition {
  return fromJSON(
    {
      nested: {
        grpc: { nested: { health: { nested: { v1: { nested: HEALTH_PROTO } } } } },
        google: { nested: { rpc: { nested: ERROR_DETAILS_PROTO } } },
      },
    },
    { keepCase: true, longs: String, defaults: true },
  );
}

export function healthDefinition(): ServiceDefinition {
  return standardPackage()['grpc.health.v1.Health'] as ServiceDefinition;
}
