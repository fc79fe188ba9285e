/**
 * Builds this package from src/client, with the tools that `npm ci` installs at the root of the repository.
 *
 * The result is one CommonJS file, whose names Node.js also offers to `import`. A second file for ES modules would give
 * a program that uses both forms two classes `LedgerError`, and `instanceof` would fail.
 */
import { copyFileSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { rolldown } from 'rolldown';
import ts from 'typescript';

const root = join(import.meta.dirname, '..', '..');
const sources = join(root, 'src');
const entry = join(sources, 'client', 'index.ts');
const dist = join(import.meta.dirname, 'dist');
const { dependencies } = JSON.parse(readFileSync(join(import.meta.dirname, 'package.json'), 'utf8'));
/**
 * Packages of which the client uses so little that it is smaller with a copy, and their licence files. All copies of
 * OpenTelemetry's API in a process share the tracer that the program registers.
 */
const INLINED = { '@opentelemetry/api': 'LICENSE', 'decimal.js': 'LICENCE.md' };

function write(path, text) {
  mkdirSync(dirname(join(dist, path)), { recursive: true });
  writeFileSync(join(dist, path), text);
}

function isExternal(name, importer) {
  if (name.startsWith('node:') || Object.hasOwn(dependencies, name)) return true;
  if (importer === undefined || name.startsWith('.')) return false;
  throw new Error(`${importer} imports ${name}. Remove the import, or add it to the dependencies of the client.`);
}

async function writeCode() {
  const bundle = await rolldown({
    input: entry,
    platform: 'node',
    // Unused code can be removed only from the builds that are ES modules.
    resolve: { conditionNames: ['module', 'import', 'node', 'default'] },
    external: (name, importer, isResolved) => !isResolved && !(name in INLINED) && isExternal(name, importer),
  });
  await bundle.write({ file: join(dist, 'index.js'), format: 'cjs', strict: true, keepNames: true, comments: false });
  await bundle.close();
}

/** Writes the declarations of the entry point, and of the files that those declarations import. */
function writeDeclarations() {
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), ts.sys.readFile);
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
  const program = ts.createProgram([entry], { ...options, emitDeclarationOnly: true, noCheck: true });
  const files = new Set([entry]);
  for (const file of files) {
    const { emitSkipped } = program.emit(program.getSourceFile(file), (_path, text) => {
      write(join('types', relative(sources, file).replace(/\.ts$/, '.d.ts')), text);
      for (const { fileName: name } of ts.preProcessFile(text).importedFiles) {
        if (isExternal(name, file)) continue;
        files.add(ts.resolveModuleName(name, file, options, ts.sys).resolvedModule.resolvedFileName);
      }
    });
    if (emitSkipped) throw new Error(`${file} has no valid declarations. Run \`npm run typecheck\` to see why.`);
  }
  write('index.d.ts', `/// <reference types="node" />\nexport * from './types/client/index';\n`);
  // This makes a misspelt result or reason a compile error. See src/client/unlisted-name.ts.
  write('types/client/unlisted-name.d.ts', 'export type UnlistedName = never;\n');
}

rmSync(dist, { recursive: true, force: true });
await writeCode();
writeDeclarations();
copyFileSync(join(root, 'LICENSE'), join(dist, 'LICENSE'));
for (const [name, file] of Object.entries(INLINED)) {
  write(join('licenses', name, file), readFileSync(join(root, 'node_modules', name, file)));
}
