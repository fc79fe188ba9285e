import { pureModuleRules } from './scripts/lint/pure-modules.mjs';

const errors = (...names) => Object.fromEntries(names.map((name) => [name, 'error']));
const off = (...names) => Object.fromEntries(names.map((name) => [name, 'off']));
const typescript = (...names) => names.map((name) => `typescript/${name}`);

const USES_OF_ANY = typescript(
  'no-explicit-any',
  'no-unsafe-argument',
  'no-unsafe-assignment',
  'no-unsafe-call',
  'no-unsafe-member-access',
  'no-unsafe-return',
);

export default {
  ignorePatterns: ['**/dist/', 'coverage/', 'data/', 'src/proto/generated/'],
  options: { typeAware: true, denyWarnings: true, respectEslintDisableDirectives: false },
  plugins: ['typescript'],
  jsPlugins: ['./scripts/lint/house-rules.mjs'],
  categories: { correctness: 'error' },
  rules: {
    ...errors('house/no-packed-properties', 'house/no-silenced-checks', 'house/no-skipped-tests'),
    ...errors('house/no-unfinished-work', 'house/no-vague-file-names'),
    ...errors('no-case-declarations', 'no-empty', 'no-fallthrough', 'no-prototype-builtins', 'no-regex-spaces'),
    ...errors('no-unexpected-multiline', 'no-useless-assignment', 'preserve-caught-error'),
    // Spreading a string or an instance, and sorting strings by code unit, are done on purpose.
    ...off(...typescript('no-misused-spread', 'require-array-sort-compare')),
    // These only concern style.
    ...off('no-setter-return', ...typescript('no-meaningless-void-operator', 'no-useless-default-assignment')),
    // The compiler checks this, and the rule misses some uses.
    ...off('no-unused-private-class-members'),
  },
  overrides: [
    {
      files: ['**/*.{ts,tsx}'],
      rules: {
        ...errors('eqeqeq', 'no-array-constructor', 'no-console', 'no-var'),
        ...errors('prefer-const', 'prefer-rest-params', 'prefer-spread', ...USES_OF_ANY),
        ...errors(
          ...typescript('no-empty-object-type', 'no-floating-promises', 'no-misused-promises', 'no-namespace'),
          ...typescript('no-require-imports', 'no-unnecessary-type-assertion', 'no-unnecessary-type-constraint'),
          ...typescript('no-unsafe-enum-comparison', 'no-unsafe-function-type', 'only-throw-error'),
          ...typescript('prefer-promise-reject-errors', 'restrict-plus-operands'),
        ),
        'no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
        'typescript/consistent-type-imports': ['error', { fixStyle: 'inline-type-imports' }],
        'typescript/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
        'typescript/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
      },
    },
    {
      files: ['{src,bench}/**/*.ts'],
      rules: { 'max-lines-per-function': ['error', { max: 70, skipBlankLines: false, skipComments: false }] },
    },
    // The command line talks to a person on stdout and stderr; everything else has a logger.
    { files: ['src/cli/**/*.ts'], rules: off('no-console') },
    {
      files: ['src/**/*.{ts,tsx}'],
      rules: {
        'no-restricted-globals': ['error', { name: 'Temporal', message: 'Some builds of Node.js lack it. Use Intl.' }],
        // Only tsconfig.json says what the runtime offers.
        'typescript/triple-slash-reference': ['error', { lib: 'never' }],
      },
    },
    { files: ['src/raft/core/**/*.ts', 'src/ledger/**/*.ts'], rules: pureModuleRules },
    {
      files: ['test/**/*.ts'],
      rules: {
        'house/max-lines-per-test-function': ['error', { max: 70 }],
        // expect(object.method) is how jest asks whether a method was called, and tests need no type annotations.
        ...off('typescript/unbound-method', ...USES_OF_ANY),
      },
    },
    { files: ['test/support/optional-tests.ts'], rules: off('house/no-skipped-tests') },
    {
      files: ['**/*.{js,cjs,mjs}'],
      env: { node: true },
      rules: {
        ...errors('no-redeclare', 'no-undef'),
        // JavaScript files have too few types for these.
        ...off(...typescript('no-implied-eval', 'restrict-template-expressions', 'unbound-method')),
      },
    },
    { files: ['examples/**/*.test.js'], env: { jest: true } },
  ],
};
