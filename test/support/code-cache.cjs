'use strict';

/**
 * The tests start the built programs thousands of times, and much of each start goes into finding and compiling the
 * same modules. Node.js 20 has no compile cache, so this file keeps their bytecode and resolved paths between processes.
 * Later versions of Node.js and the tests of the installed package load modules as usual.
 */
const fs = require('node:fs');
const Module = require('node:module');
const { dirname, join, sep } = require('node:path');
const v8 = require('node:v8');
const { Script } = require('node:vm');
const { crc32 } = require('node:zlib');

const ROOT = join(__dirname, '..', '..');
const [BUILD, PACKAGES] = [join(ROOT, 'dist', sep), join(ROOT, 'node_modules', sep)];
const CACHE = join(PACKAGES, '.cache', 'ledger-node-bytecode');
/** V8 compiles a function at its first call, so this many processes add the functions that they have called. */
const RECORDINGS = 8;
/** The position of the hash of V8's flags in its serialized code (src/snapshot/code-serializer.h in V8 11.3). */
const FLAG_HASH = { start: 12, end: 16 };

const isCacheable = (path) => path.startsWith(BUILD) || path.startsWith(PACKAGES);

function versionOf(path) {
  const { mtimeMs, size } = fs.statSync(path);
  return `${mtimeMs} ${size}`;
}

/** Every build and every installation starts a new cache. */
function readCache() {
  const newest = [join(BUILD, 'node', 'run.js'), join(PACKAGES, '.package-lock.json')];
  const version = [ROOT, process.execPath, process.version, ...newest.map(versionOf)].join();
  const found = fs.existsSync(CACHE) ? v8.deserialize(fs.readFileSync(CACHE)) : undefined;
  return found?.version === version ? found : { version, paths: new Map(), modules: new Map() };
}

/** If two processes write at once, the modules of one are lost, and a later process adds them again. */
function writeCache(paths, scripts) {
  const cache = readCache();
  for (const [request, path] of paths) cache.paths.set(request, path);
  for (const [path, { script, ...entry }] of scripts) {
    if (entry.recordings <= RECORDINGS) cache.modules.set(path, { ...entry, code: script.createCachedData() });
  }
  const draft = `${CACHE}.${process.pid}`;
  fs.mkdirSync(dirname(CACHE), { recursive: true });
  fs.writeFileSync(draft, v8.serialize(cache));
  fs.renameSync(draft, CACHE);
}

const headers = new Map();

/** V8 refuses code that was saved under other flags. The programs set only flags that don't affect bytecode. */
function withCurrentFlags(code) {
  const tag = v8.cachedDataVersionTag();
  if (!headers.has(tag)) headers.set(tag, new Script('').createCachedData());
  headers.get(tag).copy(code, FLAG_HASH.start, FLAG_HASH.start, FLAG_HASH.end);
  return code;
}

function cachePaths(paths) {
  const resolve = Module._resolveFilename;
  Module._resolveFilename = function (request, parent, isMain, options) {
    const key = options === undefined && isCacheable(parent?.filename ?? '') && `${parent.path}\n${request}`;
    const path = paths.get(key) ?? resolve.call(this, request, parent, isMain, options);
    if (key && isCacheable(path)) paths.set(key, path);
    return path;
  };
}

function cacheCode(modules, scripts) {
  const compile = Module.prototype._compile;
  Module.prototype._compile = function (text, filename, format) {
    // Cached code has no handler for import(), so it gets a function instead. The name is as long as the keyword.
    const source = filename.startsWith(BUILD) ? text.replaceAll('await import(', 'await $mport(') : text;
    if (format === 'module' || !isCacheable(filename) || source.startsWith('#!') || source.includes('import('))
      return compile.call(this, text, filename, format);
    // Some tests plant a fault in the text while it is loaded, so the file's time does not identify it.
    const version = crc32(source);
    const entry = modules.get(filename)?.version === version ? modules.get(filename) : undefined;
    const script = new Script(`(function (exports, module, __filename, __dirname, require, $mport) {\n${source}\n})`, {
      filename,
      lineOffset: -1,
      cachedData: entry && withCurrentFlags(entry.code),
    });
    scripts.set(filename, { script, version, recordings: (entry?.recordings ?? 0) + 1 });
    const loaders = compile.call(this, 'return [require, (name) => import(name)];', filename, 'commonjs');
    return script.runInThisContext().call(this.exports, this.exports, this, filename, dirname(filename), ...loaders);
  };
}

function useCodeCache() {
  const { paths, modules } = readCache();
  const scripts = new Map();
  cachePaths(paths);
  cacheCode(modules, scripts);
  process.once('exit', () => {
    try {
      if ([...scripts.values()].some(({ recordings }) => recordings <= RECORDINGS)) writeCache(paths, scripts);
    } catch (error) {
      // Some tests run a program as another user, or with a limit on its files.
      if (!['EACCES', 'EMFILE', 'EFBIG'].includes(error.code)) throw error;
    }
  });
}

module.exports = { useCodeCache };
