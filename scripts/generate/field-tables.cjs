'use strict';

/** Generates the field numbers and wire types for the codecs that do not use a protobuf library. */
const { loadDefinitions } = require('./proto-schema.cjs');

/** The messages outside record.proto that the fast paths of transfers read or write. */
const API_MESSAGES = ['Transfer', 'Condition'];

/** @returns {string} the text of src/proto/generated/fields-v1.ts */
function generateFieldTables() {
  const ledger = loadDefinitions().resolveAll().lookup('ledger.v1');
  const messages = ledger.nestedArray.filter(
    ({ fields, filename, name }) => fields && (filename.endsWith('record.proto') || API_MESSAGES.includes(name)),
  );
  const commands = ledger.LogRecord.oneofs.command.fieldsArray.filter(({ resolvedType }) => resolvedType);
  const guards = new Set(messages.flatMap(({ fields }) => fields.guard?.id ?? []));
  if (guards.size !== 1) throw new Error('The field `guard` must have the same number in all commands.');
  return `// Generated from proto/ledger/v1 by \`npm run generate\`. Do not edit.

/** The tables leave this field out, because it is read before the rest of a command; see guard-codec.ts. */
export const GUARD_FIELD = ${[...guards][0]};

${messages.map(numberTable).join('\n\n')}

/** The number of each command in LogRecord, and the numbers of its own fields. */
${table('COMMAND_FIELDS', commands, ({ name, id, type }) => `${name}: [${id}, ${type}Field]`)}

/** One letter per field number, as \`MessageFields.read\` takes them: \`b\` for bytes, \`n\` for a varint, \`-\` if unused. */
${table('WIRE_TYPES', messages, (message) => `${message.name}: '${wireTypes(message)}'`)}
`;
}

function fieldsOf(message) {
  return message.fieldsArray.filter(({ name }) => name !== 'guard').sort((a, b) => a.id - b.id);
}

function numberTable(message) {
  return table(`${message.name}Field`, fieldsOf(message), ({ name, id }) => `${name.toUpperCase()}: ${id}`);
}

function wireTypes(message) {
  return fieldsOf(message).reduce((before, field) => before.padEnd(field.id - 1, '-') + wireType(field), '');
}

function wireType({ fullName, repeated, resolvedType, type }) {
  // Lists of numbers are packed into one field of bytes.
  if (repeated || resolvedType?.fields || type === 'string' || type === 'bytes') return 'b';
  if (resolvedType || ['bool', 'uint32', 'uint64'].includes(type)) return 'n';
  throw new Error(`The codecs of the log cannot read ${fullName} as ${type}. Use an unsigned integer or a string.`);
}

function table(name, items, lineOf) {
  return `export const ${name} = {\n${items.map((item) => `  ${lineOf(item)},\n`).join('')}} as const;`;
}

module.exports = { generateFieldTables };
