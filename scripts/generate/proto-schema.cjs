'use strict';

/** Turns the .proto files into a module, so that a bundled program needs no files beside itself. */
const { readFileSync } = require('node:fs');
const { createRequire } = require('node:module');
const { join } = require('node:path');

/** The parser must be the one with which the loader reads the result. */
const { parse, Root } = createRequire(require.resolve('@grpc/proto-loader'))('protobufjs');

const PROTO_FOLDER = join(__dirname, '..', '..', 'proto');
const PROTO_FILES = [
  'log/v1/log.proto',
  'ledger/v1/ledger.proto',
  'ledger/v1/accounting.proto',
  'ledger/v1/events.proto',
  'cluster/v1/cluster.proto',
];

function loadDefinitions(parserOptions = {}) {
  const root = new Root();
  root.resolvePath = (_importer, file) => join(PROTO_FOLDER, file);
  return root.loadSync(PROTO_FILES, { keepCase: true, ...parserOptions });
}

/** @returns {string} the text of src/proto/generated/schema-v1.ts */
function generateProtoSchema() {
  return `// Generated from proto by \`npm run generate\`. Do not edit.

/** The published definitions in the JSON format of protobuf.js. */
export const SCHEMA: object = ${literal(loadDefinitions().toJSON(), '')};

/** What each file imports and declares, which SCHEMA does not say. */
export const FILES = ${JSON.stringify(describeFiles(), null, 2)};
`;
}

function describeFiles() {
  const names = new Set(PROTO_FILES);
  const files = [];
  for (const name of names) {
    const { root, package: scope, imports = [] } = parse(readFileSync(join(PROTO_FOLDER, name), 'utf8'));
    for (const imported of imports) names.add(imported);
    files.push({ name, package: scope, imports, declares: Object.keys(root.lookup(scope).nested) });
  }
  return files;
}

/**
 * Prints one field or method per line, so that a change to a .proto file gives a diff of the same size.
 * @param {unknown} value
 * @param {string} indent
 * @returns {string}
 */
function literal(value, indent) {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return JSON.stringify(value);
  const entries = Object.entries(value).filter(([, member]) => member !== undefined);
  if (entries.some(([, member]) => typeof member === 'string')) return JSON.stringify(value);
  const inner = `${indent}  `;
  return `{\n${entries.map(([name, member]) => `${inner}${name}: ${literal(member, inner)},\n`).join('')}${indent}}`;
}

module.exports = { generateProtoSchema, loadDefinitions, PROTO_FILES, PROTO_FOLDER };
