import { readdirSync } from 'node:fs';
import { loadSync } from '@grpc/proto-loader';

/** Lists everything in the descriptors that decides the wire format or the names in generated code. */
export function protoFacts(folder: string): string[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.proto'));
  const definitions = loadSync(files, { keepCase: true, includeDirs: [folder] });
  return Object.entries<any>(definitions).flatMap(([name, definition]) => {
    if (definition.format === undefined) return Object.values(definition).map(methodFact);
    const { field = [], value = [], oneofDecl = [] } = definition.type;
    const fields = field.map((one) => {
      const oneof = Object.hasOwn(one, 'oneofIndex') && oneofDecl[one.oneofIndex]?.name;
      return `${name}.${one.name} = ${one.number} ${one.label} ${one.typeName || one.type}${oneof ? ` in ${oneof}` : ''}`;
    });
    return [name, ...fields, ...value.map((one) => `${name}.${one.name} = ${one.number}`)];
  });
}

function methodFact({ path, requestStream, requestType, responseStream, responseType }: any): string {
  const side = (isStream, { type }) => `${isStream ? 'stream ' : ''}${type.name}`;
  return `rpc ${path} (${side(requestStream, requestType)}) returns (${side(responseStream, responseType)})`;
}
