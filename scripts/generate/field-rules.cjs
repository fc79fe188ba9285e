'use strict';

/**
 * Generates the tables of request fields that need a rules version, for the server and the three clients. An older node
 * would ignore such a field, and might then pay another amount. A comment after the field declares the version:
 *
 *     bool force = 44; // rules: 10
 *     optional string divide = 6; // rules: 10, unless "proportional", 11 for "per_payee"
 *     bool newest_first = 7; // rules: any
 *
 * A custom option would add an import to the published files, which users' own builds would then need.
 */
const { readFileSync } = require('node:fs');
const { join } = require('node:path');
const { loadDefinitions } = require('./proto-schema.cjs');

const RELEASED_FILE = join(__dirname, '..', '..', 'test', 'surface', 'released', 'protos.txt');
const MARK = /^rules: (?:any|([1-9]\d*)(?:, unless "(\w+)")?(?:, ([1-9]\d*) for "(\w+)")?)$/;
const NOTICE = 'Code generated from proto by `npm run generate`. DO NOT EDIT.';

/** @typedef {{ value: string, version: number }} LaterValue */
/** @typedef {{ name: string, version: number, unless?: string, later?: LaterValue, hasPresence: boolean }} FieldRule */

const nameOf = ({ fullName }) => fullName.slice(1);

/** Returns the fields of the requests of a package, and of all messages within them. */
function requestFields(definitions) {
  const methods = definitions.nestedArray.flatMap(({ methodsArray = [] }) => methodsArray);
  const messages = new Set(methods.map(({ resolvedRequestType }) => resolvedRequestType));
  for (const { fieldsArray } of messages)
    for (const { resolvedType } of fieldsArray) if (resolvedType?.fields) messages.add(resolvedType);
  return [...messages].flatMap(({ fieldsArray }) => fieldsArray);
}

function loadMarkedDefinitions() {
  return loadDefinitions({ alternateCommentMode: true, preferTrailingComment: true }).resolveAll();
}

/** @returns {FieldRule[]} */
function fieldRules(root = loadMarkedDefinitions()) {
  const released = new Set(readFileSync(RELEASED_FILE, 'utf8').match(/^\S+/gm));
  const fields = new Set(['ledger.v1', 'log.v1'].flatMap((name) => requestFields(root.lookup(name))));
  const rules = [...fields].flatMap((field) => {
    const name = nameOf(field);
    const [mark, version, unless, laterVersion, value] = MARK.exec(field.comment ?? '') ?? [];
    // A new message needs no marks, because it arrives through a new field or a method that older nodes refuse.
    const isNew = name.startsWith('ledger.') && released.has(nameOf(field.parent)) && !released.has(name);
    if (!mark && (isNew || /^rules:/m.test(field.comment ?? '')))
      throw new Error(
        `${name} has no valid rules version. End its line with "// rules: VERSION", or with "// rules: any" if an older node may safely ignore it.`,
      );
    const later = value ? { value, version: Number(laterVersion) } : undefined;
    return version ? [{ name, version: Number(version), unless, later, hasPresence: Boolean(field.partOf) }] : [];
  });
  return rules.sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** @param {FieldRule[]} rules */
function typeScriptTable(rules) {
  const lines = rules.map(({ name, ...rule }) => {
    const [message, field] = name.split('.').slice(-2);
    return `  ${JSON.stringify({ message, field, ...rule })},\n`;
  });
  return `// ${NOTICE}

/** A field of a request that a node would ignore unless it supports this rules version. */
export interface FieldRule {
  readonly message: string;
  readonly field: string;
  readonly version: number;
  /** A value that means the same as omitting the field. */
  readonly unless?: string;
  /** A value that needs a later version than the field. */
  readonly later?: { readonly value: string; readonly version: number };
  /** Whether false, zero or an empty string differs from omitting the field. */
  readonly hasPresence: boolean;
}

export const FIELD_RULES: readonly FieldRule[] = [
${lines.join('')}];
`;
}

/** The formatters of Python and Go write an empty table in one line. */
const braced = (lines) => (lines.length === 0 ? '{}' : `{\n${lines.join('')}}`);

/** @param {FieldRule[]} rules */
function pythonTable(rules) {
  const lines = rules.map(
    ({ name, version, unless }) => `    "${name}": (${version}, ${unless ? `"${unless}"` : 'None'}),\n`,
  );
  const values = rules.flatMap(({ name, later }) =>
    later ? `    ("${name}", "${later.value}"): ${later.version},\n` : [],
  );
  return `# ${NOTICE}
"""The rules version that each field needs, and a value that means the same as omitting the field."""

FIELD_RULES: dict[str, tuple[int, str | None]] = ${braced(lines)}

# The values that need a later version than their field.
VALUE_RULES: dict[tuple[str, str], int] = ${braced(values)}
`;
}

/** @param {FieldRule[]} rules */
function goTable(rules) {
  const lines = rules.map(({ name, version, unless = '' }) => `\t{"${name}", ${version}, "${unless}"},\n`);
  const values = rules.flatMap(({ name, later }) =>
    later ? `\t{"${name}", "${later.value}", ${later.version}},\n` : [],
  );
  return `// ${NOTICE}

package ledger

var newestRequiredRules uint32 = ${Math.max(0, ...rules.map(({ version, later }) => later?.version ?? version))}

var fieldRules = []fieldRule${braced(lines)}

var valueRules = []valueRule${braced(values)}
`;
}

/** @returns {[string, string][]} the path of each table from the repository's root, and its text */
function generateFieldRules() {
  const rules = fieldRules();
  // Only the TypeScript client manages webhooks.
  const ofLedger = rules.filter(({ name }) => name.startsWith('ledger.'));
  return [
    ['src/proto/generated/field-rules-v1.ts', typeScriptTable(rules)],
    ['clients/python/src/ledger_node/_field_rules.py', pythonTable(ofLedger)],
    ['clients/go/field_rules.go', goTable(ofLedger)],
  ];
}

module.exports = { fieldRules, generateFieldRules, loadMarkedDefinitions };
