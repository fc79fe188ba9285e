export interface OpenApi {
  readonly paths: Record<string, Record<string, any>>;
  readonly components: Record<string, Record<string, any>>;
}

/** Lists operations, parameters, fields and their types. References are resolved, except to name each schema once. */
export function openApiFacts(document: OpenApi): string[] {
  const resolved = (value) => {
    const [, , section, name] = value.$ref?.split('/') ?? [];
    return name === undefined ? value : document.components[section]![name];
  };
  const facts = Object.entries(document.components.schemas!).flatMap(([name, schema]) =>
    schemaFacts(`schema ${name}`, schema),
  );
  for (const [path, methods] of Object.entries(document.paths)) {
    for (const [method, operation] of Object.entries(methods)) {
      if (method === 'parameters') continue;
      const call = `${method.toUpperCase()} ${path}`;
      facts.push(`${call} is ${operation.operationId}`);
      for (const parameter of [...(methods.parameters ?? []), ...(operation.parameters ?? [])].map(resolved)) {
        facts.push(...schemaFacts(`${call} ${parameter.in} ${parameter.name}`, parameter.schema));
      }
      const bodies = { request: operation.requestBody, ...operation.responses };
      for (const [name, body] of Object.entries<any>(bodies).filter(([, one]) => one !== undefined)) {
        facts.push(`${call} ${name}`);
        for (const [type, { schema = {} }] of Object.entries<any>(resolved(body).content ?? {})) {
          facts.push(...schemaFacts(`${call} ${name} ${type}`, schema));
        }
      }
    }
  }
  return facts;
}

function schemaFacts(path: string, schema): string[] {
  if (schema.$ref) return [`${path}: ${schema.$ref.split('/').at(-1)}`];
  const valuesOfType = schema.type === 'boolean' ? [true, false] : [];
  const values = schema.enum ?? (schema.const === undefined ? valuesOfType : [schema.const]);
  const alternatives = [...(schema.oneOf ?? []), ...(schema.anyOf ?? []), ...(schema.allOf ?? [])];
  return [
    ...[schema.type ?? []].flat().map((type) => `${path}: ${type}`),
    ...values.map((value) => `${path} may be ${JSON.stringify(value)}`),
    ...alternatives.flatMap((one) => schemaFacts(path, one)),
    ...(schema.items ? schemaFacts(`${path}[]`, schema.items) : []),
    ...Object.entries(schema.properties ?? {}).flatMap(([name, one]) => schemaFacts(`${path}.${name}`, one)),
  ];
}
