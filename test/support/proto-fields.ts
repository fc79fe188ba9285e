import { SCHEMA } from '../../src/proto/generated/schema-v1';

export interface ProtoField {
  readonly type: string;
  readonly rule?: 'repeated';
}

/** Returns the fields of a message of the package ledger.v1 by name. Any other type has none. */
export function fieldsOf(type: string): Record<string, ProtoField> {
  return (SCHEMA as any).nested.ledger.nested.v1.nested[type]?.fields ?? {};
}

/** Returns the numbers of an enumeration of the package ledger.v1 by name. Any other type has none. */
export function enumValuesOf(type: string): Record<string, number> {
  return (SCHEMA as any).nested.ledger.nested.v1.nested[type]?.values ?? {};
}

/** Lists the innermost fields of a message as paths, such as `hold.amount`. A list of labels counts as one field. */
export function pathsOf(message: string): string[] {
  return Object.entries(fieldsOf(message)).flatMap(([name, { type }]) => {
    const inner = type === 'Label' ? [] : pathsOf(type);
    return inner.length === 0 ? [name] : inner.map((path) => `${name}.${path}`);
  });
}
