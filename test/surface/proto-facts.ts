import { readdirSync } from 'node:fs';
import { loadSync } from '@grpc/proto-loader';

/** Lists everything in the descriptors that decides the wire format or the names in generated code. */
export function protoFacts(folder: string): string[] {
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.proto'));
  const definitions = loadSync(files, { keepCase: true, includeDirs: [folder] });
  return Object.entries<any>(definitions).flatMap(([name, definition]) => {
    if (definition.format === undefined) return Object.values(definition).map(methodFact);
    const { field = [], value = [], oneofDecl = [] } = definition.type;
    const fields = field.flatMap((one) => {
      const oneof = Object.hasOwn(one, 'oneofIndex') && oneofDecl[one.oneofIndex]?.name;
      const fact = `${name}.${one.name} = ${one.number} ${one.label} ${one.typeName || one.type}`;
      if (!oneof) return [fact];
      // The loader reports a field outside any oneof as part of the first one, and the released facts repeat that. The
      // oneof `_x` stands for `optional x`, so adding such a field does not change the other fields.
      const isOutside = oneof.startsWith('_') && oneof !== `_${one.name}`;
      return [`${fact} in ${oneof}`, ...(isOutside ? [fact] : [])];
    });
    return [name, ...fields, ...value.map((one) => `${name}.${one.name} = ${one.number}`)];
  });
}

function methodFact({ path, requestStream, requestType, responseStream, responseType }: any): string {
  const side = (isStream, { type }) => `${isStream ? 'stream ' : ''}${type.name}`;
  return `rpc ${path} (${side(requestStream, requestType)}) returns (${side(responseStream, responseType)})`;
}
