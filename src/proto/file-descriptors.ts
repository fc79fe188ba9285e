/**
 * Builds the descriptors that `protoc` would make of our .proto files. Those of protobuf.js cannot be given to other
 * tools: they merge the files of a package, and have wrong reserved ranges and no imports.
 *
 * Source: google/protobuf/descriptor.proto.
 */
import { loadSync, type MessageTypeDefinition } from '@grpc/proto-loader';

export interface ProtoFile {
  readonly name: string;
  readonly package: string;
  readonly imports: readonly string[];
  /** The names of the file's top-level messages, enums and services. */
  readonly declares: readonly string[];
}

type Named<T> = Readonly<Record<string, T>>;
type Options = Named<unknown>;

interface Field {
  readonly id: number;
  readonly type: string;
  readonly rule?: string;
  readonly options?: Options;
}

interface Method {
  readonly requestType: string;
  readonly responseType: string;
  readonly requestStream?: boolean;
  readonly responseStream?: boolean;
}

/** A package, message, enum or service in the JSON format of protobuf.js. */
interface Declaration {
  readonly nested?: Named<Declaration>;
  readonly options?: Options;
  readonly fields?: Named<Field>;
  readonly oneofs?: Named<{ readonly oneof: readonly string[] }>;
  readonly values?: Named<number>;
  readonly methods?: Named<Method>;
  /** Names, and ranges that include their end. */
  readonly reserved?: readonly (string | readonly [number, number])[];
}

/** The parts of a fully qualified name. */
type Path = readonly string[];

/**
 * Returns an encoded FileDescriptorProto for each file.
 * @param root the definitions of all the files, in the JSON format of protobuf.js
 */
export function fileDescriptors(root: Declaration, files: readonly ProtoFile[]): Buffer[] {
  // The loader has this file built in.
  const types = loadSync('google/protobuf/descriptor.proto');
  const { serialize } = types['google.protobuf.FileDescriptorProto'] as MessageTypeDefinition<object, object>;
  return files.map((file) => {
    const scope = file.package.split('.');
    return serialize({
      name: file.name,
      package: file.package,
      dependency: file.imports,
      messageType: pathsWith('fields', root, scope, file.declares).map((path) => describeMessage(root, path)),
      enumType: pathsWith('values', root, scope, file.declares).map((path) => describeEnum(root, path)),
      service: pathsWith('methods', root, scope, file.declares).map((path) => describeService(root, path)),
      options: describeOptions(find(root, scope)?.options),
      syntax: 'proto3',
    });
  });
}

function find(root: Declaration, path: Path): Declaration | undefined {
  return path.reduce<Declaration | undefined>((outer, name) => outer?.nested?.[name], root);
}

function pathsWith(member: keyof Declaration, root: Declaration, scope: Path, names: readonly string[]): Path[] {
  return names.map((name) => [...scope, name]).filter((path) => find(root, path)?.[member] !== undefined);
}

/** Looks for a type from the innermost scope outwards. A name that nothing declares is that of a scalar type. */
function resolve(root: Declaration, scope: Path, name: string): { type: string; typeName?: string } {
  for (let depth = scope.length; depth >= 0; depth--) {
    const path = [...scope.slice(0, depth), ...name.split('.')];
    const found = find(root, path);
    if (found) return { type: found.values ? 'TYPE_ENUM' : 'TYPE_MESSAGE', typeName: `.${path.join('.')}` };
  }
  return { type: `TYPE_${name.toUpperCase()}` };
}

function describeMessage(root: Declaration, path: Path): object {
  const { fields = {}, oneofs = {}, nested = {}, reserved, options } = find(root, path)!;
  // An optional field has a oneof of its own, which must come after the declared ones.
  const rank = ([first]: readonly string[]): number => (fields[first!]?.options?.['proto3_optional'] ? 1 : 0);
  const groups = Object.entries(oneofs).sort(([, a], [, b]) => rank(a.oneof) - rank(b.oneof));
  const field = Object.entries(fields).map(([name, { id, type, rule, options: fieldOptions = {} }]) => {
    const { proto3_optional: proto3Optional, ...otherOptions } = fieldOptions;
    const oneofIndex = groups.findIndex(([, { oneof }]) => oneof.includes(name));
    return {
      name,
      jsonName: camelCase(name),
      number: id,
      label: rule === 'repeated' ? 'LABEL_REPEATED' : 'LABEL_OPTIONAL',
      ...resolve(root, path, type),
      ...(oneofIndex >= 0 && { oneofIndex }),
      proto3Optional,
      options: describeOptions(otherOptions),
    };
  });
  return {
    name: path.at(-1),
    field,
    oneofDecl: groups.map(([name]) => ({ name })),
    nestedType: pathsWith('fields', root, path, Object.keys(nested)).map((inner) => describeMessage(root, inner)),
    enumType: pathsWith('values', root, path, Object.keys(nested)).map((inner) => describeEnum(root, inner)),
    options: describeOptions(options),
    ...describeReserved('exclusive', reserved),
  };
}

function describeEnum(root: Declaration, path: Path): object {
  const { values = {}, reserved } = find(root, path)!;
  const value = Object.entries(values).map(([name, number]) => ({ name, number }));
  return { name: path.at(-1), value, ...describeReserved('inclusive', reserved) };
}

function describeService(root: Declaration, path: Path): object {
  const method = Object.entries(find(root, path)!.methods ?? {}).map(([name, declared]) => ({
    name,
    inputType: resolve(root, path, declared.requestType).typeName,
    outputType: resolve(root, path, declared.responseType).typeName,
    clientStreaming: declared.requestStream,
    serverStreaming: declared.responseStream,
  }));
  return { name: path.at(-1), method };
}

function describeReserved(ends: 'inclusive' | 'exclusive', reserved: Declaration['reserved'] = []): object {
  const ranges = reserved.filter((item) => typeof item !== 'string');
  return {
    reservedName: reserved.filter((item) => typeof item === 'string'),
    reservedRange: ranges.map(([start, last]) => ({ start, end: ends === 'inclusive' ? last : last + 1 })),
  };
}

function describeOptions(options: Options = {}): Options | undefined {
  const entries = Object.entries(options).map(([name, value]) => [camelCase(name), value] as const);
  return entries.length === 0 ? undefined : Object.fromEntries(entries);
}

function camelCase(name: string): string {
  return name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
}
