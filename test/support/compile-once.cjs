'use strict';

const vm = require('node:vm');

/**
 * Jest compiles every module again for each test file. With this, a worker compiles a module once and runs the same
 * script in each file's context, so test files still share no state. It keeps one script for each source file.
 */
function shareCompiledModules() {
  const { compileFunction } = vm;
  const compiled = new Map();
  vm.compileFunction = (source, parameters, options) => {
    // A script has only one handler for import(), and jest's handler belongs to one test file.
    if (!options?.parsingContext || source.startsWith('#!') || source.includes('import('))
      return compileFunction(source, parameters, options);
    const { filename, parsingContext } = options;
    if (compiled.get(filename)?.source !== source) {
      const script = new vm.Script(`(function (${parameters.join()}) {\n${source}\n})`, { filename, lineOffset: -1 });
      compiled.set(filename, { source, script });
    }
    return compiled.get(filename).script.runInContext(parsingContext);
  };
}

module.exports = { shareCompiledModules };
