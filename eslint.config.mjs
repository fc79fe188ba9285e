import js from '@eslint/js';
import { defineConfig, globalIgnores } from 'eslint/config';
import tseslint from 'typescript-eslint';
import { houseRules } from './scripts/lint/house-rules.mjs';
import { pureModuleRules } from './scripts/lint/pure-modules.mjs';

export default defineConfig([
  globalIgnores(['node_modules/', '**/dist/', 'coverage/', 'data/', 'src/proto/generated/']),
  {
    // Otherwise a comment could switch off the rule that forbids such comments.
    linterOptions: { noInlineConfig: true },
    plugins: { house: houseRules },
    rules: {
      'house/no-packed-properties': 'error',
      'house/no-silenced-checks': 'error',
      'house/no-skipped-tests': 'error',
      'house/no-unfinished-work': 'error',
      'house/no-vague-file-names': 'error',
    },
  },
  {
    files: ['test/support/optional-tests.ts'],
    rules: { 'house/no-skipped-tests': 'off' },
  },
  {
    files: ['**/*.ts', '**/*.mts', '**/*.tsx'],
    extends: [js.configs.recommended, ...tseslint.configs.recommendedTypeChecked],
    languageOptions: {
      parserOptions: {
        project: ['./tsconfig.test.json', './src/console/tsconfig.json'],
        tsconfigRootDir: import.meta.dirname,
      },
    },
    rules: {
      '@typescript-eslint/no-floating-promises': 'error',
      '@typescript-eslint/no-misused-promises': 'error',
      '@typescript-eslint/no-explicit-any': 'error',
      '@typescript-eslint/consistent-type-imports': ['error', { fixStyle: 'inline-type-imports' }],
      '@typescript-eslint/switch-exhaustiveness-check': ['error', { considerDefaultExhaustiveForUnions: true }],
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      '@typescript-eslint/restrict-template-expressions': ['error', { allowNumber: true, allowBoolean: true }],
      // An implementation of an asynchronous interface need not wait for anything itself.
      '@typescript-eslint/require-await': 'off',
      eqeqeq: 'error',
      'no-console': 'error',
    },
  },
  {
    files: ['{src,bench}/**/*.ts'],
    rules: { 'max-lines-per-function': ['error', { max: 70, skipBlankLines: false, skipComments: false }] },
  },
  {
    // The command line talks to a person on stdout and stderr; everything else has a logger.
    files: ['src/cli/**/*.ts', 'examples/**/*.ts', 'scripts/**/*.ts'],
    rules: { 'no-console': 'off' },
  },
  {
    files: ['test/**/*.ts'],
    rules: {
      'house/max-lines-per-test-function': ['error', { max: 70 }],
      // expect(object.method) is how jest asks whether a method was called.
      '@typescript-eslint/unbound-method': 'off',
      // Tests need no type annotations.
      '@typescript-eslint/no-explicit-any': 'off',
      '@typescript-eslint/no-unsafe-argument': 'off',
      '@typescript-eslint/no-unsafe-assignment': 'off',
      '@typescript-eslint/no-unsafe-call': 'off',
      '@typescript-eslint/no-unsafe-member-access': 'off',
      '@typescript-eslint/no-unsafe-return': 'off',
    },
  },
  {
    files: ['src/raft/core/**/*.ts', 'src/ledger/**/*.ts'],
    rules: pureModuleRules,
  },
  {
    files: ['**/*.mjs', '**/*.cjs', '**/*.js'],
    extends: [js.configs.recommended],
    languageOptions: {
      globals: {
        Buffer: 'readonly',
        TextDecoder: 'readonly',
        URL: 'readonly',
        console: 'readonly',
        fetch: 'readonly',
        performance: 'readonly',
        process: 'readonly',
        setTimeout: 'readonly',
        structuredClone: 'readonly',
      },
    },
  },
  {
    files: ['**/*.cjs', '{vendor,examples}/**/*.js'],
    languageOptions: { sourceType: 'commonjs', globals: { __dirname: 'readonly' } },
  },
  {
    files: ['examples/**/*.test.js'],
    languageOptions: {
      globals: { afterAll: 'readonly', beforeAll: 'readonly', expect: 'readonly', test: 'readonly' },
    },
  },
]);
