/**
 * A planted bug is text, so renaming something in the sources does not update it. If it then reads a property that no
 * longer exists, it runs without any effect, and only a search through many seeds would show that.
 */
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import ts from 'typescript';
import { ALL_MUTATIONS } from './all-mutations';
import { editorFor } from './mutation';

const root = resolve(__dirname, '../../..');
/** The compiler's codes for an unknown name, an unknown property and a wrong number of arguments. */
const UNKNOWN_NAME_CODES = new Set([2304, 2552, 2339, 2551, 2554]);

test('every planted bug uses only names that exist in the sources', () => {
  // Each changed file is checked as a copy next to its original, so that one program can hold all of them.
  const copies = new Map<string, string>();
  for (const mutation of ALL_MUTATIONS) {
    for (const path of mutation.edits.map(({ file }) => join(root, file))) {
      const text = editorFor(mutation, root)(path, readFileSync(path, 'utf8'));
      copies.set(path.replace(/\.ts$/, `.${mutation.name}.ts`).replaceAll('\\', '/'), text);
    }
  }
  const { config } = ts.readConfigFile(join(root, 'tsconfig.json'), (path) => ts.sys.readFile(path));
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, root);
  const host = ts.createCompilerHost(options);
  host.readFile = (path) => copies.get(path) ?? ts.sys.readFile(path);
  const program = ts.createProgram([...copies.keys()], options, host);
  const errors = [...copies.keys()].flatMap((path) =>
    program
      .getSemanticDiagnostics(program.getSourceFile(path))
      .filter(({ code }) => UNKNOWN_NAME_CODES.has(code))
      .map(({ messageText }) => `${path}: ${ts.flattenDiagnosticMessageText(messageText, ' ')}`),
  );
  // A bug may make code unreachable, where every variable has the type `never`.
  expect(errors.filter((error) => !error.endsWith("on type 'never'."))).toEqual([]);
});
