/** Gives the methods of the published services the faster codecs of compile-codec.ts. */
import { type AnyDefinition, type MessageTypeDefinition, type PackageDefinition } from '@grpc/proto-loader';
import { type Codec, compileCodec, type FindType, type TypeDescriptor } from './compile-codec';

/** Returns a copy of the definitions. A message type that cannot be compiled keeps the codec of the library. */
export function withCompiledCodecs(definitions: PackageDefinition): PackageDefinition {
  const entries = Object.entries(definitions).map(([name, definition]): [string, AnyDefinition] => {
    if (isType(definition)) return [name, definition];
    const findType = typeFinder(definitions, name.slice(0, name.lastIndexOf('.')));
    const methods = Object.entries(definition).map(([methodName, method]) => {
      const requestCodec = lazyCodec(method.requestType, findType);
      const responseCodec = lazyCodec(method.responseType, findType);
      const compiledMethod = {
        ...method,
        requestSerialize: requestCodec.encode,
        requestDeserialize: requestCodec.decode,
        responseSerialize: responseCodec.encode,
        responseDeserialize: responseCodec.decode,
      };
      return [methodName, compiledMethod] as const;
    });
    return [name, Object.fromEntries(methods)];
  });
  return Object.fromEntries(entries);
}

function isType(definition: AnyDefinition): definition is Extract<AnyDefinition, { format: string }> {
  return typeof definition.format === 'string';
}

/**
 * Returns a function that finds message and enum types by name.
 * @param scope the package in which relative names are looked up
 */
function typeFinder(definitions: PackageDefinition, scope: string): FindType {
  return (name) => {
    const foundDefinition = definitions[`${scope}.${name}`] ?? definitions[name];
    return foundDefinition && isType(foundDefinition) ? (foundDefinition.type as TypeDescriptor) : undefined;
  };
}

/** Returns a codec that is compiled on first use, because most programs call only a few methods. */
function lazyCodec({ type, serialize, deserialize }: MessageTypeDefinition<object, object>, findType: FindType): Codec {
  let codec: Codec | undefined;
  const compile = (): Codec =>
    compileCodec(type as TypeDescriptor, findType) ?? { encode: serialize, decode: deserialize };
  return {
    encode: (message) => (codec ??= compile()).encode(message),
    decode: (bytes) => (codec ??= compile()).decode(bytes),
  };
}
