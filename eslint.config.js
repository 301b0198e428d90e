import js from '@eslint/js'
import jest from 'eslint-plugin-jest'
import rxjs from 'eslint-plugin-rxjs-x'
import { defineConfig, globalIgnores } from 'eslint/config'
import tseslint from 'typescript-eslint'
import { houseRules } from './tools/houseRules.js'

// Only the rules of RxJS need types here. Those of typescript-eslint that do are in .oxlintrc.json.
export default defineConfig(
  globalIgnores([
    'dist/**',
    'dist-*/**',
    '**/.temp/**',
    'site/**',
    'coverage/**',
    'data/**',
    'test/harnesses/package/**',
    'examples/nest/**',
  ]),
  js.configs.recommended,
  {
    files: ['**/*.{ts,tsx}'],
    extends: [tseslint.configs.strict, rxjs.configs.recommended],
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    rules: {
      '@typescript-eslint/no-unused-vars': ['error', { argsIgnorePattern: '^_', varsIgnorePattern: '^_' }],
      // An index whose presence the line before has established says so with `!`.
      '@typescript-eslint/no-non-null-assertion': 'off',
      // A class with only a constructor is a record that immer leaves alone.
      '@typescript-eslint/no-extraneous-class': ['error', { allowConstructorOnly: true }],
      '@typescript-eslint/consistent-type-imports': 'error',
      // `interface Name extends t.TypeOf<typeof Name> {}` gives what a codec infers a name, by which declarations and errors call it.
      '@typescript-eslint/no-empty-object-type': ['error', { allowInterfaces: 'with-single-extends' }],
      eqeqeq: 'error',
    },
  },
  houseRules,
  {
    files: ['{test,marbles}/**/*.ts'],
    extends: [jest.configs['flat/recommended']],
    rules: {
      'jest/expect-expect': ['error', { assertFunctionNames: ['expect*', '**.expect*', 'assert*', 'fc.assert', 'marbles'] }],
      'jest/no-standalone-expect': ['error', { additionalTestBlockFunctions: ['marbles'] }],
      'jest/no-disabled-tests': 'error',
      'jest/no-focused-tests': 'error',
    },
  },
  {
    files: ['**/*.js', '**/*.mjs'],
    languageOptions: { globals: { process: 'readonly', console: 'readonly', URL: 'readonly', AbortSignal: 'readonly' } },
  },
)
