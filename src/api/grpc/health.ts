/** `grpc.health.v1.Health`: whether this node serves. All its services have the same status. */
import { type sendUnaryData, type ServerUnaryCall, type ServerWritableStream } from '@grpc/grpc-js';
import { ApiError } from '../../service/errors';
import { type AdmittedServices } from './calls/admitted-services';
import { serveUntilShutdown } from './calls/subscription-stream';
import { type GrpcApi } from './grpc-api';
import { healthDefinition } from './standard-protos';

const ServingStatus = { SERVING: 1, NOT_SERVING: 2, SERVICE_UNKNOWN: 3 } as const;

interface HealthRequest {
  service: string;
}

interface HealthResponse {
  status: number;
}

type WatchCall = ServerWritableStream<HealthRequest, HealthResponse>;

export class Health {
  private isServing = false;
  private readonly watchers = new Set<WatchCall>();

  constructor(
    private readonly api: GrpcApi,
    private readonly services: AdmittedServices,
  ) {
    services.add(healthDefinition(), {
      Check: (call: ServerUnaryCall<HealthRequest, HealthResponse>, callback: sendUnaryData<HealthResponse>) =>
        this.check(call.request.service, callback),
      Watch: (call: WatchCall) => this.watch(call),
    });
  }

  setServing(isServing: boolean): void {
    if (isServing === this.isServing) return;
    this.isServing = isServing;
    for (const call of this.watchers) {
      if (this.knows(call.request.service)) call.write(this.response(call.request.service));
    }
  }

  /** The empty name means the whole server. */
  private knows(name: string): boolean {
    return name === '' || this.services.names.has(name);
  }

  private response(name: string): HealthResponse {
    if (!this.knows(name)) return { status: ServingStatus.SERVICE_UNKNOWN };
    return { status: this.isServing ? ServingStatus.SERVING : ServingStatus.NOT_SERVING };
  }

  private check(name: string, callback: sendUnaryData<HealthResponse>): void {
    if (this.knows(name)) callback(null, this.response(name));
    else {
      const apiError = new ApiError('SERVICE_UNKNOWN', `This server has no service ${JSON.stringify(name)}.`);
      callback(this.api.failure(apiError, 'Health'));
    }
  }

  private watch(call: WatchCall): void {
    this.watchers.add(call);
    call.write(this.response(call.request.service));
    serveUntilShutdown(this.api, 'Health', call, () => this.watchers.delete(call));
  }
}
