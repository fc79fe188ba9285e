'use strict';

/**
 * Generates the TypeScript types of the .proto files: run `npm run generate` after you change one.
 *
 * proto-loader-gen-types writes one file per message. This script joins them into one file per package, and adds a type
 * parameter for 64-bit integers, so that the compiler also requires the server to set every field of a response.
 */
const { execFileSync } = require('node:child_process');
const { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } = require('node:fs');
const { tmpdir } = require('node:os');
const { dirname, join } = require('node:path');
const { generateFieldRules } = require('./field-rules.cjs');
const { generateFieldTables } = require('./field-tables.cjs');
const { generateProtoSchema } = require('./proto-schema.cjs');

const ROOT = join(__dirname, '..', '..');
const PACKAGES = ['cluster', 'ledger', 'log'];
const GENERATOR = join(dirname(require.resolve('@grpc/proto-loader')), '..', 'bin', 'proto-loader-gen-types.js');
/** These must match the options in src/proto/load.ts. */
const LOADER_OPTIONS = ['--keepCase', '--longs=String', '--defaults'];
/** The prefix of a message of another package. */
const FOREIGN_TYPE_PATTERN = /\b_([a-z]+)_v1_/g;

/** @typedef {{ name: string, isOptional: boolean, type: string }} Field */
/** @typedef {{ name: string, sent: Field[], received: Field[] }} Message */

/** @returns {Map<string, string>} the text of each generated file, by its path from the repository's root */
function generateProtoTypes() {
  const folder = mkdtempSync(join(tmpdir(), 'proto-types-'));
  try {
    const files = [
      ...PACKAGES.map((name) => `${name}/v1/${name}.proto`),
      'ledger/v1/accounting.proto',
      'ledger/v1/events.proto',
    ];
    const options = [...LOADER_OPTIONS, '--grpcLib=@grpc/grpc-js', '-I', 'proto', '-O', folder];
    execFileSync(process.execPath, [GENERATOR, ...files, ...options], { cwd: ROOT });
    const packages = PACKAGES.map((name) => ({ name, ...joinPackage(name, join(folder, name, 'v1')) }));
    const texts = new Map(packages.map(({ name, text }) => [`src/proto/generated/${name}-v1.ts`, text]));
    texts.set('src/proto/generated/schema-v1.ts', generateProtoSchema());
    texts.set('src/proto/generated/fields-v1.ts', generateFieldTables());
    for (const [path, text] of generateFieldRules()) texts.set(path, text);
    return texts.set('src/proto/generated/methods-v1.ts', unaryMethodsFile(packages.flatMap(({ methods }) => methods)));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/**
 * @param {string} packageName
 * @param {string} folder
 */
function joinPackage(packageName, folder) {
  const text = readdirSync(folder)
    .sort()
    .map((file) => readFileSync(join(folder, file), 'utf8'))
    .join('\n')
    .replaceAll(`_${packageName}_v1_`, '');
  const enums = [...text.matchAll(/^export const (\w+) = \{[^}]*\} as const;$/gm)];
  const enumNames = new Set(enums.map((match) => match[1]));
  const messages = [
    ...text.matchAll(/^export interface (\w+) \{([^}]*)\}\s+export interface \1__Output \{([^}]*)\}/gm),
  ].map(([, name = '', sent = '', received = '']) => ({
    name,
    sent: fieldsOf(sent, enumNames),
    received: fieldsOf(received, enumNames),
  }));
  const parts = [
    header(packageName),
    ...enums.map(([declaration, name = '']) => withoutPrefix(declaration, name)),
    ...messages.map((message) => messageTypes(message, messages)),
    ...[...text.matchAll(/^export interface (\w+Definition) extends [^{]*\{([^}]*)\}/gm)].map(serviceType),
    block(
      'Messages',
      messages.map(({ name }) => `'${packageName}.v1.${name}': MessageTypeDefinition<${name}Out, ${name}>`),
    ),
  ];
  const methods = [...text.matchAll(/(\w+): grpc\.handleUnaryCall<(\w+)__Output, (\w+)>/g)].map(
    ([, method, request, response = '']) => {
      const complete = `${packageName}.${response}${hasInt64(response, messages) ? '<log.Int64>' : ''}`;
      return `${method}: { request: ${packageName}.${request}; complete: ${complete}; partial: ${packageName}.${response}Out }`;
    },
  );
  return { text: withImports(`${parts.join('\n\n')}\n`), methods };
}

/** @param {string} text a file that may use the messages of other packages */
function withImports(text) {
  const packages = new Set(Array.from(text.matchAll(FOREIGN_TYPE_PATTERN), ([, name]) => name));
  const imports = [...packages].map((name) => `import type * as ${name} from './${name}-v1';\n`).join('');
  return text.replaceAll(FOREIGN_TYPE_PATTERN, '$1.').replace("proto-loader';\n", `$&${imports}`);
}

/** @param {string[]} methods one member for each unary method */
function unaryMethodsFile(methods) {
  return `// Generated from proto by \`npm run generate\`. Do not edit.
${PACKAGES.map((name) => `import type * as ${name} from './${name}-v1';`).join('\n')}

/** The unary methods of all services as a server sees them, with the response in its complete and its partial form. */
${block('UnaryMethods', methods)}
`;
}

/**
 * Shortens the values of an enum that repeat the first word of its name: `HoldStatus.HOLD_POSTED` becomes
 * `HoldStatus.POSTED`.
 * @param {string} declaration
 * @param {string} name
 */
function withoutPrefix(declaration, name) {
  return declaration.replaceAll(`  ${name.replace(/(?<=.)[A-Z].*/, '').toUpperCase()}_`, '  ');
}

/** @param {string} packageName */
function header(packageName) {
  return `// Generated from proto/${packageName}/v1 by \`npm run generate\`. Do not edit.
//
// \`X\` is a received message, in which every field has a value, except that an absent \`optional\` field is undefined and
// an absent message is null. \`X<Int64>\` is such a complete message to send. \`XOut\` is a message to send in which any
// field may be omitted.
import type { MethodDefinition, ServiceDefinition } from '@grpc/grpc-js';
import type { MessageTypeDefinition } from '@grpc/proto-loader';

/** A 64-bit integer in a message to send. It is received as a decimal string. */
export type Int64 = string | number;`;
}

/**
 * Parses the body of an interface. Enums become numbers, because a peer may send values that this version does not
 * know. The names of oneofs are left out, because the loader does not set them.
 * @param {string} body
 * @param {Set<string | undefined>} enumNames
 * @returns {Field[]}
 */
function fieldsOf(body, enumNames) {
  return [...body.matchAll(/^ {2}'(\w+)'(\??): (.*);$/gm)]
    .filter(([, , , type]) => !type?.startsWith('"'))
    .map(([, name = '', mark, type = '']) => ({
      name,
      isOptional: mark === '?',
      type: type
        .replace('number | string | Long', 'Int64')
        .replace('Buffer | Uint8Array | string', 'Buffer')
        .replace(/[()]|__Output/g, '')
        .replace(/\w+/, (word) => (enumNames.has(word) ? 'number' : word)),
    }));
}

/**
 * @param {Message} message
 * @param {Message[]} messages
 */
function messageTypes({ name, sent, received }, messages) {
  const sentFields = sent.map((field) => declare(field, (type) => (isMessage(type, messages) ? `${type}Out` : type)));
  const receivedFields = received.map((field) =>
    declare(field, (type) => {
      if (sent.some((other) => other.name === field.name && other.type.startsWith('Int64'))) return 'N';
      return hasInt64(type, messages) ? `${type}<N>` : type;
    }),
  );
  const parameter = hasInt64(name, messages) ? '<N = string>' : '';
  return `${block(name + parameter, receivedFields)}\n\n${block(`${name}Out`, sentFields)}`;
}

/**
 * @param {Field} field
 * @param {(type: string) => string} convert maps the field's type, or the type of its elements
 */
function declare({ name, isOptional, type }, convert) {
  return `${name}${isOptional ? '?' : ''}: ${type.replace(/\w+/, convert)}`;
}

/**
 * @param {string} type
 * @param {Message[]} messages
 */
function isMessage(type, messages) {
  return type.search(FOREIGN_TYPE_PATTERN) === 0 || messages.some(({ name }) => name === type);
}

/**
 * @param {string} type
 * @param {Message[]} messages
 * @param {string[]} outer the messages that contain this one, which end the search if a message contains itself
 * @returns {boolean}
 */
function hasInt64(type, messages, outer = []) {
  if (type === 'Int64') return true;
  const fields = outer.includes(type) ? [] : (messages.find(({ name }) => name === type)?.sent ?? []);
  return fields.some((field) => hasInt64(field.type.replace(/\W.*/, ''), messages, [...outer, type]));
}

/**
 * Returns the service from the client's point of view.
 * @param {string[]} declaration the match of a service's interface
 */
function serviceType([, name, body = '']) {
  const methods = [...body.matchAll(/(\w+): MethodDefinition<(\w+), (\w+),/g)];
  return block(
    `${name} extends ServiceDefinition`,
    methods.map(([, method, request, response]) => `${method}: MethodDefinition<${request}Out, ${response}>`),
  );
}

/**
 * @param {string} head
 * @param {string[]} members
 */
function block(head, members) {
  if (members.length === 0) return `export type ${head} = object;`;
  return `export interface ${head} {\n${members.map((member) => `  ${member};\n`).join('')}}`;
}

module.exports = { generateProtoTypes };

if (require.main === module) {
  for (const [path, text] of generateProtoTypes()) writeFileSync(join(ROOT, path), text);
}
