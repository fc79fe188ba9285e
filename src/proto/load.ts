/**
 * Builds gRPC service definitions from the published .proto files. It reads their generated copy in schema-v1.ts,
 * because a bundled program has no .proto files.
 */
import { fromJSON, type MessageTypeDefinition, type PackageDefinition } from '@grpc/proto-loader';
import { type MethodDefinition, type ServiceDefinition } from '@grpc/grpc-js';
import { type ClusterDefinition, type Messages as ClusterMessages } from './generated/cluster-v1';
import { withCompiledCodecs } from './codec/service-codecs';
import {
  type AccountingDefinition,
  type LedgerDefinition,
  type Messages as LedgerMessages,
  type EventsDefinition,
} from './generated/ledger-v1';
import { type LogDefinition, type Messages as LogMessages } from './generated/log-v1';
import { MalformedRequest } from './malformed';
import { OversizedRequest } from './oversized';
import { SCHEMA } from './generated/schema-v1';
import { checkWire, compileShape, type MessageType, withoutLists } from './wire-check';
import { messageOf } from '../platform/error-text';

interface Services {
  'log.v1.Log': LogDefinition;
  'ledger.v1.Ledger': LedgerDefinition;
  'ledger.v1.Accounting': AccountingDefinition;
  'ledger.v1.Events': EventsDefinition;
  'cluster.v1.Cluster': ClusterDefinition;
}

export type ServiceName = keyof Services;

type Messages = ClusterMessages & LedgerMessages & LogMessages;

/** The definitions in the published files, with the types that `npm run generate` derives from the same files. */
type PublishedPackage = PackageDefinition & Services & Messages;

let loadedPackage: PublishedPackage | undefined;

/**
 * Returns all definitions in the published files. 64-bit integers are decimal strings, so no precision is lost.
 * Enums are numbers, and field names are spelled as in the files.
 */
export function publishedPackage(): PublishedPackage {
  loadedPackage ??= withCompiledCodecs(fromJSON(SCHEMA, { longs: String, defaults: true })) as PublishedPackage;
  return loadedPackage;
}

/** A client's definition of one service. */
export function clientDefinition<N extends ServiceName>(name: N): Services[N] {
  const services: Services = publishedPackage();
  return services[name];
}

/**
 * Returns the server's definition of one service. A request that cannot be decoded yields a `Malformed` value instead
 * of an exception, because grpc-js would report an exception as INTERNAL although the caller is responsible. Decoding
 * is strict; see wire-check.ts.
 */
export function serverDefinition(name: ServiceName): ServiceDefinition {
  const definitions: PackageDefinition = publishedPackage();
  const service = definitions[name] as Record<string, LoadedMethod>;
  const strictMethods: Record<string, MethodDefinition<object, object>> = {};
  for (const [method, definition] of Object.entries(service)) {
    strictMethods[method] = { ...definition, requestDeserialize: strictDecoder(definition, definitions) };
  }
  return strictMethods;
}

type LoadedMethod = MethodDefinition<object, object> & { requestType: MessageTypeDefinition<object, object> };

function strictDecoder(method: LoadedMethod, definitions: PackageDefinition): (bytes: Buffer) => object {
  const scope = method.path.slice(1, method.path.lastIndexOf('.'));
  const shape = compileShape(method.requestType.type as MessageType, scope, (name) => {
    const foundDefinition = definitions[name];
    return foundDefinition === undefined ? undefined : (foundDefinition as MessageTypeDefinition<object, object>).type;
  });
  const decodeRest = (bytes: Buffer, field: string): object | undefined => {
    const remainingBytes = withoutLists(bytes, shape, field);
    const rest = remainingBytes && decode(remainingBytes);
    return rest instanceof MalformedRequest ? undefined : rest;
  };
  const decode = (bytes: Buffer): object => {
    const violation = checkWire(bytes, shape);
    if (typeof violation === 'string') return new MalformedRequest(violation);
    if (violation instanceof MalformedRequest) return violation;
    if (violation !== undefined) return new OversizedRequest(violation, () => decodeRest(bytes, violation.field));
    try {
      return method.requestDeserialize(bytes);
    } catch (error) {
      return new MalformedRequest(messageOf(error));
    }
  };
  return decode;
}
