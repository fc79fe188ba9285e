/**
 * Puts all that a running node executes into one file, dist/node/run.js. Calls between modules cost less there than through
 * the objects of their exports, and a start reads one file instead of hundreds.
 */
import { dirname, join, relative, sep } from 'node:path';
import { rolldown } from 'rolldown';

/** Errors that somebody outside of this file tells from others by their classes, which have to be the same there. */
const SHARED = ['platform/startup-error', 'node/config/units', 'ledger/invariant', 'security/refused'];
/** Loaded only by nodes that need them. */
const ON_DEMAND = ['security/issuer-tokens'];

export async function bundleNode(root) {
  const source = join(root, 'src');
  const output = join(root, 'dist', 'node');
  const apart = new Set([...SHARED, ...ON_DEMAND].map((name) => join(source, `${name}.ts`)));
  const compiled = (path) => join(root, 'dist', relative(source, path)).replace(/\.ts$/, '.js');
  const withinDist = (from, to) => {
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
          if (found === null || !apart.has(found.id)) return found;
          return { id: withinDist(output, compiled(found.id)), external: 'relative' };
        },
      },
      {
        name: 'folders of modules',
        transform(code, id) {
          if (!code.includes('__dirname')) return null;
          const folder = JSON.stringify(withinDist(output, dirname(compiled(id))));
          return { code: code.replaceAll('__dirname', `require('node:path').join(__dirname, ${folder})`), map: null };
        },
      },
    ],
  });
  await bundle.write({ file: join(output, 'run.js'), format: 'cjs', sourcemap: true, keepNames: true });
  await bundle.close();
}
