'use strict';

/**
 * The layers of src/, in the three bands of src/README.md: a module may import only modules that come before it in
 * MODULES. src/ledger and src/raft/core do no I/O.
 */

const BANDS = {
  core: [
    'platform',
    'errors',
    'placement',
    'log',
    'discovery',
    'raft',
    'ledger',
    'row-store',
    'proof',
    'group',
    'partitions',
    'streams',
  ],
  serving: [
    'text',
    'projection',
    'security',
    'audit',
    'archive',
    'proto',
    'service',
    'books',
    'api',
    'webhooks',
    'node',
  ],
  programs: ['client', 'embedded', 'bench', 'offline', 'cli', 'console'],
};
const MODULES = Object.values(BANDS).flat();

const PURE = '^src/(raft/core|ledger)/';
const IO_MODULES = [
  'async_hooks',
  'child_process',
  'cluster',
  'dgram',
  'dns',
  'fs',
  'http',
  'http2',
  'https',
  'inspector',
  'net',
  'os',
  'perf_hooks',
  'process',
  'readline',
  'timers',
  'tls',
  'tty',
  'vm',
  'worker_threads',
].join('|');

/** Imports that are forbidden although their target comes earlier in MODULES. */
const FORBIDDEN = {
  discovery: ['log'],
  ledger: ['raft', 'discovery'],
  proto: ['log', 'discovery', 'raft', 'ledger', 'row-store', 'projection', 'group'],
  bench: ['node', 'service', 'api'],
  // It runs in a browser. The rule console-takes-only-api-types covers src/api.
  console: MODULES.filter((name) => name !== 'console' && name !== 'api'),
};

/** The formats that both sides of a connection must agree on. Checking a proof takes those of the log's records too. */
const SHARED_WITH_CLIENT = [
  '^src/text/(time-text|calendar|zone-names)[.]ts$',
  '^src/(platform|errors|placement|proto)/',
  '^src/proof/(.*-proof|checkpoint|excerpt|merkle-tree|period-seal|signed-head)[.]ts$',
  '^src/log/(batch|chunk|outcome-size)[.]ts$',
  '^src/ledger/(commands|codecs|records)/',
  '^src/ledger/(spending/(calendar|spending-limits)|grants/grant-terms)[.]ts$',
  '^src/ledger/.*-(codecs?|commands)[.]ts$',
  '^src/ledger/(invariant|accounting/(chart|name-pattern)|labels/labels|splits/(split|shares|leg-records))[.]ts$',
];

/** The ledger's codecs take their field numbers from this file, which imports nothing. */
const FIELD_TABLES = '^src/proto/generated/fields-v1[.]ts$';

const layerRules = MODULES.map((name, at) => {
  const forbidden = [...(FORBIDDEN[name] ?? []), ...MODULES.slice(at + 1)];
  return {
    name: `layer-of-${name}`,
    comment: `src/${name} may not import ${forbidden.join(', ')}: see the list at the top of this file.`,
    severity: 'error',
    from: { path: `^src/${name}/` },
    to: { path: `^src/(${forbidden.join('|')})/`, ...(name === 'ledger' && { pathNot: FIELD_TABLES }) },
  };
}).filter(({ to }) => to.path !== '^src/()/');

module.exports = {
  forbidden: [
    ...layerRules,
    {
      name: 'pure-modules-do-no-io',
      comment: 'src/raft/core and src/ledger decide from their arguments alone; nothing on their way out may do I/O.',
      severity: 'error',
      from: { path: PURE },
      to: { path: `^(node:)?(${IO_MODULES})(/|$)`, reachable: true },
    },
    {
      name: 'raft-core-stands-alone',
      comment: 'The consensus core defines its interfaces itself; even its surroundings in src/raft are out of reach.',
      severity: 'error',
      from: { path: '^src/raft/core/' },
      to: { path: '^src/', pathNot: '^src/raft/core/' },
    },
    {
      name: 'rules-know-no-partitions',
      comment: 'The rules of money decide what a request does. Partition code calls them, and decides only when.',
      severity: 'error',
      from: { path: '^src/ledger/(rules|splits|labels|accounting)/' },
      to: {
        path: [
          '^src/placement/',
          '^src/ledger/(locks|participant|legacy)/',
          '^src/ledger.*/(cross-transfer|in-flight|round|claim)-',
        ],
      },
    },
    {
      name: 'client-reaches-no-server-code',
      comment: 'Whatever the client imports, even through other files, is shipped in clients/typescript.',
      severity: 'error',
      from: { path: '^src/client/index[.]ts$' },
      to: { path: '^src/', pathNot: ['^src/client/', ...SHARED_WITH_CLIENT], reachable: true },
    },
    {
      name: 'console-takes-only-api-types',
      comment: 'The console shares the types of the HTTP responses, but no code of the server may be bundled into it.',
      severity: 'error',
      from: { path: '^src/console/' },
      to: { path: '^src/api/', dependencyTypesNot: ['type-only'] },
    },
    {
      name: 'no-circles',
      comment: 'Two modules that need each other are one module, or one of them needs an interface.',
      severity: 'error',
      from: {},
      to: { circular: true },
    },
    {
      name: 'no-orphans',
      comment: 'A module that nothing imports and that imports nothing is dead.',
      severity: 'error',
      from: { orphan: true, path: '^src/', pathNot: ['[.]d[.]ts$'] },
      to: {},
    },
    {
      name: 'only-what-is-installed',
      comment: 'An import that does not resolve, or a package that package.json does not name, fails at a user.',
      severity: 'error',
      from: { path: '^src/' },
      to: { dependencyTypes: ['npm-no-pkg', 'npm-unknown', 'unknown', 'undetermined'] },
    },
    {
      name: 'no-development-dependencies',
      comment: 'What the product runs on has to be in `dependencies`. The console is bundled with what it needs.',
      severity: 'error',
      from: { path: '^src/', pathNot: '^src/console/' },
      to: { dependencyTypes: ['npm-dev'], dependencyTypesNot: ['type-only'], pathNot: ['node_modules/@types/'] },
    },
    {
      name: 'product-knows-no-tests',
      comment: 'src/ is what is shipped.',
      severity: 'error',
      from: { path: '^src/' },
      to: { path: '^(test|scripts|examples)/' },
    },
  ],
  options: {
    doNotFollow: { path: 'node_modules' },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: 'tsconfig.json' },
    enhancedResolveOptions: {
      exportsFields: ['exports'],
      conditionNames: ['require', 'node', 'default', 'types'],
      mainFields: ['main', 'types'],
    },
    cache: false,
  },
};
