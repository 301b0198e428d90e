/**
 * Uses the installed package with the tools that its users have: test frameworks, Vite and NestJS. `consumer` is the
 * directory with the package, the programs of test/harnesses/package and their dependencies. `run` runs a command there.
 * `freeBase` gives a number after which three ports are free.
 */
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export const frameworks = (root, consumer, run, freeBase) => {
  const node = (...args) => run(process.execPath, ...args)
  const ours = (...path) => join(root, 'node_modules', ...path)
  const theirs = (...path) => join(consumer, 'node_modules', ...path)
  const testTimeout = 60_000
  const jest = (file, config = {}, ...flags) =>
    node(
      ...flags,
      ours('jest/bin/jest.js'),
      '--config',
      JSON.stringify({ testMatch: [`**/${file}`], transform: {}, testTimeout, ...config }),
    )
  const vitest = (...args) => node(theirs('vitest/vitest.mjs'), 'run', `--testTimeout=${testTimeout}`, ...args)

  return {
    'node:test runs the conformance suites': () => node('--test', 'node.test.mjs'),
    'vitest runs them': () => vitest('vitest.test.mjs'),
    'jest runs them, with ES modules': () => jest('jest.test.mjs', {}, '--experimental-vm-modules'),
    'jest requires it': () => jest('jest.test.cjs'),
    'jest and vitest run clusters, stores and marbles with fake and real timers, also under jsdom': async () => {
      for (const testEnvironment of ['node', 'jsdom']) {
        await jest('setups.test.cjs', { testEnvironment })
        await vitest('setups.test.mjs', `--environment=${testEnvironment}`)
      }
    },
    'the storage of docs/sinks.md passes its suite': async () => {
      const page = readFileSync(join(root, 'docs/sinks.md'), 'utf8')
      for (const [, file, text] of page.matchAll(/```js\n\/\/ (\S+)\n(.*?)```/gs)) writeFileSync(join(consumer, file), text)
      await node('sqliteStorage.test.mjs')
    },
    'Vite builds a page with it': () => node(theirs('vite/bin/vite.js'), 'build', '--logLevel', 'error'),
    'three processes of examples/cron.mjs run each tick once, also when one is killed': async () => {
      cpSync(join(root, 'examples/cron.mjs'), join(consumer, 'cron.mjs'))
      await node('ticks.mjs', String((await freeBase()) + 1))
    },
    'three processes of examples/nest agree, and remember it': async () => {
      cpSync(join(root, 'examples/nest'), join(consumer, 'nest'), { recursive: true })
      writeFileSync(join(consumer, 'nest/package.json'), '{ "type": "module" }')
      const options = ['--module', 'nodenext', '--target', 'es2022', '--strict', '--skipLibCheck', '--experimentalDecorators']
      await node(ours('typescript-5.9/bin/tsc'), ...options, '--types', 'node', '--typeRoots', ours('@types'), 'nest/main.ts')
      await node('nest.mjs', String((await freeBase()) + 1))
    },
  }
}
