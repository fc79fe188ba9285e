/** Server reflection, v1 and v1alpha, so that any gRPC tool can list and call the services without the .proto files. */
import { type handleBidiStreamingCall, type ServiceDefinition, type UntypedServiceImplementation } from '@grpc/grpc-js';
import { type PackageDefinition } from '@grpc/proto-loader';
import { ReflectionService } from '@grpc/reflection';
import { fileDescriptors } from '../../proto/file-descriptors';
import { FILES, SCHEMA } from '../../proto/generated/schema-v1';
import { type AdmittedServices } from './calls/admitted-services';
import { serveUntilShutdown } from './calls/subscription-stream';
import { type GrpcApi } from './grpc-api';
import { standardDescriptors } from './standard-protos';

type Handler = handleBidiStreamingCall<object, object>;

interface Service {
  readonly definition: ServiceDefinition;
  readonly handlers: Readonly<Record<string, Handler>>;
}

let loadedServices: readonly Service[] | undefined;

export function addReflection(services: AdmittedServices, api: GrpcApi): void {
  // Building the descriptors would add noticeably to startup time, so it is deferred until the first call.
  for (const [at, { definition, handlers }] of servicesOf([]).entries()) {
    const wrappedHandlers = Object.keys(handlers).map((name) => {
      const handler: Handler = (call) => {
        loadedServices ??= servicesOf([...fileDescriptors(SCHEMA, FILES), ...standardDescriptors()]);
        loadedServices[at]?.handlers[name]?.(call);
      };
      return [name, withStreamControl(handler, api)];
    });
    services.add(definition, Object.fromEntries(wrappedHandlers) as UntypedServiceImplementation);
  }
}

/** Returns one service per version of the reflection protocol, always in the same order. */
function servicesOf(fileDescriptorProtos: Buffer[]): readonly Service[] {
  // The library takes definitions of types, but reads only their lists of files.
  const definitions: PackageDefinition = {
    files: { format: 'Protocol Buffer 3 EnumDescriptorProto', type: {}, fileDescriptorProtos },
  };
  const services: Service[] = [];
  new ReflectionService(definitions).addToServer({
    addService: (definition: ServiceDefinition, implementation: UntypedServiceImplementation) => {
      services.push({ definition, handlers: implementation as Record<string, Handler> });
    },
  });
  return services;
}

/**
 * Wraps a handler of the reflection library, which ignores backpressure and never ends a stream. The wrapper adds
 * backpressure and ends the stream on shutdown.
 */
function withStreamControl(handler: Handler, api: GrpcApi): Handler {
  return (call) => {
    handler(call);
    call.on('data', () => {
      if (!call.writableNeedDrain) return;
      call.pause();
      call.once('drain', () => call.resume());
    });
    serveUntilShutdown(api, 'Reflection', call);
  };
}
