/** `/`: serves the web console, which `npm run build` builds from src/console. */
import { readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { NEEDS_NOTHING } from '../../../security/permissions/call-permissions';
import { notFound } from '../../../service/errors';
import { text } from '../reply';
import { route } from '../route';

/** The folder of the built console. The same relative path works whether this file runs from src/ or from dist/. */
const CONSOLE_FOLDER = join(__dirname, '..', '..', '..', '..', 'dist', 'console');
const CONTENT_TYPES: Readonly<Record<string, string>> = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
};

/**
 * Content Security Policy that allows only the page's own files. `pageHeaders` adds the nodes that the page may call.
 */
const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  'img-src data:',
  "frame-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

/**
 * An empty page that the console loads in a frame to call nodes that joined after the console was opened. It is needed
 * because the Content Security Policy of an open page cannot change. See src/console/reach.ts.
 */
const CROSS_NODE_PAGE = '<!doctype html><title>Calls of other nodes</title>';
const CROSS_NODE_POLICY = "default-src 'none'; base-uri 'none'; form-action 'none'; frame-ancestors 'self'";

/** Assets can be cached indefinitely, because their names change with their content. */
const ASSET_HEADERS = { 'Cache-Control': 'public, max-age=31536000, immutable' };

interface ConsoleFiles {
  readonly page: string;
  readonly assets: ReadonlyMap<string, string>;
}

let files: ConsoleFiles | undefined;

/**
 * Returns the console's page and assets. All files are read together and only once, so that the page and the assets
 * still match if the package is replaced while the node runs.
 */
function consoleFiles(): ConsoleFiles {
  const contentOf = (...path: string[]): string => readFileSync(join(CONSOLE_FOLDER, ...path), 'utf8');
  return (files ??= {
    page: contentOf('index.html'),
    assets: new Map(readdirSync(join(CONSOLE_FOLDER, 'assets')).map((name) => [name, contentOf('assets', name)])),
  });
}

/**
 * The routes of the console's files. They need no credentials, because the files are the same on every cluster and
 * contain no data.
 */
export const CONSOLE_ROUTES = [
  route('GET /', {
    summary: 'Get the console',
    permission: NEEDS_NOTHING,
    responses: {},
    handle: (_, { cors }) =>
      text(consoleFiles().page, contentTypeOf('.html'), pageHeaders(CONTENT_SECURITY_POLICY, cors.urls())),
  }),
  route('GET /reach', {
    summary: 'Get the frame through which the console calls other nodes',
    permission: NEEDS_NOTHING,
    responses: {},
    handle: (_, { cors }) => text(CROSS_NODE_PAGE, contentTypeOf('.html'), pageHeaders(CROSS_NODE_POLICY, cors.urls())),
  }),
  route('GET /assets/{file}', {
    summary: 'Get a script or a style sheet of the console',
    permission: NEEDS_NOTHING,
    responses: {},
    handle({ params: { file } }) {
      const content = consoleFiles().assets.get(file);
      if (content === undefined) throw notFound('NOT_FOUND', 'There is no such file; reload the page.');
      return text(content, contentTypeOf(extname(file)), ASSET_HEADERS);
    },
  }),
];

function pageHeaders(basePolicy: string, nodes: readonly string[]): Readonly<Record<string, string>> {
  const policy = `${basePolicy}; connect-src ${["'self'", ...nodes].join(' ')}`;
  return { 'Content-Security-Policy': policy, 'Referrer-Policy': 'no-referrer' };
}

function contentTypeOf(extension: string): string {
  return CONTENT_TYPES[extension] ?? 'text/plain; charset=utf-8';
}
