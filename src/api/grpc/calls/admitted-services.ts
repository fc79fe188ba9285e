/** Registers services so that `AdmittedCall` checks every call before the call reaches its handler. */
import {
  type Metadata,
  type MethodDefinition,
  type sendUnaryData,
  Server,
  type ServerDuplexStream,
  type ServerOptions,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type UntypedServiceImplementation,
} from '@grpc/grpc-js';
import { AdmittedCall, type CallEnvironment } from './admitted-call';
import { failStream } from '../grpc-api';
import { type ServedMethod, servedMethod } from './served-method';

type AnyCall = (ServerUnaryCall<unknown, unknown> | ServerDuplexStream<unknown, unknown>) & { metadata: Metadata };
type AnyHandler = (call: AnyCall, callback?: sendUnaryData<unknown>) => void;

export class AdmittedServices {
  readonly server: Server;
  /** The full names of the services, such as `log.v1.Log`. */
  readonly names = new Set<string>();
  private readonly methods = new Map<string, ServedMethod>();

  constructor(
    options: ServerOptions,
    private readonly environment: CallEnvironment,
  ) {
    this.server = new Server({
      ...options,
      interceptors: [({ path }, call) => new AdmittedCall(call, this.methodAt(path), environment)],
    });
  }

  /** Adds a service. Services must not be added to the server directly, because that would bypass admission. */
  add(definition: ServiceDefinition, handlers: UntypedServiceImplementation): void {
    const rawDefinitions: Record<string, MethodDefinition<unknown, Buffer>> = {};
    const admittedHandlers: Record<string, AnyHandler> = {};
    for (const [name, methodDefinition] of Object.entries(definition)) {
      const { path } = methodDefinition;
      const handler = (handlers[name] ?? handlers[path.slice(path.lastIndexOf('/') + 1)]) as AnyHandler | undefined;
      if (!handler) throw new Error(`The service has no handler for ${path}.`);
      const method = servedMethod(methodDefinition, this.environment.api.limits);
      this.methods.set(path, method);
      this.names.add(path.slice(1, path.lastIndexOf('/')));
      // AdmittedCall encodes the responses, since it counts their bytes.
      rawDefinitions[name] = { ...methodDefinition, responseSerialize: (bytes: Buffer) => bytes };
      admittedHandlers[name] = method.requestStream ? handler : this.withAccessRecheck(method, handler);
    }
    this.server.addService(rawDefinitions, admittedHandlers);
  }

  private methodAt(path: string): ServedMethod {
    const method = this.methods.get(path);
    if (!method) throw new Error(`${path} was added to the server without admission.`);
    return method;
  }

  /**
   * Rechecks access before the handler runs, because a caller could delay its request until its credentials or
   * permissions have been revoked.
   */
  private withAccessRecheck({ name }: ServedMethod, handler: AnyHandler): AnyHandler {
    const { api } = this.environment;
    return (call, callback) => {
      try {
        api.accessOf(call).revalidate();
        handler(call, callback);
      } catch (error) {
        if (callback) callback(api.failure(error, name));
        else failStream(call as ServerWritableStream<unknown, unknown>, api.failure(error, name));
      }
    };
  }
}
