/**
 * Some operations answer a dry run with 200 and a real write with 201. OpenAPI Generator gives an operation one return
 * type, that of its lowest status. Its Go client would thus make the write, and then fail to decode the response. The
 * document therefore widens the schema of each dry run until it also describes the write.
 */
import { type z } from 'zod';
import { type Responses, type Route } from '../route';
import { NAMED_SCHEMAS } from '../schemas';

type Schema = z.core.JSONSchema.BaseSchema;

export function withWidenedDryRuns(schemas: Record<string, Schema>, routes: readonly Route[]): Record<string, Schema> {
  const result = { ...schemas };
  for (const { responses } of routes) {
    const [dryRun, write] = [schemaNameOf(responses[200]), schemaNameOf(responses[201])];
    if (dryRun === undefined || write === undefined || dryRun === write) continue;
    const description = `The result of a dry run. Every \`${write}\` also fits this schema.`;
    result[dryRun] = { ...widened(schemas[dryRun]!, schemas[write]!), description };
  }
  return result;
}

function schemaNameOf(response: Responses[number] | undefined): string | undefined {
  const form = typeof response === 'object' ? response[1] : undefined;
  return typeof form === 'object' ? NAMED_SCHEMAS.get(form)?.id : undefined;
}

/** Adds the fields and types that only `other` has, and requires only those that both require. */
function widened(schema: Schema, other: Schema): Schema {
  if (schema.items && other.items) return { ...schema, items: widened(schema.items as Schema, other.items as Schema) };
  if (Array.isArray(other.type) && other.type.some((type) => type === schema.type))
    return { ...schema, type: other.type };
  if (!schema.properties || !other.properties) return schema;
  const properties = { ...schema.properties } as Record<string, Schema>;
  for (const [name, field] of Object.entries(other.properties as Record<string, Schema>)) {
    properties[name] = widened(properties[name] ?? field, field);
  }
  return { ...schema, properties, required: (schema.required ?? []).filter((name) => other.required?.includes(name)) };
}
