/**
 * Bundles all code that a running node executes into one file, dist/node/run.js. Calls between modules are cheaper in a
 * bundle than through export objects, and startup reads one file instead of hundreds.
 */
import { dirname, join, relative, sep } from 'node:path';
import { rolldown } from 'rolldown';

/**
 * Modules that stay outside the bundle, because other code checks their error classes with `instanceof` and must see
 * the same classes, or because the process must have their state only once.
 */
const SHARED = [
  'platform/name-lookup',
  'platform/startup-error',
  'node/config/units',
  'ledger/invariant',
  'security/refused',
  'archive/archive-error',
];
/** Modules that stay outside the bundle because only some nodes load them. */
const ON_DEMAND = ['security/issuer-tokens', 'archive/store/s3-store', 'platform/outbound-agent'];
/**
 * The global `Buffer` is a getter. V8 calls that getter on every use, and then has to look up the static method too.
 * A constant in the bundle has neither cost.
 */
const INTRO = "const { Buffer } = require('node:buffer');";

export async function bundleNode(root) {
  const source = join(root, 'src');
  const output = join(root, 'dist', 'node');
  const unbundled = new Set([...SHARED, ...ON_DEMAND].map((name) => join(source, `${name}.ts`)));
  const compiled = (path) => join(root, 'dist', relative(source, path)).replace(/\.ts$/, '.js');
  const relativeImport = (from, to) => {
    const path = relative(from, to).replaceAll(sep, '/');
    return path.startsWith('.') ? path : `./${path}`;
  };
  const bundle = await rolldown({
    input: join(source, 'node', 'run.ts'),
    platform: 'node',
    resolve: { extensionAlias: { '.js': ['.ts', '.js'] } },
    plugins: [
      {
        name: 'own modules only',
        async resolveId(name, importer) {
          if (importer === undefined) return null;
          if (!name.startsWith('.')) return { id: name, external: true };
          const found = await this.resolve(name, importer, { skipSelf: true });
          if (found === null || !unbundled.has(found.id)) return found;
          return { id: relativeImport(output, compiled(found.id)), external: 'relative' };
        },
      },
      {
        name: 'folders of modules',
        transform(code, id) {
          if (!code.includes('__dirname')) return null;
          const folder = JSON.stringify(relativeImport(output, dirname(compiled(id))));
          return { code: code.replaceAll('__dirname', `require('node:path').join(__dirname, ${folder})`), map: null };
        },
      },
    ],
  });
  await bundle.write({
    file: join(output, 'run.js'),
    format: 'cjs',
    // The sources are modules, which are strict. Without the option, the bundle would run in sloppy mode.
    strict: true,
    intro: INTRO,
    sourcemap: true,
    keepNames: true,
  });
  await bundle.close();
}
